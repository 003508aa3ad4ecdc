/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "base/sentence.h"
#include "core/driver.h"
#include "support/fixture/engine.h"
#include "support/share/limited.h"

Suite *suite_unit_limit_wait(void);

/* A running task may not wait for a task that needs a limit which it holds. */

static void setup(void)
{
	engine_open(&e, NULL);
	engine_join(&e, "w", 8, NULL);
}

static dtss_task_id submit(const struct dtss_task_spec *spec)
{
	const dtss_task_id id = engine_submit(&e, spec);

	engine_pump(&e);
	return id;
}

/* Returns the explanation up to its advice, or "" if the wait is allowed. */
static const char *conflict(dtss_task_id waiter, dtss_task_id awaited)
{
	static char text[512];
	struct sentence out = { text, sizeof text - 1 };

	ck_assert(limit_wait_holds(e.s, waiter, engine_fence(&e, waiter)));
	if (limit_wait_conflict(e.s, waiter, awaited, &out) != 1)
		return "";
	*strstr(text, ", so waiting") = '\0';
	return text;
}

START_TEST(a_key_of_another_owner_conflicts_only_if_it_is_shared)
{
	const dtss_task_id parent = limited_task(&e, "db", 1, "ann"), own = limited_task(&e, "db", 1, "ann");
	const dtss_task_id running = limited_task(&e, "db", 1, "bob"), other = limited_task(&e, "db", 1, "bob");

	ck_assert_str_eq(conflict(parent, own), "task 1 holds key \"db\", which task 2 needs");
	ck_assert_str_eq(conflict(parent, other), "");
	limited_key_set(&e, (struct dtss_limit_settings){ .key = "db", .fields = DTSS_SHARE_SHARED, .shared = 1 });
	ck_assert_str_eq(conflict(parent, other), "task 1 holds shared key \"db\", which task 4 needs");
	ck_assert_str_eq(conflict(parent, running), "");
	ck_assert(!limit_wait_holds(e.s, parent, engine_fence(&e, parent) + 1));
}
END_TEST

START_TEST(dependencies_are_followed)
{
	const dtss_task_id parent = limited_task(&e, "db", 1, NULL), first = limited_task(&e, "db", 1, NULL);
	const dtss_task_id last = engine_after(&e, "last", engine_after(&e, "middle", first));

	ck_assert_str_eq(conflict(parent, last), "task 1 holds key \"db\", which task 2 needs");
	ck_assert_str_eq(conflict(parent, engine_after(&e, "free", engine_task(&e, "free"))), "");
	limited_cancel(&e, first);
	ck_assert_str_eq(conflict(parent, last), "");
}
END_TEST

START_TEST(only_the_last_waiter_of_a_queue_conflicts)
{
	struct dtss_task_spec spec = engine_spec("task");
	dtss_task_id first, second, child, elsewhere;

	limited_queue_set(
		&e, (struct dtss_queue_settings){ .queue = "q", .fields = DTSS_SHARE_CONCURRENCY, .concurrency = 2 });
	spec.queue = "q";
	first = submit(&spec);
	second = submit(&spec);
	child = submit(&spec);
	spec.queue = "other";
	spec.flags = DTSS_SPEC_HELD;
	elsewhere = submit(&spec);
	ck_assert_str_eq(conflict(second, elsewhere), "");
	ck_assert_str_eq(conflict(first, child), "");
	ck_assert_str_eq(conflict(second, child), "task 2 holds the last slot of queue \"q\", which task 3 needs");
	ck_assert_str_eq(conflict(first, child), "");
}
END_TEST

START_TEST(a_debounce_successor_conflicts)
{
	struct dtss_task_spec spec = engine_spec("task");
	dtss_task_id parent;

	spec.debounce = "index";
	spec.debounce_ms = 1;
	parent = submit(&spec);
	engine_pass(&e, 10);
	ck_assert_str_eq(conflict(parent, submit(&spec)), "task 1 holds key \"index\", which task 2 needs");
	spec.queue = "other";
	ck_assert_str_eq(conflict(parent, submit(&spec)), "");
}
END_TEST

Suite *suite_unit_limit_wait(void)
{
	Suite *s = suite_create("unit/limit_wait");
	TCase *c = tcase_create("limit_wait");

	tcase_add_checked_fixture(c, setup, engine_teardown);
	tcase_add_test(c, a_key_of_another_owner_conflicts_only_if_it_is_shared);
	tcase_add_test(c, dependencies_are_followed);
	tcase_add_test(c, only_the_last_waiter_of_a_queue_conflicts);
	tcase_add_test(c, a_debounce_successor_conflicts);
	suite_add_tcase(s, c);
	return s;
}
