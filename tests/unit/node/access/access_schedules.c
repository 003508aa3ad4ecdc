/* SPDX-License-Identifier: MIT */
/* Schedules, signals and file triggers grant nothing extra, and let no owner disturb another. */
#include <check.h>
#include <string.h>
#include "codec/scope.h"
#include "support/callers.h"

Suite *suite_unit_access_schedules(void);

static struct dtss_task_spec task;
static struct dtss_schedule def;

static void open_with_schedule(int way)
{
	callers_open(way);
	task = spec_in("shared");
	def = (struct dtss_schedule){
		.size = sizeof def, .name = "nightly", .signal = "go", .overlap = DTSS_OVERLAP_ALLOW, .task = &task
	};
}

static int put(const struct dtss_principal *p)
{
	return ask_schedule_as(p, (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def });
}

static int operate(const struct dtss_principal *p, uint32_t what, const char *name)
{
	return ask_schedule_as(p, (struct dtss_schedule_request){ .what = what, .name = name });
}

static const struct dtss_schedule_view *shown(const struct dtss_principal *p, const char *name)
{
	ck_assert_int_eq(operate(p, DTSS_SCHEDULE_GET, name), 0);
	return callers.answer.u.schedules.views;
}

START_TEST(each_task_of_a_schedule_needs_the_rights_of_a_submission)
{
	struct dtss_task_spec tasks[] = { spec_in("a"), spec_in("b") };
	struct dtss_principal rotated = as_alice;

	open_with_schedule(_i);
	tasks[1].name = "second";
	def.task = tasks;
	def.task_count = 2;
	assert_problem(put(&as_alice), DTSS_E_DENIED, "queue", "may not use the queue \"b\"");
	tasks[1].queue = "shared";
	tasks[1].user = "root";
	assert_problem(put(&as_alice), DTSS_E_DENIED, "user", "may not run tasks as the user \"root\"");
	tasks[1].user = NULL;
	tasks[1].owner = "bob";
	assert_problem(put(&as_alice), DTSS_E_DENIED, "owner", "another token as the owner");
	tasks[1].owner = NULL;
	ck_assert_int_eq(put(&as_alice), 0);
	ck_assert_int_eq(operate(&as_reader, DTSS_SCHEDULE_GET, def.name), DTSS_E_NOT_FOUND);
	rotated.queue_count = 1;
	assert_problem(operate(&rotated, DTSS_SCHEDULE_FIRE, def.name), DTSS_E_DENIED, "queue", "\"shared\"");
	ck_assert_int_eq(operate(&rotated, DTSS_SCHEDULE_PAUSE, def.name), 0);
	assert_problem(operate(&rotated, DTSS_SCHEDULE_RESUME, def.name), DTSS_E_DENIED, "queue", "\"shared\"");
	ck_assert_int_eq(operate(&as_operator, DTSS_SCHEDULE_FIRE, def.name), 0);
	ck_assert_str_eq(task_unredacted((dtss_task_id){ 2 })->spec->owner, "alice");
	ck_assert_int_eq(
		ask_as(&as_alice, (struct dtss_request){ .type = DTSS_REQUEST_GROUP, .u.group.name = "nightly@1" }), 0);
}
END_TEST

START_TEST(an_edit_by_an_operator_keeps_the_owner_and_lends_nothing)
{
	open_with_schedule(_i);
	task.here = "/home/alice";
	task.here_env = 77;
	ck_assert_int_eq(put(&as_alice), 0);
	ck_assert_uint_eq(shown(&as_operator, def.name)->schedule->task->here_env, 0);
	task.here_env = 0;
	task.priority = 3;
	ck_assert_int_eq(put(&as_operator), 0);
	task = *shown(&as_alice, def.name)->schedule->task;
	ck_assert_str_eq(task.owner, "alice");
	ck_assert_uint_eq(task.here_env, 77);
	ck_assert_int_eq(task.priority, 3);
	task = spec_in("b");
	assert_problem(put(&as_operator), DTSS_E_DENIED, "task.queue", "only its owner");
	task.queue = "shared";
	task.user = "root";
	assert_problem(put(&as_admin), DTSS_E_DENIED, "task.user", "only its owner");
	task.user = NULL;
	def.signal = "file:wa:root:/root/*";
	assert_problem(put(&as_operator), DTSS_E_DENIED, "signal", "only its owner");
	def.signal = "go";
	task.owner = "ops";
	assert_problem(put(&as_operator), DTSS_E_DENIED, "owner", "another token as the owner");
	task.owner = "alice";
	ck_assert_int_eq(put(&as_operator), 0);
}
END_TEST

START_TEST(a_reader_gets_a_redacted_schedule)
{
	const struct dtss_pair env = { "PASSWORD", "hunter2" };

	open_with_schedule(_i);
	task.queue = "a";
	task.env = &env;
	task.env_count = 1;
	ck_assert_int_eq(put(&as_alice), 0);
	for (uint32_t what = DTSS_SCHEDULE_GET; what <= DTSS_SCHEDULE_LIST; what++) {
		ck_assert_int_eq(operate(&as_reader, what, what == DTSS_SCHEDULE_GET ? def.name : NULL), 0);
		ck_assert_str_eq(callers.answer.u.schedules.views->schedule->task->env->value, "");
		ck_assert_uint_eq(callers.answer.u.schedules.views->schedule->task->payload_len, 0);
	}
	ck_assert_str_eq(shown(&as_alice, def.name)->schedule->task->env->value, "hunter2");
}
END_TEST

START_TEST(a_repeated_request_shows_no_foreign_schedule)
{
	const struct dtss_once once = { .size = sizeof once, .key = "k" };
	const struct dtss_schedule_request pause = {
		.size = sizeof pause, .what = DTSS_SCHEDULE_PAUSE, .name = "own", .schedule = &def
	};

	open_with_schedule(_i);
	def.name = "own";
	ck_assert_int_eq(put(&as_bob), 0);
	def.name = "foreign";
	ck_assert_int_eq(put(&as_alice), 0);
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(ask_as(&as_bob, (struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE,
									.u.schedule = &pause,
									.once = &once }),
				 0);
		ck_assert_str_eq(callers.answer.u.schedules.views->schedule->name, "own");
	}
}
END_TEST

START_TEST(the_signal_of_a_submitter_reaches_only_its_own_subscribers)
{
	dtss_task_id alices, bobs;

	open_with_schedule(_i);
	ck_assert_int_eq(put(&as_alice), 0);
	def.name = "other";
	ck_assert_int_eq(put(&as_bob), 0);
	task.awaits = "go";
	alices = submit_as(&as_alice, &task);
	bobs = submit_as(&as_bob, &task);
	ck_assert_int_eq(operate(&as_bob, DTSS_SCHEDULE_SIGNAL, "go"), 0);
	ck_assert_uint_eq(callers.answer.u.schedules.count, 1);
	ck_assert_uint_eq(callers.answer.u.schedules.more, 1);
	ck_assert_uint_eq(task_unredacted(bobs)->state, DTSS_TASK_READY);
	ck_assert_uint_eq(task_unredacted(alices)->state, DTSS_TASK_BLOCKED);
	ck_assert_uint_eq(shown(NULL, "other")->runs, 1);
	ck_assert_uint_eq(shown(NULL, "nightly")->runs, 0);
	ck_assert_int_eq(operate(&as_operator, DTSS_SCHEDULE_SIGNAL, "go"), 0);
	ck_assert_uint_eq(task_unredacted(alices)->state, DTSS_TASK_READY);
	ck_assert_uint_eq(shown(NULL, "nightly")->runs, 1);
}
END_TEST

START_TEST(a_scoped_name_neither_sends_nor_receives_for_another_owner)
{
	char name[DTSS_NAME_LEN_MAX + 1];

	open_with_schedule(_i);
	ck_assert_int_eq(put(&as_alice), 0);
	scope_name(name, "go", "alice");
	def.name = "other";
	def.signal = name;
	ck_assert_int_eq(put(&as_bob), 0);
	ck_assert_int_eq(operate(&as_alice, DTSS_SCHEDULE_SIGNAL, "go"), 0);
	ck_assert_uint_eq(shown(NULL, "other")->runs, 0);
	ck_assert_int_eq(operate(&as_bob, DTSS_SCHEDULE_SIGNAL, name), 0);
	ck_assert_uint_eq(shown(NULL, "nightly")->runs, 1);
	memset(name, 'x', SCOPE_NAME_LEN_MAX + 1);
	name[SCOPE_NAME_LEN_MAX + 1] = '\0';
	assert_problem(operate(&as_bob, DTSS_SCHEDULE_SIGNAL, name), DTSS_E_INVALID, "name", "at most 238 bytes");
	ck_assert_int_eq(operate(&as_bob, DTSS_SCHEDULE_SIGNAL, name + 1), 0);
}
END_TEST

START_TEST(a_file_trigger_reads_only_as_an_allowed_user)
{
	open_with_schedule(_i);
	def.signal = "file:wa:root:/root/*";
	assert_problem(put(&as_alice), DTSS_E_DENIED, "signal", "may not run tasks as the user \"root\"");
	def.signal = "file:w/a:root:/root/*";
	assert_problem(put(&as_alice), DTSS_E_DENIED, "signal", "file:WORKER:/PATH");
	def.signal = "file:wa:alice:/home/alice/*";
	ck_assert_int_eq(put(&as_alice), 0);
	def.signal = "file:wa:/in/*";
	ck_assert_int_eq(put(&as_alice), 0);
}
END_TEST

START_TEST(a_worker_serves_only_the_file_triggers_of_its_name_and_queues)
{
	static const char *const command[] = { "import", "--password=hunter2" };
	static const struct {
		const char *name, *signal, *queue;
	} all[] = { { "1", "file:wab:/in/*", "a" }, { "2", "file:wa:/in/*", "shared" }, { "3", "file:wa:/in/*", "a" } };

	open_with_schedule(_i);
	task.argv = command;
	task.argc = 2;
	for (size_t i = 0; i < 3; i++) {
		const struct dtss_schedule_request file = { .what = DTSS_SCHEDULE_FILE,
							    .name = all[i].name,
							    .payload = "/in/x" };

		def.name = all[i].name;
		def.signal = all[i].signal;
		task.queue = all[i].queue;
		ck_assert_int_eq(put(&as_alice), 0);
		ck_assert_int_eq(ask_schedule_as(&as_wa, file), i == 2 ? 0 : DTSS_E_NOT_FOUND);
	}
	ck_assert_uint_eq(callers.answer.u.schedules.views->schedule->task->argc, 1);
	ck_assert_int_eq(operate(&as_wa, DTSS_SCHEDULE_LIST, NULL), 0);
	ck_assert_uint_eq(callers.answer.u.schedules.count, 1);
	ck_assert_str_eq(callers.answer.u.schedules.views->schedule->task->argv[0], "(hidden)");
	ck_assert_str_eq(task_unredacted(task_newest())->spec->owner, "alice");
	ck_assert_int_eq(ask_schedule_as(&as_wa, (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_SIGNAL,
										 .name = "boot:wa",
										 .payload = "x" }),
			 DTSS_E_DENIED);
}
END_TEST

START_TEST(a_scheduled_task_joins_no_foreign_group)
{
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "build" };

	open_with_schedule(_i);
	task.labels = &group;
	task.label_count = 1;
	ck_assert_int_eq(put(&as_bob), 0);
	ck_assert_uint_eq(submit_as(&as_alice, &task).v, 1);
	assert_problem(operate(&as_bob, DTSS_SCHEDULE_FIRE, def.name), DTSS_E_DENIED, "task.group", "owner");
	ck_assert_int_eq(operate(&as_bob, DTSS_SCHEDULE_SIGNAL, "go"), 0);
	ck_assert_uint_eq(shown(&as_bob, def.name)->skipped_for, DTSS_SLOT_REFUSED);
	ck_assert_uint_eq(task_newest().v, 1);
	assert_problem(put(&as_bob), DTSS_E_DENIED, "group", "another owner");
	assert_problem(put(&as_operator), DTSS_E_DENIED, "task.group", "owner");
}
END_TEST

START_TEST(a_schedule_leaves_the_runs_of_an_earlier_namesake_alone)
{
	static const char *const tags[] = { "web", DTSS_TAG_ON "wa" };
	struct dtss_principal worker = as_wa;
	struct dtss_guest *guests[2];

	open_with_schedule(_i);
	worker.queue_count = 0;
	guests[0] = link_as(&worker);
	guests[1] = link_as(&as_wb);
	ck_assert_int_eq(
		link_beat(guests[0], (struct dtss_heartbeat){ .name = "wa", .tags = tags, .tag_count = 2 }, NULL), 0);
	ck_assert_int_eq(
		link_beat(guests[1], (struct dtss_heartbeat){ .name = "wb", .tags = tags, .tag_count = 1 }, NULL), 0);
	def = (struct dtss_schedule){ .size = sizeof def,
				      .name = "nightly",
				      .when = "@every 1h",
				      .each = "web",
				      .overlap = DTSS_OVERLAP_CANCEL,
				      .task = &task };
	ck_assert_int_eq(put(&as_alice), 0);
	ck_assert_int_eq(operate(&as_alice, DTSS_SCHEDULE_FIRE, def.name), 0);
	ck_assert_uint_eq(task_newest().v, 1); /* wb does not serve the queue. */
	ck_assert_int_eq(operate(&as_alice, DTSS_SCHEDULE_REMOVE, def.name), 0);
	for (int i = 0; i < 2; i++) /* The edit makes the schedule look for its unfinished runs. */
		ck_assert_int_eq(put(&as_bob), 0);
	ck_assert_int_eq(operate(&as_bob, DTSS_SCHEDULE_FIRE, def.name), 0);
	ck_assert_uint_eq(task_unredacted((dtss_task_id){ 1 })->state, DTSS_TASK_READY);
	ck_assert_uint_eq(task_unredacted((dtss_task_id){ 2 })->state, DTSS_TASK_READY);
	link_hang_up(guests[0]);
	link_hang_up(guests[1]);
}
END_TEST

START_TEST(a_backfill_ignores_the_runs_of_an_earlier_namesake)
{
	struct dtss_schedule_request fire = { .what = DTSS_SCHEDULE_FIRE, .name = "nightly" };

	open_with_schedule(_i);
	fire.slot_ns = rig_now(&callers.rig).wall_ns - INT64_C(60000000000);
	ck_assert_int_eq(put(&as_alice), 0);
	ck_assert_int_eq(ask_schedule_as(&as_alice, fire), 0);
	ck_assert_int_eq(ask_schedule_as(&as_alice, fire), DTSS_E_CONFLICT);
	ck_assert_int_eq(operate(&as_alice, DTSS_SCHEDULE_REMOVE, def.name), 0);
	ck_assert_int_eq(put(&as_bob), 0);
	ck_assert_int_eq(ask_schedule_as(&as_bob, fire), 0);
	ck_assert_uint_eq(task_unredacted((dtss_task_id){ 2 })->state, DTSS_TASK_READY);
}
END_TEST

static int put_as_release(uint32_t release, const struct dtss_principal *p)
{
	struct dtss_task_spec plain = spec_in("shared");
	const struct dtss_schedule older = {
		.size = sizeof older, .name = def.name, .signal = "other", .task = &plain
	};
	int result;

	callers.fields_release = release;
	result = ask_schedule_as(p, (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &older });
	callers.fields_release = 0;
	return result;
}

START_TEST(an_older_client_cannot_drop_control_flow)
{
	const uint32_t release = 3;

	open_with_schedule(CALLERS_OVER_LINK);
	ck_assert_int_eq(put_as_release(release, &as_alice), 0);
	task.allow_failure = 1;
	ck_assert_int_eq(put(&as_alice), 0);
	assert_problem(put_as_release(release, &as_alice), DTSS_E_UNSUPPORTED, "schedule", "remove the schedule first");
	callers.fields_release = release;
	ck_assert_uint_eq(shown(NULL, def.name)->schedule->task->allow_failure, 0);
	callers.fields_release = 0;
	ck_assert_uint_eq(shown(NULL, def.name)->schedule->task->allow_failure, 1);
	ck_assert_int_eq(put_as_release(DTSS_RELEASE, &as_alice), 0);
}
END_TEST

START_TEST(a_condition_is_as_private_as_the_command)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .owner = "alice", .run_if = "a", .run_unless = "b" };

	open_with_schedule(CALLERS_OVER_LINK);
	dtss_principal_redact(&as_alice, &spec, NULL);
	ck_assert_str_eq(spec.run_if, "a");
	dtss_principal_redact(&as_wa, &spec, NULL);
	ck_assert_str_eq(spec.run_if, "(hidden)");
	ck_assert_str_eq(spec.run_unless, "(hidden)");
}
END_TEST

Suite *suite_unit_access_schedules(void)
{
	Suite *suite = suite_create("unit/access_schedules");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, callers_close);
	tcase_add_loop_test(tcase, each_task_of_a_schedule_needs_the_rights_of_a_submission, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, an_edit_by_an_operator_keeps_the_owner_and_lends_nothing, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_reader_gets_a_redacted_schedule, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_repeated_request_shows_no_foreign_schedule, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, the_signal_of_a_submitter_reaches_only_its_own_subscribers, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_scoped_name_neither_sends_nor_receives_for_another_owner, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_file_trigger_reads_only_as_an_allowed_user, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_worker_serves_only_the_file_triggers_of_its_name_and_queues, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_scheduled_task_joins_no_foreign_group, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_schedule_leaves_the_runs_of_an_earlier_namesake_alone, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_backfill_ignores_the_runs_of_an_earlier_namesake, 0, CALLERS_WAYS);
	tcase_add_test(tcase, an_older_client_cannot_drop_control_flow);
	tcase_add_test(tcase, a_condition_is_as_private_as_the_command);
	suite_add_tcase(suite, tcase);
	return suite;
}
