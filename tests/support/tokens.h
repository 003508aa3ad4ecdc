/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_TOKENS_H
#define TESTS_SUPPORT_TOKENS_H

#include "support/dtssd.h"

/*
 * Stored tokens of a real dtssd, at the url of a struct dtssd_run or a struct cluster. These requests carry no token. They are
 * accepted because the test runs as the daemon's user, so dtssd must not have --token-file. Use tls_available() to skip a
 * suite in a build without GnuTLS.
 */
struct test_token {
	char text[128];
	char header[160]; /* "Authorization: Bearer TEXT", for http_call() */
};

/* more: further JSON members, such as "\"queues\": [\"a\"]"; or NULL. */
void tokens_create(struct test_token *ret, const char *url, const char *name, const char *role, const char *more);
void tokens_invite(struct test_token *ret, const char *url, const char *json);
void tokens_revoke(const char *url, const char *name);
void tokens_adopt(struct test_token *ret, const char *text);
/* Writes a file for --token-file. Only its owner can read it. */
void tokens_save(const struct test_token *token, const char *path);
/* After the first token, an agent needs one too. This replaces that of cluster_open_with_agent() by one that has it. */
struct cluster;
void tokens_restart_agent(struct cluster *c);

#endif
