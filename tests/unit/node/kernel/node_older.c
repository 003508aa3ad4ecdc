/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/node.h"

Suite *suite_unit_node_older(void);

static void set_up(void)
{
	rig_open(&r);
}

static dtss_task_id submit(const struct dtss_task_spec *spec)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_answer answer;

	request.u.submit.specs = spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer.u.submit.ids[0];
}

static const char *const release_tags[] = { "gpu", DTSS_TAG_RELEASE_2, DTSS_TAG_RELEASE_3 };

START_TEST(only_a_current_worker_is_sent_the_owner_and_the_sharing_fields)
{
	const struct dtss_task_spec plain = { .size = sizeof plain, .name = "job" };
	struct dtss_task_spec spec = plain;
	const struct dtss_resource limit = { "db", 1 };
	const struct dtss_pair header = { "baggage", "a=1" };
	struct dtss_message beat = { .size = sizeof beat, .type = DTSS_MESSAGE_HEARTBEAT };
	const struct dtss_message *got;
	uint8_t expected[256];
	const char *peer;

	if (_i < 3) {
		spec.owner = "alice";
	} else {
		spec.fair_key = "acme";
		spec.concurrency_count = spec.header_count = 1;
		spec.concurrency = &limit;
		spec.headers = &header;
	}
	(void)submit(&spec);
	beat.u.heartbeat.heartbeat = (struct dtss_heartbeat){ .size = sizeof(struct dtss_heartbeat),
							      .name = "w",
							      .incarnation = 1,
							      .number = 1,
							      .kind = DTSS_WORKER_AGENT,
							      .max_tasks = 1,
							      .tags = release_tags,
							      .tag_count = (size_t)_i % 3 + 1 };
	ck_assert_int_eq(r.far->ops->send(r.far, NULL, &beat), 0);
	rig_step(&r);
	do
		ck_assert_int_eq(r.far->ops->poll(r.far, &got, &peer), 1);
	while (got->type != DTSS_MESSAGE_ASSIGN);
	spec = _i % 3 == 2 ? spec : plain;
	ck_assert_uint_eq(got->u.assign.spec_len, dtss_spec_encode(&spec, expected, sizeof expected));
	ck_assert_mem_eq(got->u.assign.spec, expected, got->u.assign.spec_len);
}
END_TEST

static const char payload[DTSS_PAYLOAD_LEN_MAX];

/* The tasks of one submit share their requirements if they differ only in their payloads, unless one of them is large. */
START_TEST(a_program_of_release_3_gets_no_large_task)
{
	struct dtss_task_spec specs[3] = { { .size = sizeof specs[0], .payload = payload, .payload_len = 1 } };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, 3 } };
	const struct dtss_node_config cfg = { .size = _i == 0 ? offsetof(struct dtss_node_config, release) : sizeof cfg,
					      .release = _i == 1 ? 3 : 0,
					      .slots = 3 };
	struct dtss_node *node;
	struct dtss_work work;
	size_t taken = 0;

	specs[0].payload_len += DTSS_SPEC_SMALL_MAX - dtss_spec_encode(specs, NULL, 0);
	specs[1] = specs[2] = specs[0];
	specs[1].payload_len++;
	ck_assert_int_eq(dtss_node_open(&node, &cfg, rig_now(&r)), 0);
	ck_assert_int_eq(dtss_node_request(node, rig_now(&r), &request), 0);
	while (dtss_node_take(node, rig_now(&r), &work) == 1)
		taken += work.spec->payload_len;
	ck_assert_uint_eq(taken, 2 * specs[0].payload_len + (_i == 2 ? specs[1].payload_len : 0));
	dtss_node_close(node);
}
END_TEST

START_TEST(an_older_program_sees_a_unique_task_with_an_ordinary_key)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .key = "k", .flags = DTSS_SPEC_UNIQUE };
	const struct dtss_node_config cfg = { .size = sizeof cfg, .release = (uint32_t)_i, .slots = 1 };
	struct dtss_node *node;
	struct dtss_work work;
	dtss_task_id id;

	ck_assert_int_eq(dtss_node_open(&node, &cfg, rig_now(&r)), 0);
	ck_assert_int_eq(dtss_node_submit(node, rig_now(&r), &spec, &id), 0);
	ck_assert_int_eq(dtss_node_take(node, rig_now(&r), &work), 1);
	ck_assert_str_eq(work.spec->key, "k");
	ck_assert_uint_eq(work.spec->flags, _i == 3 ? 0 : DTSS_SPEC_UNIQUE);
	dtss_node_close(node);
}
END_TEST

static const char *const command[] = { "true" };

START_TEST(only_a_current_worker_gets_checks_and_they_do_not_add_up)
{
	const struct dtss_task_spec spec = {
		.size = sizeof spec, .argv = command, .argc = 1, .run_unless = "x", .check_every_ms = 1
	};
	const char *const tag = DTSS_TAG_TAKES_COMMANDS;
	const struct dtss_node_config cfg = {
		.size = sizeof cfg, .release = 3 + (uint32_t)_i, .slots = 1, .tags = &tag, .tag_count = 1
	};
	const struct dtss_outcome no = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
	struct dtss_time now = rig_now(&r);
	struct dtss_task_view view;
	struct dtss_node *node;
	struct dtss_work work;
	dtss_task_id id;
	int checks = 0;

	ck_assert_int_eq(dtss_node_open(&node, &cfg, now), 0);
	ck_assert_int_eq(dtss_node_submit(node, now, &spec, &id), 0);
	for (; checks < 1100 && dtss_node_take(node, now, &work) == 1; checks++) {
		if (checks == 5) /* This check has stored something, so it is kept. */
			ck_assert_int_eq(dtss_node_result(node, now, work.fence, "x", 1), 0);
		ck_assert_int_eq(dtss_node_finish(node, now, work.fence, &no), 0);
		now.mono_ns += 200000000;
		now.wall_ns += 200000000;
	}
	ck_assert_int_eq(checks, _i ? 1100 : 0);
	ck_assert_int_eq(dtss_sched_task_get(dtss_node_sched(node), id, &view), 0);
	ck_assert_uint_eq(view.attempt_count, _i ? 2 : 0);
	dtss_node_close(node);
}
END_TEST

START_TEST(the_large_payloads_of_one_submit_are_limited)
{
	static struct dtss_task_spec specs[65];
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_answer answer;

	for (size_t i = 0; i < 65; i++)
		specs[i] = (struct dtss_task_spec){ .size = sizeof specs[i],
						    .payload = payload,
						    .payload_len = sizeof payload };
	request.u.submit.specs = specs;
	request.u.submit.count = 65;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_TOO_BIG);
	ck_assert_str_eq(answer.problem.expected, "at most 64 MiB of payloads in one submit");
}
END_TEST

START_TEST(a_notification_keeps_the_owner_but_no_secret)
{
	struct dtss_task_spec spec = {
		.size = sizeof spec, .owner = "alice", .notify_run = "tell", .argc = 1, .secret_count = 1
	};
	struct dtss_answer answer;
	dtss_task_id id;

	spec.argv = spec.secrets = (const char *const[]){ "S" };
	id = submit(&spec);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, id, &answer), 0);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer), 0);
	ck_assert_str_eq(answer.u.task->spec->secrets[0], "S");
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, (dtss_task_id){ id.v + 1 }, &answer), 0);
	ck_assert_str_eq(answer.u.task->spec->name, "notice");
	ck_assert_str_eq(answer.u.task->spec->owner, "alice");
	ck_assert_uint_eq(answer.u.task->spec->secret_count, 0);
}
END_TEST

Suite *suite_unit_node_older(void)
{
	Suite *s = suite_create("unit/node_older");
	TCase *tc = tcase_create("node_older");

	tcase_add_checked_fixture(tc, set_up, node_teardown);
	tcase_add_loop_test(tc, only_a_current_worker_is_sent_the_owner_and_the_sharing_fields, 0, 6);
	tcase_add_loop_test(tc, a_program_of_release_3_gets_no_large_task, 0, 3);
	tcase_add_loop_test(tc, an_older_program_sees_a_unique_task_with_an_ordinary_key, 3, 5);
	tcase_add_loop_test(tc, only_a_current_worker_gets_checks_and_they_do_not_add_up, 0, 2);
	tcase_add_test(tc, the_large_payloads_of_one_submit_are_limited);
	tcase_add_test(tc, a_notification_keeps_the_owner_but_no_secret);
	suite_add_tcase(s, tc);
	return s;
}
