/* SPDX-License-Identifier: MIT */
#include "support/schedule/etl.h"

#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/rig_bytes.h"

#define READY_MAX 8

struct dtss_task_spec etl_tasks[ETL_TASKS + 1];
struct dtss_parameter etl_parameters[2];
const char *etl_zone;

void etl_setup(void)
{
	static const char *const names[] = { "extract", "load", "report", "rollback", "finally", "extra" };
	static const struct dtss_after after[] = { { .task = { DTSS_TASK_SIBLING + ETL_EXTRACT } },
						   { .task = { DTSS_TASK_SIBLING + ETL_LOAD } } };
	static const struct dtss_pair env[] = { { "BUCKET", "raw" }, { "MODE", "full" } };
	static const uint8_t notok = DTSS_AFTER_NOTOK;

	slots_setup();
	etl_parameters[0] = (struct dtss_parameter){ "BUCKET", "raw", DTSS_PARAMETER_FIXED };
	etl_parameters[1] = (struct dtss_parameter){ "MODE", "full", 0 };
	etl_zone = NULL;
	for (size_t i = 0; i <= ETL_TASKS; i++) {
		etl_tasks[i] = (struct dtss_task_spec){
			.size = sizeof etl_tasks[0], .name = names[i], .env = env, .env_count = 2
		};
		etl_tasks[i].after_count = i != ETL_EXTRACT && i != ETL_FINALLY;
		etl_tasks[i].after = etl_tasks[i].after_count > 0 ? &after[i != ETL_LOAD] : NULL;
	}
	etl_tasks[ETL_ROLLBACK].after_when = &notok;
	etl_tasks[ETL_ROLLBACK].allow = DTSS_WARNING_BIT(DTSS_WARNING_MISSED_FAILURE);
	etl_tasks[ETL_FINALLY].after_group = "etl";
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
}

void etl_request(struct dtss_request request, const char *set, int result)
{
	char name[40] = "";
	const struct dtss_parameter parameter = { name, set != NULL ? strchr(set, '=') + 1 : "", 0 };
	const struct dtss_workflow overrides = { .size = sizeof overrides,
						 .parameters = &parameter,
						 .parameter_count = 1 };
	const struct dtss_problem *problem = &slots.answer.problem;

	request.size = sizeof request;
	if (set != NULL) {
		(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(set, "="), set);
		request.workflow = &overrides;
	}
	ck_assert_int_eq(rig_send(slots.node, slots.now, &request), 0);
	for (int i = 0; dtss_node_answer(slots.node, &slots.answer) == 0; i++) {
		ck_assert_int_lt(i, 1000);
		ck_assert_int_eq(dtss_node_step(slots.node, slots.now), 0);
	}
	rig_received(slots.node, &slots.answer);
	ck_assert_msg(result > 0 || slots.answer.result == result, "%s: %s", dtss_errname(slots.answer.result),
		      problem->expected != NULL ? problem->expected : "");
}

void etl_put(uint32_t overlap, size_t task_count)
{
	static const struct dtss_workflow workflow = {
		.size = sizeof workflow, .source = "name: etl\n", .parameters = etl_parameters, .parameter_count = 2
	};
	const struct dtss_schedule def = { .size = sizeof def,
					   .name = "etl",
					   .when = "@daily",
					   .zone = etl_zone,
					   .overlap = overlap,
					   .task = etl_tasks,
					   .task_count = task_count };
	const struct dtss_schedule_request put = { .size = sizeof put, .what = DTSS_SCHEDULE_PUT, .schedule = &def };

	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &put, .workflow = &workflow },
		    NULL, 0);
}

void etl_backfill(int days_ago, const char *set, int result)
{
	const struct dtss_schedule_request fire = {
		.size = sizeof fire, .what = DTSS_SCHEDULE_FIRE, .name = "etl", .slot_ns = MIDNIGHT - days_ago * DAY
	};

	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &fire }, set, result);
}

const struct dtss_run_page *etl_ask(struct dtss_run_request query, const char *set, int result)
{
	query.size = sizeof query;
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_RUNS, .u.runs = &query }, set, result);
	return slots.answer.result == 0 ? slots.answer.u.runs : NULL;
}

const struct dtss_run_page *etl_rerun(const char *name, uint32_t flags, const char *task, int result)
{
	return etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_RERUN, .name = name, .flags = flags, .task = task },
		       NULL, result);
}

const struct dtss_run *etl_get(const char *name)
{
	return etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_GET, .name = name }, NULL, 0)->runs[0];
}

uint64_t etl_retry(uint64_t id, const char *reason, int result)
{
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_RETRY, .u.task = { id }, .mark = reason }, NULL,
		    result);
	return slots.answer.u.retry.v;
}

const struct dtss_task_view *etl_task(uint64_t id)
{
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = { id } }, NULL, 1);
	ck_assert(slots.answer.result == 0 || slots.answer.result == DTSS_E_NOT_FOUND);
	return slots.answer.result == 0 ? slots.answer.u.task : NULL;
}

static const char *value_of(const struct dtss_pair *pairs, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(pairs[i].name, name) == 0)
			return pairs[i].value;
	return "";
}

const char *etl_work(const char *failing)
{
	static const struct dtss_outcome failure = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
	static char log[1024];
	char run[DTSS_NAME_LEN_MAX + 1] = "";
	struct dtss_work work[READY_MAX];
	size_t count = 1, len = 0;

	for (log[0] = log[1] = '\0'; count > 0;) {
		slots_pass(0.001);
		for (count = 0; count < READY_MAX && dtss_node_take(slots.node, slots.now, &work[count]) == 1;)
			count++;
		for (size_t i = 0; i < count; i++) {
			const struct dtss_task_spec *spec = work[i].spec;
			const char *group = value_of(spec->labels, spec->label_count, DTSS_LABEL_GROUP);
			const char *mode = value_of(spec->env, spec->env_count, "MODE");
			const int is_set = strcmp(mode, "full") != 0;
			const int fails = strcmp(spec->name, failing) == 0 ||
					  (spec->array != NULL && strcmp(spec->array, failing) == 0);

			ck_assert_uint_lt(len, sizeof log - 400);
			if (strcmp(group, run) != 0) {
				ck_assert_msg(i == 0, "%s runs beside %s", group, run);
				(void)snprintf(run, sizeof run, "%s", group);
				len += (size_t)snprintf(log + len, sizeof log - len, " %s:", run);
			}
			len += (size_t)snprintf(log + len, sizeof log - len, " %s%s%s", spec->name, is_set ? "=" : "",
						is_set ? mode : "");
			ck_assert_int_eq(
				dtss_node_finish(slots.node, slots.now, work[i].fence, fails ? &failure : NULL), 0);
		}
	}
	return log + 1;
}
