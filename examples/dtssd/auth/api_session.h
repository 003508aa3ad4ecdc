/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_SESSION_H
#define DTSSD_API_SESSION_H

#include "dtssd/http/server.h"

extern const struct json_shape api_sign_in_request, api_session, api_session_code;

/* Checks the head of a request to sign in, which has no credential. Returns 1 after it has replied. */
int api_sign_in_refuses(struct exchange *x);
void api_sign_in(struct exchange *x);
void api_sign_out(struct exchange *x);
void api_session_get(struct exchange *x);
void api_session_code_create(struct exchange *x);

#endif
