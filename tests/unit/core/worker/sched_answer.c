/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/engine.h"

Suite *suite_unit_sched_answer(void);

static const uint8_t identity[DTSS_IDENTITY_LEN] = { 7 };
static struct dtss_report reports[2];
static struct dtss_message heartbeat, response;
static struct dtss_answer_config cfg;
static struct dtss_ack acks[3];
static dtss_task_id id;
static uint64_t seq;

/* The heartbeat reports the start and the success of one task. */
static void setup(void)
{
	engine_open(&e, NULL);
	struct engine_agent *w = engine_join(&e, "w", 1, NULL);

	id = engine_task(&e, "t");
	engine_pump(&e);
	for (int i = 0; i < 2; i++)
		reports[i] = (struct dtss_report){
			.size = sizeof *reports, .task = id, .fence = engine_fence(&e, id), .attempt = 1
		};
	reports[0].kind = DTSS_REPORT_STARTED;
	reports[1].kind = DTSS_REPORT_ENDED;
	reports[1].outcome.cause = DTSS_CAUSE_EXIT;
	heartbeat = (struct dtss_message){ .size = sizeof heartbeat, .type = DTSS_MESSAGE_HEARTBEAT };
	heartbeat.u.heartbeat.heartbeat = engine_heartbeat(&e, w);
	heartbeat.u.heartbeat.reports = reports;
	heartbeat.u.heartbeat.report_count = 2;
	cfg = (struct dtss_answer_config){ .size = sizeof cfg, .acks = acks, .ack_cap = 3, .identity = identity };
}

static int answer(void)
{
	return dtss_sched_answer(e.s, e.now, &heartbeat, &cfg, &response, &seq);
}

START_TEST(reports_that_fit_are_acknowledged_once_stored)
{
	const uint64_t stored = e.closed;

	cfg.ack_cap = (size_t)_i;
	ck_assert_int_eq(answer(), 0);
	ck_assert_uint_eq(response.type, DTSS_MESSAGE_ANSWER);
	ck_assert_int_eq(response.u.answer.result, 0);
	ck_assert_uint_eq(response.u.answer.number, heartbeat.u.heartbeat.heartbeat.number);
	ck_assert_uint_eq(response.u.answer.epoch, e.epoch);
	ck_assert_uint_eq(response.u.answer.lease_ms, DTSS_LEASE_MS_DEFAULT);
	ck_assert_uint_eq(response.u.answer.ack_count, _i == 1 ? 1 : 2);
	ck_assert_uint_gt(seq, stored);
	engine_pump(&e);
	ck_assert_uint_le(seq, e.closed);
	ck_assert_uint_eq(engine_state(&e, id), _i == 1 ? DTSS_TASK_RUNNING : DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(a_worker_of_another_store_changes_nothing)
{
	const uint64_t digest = dtss_sched_digest_all(e.s);

	heartbeat.u.heartbeat.identity[0] = 8;
	ck_assert_int_eq(answer(), 0);
	ck_assert_int_eq(response.u.answer.result, DTSS_E_STATE);
	ck_assert_uint_eq(response.u.answer.ack_count, 0);
	ck_assert_mem_eq(response.u.answer.identity, identity, sizeof identity);
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
}
END_TEST

START_TEST(invalid_arguments_change_nothing)
{
	const uint64_t digest = dtss_sched_digest_all(e.s);

	if (_i == 0)
		cfg.size = 0;
	else if (_i == 1)
		cfg.acks = NULL;
	else if (_i == 2)
		cfg.ack_cap = 0;
	else if (_i == 3)
		heartbeat.type = DTSS_MESSAGE_STOP;
	else
		heartbeat.u.heartbeat.heartbeat.name = NULL;
	ck_assert_int_eq(answer(), DTSS_E_INVALID);
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
}
END_TEST

static int refuse_heartbeat(void *ctx, struct dtss_time now, const struct dtss_heartbeat *hb)
{
	(void)ctx, (void)now, (void)hb;
	return DTSS_E_NOMEM;
}

/* L4, P12: an overtaken heartbeat is accepted if the newer one was refused, or if a restart has forgotten its number. */
START_TEST(an_overtaken_heartbeat_occupies_a_slot_only_until_the_next_one)
{
	struct engine_agent *w = engine_holder(&e, id);
	const struct dtss_held running = { .task = id, .fence = reports[0].fence, .state = DTSS_ATTEMPT_RUNNING };
	struct dtss_heartbeat older = heartbeat.u.heartbeat.heartbeat;
	const int is_refused = _i;

	older.held = &running;
	w->held[0].state = DTSS_ATTEMPT_ENDED;
	heartbeat.u.heartbeat.heartbeat = engine_heartbeat(&e, w);
	cfg.heartbeat = is_refused ? refuse_heartbeat : NULL;
	ck_assert_int_eq(answer(), 0);
	ck_assert_int_eq(response.u.answer.result, is_refused ? DTSS_E_NOMEM : 0);
	settles_in(id, DTSS_TASK_SUCCEEDED);
	if (!is_refused)
		engine_restart(&e);
	ck_assert_int_eq(dtss_sched_heartbeat(e.s, e.now, &older), 0);
	const dtss_task_id next = engine_task(&e, "next");

	settles_in(next, DTSS_TASK_READY);
	w->held_count = 0;
	ck_assert_int_eq(engine_beat(&e, w), 0);
	settles_in(next, DTSS_TASK_LEASED);
}
END_TEST

Suite *suite_unit_sched_answer(void)
{
	Suite *s = suite_create("unit/sched_answer");
	TCase *c = tcase_create("answer");

	tcase_add_checked_fixture(c, setup, engine_teardown);
	tcase_add_loop_test(c, reports_that_fit_are_acknowledged_once_stored, 1, 4);
	tcase_add_test(c, a_worker_of_another_store_changes_nothing);
	tcase_add_loop_test(c, invalid_arguments_change_nothing, 0, 5);
	tcase_add_loop_test(c, an_overtaken_heartbeat_occupies_a_slot_only_until_the_next_one, 0, 2);
	suite_add_tcase(s, c);
	return s;
}
