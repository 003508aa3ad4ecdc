/* SPDX-License-Identifier: MIT */
#include "support/share/limited.h"

#include <check.h>

void limited_survive(struct engine *e, int event)
{
	engine_pump(e);
	if (event == LIMITED_RESTART)
		engine_restart(e);
	else if (event == LIMITED_TAKEOVER)
		engine_takeover(e);
	else if (event == LIMITED_SNAPSHOT)
		engine_restore(e);
	for (size_t i = 0; i < e->agent_count; i++)
		if (!e->agents[i].silent)
			engine_beat(e, &e->agents[i]);
}

dtss_task_id limited_task(struct engine *e, const char *key, uint64_t limit, const char *owner)
{
	const struct dtss_resource concurrency = { key, limit };
	struct dtss_task_spec spec = engine_spec("limited");
	dtss_task_id id;

	spec.concurrency = &concurrency;
	spec.concurrency_count = 1;
	spec.owner = owner;
	spec.retry.attempts_max = 2;
	id = engine_submit(e, &spec);
	engine_pump(e);
	return id;
}

void limited_cancel(struct engine *e, dtss_task_id id)
{
	ck_assert_int_eq(dtss_sched_cancel(e->s, e->now, id, NULL), 0);
	engine_pump(e);
}

void limited_queue_set(struct engine *e, struct dtss_queue_settings settings)
{
	settings.size = sizeof settings;
	ck_assert_int_eq(dtss_sched_queue_set(e->s, e->now, &settings), 0);
	engine_pump(e);
}

void limited_key_set(struct engine *e, struct dtss_limit_settings settings)
{
	settings.size = sizeof settings;
	ck_assert_int_eq(dtss_sched_limit_set(e->s, e->now, &settings), 0);
	engine_pump(e);
}

size_t limited_keys(struct engine *e)
{
	const struct dtss_limit_view *views;
	size_t count;

	ck_assert_int_eq(dtss_sched_limit_list(e->s, e->now, NULL, &views, &count), 0);
	return count;
}
