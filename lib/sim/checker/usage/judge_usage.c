/* SPDX-License-Identifier: MIT */
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/* S52: after each batch, the stored usage totals equal the sums over the attempts that have ended. */

static uint64_t owed_hash(const char *text)
{
	return client_spec_hash(text, strlen(text));
}

static void owed_add(struct sim *s, const struct judge_amounts *a, uint64_t weight)
{
	struct judge_amounts *owed = &s->judge.usage.owed;

	owed->tasks += a->tasks * weight;
	owed->attempts += a->attempts * weight;
	owed->wall_ms += a->wall_ms * weight;
	owed->gpu_ms += a->gpu_ms * weight;
}

/*
 * If a report arrives more than a second late, the duration that the worker has measured counts. A lost attempt has been counted
 * before a late success rewrites its record.
 */
static uint64_t owed_ms(struct sim *s, const struct judge_fence *f, const struct dtss_event *e)
{
	const int is_late = f->measured_ms && (e->cause != DTSS_CAUSE_LOST || f->record.cause != DTSS_CAUSE_EXIT) &&
			    e->wall_ns - f->granted_wall >= (int64_t)((f->measured_ms + 1001) * NS_PER_MS);

	/* Only an exit is known to have come from the report, and an overwritten record lacks the corrected start. */
	s->judge.usage.is_vague |= (is_late && f->record.cause != DTSS_CAUSE_EXIT) ||
				   (f->measured_ms && f->record_state != DTSS_ATTEMPT_ENDED);
	return is_late ? f->measured_ms : (uint64_t)e->wall_ns / NS_PER_MS - (uint64_t)f->granted_wall / NS_PER_MS;
}

static int owed_wall_clock_may_jump(const struct sim *s)
{
	return s->wild || s->scheduler_count > 1 || s->judge.clocks[0].count > 1;
}

void judge_usage_ended(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	const struct judge_fence *f = judge_fence(s, t->fence);
	const uint64_t ms = f ? owed_ms(s, f, e) : 0;
	const uint64_t gpus = s->judge.requirements[t->requirement].amounts[judge_resource(s, "gpu")];

	/* The last record of an overwritten attempt does not show whether the wall clock has moved its start. */
	if (!f || ms / DTSS_USAGE_DAY_MS >= DTSS_USAGE_ATTEMPT_DAYS ||
	    (f->record_state != DTSS_ATTEMPT_ENDED && owed_wall_clock_may_jump(s)))
		s->judge.usage.is_vague = 1;
	owed_add(s, &(struct judge_amounts){ !t->is_counted, 1, ms, ms * gpus }, owed_hash(t->queue));
	t->is_counted = 1;
}

void judge_usage_record(struct sim *s, const struct dtss_value_record *r)
{
	struct judge_usage *u = &s->judge.usage;
	struct wire_in in = wire_part(r->data, r->len);
	const uint64_t name = owed_hash(r->name);
	struct judge_amounts row;
	const uint8_t *text;
	const char *queue;
	uint32_t at = 0;

	(void)wire_get64(&in);      /* the day */
	(void)judge_skip_text(&in); /* the owner */
	text = in.p;
	(void)judge_skip_text(&in);
	row.tasks = wire_get64(&in);
	row.attempts = wire_get64(&in);
	row.wall_ms = wire_get64(&in);
	(void)wire_take(&in, 3 * sizeof(uint64_t)); /* Simulated tasks reserve neither CPUs nor memory. */
	row.gpu_ms = wire_get64(&in);
	if (in.failed) {
		sim_violate(s, "S52", "a usage total was deleted or cannot be decoded", r->len, 0);
		return;
	}
	queue = (const char *)text + sizeof(uint32_t);
	while (at < u->row_count && u->rows[at].name != name)
		at++;
	DTSS_ASSERT(at < JUDGE_USAGE_ROWS);
	if (at < u->row_count)
		owed_add(s, &u->rows[at].amounts, owed_hash(queue));
	u->row_count += at == u->row_count;
	u->rows[at].name = name;
	u->rows[at].amounts = row;
	owed_add(s, &u->rows[at].amounts, 0 - owed_hash(queue));
}

void judge_usage_settle(struct sim *s)
{
	struct judge_usage *u = &s->judge.usage;

	if (u->owed.tasks || u->owed.attempts)
		sim_violate(s, "S52", "the usage totals do not count each attempt once", s->judge.last_seq, 0);
	else if (!u->is_vague && (u->owed.wall_ms || u->owed.gpu_ms))
		sim_violate(s, "S52", "the usage totals do not match the durations of the attempts", s->judge.last_seq,
			    0);
	u->owed.wall_ms = u->owed.gpu_ms = 0;
	u->is_vague = 0;
}
