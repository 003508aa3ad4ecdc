/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/agent_story.h"

Suite *suite_unit_agent_save(void);

#define DIGEST "sha256:0123456789abcdef0123456789abcdef"

static const struct dtss_agent_config config = {
	.size = sizeof config, .name = "w1", .incarnation = 5, .kill_grace_ms = 2000
};

/* Task 7 runs with a timeout, task 8 has ended unacknowledged, and task 9 is starting. Returns the saved length. */
static size_t busy(struct agent_story *s, uint8_t saved[4096])
{
	size_t len;

	story_open(s, 3);
	s->members = "http://a,http://b";
	s->members_version = 1;
	story_answer(s, 1, DTSS_OK);
	for (uint64_t fence = 1; fence <= 3; fence++)
		ck_assert_int_eq(story_assign(s, 6 + fence, fence, fence == 1 ? 3000 : 0), 0);
	ck_assert_int_eq(story_started(s, 1), 0);
	ck_assert_int_eq(story_exit(s, 2, 3), 0);
	story_skip(s);
	len = dtss_agent_save(s->agent, saved, 4096);
	ck_assert_uint_le(len, 4096);
	return len;
}

START_TEST(a_restored_agent_acts_like_the_saved_one)
{
	static struct agent_story original, restored;
	uint8_t saved[4096], again[4096];
	const size_t len = busy(&restored, saved);

	(void)busy(&original, again);
	dtss_agent_destroy(restored.agent);
	ck_assert_int_eq(dtss_agent_restore(&restored.agent, &config, &restored.mem.mem, saved, len), 0);
	ck_assert_uint_eq(dtss_agent_save(restored.agent, again, sizeof again), len);
	ck_assert_mem_eq(saved, again, len);
	ck_assert_str_eq(dtss_agent_member(restored.agent, 1), "http://b");
	story_until(&original, 30000);
	story_until(&restored, 30000);
	ck_assert_ptr_nonnull(strstr(original.trace, "[3000] term 7@1 timeout"));
	story_says(&restored, original.trace);
	story_close(&original);
	story_close(&restored);
}
END_TEST

START_TEST(a_failed_restore_leaves_nothing)
{
	struct dtss_agent_config other = config;
	struct dtss_agent *agent = NULL;
	struct agent_story s;
	struct fail_mem mem;
	uint8_t saved[4096];
	const size_t len = busy(&s, saved);
	int result = DTSS_E_NOMEM;

	for (size_t fail_at = 1; result == DTSS_E_NOMEM; fail_at++) {
		fail_mem_init(&mem, fail_at);
		result = dtss_agent_restore(&agent, &config, &mem.mem, saved, len);
		dtss_agent_destroy(agent);
		ck_assert_uint_eq(mem.blocks, 0);
	}
	ck_assert_int_eq(result, 0);
	fail_mem_init(&mem, 0);
	other.incarnation++;
	ck_assert_int_eq(dtss_agent_restore(&agent, &other, &mem.mem, saved, len), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_agent_restore(&agent, &config, &mem.mem, saved, len - 1), DTSS_E_CORRUPT);
	ck_assert_uint_eq(mem.blocks, 0);
	story_close(&s);
}
END_TEST

START_TEST(the_usage_is_reported_only_to_a_scheduler_that_states_its_release)
{
	struct dtss_message answer = { .size = sizeof answer, .type = DTSS_MESSAGE_ANSWER };
	const struct dtss_outcome *outcome;
	struct agent_story s;
	uint64_t peak, cpu_ms;

	story_open(&s, 1);
	answer.u.answer =
		(struct dtss_message_answer){ .number = 1, .incarnation = 5, .release = _i ? DTSS_RELEASE : 0 };
	ck_assert_int_eq(dtss_agent_message(s.agent, (struct dtss_time){ 0 }, &answer), 0);
	ck_assert_int_eq(dtss_agent_usage(s.agent, 1, 1, 1), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	ck_assert_int_eq(dtss_agent_image(s.agent, 1, DIGEST), 0);
	ck_assert_int_eq(dtss_agent_usage(s.agent, 1, 1025, 70), 0);
	ck_assert_int_eq(story_exit(&s, 1, 3), 0);
	ck_assert_int_eq(dtss_agent_usage(s.agent, 1, 1, 1), DTSS_E_STATE);
	outcome = &dtss_agent_last(s.agent)->u.heartbeat.reports[0].outcome;
	ck_assert_str_eq(outcome->detail, _i ? "image_digest=" DIGEST "; usage=2KiB,70ms; said the driver" :
					       "image_digest=" DIGEST "; said the driver");
	ck_assert_str_eq(dtss_outcome_image(outcome, NULL), "said the driver");
	ck_assert_int_eq(dtss_outcome_usage(outcome, &peak, &cpu_ms), _i);
	ck_assert(_i ? peak == 2048 && cpu_ms == 70 : peak == 0 && cpu_ms == 0);
	story_close(&s);
}
END_TEST

START_TEST(the_duration_is_reported_only_to_a_scheduler_that_states_its_release)
{
	struct dtss_message answer = { .size = sizeof answer, .type = DTSS_MESSAGE_ANSWER };
	const struct dtss_outcome success = { .cause = DTSS_CAUSE_EXIT };
	struct agent_story s;

	story_open(&s, 1);
	answer.u.answer =
		(struct dtss_message_answer){ .number = 1, .incarnation = 5, .release = _i ? DTSS_RELEASE : 0 };
	ck_assert_int_eq(dtss_agent_message(s.agent, (struct dtss_time){ .mono_ns = 100000000 }, &answer), 0);
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	ck_assert_int_eq(dtss_agent_usage(s.agent, 1, 1024, 70), 0);
	ck_assert_int_eq(dtss_agent_tick(s.agent, (struct dtss_time){ .mono_ns = 399500000 }), 0);
	dtss_agent_work_done(s.agent, 1);
	ck_assert_int_eq(dtss_agent_ended(s.agent, (struct dtss_time){ .mono_ns = 900000000 }, 1, &success), 0);
	ck_assert_pstr_eq(dtss_agent_last(s.agent)->u.heartbeat.reports[0].outcome.detail,
			  _i ? "usage=1KiB,70ms,300ms" : NULL);
	story_close(&s);
}
END_TEST

Suite *suite_unit_agent_save(void)
{
	Suite *suite = suite_create("unit/agent_save");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, a_restored_agent_acts_like_the_saved_one);
	tcase_add_test(tcase, a_failed_restore_leaves_nothing);
	tcase_add_loop_test(tcase, the_usage_is_reported_only_to_a_scheduler_that_states_its_release, 0, 2);
	tcase_add_loop_test(tcase, the_duration_is_reported_only_to_a_scheduler_that_states_its_release, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
