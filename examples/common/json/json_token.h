/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_TOKEN_H
#define COMMON_JSON_TOKEN_H

#include "common/json/json.h"

#define INVITATION_EXPIRES_MS_DEFAULT 3600000
#define TOKEN_OVERLAP_MS_DEFAULT 3600000

/* The body of a request for a token, for its rotation, for an invitation, or to join. */
struct json_token_wanted {
	struct dtss_principal principal;
	uint64_t expires_ms; /* from now; 0: never */
	uint64_t overlap_ms;
	const char *user; /* the default user */
	const char *owner;
};
extern const struct json_shape json_token_create, json_token_rotate, json_token_invite, json_token_join;

struct json_token {
	const struct dtss_principal *principal;
	const char *state; /* active, invitation, suspended, expired or revoked */
	int64_t created_ns;
	int64_t expires_ns;
	int64_t overlap_end_ns;
	uint32_t takes_over;
	const char *user;
	const char *owner;
	const char *secret; /* only in the response that creates it */
};
extern const struct json_shape json_token;

struct json_token_page {
	const struct json_token *tokens;
	size_t count;
};
extern const struct json_shape json_token_page;

extern const struct json_shape json_principal; /* struct dtss_principal */

#endif
