/* SPDX-License-Identifier: MIT */
#include "dtssd/events/line.h"

#include "dtssd/http/server.h"

/* The JSON of an event. A member that does not apply is left out. */
struct line {
	uint64_t cell;     /* always 0: cursor_label() writes this member */
	const char *store; /* always NULL: a page with a cursor writes this member */
	struct dtss_event event;
	const char *from; /* a task's state, or a worker's status; NULL: none */
	const char *to;
	const char *by;
	struct dtss_event_info info;
};

#define TYPE_NAME(name, value, text) [value] = (text),
static const char *const type_names[] = { DTSS_EVENT_MAP(TYPE_NAME) };
#undef TYPE_NAME
static const struct json_words types = { type_names, DTSS_EVENT_TASK, sizeof type_names / sizeof type_names[0] };

#define AT(member) JSON_AT(struct line, member)
#define TOLD (JSON_THERE)

static const struct json_field line_fields[] = {
	{ .name = "cell",
	  .kind = &kind_number,
	  AT(cell),
	  .about = "Cell of the event; only in a response that merges cells" },
	{ .name = "store",
	  .kind = &kind_text,
	  AT(store),
	  .about = "Store of that cell, which a cursor must name; only in the response to a cursor" },
	{ .name = "seq",
	  .kind = &kind_number,
	  AT(event.seq),
	  .flags = TOLD,
	  .about = "Sequence number of the event; the sequence has no gaps" },
	{ .name = "time", .kind = &kind_time_ms, AT(event.wall_ns), .flags = TOLD },
	{ .name = "type", .kind = &kind_word, AT(event.type), .flags = TOLD, .words = &types },
	{ .name = "task", .kind = &kind_number, AT(event.task) },
	{ .name = "attempt", .kind = &kind_number, AT(event.attempt) },
	{ .name = "fence", .kind = &kind_number, AT(event.fence), .about = "Fencing token of the attempt" },
	{ .name = "worker",
	  .kind = &kind_number,
	  AT(event.worker),
	  .about = "Number of the worker, as listed by GET /api/v2/workers" },
	{ .name = "from",
	  .kind = &kind_text,
	  AT(from),
	  .about = "Previous state of the task or previous status of the worker" },
	{ .name = "to", .kind = &kind_text, AT(to) },
	{ .name = "cause", .kind = &kind_word, AT(event.cause), .words = &json_causes },
	{ .name = "by",
	  .kind = &kind_text,
	  AT(by),
	  .about = "Client that requested the change; absent if the scheduler made it on its own" },
	{ .name = "name",
	  .kind = &kind_text,
	  AT(info.name),
	  .about = "Name of the task. This and the following members need names=1, a filter or a stream" },
	{ .name = "queue", .kind = &kind_text, AT(info.queue) },
	{ .name = "group", .kind = &kind_text, AT(info.group) },
	{ .name = "schedule", .kind = &kind_text, AT(info.schedule) },
	{ .name = "worker_name", .kind = &kind_text, AT(info.worker) },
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

void event_line(struct text *t, const struct dtss_event *event, const char *actor, const struct dtss_event_info *info)
{
	struct line line = { .event = *event, .by = actor };

	if (info)
		line.info = *info;
	line.from = state_name(event->type, event->from);
	line.to = state_name(event->type, event->to);
	text_begin(t);
	json_write(t, &api_event, &line);
	text_add(t, "\n", 1);
}

/* If the filter hides the last event, an anonymous event with its number tells the client where to continue. */
int event_line_filtered(struct text *t, struct dtss_node *node, const struct dtss_answer *answer, size_t i,
			uint64_t seq, const struct event_filter *filter)
{
	struct dtss_event event = answer->u.events.events[i];
	const struct dtss_event_info *info = dtss_node_answer_event(node, i);
	const struct dtss_event mark = { .seq = seq, .wall_ns = event.wall_ns, .type = DTSS_EVENT_VALUE };

	event.seq = seq;
	if (!info || event_filter_matches(filter, &event, info))
		event_line(t, &event, answer->u.events.actors[i], info);
	else if (i + 1 == answer->u.events.count)
		event_line(t, &mark, NULL, NULL);
	else
		return 0;
	return 1;
}
