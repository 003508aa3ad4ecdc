/* SPDX-License-Identifier: MIT */
/* Indirect routes through tasks grant nothing extra, and let no owner disturb another. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/callers.h"

Suite *suite_unit_access_tasks(void);

static const char *const command[] = { "true" };

static struct dtss_task_spec labelled(const char *queue, const struct dtss_pair *label)
{
	struct dtss_task_spec spec = spec_in(queue);

	spec.labels = label;
	spec.label_count = 1;
	return spec;
}

static int group_as(const struct dtss_principal *p, const char *name, uint32_t close)
{
	return ask_as(p, (struct dtss_request){ .type = DTSS_REQUEST_GROUP, .u.group = { name, close } });
}

START_TEST(the_node_sets_the_owner)
{
	struct dtss_task_spec spec = spec_in("shared");

	callers_open(_i);
	ck_assert_str_eq(task_unredacted(submit_as(&as_alice, &spec))->spec->owner, "alice");
	ck_assert_ptr_null(task_unredacted(submit_as(NULL, &spec))->spec->owner);
	spec.owner = "alice";
	ck_assert_str_eq(task_unredacted(submit_as(&as_alice, &spec))->spec->owner, "alice");
	assert_problem(ask_submit_as(&as_bob, &spec), DTSS_E_DENIED, "owner", "another token as the owner");
	assert_problem(ask_submit_as(&as_operator, &spec), DTSS_E_DENIED, "owner", "another token as the owner");
	assert_problem(ask_submit_as(&as_admin, &spec), DTSS_E_DENIED, "owner", "another token as the owner");
}
END_TEST

START_TEST(queues_users_and_owners_match_exactly)
{
	struct dtss_task_spec specs[] = { spec_in("a"), spec_in("ab") };
	struct dtss_principal longer = as_alice;

	callers_open(_i);
	assert_problem(
		ask_as(&as_alice, (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, 2 } }),
		DTSS_E_DENIED, "queue", "\"alice\" may not use the queue \"ab\"; its token allows only a, shared");
	ck_assert_uint_eq(callers.answer.problem.index, 1);
	ck_assert_uint_eq(task_newest().v, 0);
	specs[1].queue = NULL;
	assert_problem(ask_submit_as(&as_alice, &specs[1]), DTSS_E_DENIED, "queue", "\"default\"");
	specs->user = "alice2";
	assert_problem(ask_submit_as(&as_alice, specs), DTSS_E_DENIED, "user",
		       "may not run tasks as the user \"alice2\"; its token allows only alice");
	specs->user = "alice";
	longer.name = "alice2";
	ck_assert_int_eq(ask_task_as(&longer, DTSS_REQUEST_GET, submit_as(&as_alice, specs)), DTSS_E_NOT_FOUND);
	longer.user_count = 0;
	assert_problem(ask_submit_as(&longer, specs), DTSS_E_DENIED, "user",
		       "the user \"alice\"; its token allows none");
}
END_TEST

START_TEST(a_foreign_task_looks_like_a_missing_one)
{
	static const uint32_t types[] = { DTSS_REQUEST_GET,   DTSS_REQUEST_EXPLAIN, DTSS_REQUEST_CANCEL,
					  DTSS_REQUEST_RETRY, DTSS_REQUEST_HOLD,    DTSS_REQUEST_RELEASE,
					  DTSS_REQUEST_REMOVE };
	const struct dtss_task_spec spec = spec_in("shared");
	dtss_task_id ids[3] = { { 99 } };

	callers_open(_i);
	ids[1] = submit_as(&as_alice, &spec);
	ids[2] = finished_as(&as_alice, &spec);
	for (size_t k = 0; k < sizeof types / sizeof types[0]; k++) {
		for (size_t i = 0; i < 3; i++) {
			ck_assert_int_eq(ask_task_as(&as_bob, types[k], ids[i]), DTSS_E_NOT_FOUND);
			ck_assert_str_eq(callers.answer.problem.field, "id");
			ck_assert_str_eq(callers.answer.problem.expected, "the ID of a task");
		}
	}
}
END_TEST

START_TEST(only_the_owner_makes_an_array_create_an_index)
{
	struct dtss_task_spec spec = spec_in("shared");
	dtss_task_id array, index;

	callers_open(_i);
	spec.array = "0-9";
	spec.max_active = 1;
	array = submit_as(&as_alice, &spec);
	index.v = DTSS_ARRAY_TASK(array.v, 5);
	ck_assert_int_eq(ask_task_as(&as_bob, DTSS_REQUEST_CANCEL, index), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_GET, index), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_CANCEL, index), 0);
	callers_restart();
	ck_assert_uint_eq(task_unredacted(index)->state, DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(task_unredacted((dtss_task_id){ index.v - 1 })->state, DTSS_TASK_READY);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_GET, (dtss_task_id){ index.v + 1 }), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(a_release_needs_the_current_rights)
{
	struct dtss_task_spec spec = spec_in("shared");
	struct dtss_principal reduced = as_alice;
	dtss_task_id id;

	callers_open(_i);
	spec.user = "alice";
	id = submit_as(&as_alice, &spec);
	reduced.user_count = 0;
	ck_assert_int_eq(ask_task_as(&reduced, DTSS_REQUEST_HOLD, id), 0);
	assert_problem(ask_task_as(&reduced, DTSS_REQUEST_RELEASE, id), DTSS_E_DENIED, "user", "allows none");
	assert_problem(ask_task_as(&reduced, DTSS_REQUEST_PRIORITY, id), DTSS_E_DENIED, "user", "allows none");
	assert_problem(ask_task_as(&reduced, DTSS_REQUEST_PROMOTE, id), DTSS_E_DENIED, "user", "allows none");
	assert_problem(ask_task_as(&reduced, DTSS_REQUEST_TIMEOUT, id), DTSS_E_DENIED, "user", "allows none");
	ck_assert_int_eq(ask_task_as(&as_operator, DTSS_REQUEST_RELEASE, id), 0);
}
END_TEST

START_TEST(after_names_only_own_tasks)
{
	struct dtss_task_spec spec = spec_in("shared");
	struct dtss_after after[3] = { { .task = { 0 } } };
	dtss_task_id foreign[4] = { { 99 } };
	char text[64];

	callers_open(_i);
	foreign[1] = submit_as(&as_alice, &spec);
	foreign[2] = finished_as(&as_alice, &spec);
	foreign[3] = submit_as(NULL, &spec);
	after[0].task = finished_as(&as_bob, &spec);
	after[1].task = submit_as(&as_bob, &spec);
	spec.after = after;
	spec.after_count = 3;
	for (size_t i = 0; i < 8; i++) {
		after[2].task = foreign[i / 2];
		after[2].outcome = i % 2 ? DTSS_TASK_SUCCEEDED : 0; /* A claimed outcome must not skip the check. */
		snprintf(text, sizeof text, "but there is no task %llu", (unsigned long long)after[2].task.v);
		assert_problem(ask_submit_as(&as_bob, &spec), DTSS_E_NOT_FOUND, "after", text);
		ck_assert_uint_eq(callers.answer.problem.index, 2);
	}
	spec.after_count = 2;
	ck_assert_uint_eq(task_unredacted(submit_as(&as_bob, &spec))->state, DTSS_TASK_SKIPPED);
	(void)submit_as(&as_operator, &spec);
}
END_TEST

/* S2, S24 */
START_TEST(a_repeated_submission_does_not_need_its_removed_dependency)
{
	static const uint8_t any = DTSS_AFTER_ANY;
	struct dtss_task_spec spec = spec_in("shared");
	struct dtss_after after = { .task = { 0 } };
	dtss_task_id id;

	callers_open(_i);
	after.task = finished_as(&as_bob, &spec);
	spec.key = "k";
	spec.after = &after;
	spec.after_when = &any;
	spec.after_count = 1;
	id = submit_as(&as_bob, &spec);
	ck_assert_int_eq(ask_task_as(&as_bob, DTSS_REQUEST_CANCEL, id), 0);
	ck_assert_int_eq(ask_task_as(&as_bob, DTSS_REQUEST_REMOVE, id), 0);
	ck_assert_int_eq(ask_task_as(&as_bob, DTSS_REQUEST_REMOVE, after.task), 0);
	ck_assert_uint_eq(submit_as(&as_bob, &spec).v, id.v);
	assert_problem(ask_submit_as(&as_alice, &spec), DTSS_E_NOT_FOUND, "after", "there is no task");

	/* A known key does not reveal whether another owner's task exists. */
	after.task = submit_as(&as_alice, &(struct dtss_task_spec){ .size = sizeof spec, .queue = "shared" });
	ck_assert_int_eq(ask_submit_as(&as_bob, &spec), DTSS_E_CONFLICT);
	after.task.v = 99;
	ck_assert_int_eq(ask_submit_as(&as_bob, &spec), DTSS_E_CONFLICT);
}
END_TEST

START_TEST(a_result_is_read_by_its_owner_and_its_queue)
{
	const struct dtss_task_spec spec = spec_in("a");
	struct dtss_request write = { .type = DTSS_REQUEST_LOG_APPEND }, read = { .type = DTSS_REQUEST_LOG_READ };

	callers_open(_i);
	read.u.log_read.task = write.u.log_append.task = submit_as(&as_alice, &spec);
	write.u.log_append.chunk = (struct dtss_log_chunk){ start_on(&as_wa, read.u.log_read.task), DTSS_LOG_RESULT,
							    .data = "42", .len = 2 };
	ck_assert_int_eq(ask_as(&as_wb, write), DTSS_E_FENCED);
	ck_assert_int_eq(ask_as(&as_wa, write), 0);
	read.u.log_read.chunk.stream = DTSS_LOG_RESULT;
	assert_problem(ask_as(&as_bob, read), DTSS_E_NOT_FOUND, "id", "the ID of a task");
	assert_problem(ask_as(&as_wb, read), DTSS_E_NOT_FOUND, "id", "the ID of a task");
	ck_assert_int_eq(ask_as(&as_reader, read), 0);
	ck_assert_int_eq(ask_as(&as_alice, read), 0);
	ck_assert_mem_eq(callers.answer.u.log.data, "42", 2);
}
END_TEST

START_TEST(a_retry_keeps_the_owner_and_needs_the_rights_of_a_submission)
{
	struct dtss_task_spec spec = spec_in("shared");
	struct dtss_principal rotated = as_alice;
	dtss_task_id id;

	callers_open(_i);
	spec.user = "alice";
	id = finished_as(&as_alice, &spec);
	rotated.user_count = 0;
	assert_problem(ask_task_as(&rotated, DTSS_REQUEST_RETRY, id), DTSS_E_DENIED, "user",
		       "may not run tasks as the user \"alice\"; its token allows none");
	rotated.queue_count = 1;
	assert_problem(ask_task_as(&rotated, DTSS_REQUEST_RETRY, id), DTSS_E_DENIED, "queue", "\"shared\"");
	ck_assert_int_eq(ask_task_as(&as_operator, DTSS_REQUEST_RETRY, id), 0);
	id = callers.answer.u.retry;
	ck_assert_str_eq(task_unredacted(id)->spec->owner, "alice");
	ck_assert_int_eq(ask_task_as(&rotated, DTSS_REQUEST_CANCEL, id), 0);
}
END_TEST

START_TEST(a_notification_has_the_owner_queue_and_user_of_its_task)
{
	struct dtss_task_spec spec = spec_in("shared");
	const struct dtss_task_view *notice;
	dtss_task_id id;

	callers_open(_i);
	spec.notify_run = "true";
	spec.user = "alice";
	id = submit_as(&as_alice, &spec);
	ck_assert_int_eq(ask_task_as(&as_admin, DTSS_REQUEST_CANCEL, id), 0);
	ck_assert_uint_eq(task_newest().v, ++id.v);
	notice = task_unredacted(id);
	ck_assert_str_eq(notice->spec->owner, "alice");
	ck_assert_str_eq(notice->spec->queue, "shared");
	ck_assert_str_eq(notice->spec->user, "alice");
	ck_assert_int_eq(ask_task_as(&as_bob, DTSS_REQUEST_GET, id), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(keys_and_singletons_apply_within_one_owner)
{
	struct dtss_task_spec spec = spec_in("shared");
	dtss_task_id first, second;

	callers_open(_i);
	spec.key = "daily";
	spec.singleton = 1;
	first = submit_as(&as_alice, &spec);
	spec.priority = 5;
	second = submit_as(&as_bob, &spec);
	ck_assert_uint_ne(second.v, first.v);
	ck_assert_uint_eq(task_unredacted(second)->state, DTSS_TASK_READY);
	ck_assert_uint_eq(submit_as(&as_bob, &spec).v, second.v);
	ck_assert_int_eq(ask_submit_as(&as_alice, &spec), DTSS_E_CONFLICT);
	ck_assert_uint_eq(callers.answer.u.submit.conflict.v, first.v);
	spec.key = NULL;
	ck_assert_uint_eq(task_unredacted(submit_as(&as_bob, &spec))->state, DTSS_TASK_BLOCKED);
}
END_TEST

START_TEST(the_servers_admins_keep_their_keys_from_before_the_first_token)
{
	const struct dtss_principal root = { .size = sizeof root, .name = "dtss:root", .role = DTSS_ROLE_ADMIN };
	struct dtss_task_spec spec = spec_in("shared");
	dtss_task_id old, own;

	callers_open(_i);
	spec.key = "old";
	old = submit_as(NULL, &spec);
	ck_assert_uint_eq(submit_as(&root, &spec).v, old.v);
	ck_assert_uint_ne(submit_as(&as_alice, &spec).v, old.v);
	ck_assert_uint_ne(submit_as(&as_admin, &spec).v, old.v);
	spec.priority = 5;
	ck_assert_int_eq(ask_submit_as(&root, &spec), DTSS_E_CONFLICT);
	spec.key = "new";
	own = submit_as(&root, &spec);
	ck_assert_str_eq(task_unredacted(own)->spec->owner, root.name);
	ck_assert_uint_ne(submit_as(NULL, &spec).v, own.v);
	ck_assert_uint_eq(submit_as(&root, &spec).v, own.v);
}
END_TEST

START_TEST(idempotency_keys_apply_within_one_principal)
{
	const struct dtss_task_spec spec = spec_in("shared");
	char key[DTSS_NAME_LEN_MAX + 1] = "";
	struct dtss_once once = { .size = sizeof once, .key = key, .client = "same" };
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .once = &once };
	const struct dtss_principal *const who[] = { &as_alice, &as_bob, NULL };
	const struct dtss_principal root = { .size = sizeof root, .name = "dtss:root", .role = DTSS_ROLE_ADMIN };

	callers_open(_i);
	memset(key, 'k', DTSS_NAME_LEN_MAX);
	for (uint64_t i = 0; i < 12; i++) { /* The two keys differ only in the part that the scope replaces. */
		key[DTSS_NAME_LEN_MAX - 1] = i / 3 % 2 ? 'x' : 'y';
		ck_assert_int_eq(ask_as(who[i % 3], request), 0);
		ck_assert_uint_eq(callers.answer.u.submit.ids[0].v, 1 + i % 6);
	}
	ck_assert_int_eq(ask_as(&root, request), 0);
	ck_assert_uint_eq(callers.answer.u.submit.ids[0].v, 6);
	request = (struct dtss_request){ .type = DTSS_REQUEST_REMOVE,
					 .u.task = finished_as(&as_alice, &spec),
					 .once = &once };
	once.key = "remove";
	ck_assert_int_eq(ask_as(&as_alice, request), 0);
	ck_assert_int_eq(ask_as(&as_alice, request), 0);
	ck_assert_int_eq(ask_as(&as_bob, request), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(only_the_server_and_managers_reach_receipts)
{
	const struct dtss_task_spec spec = spec_in("shared");
	const struct dtss_once once = { .size = sizeof once, .key = "1", .client = "outbox", .part = UINT64_MAX };
	const struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .once = &once };
	struct dtss_principal outbox = as_alice;

	callers_open(_i);
	outbox.name = DTSS_TOKEN_OUTBOX;
	ck_assert_int_eq(ask_as(NULL, request), 0);
	assert_problem(ask_as(&as_alice, request), DTSS_E_DENIED, "role", "receipt");
	ck_assert_int_eq(ask_as(&outbox, request), 0);
	ck_assert_uint_eq(task_newest().v, 1);
}
END_TEST

START_TEST(a_group_belongs_to_the_owner_of_its_first_task)
{
	struct dtss_pair group = { DTSS_LABEL_GROUP, "build" };
	struct dtss_task_spec spec = labelled("shared", &group), waiter = spec_in("shared");

	callers_open(_i);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_REMOVE, finished_as(&as_alice, &spec)), 0);
	callers_restart();
	assert_problem(ask_submit_as(&as_bob, &spec), DTSS_E_DENIED, "group", "another owner");
	for (int i = 0; i < 2; i++) {
		waiter.after_group = i ? "build" : "missing";
		assert_problem(ask_submit_as(&as_bob, &waiter), DTSS_E_NOT_FOUND, "after_group",
			       "the name of an existing group");
		assert_problem(group_as(&as_bob, waiter.after_group, 1), DTSS_E_NOT_FOUND, "group",
			       "the name of a group");
	}
	(void)submit_as(&as_alice, &waiter);
	(void)submit_as(&as_operator, &spec);
	ck_assert_int_eq(group_as(&as_alice, "build", 0), 0);
	ck_assert_uint_eq(callers.answer.u.groups.groups->closed, 0);
	group.value = "unowned";
	(void)submit_as(NULL, &spec);
	assert_problem(ask_submit_as(&as_alice, &spec), DTSS_E_DENIED, "group", "another owner");
	group.value = "nightly@12";
	assert_problem(ask_submit_as(&as_bob, &spec), DTSS_E_DENIED, "group", "reserved for schedules");
	group.value = "bob@home";
	(void)submit_as(&as_bob, &spec);
}
END_TEST

START_TEST(a_group_that_is_created_during_a_lookup_is_not_joined)
{
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "build" };
	struct dtss_task_spec spec = labelled("shared", &group), plain = spec_in("shared");
	struct dtss_request request = {
		.size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .principal = &as_bob
	};
	struct dtss_after after = { .task = { 0 } };

	callers_open(CALLERS_IN_PROCESS);
	after.task = finished_as(&as_bob, &plain);
	spec.after = &after;
	spec.after_count = 1;
	ck_assert_int_eq(dtss_node_request(callers.rig.node, rig_now(&callers.rig), &request), 0);
	spec.after_count = 0;
	request.principal = &as_alice;
	request.token = 1;
	ck_assert_int_eq(dtss_node_request(callers.rig.node, rig_now(&callers.rig), &request), 0);
	rig_step(&callers.rig);
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(dtss_node_answer(callers.rig.node, &callers.answer), 1);
		ck_assert_int_eq(callers.answer.result, callers.answer.token ? 0 : DTSS_E_DENIED);
	}
}
END_TEST

START_TEST(a_submitter_cannot_set_reserved_labels)
{
	static const char *const names[] = { "schedule",  "slot",           "notice_of",
					     "dtss:turn", DTSS_LABEL_ARRAY, DTSS_LABEL_CONTINUES };
	struct dtss_pair label = { "scheduled", "1" };
	const struct dtss_task_spec spec = labelled("shared", &label);

	callers_open(_i);
	(void)submit_as(&as_bob, &spec);
	label.name = DTSS_LABEL_RENAMED_FROM;
	(void)submit_as(&as_bob, &spec);
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		label.name = names[i];
		assert_problem(ask_submit_as(&as_bob, &spec), DTSS_E_DENIED, "labels", "a submitter may not set");
	}
}
END_TEST

START_TEST(a_bulk_operation_changes_only_own_tasks)
{
	const struct dtss_task_spec spec = spec_in("shared");
	struct dtss_task_query query = { .size = sizeof query, .states = 1U << DTSS_TASK_READY };
	struct dtss_many many = { .size = sizeof many, .query = &query };
	const struct dtss_request request = { .type = DTSS_REQUEST_MANY, .u.many = &many };
	static const uint32_t verbs[] = { DTSS_REQUEST_CANCEL, DTSS_REQUEST_RETRY, DTSS_REQUEST_REMOVE };
	dtss_task_id ready, finished;

	callers_open(_i);
	ready = submit_as(&as_alice, &spec);
	finished = finished_as(&as_alice, &spec);
	(void)submit_as(&as_bob, &spec);
	for (size_t i = 0; i < 3; i++, query.states = 1U << DTSS_TASK_CANCELLED) {
		many.verb = verbs[i];
		ck_assert_int_eq(ask_as(&as_bob, request), 0);
		ck_assert_uint_eq(callers.answer.u.many->found, 1);
		ck_assert_uint_eq(callers.answer.u.many->done, 1);
	}
	many.verb = DTSS_REQUEST_CANCEL;
	query = (struct dtss_task_query){ .size = sizeof query, .owner = "bob" };
	ck_assert_int_eq(ask_as(&as_operator, request), 0);
	ck_assert_uint_eq(callers.answer.u.many->done, 1);
	ck_assert_uint_eq(task_unredacted(ready)->state, DTSS_TASK_READY);
	ck_assert_uint_eq(task_unredacted(finished)->state, DTSS_TASK_CANCELLED);
}
END_TEST

START_TEST(an_error_does_not_name_a_foreign_dependent)
{
	static const uint8_t any = DTSS_AFTER_ANY;
	struct dtss_task_spec spec = spec_in("shared");
	struct dtss_after after = { .task = { 0 } };

	callers_open(_i);
	after.task = finished_as(&as_alice, &spec);
	spec.after = &after;
	spec.after_when = &any;
	spec.after_count = 1;
	ck_assert_uint_eq(submit_as(&as_operator, &spec).v, 2);
	assert_problem(ask_task_as(&as_operator, DTSS_REQUEST_REMOVE, after.task), DTSS_E_CONFLICT, "dependents",
		       "task 2");
	assert_problem(ask_task_as(&as_alice, DTSS_REQUEST_REMOVE, after.task), DTSS_E_CONFLICT, "dependents",
		       "another owner");
	ck_assert_ptr_null(strchr(callers.answer.problem.expected, '2'));
}
END_TEST

static void assert_sees(const struct dtss_principal *p, int values, int numbers)
{
	const struct dtss_task_query query = { .size = sizeof query, .limit = 1 };
	const struct dtss_request requests[] = { { .type = DTSS_REQUEST_GET, .u.task = { 1 } },
						 { .type = DTSS_REQUEST_LIST, .u.list.limit = 1 },
						 { .type = DTSS_REQUEST_FIND, .u.find = &query } };

	for (size_t i = 0; i < 3; i++) {
		const struct dtss_task_spec *spec;

		ck_assert_int_eq(ask_as(p, requests[i]), 0);
		spec = (i == 0 ? callers.answer.u.task : callers.answer.u.list.tasks[0])->spec;
		ck_assert_str_eq(spec->argv[0], "true");
		ck_assert_str_eq(spec->env->name, "PASSWORD");
		ck_assert_str_eq(spec->env->value, values ? "hunter2" : "");
		ck_assert_uint_eq(spec->payload_len, (size_t)values);
		ck_assert_uint_eq(spec->here_env, numbers ? 77 : 0);
		ck_assert_int_eq(spec->input != 0, numbers);
	}
}

START_TEST(responses_are_redacted_by_role)
{
	const struct dtss_pair env = { "PASSWORD", "hunter2" };
	struct dtss_task_spec spec = spec_in("a");
	struct dtss_principal namesake = as_reader;

	callers_open(_i);
	spec.argv = command;
	spec.argc = spec.env_count = 1;
	spec.env = &env;
	spec.here_env = 77;
	spec.input = spec.input_min = 5;
	(void)submit_as(&as_alice, &spec);
	namesake.name = "alice";
	for (int is_finished = 0; is_finished < 2; is_finished++) {
		assert_sees(&as_reader, 0, 0);
		assert_sees(&namesake, 0, 0);
		assert_sees(&as_operator, 1, 0);
		assert_sees(&as_admin, 1, 0);
		assert_sees(&as_alice, 1, 1);
		assert_sees(NULL, 1, 1);
		ck_assert_int_eq(ask_task_as(NULL, DTSS_REQUEST_CANCEL, (dtss_task_id){ 1 }),
				 is_finished ? DTSS_E_NOT_FOUND : 0);
	}
}
END_TEST

static size_t input_len(const struct dtss_principal *p, dtss_task_id id)
{
	ck_assert_int_eq(
		ask_as(p, (struct dtss_request){ .type = DTSS_REQUEST_LOG_READ,
						 .u.log_read = { id, 0, { .stream = DTSS_LOG_INPUT, .len = 99 } } }),
		0);
	return callers.answer.u.log.len;
}

START_TEST(a_copied_input_number_names_no_foreign_input)
{
	struct dtss_request upload = { .type = DTSS_REQUEST_LOG_APPEND,
				       .u.log_append.chunk = { .stream = DTSS_LOG_INPUT, .data = "secret", .len = 6 } };
	struct dtss_task_spec spec = spec_in("shared");
	uint64_t numbers[2] = { 5 };
	dtss_task_id own;

	callers_open(_i);
	spec.input = numbers[0];
	own = upload.u.log_append.task = submit_as(&as_alice, &spec);
	ck_assert_int_eq(ask_as(&as_alice, upload), 0);
	numbers[1] = task_unredacted(own)->spec->input;
	for (size_t i = 0; i < 2; i++) {
		spec.input = numbers[i];
		upload.u.log_append.task = submit_as(&as_bob, &spec);
		ck_assert_uint_eq(input_len(&as_bob, upload.u.log_append.task), 0);
		upload.u.log_append.chunk.data = "a longer one";
		upload.u.log_append.chunk.len = 12;
		ck_assert_int_eq(ask_as(&as_bob, upload), 0);
	}
	ck_assert_uint_eq(input_len(&as_alice, own), 6);
}
END_TEST

START_TEST(an_attempt_acts_for_its_owner_until_it_ends)
{
	const struct dtss_task_spec spec = spec_in("a");
	struct dtss_principal attempt = as_alice;
	struct dtss_guest *guest;

	callers_open(_i);
	attempt.task = submit_as(&as_alice, &spec);
	attempt.fence = start_on(&as_wa, attempt.task) + 1;
	assert_problem(ask_submit_as(&attempt, &spec), DTSS_E_DENIED, "token", "has ended");
	attempt.fence--;
	ck_assert_str_eq(task_unredacted(submit_as(&attempt, &spec))->spec->owner, "alice");
	guest = link_as(&attempt);
	ck_assert_int_eq(link_hello(guest, "", 0).result, 0);
	rig_pass(&callers.rig, 600000);
	assert_problem(ask_task_as(&attempt, DTSS_REQUEST_GET, attempt.task), DTSS_E_DENIED, "token", "has ended");
	link_watch(guest, 0);
	ck_assert_int_eq(link_response(guest), DTSS_E_DENIED);
	link_hang_up(guest);
}
END_TEST

START_TEST(a_malformed_principal_is_rejected)
{
	struct dtss_principal bad[] = { as_alice, as_alice, as_alice, as_alice, as_alice };
	struct dtss_guest *guest;

	callers_open(CALLERS_IN_PROCESS);
	bad[0].size = 0;
	bad[1].name = "";
	bad[2].role = DTSS_ROLE_END;
	bad[3].queue_count = DTSS_PRINCIPAL_QUEUES_MAX + 1;
	bad[4].users = NULL;
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		const struct dtss_request request = { .size = sizeof request,
						      .type = DTSS_REQUEST_STATS,
						      .principal = &bad[i] };
		const struct dtss_guest_config config = { .size = sizeof config, .principal = &bad[i] };

		ck_assert_int_eq(dtss_node_request(callers.rig.node, rig_now(&callers.rig), &request), DTSS_E_INVALID);
		ck_assert_int_eq(dtss_guest_open(&guest, callers.rig.node, &config), DTSS_E_INVALID);
	}
}
END_TEST

Suite *suite_unit_access_tasks(void)
{
	Suite *suite = suite_create("unit/access_tasks");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, callers_close);
	tcase_add_loop_test(tcase, the_node_sets_the_owner, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, queues_users_and_owners_match_exactly, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_foreign_task_looks_like_a_missing_one, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, after_names_only_own_tasks, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_repeated_submission_does_not_need_its_removed_dependency, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_result_is_read_by_its_owner_and_its_queue, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_retry_keeps_the_owner_and_needs_the_rights_of_a_submission, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_notification_has_the_owner_queue_and_user_of_its_task, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, keys_and_singletons_apply_within_one_owner, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, the_servers_admins_keep_their_keys_from_before_the_first_token, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, idempotency_keys_apply_within_one_principal, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, only_the_server_and_managers_reach_receipts, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_group_belongs_to_the_owner_of_its_first_task, 0, CALLERS_WAYS);
	tcase_add_test(tcase, a_group_that_is_created_during_a_lookup_is_not_joined);
	tcase_add_loop_test(tcase, a_submitter_cannot_set_reserved_labels, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_bulk_operation_changes_only_own_tasks, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, an_error_does_not_name_a_foreign_dependent, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, responses_are_redacted_by_role, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_copied_input_number_names_no_foreign_input, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, an_attempt_acts_for_its_owner_until_it_ends, 0, CALLERS_WAYS);
	tcase_add_test(tcase, a_malformed_principal_is_rejected);
	tcase_add_loop_test(tcase, a_release_needs_the_current_rights, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, only_the_owner_makes_an_array_create_an_index, 0, CALLERS_WAYS);
	suite_add_tcase(suite, tcase);
	return suite;
}
