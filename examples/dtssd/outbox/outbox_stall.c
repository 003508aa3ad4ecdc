/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_stall.h"

#include <string.h>
#include <dtss.h>
#include "common/text.h"

#define LOG_EVERY_NS UINT64_C(60000000000)
#define PAUSE_NS UINT64_C(50000000)
#define PAUSE_PER_ROW_NS 50000 /* A pass reads every skipped row, so a long backlog is retried less often. */

static uint64_t queue_hash(const char *queue)
{
	const char *name = queue ? queue : "default";

	return text_hash(TEXT_HASH, name, strlen(name));
}

static int contains(const uint64_t *hashes, size_t count, uint64_t hash)
{
	while (count > 0 && hashes[count - 1] != hash)
		count--;
	return count > 0;
}

int outbox_stall_add(struct outbox_stall *stall, const char *queue)
{
	uint64_t hash = queue_hash(queue), now_ns = dtss_now().mono_ns;

	if (stall->count == 0)
		stall->since_ns = now_ns;
	if (stall->count < OUTBOX_STALLED_MAX)
		stall->queues[stall->count++] = hash;
	if (stall->logged_count == 0 || now_ns - stall->logged_ns >= LOG_EVERY_NS) {
		stall->logged_count = 0;
		stall->logged_ns = now_ns;
	}
	if (stall->logged_count == OUTBOX_STALLED_MAX || contains(stall->logged, stall->logged_count, hash))
		return 0;
	stall->logged[stall->logged_count++] = hash;
	return 1;
}

int outbox_stall_has(const struct outbox_stall *stall, const char *queue)
{
	return stall->count == OUTBOX_STALLED_MAX || contains(stall->queues, stall->count, queue_hash(queue));
}

int outbox_stall_due(const struct outbox_stall *stall)
{
	return (stall->skipped > 0 || stall->count > 0) &&
	       dtss_now().mono_ns >= stall->since_ns + PAUSE_NS + stall->skipped * PAUSE_PER_ROW_NS;
}
