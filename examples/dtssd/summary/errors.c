/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "common/json/json_payload.h"
#include "common/json/json_reason.h"
#include "dtssd/lists/listing.h"
#include "dtssd/lists/relatives.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/summary/scan.h"

/* GET /errors. It reads the finished tasks and then the waiting ones, because a time range selects only finished tasks. */
#define ERRORS_GROUPS_MAX 1000
#define ERRORS_VARIANTS_MAX 10
#define ERRORS_MS_MAX 5000
#define ERRORS_PAGE 100 /* A submission can wait for several pages, and each task takes about 12 microseconds. */
#define STATE(name) (1U << DTSS_TASK_##name)
#define STATES_DEFAULT (STATE(DELAYED) | STATE(FAILED) | STATE(EXPIRED) | STATE(QUARANTINED))
#define STATES_UNFINISHED (STATE(SUCCEEDED) - 1)

struct error_group {
	struct dtss_failure failure;
	const char *name, *program;
	uint64_t count, waiting, task;
	uint64_t variants, variant_hashes[ERRORS_VARIANTS_MAX];
	int64_t first_ns, last_ns;
	uint32_t allow_failure;
};

struct errors {
	struct listing listing; /* first */
	uint64_t limit;
	struct error_group *groups[ERRORS_GROUPS_MAX], **shown;
	size_t group_count;
	uint64_t count, read;
	uint32_t complete;
};

#define GROUP(title, member) .name = (title), JSON_AT(struct error_group, member)
static const struct json_field group_fields[] = {
	{ GROUP("fingerprint", failure.fingerprint), .kind = &kind_text, .write = json_fingerprint_write,
	  .flags = JSON_THERE, .about = "Selects exactly these tasks in a list or a bulk operation" },
	{ GROUP("name", name), .kind = &kind_text, .flags = JSON_THERE },
	{ GROUP("program", program), .kind = &kind_text,
	  .about = "The first word of the command, if there is no name" },
	{ GROUP("message", failure.message), .kind = &kind_text, .flags = JSON_THERE | JSON_WITHIN,
	  .about = "The error; an ellipsis replaces each value that the tasks do not share" },
	JSON_REASON_CODE(struct error_group, failure.reason),
	{ GROUP("count", count), .kind = &kind_number, .flags = JSON_THERE },
	{ GROUP("waiting", waiting), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "How many of the tasks wait for another attempt" },
	{ GROUP("variants", variants), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Number of different messages in the group; 10 stands for more too" },
	{ GROUP("task", task), .kind = &kind_number, .flags = JSON_THERE, .about = "The task with the latest error" },
	{ GROUP("first_at", first_ns), .kind = &kind_time_ms, .flags = JSON_THERE },
	{ GROUP("last_at", last_ns), .kind = &kind_time_ms, .flags = JSON_THERE },
	{ GROUP("allow_failure", allow_failure), .kind = &kind_truth },
};
static const struct json_shape group_shape = { JSON_SHAPE("ErrorGroup", group_fields, struct error_group),
					       .tolerant = 1 };

static const struct json_field errors_fields[] = {
	{ .name = "errors",
	  .kind = &kind_objects,
	  JSON_MANY(struct errors, shown, group_count),
	  .flags = JSON_THERE | JSON_POINTERS,
	  .of = &group_shape,
	  .about = "The largest group comes first" },
	{ JSON_MEMBER(struct errors, count), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Number of tasks in all groups" },
	{ JSON_MEMBER(struct errors, complete), .kind = &kind_truth, .flags = JSON_THERE,
	  .about = "False if a cell is missing or a limit was reached, so that the counts are lower bounds" },
};
const struct json_shape api_errors = { JSON_SHAPE("Errors", errors_fields, struct errors), .tolerant = 1 };

/* clang-format off */
static const struct json_field query_fields[] = {
	TASK_FILTERS(LISTING_FIELD) TASK_FILTERS_FINISHED(LISTING_FIELD)
	{ JSON_MEMBER(struct errors, limit), .kind = &kind_number, .min = 1, .max = JSON_INTEGER_MAX,
	  .about = "Read at most this many tasks, the latest first (default: as many as 5 seconds allow)" },
};
/* clang-format on */
const struct json_shape api_errors_query = { JSON_SHAPE("ErrorsQuery", query_fields, struct errors) };

/* Returns NULL if there is no room for a new group. */
static struct error_group *group_of(struct scan *scan, const struct dtss_task_spec *spec,
				    const struct dtss_failure *failure)
{
	struct errors *e = scan->context;
	struct error_group *group;

	for (size_t i = 0; i < e->group_count; i++)
		if (e->groups[i]->failure.fingerprint == failure->fingerprint)
			return e->groups[i];
	group = e->group_count < ERRORS_GROUPS_MAX ? scan_alloc(scan, 1, sizeof *group) : NULL;
	if (!group)
		return NULL;
	group->failure = *failure;
	group->name = scan_copy(scan, spec->name);
	group->program = !group->name && spec->argc > 0 ? scan_copy(scan, spec->argv[0]) : NULL;
	group->allow_failure = spec->allow_failure != 0;
	group->first_ns = INT64_MAX;
	return e->groups[e->group_count++] = group;
}

/* A few variants in a large group, such as the keys of a KeyError, are probably separate bugs. */
static void count_variant(struct error_group *group, const char *message)
{
	const uint64_t hash = text_hash(TEXT_HASH, message, strlen(message));
	size_t i = 0;

	while (i < group->variants && group->variant_hashes[i] != hash)
		i++;
	if (i == group->variants && i < ERRORS_VARIANTS_MAX)
		group->variant_hashes[group->variants++] = hash;
}

static enum scan_verdict count_task(struct scan *scan, const struct json_shown *shown)
{
	struct errors *e = scan->context;
	const struct dtss_task_query *q = &e->listing.query;
	const struct dtss_task_view *task = shown->task;
	struct dtss_failure failure = { .size = sizeof failure };
	struct error_group *group;
	int64_t at;

	if (e->limit != 0 && e->read++ == e->limit)
		return SCAN_STOP;
	if (dtss_task_failure(task, &failure) != 1)
		return SCAN_SKIP;
	at = task->finished_ns || task->attempt_count == 0 ? task->finished_ns :
							     task->attempts[task->attempt_count - 1].ended_ns;
	if (at < q->since_ns || (q->until_ns != 0 && at >= q->until_ns))
		return SCAN_SKIP;
	group = group_of(scan, task->spec, &failure);
	if (!group) {
		e->complete = 0;
		return SCAN_SKIP;
	}
	dtss_failure_merge(&group->failure, &failure);
	count_variant(group, failure.message);
	e->count++;
	group->count++;
	group->waiting += !dtss_task_state_terminal(task->state);
	group->first_ns = at < group->first_ns ? at : group->first_ns;
	if (group->task == 0 || at > group->last_ns) {
		group->last_ns = at;
		group->task = task->id.v;
	}
	return SCAN_SKIP;
}

static int largest_first(const void *a, const void *b)
{
	const struct error_group *x = *(struct error_group *const *)a, *y = *(struct error_group *const *)b;

	return x->count != y->count ? (x->count < y->count) - (x->count > y->count) :
				      (x->task < y->task) - (x->task > y->task);
}

static void reply_errors(struct exchange *x, struct scan *scan)
{
	struct errors *e = scan->context;

	e->complete = e->complete && scan->complete && !cell_headers_lacks(x);
	e->shown = e->groups;
	qsort((void *)e->groups, e->group_count, sizeof(struct error_group *), largest_first);
	if (scan->memory.problem.code != 0)
		reply_nomem(x);
	else
		reply_object(x, MHD_HTTP_OK, &api_errors, e);
}

/* A task that has had no attempt has no cause, so the engine can pass over a large backlog without decoding it. */
static void read_unfinished(struct exchange *x, struct scan *scan)
{
	struct errors *e = scan->context;

	scan->query = e->listing.query;
	scan->query.states &= STATES_UNFINISHED;
	scan->query.causes = scan->query.causes ? scan->query.causes : ~(UINT64_C(1) << DTSS_CAUSE_NONE);
	scan->query.since_ns = scan->query.until_ns = 0;
	scan->finish = reply_errors;
	if (scan->query.states == 0 || !scan->complete)
		reply_errors(x, scan);
	else
		scan_start(x);
}

static void read_finished(struct exchange *x)
{
	struct scan *scan = x->state;
	const struct errors *e = scan->context;

	scan->query = e->listing.query;
	scan->query.states &= ~STATES_UNFINISHED;
	if (scan->query.states == 0)
		read_unfinished(x, scan);
	else
		scan_start(x);
}

void api_errors_list(struct exchange *x)
{
	struct scan *scan = scan_new(x);
	struct errors *e = scan ? scan_alloc(scan, 1, sizeof *e) : NULL;

	if (scan && !e)
		reply_nomem(x);
	if (!e || exchange_query(x, e) != 0 || listing_read(x, &e->listing) != 0)
		return;
	e->complete = scan->complete = 1;
	e->listing.query.states = e->listing.query.states ? e->listing.query.states : STATES_DEFAULT;
	e->listing.query.flags |= e->listing.retried ? 0 : DTSS_FIND_NOT_RETRIED;
	e->listing.query.order = DTSS_ORDER_NEWEST;
	scan->context = e;
	scan->ms_max = ERRORS_MS_MAX;
	scan->page_size = ERRORS_PAGE;
	scan->judge = count_task;
	scan->finish = read_unfinished;
	relatives_resolve(x, &e->listing.query, read_finished);
}
