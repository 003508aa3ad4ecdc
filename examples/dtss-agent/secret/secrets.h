/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SECRETS_H
#define AGENT_SECRETS_H

#include <stddef.h>
#include <stdint.h>
#include <dtss.h>

#define SECRETS_MAX (DTSS_SECRETS_MAX + 1) /* those of a task, and the attempt's token */

struct secret {
	char *name;
	char *value; /* not empty, and without a NUL */
	size_t len;
	size_t shown;     /* so many leading bytes are no secret: they are neither masked nor held back */
	uint32_t *border; /* border[n]: the longest proper suffix of the first n bytes that is also a prefix */
};

/* The values of one attempt that must not leave the machine. A zeroed struct is empty. */
struct secrets {
	struct secret *all;
	size_t count;
	size_t longest;
};

/* Copies the name and a value of at most SECRET_LEN_MAX bytes. An empty value is left out. Returns 0 or ENOMEM. */
int secrets_add(struct secrets *secrets, const char *name, const char *value, size_t shown);
/* Returns the name of a secret whose value occurs in the data, or NULL. secrets may be NULL. */
const char *secrets_find(const struct secrets *secrets, const void *data, size_t len);
/* Overwrites the values and frees them. */
void secrets_fini(struct secrets *secrets);

#endif
