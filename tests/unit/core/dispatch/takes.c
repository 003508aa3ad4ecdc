/* SPDX-License-Identifier: MIT */
/* S21: commands go to agents and payloads to programs. */
#include <check.h>
#include <string.h>
#include "support/fixture/engine.h"

Suite *suite_unit_takes(void);

static dtss_task_id submit(const char *command, const char *tag)
{
	struct dtss_task_spec spec = {
		.size = sizeof spec, .argv = &command, .argc = command != NULL, .tags = &tag, .tag_count = tag != NULL
	};
	dtss_task_id id = engine_submit(&e, &spec);

	engine_pump(&e);
	return id;
}

static struct engine_agent *join(const char *name, const char *tag, const char *other)
{
	struct engine_agent *a = engine_agent(&e, name, 8, tag);

	a->tags[a->tag_count++] = other;
	ck_assert_int_eq(engine_beat(&e, a), 0);
	return a;
}

START_TEST(a_command_waits_for_an_agent_and_blocks_nobody)
{
	struct engine_agent *program = engine_join(&e, "program", 8, DTSS_TAG_TAKES_PAYLOADS), *agent;
	dtss_task_id command = submit("make", NULL), payload = submit(NULL, NULL);

	ck_assert_ptr_eq(engine_holder(&e, payload), program);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, command), "start a dtss-agent"));
	engine_restart(&e);
	engine_pass(&e, 2 * ENGINE_BEAT_MS);
	ck_assert_uint_eq(engine_state(&e, command), DTSS_TASK_READY);
	agent = engine_join(&e, "agent", 8, DTSS_TAG_TAKES_COMMANDS);
	ck_assert_ptr_eq(engine_holder(&e, command), agent);
}
END_TEST

START_TEST(a_payload_waits_for_a_program_that_takes_it)
{
	struct engine_agent *python = join("python", DTSS_TAG_TAKES_TAGGED, "resize");
	dtss_task_id untagged;

	join("agent", DTSS_TAG_TAKES_COMMANDS, "resize");
	untagged = submit(NULL, NULL);
	for (int i = 0; i < 3; i++)
		ck_assert_ptr_eq(engine_holder(&e, submit(NULL, "resize")), python);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, untagged), "no connected client is registered to handle it"));
	python->tags[0] = DTSS_TAG_TAKES_PAYLOADS;
	ck_assert_int_eq(engine_beat(&e, python), 0);
	ck_assert_ptr_eq(engine_holder(&e, untagged), python);
}
END_TEST

START_TEST(a_worker_may_take_both)
{
	struct engine_agent *both = join("both", DTSS_TAG_TAKES_COMMANDS, DTSS_TAG_TAKES_PAYLOADS);

	ck_assert_ptr_eq(engine_holder(&e, submit("make", NULL)), both);
	ck_assert_ptr_eq(engine_holder(&e, submit(NULL, NULL)), both);
}
END_TEST

Suite *suite_unit_takes(void)
{
	Suite *suite = suite_create("unit/takes");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, engine_setup, engine_teardown);
	tcase_add_test(tcase, a_command_waits_for_an_agent_and_blocks_nobody);
	tcase_add_test(tcase, a_payload_waits_for_a_program_that_takes_it);
	tcase_add_test(tcase, a_worker_may_take_both);
	suite_add_tcase(suite, tcase);
	return suite;
}
