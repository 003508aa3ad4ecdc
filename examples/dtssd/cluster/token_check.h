/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_TOKEN_CHECK_H
#define DTSSD_TOKEN_CHECK_H

#include <dtss.h>
#include "common/files.h"

/*
 * Finds out whether clients of the other members could use this one too. Each member gets a request with this member's token,
 * and its certificate must be as trustworthy as this member's own.
 */
struct token_verdict {
	size_t accepted, rejected;              /* Members that did not respond are in neither count. */
	char rejector[DTSS_MEMBER_URL_MAX + 1]; /* the first member that differs from this one */
	int has_other_ca;                       /* 1: it differs in its CA. 0: in its token */
};

/*
 * Starts a check in a thread. Returns 0 if there is no member to ask, or no thread. The previous check must have ended.
 * Without a token, only certificates are compared. ca is the path of a CA file; NULL or "": the system's CAs.
 */
int token_check_begin(const struct dtss_cluster *cluster, const char *own_url, const struct token *token,
		      const char *ca);
/* Returns 1, once, when the check has ended. */
int token_check_end(struct token_verdict *ret);

#endif
