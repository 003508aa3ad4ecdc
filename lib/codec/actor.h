/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_ACTOR_H
#define DTSS_CODEC_ACTOR_H

#include <dtss/token.h>

/* A caller's structure may end before these fields, as its size shows. Each function accepts NULL. */

/* Returns the name of the client if it acts for another owner, and otherwise NULL. */
static inline const char *principal_actor(const struct dtss_principal *p)
{
	return p != NULL && p->size >= sizeof *p ? p->actor : NULL;
}

/* Returns the name under which the client appears in messages and in the audit log. */
static inline const char *principal_client(const struct dtss_principal *p)
{
	if (p == NULL)
		return NULL;
	return principal_actor(p) != NULL ? p->actor : p->name;
}

/* Returns the name of the token that this one acts for, or NULL. */
static inline const char *token_owner(const struct dtss_token *token)
{
	return token != NULL && token->size >= sizeof *token ? token->owner : NULL;
}

#endif
