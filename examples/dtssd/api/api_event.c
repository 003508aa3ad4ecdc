/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdio.h>
#include <string.h>
#include "dtssd/auth/caller.h"
#include "dtssd/events/cell_page.h"
#include "dtssd/events/cell_stream.h"
#include "dtssd/events/cursor.h"
#include "dtssd/events/feed.h"
#include "dtssd/events/line.h"
#include "dtssd/http/cell_members.h"

#define AFTER_NONE UINT64_MAX

/* A number from the future may be another store's, so its reader has to begin anew, like one who is too far behind. */
static void reply_gone(struct exchange *x, uint64_t after, uint64_t latest)
{
	char expected[PROBLEM_EXPECTED_MAX] =
		"a more recent event number, because the events after this one are no longer stored";

	if (after > latest)
		snprintf(expected, sizeof expected, "at most %llu, the number of the latest event in this store",
			 (unsigned long long)latest);
	reply_field(x, DTSS_E_COMPACTED, "after", expected);
}

static void events_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct event_query query = { 0 };
	struct text t = { 0 };

	if (!x->connection || exchange_query(x, &query) != 0)
		return;
	if (answer->result == DTSS_E_COMPACTED) {
		reply_gone(x, query.after, answer->u.events.last);
		return;
	}
	if (answer->result != 0) {
		reply_refusal(x, answer, NULL);
		return;
	}
	for (size_t i = 0; i < answer->u.events.count; i++)
		(void)event_line_filtered(&t, x->server->node, answer, i, answer->u.events.events[i].seq,
					  &query.filter);
	reply_text(x, MHD_HTTP_OK, "application/x-ndjson", answer->u.events.count ? t.bytes : strdup(""), t.len);
}

#define QUERY(member) JSON_MEMBER(struct event_query, member)
#define FILTER(member) .name = #member, JSON_AT(struct event_query, filter.member)
static const struct json_field query_fields[] = {
	{ QUERY(after), .kind = &kind_number, .max = JSON_INTEGER_MAX,
	  .about = "Return the events after this sequence number (default: 0; for a stream, the latest event)" },
	{ QUERY(cursor), .kind = &kind_text,
	  .about =
		  "Return the events of all cells after these positions (CELL:SEQ:STORE, with commas), or latest; not for a stream" },
	{ QUERY(limit), .kind = &kind_number, .min = 1, .max = DTSS_EVENTS_MAX,
	  .about = "Maximum number of events to examine (default: 10000); not for a stream" },
	{ FILTER(task), .kind = &kind_number, .min = 1, .max = JSON_INTEGER_MAX,
	  .about = "Only the events of this task, or of this array and its indices" },
	{ FILTER(group), .kind = &kind_text, .about = "Only the events of the tasks in this group" },
	{ FILTER(queue), .kind = &kind_text, .about = "Only the events of the tasks in this queue" },
	{ FILTER(schedule), .kind = &kind_text, .about = "Only the events of the tasks of this schedule" },
	{ FILTER(worker), .kind = &kind_text,
	  .about = "Only the events of the worker with this name, and of its attempts" },
	{ QUERY(names), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to add the names of tasks and workers; a filter or a stream implies it" },
	{ QUERY(coalesce), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 for a stream that only reports that something has changed, at most twice a second" },
};
const struct json_shape api_event_query = { JSON_SHAPE("EventQuery", query_fields, struct event_query) };

static int needs_other_cells(const struct exchange *x)
{
	const int selects_other = (x->cell_flags & DTSS_CELLS_ONE) && x->cell != x->server->sched->cell;

	return !exchange_is_from_cell(x) && (selects_other || members_are_many(x->server));
}

/* A browser repeats the whole URL when it reconnects, so the header takes precedence over the parameter. */
static void open_stream(struct exchange *x, const struct event_query *query, const char *last_id)
{
	struct event_id after = event_id_latest(x->server->node);

	if (query->after != AFTER_NONE)
		after.seq = query->after;
	if (query->limit)
		reply_field(x, DTSS_E_INVALID, "limit", "no limit, because a stream has no last event");
	else if (query->cursor)
		reply_field(x, DTSS_E_INVALID, "cursor", "no cursor; resume a stream with the header " LAST_ID_HEADER);
	else if (last_id && !cursor_is_stream_id(last_id))
		reply_field(x, DTSS_E_INVALID, LAST_ID_HEADER,
			    "the id of a message, such as 9f2c41d07ab3e655-3-1041; for a number, use after");
	else if ((last_id && event_id_parse(last_id, &after) != 0) || needs_other_cells(x))
		cell_stream_open(x, last_id);
	else
		feed_open(x, &query->filter, (int)query->coalesce, &after);
}

/* A capped attempt would miss the events of workers and of other owners. It needs the plain numbers to wait for its own tasks. */
static int is_narrowed(const struct exchange *x, const struct event_query *query, int is_stream)
{
	const struct event_filter *f = &query->filter;
	const int has_names = is_stream || query->names || event_filter_is_set(f);

	return x->caller && x->caller->is_capped && has_names && !f->task && !f->group && !f->schedule;
}

void api_events(struct exchange *x)
{
	const char *accept = exchange_header(x, MHD_HTTP_HEADER_ACCEPT);
	const char *last_id = exchange_header(x, LAST_ID_HEADER);
	const int is_stream = accept && strcasestr(accept, "text/event-stream");
	struct dtss_request request = { .type = DTSS_REQUEST_EVENTS };
	struct event_query query = { .after = AFTER_NONE };

	if (exchange_query(x, &query) != 0)
		return;
	last_id = last_id && last_id[0] ? last_id : NULL;
	if (!query.cursor && exchange_parameter(x, "cursor"))
		query.cursor = ""; /* The client would otherwise get other numbers than it expects. */
	if (is_narrowed(x, &query, is_stream)) {
		reply_error(x, DTSS_E_DENIED,
			    "permission denied: this task has only a submitter's rights; to read events without naming "
			    "a task, group or schedule, submit it with --owner-rights");
	} else if (is_stream) {
		open_stream(x, &query, last_id);
	} else if (query.coalesce || last_id) {
		reply_field(x, DTSS_E_INVALID, last_id ? LAST_ID_HEADER : "coalesce",
			    "a request with Accept: text/event-stream");
	} else if (query.cursor && query.after != AFTER_NONE) {
		reply_field(x, DTSS_E_INVALID, "after", "either after or cursor, not both");
	} else if (query.cursor) {
		cell_page_open(x, &query);
	} else if (members_span_cells(x)) {
		query.after = query.after == AFTER_NONE ? 0 : query.after;
		cell_page_numbered(x, &query);
	} else {
		request.u.events.after = query.after == AFTER_NONE ? 0 : query.after;
		request.u.events.limit = query.limit;
		request.describe = query.names || event_filter_is_set(&query.filter);
		exchange_ask(x, &request, events_answered);
	}
}
