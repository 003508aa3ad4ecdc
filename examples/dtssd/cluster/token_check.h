/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_TOKEN_CHECK_H
#define DTSSD_TOKEN_CHECK_H

#include <dtss.h>
#include "common/files.h"

/* Finds out whether the other members accept this member's token, by sending each of them an authenticated request. */
struct token_verdict {
	size_t accepted, rejected;              /* Members that did not respond are in neither count. */
	char rejector[DTSS_MEMBER_URL_MAX + 1]; /* the first member that rejected the token */
};

/* Starts a check in a thread. Returns 0 if there is no member to ask, or no thread. The previous check must have ended. */
int token_check_begin(const struct dtss_cluster *cluster, const char *own_url, const struct token *token);
/* Returns 1, once, when the check has ended. */
int token_check_end(struct token_verdict *ret);

#endif
