/* SPDX-License-Identifier: MIT */
/* What a closing node stores for the next one. */
#include <check.h>
#include <string.h>
#include "support/rig.h"
#include "support/store/forgetful_store.h"

Suite *suite_unit_node_last_commit(void);

#define AWAY_MS 600000
#define TASKS 8

static struct forgetful kept;
static struct dtss_store *store;
static struct rig r;

static void open_node(void)
{
	struct dtss_node_config cfg = { .size = sizeof cfg, .store = store, .slots = 4, .sched = &r.sched };

	r.sched.size = sizeof r.sched;
	r.ms += 10000;
	ck_assert_int_eq(dtss_loop_open(&cfg.transport, &r.far, "w", NULL), 0);
	ck_assert_int_eq(dtss_node_open(&r.node, &cfg, rig_now(&r)), 0);
	ck_assert_int_eq(dtss_node_step(r.node, rig_now(&r)), 0);
}

static void setup(void)
{
	memset(&r, 0, sizeof r);
	memset(&kept, 0, sizeof kept);
	ck_assert_int_eq(forgetful_open(&kept, 1, &store), 0);
	open_node();
}

static void teardown(void)
{
	rig_close(&r);
	forgetful_fini(&kept);
}

static void pass(uint64_t ms)
{
	for (const uint64_t end = r.ms + ms; r.ms < end; r.ms += 100)
		ck_assert_int_eq(dtss_node_step(r.node, rig_now(&r)), 0);
}

static dtss_task_id submit(void)
{
	const struct dtss_task_spec spec = rig_spec("job");
	dtss_task_id id;

	ck_assert_int_eq(dtss_node_submit(r.node, rig_now(&r), &spec, &id), 0);
	return id;
}

static struct dtss_task_view view_of(dtss_task_id id)
{
	struct dtss_task_view view;

	ck_assert_int_eq(dtss_sched_task_get(dtss_node_sched(r.node), id, &view), 0);
	return view;
}

START_TEST(a_clean_close_returns_untaken_attempts)
{
	dtss_task_id ids[TASKS];
	struct dtss_work work;

	for (size_t i = 0; i < TASKS; i++)
		ids[i] = submit();
	for (size_t i = 0; i < TASKS; i++) {
		ck_assert_int_eq(rig_take(&r, &work), 1);
		ck_assert_uint_eq(work.task.v, ids[i].v);
		ck_assert_uint_eq(view_of(work.task).lost_count, 0);
		ck_assert_int_eq(rig_finish(&r, work.fence, NULL), 0);
		rig_close(&r);
		open_node();
	}
}
END_TEST

START_TEST(an_attempt_that_was_taken_is_still_lost)
{
	const dtss_task_id id = submit();
	struct dtss_work work;

	(void)submit();
	ck_assert_int_eq(rig_take(&r, &work), 1);
	rig_close(&r);
	open_node();
	ck_assert_int_eq(rig_take(&r, &work), 1);
	ck_assert_uint_eq(view_of(id).lost_count, 1);
}
END_TEST

static void beat(uint64_t number)
{
	static const char *const tags[] = { DTSS_TAG_RELEASE_2 };
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_HEARTBEAT };

	m.u.heartbeat.heartbeat = (struct dtss_heartbeat){ .size = sizeof(struct dtss_heartbeat),
							   .name = "w",
							   .incarnation = 1,
							   .number = number,
							   .kind = DTSS_WORKER_AGENT,
							   .max_tasks = 1,
							   .tags = tags,
							   .tag_count = 1 };
	ck_assert_int_eq(r.far->ops->send(r.far, NULL, &m), 0);
	pass(200);
	rig_listen(&r);
}

enum { SILENT, REPEATS, TOLD, MOVED, CASES };

START_TEST(only_a_worker_that_was_told_gets_the_grace_period)
{
	const dtss_task_id id = submit();

	r.sched.orphan_ms = AWAY_MS;
	rig_close(&r);
	open_node();
	beat(1);
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), AWAY_MS), 1);
	pass(200);
	if (_i == REPEATS || _i == TOLD)
		beat(_i == TOLD ? 2 : 1);
	ck_assert_uint_eq(r.answer.away_ms, _i == TOLD ? AWAY_MS : 0);
	rig_close(&r);
	r.sched.door = _i == MOVED;
	open_node();
	pass(DTSS_LEASE_MS_DEFAULT - 1000);
	ck_assert_uint_eq(view_of(id).state, DTSS_TASK_LEASED);
	pass(2000);
	ck_assert_uint_eq(view_of(id).state, _i >= TOLD ? DTSS_TASK_LEASED : DTSS_TASK_READY);
}
END_TEST

/* The list describes one shutdown. Here the worker is told at the second one. */
START_TEST(an_old_list_of_unreached_workers_is_void)
{
	const dtss_task_id id = submit();

	beat(1);
	for (int round = 0; round < 2; round++) {
		ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), AWAY_MS), 1);
		pass(200);
		if (round == 1)
			beat(2);
		rig_close(&r);
		open_node();
	}
	pass(2 * (uint64_t)DTSS_LEASE_MS_DEFAULT);
	ck_assert_uint_eq(view_of(id).state, DTSS_TASK_LEASED);
}
END_TEST

static void reopen_with_lease(uint64_t lease_ms)
{
	rig_close(&r);
	r.sched.lease_ms = lease_ms;
	open_node();
}

/* A silent worker keeps its task for at least kept_ms after the last of three restarts. A lease of 0 is the default. */
static const struct {
	uint64_t earlier_ms, granted_ms, away_ms, next_ms, kept_ms;
} lease_changes[] = {
	{ 0, 0, 0, 2000, 30000 },      { 0, 600000, 0, 0, 600000 }, { 0, 600000, 300000, 2000, 900000 },
	{ 600000, 0, 0, 2000, 30000 }, { 0, 2000, 0, 2000, 2000 },  { 0, 2000, 0, 0, 30000 },
};

START_TEST(a_worker_keeps_the_lease_that_it_was_granted)
{
	const dtss_task_id id = submit();
	const uint64_t kept_ms = lease_changes[_i].kept_ms;

	reopen_with_lease(lease_changes[_i].earlier_ms);
	reopen_with_lease(lease_changes[_i].granted_ms);
	beat(1);
	if (lease_changes[_i].away_ms > 0) {
		ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), lease_changes[_i].away_ms), 1);
		beat(2);
	}
	for (int restart = 0; restart < 3; restart++)
		reopen_with_lease(lease_changes[_i].next_ms);
	pass(kept_ms - 400);
	ck_assert_uint_eq(view_of(id).state, DTSS_TASK_LEASED);
	pass(kept_ms / 5 + 1000);
	ck_assert_uint_ne(view_of(id).state, DTSS_TASK_LEASED);
}
END_TEST

Suite *suite_unit_node_last_commit(void)
{
	Suite *suite = suite_create("unit/node_last_commit");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_clean_close_returns_untaken_attempts);
	tcase_add_test(tcase, an_attempt_that_was_taken_is_still_lost);
	tcase_add_loop_test(tcase, only_a_worker_that_was_told_gets_the_grace_period, 0, CASES);
	tcase_add_test(tcase, an_old_list_of_unreached_workers_is_void);
	tcase_add_loop_test(tcase, a_worker_keeps_the_lease_that_it_was_granted, 0,
			    sizeof lease_changes / sizeof *lease_changes);
	suite_add_tcase(suite, tcase);
	return suite;
}
