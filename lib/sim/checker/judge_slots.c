/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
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
