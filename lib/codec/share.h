/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SHARE_H
#define DTSS_CODEC_SHARE_H

#include <dtss/share.h>
#include "codec/pass.h"

/* The parts of body/share.c that other files use. */

#define SHARE_CONFLICT_LEN_MAX 511 /* the explanation of a wait that could deadlock */

void share_put_queue_settings(struct wire_out *out, const struct dtss_queue_settings *settings);
const struct dtss_queue_settings *share_get_queue_settings(struct pass *p);

/* Returns the health of two parts together, such as the cells of a queue. It is failing if either part is. */
static inline struct dtss_queue_health share_add_health(struct dtss_queue_health a, struct dtss_queue_health b)
{
	a.oldest_ready_ms = a.oldest_ready_ms > b.oldest_ready_ms ? a.oldest_ready_ms : b.oldest_ready_ms;
	a.recent_attempts += b.recent_attempts;
	a.recent_failures += b.recent_failures;
	a.failing |= b.failing;
	return a;
}

#endif
