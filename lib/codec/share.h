/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SHARE_H
#define DTSS_CODEC_SHARE_H

#include <dtss/node.h>
#include "codec/pass.h"

/* The bodies of the requests about queues and limits, and of their responses, on a link. See dtss_link(7). */

#define SHARE_CONFLICT_LEN_MAX 511 /* the explanation of a wait that could deadlock */

static inline int share_is_request(uint32_t type)
{
	return type == DTSS_REQUEST_QUEUES || type == DTSS_REQUEST_QUEUE_SET || type == DTSS_REQUEST_LIMITS ||
	       type == DTSS_REQUEST_LIMIT_SET || type == DTSS_REQUEST_WAIT_CHECK;
}

/* Checks only that the request can be encoded. The scheduler checks the values. */
int share_check_request(const struct dtss_request *request, struct dtss_problem *ret_problem);
void share_put_request(struct wire_out *out, const struct dtss_request *request);
void share_get_request(struct pass *p, struct dtss_request *request);
void share_put_answer(struct wire_out *out, const struct dtss_answer *answer);
void share_get_answer(struct pass *p, struct dtss_answer *answer);
void share_put_queue_settings(struct wire_out *out, const struct dtss_queue_settings *settings);
const struct dtss_queue_settings *share_get_queue_settings(struct pass *p);

#endif
