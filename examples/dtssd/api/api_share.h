/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_SHARE_H
#define DTSSD_API_SHARE_H

#include "common/json/json_share.h"
#include "dtssd/http/server.h"

/* The routes that change queue settings and key overrides, that list keys, and that check a wait. GET /queues
 * is in summary/queues.c. */

void api_queue_set(struct exchange *x);
void api_queue_pause(struct exchange *x);
void api_queue_resume(struct exchange *x);
void api_limits_list(struct exchange *x);
void api_limit_set(struct exchange *x);
void api_wait_check(struct exchange *x);

extern const struct json_shape api_limit_query, api_limit_page, api_wait_query, api_wait_verdict;

#endif
