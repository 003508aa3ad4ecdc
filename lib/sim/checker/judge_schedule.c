/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/*
 * S17: each slot of a schedule was run, skipped, or waits in its queue, and none twice:
 *
 *      slots in (decided before, decided now] = tasks of slots + skipped + queued, by the batch
 *
 * The intervals of the two are multiples of the true minute, so slots are counted here by a division.
 */
#define SCHEDULE_BACK_NS (INT64_C(3) * 3600 * 1000000000)
#define SCHEDULE_NOTICED_NS (6 * UINT64_C(1000000000)) /* so soon a wall clock that was set is noticed */
#define SCHEDULE_LOOKS_NS UINT64_C(1000000000)         /* and so soon, that a task has ended for which others wait */
#define SCHEDULE_COUNT_MAX 10000                       /* more that are skipped at once are not counted */

static int64_t interval_ns(uint32_t which)
{
	return (which ? 20 : 15) * INT64_C(1000000000);
}

int judge_slot_by_hand(const char *slot)
{
	return strchr(slot, '.') != NULL || judge_slot_ns(slot) < 2 * SIM_PAST_SLOT_NS;
}

/* Returns 1 if the time of this backfilled task may get another one. For a run, run_check() decides that after the batch. */
static int schedule_past_is_free(struct sim *s, const struct judge_task *t)
{
	struct judge_run *run = &s->judge.runs[JUDGE_AT(t->run)];

	run->is_repeated = run->was.state != 0;
	return run->is_repeated || t->removed || t->state == DTSS_TASK_CANCELLED;
}

/* A schedule for each worker makes several tasks for a backfill, but all of them in one batch (P12). */
static void schedule_past_task(struct sim *s, struct judge_schedule *sch, uint64_t id, int on_each)
{
	const struct judge_task *t = judge_task(s, id);
	uint64_t removed = 0;
	int was_cancelled = 0;

	SOMETIMES(s, SIM_PROBE_SLOT_PAST);
	for (uint64_t at = on_each ? sch->past_task_before : sch->past_task; at > s->judge.id_base;
	     at = judge_previous(&s->judge, at)) {
		const struct judge_task *other = judge_task(s, at);

		if (other->schedule != t->schedule || other->past_ns != t->past_ns)
			continue;
		if (!schedule_past_is_free(s, other))
			sim_violate(s, "S17", "a manual run duplicated the task of a scheduled time", id, at);
		was_cancelled |= other->state == DTSS_TASK_CANCELLED;
		if (other->removed && !other->run && at > sch->inherited)
			removed = at;
	}
	if (removed && !was_cancelled)
		sim_violate(s, "S17", "a backfill repeated a task that was removed", id, removed);
	sch->past_task = id;
}

/* Returns 1 if a backfill or a repair was active before this batch, or has a task in it. */
static int schedule_has_backlog(const struct sim_judge *j, uint64_t id)
{
	for (const struct judge_task *t = j->tasks + 1; t < &j->tasks[JUDGE_AT(id)]; t++) {
		const struct judge_run *run = &j->runs[JUDGE_AT(t->home)];
		const int is_active = run->was.state == DTSS_RUN_QUEUED || run->was.state == DTSS_RUN_RUNNING;

		if (run->name[0] == 's' && (t->backfilled || t->retry_of || t->try) &&
		    (is_active || t->state < DTSS_TASK_SUCCEEDED))
			return 1;
	}
	return 0;
}

/* A run that waits for a backfill or a repair is delayed. Such a run, and the runs that find it unfinished, are not skipped. */
static void schedule_regular_run(struct sim *s, struct judge_schedule *sch, uint64_t run)
{
	const struct sim_judge *j = &s->judge;

	if (j->runs[JUDGE_AT(run)].is_delayed && !schedule_has_backlog(j, run))
		sim_violate(s, "S43", "a regular run was delayed without a backfill or a repair", run, 0);
	for (uint64_t at = 1; at <= JUDGE_AT(run); at++)
		if (j->tasks[at].state < DTSS_TASK_SUCCEEDED && j->runs[JUDGE_AT(j->tasks[at].home)].is_delayed)
			return;
	if (sch->newest > sch->inherited)
		sch->predecessor = judge_task(s, sch->newest)->run;
}

/* A task was submitted that names one as its own. */
void judge_schedule_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	const char *slot = judge_label(spec, "slot"), *worker = "";
	struct judge_schedule *sch;
	char place[sizeof sch->slot];

	if (slot == NULL || strlen(slot) >= sizeof sch->slot || (spec->name[1] != '0' && spec->name[1] != '1')) {
		sim_violate(s, "S17", "a scheduled task has no scheduled time", id, 0);
		return;
	}
	sch = &s->judge.schedules[spec->name[1] - '0'];
	judge_task(s, id)->schedule = (uint32_t)(sch - s->judge.schedules + 1);
	sch->idle_ns = 0; /* The task may have ended before the leader rests again. */
	if (client_schedule_on_each(s, judge_task(s, id)->schedule - 1))
		worker = judge_each_task(s, id, spec);
	if (judge_task(s, id)->retry_of || judge_task(s, id)->try)
		return; /* it did not make that one: somebody who retries an array met a task behind it */
	s->judge.runs[JUDGE_AT(id)].is_delayed = judge_label(spec, "dtss:delayed") != NULL;
	if (judge_task(s, id)->run && !judge_slot_by_hand(slot))
		schedule_regular_run(s, sch, id);
	if (strchr(slot, '.') && !judge_task(s, id)->run && !worker[0] && !spec->singleton &&
	    sch->newest > sch->inherited)
		sch->overtaken = sch->newest;
	sch->newest = id;
	if (judge_slot_ns(slot) < 2 * SIM_PAST_SLOT_NS) {
		judge_task(s, id)->past_ns = judge_slot_ns(slot);
		schedule_past_task(s, sch, id, worker[0] != '\0');
		sch->past_in_order = judge_task(s, id)->run && sch->runs_alone;
	}
	if (judge_slot_by_hand(slot)) {
		sch->by_hand++;
		SOMETIMES(s, SIM_PROBE_SLOT_BY_HAND);
		return;
	}
	sch->made++;
	if (sch->made_ns < judge_slot_ns(slot))
		sch->made_ns = judge_slot_ns(slot);
	judge_task(s, id)->slot_ns = judge_slot_ns(slot);
	judge_task(s, id)->slot_worker = worker;
	if (judge_slot_twin(s, id, sch->inherited) != 0)
		sch->twice = id;
	SOMETIMES(s, SIM_PROBE_SLOT_RAN);
	if (sch->left_over) { /* it waited in the queue while the clock was set back: what comes is earlier */
		sch->left_over = 0;
		return;
	}
	snprintf(place, sizeof place, "%s%s", slot, worker); /* workers take their turns by name */
	if (strcmp(place, sch->slot) <= 0)
		sch->again = id;
	memcpy(sch->slot, place, strlen(place) + 1);
}

static void schedule_read_spans(struct wire_in *in, struct judge_schedule *sch)
{
	struct judge_spans *ran = &sch->now.ran;
	uint32_t i;

	(void)wire_take(in, wire_get8(in) * sizeof(uint64_t)); /* the tasks that live */
	sch->now.is_under_way = wire_get32(in) & 1;
	if (sch->now.is_under_way) {
		sch->now.open_ns = (int64_t)wire_get64(in);
		(void)wire_take(in, (size_t)wire_get32(in) + 1);
	}
	sch->now.clock_ns = (int64_t)wire_get64(in);
	ran->count = wire_in_range(in, wire_get8(in), 0, JUDGE_SPANS_MAX);
	for (i = 0; i < ran->count && !in->failed; i++) {
		ran->at[i].first_ns = (int64_t)wire_get64(in);
		ran->at[i].last_ns = (int64_t)wire_get64(in);
	}
}

/* How far one has come, as its value says: read anew here, as slots_encode() writes it. */
static void schedule_read(struct sim *s, struct judge_schedule *sch, const struct dtss_value_record *r)
{
	struct wire_in in = wire_part((const uint8_t *)r->data + WIRE_HEADER, r->len - WIRE_HEADER);
	uint32_t skipped_for;
	int skips_only_signals;

	sch->now.created_ns = (int64_t)wire_get64(&in);
	sch->now.decided_ns = (int64_t)wire_get64(&in);
	sch->now.paused = wire_get8(&in) != 0;
	skipped_for = wire_get8(&in);
	(void)wire_take(&in, 3 * sizeof(uint64_t)); /* the last that ran, its task, the last that was skipped */
	sch->now.runs = wire_get64(&in);
	sch->now.skips = wire_get64(&in);
	sch->now.signals = wire_get64(&in); /* that were skipped */
	sch->now.signal = wire_get64(&in);
	sch->now.open_ns = (int64_t)wire_get64(&in);
	sch->now.queued = sch->now.open_ns != 0;
	schedule_read_spans(&in, sch);
	if (in.failed)
		sim_violate(s, "S20", "a schedule's run history cannot be decoded", 0, 0);
	skips_only_signals = sch->now.signals > sch->was.signals &&
			     sch->now.signals - sch->was.signals == sch->now.skips - sch->was.skips;
	sch->now.refused_signal = skips_only_signals && skipped_for == DTSS_SLOT_REFUSED;
	sch->now.paused_signal = skips_only_signals && skipped_for == DTSS_SLOT_PAUSED;
	sch->now.overlapped = sch->now.skips > sch->was.skips && skipped_for == DTSS_SLOT_RUNNING;
	if (sch->now.skips > sch->was.skips && skipped_for <= DTSS_SLOT_PAUSED)
		SOMETIMES(s, SIM_PROBE_SLOT_MISSED + skipped_for - DTSS_SLOT_MISSED);
}

int judge_skip_text(struct wire_in *in)
{
	const uint32_t len = wire_get32(in);

	if (len != WIRE_NULL)
		(void)wire_take(in, (size_t)len + 1);
	return len != WIRE_NULL;
}

/* This reads the definition as plan_encode() writes it, because libdtss does not export its decoder. */
static void schedule_defined(struct sim *s, struct judge_schedule *sch, const struct dtss_value_record *r,
			     uint32_t flags)
{
	struct wire_in in;
	uint32_t overlap, news, task_count;

	sch->edited = 1;
	sch->subscribes = sch->runs_alone = sch->awaits_runs = 0;
	sch->max_active_runs = 0;
	if (flags & DTSS_RECORD_DELETE)
		return;
	in = wire_part(r->data, r->len);
	(void)wire_take(&in, WIRE_HEADER);
	(void)judge_skip_text(&in); /* name */
	(void)judge_skip_text(&in); /* when */
	sch->subscribes = judge_skip_text(&in) != 0;
	(void)judge_skip_text(&in); /* zone */
	(void)judge_skip_text(&in); /* except */
	(void)wire_take(&in, 2);    /* rules and missed */
	overlap = wire_get8(&in);
	(void)wire_take(&in, 4 + 4 * 8);       /* from missed_max to end */
	(void)wire_take(&in, wire_get32(&in)); /* the tasks */
	news = wire_get32(&in);
	task_count = news & 2 ? wire_get32(&in) : 1;
	if (news & 8) {
		(void)wire_take(&in, news & 4 ? 8 : 0); /* expect_ms */
		sch->max_active_runs = wire_get32(&in);
	}
	sch->is_too_big = s->sched_cfg.queue_tasks_max && task_count > s->sched_cfg.queue_tasks_max;
	sch->runs_alone = overlap != DTSS_OVERLAP_ALLOW;
	sch->awaits_runs = (overlap == DTSS_OVERLAP_SKIP || overlap == DTSS_OVERLAP_QUEUE) && sch->max_active_runs <= 1;
	if (in.failed)
		sim_violate(s, "S20", "a schedule's definition cannot be decoded", 0, 0);
}

void judge_value_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags)
{
	struct judge_schedule *sch;

	judge_notice_value(s, r->name, flags);
	judge_alert_value(s, r, flags);
	if (strcmp(r->name, "runs") == 0 && r->len > sizeof(uint64_t))
		s->judge.is_upgraded = ((const uint8_t *)r->data)[sizeof(uint64_t)];
	if (strcmp(r->name, "unreached") == 0)
		judge_unreached_record(s, r);
	if (strcmp(r->name, "stop_deadlines") == 0)
		judge_terms_stops_record(s, r);
	if (strncmp(r->name, "signal/", 7) == 0)
		judge_signal_record(s, r, flags);
	if (strncmp(r->name, "usage/", 6) == 0)
		judge_usage_record(s, r);
	if (strncmp(r->name, "receipt:", 8) == 0)
		judge_receipt_record(s, r, flags);
	if (strncmp(r->name, "pending/", 8) == 0)
		judge_items_record(s, r, flags);
	if (strncmp(r->name, "share/", 6) == 0)
		judge_limit_record(s, r, flags);
	if (strncmp(r->name, "group/t", 7) == 0)
		judge_team_record(s, r);
	if (strncmp(r->name, "schedule/s", 10) == 0)
		schedule_defined(s, &s->judge.schedules[r->name[10] - '0'], r, flags);
	if (strncmp(r->name, "skips/s", 7) == 0)
		judge_skips_record(s, &s->judge.schedules[r->name[7] - '0'], r, flags);
	if (strncmp(r->name, "slots/s", 7) != 0)
		return;
	sch = &s->judge.schedules[r->name[7] - '0'];
	sch->now.live = !(flags & DTSS_RECORD_DELETE);
	if (sch->now.live)
		schedule_read(s, sch, r);
}

/* Its records were read, and its events come now: a new slot may have cancelled the tasks of earlier ones. */
void judge_schedule_prepare(struct sim *s)
{
	uint32_t i;
	uint64_t id;

	for (i = 0; i < SIM_SCHEDULES; i++) {
		struct judge_schedule *sch = &s->judge.schedules[i];

		if (client_schedule_on_each(s, i))
			judge_each_prepare(s, sch->now.live && sch->now.is_under_way);
		for (id = s->judge.id_base + 1; sch->made + sch->by_hand > 0 && id < sch->newest;
		     id = judge_next(&s->judge, id))
			if (judge_task(s, id)->schedule == i + 1)
				judge_task(s, id)->cancel_asked = 1;
	}
}

/* Returns how far the batch may have decided, if it skipped ahead and then followed a clock that was set far back. */
static int64_t schedule_furthest(const struct judge_schedule *sch)
{
	const int64_t before = sch->skips_was.count ? sch->skips_was.at[sch->skips_was.count - 1].last_ns : 0;
	const int64_t after = sch->skips_now.count ? sch->skips_now.at[sch->skips_now.count - 1].last_ns : 0;

	return after > before && after - sch->now.decided_ns > SCHEDULE_BACK_NS ? after : sch->now.decided_ns;
}

/* Returns how many slots the batch had to decide. A span may have grown over some before their turn came. */
static uint64_t schedule_due(const struct judge_schedule *sch, int64_t every, int64_t now, uint64_t told)
{
	int64_t was = sch->was.decided_ns;
	int64_t again = now < sch->reached_ns ? now : sch->reached_ns;
	uint64_t all = now > was ? (uint64_t)(now / every - was / every) : 0;
	uint64_t most = all - judge_spans_count(&sch->was.ran, every, was, again);
	uint64_t least = all - judge_spans_count(&sch->now.ran, every, was, again);

	if (told > most)
		return most;
	return told < least ? least : told;
}

/* S43. The queue of runs would keep such a run from starting, so the check of starts in judge_run.c cannot see it. */
static void schedule_check_predecessor(struct sim *s, const struct judge_schedule *sch)
{
	if (!sch->predecessor || !sch->awaits_runs || sch->edited)
		return;
	for (uint64_t id = sch->predecessor; id <= s->judge.last_id; id = judge_next(&s->judge, id)) {
		const struct judge_task *t = judge_task(s, id);

		if (t->run == sch->predecessor && !t->retry_of && !t->try && t->state < DTSS_TASK_SUCCEEDED)
			sim_violate(s, "S43", "a regular run was created before the previous run had finished", t->run,
				    id);
	}
}

static void schedule_rewound(struct judge_schedule *sch)
{
	sch->slot[0] = '\0';
	sch->left_over = sch->now.queued != 0;
}

static void schedule_settle(struct sim *s, uint32_t which)
{
	struct judge_schedule *sch = &s->judge.schedules[which];
	int64_t every = interval_ns(which), was = sch->was.decided_ns, now = sch->now.decided_ns;
	uint64_t told = sch->made + sch->now.skips - sch->was.skips + sch->now.queued - sch->was.queued;
	/* A schedule for each worker may begin a slot in this batch, and create its first task in the next one. */
	const int has_slot_without_task = sch->now.is_under_way && sch->now.open_ns > sch->made_ns;
	uint64_t begun, slots;
	int accounted;

	told -= sch->now.signals - sch->was.signals;
	begun = told + has_slot_without_task;
	slots = schedule_due(sch, every, now, begun);
	if (schedule_due(sch, every, schedule_furthest(sch), begun) == begun)
		slots = begun;
	accounted = slots == told;
	if (client_schedule_on_each(s, which)) { /* The limit on counted skips applies to all batches of the slot. */
		accounted = judge_each_accounts(s, slots, told);
		slots = s->judge.each.round.due;
		told = s->judge.each.round.told;
	}
	if (sch->now.runs - sch->was.runs != sch->made + sch->by_hand)
		sim_violate(s, "S17", "a schedule's run count does not match its tasks", which, sch->now.runs);
	if (sch->subscribes && sch->now.signal < s->judge.signals.removed)
		sim_violate(s, "S17", "a signal was deleted before a schedule had processed it", which,
			    sch->now.signal);
	if (sch->now.signal != sch->was.signal && !sch->edited && !sch->by_hand && sch->now.signals == sch->was.signals)
		sim_violate(s, "S17", "a schedule neither ran nor skipped a signal", which, sch->now.signal);
	if (sch->now.refused_signal && !sch->is_too_big && !sch->edited)
		sim_violate(s, "S17", "a full queue made a schedule miss a signal", sch->now.signal, 0);
	if (sch->now.paused_signal)
		sim_violate(s, "S17", "a pause made a schedule miss a signal", sch->now.signal, 0);
	if (sch->overtaken && sch->awaits_runs && !sch->edited &&
	    judge_task(s, sch->overtaken)->state < DTSS_TASK_SUCCEEDED)
		sim_violate(s, "S17", "a manual run does not wait for an unfinished run", which, sch->overtaken);
	if (sch->now.overlapped && sch->past_in_order && sch->past_task == sch->past_task_before &&
	    sch->past_task > sch->inherited && judge_task(s, sch->past_task)->state < DTSS_TASK_SUCCEEDED)
		sim_violate(s, "S17", "a backfill made a schedule skip a run", which, sch->past_task);
	if (sch->twice)
		sim_violate(s, "S17", "a scheduled time got a second task", sch->twice, which);
	judge_spans_check(s, which);
	judge_skips_check(s, which, every);
	schedule_check_predecessor(s, sch);
	if (now < was && sch->was.clock_ns - now <= SCHEDULE_BACK_NS)
		sim_violate(s, "S17", "a schedule moved back in time", which, (uint64_t)(was - now));
	if (now < was)
		schedule_rewound(sch);
	if (now >= was && sch->again)
		sim_violate(s, "S17", "a scheduled time ran twice or out of order", sch->again, which);
	if (now >= was && !accounted && (slots < SCHEDULE_COUNT_MAX || told < SCHEDULE_COUNT_MAX))
		sim_violate(s, "S17", "a scheduled time was missed or processed twice", slots, told);
}

/* The batch is over. */
void judge_schedule_settle(struct sim *s)
{
	uint32_t i;

	judge_alert_settle(s);
	if (s->judge.heard_below > s->judge.last_id + 1)
		s->judge.heard_below = s->judge.last_id + 1;
	for (i = 0; i < SIM_SCHEDULES && !s->violation.id; i++) {
		struct judge_schedule *sch = &s->judge.schedules[i];
		int same = sch->was.live && sch->now.live && sch->was.created_ns == sch->now.created_ns;

		if (same)
			schedule_settle(s, i);
		else if (!sch->made)
			sch->slot[0] = '\0';
		else if (sch->now.decided_ns < sch->made_ns)
			schedule_rewound(sch);
		if (client_schedule_on_each(s, i))
			judge_each_settle(s, same);
		if (!sch->now.live) {
			memset(&sch->now, 0, sizeof sch->now);
			sch->left_over = 0;
		}
		if (!same)
			sch->inherited = sch->newest;
		if (!same || sch->reached_ns < sch->now.decided_ns)
			sch->reached_ns = sch->now.decided_ns;
		if (sch->reached_ns < sch->made_ns) /* It ran, and then went back with the clock. */
			sch->reached_ns = sch->made_ns;
		sch->made_ns = 0;
		sch->now.overlapped = sch->now.refused_signal = sch->now.paused_signal = 0;
		sch->was = sch->now;
		if (sch->skips_written)
			sch->skips_was = sch->skips_now;
		sch->skips_written = 0;
		sch->made = sch->by_hand = 0;
		sch->again = sch->twice = sch->predecessor = sch->overtaken = 0;
		sch->edited = 0;
		sch->past_task_before = sch->past_task;
	}
}

/* Missed times wait while one of its tasks or runs is unfinished. A run outlasts its tasks until their retries are followed. */
static int schedule_busy(struct sim *s, uint32_t which)
{
	uint64_t id;

	for (id = s->judge.id_base + 1; id <= s->judge.last_id; id = judge_next(&s->judge, id)) {
		const struct judge_task *t = judge_task(s, id);
		const uint32_t run = s->judge.runs[JUDGE_AT(t->run)].now.state;

		if (t->schedule == which + 1 &&
		    (t->state < DTSS_TASK_SUCCEEDED || run == DTSS_RUN_QUEUED || run == DTSS_RUN_RUNNING))
			return 1;
	}
	return 0;
}

/* The leader has nothing left to do: no slot that has come is undecided. */
void judge_schedule_rest(struct sim *s, struct dtss_time now)
{
	const struct judge_clock *c = &s->judge.clocks[s->judge.reign.scheduler];
	uint32_t i;

	judge_signals_rest(s);
	if (c->count && s->true_ns < c->walls[(c->count - 1) % JUDGE_WALLS_MAX].since_ns + SCHEDULE_NOTICED_NS)
		return;
	for (i = 0; i < SIM_SCHEDULES; i++) {
		struct judge_schedule *sch = &s->judge.schedules[i];
		int64_t next = judge_spans_next(&sch->was.ran, interval_ns(i), sch->was.decided_ns);

		if (sch->was.live && sch->was.decided_ns > now.wall_ns + SCHEDULE_BACK_NS)
			sim_violate(s, "S17", "a schedule waits for a clock that was set back by hours", i, 0);
		if (sch->was.is_under_way)
			sim_violate(s, "S17", "a scheduled time has not reached all its workers", i, 0);
		if (schedule_busy(s, i))
			sch->idle_ns = 0;
		else if (!sch->idle_ns)
			sch->idle_ns = s->true_ns;
		if (sch->was.live && sch->idle_ns && s->true_ns > sch->idle_ns + SCHEDULE_LOOKS_NS &&
		    now.wall_ns > next + SIM_SPLAY_MS * INT64_C(1000000) + INT64_C(1000000000))
			sim_violate(s, "S17", "a scheduled time passed without being run or skipped", i,
				    (uint64_t)(now.wall_ns - next) / NS_PER_MS);
	}
}
