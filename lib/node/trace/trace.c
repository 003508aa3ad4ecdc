/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/trace/recorder.h"
#include "codec/trace.h"

#define NODE_TRACE_AGAIN_MS_MIN 1000 /* after an error, then twice as long each time */
#define NODE_TRACE_AGAIN_MS_MAX 600000
#define NODE_TRACE_SHARE 2           /* a segment is at least so many times as long as its snapshot, which costs time */
#define NODE_TRACE_KEPT_BYTES 524288 /* A round gives back the room of a longer frame. */
#define NODE_TRACE_QUICK_BYTES 16777216 /* of a snapshot that requests barely notice */
#define NODE_TRACE_STRETCH 8 /* times its target size that a segment may reach, to put off a larger snapshot */

static int trace_room(struct dtss_node *n, size_t size)
{
	struct node_recorder *t = n->recorder;
	size_t cap = t->cap != 0 ? t->cap : 4096;
	uint8_t *buf;

	if (size <= t->cap)
		return 0;
	while (cap < size)
		cap *= 2;
	buf = n->mem.alloc(n->mem.ctx, cap);
	if (buf == NULL)
		return DTSS_E_NOMEM;
	if (t->buf != NULL)
		n->mem.release(n->mem.ctx, t->buf, t->cap);
	t->buf = buf;
	t->cap = cap;
	return 0;
}

static void recorder_fail(struct dtss_node *n, struct dtss_time now, int error)
{
	struct node_recorder *t = n->recorder;

	DTSS_ASSERT(error < 0);
	n->trace.on = 0;
	t->full = 0;
	n->trace.error = error;
	t->again_ms = t->again_ms == 0 ? NODE_TRACE_AGAIN_MS_MIN : t->again_ms * 2;
	if (t->again_ms > NODE_TRACE_AGAIN_MS_MAX)
		t->again_ms = NODE_TRACE_AGAIN_MS_MAX;
	t->again_ns = node_ns_after(now, t->again_ms);
}

static void trace_write(struct dtss_node *n, const void *frame, size_t len)
{
	struct node_recorder *t = n->recorder;
	int rc = n->cfg.trace->ops->write(n->cfg.trace, frame, len);

	t->bytes += len;
	if (rc > 0 && t->target_bytes == 0)
		t->target_bytes = t->snapshot_bytes + t->bytes;
	if (rc < 0)
		recorder_fail(n, n->trace.now, rc);
	else if (rc > 0 && t->snapshot_bytes > 0 && t->bytes / NODE_TRACE_SHARE >= t->snapshot_bytes)
		t->full = 1;
}

static int recorder_call(struct dtss_node *n, struct wire_out *restrict out, uint32_t kind, uint32_t flags,
			 struct dtss_time now, int result, size_t bytes)
{
	struct node_recorder *t = n->recorder;

	if (t->broken != snapshot_broken(n->sched))
		recorder_fail(n, now, DTSS_E_NOMEM); /* The next segment begins with the result of that call. */
	if (!n->trace.on)
		return 0;
	DTSS_ASSERT(n->sched != NULL);
	n->trace.now = now;
	if (trace_room(n, WIRE_HEADER + TRACE_PREFIX_BYTES + bytes + TRACE_NEWS_BYTES) < 0) {
		recorder_fail(n, now, DTSS_E_NOMEM);
		return 0;
	}
	wire_begin(out, t->buf, t->cap, WIRE_TRACE + kind, flags);
	wire_put64(out, now.mono_ns);
	wire_put64(out, (uint64_t)now.wall_ns);
	wire_put32(out, (uint32_t)result);
	wire_put64(out, snapshot_seq(n->sched));
	return 1;
}

static void recorder_done(struct dtss_node *n, struct wire_out *out)
{
	size_t len;

	if (wire_kind(out->buf) >= WIRE_TRACE + TRACE_NEWS)
		wire_put_news(out, WIRE_NEWS_KIND);
	len = wire_end(out);
	DTSS_ASSERT(len <= n->recorder->cap);
	trace_write(n, n->recorder->buf, len);
}

static void trace_head(struct dtss_node *n, struct dtss_time now, uint32_t flags)
{
	struct dtss_config cfg = n->sched_cfg;
	const char *version = dtss_version();
	struct wire_out out;

	config_defaults(&cfg);
	if (trace_room(n, 256 + strlen(version)) < 0) {
		recorder_fail(n, now, DTSS_E_NOMEM);
		return;
	}
	wire_begin(&out, n->recorder->buf, n->recorder->cap, WIRE_TRACE + TRACE_HEAD, flags);
	wire_put_bytes(&out, TRACE_MAGIC, TRACE_MAGIC_LEN);
	wire_put64(&out, snapshot_seq(n->sched));
	wire_put64(&out, now.mono_ns);
	wire_put64(&out, (uint64_t)now.wall_ns);
	trace_put_config(&out, &cfg);
	wire_put_string(&out, version);
	trace_put_config_news(&out, &cfg);
	recorder_done(n, &out);
}

static void trace_mark(struct dtss_node *n, struct dtss_time now)
{
	struct wire_out out;

	if (!recorder_call(n, &out, TRACE_MARK, 0, now, 0, 8))
		return;
	wire_put64(&out, dtss_sched_digest_all(n->sched));
	recorder_done(n, &out);
}

static void recorder_begin(struct dtss_node *n, struct dtss_time now)
{
	struct node_recorder *t = n->recorder;
	uint32_t flags = (n->trace.on ? TRACE_CONTINUES : 0) | TRACE_LINKED | RULES_CURRENT << TRACE_RULES_SHIFT;
	int rc;

	DTSS_ASSERT(n->sched != NULL && snapshot_quiet(n->sched));
	if (n->trace.on)
		trace_mark(n, now);
	rc = n->cfg.trace->ops->begin(n->cfg.trace);
	n->trace.now = now;
	n->trace.on = 1;
	t->full = 0;
	t->bytes = 0;
	t->snapshot_bytes = 0;
	t->broken = snapshot_broken(n->sched);
	if (rc < 0)
		recorder_fail(n, now, rc);
	if (n->trace.on)
		trace_head(n, now, flags);
	t->snapshot = (struct dtss_snapshot){ .size = sizeof t->snapshot };
}

static int recorder_snapshot(struct dtss_node *n, struct dtss_time now, size_t budget)
{
	struct node_recorder *t = n->recorder;
	const void *piece;
	size_t len;
	int rc = 1;

	if (t->snapshot_bytes > 0)
		return 0;
	while (n->trace.on && (rc = dtss_sched_snapshot(n->sched, &t->snapshot, &piece, &len)) == 1) {
		trace_write(n, piece, len);
		if (--budget == 0)
			return 1;
	}
	DTSS_ASSERT(rc != DTSS_E_STATE);
	if (rc < 0)
		recorder_fail(n, now, rc);
	if (n->trace.on && snapshot_leads(n->sched))
		trace_mark(n, now);
	if (!n->trace.on)
		return 0;
	n->trace.error = 0;
	t->again_ms = 0;
	t->snapshot_bytes = t->bytes;
	t->bytes = 0;
	return 0;
}

static void recorder_flush(struct dtss_node *n, struct dtss_time now)
{
	int rc;

	if (!n->trace.on)
		return;
	rc = n->cfg.trace->ops->flush(n->cfg.trace);
	if (rc < 0)
		recorder_fail(n, now, rc);
}

static void recorder_end(struct dtss_node *n)
{
	trace_mark(n, n->trace.now);
	recorder_flush(n, n->trace.now);
	n->trace.on = 0;
	n->recorder->full = 0;
}

/*
 * A snapshot blocks the scheduler, so a large one is put off until the segment has been stretched. If it would then fill a
 * segment by itself, recording pauses until there are fewer tasks. Returns 1 if a new segment may begin now.
 */
static int recorder_affords_snapshot(struct dtss_node *n)
{
	const struct node_recorder *t = n->recorder;
	const uint64_t bytes = snapshot_task_bytes(n->sched);

	if (bytes <= NODE_TRACE_QUICK_BYTES || t->target_bytes == 0)
		return 1;
	if (n->trace.on && (t->snapshot_bytes + t->bytes) / NODE_TRACE_STRETCH < t->target_bytes)
		return 0;
	if (bytes <= t->target_bytes)
		return 1;
	if (n->trace.on) {
		recorder_end(n);
		n->trace.error = DTSS_E_FULL;
	}
	return 0;
}

/* Only what settled down is worth a snapshot: while the store has trouble, the engine is made anew again and again. */
static void recorder_turn(struct dtss_node *n, struct dtss_time now)
{
	struct node_recorder *t = n->recorder;

	if (t->cap > NODE_TRACE_KEPT_BYTES) {
		n->mem.release(n->mem.ctx, t->buf, t->cap);
		t->buf = NULL;
		t->cap = 0;
	}
	if (n->sched == NULL || (n->trace.on && !t->full))
		return;
	if (n->state != DTSS_NODE_LEADING || n->backoff_ms != 0 || now.mono_ns < t->again_ns)
		return;
	if (n->commit_serial == 0 && snapshot_quiet(n->sched) && recorder_affords_snapshot(n)) {
		recorder_begin(n, now);
		(void)recorder_snapshot(n, now, SIZE_MAX);
	}
}

void node_trace_attach(struct dtss_node *n)
{
	static const struct trace_hooks hooks = { recorder_begin, recorder_snapshot, recorder_call, recorder_done,
						  recorder_fail,  recorder_flush,    recorder_turn, recorder_end };

	n->trace.hooks = &hooks;
}
