/* SPDX-License-Identifier: MIT */
#include "codec/body/queue_policy.h"
#include "codec/parts.h"
#include "core/driver.h"
#include "node/trace/replay.h"

/* Each call that can be recorded, carried out again. Nothing is done before all of the frame was understood. */
static int replay_cancel(struct dtss_replay *r, struct wire_in *in)
{
	dtss_task_id id = { wire_get64(in) };

	return replay_whole(in) ? dtss_sched_cancel(r->sched, r->info.now, id, NULL) : 0;
}

/* The runs of a ONCE, as they were told; 0: there are not so many. */
static int replay_runs(struct wire_in *in, dtss_task_id *ids, uint8_t *flags, size_t count)
{
	size_t at = 0, run, i;
	uint64_t id;
	uint8_t flag;

	while (at < count && !in->failed) {
		id = wire_get64(in);
		run = wire_get32(in);
		flag = (uint8_t)wire_get8(in);
		if (run == 0 || run > count - at || id > DTSS_TASK_ID_MAX)
			return 0;
		for (i = 0; i < run; i++, at++) {
			ids[at].v = id != 0 ? id + i : 0;
			flags[at] = flag;
		}
	}
	return replay_whole(in);
}

static int replay_once(struct dtss_replay *r, struct wire_in *in)
{
	struct dtss_once once = { .size = sizeof once };
	dtss_task_id *ids;
	uint8_t *flags;
	size_t count, size;
	int rc;

	once.key = wire_get_string(in, DTSS_NAME_LEN_MAX);
	once.client = wire_get_optional(in, DTSS_NAME_LEN_MAX);
	once.hash = wire_get64(in);
	once.part = wire_get64(in);
	count = wire_in_range(in, wire_get32(in), 1, DTSS_SUBMIT_MANY_MAX);
	if (in->failed)
		return DTSS_E_CORRUPT;
	size = count * (sizeof *ids + sizeof *flags);
	ids = r->mem.alloc(r->mem.ctx, size);
	if (ids == NULL)
		return DTSS_E_NOMEM;
	flags = (uint8_t *)(ids + count);
	rc = dtss_sched_once(r->sched, r->info.now, &once, ids, flags, count);
	if (rc == 0)
		rc = replay_runs(in, ids, flags, count) && dtss_sched_once_done(r->sched, r->info.now, ids, flags) ?
			     0 :
			     DTSS_E_CORRUPT;
	r->mem.release(r->mem.ctx, ids, size);
	return rc;
}

static int replay_put(struct dtss_replay *r, struct wire_in *in)
{
	const char *name = wire_get_string(in, DTSS_VALUE_NAME_LEN_MAX);
	uint32_t how = wire_in_range(in, wire_get8(in), 0, TRACE_PUT_DATA | TRACE_PUT_ATTACH);
	size_t len = wire_get_count(in, DTSS_VALUE_BYTES_MAX, 1);
	const void *data = wire_get_bytes(in, len);

	if (!replay_whole(in))
		return 0;
	data = how & TRACE_PUT_DATA ? data : NULL;
	return how & TRACE_PUT_ATTACH ? value_attach(r->sched, name, data, len) :
					value_put(r->sched, r->info.now, name, data, len);
}

static int replay_signal(struct dtss_replay *r, struct wire_in *in)
{
	const char *name = wire_get_string(in, DTSS_NAME_LEN_MAX);
	struct dtss_signal_cursor cursor;

	cursor.below = wire_get64(in);
	cursor.at = wire_get64(in);
	if (!replay_whole(in))
		return 0;
	return name[0] != 0 ? dtss_sched_signal(r->sched, r->info.now, name, &cursor) : DTSS_E_CORRUPT;
}

static int replay_remove(struct dtss_replay *r, struct wire_in *in)
{
	dtss_task_id id = { wire_get64(in) };
	uint32_t state = wire_get8(in);

	return replay_whole(in) ? dtss_sched_remove(r->sched, r->info.now, id, state) : 0;
}

static int replay_heartbeat(struct dtss_replay *r, struct wire_in *in)
{
	size_t len = in->left;
	const void *bytes = wire_get_bytes(in, len);
	struct dtss_message *message;
	int rc = dtss_message_decode(bytes, len, &r->mem, &message);

	if (rc < 0)
		return rc;
	rc = DTSS_E_CORRUPT;
	if (message->type == DTSS_MESSAGE_HEARTBEAT)
		rc = dtss_sched_heartbeat(r->sched, r->info.now, &message->u.heartbeat.heartbeat);
	dtss_message_free(message, &r->mem);
	return rc;
}

/* The engine follows the wall clock before it looks at a heartbeat, so any invalid one has the same effect. */
static int replay_rejected(struct dtss_replay *r, struct wire_in *in)
{
	const struct dtss_heartbeat nameless = { .size = sizeof nameless };

	if (replay_whole(in))
		(void)dtss_sched_heartbeat(r->sched, r->info.now, &nameless);
	return 0;
}

static int replay_report(struct dtss_replay *r, struct wire_in *in)
{
	struct dtss_report report = { .size = sizeof report };

	report.task.v = wire_get64(in);
	report.fence = wire_get64(in);
	report.attempt = wire_get32(in);
	report.kind = wire_get8(in);
	parts_get_outcome(in, &report.outcome);
	return replay_whole(in) ? dtss_sched_report(r->sched, r->info.now, &report) : 0;
}

static int replay_place(struct dtss_replay *r, struct wire_in *in)
{
	size_t count = wire_get_count(in, DTSS_TASK_TAGS_MAX, PARTS_STRING_MIN);
	const char *tags[DTSS_TASK_TAGS_MAX];
	struct dtss_placement placement;

	parts_get_strings(in, tags, count, DTSS_TAG_LEN_MAX);
	return replay_whole(in) ? dtss_sched_place(r->sched, r->info.now, tags, count, &placement) : 0;
}

static int replay_queue_set(struct dtss_replay *r, struct wire_in *in)
{
	struct dtss_queue_settings q = { .size = sizeof q };

	q.queue = wire_get_string(in, DTSS_NAME_LEN_MAX);
#define X(member) q.member = wire_get64(in);
	TRACE_QUEUE_NUMBERS(X)
#undef X
	if (q.fields & DTSS_SHARE_POLICY)
		queue_policy_get(in, &q.policy);
	return replay_whole(in) ? dtss_sched_queue_set(r->sched, r->info.now, &q) : 0;
}

static int replay_limit_set(struct dtss_replay *r, struct wire_in *in)
{
	struct dtss_limit_settings l = { .size = sizeof l };

	l.key = wire_get_string(in, DTSS_NAME_LEN_MAX);
	l.owner = wire_get_optional(in, DTSS_OWNER_LEN_MAX);
#define X(member) l.member = wire_get64(in);
	TRACE_LIMIT_NUMBERS(X)
#undef X
	return replay_whole(in) ? dtss_sched_limit_set(r->sched, r->info.now, &l) : 0;
}

static int replay_forget_key(struct dtss_replay *r, struct wire_in *in)
{
	return replay_whole(in) ? key_forget_oldest(r->sched, r->info.now) : 0;
}

static int replay_tick(struct dtss_replay *r, struct wire_in *in)
{
	return replay_whole(in) ? dtss_sched_tick(r->sched, r->info.now) : 0;
}

static int replay_batch(struct dtss_replay *r, struct wire_in *in)
{
	struct dtss_batch batch = { .size = sizeof batch };

	if (!replay_whole(in))
		return 0;
	return snapshot_can_batch(r->sched) ? dtss_sched_batch(r->sched, &batch) : DTSS_E_CORRUPT;
}

static int replay_stored(struct dtss_replay *r, struct wire_in *in)
{
	uint64_t seq = wire_get64(in);

	if (!replay_whole(in))
		return 0;
	if (!snapshot_can_store(r->sched, seq))
		return DTSS_E_CORRUPT;
	dtss_sched_stored(r->sched, r->info.now, seq);
	return 0;
}

static int replay_actions(struct dtss_replay *r, struct wire_in *in)
{
	uint64_t calls = wire_get64(in);
	struct dtss_action action;

	if (!replay_whole(in))
		return 0;
	for (; calls > 0 && snapshot_actions(r->sched) > 0; calls--)
		(void)dtss_sched_next_action(r->sched, &action); /* what was told then is told to nobody now */
	return calls == 0 ? 0 : DTSS_E_BUG;
}

static int replay_priority(struct dtss_replay *r, struct wire_in *in)
{
	const dtss_task_id id = { wire_get64(in) };
	const int32_t priority = (int32_t)wire_get32(in);

	return replay_whole(in) ? priority_set(r->sched, r->info.now, id, priority) : 0;
}

static int replay_output_at(struct dtss_replay *r, struct wire_in *in)
{
	const dtss_task_id id = { wire_get64(in) };
	const uint32_t index = wire_get32(in), offset = wire_get32(in);

	return replay_whole(in) ? streams_place_output(r->sched, r->info.now, id, index, offset) : 0;
}

static int replay_barrier(struct dtss_replay *r, struct wire_in *in)
{
	const uint64_t below = wire_get64(in);
	const size_t len = wire_get_count(in, BARRIER_FILTER_MAX, 1);
	const void *filter = wire_get_bytes(in, len);

	return replay_whole(in) ? barrier_set(r->sched, r->info.now, filter, len, below) : 0;
}

static int replay_cascade(struct dtss_sched *s, struct dtss_time now, dtss_task_id first, uint64_t cancelled_ns)
{
	return cascade_begin(s, now, first.v, (int64_t)cancelled_ns);
}

static int replay_announced(struct dtss_sched *s, struct dtss_time now, dtss_task_id first, uint64_t cancelled_ns)
{
	return cascade_announced(s, now, first.v, (int64_t)cancelled_ns);
}

/* A call with simple arguments names the engine's function. Any other call has a function that decodes its frame. */
static const struct replay_method {
	int (*by_name)(struct dtss_sched *s, struct dtss_time now, const char *name);
	int (*by_number)(struct dtss_sched *s, struct dtss_time now, uint64_t number);
	int (*by_task)(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
	int (*by_task_and_number)(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t number);
	int (*decode)(struct dtss_replay *r, struct wire_in *in);
} replay_methods[TRACE_KINDS] = {
	[TRACE_DRAIN] = { .by_name = dtss_sched_drain },
	[TRACE_CORDON] = { .by_name = dtss_sched_cordon },
	[TRACE_UNCORDON] = { .by_name = dtss_sched_uncordon },
	[TRACE_CLOSE] = { .by_name = group_close },
	[TRACE_FORGET] = { .by_name = worker_declare_dead },
	[TRACE_DISCONNECT] = { .by_name = disconnect_worker },
	[TRACE_LEAD] = { .by_number = dtss_sched_lead },
	[TRACE_LEAD_TOOK] = { .by_number = sched_lead_took },
	[TRACE_STANDSTILL] = { .by_number = dtss_sched_standstill },
	[TRACE_LEAVE] = { .by_number = dtss_sched_leave },
	[TRACE_AWAIT] = { .by_number = absence_await },
	[TRACE_MAIL_REMOVE] = { .by_number = mail_remove },
	[TRACE_CASCADE_END] = { .by_number = cascade_forget },
	[TRACE_PARENT] = { .by_number = cascade_note_parent },
	[TRACE_HOLD] = { .by_task = dtss_sched_hold },
	[TRACE_RELEASE] = { .by_task = dtss_sched_release },
	[TRACE_PROMOTE] = { .by_task = dtss_sched_promote },
	[TRACE_EARLY_INDEX] = { .by_task = array_create_early },
	[TRACE_FOLLOWED] = { .by_task = retry_followed },
	[TRACE_YIELD] = { .by_task = isolate_yield },
	[TRACE_WAIVE] = { .by_task = isolate_waive },
	[TRACE_RECALL] = { .by_task = prefetch_recall },
	[TRACE_NEW_STEPS] = { .by_task = streams_note_new_steps },
	[TRACE_KEEP_ATTEMPT] = { .by_task = streams_keep_attempt },
	[TRACE_DROPPED_LOGS] = { .by_task = streams_note_dropped_logs },
	[TRACE_OUTPUT_AT] = { .decode = replay_output_at },
	[TRACE_EXTEND] = { .by_task_and_number = lease_extend },
	[TRACE_STOP_BY] = { .by_task_and_number = lease_stop_by },
	[TRACE_TIMEOUT] = { .by_task_and_number = timeout_set },
	[TRACE_CASCADE] = { .by_task_and_number = replay_cascade },
	[TRACE_ANNOUNCED] = { .by_task_and_number = replay_announced },
	[TRACE_CANCEL_WITH] = { .by_task_and_number = cascade_cancel },
	[TRACE_CANCEL] = { .decode = replay_cancel },
	[TRACE_PRIORITY] = { .decode = replay_priority },
	[TRACE_BARRIER] = { .decode = replay_barrier },
	[TRACE_RETRY] = { .decode = replay_retry },
	[TRACE_HEARTBEAT] = { .decode = replay_heartbeat },
	[TRACE_REJECTED] = { .decode = replay_rejected },
	[TRACE_REPORT] = { .decode = replay_report },
	[TRACE_PLACE] = { .decode = replay_place },
	[TRACE_TICK] = { .decode = replay_tick },
	[TRACE_BATCH] = { .decode = replay_batch },
	[TRACE_STORED] = { .decode = replay_stored },
	[TRACE_ACTIONS] = { .decode = replay_actions },
	[TRACE_REMOVE] = { .decode = replay_remove },
	[TRACE_ONCE] = { .decode = replay_once },
	[TRACE_PUT] = { .decode = replay_put },
	[TRACE_SIGNAL] = { .decode = replay_signal },
	[TRACE_WAIT] = { .decode = replay_wait },
	[TRACE_SEND] = { .decode = replay_send },
	[TRACE_RECORDED] = { .decode = replay_step_recorded },
	[TRACE_STEPS_BEGIN] = { .decode = replay_steps_begin },
	[TRACE_SUBMISSION] = { .decode = replay_submission },
	[TRACE_AGAIN] = { .decode = replay_again },
	[TRACE_BLAME] = { .decode = replay_blame },
	[TRACE_HASHES] = { .decode = replay_hashes },
	[TRACE_QUEUE_SET] = { .decode = replay_queue_set },
	[TRACE_LIMIT_SET] = { .decode = replay_limit_set },
	[TRACE_FORGET_KEY] = { .decode = replay_forget_key },
};

int replay_verb(struct dtss_replay *r, uint32_t kind, struct wire_in *in, uint32_t flags)
{
	const struct replay_method *call;

	DTSS_ASSERT(kind < TRACE_KINDS);
	if (kind == TRACE_SUBMIT)
		return replay_submit(r, in, flags);
	call = &replay_methods[kind];
	if (call->by_name != NULL) {
		const char *name = wire_get_string(in, DTSS_NAME_LEN_MAX);

		return replay_whole(in) ? call->by_name(r->sched, r->info.now, name) : 0;
	}
	if (call->by_number != NULL) {
		const uint64_t number = wire_get64(in);

		return replay_whole(in) ? call->by_number(r->sched, r->info.now, number) : 0;
	}
	if (call->by_task_and_number != NULL) {
		const dtss_task_id id = { wire_get64(in) };
		const uint64_t number = wire_get64(in);

		return replay_whole(in) ? call->by_task_and_number(r->sched, r->info.now, id, number) : 0;
	}
	if (call->by_task != NULL) {
		const dtss_task_id id = { wire_get64(in) };

		return replay_whole(in) ? call->by_task(r->sched, r->info.now, id) : 0;
	}
	return call->decode != NULL ? call->decode(r, in) : wire_error(in);
}
