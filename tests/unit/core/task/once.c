/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "core/driver.h"
#include "support/fixture/engine.h"

Suite *suite_unit_once(void);

/* S30: a request is done once, however often it arrives. */
#define DAY_MS UINT64_C(86400000)

static struct dtss_once request(const char *client, const char *key, uint64_t hash)
{
	return (struct dtss_once){ .size = sizeof(struct dtss_once), .key = key, .client = client, .hash = hash };
}

/* A submit as the node does it: 0 and a new task, 1 and the one of the first time, or an error. */
static int submit_once(const struct dtss_once *once, dtss_task_id *ret_id)
{
	struct dtss_task_spec spec = engine_spec("job");
	uint8_t flag = 0;
	int rc = dtss_sched_once(e.s, e.now, once, ret_id, &flag, 1);

	if (rc != 0)
		return rc;
	rc = dtss_sched_submit(e.s, e.now, &spec, ret_id);
	ck_assert_int_ge(rc, 0);
	ck_assert_int_eq(dtss_sched_once_done(e.s, e.now, ret_id, &flag), 1);
	return 0;
}

static uint64_t submitted(const char *client, const char *key)
{
	struct dtss_once once = request(client, key, 7);
	dtss_task_id id;

	ck_assert_int_eq(submit_once(&once, &id), 0);
	engine_pump(&e);
	return id.v;
}

static int known(const char *key, uint64_t *ret_id)
{
	struct dtss_once once = request("", key, 7);
	dtss_task_id id = { 0 };
	uint8_t flag;
	int rc = dtss_sched_once(e.s, e.now, &once, &id, &flag, 1);

	*ret_id = id.v;
	return rc;
}

static void expect_known(const char *key, uint64_t id)
{
	uint64_t found;

	ck_assert_int_eq(known(key, &found), 1);
	ck_assert_uint_eq(found, id);
}

START_TEST(keys_of_requests_and_tasks_make_room_oldest_first)
{
	struct dtss_task_spec spec = engine_spec("job");
	uint64_t bytes, last, found;

	submitted("", "first");
	engine_pass(&e, 1);
	spec.key = "middle";
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, engine_submit(&e, &spec), NULL), 0);
	engine_pass(&e, 1);
	last = submitted("", "last");
	bytes = key_stored_bytes(e.s);
	engine_restart(&e);
	ck_assert_uint_eq(key_stored_bytes(e.s), bytes);
	ck_assert_int_eq(key_forget_oldest(e.s, e.now), 0);
	engine_pump(&e);
	engine_restart(&e);
	ck_assert_int_eq(known("first", &found), 0);
	ck_assert_int_eq(dtss_sched_once_done(e.s, e.now, NULL, NULL), 0);
	ck_assert_int_eq(submit_has_key(e.s, &spec), 1);
	ck_assert_int_eq(key_forget_oldest(e.s, e.now), 0);
	ck_assert_int_eq(submit_has_key(e.s, &spec), 0);
	expect_known("last", last);
	ck_assert_int_eq(key_forget_oldest(e.s, e.now), 0);
	ck_assert_uint_eq(key_stored_bytes(e.s), 0);
	ck_assert_int_eq(key_forget_oldest(e.s, e.now), DTSS_E_NOT_FOUND);
	engine_pump(&e);
}
END_TEST

START_TEST(the_second_time_it_has_the_answer_of_the_first)
{
	struct dtss_once once = request("c", "k", 1);
	dtss_task_id first, again;
	uint64_t seq;

	ck_assert_int_eq(submit_once(&once, &first), 0);
	seq = dtss_sched_seq(e.s);
	ck_assert_int_eq(submit_once(&once, &again), 1);
	ck_assert_uint_eq(again.v, first.v);
	ck_assert_uint_eq(dtss_sched_seq(e.s), seq); /* it waits for the same commit */
	engine_pump(&e);
	once.client = "elsewhere";
	ck_assert_int_eq(submit_once(&once, &again), 1);
	ck_assert_uint_eq(again.v, first.v);
}
END_TEST

START_TEST(a_restart_and_a_standby_know_it_too)
{
	uint64_t id = submitted("c", "k");

	engine_restart(&e);
	expect_known("k", id);
	engine_takeover(&e);
	expect_known("k", id);
	engine_pass(&e, DAY_MS - 1000);
	expect_known("k", id);
	engine_pass(&e, 1001);
	ck_assert_int_eq(known("k", &id), 0);
}
END_TEST

START_TEST(what_was_not_stored_is_forgotten_with_what_it_did)
{
	struct dtss_once once = request("c", "k", 1);
	dtss_task_id id;

	ck_assert_int_eq(submit_once(&once, &id), 0);
	engine_restart(&e);
	ck_assert_int_eq(submit_once(&once, &id), 0);
	engine_pump(&e);
}
END_TEST

START_TEST(the_key_of_another_request_is_refused)
{
	struct dtss_once once = request("c", "k", 1);
	struct dtss_problem problem;
	uint64_t digest;
	dtss_task_id id;

	ck_assert_int_eq(submit_once(&once, &id), 0);
	digest = dtss_sched_digest_all(e.s);
	once.hash = 2;
	ck_assert_int_eq(submit_once(&once, &id), DTSS_E_REUSED);
	dtss_sched_problem(e.s, &problem);
	ck_assert_str_eq(problem.field, "key");
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
	engine_pump(&e);
}
END_TEST

START_TEST(what_cannot_be_a_request_is_refused)
{
	static char longer[DTSS_NAME_LEN_MAX + 2];
	struct dtss_once once = request("", "", 1);
	dtss_task_id id;

	memset(longer, 'k', DTSS_NAME_LEN_MAX + 1);
	ck_assert_int_eq(submit_once(&once, &id), DTSS_E_INVALID);
	once.key = NULL;
	ck_assert_int_eq(submit_once(&once, &id), DTSS_E_INVALID);
	once.key = longer;
	ck_assert_int_eq(submit_once(&once, &id), DTSS_E_TOO_BIG);
	once = request(longer, "k", 1);
	ck_assert_int_eq(submit_once(&once, &id), DTSS_E_TOO_BIG);
	once = request("c", "k", 1);
	once.part = DTSS_ONCE_PARTS_MAX;
	ck_assert_int_eq(submit_once(&once, &id), DTSS_E_TOO_BIG);
	once.part--;
	ck_assert_int_eq(submit_once(&once, &id), 0);
	once.size = 0;
	ck_assert_int_eq(submit_once(&once, &id), DTSS_E_INVALID);
	engine_pump(&e);
}
END_TEST

START_TEST(what_was_refused_or_changed_nothing_is_not_remembered)
{
	struct dtss_once once = request("c", "k", 1);
	dtss_task_id id = { 99 };
	uint8_t flag = 0;

	ck_assert_int_eq(dtss_sched_once(e.s, e.now, &once, &id, &flag, 1), 0);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, (dtss_task_id){ 99 }, NULL), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(dtss_sched_once(e.s, e.now, &once, &id, &flag, 1), 0);
	ck_assert_int_eq(dtss_sched_once_done(e.s, e.now, &id, &flag), 0);
	ck_assert_int_eq(dtss_sched_once(e.s, e.now, &once, &id, &flag, 1), 0);
	engine_task(&e, "another"); /* its batch takes nothing of what was only begun */
	engine_restart(&e);
	ck_assert_int_eq(dtss_sched_once(e.s, e.now, &once, &id, &flag, 1), 0);
}
END_TEST

START_TEST(who_asks_much_pushes_out_his_own_oldest)
{
	uint64_t other = submitted("other", "other"), first = submitted("busy", "first"), second, id;
	char key[32];
	int i;

	second = submitted("busy", "second");
	for (i = 2; i < DTSS_ONCE_CLIENT_MAX; i++) {
		snprintf(key, sizeof key, "busy/%d", i);
		(void)submitted("busy", key);
	}
	expect_known("first", first);
	(void)submitted("busy", "one more");
	ck_assert_int_eq(known("first", &id), 0);
	expect_known("second", second);
	expect_known("other", other);
	engine_restart(&e);
	(void)submitted("busy", "and more");
	ck_assert_int_eq(known("second", &id), 0);
	expect_known("other", other);
	expect_known("busy/2", second + 1);
}
END_TEST

/* Parts come in any order, and many of them are few runs. */
START_TEST(a_request_of_parts_goes_on_where_it_was_cut_off)
{
	static const uint64_t order[] = { 0, 1, 2, 5, 4, 3, 9 };
	struct dtss_once once = request("c", "k", 1);
	uint64_t ids[10] = { 0 };
	dtss_task_id id;
	size_t i;

	for (i = 0; i < sizeof order / sizeof *order; i++) {
		once.part = order[i];
		ck_assert_int_eq(submit_once(&once, &id), 0);
		ids[order[i]] = id.v;
		if (i % 3 == 0)
			engine_pump(&e);
	}
	engine_pump(&e);
	engine_restart(&e);
	for (once.part = 0; once.part < 10; once.part++) {
		ck_assert_int_eq(submit_once(&once, &id), ids[once.part] != 0);
		if (ids[once.part])
			ck_assert_uint_eq(id.v, ids[once.part]);
	}
	engine_pump(&e);
}
END_TEST

START_TEST(many_tasks_are_one_request)
{
	enum { COUNT = 100 };
	struct dtss_once once = request("c", "k", 1);
	struct dtss_task_spec specs[COUNT];
	dtss_task_id ids[COUNT], again[COUNT];
	uint8_t flags[COUNT], flags_again[COUNT];
	size_t i;

	for (i = 0; i < COUNT; i++)
		specs[i] = engine_spec("job");
	specs[50].key = "known";
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &specs[50], &ids[0]), 0);
	ck_assert_int_eq(dtss_sched_once(e.s, e.now, &once, ids, flags, COUNT), 0);
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, COUNT, ids, flags), 0);
	ck_assert_int_eq(dtss_sched_once_done(e.s, e.now, ids, flags), 1);
	engine_pump(&e);
	engine_restart(&e);
	ck_assert_int_eq(dtss_sched_once(e.s, e.now, &once, again, flags_again, COUNT), 1);
	ck_assert_mem_eq(again, ids, sizeof ids);
	ck_assert_mem_eq(flags_again, flags, sizeof flags);
	ck_assert_uint_eq(flags[50], 1);
}
END_TEST

/* A key whose time is over may be used for something else, in the batch in which it was forgotten. */
START_TEST(an_old_key_is_free_again)
{
	struct dtss_once once = request("c", "k", 1);
	uint64_t first = submitted("c", "k");
	dtss_task_id id;

	engine_pass(&e, DAY_MS + 1);
	ck_assert_int_eq(submit_once(&once, &id), 0);
	ck_assert_uint_gt(id.v, first);
	engine_pump(&e);
	engine_restart(&e);
	ck_assert_int_eq(submit_once(&once, &id), 1);
}
END_TEST

/* S25: whichever allocation fails. */
START_TEST(without_memory_nothing_was_begun)
{
	struct dtss_once once = request("c", "k", 1);
	uint64_t digest = dtss_sched_digest_all(e.s);
	dtss_task_id id;
	uint8_t flag;
	size_t n;
	int rc = DTSS_E_NOMEM;

	for (n = 1; rc == DTSS_E_NOMEM; n++) {
		e.mem.fail_at = e.mem.count + n;
		rc = dtss_sched_once(e.s, e.now, &once, &id, &flag, 1);
		e.mem.fail_at = 0;
		ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
	}
	ck_assert_int_eq(rc, 0);
	ck_assert_uint_gt(n, 3);
	ck_assert_int_eq(submit_once(&once, &id), 0);
	engine_pump(&e);
}
END_TEST

Suite *suite_unit_once(void)
{
	Suite *s = suite_create("unit_once");
	TCase *c = tcase_create("once");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_test(c, keys_of_requests_and_tasks_make_room_oldest_first);
	tcase_add_test(c, the_second_time_it_has_the_answer_of_the_first);
	tcase_add_test(c, a_restart_and_a_standby_know_it_too);
	tcase_add_test(c, what_was_not_stored_is_forgotten_with_what_it_did);
	tcase_add_test(c, the_key_of_another_request_is_refused);
	tcase_add_test(c, what_cannot_be_a_request_is_refused);
	tcase_add_test(c, what_was_refused_or_changed_nothing_is_not_remembered);
	tcase_add_test(c, who_asks_much_pushes_out_his_own_oldest);
	tcase_add_test(c, a_request_of_parts_goes_on_where_it_was_cut_off);
	tcase_add_test(c, many_tasks_are_one_request);
	tcase_add_test(c, an_old_key_is_free_again);
	tcase_add_test(c, without_memory_nothing_was_begun);
	suite_add_tcase(s, c);
	return s;
}
