/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SHARE_H
#define DTSS_CODEC_SHARE_H

#include <dtss/node.h>
#include "codec/pass.h"

/* The parts of body/share.c that other files use. */

#define SHARE_CONFLICT_LEN_MAX 511 /* the explanation of a wait that could deadlock */

void share_put_queue_settings(struct wire_out *out, const struct dtss_queue_settings *settings);
const struct dtss_queue_settings *share_get_queue_settings(struct pass *p);

#endif
