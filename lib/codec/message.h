/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_MESSAGE_H
#define DTSS_CODEC_MESSAGE_H

#include <dtss/message.h>
#include "codec/block.h"
#include "codec/wire.h"

/* A message whose sum was checked, in two steps, for who has it among others: what of it needs no memory, from which follows
 * how much its arrays take ... DTSS_E_CORRUPT, DTSS_E_VERSION. */
int message_enter(struct wire_in *in, const void *data, size_t len, struct dtss_message *ret_message);
void message_measure(struct block *b, const struct dtss_message *m);
/* ... and these. DTSS_E_CORRUPT, DTSS_E_VERSION. */
int message_get_arrays(struct wire_in *in, struct block *b, struct dtss_message *m);

/*
 * Returns the number of terms in a response that a caller has built. Release 0.7 added them without changing the size of a
 * message, so an older program leaves them undefined. Only the release in the response reveals that.
 */
static inline size_t message_term_count(const struct dtss_message_answer *answer)
{
	return answer->release >= 7 ? answer->term_count : 0;
}

#endif
