/* SPDX-License-Identifier: MIT */
/* Released programs allocate the library's output structures, often without setting their size field. */
#include <check.h>
#include <glob.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>

Suite *suite_unit_output_size(void);

#define BATCH_WRITTEN 80 /* dtss_sched_batch() fills in only the fields of release 0.1. */
#define FIXED(name, released)                                                                                          \
	{                                                                                                              \
#name, sizeof(struct name), released                                                                   \
	}

/* The library writes these whole, or requires their whole size. The numbers are as released, with 64-bit pointers. */
static const struct {
	const char *name;
	size_t size, released;
} fixed[] = {
	FIXED(dtss_action, 88),         FIXED(dtss_agent_action, 56),   FIXED(dtss_agent_stats, 56),
	FIXED(dtss_answer, 80),         FIXED(dtss_app_event, 1064),    FIXED(dtss_cluster, 88),
	FIXED(dtss_cron, 64),           FIXED(dtss_cron_problem, 16),   FIXED(dtss_difference, 16),
	FIXED(dtss_event, 72),          FIXED(dtss_explanation, 56),    FIXED(dtss_heartbeat_room, 16264),
	FIXED(dtss_message, 176),       FIXED(dtss_node_info, 64),      FIXED(dtss_pair, 16),
	FIXED(dtss_placement, 16),      FIXED(dtss_problem, 24),        FIXED(dtss_queue_tags, 14024),
	FIXED(dtss_raft_summary, 24),   FIXED(dtss_record, 56),         FIXED(dtss_relayed, 40),
	FIXED(dtss_replay_info, 88),    FIXED(dtss_signal_cursor, 16),  FIXED(dtss_snapshot, 32),
	FIXED(dtss_sqlite_summary, 72), FIXED(dtss_stats, 320),         FIXED(dtss_step, 24),
	FIXED(dtss_store_done, 64),     FIXED(dtss_task_view, 96),      FIXED(dtss_time, 16),
	FIXED(dtss_tls_config, 32),     FIXED(dtss_tokens, 40),         FIXED(dtss_violation, 32),
	FIXED(dtss_work, 32),           FIXED(dtss_worker_view, 112),   FIXED(dtss_zone, 128),
	FIXED(dtss_worker_health, 32),  FIXED(dtss_graph_problem, 40),  FIXED(dtss_outcome, 24),
	FIXED(dtss_warning, 424),       FIXED(dtss_job_counts, 128),    FIXED(dtss_queue_health, 32),
	FIXED(dtss_failure, 664),       FIXED(dtss_worker_process, 24), FIXED(dtss_step_record, 80),
};

/* These may grow, because the library writes no more than the caller's size, or BATCH_WRITTEN. */
static const char *const growing[] = { "dtss_answer_cells", "dtss_attempt_stats", "dtss_batch",      "dtss_queue_stats",
				       "dtss_queue_view",   "dtss_sim_config",    "dtss_sim_result", "dtss_store_info",
				       "dtss_task_links",   "dtss_typed_outcome" };

START_TEST(fixed_structures_keep_their_released_size)
{
	ck_assert_msg(fixed[_i].size == fixed[_i].released,
		      "struct %s has %zu bytes, but released programs provide %zu; add a new structure instead",
		      fixed[_i].name, fixed[_i].size, fixed[_i].released);
}
END_TEST

static int is_classified(const char *name)
{
	for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++)
		if (strcmp(name, fixed[i].name) == 0)
			return 1;
	for (size_t i = 0; i < sizeof growing / sizeof growing[0]; i++)
		if (strcmp(name, growing[i]) == 0)
			return 1;
	return 0;
}

START_TEST(every_output_structure_is_classified)
{
	char pattern[4096], line[512];
	size_t found = 0;
	regmatch_t match[2];
	glob_t headers;
	regex_t output;

	ck_assert_int_eq(regcomp(&output, "struct (dtss_[a-z_]+) [*]ret_", REG_EXTENDED), 0);
	snprintf(pattern, sizeof pattern, "%s/include/dtss/*.h", getenv("DTSS_SOURCE"));
	ck_assert_int_eq(glob(pattern, 0, NULL, &headers), 0);
	for (size_t i = 0; i < headers.gl_pathc; i++) {
		FILE *file = fopen(headers.gl_pathv[i], "r");

		while (fgets(line, sizeof line, file) != NULL)
			for (char *at = line; regexec(&output, at, 2, match, 0) == 0; at += match[0].rm_eo, found++) {
				at[match[1].rm_eo] = '\0';
				ck_assert_msg(is_classified(at + match[1].rm_so), "add struct %s to a list in %s",
					      at + match[1].rm_so, __FILE__);
			}
		ck_assert_int_eq(fclose(file), 0);
	}
	ck_assert_uint_ge(found, 40);
	globfree(&headers);
	regfree(&output);
}
END_TEST

#define GARBAGE 0xa5

static union {
	max_align_t alignment;
	unsigned char bytes[1024];
} output;

/* Returns memory like an uninitialized structure, whose size field is therefore huge. */
static void *garbage(void)
{
	return memset(output.bytes, GARBAGE, sizeof output.bytes);
}

static void assert_written(size_t released)
{
	size_t size;

	memcpy(&size, output.bytes, sizeof size);
	ck_assert_uint_le(size, released);
	for (size_t i = released; i < sizeof output.bytes; i++)
		ck_assert_msg(output.bytes[i] == GARBAGE, "byte %zu of %zu was written", i, released);
}

START_TEST(an_uninitialized_size_does_no_harm)
{
	struct dtss_agent_config agent_cfg = { .size = sizeof agent_cfg, .name = "w", .incarnation = 1 };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_GET, .u.task = { 1 } };
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_agent *agent;
	struct dtss_sched *sched;
	struct dtss_node *node;
	dtss_task_id id;

	ck_assert_int_eq(dtss_node_open(&node, NULL, dtss_now()), 0);
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), 0);
	dtss_node_info(node, garbage());
	assert_written(64);
	dtss_sched_stats(dtss_node_sched(node), garbage());
	assert_written(320);
	ck_assert_int_eq(dtss_sched_explain(dtss_node_sched(node), dtss_now(), id, garbage()), 0);
	assert_written(56);
	ck_assert_int_eq(dtss_node_request(node, dtss_now(), &request), 0);
	ck_assert_int_eq(dtss_node_run(node, -1), 1);
	ck_assert_int_eq(dtss_node_answer(node, garbage()), 1);
	assert_written(80);
	dtss_node_close(node);

	ck_assert_int_eq(dtss_sched_create(&sched, NULL, dtss_mem_libc()), 0);
	ck_assert_int_eq(dtss_sched_lead(sched, dtss_now(), 1), 0);
	ck_assert_int_eq(dtss_sched_batch(sched, garbage()), 1);
	assert_written(BATCH_WRITTEN);
	dtss_sched_destroy(sched);

	ck_assert_int_eq(dtss_agent_create(&agent, &agent_cfg, dtss_mem_libc()), 0);
	dtss_agent_tick(agent, dtss_now());
	ck_assert_int_eq(dtss_agent_next_action(agent, garbage()), 1);
	assert_written(56);
	dtss_agent_stats(agent, garbage());
	assert_written(56);
	dtss_agent_destroy(agent);
}
END_TEST

Suite *suite_unit_output_size(void)
{
	Suite *suite = suite_create("unit/output_size");
	TCase *tc = tcase_create("output_size");

	if (sizeof(void *) == 8)
		tcase_add_loop_test(tc, fixed_structures_keep_their_released_size, 0, sizeof fixed / sizeof fixed[0]);
	tcase_add_test(tc, every_output_structure_is_classified);
	tcase_add_test(tc, an_uninitialized_size_does_no_harm);
	suite_add_tcase(suite, tc);
	return suite;
}
