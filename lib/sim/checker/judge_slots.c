/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/*
 * S17, when clocks are set back: no slot gets a second task. The judge tells that from the labels of all tasks. The spans
 * that a schedule stores only excuse it from deciding a slot again, and each must begin and end with a slot that ran.
 */

/* A label reads 2023-11-14T22:13:30Z. Simulated clocks stay in years of which every fourth is a leap year. */
int64_t judge_slot_ns(const char *label)
{
	static const int days_before[] = { 0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334 };
	int year = atoi(label), month = atoi(label + 5);
	int64_t day = (year - 1970) * 365 + (year - 1969) / 4 + atoi(label + 8) - 1;

	day += days_before[(month + 11) % 12] + (year % 4 == 0 && month > 2);
	return (((day * 24 + atoi(label + 11)) * 60 + atoi(label + 14)) * 60 + atoi(label + 17)) * INT64_C(1000000000);
}

uint64_t judge_slot_twin(struct sim *s, uint64_t id, uint64_t after)
{
	const struct judge_task *t = judge_task(s, id);

	while ((id = judge_previous(&s->judge, id)) > after && id > s->judge.id_base) {
		const struct judge_task *other = judge_task(s, id);

		if (other->schedule == t->schedule && other->slot_ns == t->slot_ns &&
		    strcmp(other->slot_worker, t->slot_worker) == 0)
			return id;
	}
	return 0;
}

static int slot_has_run(struct sim *s, uint32_t which, int64_t slot_ns)
{
	uint64_t id;

	for (id = s->judge.schedules[which].newest; id > s->judge.id_base; id = judge_previous(&s->judge, id))
		if (judge_task(s, id)->schedule == which + 1 && judge_task(s, id)->slot_ns == slot_ns)
			return 1;
	return slot_ns < 2 * SIM_PAST_SLOT_NS;
}

void judge_spans_check(struct sim *s, uint32_t which)
{
	const struct judge_spans *ran = &s->judge.schedules[which].now.ran;
	uint32_t i;

	if (memcmp(ran->at, s->judge.schedules[which].was.ran.at, sizeof ran->at) == 0)
		return;
	for (i = 0; i < ran->count; i++)
		if (!slot_has_run(s, which, ran->at[i].first_ns) || !slot_has_run(s, which, ran->at[i].last_ns))
			sim_violate(s, "S17", "a schedule records a run that never happened", which, i);
}

uint64_t judge_spans_count(const struct judge_spans *ran, int64_t every_ns, int64_t after_ns, int64_t until_ns)
{
	uint64_t count = 0;
	uint32_t i;

	for (i = 0; i < ran->count; i++) {
		int64_t low = ran->at[i].first_ns > after_ns ? ran->at[i].first_ns - 1 : after_ns;
		int64_t high = ran->at[i].last_ns < until_ns ? ran->at[i].last_ns : until_ns;

		if (high > low)
			count += (uint64_t)(high / every_ns - low / every_ns);
	}
	return count;
}

int64_t judge_spans_next(const struct judge_spans *ran, int64_t every_ns, int64_t after_ns)
{
	int64_t next = (after_ns / every_ns + 1) * every_ns;
	uint32_t i;

	for (i = 0; i < ran->count; i++)
		if (ran->at[i].first_ns <= next && next <= ran->at[i].last_ns)
			next = (ran->at[i].last_ns / every_ns + 1) * every_ns;
	return next;
}

/* ---- S64: every scheduled time has a run or one record of why it has none, but not both ---- */

#define SKIPS_COUNTED_MAX 10000 /* Of more times that are skipped at once, only so many are counted. */

void judge_skips_record(struct sim *s, struct judge_schedule *sch, const struct dtss_value_record *r, uint32_t flags)
{
	struct judge_skips *skips = &sch->skips_now;
	struct wire_in in;
	uint32_t count;

	sch->skips_written = 1;
	skips->count = 0;
	if (flags & DTSS_RECORD_DELETE) {
		skips->kept_ns = 0;
		return;
	}
	in = wire_part(r->data, r->len);
	(void)wire_take(&in, WIRE_HEADER + 3 * sizeof(uint64_t));
	count = wire_in_range(&in, wire_get32(&in), 0, DTSS_SKIPS_MAX);
	for (uint32_t i = 0; i < count && !in.failed; i++) {
		const int64_t first_ns = (int64_t)wire_get64(&in);
		uint32_t kind;

		skips->at[skips->count].first_ns = first_ns;
		skips->at[skips->count].last_ns = (int64_t)wire_get64(&in);
		skips->at[skips->count].count = wire_get64(&in);
		(void)wire_in_range(&in, wire_get8(&in), DTSS_SLOT_MISSED, DTSS_SLOT_AWAY);
		kind = wire_get8(&in);
		skips->at[skips->count].is_partial = kind & DTSS_SKIP_PARTIAL;
		skips->count += !(kind & DTSS_SKIP_SIGNAL);
		if (i == 0 && count == DTSS_SKIPS_MAX && skips->kept_ns < first_ns)
			skips->kept_ns = first_ns;
	}
	if (in.failed)
		sim_violate(s, "S20", "a schedule's skipped times cannot be decoded", 0, 0);
}

/* Returns the index of the record that has the time, or the number of records. */
static uint32_t skips_covering(const struct judge_skips *skips, int64_t slot_ns)
{
	uint32_t i = 0;

	while (i < skips->count && (slot_ns < skips->at[i].first_ns || slot_ns > skips->at[i].last_ns))
		i++;
	return i;
}

/* After the clock was set back, a schedule passes over the times in its spans, whether they ran or not. */
static int slot_is_passed_over(const struct judge_schedule *sch, int64_t every_ns, int64_t slot_ns)
{
	return slot_ns <= sch->reached_ns && judge_spans_count(&sch->now.ran, every_ns, slot_ns - 1, slot_ns) > 0;
}

static void skips_check_times(struct sim *s, uint32_t which, int64_t every_ns, int64_t first_ns, int64_t last_ns,
			      int is_new)
{
	const struct judge_schedule *sch = &s->judge.schedules[which];
	const struct judge_skips *skips = &sch->skips_now;

	first_ns = first_ns > skips->kept_ns ? first_ns : skips->kept_ns;
	for (int64_t at = (first_ns + every_ns - 1) / every_ns * every_ns; at <= last_ns && !s->violation.id;
	     at += every_ns) {
		const uint32_t i = skips_covering(skips, at);

		if (i < skips->count)
			at = skips->at[i].last_ns;
		else if (at != sch->now.open_ns && !(is_new && slot_is_passed_over(sch, every_ns, at)) &&
			 !slot_has_run(s, which, at))
			sim_violate(s, "S64", "a scheduled time has neither a run nor a record", which, (uint64_t)at);
	}
}

void judge_skips_check(struct sim *s, uint32_t which, int64_t every_ns)
{
	const struct judge_schedule *sch = &s->judge.schedules[which];
	const struct judge_skips *was = &sch->skips_was, *now = &sch->skips_now;

	skips_check_times(s, which, every_ns, sch->was.decided_ns + 1, sch->now.decided_ns, 1);
	skips_check_times(s, which, every_ns, sch->was.open_ns, sch->was.open_ns, 0);
	for (uint32_t i = 0; sch->skips_written && i < was->count; i++)
		skips_check_times(s, which, every_ns, was->at[i].first_ns, was->at[i].last_ns, 0);
	for (uint32_t i = 0; sch->skips_written && i < now->count; i++) {
		const uint64_t times = (uint64_t)((now->at[i].last_ns - now->at[i].first_ns) / every_ns) + 1;

		if (i > 0 && now->at[i].first_ns <= now->at[i - 1].last_ns)
			sim_violate(s, "S64", "a scheduled time has two records", which, (uint64_t)now->at[i].first_ns);
		if (now->at[i].first_ns % every_ns != 0 || now->at[i].last_ns % every_ns != 0 ||
		    (now->at[i].count != times && (now->at[i].count > times || now->at[i].count < SKIPS_COUNTED_MAX)))
			sim_violate(s, "S64", "a record of skipped times has the wrong count", now->at[i].count, times);
	}
	for (uint64_t id = sch->newest;
	     (sch->skips_written || sch->made) && id > sch->inherited && id > s->judge.id_base;
	     id = judge_previous(&s->judge, id)) {
		const uint32_t i = skips_covering(now, judge_task(s, id)->slot_ns);

		if (judge_task(s, id)->schedule == which + 1 && i < now->count &&
		    !(now->at[i].is_partial && client_schedule_on_each(s, which)))
			sim_violate(s, "S64", "a scheduled time has both a run and a record", which, id);
	}
}
