/* SPDX-License-Identifier: MIT */
#include "dtssd/server.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

/* What happened, a line of JSON each. Only what an event says is there: a worker's event has no task. */
struct line {
	struct dtss_event event;
	const char *from; /* a task's state, or a worker's status; NULL: none */
	const char *to;
	const char *by;
};

#define TYPE_NAME(name, value, text) [value] = text,
static const char *const type_names[] = { DTSS_EVENT_MAP(TYPE_NAME) };
#undef TYPE_NAME
static const struct json_words types = { type_names, DTSS_EVENT_TASK, sizeof type_names / sizeof type_names[0] };

#define EVENT(member) JSON_AT(struct line, event.member)
#define TOLD (JSON_ALWAYS | JSON_REQUIRED)

static const struct json_field line_fields[] = {
	{ .name = "seq",
	  .kind = &kind_number,
	  EVENT(seq),
	  .flags = TOLD,
	  .about = "Sequence number of the event; the sequence has no gaps" },
	{ .name = "time", .kind = &kind_time_ms, EVENT(wall_ns), .flags = TOLD },
	{ .name = "type", .kind = &kind_word, EVENT(type), .flags = TOLD, .words = &types },
	{ .name = "task", .kind = &kind_number, EVENT(task) },
	{ .name = "attempt", .kind = &kind_number, EVENT(attempt) },
	{ .name = "fence", .kind = &kind_number, EVENT(fence), .about = "Fencing token of the attempt" },
	{ .name = "worker",
	  .kind = &kind_number,
	  EVENT(worker),
	  .about = "Number of the worker, as listed by GET /api/v2/workers" },
	{ .name = "from",
	  .kind = &kind_text,
	  JSON_AT(struct line, from),
	  .about = "Previous state of the task or previous status of the worker" },
	{ .name = "to", .kind = &kind_text, JSON_AT(struct line, to) },
	{ .name = "cause", .kind = &kind_word, EVENT(cause), .words = &json_causes },
	{ .name = "by",
	  .kind = &kind_text,
	  JSON_AT(struct line, by),
	  .about = "Client that requested the change; absent if the scheduler made it on its own" },
};
const struct json_shape api_event = { JSON_SHAPE("Event", line_fields, struct line), .tolerant = 1 };

/* New tasks and new workers come from nowhere, and forgotten workers go there. */
static const char *state_name(uint32_t type, uint32_t state)
{
	if (state == 0)
		return NULL;
	if (type == DTSS_EVENT_WORKER)
		return dtss_worker_status_name(state);
	return type == DTSS_EVENT_TASK || type == DTSS_EVENT_REMOVED ? dtss_task_state_name(state) : NULL;
}

static void write_line(struct text *t, const struct dtss_event *event, const char *actor)
{
	struct line line = { .event = *event, .by = actor };

	line.from = state_name(event->type, event->from);
	line.to = state_name(event->type, event->to);
	text_begin(t);
	json_write(t, &api_event, &line);
	text_add(t, "\n", 1);
}

struct event_query {
	uint64_t after;
	uint32_t limit;
};

/* A number from the future may be another store's, so its reader has to begin anew, like one who is too far behind. */
static void reply_gone(struct exchange *x)
{
	const struct dtss_sched *sched = dtss_node_sched(x->server->node);
	char expected[PROBLEM_EXPECTED_MAX] =
		"a more recent event number, because the events after this one are no longer stored";
	struct dtss_stats stats = { .size = sizeof stats };
	struct event_query query = { 0 };
	struct problem p = { 0 };

	if (exchange_query(x, &query) != 0)
		return;
	if (sched)
		dtss_sched_stats(sched, &stats);
	if (sched && query.after > stats.seq)
		snprintf(expected, sizeof expected, "at most %llu, the number of the latest event in this store",
			 (unsigned long long)stats.seq);
	problem_field(&p, DTSS_E_COMPACTED, "after", expected);
	reply_problem(x, &p);
}

static void events_answered(struct exchange *x, size_t index, const struct dtss_answer *answer)
{
	struct text t = { 0 };

	(void)index;
	if (answer->result == DTSS_E_COMPACTED) {
		reply_gone(x);
		return;
	}
	if (answer->result != 0) {
		reply_refusal(x, answer, NULL);
		return;
	}
	for (size_t i = 0; i < answer->u.events.count; i++)
		write_line(&t, &answer->u.events.events[i], answer->u.events.actors[i]);
	/* none is an answer too */
	reply_text(x, MHD_HTTP_OK, "application/x-ndjson", answer->u.events.count ? t.bytes : strdup(""), t.len);
}

#define QUERY(member) .name = #member, JSON_AT(struct event_query, member)
static const struct json_field query_fields[] = {
	{ QUERY(after), .kind = &kind_number, .max = JSON_INTEGER_MAX,
	  .about = "Return the events after this sequence number (default: 0)" },
	{ QUERY(limit), .kind = &kind_number, .min = 1, .max = DTSS_EVENTS_MAX,
	  .about = "Maximum number of events to return (default: 10000)" },
};
const struct json_shape api_event_query = { JSON_SHAPE("EventQuery", query_fields, struct event_query) };

void api_events(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_EVENTS };
	struct event_query query = { 0, DTSS_EVENTS_MAX };

	if (exchange_query(x, &query) != 0)
		return;
	request.u.events.after = query.after;
	request.u.events.limit = query.limit;
	exchange_ask(x, &request, events_answered);
}

const char *exchange_actor(const struct exchange *x, char *text, size_t cap)
{
	const union MHD_ConnectionInfo *info =
		x->connection ? MHD_get_connection_info(x->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS) : NULL;
	const struct sockaddr *address = info ? info->client_addr : NULL;

	if (address && address->sa_family == AF_INET)
		return inet_ntop(AF_INET, &((const struct sockaddr_in *)(const void *)address)->sin_addr, text,
				 (socklen_t)cap);
	if (address && address->sa_family == AF_INET6)
		return inet_ntop(AF_INET6, &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr, text,
				 (socklen_t)cap);
	return NULL;
}
