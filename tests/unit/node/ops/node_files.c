/* SPDX-License-Identifier: MIT */
/* Tasks with uploads and artifacts: which ones a node accepts, from whom, and which workers get them. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/callers.h"
#include "support/engine.h"

Suite *suite_unit_node_files(void);

#define HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static const char *const command[] = { "true" };
static const char *patterns[DTSS_ARTIFACTS_MAX + 1] = { "out", "log" };
static struct dtss_task_spec task;

static void open_without_storage(int way)
{
	callers_open(way);
	task = spec_in("shared");
	task.argv = command;
	task.argc = 1;
	task.artifacts = patterns;
}

static void open_with_storage(int way)
{
	open_without_storage(way);
	ck_assert_int_eq(dtss_node_files(callers.rig.node, NULL), 0);
}

static int put(const struct dtss_principal *p)
{
	const struct dtss_schedule def = { .size = sizeof def, .name = "s", .signal = "go", .task = &task };

	return ask_schedule_as(p, (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def });
}

START_TEST(malformed_fields_are_rejected)
{
	static const char *const bad[] = { NULL, "", "/a", "..", "../a", "a/..", "a/../b" };
	static const char *const good[] = { ".", "..a", "a..", "a/.../b", "**/*" };
	const char *const ids[] = { "job.sh", &HASH[1], (HASH "0"), (HASH ":"), (HASH ":" HASH HASH HASH HASH) };

	open_with_storage(CALLERS_IN_PROCESS);
	task.artifact_count = 2;
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		patterns[1] = bad[i];
		assert_problem(ask_submit_as(NULL, &task), DTSS_E_INVALID, "artifacts", "relative");
	}
	patterns[1] = "out";
	assert_problem(ask_submit_as(NULL, &task), DTSS_E_INVALID, "artifacts", "only once");
	for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
		patterns[1] = good[i];
		submit_as(NULL, &task);
	}
	for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
		task.uploads = ids[i];
		assert_problem(ask_submit_as(NULL, &task), DTSS_E_INVALID, "uploads", "the ID of an upload");
	}
	task.uploads = HASH;
	task.artifacts = NULL;
	assert_problem(ask_submit_as(NULL, &task), DTSS_E_INVALID, "artifacts", "relative");
	task.artifact_count = 0;
	task.cwd = "/tmp";
	assert_problem(ask_submit_as(NULL, &task), DTSS_E_INVALID, "cwd", "fresh");
	task.cwd = NULL;
	task.argc = 0;
	assert_problem(ask_submit_as(NULL, &task), DTSS_E_INVALID, "uploads", "a command");
}
END_TEST

START_TEST(patterns_are_limited_and_stored_as_a_set)
{
	static char texts[DTSS_ARTIFACTS_MAX + 1][DTSS_ARTIFACT_LEN_MAX + 2];
	dtss_task_id id;

	open_with_storage(CALLERS_IN_PROCESS);
	for (int i = 0; i <= DTSS_ARTIFACTS_MAX; i++) {
		snprintf(texts[i], sizeof texts[i], "%0*d", DTSS_ARTIFACT_LEN_MAX, 99 - i);
		patterns[i] = texts[i];
	}
	task.artifact_count = DTSS_ARTIFACTS_MAX + 1;
	assert_problem(ask_submit_as(NULL, &task), DTSS_E_TOO_BIG, "artifacts", "64 patterns");
	task.artifact_count--;
	id = submit_as(NULL, &task);
	texts[1][DTSS_ARTIFACT_LEN_MAX] = 'x';
	assert_problem(ask_submit_as(NULL, &task), DTSS_E_TOO_BIG, "artifacts", "1024 bytes");
	callers_restart();
	ck_assert_str_eq(task_unredacted(id)->spec->artifacts[DTSS_ARTIFACTS_MAX - 1], texts[0]);
}
END_TEST

START_TEST(files_are_refused_unless_the_server_stores_them)
{
	char reason[] = "a bucket";
	dtss_task_id id;

	open_without_storage(_i);
	task.uploads = "";
	ck_assert_ptr_null(task_unredacted(submit_as(NULL, &task))->spec->uploads);
	task.artifact_count = 1;
	assert_problem(ask_submit_as(NULL, &task), DTSS_E_UNSUPPORTED, "artifacts", "such as dtssd");
	ck_assert_int_eq(dtss_node_files(callers.rig.node, NULL), 0);
	ck_assert_int_eq(put(NULL), 0);
	task.key = "k";
	id = submit_as(NULL, &task);
	ck_assert_int_eq(dtss_node_files(callers.rig.node, reason), 0);
	reason[0] = '\0';
	ck_assert_uint_eq(submit_as(NULL, &task).v, id.v);
	task.key = NULL;
	assert_problem(ask_submit_as(NULL, &task), DTSS_E_UNSUPPORTED, "artifacts", "a bucket");
	assert_problem(put(NULL), DTSS_E_UNSUPPORTED, "artifacts", "a bucket");
	task.size = offsetof(struct dtss_task_spec, uploads); /* An older program's struct ends here. */
	if (_i == CALLERS_IN_PROCESS)
		submit_as(&as_alice, &task);
}
END_TEST

START_TEST(a_submitter_uses_only_its_own_uploads)
{
	static const char *const others[] = { HASH, (HASH ":bob"), (HASH ":alic"), (HASH ":alice2") };

	open_with_storage(_i);
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		task.uploads = others[i];
		assert_problem(ask_submit_as(&as_alice, &task), DTSS_E_DENIED, "uploads", "its own uploads");
		assert_problem(put(&as_alice), DTSS_E_DENIED, "uploads", "its own uploads");
	}
	task.uploads = HASH ":alice";
	submit_as(&as_operator, &task);
	ck_assert_int_eq(put(&as_alice), 0);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_RETRY, finished_as(&as_alice, &task)), 0);
	ck_assert_str_eq(task_unredacted(task_newest())->spec->uploads, task.uploads);
}
END_TEST

START_TEST(an_owner_can_run_the_files_that_an_operator_has_deployed)
{
	const struct dtss_schedule_request fire = { .what = DTSS_SCHEDULE_FIRE, .name = "s" };

	open_with_storage(CALLERS_IN_PROCESS);
	ck_assert_int_eq(put(&as_alice), 0);
	task.uploads = HASH ":operator";
	ck_assert_int_eq(put(&as_operator), 0);
	ck_assert_int_eq(ask_schedule_as(&as_alice, fire), 0);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_CANCEL, task_newest()), 0);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_RETRY, task_newest()), 0);
}
END_TEST

START_TEST(an_older_client_neither_sees_nor_drops_files)
{
	dtss_task_id id;

	open_with_storage(CALLERS_OVER_LINK);
	task.uploads = HASH;
	task.artifact_count = 1;
	id = submit_as(NULL, &task);
	ck_assert_int_eq(put(NULL), 0);
	callers.fields_release = (uint32_t)_i;
	ck_assert_int_eq(ask_task_as(&as_admin, DTSS_REQUEST_GET, id), 0);
	ck_assert(!callers.answer.u.task->spec->uploads && !callers.answer.u.task->spec->artifact_count);
	ck_assert_int_eq(ask_schedule_as(&as_admin,
					 (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_GET, .name = "s" }),
			 0);
	ck_assert_ptr_null(callers.answer.u.schedules.views->schedule->task->uploads);
	task = spec_in("shared");
	assert_problem(put(&as_admin), DTSS_E_UNSUPPORTED, "schedule", "remove the schedule first");
	callers.fields_release = 0;
	ck_assert_str_eq(task_unredacted(id)->spec->uploads, HASH);
}
END_TEST

START_TEST(only_an_agent_with_the_tag_gets_the_task)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .argv = command, .argc = 1, .artifacts = patterns };
	static struct engine e;
	struct engine_agent *a;
	dtss_task_id id;

	spec.uploads = _i == 0 ? HASH : NULL;
	spec.artifact_count = _i > 0;
	spec.array = _i == 2 ? "0" : NULL;
	engine_open(&e, NULL);
	a = engine_join(&e, "a", 8, DTSS_TAG_RELEASE_4);
	id = engine_submit(&e, &spec);
	id.v = spec.array ? DTSS_ARRAY_TASK(id.v, 0) : id.v;
	engine_pump(&e);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, id), "no agent can transfer files"));
	a->tags[a->tag_count++] = DTSS_TAG_FILES;
	ck_assert_int_eq(engine_beat(&e, a), 0);
	ck_assert_ptr_eq(engine_holder(&e, id), a);
	engine_close(&e);
}
END_TEST

Suite *suite_unit_node_files(void)
{
	Suite *suite = suite_create("unit/node_files");
	TCase *node = tcase_create("node"), *engine = tcase_create("engine");

	tcase_add_checked_fixture(node, NULL, callers_close);
	tcase_add_test(node, malformed_fields_are_rejected);
	tcase_add_test(node, patterns_are_limited_and_stored_as_a_set);
	tcase_add_loop_test(node, files_are_refused_unless_the_server_stores_them, 0, CALLERS_WAYS);
	tcase_add_loop_test(node, a_submitter_uses_only_its_own_uploads, 0, CALLERS_WAYS);
	tcase_add_test(node, an_owner_can_run_the_files_that_an_operator_has_deployed);
	tcase_add_loop_test(node, an_older_client_neither_sees_nor_drops_files, 2, 4);
	tcase_add_loop_test(engine, only_an_agent_with_the_tag_gets_the_task, 0, 3);
	suite_add_tcase(suite, node);
	suite_add_tcase(suite, engine);
	return suite;
}
