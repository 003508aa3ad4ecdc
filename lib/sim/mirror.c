/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "sim/sim.h"

/*
 * S62: a trace replays. The replay compares the result and the event number of every call, and the digest of the engine at
 * both ends of a segment. It continues from each segment's snapshot, so state that a snapshot omits is detected too.
 */
static int mirror_begin(struct dtss_trace *trace)
{
	((struct sim_mirror *)trace)->bytes = 0;
	return 0;
}

static int mirror_write(struct dtss_trace *trace, const void *frame, size_t len)
{
	struct sim_mirror *m = (struct sim_mirror *)trace;
	struct dtss_replay_info info = { .size = sizeof info };
	char text[96];
	size_t used;
	const int rc = dtss_replay_feed(m->replay, frame, len, &used);

	m->bytes += len;
	if (rc == 1) {
		if (m->bytes >= m->sim->segment_bytes)
			SOMETIMES(m->sim, SIM_PROBE_SEGMENT_FULL);
		return m->bytes >= m->sim->segment_bytes;
	}
	if (rc == DTSS_E_NOMEM) { /* The simulator itself has no memory. */
		m->sim->arena.failed = 1;
		return rc;
	}
	dtss_replay_info(m->replay, &info);
	snprintf(text, sizeof text, "a trace does not replay: %s at '%s'", dtss_errname(rc), info.verb);
	sim_violate(m->sim, "S62", text, info.segments, info.seq);
	return DTSS_E_BUG;
}

static int mirror_flush(struct dtss_trace *trace)
{
	(void)trace;
	return 0;
}

static void mirror_close(struct dtss_trace *trace)
{
	dtss_replay_destroy(((struct sim_mirror *)trace)->replay);
}

struct dtss_trace *mirror_open(struct sim *s, struct sim_mirror *m)
{
	static const struct dtss_trace_ops ops = { sizeof ops,   "sim",        mirror_begin,
						   mirror_write, mirror_flush, mirror_close };

	if (!s->segment_bytes)
		return NULL;
	*m = (struct sim_mirror){ .base.ops = &ops, .sim = s };
	DTSS_ASSERT(dtss_replay_create(&m->replay, &s->arena.mem) == 0);
	return &m->base;
}
