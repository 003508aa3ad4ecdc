/* SPDX-License-Identifier: MIT */
#include "support/share/engine_job.h"

#include <check.h>

dtss_task_id engine_job(struct engine *e, struct engine_job job)
{
	struct dtss_task_spec spec = engine_spec("job");
	const struct dtss_resource gpus = { "gpu", job.gpus };
	dtss_task_id id;

	spec.queue = job.queue;
	spec.fair_key = job.fair_key;
	spec.owner = job.owner;
	spec.priority = job.priority;
	spec.retry.attempts_max = job.attempts;
	spec.tags = &job.tag;
	spec.tag_count = job.tag != NULL;
	spec.prefer_tags = &job.prefer;
	spec.prefer_tag_count = job.prefer != NULL;
	spec.avoid_tags = &job.avoid;
	spec.avoid_tag_count = job.avoid != NULL;
	spec.resources = &gpus;
	spec.resource_count = job.gpus != 0;
	id = engine_submit(e, &spec);
	engine_pump(e);
	return id;
}

struct engine_agent *engine_join_gpus(struct engine *e, const char *name, uint32_t slots, uint64_t gpus)
{
	struct engine_agent *a = engine_agent(e, name, slots, NULL);

	a->resources[0] = (struct dtss_resource){ "gpu", gpus };
	a->resource_count = 1;
	ck_assert_int_eq(engine_beat(e, a), 0);
	return a;
}

dtss_task_id engine_newest(struct engine *e)
{
	engine_pump(e);
	return (dtss_task_id){ engine_last(e, DTSS_MESSAGE_ASSIGN)->task };
}

void engine_change(struct engine *e, int how)
{
	engine_pump(e);
	if (how == ENGINE_RESTORED)
		engine_restore(e);
	else if (how == ENGINE_RESTARTED)
		engine_restart(e);
	else if (how == ENGINE_TAKEN_OVER)
		engine_takeover(e);
	for (size_t i = 0; i < e->agent_count; i++)
		if (!e->agents[i].silent)
			ck_assert_int_eq(engine_beat(e, &e->agents[i]), 0);
}
