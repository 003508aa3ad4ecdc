/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>
#include "support/fail_mem.h"

Suite *suite_unit_agent_container_tags(void);

#define DIGEST "sha256:0123456789abcdef0123456789abcdef"
#define ALL (DTSS_CONTAINERS_RUN | DTSS_CONTAINERS_HOST_NETWORK | DTSS_CONTAINERS_VOLUMES)

static const struct dtss_time now = { 1000, 1000 };
static struct dtss_agent *agent;
static struct fail_mem mem;

static void create(size_t tag_count)
{
	const char *tags[DTSS_WORKER_TAGS_MAX];
	const struct dtss_agent_config cfg = {
		.size = sizeof cfg, .name = "a", .incarnation = 1, .tags = tags, .tag_count = tag_count, .max_tasks = 4
	};

	for (size_t i = 0; i < tag_count; i++)
		tags[i] = "own";
	fail_mem_init(&mem, 0);
	ck_assert_int_eq(dtss_agent_create(&agent, &cfg, &mem.mem), 0);
}

static void tear_down(void)
{
	dtss_agent_destroy(agent);
	ck_assert_uint_eq(mem.blocks, 0);
}

/* Returns the last action that is due now; its type is 0 if there is none. */
static struct dtss_agent_action last_action(void)
{
	struct dtss_agent_action action, last = { 0 };

	ck_assert_int_eq(dtss_agent_tick(agent, now), 0);
	while (last.type != DTSS_AGENT_SEND && dtss_agent_next_action(agent, &action))
		last = action;
	return last;
}

static const struct dtss_message_heartbeat *sent(void)
{
	struct dtss_agent_action action = last_action();

	ck_assert_uint_eq(action.type, DTSS_AGENT_SEND);
	return &action.u.message->u.heartbeat;
}

static void assign(uint64_t fence, uint64_t network)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .image = "a", .network = network };
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_ASSIGN };
	uint8_t bytes[256];

	m.u.assign = (struct dtss_message_assign){
		.task = { fence }, .fence = fence, .incarnation = 1, .attempt = 1, .spec = bytes
	};
	m.u.assign.spec_len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	ck_assert_int_eq(dtss_agent_message(agent, now, &m), 0);
}

START_TEST(each_change_is_sent_at_once)
{
	const struct dtss_heartbeat *hb;

	create(1);
	ck_assert_uint_eq(sent()->heartbeat.tag_count, 1);
	ck_assert_int_eq(dtss_agent_containers(agent, now, ALL), 0);
	hb = &sent()->heartbeat;
	ck_assert_uint_eq(hb->tag_count, 4);
	ck_assert_str_eq(hb->name, "a");
	ck_assert_str_eq(hb->tags[0], "own");
	ck_assert_str_eq(hb->tags[1], DTSS_TAG_CONTAINERS);
	ck_assert_str_eq(hb->tags[2], DTSS_TAG_HOST_NETWORK);
	ck_assert_str_eq(hb->tags[3], DTSS_TAG_VOLUMES);
	ck_assert_int_eq(dtss_agent_containers(agent, now, ALL), 0);
	ck_assert_uint_eq(last_action().type, 0);
	ck_assert_int_eq(dtss_agent_containers(agent, now, DTSS_CONTAINERS_VOLUMES), 0);
	ck_assert_uint_eq(sent()->heartbeat.tag_count, 1);
	ck_assert_int_eq(dtss_agent_containers(agent, now, ALL + 1), DTSS_E_INVALID);
}
END_TEST

START_TEST(the_tags_must_fit)
{
	create(DTSS_WORKER_TAGS_MAX - 2);
	ck_assert_int_eq(dtss_agent_containers(agent, now, DTSS_CONTAINERS_RUN | DTSS_CONTAINERS_VOLUMES), 0);
	ck_assert_int_eq(dtss_agent_containers(agent, now, ALL), DTSS_E_TOO_BIG);
	ck_assert_uint_eq(sent()->heartbeat.tag_count, DTSS_WORKER_TAGS_MAX);
}
END_TEST

static void assert_rejected(const char *detail)
{
	const struct dtss_message_heartbeat *m = sent();

	ck_assert_uint_eq(m->report_count, 1);
	ck_assert_uint_eq(m->reports[0].outcome.cause, DTSS_CAUSE_REJECTED);
	ck_assert_str_eq(m->reports[0].outcome.detail, detail);
}

START_TEST(an_assignment_that_the_flags_do_not_cover_is_rejected)
{
	create(0);
	assign(1, DTSS_NETWORK_NONE);
	assert_rejected("the worker has no working container engine");
	ck_assert_int_eq(dtss_agent_containers(agent, now, DTSS_CONTAINERS_RUN), 0);
	assign(2, DTSS_NETWORK_HOST);
	assert_rejected("the worker does not allow the task's volumes or network");
	assign(3, DTSS_NETWORK_NONE);
	ck_assert_uint_eq(last_action().type, DTSS_AGENT_START);
}
END_TEST

START_TEST(the_start_and_the_end_report_the_digest)
{
	const struct dtss_outcome end = { .cause = DTSS_CAUSE_OOM, .detail = _i ? "64M" : NULL };

	create(0);
	ck_assert_int_eq(dtss_agent_containers(agent, now, DTSS_CONTAINERS_RUN), 0);
	assign(1, DTSS_NETWORK_NONE);
	(void)sent();
	ck_assert_int_eq(dtss_agent_image(agent, 1, "debian:12"), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_agent_image(agent, 2, DIGEST), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(dtss_agent_image(agent, 1, DIGEST), 0);
	ck_assert_int_eq(dtss_agent_started(agent, now, 1), 0);
	ck_assert_int_eq(dtss_agent_image(agent, 1, DIGEST), DTSS_E_STATE);
	ck_assert_str_eq(sent()->reports[0].outcome.detail, "image_digest=" DIGEST);
	ck_assert_int_eq(dtss_agent_ended(agent, now, 1, &end), 0);
	ck_assert_str_eq(sent()->reports[0].outcome.detail,
			 _i ? "image_digest=" DIGEST "; 64M" : "image_digest=" DIGEST);
}
END_TEST

Suite *suite_unit_agent_container_tags(void)
{
	Suite *s = suite_create("unit/agent_container_tags");
	TCase *tc = tcase_create("agent_container_tags");

	tcase_add_checked_fixture(tc, NULL, tear_down);
	tcase_add_test(tc, each_change_is_sent_at_once);
	tcase_add_test(tc, the_tags_must_fit);
	tcase_add_test(tc, an_assignment_that_the_flags_do_not_cover_is_rejected);
	tcase_add_loop_test(tc, the_start_and_the_end_report_the_digest, 0, 2);
	suite_add_tcase(s, tc);
	return s;
}
