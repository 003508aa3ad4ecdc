/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "codec/answer.h"
#include "codec/request.h"
#include "node/server/guest.h"
#include "support/callers.h"

#define FRAME_MAX 16384
#define STEPS_MAX 1000

struct callers callers;

static const char *const queues[] = { "a", "shared", "b" }, *const users[] = { "alice", "bob" };
#define PRINCIPAL(text, its_role) .size = sizeof(struct dtss_principal), .name = (text), .role = DTSS_ROLE_##its_role
const struct dtss_principal as_admin = { PRINCIPAL("root", ADMIN) }, as_operator = { PRINCIPAL("ops", OPERATOR) };
const struct dtss_principal as_alice = { PRINCIPAL("alice", SUBMITTER), .queues = queues, .queue_count = 2,
					 .users = users, .user_count = 1 };
const struct dtss_principal as_bob = { PRINCIPAL("bob", SUBMITTER), .queues = queues + 1, .queue_count = 2,
				       .users = users + 1, .user_count = 1 };
const struct dtss_principal as_reader = { PRINCIPAL("viewer", READER), .queues = queues, .queue_count = 1 };
const struct dtss_principal as_wa = { PRINCIPAL("wa", WORKER), .queues = queues, .queue_count = 1 };
const struct dtss_principal as_wb = { PRINCIPAL("wb", WORKER), .queues = queues + 2, .queue_count = 1 };

void callers_open(int way)
{
	memset(&callers, 0, sizeof callers);
	callers.way = (enum callers_way)way;
	callers.release = DTSS_RELEASE;
	callers.fields_release = 0;
	callers.rig.accounting = 1;
	rig_open(&callers.rig);
}

void callers_close(void)
{
	rig_close(&callers.rig);
	answer_free(callers.held, dtss_mem_libc());
	free(callers.frame);
}

void callers_restart(void)
{
	const size_t loads = callers.rig.gate->loads;

	callers.rig.sched.keys_max += 1000;
	ck_assert_int_eq(dtss_node_reconfigure(callers.rig.node, rig_now(&callers.rig), &callers.rig.sched), 0);
	rig_pass(&callers.rig, 2000);
	ck_assert_uint_gt(callers.rig.gate->loads, loads);
	ck_assert_uint_eq(rig_state(&callers.rig), DTSS_NODE_LEADING);
}

/* ---- links ---- */

struct dtss_guest *link_as(const struct dtss_principal *p)
{
	const struct dtss_guest_config config = { .size = sizeof config, .principal = p };
	struct dtss_guest *guest;

	ck_assert_int_eq(dtss_guest_open(&guest, callers.rig.node, &config), 0);
	return guest;
}

void link_hang_up(struct dtss_guest *guest)
{
	dtss_guest_close(guest, rig_now(&callers.rig), DTSS_GUEST_AWAY);
}

static int link_send(struct dtss_guest *guest, const void *frame, size_t len)
{
	ck_assert_uint_le(len, FRAME_MAX);
	return dtss_guest_read(guest, rig_now(&callers.rig), frame, len);
}

int link_take(struct dtss_guest *guest)
{
	size_t len;
	const uint8_t *data = dtss_guest_data(guest, &len);

	if (len == 0)
		return 0;
	callers.frame_len = wire_load32(data + 8);
	free(callers.frame);
	callers.frame = malloc(callers.frame_len);
	ck_assert_ptr_nonnull(callers.frame);
	memcpy(callers.frame, data, callers.frame_len);
	dtss_guest_written(guest, callers.frame_len);
	return 1;
}

struct link_welcome link_hello(struct dtss_guest *guest, const char *worker, uint32_t again)
{
	const struct link_hello hello = { callers.release, again, "", worker };
	struct link_welcome welcome;
	char frame[FRAME_MAX];

	ck_assert_int_eq(link_send(guest, frame, link_hello_encode(&hello, frame, sizeof frame)), 0);
	ck_assert(link_take(guest));
	ck_assert_int_eq(link_welcome_decode(callers.frame, callers.frame_len, &welcome), 0);
	if (callers.fields_release != 0)
		guest->release = callers.fields_release;
	return welcome;
}

static void step(int so_far)
{
	ck_assert_msg(so_far < STEPS_MAX, "no response");
	ck_assert_int_eq(dtss_node_step(callers.rig.node, rig_now(&callers.rig)), 0);
}

int link_response(struct dtss_guest *guest)
{
	for (int i = 0; !link_take(guest); i++)
		step(i);
	answer_free(callers.held, dtss_mem_libc());
	ck_assert_int_eq(answer_decode(callers.frame, callers.frame_len, dtss_mem_libc(), &callers.held), 0);
	callers.answer = callers.held->answer;
	return callers.answer.result;
}

void link_watch(struct dtss_guest *guest, uint64_t after)
{
	char frame[FRAME_MAX];

	ck_assert_int_eq(link_send(guest, frame, link_watch_encode(1, after, 0, frame, sizeof frame)), 0);
}

int link_beat(struct dtss_guest *guest, struct dtss_heartbeat hb, const struct dtss_report *report)
{
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_HEARTBEAT };
	char frame[FRAME_MAX];
	int rc;

	hb.size = sizeof hb;
	hb.kind = DTSS_WORKER_AGENT;
	hb.incarnation = 1;
	hb.number = ++callers.rig.number;
	m.u.heartbeat = (struct dtss_message_heartbeat){ hb, .reports = report, .report_count = report != NULL };
	rc = link_send(guest, frame, dtss_message_encode(&m, frame, sizeof frame));
	rig_step(&callers.rig);
	return rc;
}

uint64_t start_on(const struct dtss_principal *worker, dtss_task_id id)
{
	static const char *const tags[] = { DTSS_TAG_RELEASE_2, DTSS_TAG_RELEASE_3 };
	const struct dtss_heartbeat hb = { .name = worker->name, .max_tasks = 1, .tags = tags, .tag_count = 2 };
	struct dtss_guest *guest = link_as(worker);
	const struct dtss_task_view *task;

	ck_assert_int_eq(link_beat(guest, hb, NULL), 0);
	link_hang_up(guest);
	task = task_unredacted(id);
	ck_assert_uint_eq(task->state, DTSS_TASK_LEASED);
	ck_assert_str_eq(task->attempts[task->attempt_count - 1].worker, worker->name);
	return task->attempts[task->attempt_count - 1].fence;
}

/* ---- requests ---- */

static int ask_over_link(const struct dtss_principal *p, const struct dtss_request *request)
{
	struct dtss_guest *guest = link_as(p);
	char frame[FRAME_MAX];
	int result = link_hello(guest, "", 0).result;

	if (result == 0) {
		ck_assert_int_eq(link_send(guest, frame, request_encode(request, frame, sizeof frame)), 0);
		result = link_response(guest);
	}
	link_hang_up(guest);
	return result;
}

int ask_as(const struct dtss_principal *p, struct dtss_request request)
{
	rig_step(&callers.rig);
	request.size = sizeof request;
	if (callers.way == CALLERS_OVER_LINK && request_is(request.type, REQUEST_LINK))
		return ask_over_link(p, &request);
	request.principal = p;
	ck_assert_int_eq(dtss_node_request(callers.rig.node, rig_now(&callers.rig), &request), 0);
	for (int i = 0; dtss_node_answer(callers.rig.node, &callers.answer) != 1; i++)
		step(i);
	return callers.answer.result;
}

int ask_task_as(const struct dtss_principal *p, uint32_t type, dtss_task_id id)
{
	return ask_as(p, (struct dtss_request){ .type = type, .u.task = id });
}

int ask_submit_as(const struct dtss_principal *p, const struct dtss_task_spec *spec)
{
	return ask_as(p, (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { spec, 1 } });
}

int ask_schedule_as(const struct dtss_principal *p, struct dtss_schedule_request request)
{
	request.size = sizeof request;
	return ask_as(p, (struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &request });
}

dtss_task_id submit_as(const struct dtss_principal *p, const struct dtss_task_spec *spec)
{
	const int result = ask_submit_as(p, spec);

	ck_assert_msg(result == 0, "%d, %s: %s", result, callers.answer.problem.field, callers.answer.problem.expected);
	return callers.answer.u.submit.ids[0];
}

dtss_task_id finished_as(const struct dtss_principal *p, const struct dtss_task_spec *spec)
{
	const dtss_task_id id = submit_as(p, spec);
	struct dtss_task_view view;

	ck_assert_int_eq(ask_task_as(p, DTSS_REQUEST_CANCEL, id), 0);
	rig_step(&callers.rig);
	ck_assert_int_eq(dtss_sched_task_get(dtss_node_sched(callers.rig.node), id, &view), DTSS_E_NOT_FOUND);
	return id;
}

struct dtss_task_spec spec_in(const char *queue)
{
	struct dtss_task_spec spec = rig_spec("job");

	spec.queue = queue;
	return spec;
}

const struct dtss_task_view *task_unredacted(dtss_task_id id)
{
	ck_assert_int_eq(ask_task_as(NULL, DTSS_REQUEST_GET, id), 0);
	return callers.answer.u.task;
}

dtss_task_id task_newest(void)
{
	const struct dtss_task_query query = { .size = sizeof query, .limit = 1, .order = DTSS_ORDER_NEWEST };

	ck_assert_int_eq(ask_as(NULL, (struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &query }), 0);
	return callers.answer.u.list.count > 0 ? callers.answer.u.list.tasks[0]->id : (dtss_task_id){ 0 };
}

void assert_problem(int result, int expected, const char *field, const char *part)
{
	const struct dtss_problem *problem = &callers.answer.problem;

	ck_assert_msg(result == expected, "got %d instead of %d for %s: %s", result, expected, field, part);
	ck_assert_str_eq(problem->field, field);
	ck_assert_msg(strstr(problem->expected, part) != NULL, "\"%s\" lacks \"%s\"", problem->expected, part);
}
