/* SPDX-License-Identifier: MIT */
/* Every way of creating a task, against every right that can be withdrawn, and against a task of another owner. */
#include <check.h>
#include <string.h>
#include "codec/request_types.h"
#include "schedule/schedule.h"
#include "support/callers.h"

Suite *suite_unit_access_rights(void);

#define HOUR_MS 3600000
#define R(name) DTSS_REQUEST_##name

/*
 * Each way first prepares, with all rights, the task named "subject", which needs the queue "secret", the user "deploy" and
 * the priority 5. The other tasks need none of those. Then one right is withdrawn, and the way tries to run the subject.
 */
enum right { ALL_RIGHTS, QUEUE, USER, CAP, ROLE, OWNER, RIGHTS };

static const char *const queues[] = { "open", "secret" }, *const users[] = { "deploy" }, *const command[] = { "true" };
static const struct dtss_pair group = { DTSS_LABEL_GROUP, "g" };
static struct dtss_principal caller;
static const struct dtss_principal *owner; /* of the subject */
static struct dtss_task_spec subject, other;
static dtss_task_id target; /* the task that the request names */

static void store_token(const struct dtss_principal *p, const char *its_owner)
{
	static const uint8_t key[DTSS_TOKEN_KEY_LEN] = { 1 };
	const struct dtss_token token = { .size = sizeof token, .principal = p, .hash = { 1 }, .owner = its_owner };
	struct dtss_token_request request = { sizeof request, DTSS_TOKEN_REVOKE, 0, &token, p->name, key, NULL };

	(void)ask_as(NULL, (struct dtss_request){ .type = R(TOKEN), .u.tokens = &request });
	request.op = DTSS_TOKEN_CREATE;
	ck_assert_int_eq(ask_as(NULL, (struct dtss_request){ .type = R(TOKEN), .u.tokens = &request }), 0);
}

static void open_as(int way, const char *name)
{
	callers_open(way);
	caller = (struct dtss_principal){ sizeof caller,    name,           DTSS_ROLE_SUBMITTER, .queues = queues,
					  .queue_count = 2, .users = users, .user_count = 1 };
	owner = &caller;
	store_token(&caller, NULL);
	other = spec_in("open");
	subject = (struct dtss_task_spec){ sizeof subject, .name = "subject", .queue = "secret", .user = "deploy",
					   .priority = 5,  .argv = command,   .argc = 1 };
}

static void withdraw(enum right right)
{
	struct dtss_queue_settings cap = { .size = sizeof cap, .queue = "secret", .fields = DTSS_SHARE_POLICY };

	cap.policy.set = 1 << DTSS_QUEUE_MAX_PRIORITY;
	cap.policy.values[DTSS_QUEUE_MAX_PRIORITY] = right == CAP ? 4 : 5;
	ck_assert_int_eq(ask_as(NULL, (struct dtss_request){ .type = R(QUEUE_SET), .u.queue_settings = &cap }), 0);
	caller.queue_count -= right == QUEUE;
	caller.user_count -= right == USER || right == ROLE;
	caller.role = right == ROLE ? DTSS_ROLE_READER : caller.role;
	if (strcmp(caller.name, DTSS_TOKEN_OUTBOX) != 0 || right != ROLE) /* That name cannot have another role. */
		store_token(&caller, NULL);
}

/* The caller becomes the token "mate", with the rights that a server gets for it. Returns 0 if it is suspended. */
static int act_for_owner(void)
{
	struct dtss_tokens all = { .size = sizeof all };

	ck_assert_int_eq(dtss_node_tokens(callers.rig.node, &all), 0);
	caller = *all.tokens[1]->principal;
	caller.actor = caller.name;
	caller.name = all.tokens[1]->owner;
	ck_assert_str_eq(caller.actor, "mate");
	return !(all.tokens[1]->flags & DTSS_TOKEN_SUSPENDED);
}

/* ---- preparations ---- */

static void cancel(dtss_task_id id)
{
	ck_assert_int_eq(ask_task_as(NULL, R(CANCEL), id), 0);
	rig_pass(&callers.rig, 10);
}

static dtss_task_id submit_after(const struct dtss_principal *p, struct dtss_task_spec spec, dtss_task_id id,
				 uint8_t when)
{
	spec.after = &(struct dtss_after){ .task = id };
	spec.after_when = &when;
	spec.after_count = 1;
	return submit_as(p, &spec);
}

static struct dtss_task_spec in_group(struct dtss_task_spec spec)
{
	spec.labels = &group;
	spec.label_count = 1;
	return spec;
}

static void submit_run(const struct dtss_principal *p, struct dtss_task_spec spec)
{
	const struct dtss_workflow workflow = { .size = sizeof workflow, .name = "flow" };

	spec = in_group(spec);
	ck_assert_int_eq(
		ask_as(p, (struct dtss_request){ .type = R(SUBMIT), .u.submit = { &spec, 1 }, .workflow = &workflow }),
		0);
	target = callers.answer.u.submit.ids[0];
}

static void unsent(void)
{
	subject.owner = owner->name;
}

static int ask_row(const char *key, const struct dtss_task_spec *spec)
{
	const struct dtss_once receipt = { .size = sizeof receipt, .key = key, .client = "outbox", .part = UINT64_MAX };

	return ask_as(&caller, (struct dtss_request){ .type = R(SUBMIT), .u.submit = { spec, 1 }, .once = &receipt });
}

/* The first row of an outbox creates its receipt. */
static void earlier_row(void)
{
	ck_assert_int_eq(ask_row("1", &other), 0);
	unsent();
}

static void finished(void)
{
	cancel(target = submit_as(owner, &subject));
}

static void dependent(void)
{
	target = submit_as(&caller, &other);
	(void)submit_after(owner, subject, target, DTSS_AFTER_OK);
	cancel(target);
}

static void indirect_dependent(void)
{
	target = submit_as(&caller, &other);
	(void)submit_after(owner, subject, submit_after(&caller, other, target, DTSS_AFTER_OK), DTSS_AFTER_OK);
	cancel(target);
}

static void dependent_of_skipped(void)
{
	indirect_dependent();
	target.v++;
}

static void dependent_after_restart(void)
{
	dependent();
	callers_restart();
}

static dtss_task_id submit_array(void)
{
	struct dtss_task_spec array = other;

	array.array = "0";
	target = submit_as(&caller, &array);
	rig_pass(&callers.rig, 10);
	return (dtss_task_id){ DTSS_ARRAY_TASK(target.v, 0) };
}

static void dependent_of_index(void)
{
	const dtss_task_id index = submit_array();

	(void)submit_after(owner, subject, index, DTSS_AFTER_OK);
	cancel(index);
}

static void dependent_of_array(void)
{
	const dtss_task_id index = submit_array();

	(void)submit_after(owner, subject, target, DTSS_AFTER_OK);
	cancel(target = index);
}

static void following_index(void)
{
	const dtss_task_id index = submit_array();

	subject.array = "0";
	(void)submit_after(owner, subject, target, DTSS_AFTER_EACH);
	cancel(target = index);
}

/* The subject is the final task of the group of that task. */
static void finish_group(dtss_task_id first)
{
	struct dtss_task_spec final = in_group(subject);
	dtss_task_id id;

	final.after_group = group.value;
	final.allow |= DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED);
	id = submit_as(owner, &final);
	ck_assert_int_eq(ask_as(NULL, (struct dtss_request){ .type = R(GROUP), .u.group = { group.value, 1 } }), 0);
	cancel(first);
	cancel(id);
}

static void final_task(void)
{
	const struct dtss_task_spec first = in_group(other);

	finish_group(target = submit_as(&caller, &first));
}

static void final_of_dependent(void)
{
	target = submit_as(&caller, &other);
	(void)submit_after(&caller, in_group(other), target, DTSS_AFTER_OK);
	finish_group(target);
}

static void finished_run(void)
{
	submit_run(owner, subject);
	cancel(target);
}

static void added_to_run(void)
{
	const struct dtss_task_spec added = in_group(subject);

	submit_run(&caller, other);
	cancel(submit_as(owner, &added));
	cancel(target);
}

static void dependent_of_run(void)
{
	submit_run(&caller, other);
	(void)submit_after(owner, subject, target, DTSS_AFTER_OK);
	cancel(target);
}

static void put(struct dtss_schedule def)
{
	def.size = sizeof def;
	def.name = "s";
	def.task = &subject;
	def.overlap = DTSS_OVERLAP_ALLOW;
	ck_assert_int_eq(ask_schedule_as(owner,
					 (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }),
			 0);
}

static void hourly_task(void)
{
	put((struct dtss_schedule){ .when = "@every 1h" });
}

static void hourly_workflow(void)
{
	put((struct dtss_schedule){ .when = "@every 1h", .task_count = 1 });
}

static void on_signal(void)
{
	put((struct dtss_schedule){ .signal = "go" });
}

static void on_file(void)
{
	put((struct dtss_schedule){ .signal = "file:w:/in/*" });
}

static int operate(const struct dtss_principal *p, uint32_t what, const char *name, int64_t slot_ns)
{
	return ask_schedule_as(p, (struct dtss_schedule_request){ .what = what,
								  .name = name,
								  .slot_ns = slot_ns,
								  .payload = what == DTSS_SCHEDULE_FILE ? "/in/x" :
													  NULL });
}

static void scheduled_run(void)
{
	hourly_workflow();
	ck_assert_int_eq(operate(owner, DTSS_SCHEDULE_FIRE, "s", 0), 0);
	cancel(task_newest());
}

static void notifying(void)
{
	subject.notify_run = "true";
	target = submit_as(owner, &subject);
}

/* ---- actions ---- */

static int submit(void)
{
	return ask_submit_as(&caller, &subject);
}

static int submit_workflow(void)
{
	const struct dtss_workflow workflow = { .size = sizeof workflow, .name = "flow" };
	const struct dtss_task_spec specs[] = { in_group(other), in_group(subject) };

	return ask_as(&caller,
		      (struct dtss_request){ .type = R(SUBMIT), .u.submit = { specs, 2 }, .workflow = &workflow });
}

static int submit_row(void)
{
	return ask_row("2", &subject);
}

static int retry(void)
{
	return ask_task_as(&caller, R(RETRY), target);
}

static int mark(void)
{
	return ask_as(&caller, (struct dtss_request){ .type = R(RETRY), .u.task = target, .mark = "done by hand" });
}

static int retry_all(void)
{
	const struct dtss_task_query query = { .size = sizeof query,
					       .states = 1U << DTSS_TASK_CANCELLED,
					       .queue = strcmp(task_unredacted(target)->spec->queue, "open") == 0 ?
								"open" :
								NULL };
	const struct dtss_many many = { .size = sizeof many, .verb = R(RETRY), .query = &query };

	return ask_as(&caller, (struct dtss_request){ .type = R(MANY), .u.many = &many });
}

static int ask_rerun(const struct dtss_principal *p, const char *name, uint32_t flags)
{
	const struct dtss_run_request runs = {
		.size = sizeof runs, .op = DTSS_RUNS_RERUN, .name = name, .flags = flags
	};

	return ask_as(p, (struct dtss_request){ .type = R(RUNS), .u.runs = &runs });
}

static int rerun(void)
{
	return ask_rerun(&caller, group.value, 0);
}

static int rerun_latest(void)
{
	return ask_rerun(&caller, "s@1", DTSS_RERUN_LATEST);
}

static int fire(void)
{
	return operate(&caller, DTSS_SCHEDULE_FIRE, "s", 0);
}

static int backfill(void)
{
	return operate(&caller, DTSS_SCHEDULE_FIRE, "s",
		       (rig_now(&callers.rig).wall_ns / 1000000000 - 7200) * 1000000000);
}

static int forced_backfill(void)
{
	return operate(&caller, DTSS_SCHEDULE_FIRE_FORCED, "s",
		       (rig_now(&callers.rig).wall_ns / 1000000000 - 7200) * 1000000000);
}

static int own_signal(void)
{
	return operate(&caller, DTSS_SCHEDULE_SIGNAL, "go", 0);
}

static int broadcast(void)
{
	return operate(&as_admin, DTSS_SCHEDULE_SIGNAL, "go", 0);
}

static int file(void)
{
	const struct dtss_principal worker = { .size = sizeof worker, .name = "w", .role = DTSS_ROLE_WORKER };

	return operate(&worker, DTSS_SCHEDULE_FILE, "s", 0);
}

static int tick(void)
{
	callers.rig.wall_ns += HOUR_MS * INT64_C(1000000);
	rig_pass(&callers.rig, 6000);
	return 0;
}

static int end_task(void)
{
	cancel(target);
	return 0;
}

/* ---- the matrix ---- */

/*
 * The outcome with all rights; without the queue, the user, the cap and the role; and if an operator owns the subject:
 *
 *      Y  the subject runs                     D  denied     C  refused because of the cap     N  not found
 *      S  its schedule records a refused run   L  a cancelled task has the reason in a label   -  it is not selected
 *
 * Where no caller names the subject, it has the rights of its own owner. A notification gives up its priority for a cap.
 */
#define S(name) R(SCHEDULE), DTSS_SCHEDULE_##name
static const struct way {
	uint32_t type, operation;
	void (*prepare)(void);
	int (*act)(void);
	const char *outcomes;
} ways[] = {
	/* clang-format off */
	{ R(SUBMIT), 0,             unsent,                  submit,          "YDDCDD" },
	{ R(SUBMIT), 0,             unsent,                  submit_workflow, "YDDCDD" },
	{ R(SUBMIT), 0,             earlier_row,             submit_row,      "YDDCDD" },
	{ R(RETRY), 0,              finished,                retry,           "YDDCDN" },
	{ R(RETRY), 0,              finished_run,            retry,           "YDDCDN" },
	{ R(RETRY), 0,              dependent,               retry,           "YDDCDD" },
	{ R(RETRY), 0,              indirect_dependent,      retry,           "YDDCDD" },
	{ R(RETRY), 0,              dependent_after_restart, retry,           "YDDCDD" },
	{ R(RETRY), 0,              dependent_of_index,      retry,           "YDDCDD" },
	{ R(RETRY), 0,              dependent_of_array,      retry,           "YDDCDD" },
	{ R(RETRY), 0,              following_index,         retry,           "YDDCDD" },
	{ R(RETRY), 0,              final_task,              retry,           "YDDCDD" },
	{ R(RETRY), 0,              final_of_dependent,      retry,           "YDDCDD" },
	{ R(RETRY), 0,              dependent,               mark,            "YDDCDD" },
	{ R(RETRY), 0,              dependent_of_skipped,    mark,            "YDDCDD" },
	{ R(RETRY), 0,              final_task,              mark,            "YDDCDD" },
	{ R(MANY), 0,               finished,                retry_all,       "YDDCD-" },
	{ R(MANY), 0,               indirect_dependent,      retry_all,       "YDDCDD" },
	{ R(MANY), 0,               final_task,              retry_all,       "YDDCDD" },
	{ R(RUNS), DTSS_RUNS_RERUN, finished_run,            rerun,           "YDDCDN" },
	{ R(RUNS), DTSS_RUNS_RERUN, added_to_run,            rerun,           "YDDCDD" },
	{ R(RUNS), DTSS_RUNS_RERUN, dependent_of_run,        rerun,           "YDDCDD" },
	{ R(RUNS), DTSS_RUNS_RERUN, scheduled_run,           rerun_latest,    "YDDCDN" },
	{ S(FIRE),                  hourly_task,             fire,            "YDDCDN" },
	{ S(FIRE),                  hourly_workflow,         fire,            "YDDCDN" },
	{ S(FIRE),                  hourly_task,             backfill,        "YDDCDN" },
	{ S(FIRE),                  hourly_workflow,         backfill,        "YDDCDN" },
	{ S(FIRE_FORCED),           hourly_task,             forced_backfill, "YDDCDN" },
	{ S(FIRE_FORCED),           hourly_workflow,         forced_backfill, "YDDCDN" },
	{ S(SIGNAL),                on_signal,               own_signal,      "YDDSD-" },
	{ S(SIGNAL),                on_signal,               broadcast,       "YSSSSY" },
	{ S(FILE),                  on_file,                 file,            "YDDCDY" },
	{ S(PUT),                   hourly_task,             tick,            "YSSSSY" },
	{ S(PUT),                   hourly_workflow,         tick,            "YSSSSY" },
	{ R(CANCEL), 0,             notifying,               end_task,        "YLLYLY" },
	/* clang-format on */
};
#define WAYS (int)(sizeof ways / sizeof ways[0])

static uint64_t last_event(void)
{
	struct dtss_stats stats = { .size = sizeof stats };

	rig_pass(&callers.rig, 10);
	dtss_sched_stats(dtss_node_sched(callers.rig.node), &stats);
	return stats.seq;
}

/* Returns the first task in the subject's queue that is newer than that ID, or NULL. */
static const struct dtss_task_view *created_since(dtss_task_id id)
{
	const struct dtss_task_query query = { .size = sizeof query, .limit = 1, .after = id.v, .queue = "secret" };

	ck_assert_int_eq(ask_as(NULL, (struct dtss_request){ .type = R(FIND), .u.find = &query }), 0);
	return callers.answer.u.list.count > 0 ? callers.answer.u.list.tasks[0] : NULL;
}

static int outcome_of(int result, dtss_task_id newest)
{
	const struct dtss_task_view *task = created_since(newest);
	const char *reason = task != NULL ? slot_label(task->spec, "dtss:refused") : NULL;

	if (reason != NULL && task->state == DTSS_TASK_CANCELLED && strstr(reason, caller.name) != NULL)
		return 'L';
	if (task != NULL)
		return result == 0 && !dtss_task_state_terminal(task->state) ? 'Y' : '?';
	if (result != 0)
		return result == DTSS_E_DENIED    ? 'D' :
		       result == DTSS_E_INVALID   ? 'C' :
		       result == DTSS_E_NOT_FOUND ? 'N' :
						    '?';
	return operate(NULL, DTSS_SCHEDULE_GET, "s", 0) == 0 &&
			       callers.answer.u.schedules.views->skipped_for == DTSS_SLOT_REFUSED ?
		       'S' :
		       '-';
}

static void try_way(int row, enum right right, int connection, int as_mate)
{
	static const char *const reasons[RIGHTS] = {
		"", "queue \"secret\"", "user \"deploy\"", "cap", "role", "owner"
	};
	const struct way *way = &ways[row];
	const char expected = way->outcomes[right];
	dtss_task_id newest;
	uint64_t before;
	int result, says_why, outcome;

	open_as(connection, way->act == submit_row ? DTSS_TOKEN_OUTBOX : "ann");
	owner = right == OWNER ? &as_operator : owner;
	way->prepare();
	if (as_mate)
		store_token(&(struct dtss_principal){ sizeof caller, "mate", .role = DTSS_ROLE_SUBMITTER },
			    caller.name);
	withdraw(right);
	if (as_mate && !act_for_owner()) {
		ck_assert_int_eq(right, ROLE);
		callers_close();
		return;
	}
	newest = task_newest();
	before = last_event();
	result = way->act();
	says_why = result < 0 && callers.answer.problem.expected != NULL &&
		   strstr(callers.answer.problem.expected, reasons[right]) != NULL;
	ck_assert_msg(last_event() == before || result == 0, "row %d, right %d: the refused request left a trace", row,
		      right);
	outcome = outcome_of(result, newest);
	ck_assert_msg(outcome == expected, "row %d, right %d: %c instead of %c (result %d)", row, right, outcome,
		      expected, result);
	ck_assert_msg(says_why || (expected != 'D' && expected != 'C'), "row %d, right %d: no reason", row, right);
	callers_close();
}

START_TEST(each_way_needs_each_right)
{
	for (int right = 0; right < RIGHTS; right++)
		try_way(_i / CALLERS_WAYS, (enum right)right, _i % CALLERS_WAYS, 0);
}
END_TEST

/* The owner prepares the subject and loses the right. Then another token acts for it. An outbox cannot have one. */
START_TEST(each_way_needs_each_right_of_the_owner)
{
	for (int right = 0; right < RIGHTS && ways[_i].act != submit_row; right++)
		try_way(_i, (enum right)right, right % CALLERS_WAYS, 1);
}
END_TEST

/*
 * The requests that may change something, but create no task. Those that finish a task or define a schedule reach only the
 * notifications and timed runs above. Anything else that is new must get a row in the matrix.
 */
static const uint32_t harmless[][2] = {
	{ R(PRIORITY) },
	{ R(TIMEOUT) },
	{ R(PROMOTE) },
	{ R(HOLD) },
	{ R(RELEASE) },
	{ R(REMOVE) },
	{ R(LOG_APPEND) },
	{ R(WAIT) },
	{ R(SEND) },
	{ R(HEARTBEAT) },
	{ R(DESCRIBE_WORKER) },
	{ R(PLACE) },
	{ R(DRAIN) },
	{ R(CORDON) },
	{ R(UNCORDON) },
	{ R(FORGET) },
	{ R(GROUP) },
	{ R(QUEUE_SET) },
	{ R(LIMIT_SET) },
	{ R(TOKEN) },
	{ R(CELLS) },
	{ S(ADD) },
	{ S(CHECK) },
	{ S(REMOVE) },
	{ S(PAUSE) },
	{ S(RESUME) },
	{ S(GET) },
	{ S(LIST) },
	{ R(RUNS), DTSS_RUNS_LIST },
	{ R(RUNS), DTSS_RUNS_GET },
	{ R(RUNS), DTSS_RUNS_STOP_BACKFILL },
	{ R(RUNS), DTSS_RUNS_DEFINITION },
};

/* Returns 1 if the node has this operation for the type. A type without operations has only 0. */
static int has_operation(uint32_t type, uint32_t operation)
{
	const struct dtss_run_request runs = { .size = sizeof runs, .op = operation };

	if (type == R(SCHEDULE)) {
		hourly_task();
		return operate(NULL, operation, "s", 0) != DTSS_E_INVALID ||
		       strcmp(callers.answer.problem.field, "what") != 0;
	}
	if (type == R(RUNS))
		return ask_as(NULL, (struct dtss_request){ .type = type, .u.runs = &runs }) != DTSS_E_INVALID ||
		       strcmp(callers.answer.problem.field, "op") != 0;
	return operation == 0;
}

START_TEST(every_request_that_can_create_a_task_is_in_the_matrix)
{
#define X(name, flags, encoding, access, audit, route, handler) { R(name), #name },
	static const struct {
		uint32_t type;
		const char *name;
	} all[] = { REQUEST_TYPES(X) };
#undef X

	open_as(CALLERS_IN_PROCESS, "ann");
	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
		for (uint32_t operation = 0; operation < 32 && !request_is(all[i].type, REQUEST_READS); operation++) {
			int is_listed = 0;

			for (int row = 0; row < WAYS; row++)
				is_listed |= ways[row].type == all[i].type && ways[row].operation == operation;
			for (size_t row = 0; row < sizeof harmless / sizeof harmless[0]; row++)
				is_listed |= harmless[row][0] == all[i].type && harmless[row][1] == operation;
			ck_assert_msg(is_listed == has_operation(all[i].type, operation),
				      "add operation %u of %s to ways[], or to harmless[] if it creates no task",
				      operation, all[i].name);
		}
	}
	callers_close();
}
END_TEST

/* ---- the limits of a refusal ---- */

START_TEST(a_refusal_names_only_a_task_of_the_caller)
{
	open_as(CALLERS_IN_PROCESS, "ann");
	owner = _i ? &as_operator : owner;
	dependent();
	withdraw(QUEUE);
	assert_problem(retry(), DTSS_E_DENIED, _i ? "owner" : "queue",
		       _i ? "another owner" : "task 2 would run again too");
	ck_assert(!_i || strpbrk(callers.answer.problem.expected, "0123456789") == NULL);
	ck_assert_int_eq(ask_task_as(&as_operator, R(RETRY), target), 0);
	(void)last_event();
	ck_assert_int_eq(outcome_of(0, (dtss_task_id){ 2 }), 'Y');
	callers_close();
}
END_TEST

START_TEST(a_task_that_does_not_follow_is_no_obstacle)
{
	open_as(CALLERS_IN_PROCESS, "ann");
	dependent();
	(void)submit_after(&caller, other, target, DTSS_AFTER_OK);
	cancel(submit_as(&caller, &other));
	withdraw(QUEUE);
	for (target.v = 3; target.v <= 4; target.v++) /* the subject's sibling, and an unrelated task */
		ck_assert_int_eq(mark(), 0);
	(void)last_event();
	ck_assert_ptr_null(created_since((dtss_task_id){ 2 }));
	callers_close();
}
END_TEST

START_TEST(the_parameters_of_a_run_do_not_reach_a_task_of_another_owner)
{
	struct dtss_parameter parameter = { "MODE", "safe", 0 };
	const struct dtss_pair variable = { "MODE", "safe" };
	struct dtss_workflow workflow = {
		.size = sizeof workflow, .name = "flow", .parameters = &parameter, .parameter_count = 1
	};
	struct dtss_run_request runs = { .size = sizeof runs, .op = DTSS_RUNS_RERUN, .name = group.value };
	const struct dtss_request set = { .type = R(RUNS), .u.runs = &runs, .workflow = &workflow };

	open_as(CALLERS_IN_PROCESS, "ann");
	subject.env = other.env = &variable;
	subject.env_count = other.env_count = 1;
	other = in_group(other);
	subject = in_group(subject);
	ck_assert_int_eq(
		ask_as(&caller,
		       (struct dtss_request){ .type = R(SUBMIT), .u.submit = { &other, 1 }, .workflow = &workflow }),
		0);
	cancel(submit_as(&as_operator, &subject));
	cancel((dtss_task_id){ 1 });
	parameter.value = "harmful";
	workflow.name = NULL;
	assert_problem(ask_as(&caller, set), DTSS_E_DENIED, "owner", "another owner");
	runs.task = other.name;
	ck_assert_int_eq(ask_as(&caller, set), 0);
	cancel((dtss_task_id){ 3 });
	ck_assert_int_eq(ask_rerun(&as_operator, group.value, 0), 0);
	ck_assert_str_eq(task_unredacted((dtss_task_id){ 4 })->spec->env->value, "harmful");
	ck_assert_str_eq(created_since((dtss_task_id){ 2 })->spec->env->value, "safe");
	callers_close();
}
END_TEST

Suite *suite_unit_access_rights(void)
{
	Suite *suite = suite_create("unit/access_rights");
	TCase *matrix = tcase_create("matrix"), *refusals = tcase_create("refusals");

	tcase_set_timeout(matrix, 60);
	tcase_add_loop_test(matrix, each_way_needs_each_right, 0, WAYS * CALLERS_WAYS);
	tcase_add_loop_test(matrix, each_way_needs_each_right_of_the_owner, 0, WAYS);
	tcase_add_test(matrix, every_request_that_can_create_a_task_is_in_the_matrix);
	tcase_add_loop_test(refusals, a_refusal_names_only_a_task_of_the_caller, 0, 2);
	tcase_add_test(refusals, a_task_that_does_not_follow_is_no_obstacle);
	tcase_add_test(refusals, the_parameters_of_a_run_do_not_reach_a_task_of_another_owner);
	suite_add_tcase(suite, matrix);
	suite_add_tcase(suite, refusals);
	return suite;
}
