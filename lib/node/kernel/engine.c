/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/parts.h"
#include "node/kernel/node.h"
#include "codec/trace.h"
#include "core/driver.h"

/*
 * The engine's verbs, recorded. A call is recorded after it, with its result, and only if it may have changed something:
 * what is refused leaves the engine as it was, but for what trace.h says.
 */
static void engine_plain(struct dtss_node *n, uint32_t kind, struct dtss_time now, int result)
{
	struct wire_out out;

	if (node_trace_call(n, &out, kind, 0, now, result, 0))
		node_trace_done(n, &out);
}

static void engine_word(struct dtss_node *n, uint32_t kind, struct dtss_time now, int result, uint64_t word)
{
	struct wire_out out;

	if (!node_trace_call(n, &out, kind, 0, now, result, 8))
		return;
	wire_put64(&out, word);
	node_trace_done(n, &out);
}

/* These two record a successful call that has one argument, and return its result. */
static int engine_number(struct dtss_node *n, uint32_t kind, struct dtss_time now, int result, uint64_t number)
{
	if (result >= 0)
		engine_word(n, kind, now, result, number);
	return result;
}

static int engine_name(struct dtss_node *n, uint32_t kind, struct dtss_time now, int result, const char *name)
{
	struct wire_out out;

	if (result < 0 || !node_trace_call(n, &out, kind, 0, now, result, PARTS_STRING_MIN + strlen(name)))
		return result;
	wire_put_string(&out, name);
	node_trace_done(n, &out);
	return result;
}

int node_engine_lead(struct dtss_node *n, struct dtss_time now)
{
	const size_t budget = n->cluster != NULL ? n->cluster->slice : SIZE_MAX;
	uint64_t took_ns;
	int rc = 1;

	if (!n->is_taking_over)
		n->takeover = now;
	if (!n->is_taking_over && n->trace.hooks != NULL && n->backoff_ms == 0)
		n->trace.hooks->begin(n, now);
	if (!n->trace.on || !n->trace.hooks->snapshot(n, now, budget))
		rc = sched_lead_slice(n->sched, n->takeover, n->epoch, budget);
	n->is_taking_over = rc == 1;
	if (rc < 0)
		n->trace.on = 0; /* it is no engine whose digest could be marked */
	if (rc != 0)
		return rc;
	engine_word(n, TRACE_LEAD, n->takeover, 0, n->epoch);
	took_ns = now.mono_ns - node_earlier(now.mono_ns, n->takeover.mono_ns);
	return took_ns ? engine_number(n, TRACE_LEAD_TOOK, now, sched_lead_took(n->sched, now, took_ns), took_ns) : 0;
}

void node_engine_destroy(struct dtss_node *n)
{
	if (n->sched == NULL)
		return;
	if (n->trace.on)
		n->trace.hooks->end(n);
	node_cluster_discard(n, n->sched);
	n->sched = NULL;
	n->pause.reasons = 0;
	n->hooks->unload(n);
	node_actors_forget(n);
}

int node_engine_cancel(struct dtss_node *n, struct dtss_time now, dtss_task_id id, int *ret_stopping)
{
	return engine_number(n, TRACE_CANCEL, now, dtss_sched_cancel(n->sched, now, id, ret_stopping), id.v);
}

int node_engine_hold(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	return engine_number(n, TRACE_HOLD, now, dtss_sched_hold(n->sched, now, id), id.v);
}

int node_engine_recall(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	return engine_number(n, TRACE_RECALL, now, prefetch_recall(n->sched, now, id), id.v);
}

int node_engine_priority(struct dtss_node *n, struct dtss_time now, dtss_task_id id, int32_t priority)
{
	const int rc = priority_set(n->sched, now, id, priority);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_PRIORITY, 0, now, rc, 8 + 4))
		return rc;
	wire_put64(&out, id.v);
	wire_put32(&out, (uint32_t)priority);
	node_trace_done(n, &out);
	return rc;
}

static int engine_task_and_number(struct dtss_node *n, uint32_t kind, struct dtss_time now, int result, dtss_task_id id,
				  uint64_t number)
{
	struct wire_out out;

	if (result < 0 || !node_trace_call(n, &out, kind, 0, now, result, 8 + 8))
		return result;
	wire_put64(&out, id.v);
	wire_put64(&out, number);
	node_trace_done(n, &out);
	return result;
}

int node_engine_timeout(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t timeout_ms)
{
	return engine_task_and_number(n, TRACE_TIMEOUT, now, timeout_set(n->sched, now, id, timeout_ms), id,
				      timeout_ms);
}

int node_engine_extend(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t lease_ms)
{
	return engine_task_and_number(n, TRACE_EXTEND, now, lease_extend(n->sched, now, id, lease_ms), id, lease_ms);
}

int node_engine_stop_by(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t wait_ms)
{
	return engine_task_and_number(n, TRACE_STOP_BY, now, lease_stop_by(n->sched, now, id, wait_ms), id, wait_ms);
}

int node_engine_new_steps(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	return engine_number(n, TRACE_NEW_STEPS, now, streams_note_new_steps(n->sched, now, id), id.v);
}

int node_engine_keep_attempt(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	return engine_number(n, TRACE_KEEP_ATTEMPT, now, streams_keep_attempt(n->sched, now, id), id.v);
}

int node_engine_dropped_logs(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	return engine_number(n, TRACE_DROPPED_LOGS, now, streams_note_dropped_logs(n->sched, now, id), id.v);
}

int node_engine_output_at(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint32_t index, uint32_t offset)
{
	const int rc = streams_place_output(n->sched, now, id, index, offset);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_OUTPUT_AT, 0, now, rc, 8 + 4 + 4))
		return rc;
	wire_put64(&out, id.v);
	wire_put32(&out, index);
	wire_put32(&out, offset);
	node_trace_done(n, &out);
	return rc;
}

void node_engine_waits(struct dtss_node *n, struct dtss_time now, dtss_task_id waiter, dtss_task_id awaited)
{
	(void)engine_number(n, TRACE_YIELD, now, isolate_yield(n->sched, now, waiter), waiter.v);
	(void)engine_number(n, TRACE_WAIVE, now, isolate_waive(n->sched, now, awaited), awaited.v);
}

int node_engine_release(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	return engine_number(n, TRACE_RELEASE, now, dtss_sched_release(n->sched, now, id), id.v);
}

int node_engine_promote(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	return engine_number(n, TRACE_PROMOTE, now, dtss_sched_promote(n->sched, now, id), id.v);
}

int node_engine_early_index(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	return engine_number(n, TRACE_EARLY_INDEX, now, array_create_early(n->sched, now, id), id.v);
}

int node_engine_barrier(struct dtss_node *n, struct dtss_time now, const void *filter, size_t len, uint64_t below)
{
	const int rc = barrier_set(n->sched, now, filter, len, below);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_BARRIER, 0, now, rc, 8 + 4 + len))
		return rc;
	wire_put64(&out, below);
	wire_put32(&out, (uint32_t)len);
	wire_put_bytes(&out, filter, len);
	node_trace_done(n, &out);
	return rc;
}

/* A message can carry what stands for the same: the engine looks at no other flag, and at no other state. */
static void engine_heartbeat(struct dtss_node *n, struct dtss_time now, const struct dtss_heartbeat *heartbeat)
{
	struct dtss_message message = { .size = sizeof message, .type = DTSS_MESSAGE_HEARTBEAT };
	struct wire_out out;
	size_t len;

	message.u.heartbeat.heartbeat = *heartbeat;
	message.u.heartbeat.heartbeat.flags &= DTSS_HEARTBEAT_STOPPING | DTSS_HEARTBEAT_RECEIVED;
	len = dtss_message_encode(&message, NULL, 0);
	if (!node_trace_call(n, &out, TRACE_HEARTBEAT, 0, now, 0, len))
		return;
	out.len += dtss_message_encode(&message, out.buf + out.len, len);
	node_trace_done(n, &out);
}

int node_engine_heartbeat(struct dtss_node *n, struct dtss_time now, const struct dtss_heartbeat *heartbeat)
{
	int rc = dtss_sched_heartbeat(n->sched, now, heartbeat);
	struct dtss_heartbeat known;

	n->has_activity |= rc >= 0;
	if ((n->cluster == NULL && !n->trace.on) || size_import(&known, sizeof known, heartbeat) != 0)
		return rc;
	node_member_heard(n, known.fence_seen);
	if (rc >= 0 && n->trace.on)
		engine_heartbeat(n, now, &known);
	else if (rc < 0)
		engine_plain(n, TRACE_REJECTED, now, 0);
	return rc;
}

int node_engine_report(struct dtss_node *n, struct dtss_time now, const struct dtss_report *report)
{
	int rc = dtss_sched_report(n->sched, now, report);
	const struct dtss_outcome *outcome = &report->outcome;
	struct wire_out out;
	size_t bytes = 64 + (outcome->detail != NULL ? strlen(outcome->detail) : 0);

	if ((rc < 0 && rc != DTSS_E_FENCED) || !node_trace_call(n, &out, TRACE_REPORT, 0, now, rc, bytes))
		return rc;
	wire_put64(&out, report->task.v);
	wire_put64(&out, report->fence);
	wire_put32(&out, report->attempt);
	wire_put8(&out, report->kind);
	parts_put_outcome(&out, outcome);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_place(struct dtss_node *n, struct dtss_time now, const char *const *tags, size_t tag_count,
		      struct dtss_placement *ret_placement)
{
	int rc = dtss_sched_place(n->sched, now, tags, tag_count, ret_placement);
	size_t bytes = 4 + tag_count * (PARTS_STRING_MIN + DTSS_TAG_LEN_MAX);
	struct wire_out out;

	if ((rc < 0 && rc != DTSS_E_NO_WORKER) || !node_trace_call(n, &out, TRACE_PLACE, 0, now, rc, bytes))
		return rc;
	wire_put32(&out, (uint32_t)tag_count);
	parts_put_strings(&out, tags, tag_count);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_drain(struct dtss_node *n, struct dtss_time now, const char *worker)
{
	return engine_name(n, TRACE_DRAIN, now, dtss_sched_drain(n->sched, now, worker), worker);
}

int node_engine_cordon(struct dtss_node *n, struct dtss_time now, const char *worker)
{
	return engine_name(n, TRACE_CORDON, now, dtss_sched_cordon(n->sched, now, worker), worker);
}

int node_engine_uncordon(struct dtss_node *n, struct dtss_time now, const char *worker)
{
	return engine_name(n, TRACE_UNCORDON, now, dtss_sched_uncordon(n->sched, now, worker), worker);
}

int node_engine_forget(struct dtss_node *n, struct dtss_time now, const char *worker)
{
	return engine_name(n, TRACE_FORGET, now, worker_declare_dead(n->sched, now, worker), worker);
}

int node_engine_disconnect(struct dtss_node *n, struct dtss_time now, const char *worker)
{
	return engine_name(n, TRACE_DISCONNECT, now, disconnect_worker(n->sched, now, worker), worker);
}

int node_engine_close(struct dtss_node *n, struct dtss_time now, const char *group)
{
	return engine_name(n, TRACE_CLOSE, now, group_close(n->sched, now, group), group);
}

void node_engine_standstill(struct dtss_node *n, struct dtss_time now, uint64_t ns)
{
	(void)engine_number(n, TRACE_STANDSTILL, now, dtss_sched_standstill(n->sched, now, ns), ns);
}

int node_engine_leave(struct dtss_node *n, struct dtss_time now, uint64_t away_ms)
{
	return engine_number(n, TRACE_LEAVE, now, dtss_sched_leave(n->sched, now, away_ms), away_ms);
}

int node_engine_await(struct dtss_node *n, struct dtss_time now, uint64_t wait_ms)
{
	return engine_number(n, TRACE_AWAIT, now, absence_await(n->sched, now, wait_ms), wait_ms);
}

int node_engine_forget_key(struct dtss_node *n, struct dtss_time now)
{
	int rc = key_forget_oldest(n->sched, now);

	if (rc >= 0)
		engine_plain(n, TRACE_FORGET_KEY, now, rc);
	return rc;
}

int node_engine_tick(struct dtss_node *n, struct dtss_time now)
{
	int rc = dtss_sched_tick(n->sched, now);

	engine_plain(n, TRACE_TICK, now, rc);
	return rc;
}

int node_engine_batch(struct dtss_node *n, struct dtss_time now, struct dtss_batch *ret_batch)
{
	int rc = dtss_sched_batch(n->sched, ret_batch);

	if (rc == 1)
		engine_plain(n, TRACE_BATCH, now, rc);
	return rc;
}

void node_engine_stored(struct dtss_node *n, struct dtss_time now, uint64_t seq)
{
	dtss_sched_stored(n->sched, now, seq);
	engine_word(n, TRACE_STORED, now, 0, seq);
}

int node_engine_next_action(struct dtss_node *n, struct dtss_action *ret_action)
{
	return dtss_sched_next_action(n->sched, ret_action); /* The next function records it. */
}

/* The calls of one round are one frame. */
void node_engine_actions_taken(struct dtss_node *n, uint32_t calls)
{
	engine_word(n, TRACE_ACTIONS, n->trace.now, 0, calls);
}

int node_engine_once(struct dtss_node *n, struct dtss_time now, const struct dtss_once *once, dtss_task_id *ret_ids,
		     uint8_t *ret_flags, size_t count)
{
	return dtss_sched_once(n->sched, now, once, ret_ids, ret_flags, count); /* recorded when it was done */
}

/* How many from here on are told by the first of them. */
static uint32_t engine_run(const dtss_task_id *ids, const uint8_t *flags, size_t count)
{
	uint32_t i = 1;

	while (i < count && ids[0].v != 0 && ids[i].v == ids[0].v + i && flags[i] == flags[0])
		i++;
	return i;
}

void node_engine_once_done(struct dtss_node *n, struct dtss_time now, const struct dtss_once *once,
			   const dtss_task_id *ids, const uint8_t *flags, size_t count)
{
	size_t bytes = 2 * (PARTS_STRING_MIN + DTSS_NAME_LEN_MAX) + 20 + count * TRACE_RUN_BYTES, i;
	struct wire_out out;
	uint32_t run;

	if (!dtss_sched_once_done(n->sched, now, ids, flags) || !node_trace_call(n, &out, TRACE_ONCE, 0, now, 0, bytes))
		return;
	wire_put_string(&out, once->key);
	wire_put_string(&out, once->client);
	wire_put64(&out, once->hash);
	wire_put64(&out, once->part);
	wire_put32(&out, (uint32_t)count);
	for (i = 0; i < count; i += run) {
		run = engine_run(ids + i, flags + i, count - i);
		wire_put64(&out, ids[i].v);
		wire_put32(&out, run);
		wire_put8(&out, flags[i]);
	}
	node_trace_done(n, &out);
}
