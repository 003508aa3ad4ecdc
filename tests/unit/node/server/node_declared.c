/* SPDX-License-Identifier: MIT */
/* S17: a schedule gets the definition of a running worker after the worker that declared the current one has gone. */
#include <check.h>
#include "support/bridge.h"

Suite *suite_unit_node_declared(void);

#define OLD "1 0 1 1 *"
#define NEW "2 0 1 1 *"
#define TICK_MS 100

static struct bridge b;
static struct program old, new;

static void setup(void)
{
	bridge_open(&b);
}

static void teardown(void)
{
	bridge_leave(&old);
	bridge_leave(&new);
	bridge_close(&b);
}

/* Lets time pass, in which only these programs run. Either may be NULL. */
static void pass(uint64_t ms, struct program *first, struct program *second)
{
	for (uint64_t passed = 0; passed < ms; passed += TICK_MS) {
		if (first != NULL)
			(void)dtss_node_step(first->node, bridge_now(&b));
		if (second != NULL)
			(void)dtss_node_step(second->node, bridge_now(&b));
		bridge_pass(&b, TICK_MS);
	}
}

/* Puts or gets the schedule through that node, and checks that it has this expression. */
static void ask(struct dtss_node *node, uint32_t what, const char *when)
{
	const struct dtss_task_spec task = { .size = sizeof task, .name = "report" };
	const struct dtss_schedule def = { .size = sizeof def, .name = "report", .when = when, .task = &task };
	const struct dtss_schedule_request put = {
		.size = sizeof put, .what = what, .name = def.name, .schedule = &def
	};
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &put };
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert_int_eq(dtss_node_request(node, bridge_now(&b), &request), 0);
	while (dtss_node_answer(node, &answer) != 1) {
		bridge_pass(&b, 1);
		(void)dtss_node_step(node, bridge_now(&b));
	}
	ck_assert_int_eq(answer.result, 0);
	ck_assert_str_eq(answer.u.schedules.views->schedule->when, when);
}

/* The program becomes a worker first, so nothing but its declaration is left to store. */
static void start(struct program *p, const char *name, const char *when)
{
	struct dtss_work work;

	*p = (struct program){ .name = name, .slots = 1 };
	ck_assert_int_eq(bridge_join(&b, p), 0);
	ck_assert_int_eq(dtss_node_take(p->node, bridge_now(&b), &work), 0);
	pass(TICK_MS, p, NULL);
	ask(p->node, DTSS_SCHEDULE_PUT, when);
}

static void deploy_and_revert(void)
{
	start(&new, "new", NEW);
	start(&old, "old", OLD);
	pass(10000, &new, &old);
}

static uint32_t status(const char *name)
{
	struct dtss_worker_view view;

	ck_assert_int_eq(dtss_sched_worker_get(dtss_node_sched(b.lead), name, &view), 0);
	return view.status;
}

START_TEST(a_worker_that_stood_still_restores_its_definition_when_it_is_back)
{
	deploy_and_revert();
	while (status("new") == DTSS_WORKER_ONLINE)
		pass(TICK_MS, &old, NULL);
	bridge_leave(&old);
	bridge_pass(&b, TICK_MS);
	ask(b.lead, DTSS_SCHEDULE_GET, OLD);
	pass(1000, &new, NULL);
	ask(b.lead, DTSS_SCHEDULE_GET, NEW);
}
END_TEST

START_TEST(declarations_survive_the_restart_of_an_idle_scheduler)
{
	deploy_and_revert();
	bridge_kill(&b);
	old.guest = new.guest = NULL;
	bridge_start(&b);
	pass(10000, &new, &old);
	bridge_leave(&old);
	pass(1000, &new, NULL);
	ask(b.lead, DTSS_SCHEDULE_GET, NEW);
}
END_TEST

Suite *suite_unit_node_declared(void)
{
	Suite *suite = suite_create("unit/node_declared");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_worker_that_stood_still_restores_its_definition_when_it_is_back);
	tcase_add_test(tcase, declarations_survive_the_restart_of_an_idle_scheduler);
	suite_add_tcase(suite, tcase);
	return suite;
}
