/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_DESCRIBED_H
#define TESTS_SUPPORT_DESCRIBED_H

#include "support/dtssd.h"

/*
 * What dtssd says of its API in openapi.json, held against what it does: every exchange must be as it is described, and in
 * the end everything that is described must have come. Whatever fails, fails the test.
 */
struct described {
	json_t *document; /* what came has a member "seen" */
	unsigned calls;
};

void described_open(struct described *d, const struct dtssd_run *run);
void described_close(struct described *d);
/* As http_call(), and looks at the request, if it was taken, and at the reply. */
void described_call(struct described *d, struct http_reply *reply, const struct dtssd_run *run, const char *method,
		    const char *path, const char *body);
/* The same for a body with NUL bytes, which also ends with one. */
void described_send(struct described *d, struct http_reply *reply, const struct dtssd_run *run, const char *method,
		    const char *path, const char *body, size_t len);
/* but: what cannot be had here, each as "GET /readyz 503", ended by NULL. */
void described_whole(const struct described *d, const char *const *but);

#endif
