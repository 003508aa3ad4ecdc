/* SPDX-License-Identifier: MIT */
#include "codec/cell_map.h"
#include "codec/answer.h"
#include "codec/fields.h"
#include "codec/forward.h"
#include "codec/parts.h"
#include "codec/record.h"
#include "codec/share.h"
#include "codec/spec.h"
#include "codec/schedule_record.h"

#define ANSWER_TAIL_BYTES                                                                                              \
	32 /* behind the last element of a list: where it goes on, how many links there are, news, arrays */

/* Of each task, at most: its links, and how far it is as an array or by its progress. */
#define ANSWER_LINKED_BYTES                                                                                            \
	((size_t)(0 FIELDS_LINKS(FIELDS_MIN) + 4 FIELDS_PROGRESS(FIELDS_MIN) + DTSS_PROGRESS_MESSAGE_LEN_MAX + 1))

/* A count, when what it counts has been written. */
static void answer_set32(struct wire_out *out, size_t at, uint32_t v)
{
	if (at + 4 <= out->cap)
		wire_store32(out->buf + at, v);
}

/* What a refusal is about, when it is no field: who has the key, where a log goes on, the newest event. */
static uint64_t answer_subject(const struct dtss_answer *a)
{
	switch (a->type) {
	case DTSS_REQUEST_SUBMIT:
		return a->u.submit.conflict.v;
	case DTSS_REQUEST_LOG_APPEND:
	case DTSS_REQUEST_LOG_READ:
		return a->u.log.offset;
	case DTSS_REQUEST_EVENTS:
		return a->u.events.last;
	default:
		return 0;
	}
}

static void answer_put_problem(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put_string(out, a->problem.field);
	wire_put_string(out, a->problem.expected);
	wire_put64(out, a->problem.index);
	wire_put64(out, answer_subject(a));
}

static void answer_put_ids(struct wire_out *out, const struct dtss_answer *a)
{
	size_t i;

	wire_put32(out, (uint32_t)a->u.submit.count);
	for (i = 0; i < a->u.submit.count; i++)
		wire_put64(out, a->u.submit.ids[i].v);
	wire_put_bytes(out, a->u.submit.known, a->u.submit.count);
}

static void answer_put_attempt(struct wire_out *out, const struct dtss_attempt_view *from)
{
	FIELDS_ATTEMPT(FIELDS_PUT)
	parts_put_outcome(out, &from->outcome);
}

static void answer_put_task(struct wire_out *out, const struct dtss_task_view *from)
{
	size_t i;

	FIELDS_TASK(FIELDS_PUT)
	spec_put(out, from->spec);
	wire_put32(out, (uint32_t)from->attempt_count);
	for (i = 0; i < from->attempt_count; i++)
		answer_put_attempt(out, &from->attempts[i]);
}

static void answer_put_stats(struct wire_out *out, const struct dtss_stats *from)
{
	size_t i;

	for (i = 0; i < DTSS_TASK_STATES; i++)
		wire_put64(out, from->live[i]);
	for (i = 0; i < DTSS_TASK_STATES; i++)
		wire_put64(out, from->totals[i]);
	for (i = 0; i < DTSS_WORKER_STATUSES; i++)
		wire_put64(out, from->workers[i]);
	FIELDS_STATS(FIELDS_PUT)
}

static void answer_put_log(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put64(out, a->u.log.offset);
	wire_put32(out, a->u.log.attempt);
	wire_put8(out, a->u.log.ended);
	wire_put32(out, (uint32_t)a->u.log.len);
	wire_put_bytes(out, a->u.log.data, a->u.log.len);
}

/* As in a batch: the names, each once while it stands in a row, and for each event which of them. */
static void answer_put_events(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_event *events = a->u.events.events;
	const char *const *actors = a->u.events.actors, *last = NULL;
	size_t i, count = 0, names_at = out->len;
	uint32_t names = 0;

	wire_put32(out, 0);
	for (i = 0; i < a->u.events.count; i++) {
		if (actors[i] == NULL || actors[i] == last)
			continue;
		last = actors[i];
		wire_put_string(out, last);
		names++;
	}
	answer_set32(out, names_at, names);
	wire_put32(out, (uint32_t)a->u.events.count);
	for (i = 0, last = NULL; i < a->u.events.count; i++) {
		count += actors[i] != NULL && actors[i] != last;
		last = actors[i] != NULL ? actors[i] : last;
		batch_put_event(out, &events[i]);
		wire_put32(out, actors[i] != NULL ? (uint32_t)count : 0);
	}
	wire_put64(out, a->u.events.last);
}

static void answer_put_worker(struct wire_out *out, const struct dtss_worker_view *from)
{
	FIELDS_WORKER(FIELDS_PUT)
	wire_put32(out, (uint32_t)from->tag_count);
	wire_put32(out, (uint32_t)from->resource_count);
	parts_put_strings(out, from->tags, from->tag_count);
	parts_put_resources(out, from->resources, from->resource_count);
}

static void answer_put_workers(struct wire_out *out, const struct dtss_answer *a)
{
	size_t i;

	wire_put32(out, (uint32_t)a->u.workers.count);
	for (i = 0; i < a->u.workers.count; i++)
		answer_put_worker(out, &a->u.workers.workers[i]);
}

static void answer_put_explanation(struct wire_out *out, const struct dtss_explanation *from)
{
	FIELDS_EXPLANATION(FIELDS_PUT)
}

static void answer_put_eta(struct wire_out *out, const struct dtss_eta *from)
{
	FIELDS_ETA(FIELDS_PUT)
}

static void answer_put_placement(struct wire_out *out, const struct dtss_placement *from)
{
	FIELDS_PLACEMENT(FIELDS_PUT)
}

static void answer_put_many(struct wire_out *out, const struct dtss_many_done *from)
{
	FIELDS_MANY_DONE(FIELDS_PUT)
}

/* ---- lists, which may be cut ---- */

/* A page that was cut goes on behind its last task, as one does that the node ended early. Who lists by id looks at no time. */
static size_t answer_put_list(struct wire_out *out, const struct dtss_answer *a, size_t budget)
{
	const struct dtss_task_view *const *tasks = a->u.list.tasks;
	size_t i, at = out->len;
	uint64_t next = a->u.list.next;
	int64_t next_ns = a->u.list.next_ns;

	wire_put32(out, 0);
	for (i = 0; i < a->u.list.count; i++) {
		size_t before = out->len;

		answer_put_task(out, tasks[i]);
		if (i == 0 || out->len + ANSWER_TAIL_BYTES + (i + 1) * ANSWER_LINKED_BYTES <= budget)
			continue;
		out->len = before;
		next = tasks[i - 1]->id.v;
		next_ns = tasks[i - 1]->finished_ns;
		break;
	}
	answer_set32(out, at, (uint32_t)i);
	wire_put64(out, next);
	wire_put64(out, (uint64_t)next_ns);
	return i;
}

static void answer_put_schedule(struct wire_out *out, const struct dtss_schedule_view *from)
{
	size_t cap;
	uint8_t *room;

	FIELDS_SCHEDULE(FIELDS_PUT)
	room = wire_rest(out, &cap);
	out->len += plan_encode(from->schedule, room, cap);
}

/* Of a signal there is a count, and nothing to show. */
static void answer_put_schedules(struct wire_out *out, const struct dtss_answer *a, size_t budget)
{
	const struct dtss_schedule_view *views = a->u.schedules.views;
	size_t i, at = out->len, shown = views != NULL ? a->u.schedules.count : 0;
	uint32_t more = a->u.schedules.more;

	wire_put32(out, (uint32_t)a->u.schedules.count);
	wire_put32(out, (uint32_t)shown);
	for (i = 0; i < shown; i++) {
		size_t before = out->len;

		answer_put_schedule(out, &views[i]);
		if (i == 0 || out->len + ANSWER_TAIL_BYTES <= budget)
			continue;
		out->len = before;
		answer_set32(out, at, (uint32_t)i);
		answer_set32(out, at + 4, (uint32_t)i);
		more = 1;
		break;
	}
	wire_put32(out, more);
}

static void answer_put_groups(struct wire_out *out, const struct dtss_answer *a)
{
	size_t i, state;

	wire_put32(out, (uint32_t)a->u.groups.count);
	for (i = 0; i < a->u.groups.count; i++) {
		const struct dtss_group *from = &a->u.groups.groups[i];

		FIELDS_GROUP(FIELDS_PUT)
		for (state = 0; state < DTSS_TASK_STATES; state++)
			wire_put64(out, from->tasks[state]);
	}
	wire_put8(out, a->u.groups.more != 0);
}

/* How many tasks it has, of those that there are links of. */
static size_t answer_put(struct wire_out *out, const struct dtss_answer *a, size_t budget)
{
	switch (a->type) {
	case DTSS_REQUEST_SUBMIT:
		answer_put_ids(out, a);
		return a->u.submit.count;
	case DTSS_REQUEST_LIST:
	case DTSS_REQUEST_FIND:
		return answer_put_list(out, a, budget);
	case DTSS_REQUEST_EXPLAIN:
		answer_put_explanation(out, a->u.explanation);
		return 1;
	case DTSS_REQUEST_MANY:
		answer_put_many(out, a->u.many);
		break;
	case DTSS_REQUEST_ETA:
		answer_put_eta(out, a->u.eta);
		break;
	case DTSS_REQUEST_PLACE:
		answer_put_placement(out, &a->u.placement);
		break;
	case DTSS_REQUEST_WORKERS:
		answer_put_workers(out, a);
		break;
	case DTSS_REQUEST_EVENTS:
		answer_put_events(out, a);
		break;
	case DTSS_REQUEST_SCHEDULE:
		answer_put_schedules(out, a, budget);
		break;
	case DTSS_REQUEST_GROUP:
	case DTSS_REQUEST_GROUPS:
	case DTSS_REQUEST_RECENT_GROUPS:
		answer_put_groups(out, a);
		break;
	case DTSS_REQUEST_CANCEL:
		wire_put8(out, a->u.cancel.stopping);
		break;
	case DTSS_REQUEST_RETRY:
		wire_put64(out, a->u.retry.v);
		return 1;
	case DTSS_REQUEST_GET:
		answer_put_task(out, a->u.task);
		return 1;
	case DTSS_REQUEST_STATS:
		answer_put_stats(out, a->u.stats);
		break;
	case DTSS_REQUEST_LOG_APPEND:
	case DTSS_REQUEST_LOG_READ:
	case DTSS_REQUEST_RELAY:
		answer_put_log(out, a);
		break;
	case DTSS_REQUEST_CELLS:
		cell_put_report(out, a->u.cells);
		break;
	default: /* Most other responses have no body. */
		if (share_is_request(a->type))
			share_put_answer(out, a);
		else if (forward_is_request(a->type))
			forward_put_answer(out, a);
		break;
	}
	return 0;
}

static int answer_has_progress(const struct dtss_task_links *links)
{
	return links->snoozes != 0 || links->progress.message != NULL;
}

static int answer_links_none(const struct dtss_task_links *links)
{
	return links->retried_by.v == 0 && links->culprit.v == 0 && links->known == 0 && links->indices.count == 0 &&
	       !answer_has_progress(links);
}

static void answer_put_links(struct wire_out *out, const struct dtss_task_links *links, size_t count)
{
	size_t i;

	while (count > 0 && answer_links_none(&links[count - 1]))
		count--;
	wire_put32(out, (uint32_t)count);
	for (i = 0; i < count; i++) {
		const struct dtss_task_links *from = &links[i];

		FIELDS_LINKS(FIELDS_PUT)
	}
}

static uint32_t answer_arrays(const struct dtss_task_links *links, size_t count)
{
	uint32_t arrays = 0;

	while (count > 0)
		arrays += links[--count].indices.count != 0;
	return arrays;
}

static void answer_put_arrays(struct wire_out *out, const struct dtss_task_links *links, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		const struct dtss_indices *from = &links[i].indices;

		if (from->count == 0)
			continue;
		wire_put32(out, (uint32_t)i);
		FIELDS_INDICES(FIELDS_PUT)
	}
}

static uint32_t answer_progress_count(const struct dtss_task_links *links, size_t count)
{
	uint32_t found = 0;

	while (count > 0)
		found += (uint32_t)answer_has_progress(&links[--count]);
	return found;
}

static void answer_put_progress(struct wire_out *out, const struct dtss_task_links *links, size_t count)
{
	wire_put32(out, answer_progress_count(links, count));
	for (size_t i = 0; i < count; i++) {
		const struct dtss_task_links *from = &links[i];

		if (!answer_has_progress(from))
			continue;
		wire_put32(out, (uint32_t)i);
		FIELDS_PROGRESS(FIELDS_PUT)
	}
}

/* In place of what would end the link to whoever reads it. */
static size_t answer_put_refusal(const struct dtss_answer *answer, void *buf, size_t cap)
{
	struct dtss_answer refusal;

	memset(&refusal, 0, sizeof refusal);
	refusal.token = answer->token;
	refusal.type = answer->type;
	refusal.result = DTSS_E_TOO_BIG;
	refusal.problem.field = "";
	refusal.problem.expected = "a response of at most 67108864 bytes";
	return answer_encode(&refusal, NULL, 0, 0, buf, cap);
}

size_t answer_encode(const struct dtss_answer *answer, const struct dtss_task_links *links, size_t link_count,
		     size_t budget, void *buf, size_t cap)
{
	const struct answer_held held = { .answer = *answer, .links = links, .link_count = link_count };

	return answer_encode_held(&held, budget, buf, cap);
}

size_t answer_encode_held(const struct answer_held *held, size_t budget, void *buf, size_t cap)
{
	const struct dtss_answer *answer = &held->answer;
	const struct dtss_task_links *links = held->links;
	struct wire_out out;
	size_t tasks = 0;
	uint32_t arrays, progress;

	wire_begin(&out, buf, cap, WIRE_ANSWER, 0);
	wire_put64(&out, answer->token);
	wire_put32(&out, answer->type);
	wire_put32(&out, (uint32_t)answer->result);
	if (answer->result < 0) {
		answer_put_problem(&out, answer);
	} else {
		tasks = answer_put(&out, answer, budget > 0 ? budget : SIZE_MAX);
		tasks = tasks < held->link_count ? tasks : held->link_count;
		answer_put_links(&out, links, tasks);
	}
	arrays = answer_arrays(links, tasks);
	progress = answer_progress_count(links, tasks) > 0 ? LINKS_NEWS_PROGRESS : 0;
	wire_put_news(&out,
		      WIRE_NEWS_KIND | (arrays > 0 ? LINKS_NEWS_INDICES : 0) | progress | forward_answer_news(held));
	if (arrays > 0) {
		wire_put32(&out, arrays);
		answer_put_arrays(&out, links, tasks);
	}
	if (progress)
		answer_put_progress(&out, links, tasks);
	forward_put_answer_news(&out, held);
	if (out.len > DTSS_LINK_FRAME_MAX)
		return answer_put_refusal(answer, buf, cap);
	return wire_end(&out);
}
