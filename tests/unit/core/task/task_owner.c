/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/engine.h"

Suite *suite_unit_task_owner(void);

static dtss_task_id assert_known(const struct dtss_task_spec *spec)
{
	dtss_task_id id;

	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, spec, &id), 1);
	return id;
}

/* S2, with names of the greatest length, for unfinished and finished tasks. */
START_TEST(each_owner_has_its_own_keys)
{
	char name[DTSS_NAME_LEN_MAX + 1] = "";
	const char *owners[] = { NULL, name, name + 1 };
	struct dtss_task_spec spec = { .size = sizeof spec, .queue = name, .key = name };
	dtss_task_id ids[3];

	memset(name, 'n', DTSS_NAME_LEN_MAX);
	for (int i = 0; i < 3; i++) {
		spec.owner = owners[i];
		ids[i] = engine_submit(&e, &spec);
	}
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, ids[1], NULL), 0);
	engine_pump(&e);
	if (_i > 0)
		(_i == 1 ? engine_restart : engine_takeover)(&e);
	for (int i = 0; i < 3; i++) {
		spec.owner = owners[i];
		ck_assert_uint_eq(assert_known(&spec).v, ids[i].v);
	}
	spec.name = "different";
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &ids[0]), DTSS_E_CONFLICT);
	ck_assert_uint_eq(ids[0].v, ids[2].v);
}
END_TEST

START_TEST(a_retry_takes_over_only_its_owners_key)
{
	struct dtss_task_spec alice = { .size = sizeof alice, .key = "k", .owner = "alice" }, bob = alice;
	dtss_task_id first = engine_submit(&e, &alice), other, retry;

	bob.owner = "bob";
	other = engine_submit(&e, &bob);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, first, NULL), 0);
	engine_pump(&e);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, first, &alice, &retry), 0);
	ck_assert_uint_eq(assert_known(&alice).v, retry.v);
	ck_assert_uint_eq(assert_known(&bob).v, other.v);
}
END_TEST

static dtss_task_id singleton(const char *owner)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .name = "backup", .singleton = 1, .owner = owner };
	dtss_task_id id = engine_submit(&e, &spec);

	engine_pump(&e);
	return id;
}

START_TEST(a_singleton_waits_only_for_its_owners_tasks)
{
	dtss_task_id first = singleton("alice"), second;

	ck_assert_uint_eq(engine_state(&e, singleton("bob")), DTSS_TASK_READY);
	ck_assert_uint_eq(engine_state(&e, singleton(NULL)), DTSS_TASK_READY);
	second = singleton("alice");
	engine_restart(&e);
	ck_assert_uint_eq(engine_view(&e, second).state, DTSS_TASK_BLOCKED);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, first, NULL), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, second), DTSS_TASK_READY);
}
END_TEST

START_TEST(an_index_keeps_the_owner_and_the_secrets)
{
	struct dtss_task_spec spec = {
		.size = sizeof spec, .array = "3", .owner = "alice", .argc = 1, .secret_count = 1
	};
	const struct dtss_task_spec *index;
	uint64_t array;

	spec.argv = spec.secrets = (const char *const[]){ "S" };
	array = engine_submit(&e, &spec).v;
	engine_pump(&e);
	index = engine_view(&e, (dtss_task_id){ DTSS_ARRAY_TASK(array, 3) }).spec;
	ck_assert_str_eq(index->owner, "alice");
	ck_assert_uint_eq(index->secret_count, 1);
	ck_assert_str_eq(index->secrets[0], "S");
}
END_TEST

START_TEST(secrets_need_a_worker_that_resolves_them)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .argc = 1, .secret_count = 1 };
	struct engine_agent *a = engine_join(&e, "a", 8, DTSS_TAG_RELEASE_3);
	dtss_task_id id;

	spec.argv = spec.secrets = (const char *const[]){ "S" };
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, id), "the task has secrets, but no worker supports them"));
	a->tags[a->tag_count++] = DTSS_TAG_SECRETS;
	ck_assert_int_eq(engine_beat(&e, a), 0);
	ck_assert_ptr_eq(engine_holder(&e, id), a);
}
END_TEST

Suite *suite_unit_task_owner(void)
{
	Suite *s = suite_create("unit/task_owner");
	TCase *tc = tcase_create("task_owner");

	tcase_add_checked_fixture(tc, engine_setup, engine_teardown);
	tcase_add_loop_test(tc, each_owner_has_its_own_keys, 0, 3);
	tcase_add_test(tc, a_retry_takes_over_only_its_owners_key);
	tcase_add_test(tc, a_singleton_waits_only_for_its_owners_tasks);
	tcase_add_test(tc, an_index_keeps_the_owner_and_the_secrets);
	tcase_add_test(tc, secrets_need_a_worker_that_resolves_them);
	suite_add_tcase(s, tc);
	return s;
}
