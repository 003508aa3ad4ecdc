/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_AUDIT_H
#define DTSSD_API_AUDIT_H

#include "dtssd/http/server.h"

extern const struct json_shape api_audit_query, api_audit_page;

void api_audit(struct exchange *x);
/* Starts the node's audit trail, or changes its retention. bytes_max 0: the default. Returns 0 or a logged error. */
int api_audit_configure(struct server *s, uint64_t bytes_max);
/* Records a change that the request has made outside the store. */
void api_audit_add(const struct exchange *x, const char *action, const char *object);

#endif
