/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/rig.h"

Suite *suite_unit_node_older(void);

static struct rig r;

static void set_up(void)
{
	rig_open(&r);
}

static void tear_down(void)
{
	rig_close(&r);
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

	tcase_add_checked_fixture(tc, set_up, tear_down);
	tcase_add_loop_test(tc, only_a_current_worker_is_sent_the_owner_and_the_sharing_fields, 0, 6);
	tcase_add_test(tc, a_notification_keeps_the_owner_but_no_secret);
	suite_add_tcase(s, tc);
	return s;
}
