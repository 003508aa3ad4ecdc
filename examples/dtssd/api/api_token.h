/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_TOKEN_H
#define DTSSD_API_TOKEN_H

#include "common/json/json_token.h"
#include "dtssd/http/server.h"

void api_token_create(struct exchange *x);
void api_tokens_list(struct exchange *x);
void api_token_rotate(struct exchange *x);
void api_token_revoke(struct exchange *x);
void api_invite(struct exchange *x);
void api_join(struct exchange *x);
void api_whoami(struct exchange *x);

#endif
