/* SPDX-License-Identifier: MIT */
#include "support/share/forecast_rig.h"

#include <check.h>
#include <string.h>

#define STEPS_MAX 100000

struct farm farm;

void farm_open(void)
{
	farm_open_fair(0, 0);
}

void farm_open_fair(uint64_t ageing_ms, uint64_t reserve_ms)
{
	const struct dtss_config sched = { .size = sizeof sched,
					   .lease_ms = DTSS_DURATION_MS_MAX,
					   .suspicious_ms = DTSS_DURATION_MS_MAX,
					   .offline_ms = DTSS_DURATION_MS_MAX,
					   .start_confirm_ms = DTSS_DURATION_MS_MAX,
					   .ageing_ms = ageing_ms,
					   .reserve_ms = reserve_ms };
	const struct dtss_node_config config = { .size = sizeof config, .mem = &farm.memory.mem, .sched = &sched };

	farm = (struct farm){ .now = { FARM_SECOND_NS, 1800000000 * FARM_SECOND_NS },
			      .answer.size = sizeof farm.answer };
	fail_mem_init(&farm.memory, 0);
	ck_assert_int_eq(dtss_node_open(&farm.node, &config, farm.now), 0);
}

void farm_close(void)
{
	dtss_node_close(farm.node);
	ck_assert_uint_eq(farm.memory.blocks, 0);
}

static void settle(void)
{
	do
		ck_assert_int_eq(dtss_node_step(farm.node, farm.now), 0);
	while (dtss_node_next_ns(farm.node) <= farm.now.mono_ns);
}

void farm_worker(const char *name, uint32_t slots, const char *tag)
{
	const struct dtss_heartbeat heartbeat = { .size = sizeof heartbeat,
						  .name = name,
						  .incarnation = 1,
						  .kind = DTSS_WORKER_AGENT,
						  .max_tasks = slots,
						  .tags = &tag,
						  .tag_count = tag != NULL };

	ck_assert_int_eq(dtss_sched_heartbeat(dtss_node_sched(farm.node), farm.now, &heartbeat), 0);
	settle();
}

void farm_queue(struct dtss_queue_settings settings)
{
	settings.size = sizeof settings;
	ck_assert_int_eq(dtss_sched_queue_set(dtss_node_sched(farm.node), farm.now, &settings), 0);
	settle();
}

dtss_task_id farm_submit(struct dtss_task_spec spec, unsigned seconds)
{
	dtss_task_id id;

	spec.size = sizeof spec;
	spec.payload = &seconds;
	spec.payload_len = sizeof seconds;
	ck_assert_int_eq(dtss_node_submit(farm.node, farm.now, &spec, &id), 0);
	settle();
	return id;
}

static void end_if_due(const struct dtss_task_view *task)
{
	const struct dtss_attempt_view *last = &task->attempts[task->attempt_count - 1];
	const struct dtss_report report = {
		.size = sizeof report,
		.task = task->id,
		.fence = last->fence,
		.attempt = last->attempt,
		.kind = DTSS_REPORT_ENDED,
		.outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = last->attempt < task->spec->retry.attempts_max }
	};
	unsigned seconds;

	memcpy(&seconds, task->spec->payload, sizeof seconds);
	if (farm.now.wall_ns >= last->granted_ns + seconds * FARM_SECOND_NS)
		ck_assert_int_eq(dtss_sched_report(dtss_node_sched(farm.node), farm.now, &report), 0);
}

void farm_pass(unsigned seconds)
{
	for (; seconds > 0; seconds--) {
		struct dtss_task_filter filter = { .states = 1U << DTSS_TASK_LEASED };
		struct dtss_task_view task;

		farm.now.mono_ns += FARM_SECOND_NS;
		farm.now.wall_ns += FARM_SECOND_NS;
		while (dtss_sched_task_next(dtss_node_sched(farm.node), &filter, &task) == 0) {
			filter.after = task.id.v;
			if (task.attempt_count > 0)
				end_if_due(&task);
		}
		settle();
	}
}

int farm_await(void)
{
	for (int steps = 0; !dtss_node_answer(farm.node, &farm.answer); steps++)
		if (steps == STEPS_MAX || dtss_node_step(farm.node, farm.now) != 0)
			ck_abort_msg("no response");
	return farm.answer.result;
}

int farm_ask(struct dtss_request request)
{
	int rc;

	request.size = sizeof request;
	request.principal = farm.principal;
	rc = dtss_node_request(farm.node, farm.now, &request);
	return rc != 0 ? rc : farm_await();
}
