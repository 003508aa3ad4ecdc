/* SPDX-License-Identifier: MIT */
/* Every request type and link frame, with every role, on the caller's own object and on a foreign one, both ways. */
#include <check.h>
#include <string.h>
#include "support/callers.h"

Suite *suite_unit_access_matrix(void);

/* The objects of one side. Its submitter, its worker, its group and its schedule all have its name. */
struct side {
	const char *name, *queue, *trigger, *boot, *run;
	dtss_task_id running, ready, delayed, held, finished;
	uint64_t fence;
};
static struct side sides[] = {
	{ .name = "me", .queue = "a", .trigger = "file:me:/in/*", .boot = "boot:me", .run = "mine" },
	{ .name = "you", .queue = "b", .trigger = "file:you:/in/*", .boot = "boot:you", .run = "yours" }
};

enum frame { WATCH = 100, AGENT_HEARTBEAT, PROGRAM_HEARTBEAT, RESUME };

/*
 * Each column has the outcome for the caller's own object and for a foreign one:
 *
 *      Y done or shown    D denied    N not found    F fenced    C name in use    - succeeds without the object
 *
 * The columns: admin, operator, submitter, reader, worker, no role, a submitter's attempt, an admin's attempt.
 */
#define COLUMNS 8
enum { SUBMITTER_COLUMN = 2, READER_COLUMN = 3, ACTS_FOR_OWNER = COLUMNS /* added to one of those */ };
#define R(name) DTSS_REQUEST_##name
#define S(name) DTSS_REQUEST_SCHEDULE, DTSS_SCHEDULE_##name
static const struct row {
	uint32_t type, variant;
	const char *outcomes;
} rows[] = {
	/* clang-format off */
	{ R(SUBMIT), 0,                   "YY YY YD DD DD DD YD YY" },
	{ R(CHECK), 0,                    "YY YY YY YY YY DD YY YY" },
	{ R(CANCEL), 0,                   "YY YY YN DD DD DD YN YY" },
	{ R(RETRY), 0,                    "YY YY YN DD DD DD YN YY" },
	{ R(PRIORITY), 0,                 "YY YY YN DD DD DD YN YY" },
	{ R(TIMEOUT), 0,                  "YY YY YN DD DD DD YN YY" },
	{ R(PROMOTE), 0,                  "YY YY YN DD DD DD YN YY" },
	{ R(HOLD), 0,                     "YY YY YN DD DD DD YN YY" },
	{ R(RELEASE), 0,                  "YY YY YN DD DD DD YN YY" },
	{ R(REMOVE), 0,                   "YY YY YN DD DD DD YN YY" },
	{ R(MANY), 0,                     "YY YY Y- DD DD DD Y- YY" },
	{ R(GET), 0,                      "YY YY YN YN YN DD YN YY" },
	{ R(GET), 1 /* finished */,       "YY YY YN YN NN DD YN YY" },
	{ R(EXPLAIN), 0,                  "YY YY YN YN YN DD YN YY" },
	{ R(EXPLAIN), 1 /* finished */,   "YY YY YN YN NN DD YN YY" },
	{ R(WAIT_CHECK), 0,               "YY YY YN YN YN DD YN YY" },
	{ R(ETA), 0,                      "YY YY YN YN DD DD YN YY" },
	{ R(WHAT_IF), 0,                  "YY YY DD DD DD DD DD YY" },
	{ R(LIST), 0,                     "YY YY Y- Y- Y- DD Y- YY" },
	{ R(FIND), 0,                     "YY YY Y- Y- DD DD Y- YY" },
	{ R(EVENTS), 0,                   "YY YY Y- Y- Y- DD Y- YY" },
	{ R(LOG_READ), DTSS_LOG_STDOUT,   "YY YY YN DN YN DD YN YY" },
	{ R(LOG_READ), DTSS_LOG_STDERR,   "YY YY YN DN YN DD YN YY" },
	{ R(LOG_READ), DTSS_LOG_STEPS,    "YY YY YN YN YN DD YN YY" },
	{ R(LOG_READ), DTSS_LOG_INPUT,    "YY YY YN DD YN DD YN YY" },
	{ R(LOG_APPEND), DTSS_LOG_STDOUT, "YY DD DD DD YF DD YD YD" },
	{ R(LOG_APPEND), DTSS_LOG_VALUES, "YY DD DD DD YF DD YD YD" },
	{ R(LOG_APPEND), DTSS_LOG_RESULT, "YY DD DD DD YF DD YD YD" },
	{ R(LOG_APPEND), DTSS_LOG_INPUT,  "YY YY YF DD DD DD YF YY" },
	{ R(VALUES), 0,                   "YY YY YN DN YN DD YN YY" },
	{ R(VALUES), 1 /* finished */,    "YY YY YN DN NN DD YN YY" },
	{ R(WAIT), 0,                     "YY DD DD DD YF DD YD YD" },
	{ R(SEND), 0,                     "YY YY YN DD DD DD YN YY" },
	{ R(MAILBOX), 0,                  "YY YY YN YN YN DD YN YY" },
	{ R(MAILBOX), 1 /* finished */,   "YY YY YN YN NN DD YN YY" },
	{ R(HEARTBEAT), 0,                "YY DD DD DD YD DD DD DD" },
	{ R(DESCRIBE_WORKER), 0,          "YY DD DD DD YD DD DD DD" },
	{ R(PLACE), 0,                    "YY YY DD DD DD DD DD YY" },
	{ R(DRAIN), 0,                    "YY YY DD DD DD DD DD YY" },
	{ R(CORDON), 0,                   "YY YY DD DD DD DD DD YY" },
	{ R(UNCORDON), 0,                 "YY YY DD DD DD DD DD YY" },
	{ R(FORGET), 0,                   "YY YY DD DD DD DD DD YY" },
	{ R(WORKERS), 0,                  "YY YY Y- Y- Y- DD Y- YY" },
	{ R(STATS), 0,                    "YY YY Y- Y- DD DD Y- YY" },
	{ R(GROUP), 0,                    "YY YY YN YN DD DD YN YY" },
	{ R(GROUP), 1 /* close */,        "YY YY YN DD DD DD YN YY" },
	{ R(GROUPS), 0,                   "YY YY Y- Y- DD DD Y- YY" },
	{ R(RECENT_GROUPS), 0,            "YY YY Y- Y- DD DD Y- YY" },
	{ R(QUEUES), 0,                   "YY YY Y- Y- DD DD Y- YY" },
	{ R(QUEUE_SET), 0,                "YY YY DD DD DD DD DD YY" },
	{ R(LIMIT_SET), 0,                "YY YY DD DD DD DD DD YY" },
	{ R(LIMITS), 0,                   "YY YY Y- Y- DD DD Y- YY" },
	{ R(LIMITS), 1 /* by owner */,    "YY YY YD YD DD DD YD YY" },
	{ R(CELLS), 0,                    "YY YY DD DD DD DD DD YY" },
	{ R(CELLS), 1 /* sync */,         "NN DD DD DD DD DD DD DD" }, /* There is no map. */
	{ S(PUT),                         "YY YY YC DD YD DD YC YY" }, /* A worker may repeat the stored definition. */
	{ S(ADD),                         "YY YY YD DD DD DD YD YY" },
	{ S(CHECK),                       "YY YY YC DD DD DD YC YY" },
	{ S(REMOVE),                      "YY YY YN DD DD DD YN YY" },
	{ S(PAUSE),                       "YY YY YN DD DD DD YN YY" },
	{ S(RESUME),                      "YY YY YN DD DD DD YN YY" },
	{ S(FIRE),                        "YY YY YN DD DD DD YN YY" },
	{ S(FIRE_FORCED),                 "YY YY YN DD DD DD YN YY" },
	{ S(FILE),                        "YY YY YN DD YN DD YN YY" },
	{ S(GET),                         "YY YY YN YN DD DD YN YY" },
	{ S(LIST),                        "YY YY Y- Y- Y- DD Y- YY" },
	{ S(SIGNAL),                      "YY YY Y- DD YD DD Y- YY" },
	{ R(RUNS), DTSS_RUNS_LIST,        "YY YY Y- Y- DD DD Y- YY" },
	{ R(RUNS), DTSS_RUNS_GET,         "YY YY YN YN DD DD YN YY" },
	{ R(RUNS), DTSS_RUNS_RERUN,       "YY YY YN DD DD DD YN YY" },
	{ R(RUNS), DTSS_RUNS_STOP_BACKFILL, "YY YY YN DD DD DD YN YY" },
	{ R(RUNS), DTSS_RUNS_DEFINITION,  "YY YY YN YN DD DD YN YY" },
	{ R(TOKEN), 0,                    "YY DD DD DD DD DD DD DD" },
	{ R(USAGE), 0,                    "YY YY Y- Y- DD DD Y- YY" },
	{ R(AUDIT), 0,                    "YY YY DD DD DD DD DD YY" },
	{ WATCH, 0,                       "YY YY Y- Y- Y- DD Y- YY" },
	{ AGENT_HEARTBEAT, 0,             "YY DD DD DD YD DD DD DD" },
	{ PROGRAM_HEARTBEAT, 0,           "YY DD DD DD Y- DD DD DD" },
	{ RESUME, 0,                      "YY YD YD YD YD DD YD YD" },
	/* clang-format on */
};
#define ROWS (int)(sizeof rows / sizeof rows[0])

static struct dtss_principal principal_of(const struct side *side, uint32_t role)
{
	return (struct dtss_principal){ .size = sizeof(struct dtss_principal),
					.name = side->name,
					.role = role,
					.queues = &side->queue,
					.queue_count = 1 };
}

static int put_schedule(const struct dtss_principal *p, const struct side *side, uint32_t what, const char *name)
{
	const struct dtss_task_spec task = spec_in(side->queue);
	const struct dtss_schedule def = {
		.size = sizeof def, .name = name, .signal = side->trigger, .overlap = DTSS_OVERLAP_ALLOW, .task = &task
	};

	return ask_schedule_as(p, (struct dtss_schedule_request){ .what = what, .schedule = &def });
}

static void build(struct side *side)
{
	const struct dtss_principal owner = principal_of(side, DTSS_ROLE_SUBMITTER),
				    worker = principal_of(side, DTSS_ROLE_WORKER);
	const struct dtss_pair group = { DTSS_LABEL_GROUP, side->name };
	const struct dtss_resource limit = { side->name, 1 };
	struct dtss_task_spec spec = spec_in(side->queue);

	spec.input = 7;
	side->finished = finished_as(&owner, &spec);
	side->running = submit_as(&owner, &spec);
	side->fence = start_on(&worker, side->running);
	side->ready = submit_as(&owner, &spec);
	spec.delay_ms = 3600000;
	side->delayed = submit_as(&owner, &spec);
	spec.delay_ms = 0;
	spec.flags = DTSS_SPEC_HELD;
	spec.awaits = side->boot;
	spec.labels = &group;
	spec.label_count = spec.concurrency_count = 1;
	spec.concurrency = &limit;
	side->held = submit_as(&owner, &spec);
	ck_assert_int_eq(put_schedule(&owner, side, DTSS_SCHEDULE_ADD, side->name), 0);
}

static void build_finished_run(const struct side *side)
{
	const struct dtss_principal owner = principal_of(side, DTSS_ROLE_SUBMITTER);
	const struct dtss_workflow workflow = { .size = sizeof workflow, .name = side->name };
	const struct dtss_pair group = { DTSS_LABEL_GROUP, side->run };
	struct dtss_task_spec spec = spec_in(side->queue);
	const struct dtss_request request = { .type = R(SUBMIT), .u.submit = { &spec, 1 }, .workflow = &workflow };

	spec.labels = &group;
	spec.label_count = 1;
	ck_assert_int_eq(ask_as(&owner, request), 0);
	ck_assert_int_eq(ask_task_as(&owner, R(CANCEL), callers.answer.u.submit.ids[0]), 0);
}

static int ask_runs(const struct dtss_principal *p, const struct side *side, uint32_t op)
{
	struct dtss_run_request runs = { .size = sizeof runs, .op = op };

	if (op == DTSS_RUNS_LIST)
		runs.limit = 100;
	else if (op == DTSS_RUNS_GET || op == DTSS_RUNS_RERUN)
		runs.name = side->run;
	else
		runs.schedule = side->name;
	return ask_as(p, (struct dtss_request){ .type = R(RUNS), .u.runs = &runs });
}

static int ask_schedule(const struct dtss_principal *p, const struct side *side, uint32_t what)
{
	struct dtss_schedule_request request = { .what = what, .name = side->name };

	if (what == DTSS_SCHEDULE_PUT || what == DTSS_SCHEDULE_ADD || what == DTSS_SCHEDULE_CHECK)
		return put_schedule(p, side, what, what != DTSS_SCHEDULE_ADD ? side->name : "new");
	if (what == DTSS_SCHEDULE_LIST || what == DTSS_SCHEDULE_SIGNAL)
		request.name = what == DTSS_SCHEDULE_SIGNAL ? side->boot : NULL;
	request.payload = what == DTSS_SCHEDULE_FILE ? "/in/x" : NULL;
	return ask_schedule_as(p, request);
}

static dtss_task_id target(const struct side *side, const struct row *row)
{
	if (row->type == R(RETRY) || row->type == R(REMOVE) || row->variant == 1)
		return side->finished;
	if (row->type == R(GET) || row->type == R(EXPLAIN) || row->type == R(MAILBOX))
		return side->running;
	if (row->type == R(PROMOTE))
		return side->delayed;
	return row->type == R(RELEASE) ? side->held : side->ready;
}

static int ask_values(const struct dtss_principal *p, const struct side *side, const struct row *row)
{
	const struct dtss_values_read values = { sizeof values, .task = row->variant ? side->finished : side->running };

	return ask_as(p, (struct dtss_request){ .type = R(VALUES), .u.values = &values });
}

static int ask_limit_set(const struct dtss_principal *p, const struct side *side)
{
	const struct dtss_limit_settings limit = { .size = sizeof limit,
						   .key = side->name,
						   .fields = DTSS_SHARE_RATE | DTSS_SHARE_REMOVE };

	return ask_as(p, (struct dtss_request){ .type = R(LIMIT_SET), .u.limit_settings = &limit });
}

static int ask_request(const struct dtss_principal *p, const struct side *side, const struct row *row)
{
	const struct dtss_task_spec spec = spec_in(side->queue);
	const struct dtss_task_query query = { .size = sizeof query, .limit = 100, .owner = side->name };
	const struct dtss_many many = { .size = sizeof many, .verb = R(HOLD), .query = &query };
	const struct dtss_heartbeat hb = {
		.size = sizeof hb, .name = side->name, .incarnation = 1, .kind = DTSS_WORKER_AGENT
	};
	const struct dtss_worker_description description = { sizeof description, side->name, 1, { "host", 7, 0 } };
	const struct dtss_token_request tokens = { .size = sizeof tokens, .op = DTSS_TOKEN_LIST };
	const struct dtss_cell_request cells = { .size = sizeof cells,
						 .op = row->variant ? DTSS_CELL_SYNC : DTSS_CELL_LIST };
	const struct dtss_usage_query usage = { .size = sizeof usage, .owner = side->name };
	const struct dtss_audit_query audit = { .size = sizeof audit, .limit = 1 };
	const struct dtss_what_if what_if = { .size = sizeof what_if,
					      .since_ns = rig_now(&callers.rig).wall_ns - 1000000000 };
	const struct dtss_log_chunk chunk = { .fence = side->fence, .stream = row->variant, .data = "1\n", .len = 2 };
	const struct dtss_queue_settings queue = { .size = sizeof queue,
						   .queue = side->queue,
						   .fields = DTSS_SHARE_PAUSED };
	const struct dtss_limit_query owned = { .size = sizeof owned, .owner = side->name };
	const struct dtss_wait wait = { sizeof wait, side->running, side->fence, "receive", .message_name = "go" };
	const struct dtss_send message = { sizeof message, side->running, .name = "go" };
	/* clang-format off */
	const struct dtss_request requests[] = {
		{ .type = R(SUBMIT), .u.submit = { &spec, 1 } },
		{ .type = R(CHECK), .u.submit = { &spec, 1 } },
		{ .type = R(MANY), .u.many = &many },
		{ .type = R(TIMEOUT), .u.timeout = { target(side, row), 60000 } },
		{ .type = R(WHAT_IF), .u.what_if = &what_if },
		{ .type = R(LIST), .u.list.limit = 100 },
		{ .type = R(FIND), .u.find = &query },
		{ .type = R(EVENTS) },
		{ .type = R(LOG_READ), .u.log_read = { side->running, 0, { .stream = row->variant, .len = 1 } } },
		{ .type = R(LOG_APPEND), .u.log_append = { side->running, chunk } },
		{ .type = R(WAIT), .u.wait = &wait },
		{ .type = R(SEND), .u.send = &message },
		{ .type = R(HEARTBEAT), .u.heartbeat = &hb },
		{ .type = R(DESCRIBE_WORKER), .u.description = &description },
		{ .type = R(PLACE) },
		{ .type = R(DRAIN), .u.worker = side->name },
		{ .type = R(CORDON), .u.worker = side->name },
		{ .type = R(UNCORDON), .u.worker = side->name },
		{ .type = R(FORGET), .u.worker = side->name },
		{ .type = R(GROUP), .u.group = { side->name, row->variant } },
		{ .type = R(GROUPS), .u.groups.limit = 100 },
		{ .type = R(RECENT_GROUPS), .u.groups.limit = 100 },
		{ .type = R(QUEUES), .u.queues.limit = 100 },
		{ .type = R(QUEUE_SET), .u.queue_settings = &queue },
		{ .type = R(LIMITS), .u.limit_query = row->variant ? &owned : NULL },
		{ .type = R(WAIT_CHECK), .u.wait_check = { side->running, side->running, side->fence } },
		{ .type = R(TOKEN), .u.tokens = &tokens },
		{ .type = R(USAGE), .u.usage = &usage },
		{ .type = R(AUDIT), .u.audit = &audit },
		{ .type = R(CELLS), .u.cells = &cells },
	};
	/* clang-format on */

	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++)
		if (requests[i].type == row->type)
			return ask_as(p, requests[i]);
	if (row->type == R(LIMIT_SET))
		return ask_limit_set(p, side);
	if (row->type == R(VALUES))
		return ask_values(p, side, row);
	if (row->type == R(RUNS))
		return ask_runs(p, side, row->variant);
	return row->type == R(SCHEDULE) ? ask_schedule(p, side, row->variant) :
					  ask_task_as(p, row->type, target(side, row));
}

static int acknowledgement(struct dtss_guest *guest)
{
	struct dtss_message *message;
	int result;

	ck_assert(link_take(guest));
	ck_assert_int_eq(dtss_message_decode(callers.frame, callers.frame_len, dtss_mem_libc(), &message), 0);
	ck_assert_uint_eq(message->type, DTSS_MESSAGE_ANSWER);
	result = message->u.answer.result;
	dtss_message_free(message, dtss_mem_libc());
	return result;
}

static int send_frame(const struct dtss_principal *p, const struct side *side, uint32_t frame)
{
	const struct dtss_heartbeat hb = { .name = side->name, .max_tasks = frame == AGENT_HEARTBEAT };
	struct dtss_guest *guest = link_as(p);
	int result = frame == AGENT_HEARTBEAT ? link_beat(guest, hb, NULL) :
						link_hello(guest, side->name, frame == RESUME).result;

	if (result == 0 && frame == WATCH) {
		link_watch(guest, 0);
		result = link_response(guest);
	} else if (result == 0 && frame == PROGRAM_HEARTBEAT) {
		ck_assert_int_eq(link_beat(guest, hb, NULL), 0);
		result = acknowledgement(guest);
	}
	link_hang_up(guest);
	return result;
}

static int has_program(const struct side *side)
{
	struct dtss_worker_view worker = { .name = side->name };

	return dtss_sched_worker_next(dtss_node_sched(callers.rig.node), side->name, &worker) == 0 &&
	       strncmp(worker.name, side->name, strlen(side->name)) == 0;
}

/* Returns 0 if a successful response leaves out the side's object. */
static int shows(const struct side *side, const struct row *row)
{
	const struct dtss_answer *a = &callers.answer;
	int found = 0;

	if (row->type == R(LIST) || row->type == R(FIND))
		for (size_t i = 0; i < a->u.list.count; i++)
			found |= strcmp(a->u.list.tasks[i]->spec->queue, side->queue) == 0;
	else if (row->type == R(EVENTS) || row->type == WATCH)
		for (size_t i = 0; i < a->u.events.count; i++)
			found |= a->u.events.events[i].task >= side->finished.v &&
				 a->u.events.events[i].task <= side->held.v;
	else if (row->type == R(WORKERS))
		for (size_t i = 0; i < a->u.workers.count; i++)
			found |= strcmp(a->u.workers.workers[i].name, side->name) == 0;
	else if (row->type == R(QUEUES))
		for (size_t i = 0; i < a->u.queues.count; i++)
			found |= strcmp(a->u.queues.queues[i].name, side->queue) == 0;
	else if (row->type == R(LIMITS))
		for (size_t i = 0; i < a->u.limits.count; i++)
			found |= strcmp(a->u.limits.views[i]->key, side->name) == 0;
	else if (row->type == R(GROUPS) || row->type == R(RECENT_GROUPS))
		for (size_t i = 0; i < a->u.groups.count; i++)
			found |= strcmp(a->u.groups.groups[i].name, side->name) == 0;
	else if (row->type == R(SCHEDULE) && row->variant == DTSS_SCHEDULE_LIST)
		for (size_t i = 0; i < a->u.schedules.count; i++)
			found |= strcmp(a->u.schedules.views[i].schedule->name, side->name) == 0;
	else if (row->type == R(SCHEDULE) && row->variant == DTSS_SCHEDULE_SIGNAL)
		found = a->u.schedules.more > 0;
	else if (row->type == R(RUNS) && row->variant == DTSS_RUNS_LIST)
		for (size_t i = 0; i < a->u.runs->count; i++)
			found |= strcmp(a->u.runs->runs[i]->name, side->run) == 0;
	else if (row->type == R(USAGE))
		found = a->u.usage->count > 0;
	else if (row->type == R(STATS))
		found = a->u.stats->live[DTSS_TASK_HELD] > (uint64_t)(side - sides);
	else if (row->type == R(MANY))
		found = a->u.many->found > 0;
	else
		found = row->type != PROGRAM_HEARTBEAT || has_program(side);
	return found;
}

static char outcome(const struct dtss_principal *p, const struct side *side, const struct row *row)
{
	const int result = row->type >= WATCH ? send_frame(p, side, row->type) : ask_request(p, side, row);

	if (row->type == R(FORGET) && result == DTSS_E_STATE)
		return 'Y'; /* The request was allowed, but the worker is online. */
	switch (result) {
	case 0:
		return shows(side, row) ? 'Y' : '-';
	case DTSS_E_NO_WORKER: /* No worker has an address. */
		return 'Y';
	case DTSS_E_DENIED:
		return 'D';
	case DTSS_E_NOT_FOUND:
		return 'N';
	case DTSS_E_FENCED:
		return 'F';
	case DTSS_E_CONFLICT:
		return 'C';
	default:
		ck_abort_msg("type %u, variant %u, role %u: result %d", row->type, row->variant, p->role, result);
		return '?';
	}
}

static char run_case(const struct row *row, size_t column, const struct side *side, int way)
{
	static const uint32_t roles[COLUMNS] = { DTSS_ROLE_ADMIN,     DTSS_ROLE_OPERATOR, DTSS_ROLE_SUBMITTER,
						 DTSS_ROLE_READER,    DTSS_ROLE_WORKER,   0,
						 DTSS_ROLE_SUBMITTER, DTSS_ROLE_ADMIN };
	struct dtss_principal p = principal_of(sides, roles[column % COLUMNS]);
	uint64_t digest;
	char got;

	callers_open(way);
	ck_assert_int_eq(dtss_node_audit(callers.rig.node, NULL), 0);
	for (int i = 0; row->type == R(RUNS) && i < 2; i++)
		build_finished_run(&sides[i]);
	build(&sides[0]);
	build(&sides[1]);
	if (column >= ACTS_FOR_OWNER) {
		p.actor = "mate";
		p.queue_count = p.role == DTSS_ROLE_SUBMITTER;
	} else if (column >= COLUMNS - 2) {
		p.task = sides[0].running;
		p.fence = sides[0].fence;
	}
	rig_step(&callers.rig);
	digest = dtss_sched_digest(dtss_node_sched(callers.rig.node));
	got = outcome(&p, side, row);
	rig_step(&callers.rig);
	if (got != 'Y' && row->type != PROGRAM_HEARTBEAT)
		ck_assert_uint_eq(dtss_sched_digest(dtss_node_sched(callers.rig.node)), digest);
	callers_close();
	return got;
}

START_TEST(each_role_gets_its_outcome)
{
	const struct row *row = &rows[_i];

	for (int way = 0; way < CALLERS_WAYS; way++) {
		char got[3 * COLUMNS];

		for (size_t column = 0; column < COLUMNS; column++) {
			got[3 * column] = run_case(row, column, &sides[0], way);
			got[3 * column + 1] = run_case(row, column, &sides[1], way);
			got[3 * column + 2] = column + 1 < COLUMNS ? ' ' : '\0';
		}
		ck_assert_msg(strcmp(got, row->outcomes) == 0, "type %u, variant %u, way %d: got %s instead of %s",
			      row->type, row->variant, way, got, row->outcomes);
	}
}
END_TEST

/*
 * A token with an owner has the outcomes of its role. Its reader has all queues here, so that only the owner keeps it from
 * foreign objects. It sees the workers and counts of those queues, as the owner does, and may check the owner's schedules.
 */
START_TEST(a_token_with_an_owner_gets_the_outcome_of_its_role)
{
	const struct row *row = &rows[_i];
	const int is_about_queues = row->type == R(WORKERS) || row->type == R(STATS) || row->type == R(QUEUES);
	const int is_check = row->type == R(SCHEDULE) && row->variant == DTSS_SCHEDULE_CHECK;
	const char *submitter = row->outcomes + 3 * (size_t)SUBMITTER_COLUMN;
	const char *reader = is_about_queues ? "YY" : is_check ? submitter : row->outcomes + 3 * (size_t)READER_COLUMN;

	for (int way = 0; way < CALLERS_WAYS; way++) {
		for (size_t side = 0; side < 2; side++) {
			ck_assert_int_eq(run_case(row, ACTS_FOR_OWNER + SUBMITTER_COLUMN, &sides[side], way),
					 submitter[side]);
			ck_assert_int_eq(run_case(row, ACTS_FOR_OWNER + READER_COLUMN, &sides[side], way),
					 reader[side]);
		}
	}
}
END_TEST

static int has_row(uint32_t type, uint32_t variant)
{
	for (int i = 0; i < ROWS; i++)
		if (rows[i].type == type && (variant == 0 || rows[i].variant == variant))
			return 1;
	return 0;
}

START_TEST(every_type_without_a_row_is_invalid)
{
	callers_open(CALLERS_IN_PROCESS);
	build(&sides[0]);
	for (uint32_t i = 0; i < WATCH; i++) {
		const struct dtss_request request = { .size = sizeof request, .type = i, .principal = &as_admin };

		if (!has_row(i, 0))
			ck_assert_int_eq(dtss_node_request(callers.rig.node, rig_now(&callers.rig), &request),
					 DTSS_E_INVALID);
		if (!has_row(R(SCHEDULE), i))
			ck_assert_int_eq(ask_schedule(&as_admin, sides, i), DTSS_E_INVALID);
	}
	callers_close();
}
END_TEST

Suite *suite_unit_access_matrix(void)
{
	Suite *suite = suite_create("unit/access_matrix");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, each_role_gets_its_outcome, 0, ROWS);
	tcase_add_loop_test(tcase, a_token_with_an_owner_gets_the_outcome_of_its_role, 0, ROWS);
	tcase_add_test(tcase, every_type_without_a_row_is_invalid);
	suite_add_tcase(suite, tcase);
	return suite;
}
