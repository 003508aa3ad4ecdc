/* SPDX-License-Identifier: MIT */
#include "codec/cell_map.h"
#include "codec/answer.h"
#include "codec/fields.h"
#include "codec/forward.h"
#include "codec/parts.h"
#include "codec/record.h"
#include "codec/share.h"
#include "codec/spec.h"

/* What they take, at least. */
#define ANSWER_ATTEMPT_BYTES ((size_t)(0 FIELDS_ATTEMPT(FIELDS_MIN) + PARTS_OUTCOME_MIN))
#define ANSWER_TASK_BYTES ((size_t)(0 FIELDS_TASK(FIELDS_MIN) + SPEC_STRINGS_AT + 4))
#define ANSWER_WORKER_BYTES ((size_t)(0 FIELDS_WORKER(FIELDS_MIN) + 2 * 4))
#define ANSWER_SCHEDULE_BYTES ((size_t)(0 FIELDS_SCHEDULE(FIELDS_MIN) + WIRE_HEADER))
#define ANSWER_GROUP_BYTES ((size_t)(0 FIELDS_GROUP(FIELDS_MIN) + DTSS_TASK_STATES * 8))
#define ANSWER_LINKS_BYTES ((size_t)(0 FIELDS_LINKS(FIELDS_MIN)))

static void answer_get_problem(struct pass *p, struct dtss_answer *a)
{
	uint64_t subject;

	a->problem.field = pass_text(p, FIELDS_TEXT_MAX);
	a->problem.expected = pass_text(p, FIELDS_TEXT_MAX);
	a->problem.index = (size_t)wire_get64(&p->in);
	subject = wire_get64(&p->in);
	if (a->type == DTSS_REQUEST_SUBMIT)
		a->u.submit.conflict.v = subject;
	else if (a->type == DTSS_REQUEST_LOG_APPEND || a->type == DTSS_REQUEST_LOG_READ)
		a->u.log.offset = subject;
	else if (a->type == DTSS_REQUEST_EVENTS)
		a->u.events.last = subject;
}

static void answer_get_ids(struct pass *p, struct dtss_answer *a)
{
	size_t count = pass_count(p, DTSS_SUBMIT_MANY_MAX, 8 + 1), i;
	dtss_task_id *ids = pass_array(p, count, sizeof *ids);
	const uint8_t *bytes = wire_take(&p->in, count * 8);

	for (i = 0; ids != NULL && i < count; i++)
		ids[i].v = wire_next64(&bytes);
	a->u.submit.ids = ids;
	a->u.submit.known = wire_get_bytes(&p->in, count);
	a->u.submit.count = count;
}

static void answer_get_attempt(struct pass *p, struct dtss_attempt_view *to)
{
	FIELDS_ATTEMPT(FIELDS_GET)
	parts_get_outcome(&p->in, &to->outcome);
}

/* room: for what stands behind its pointers, of a task that is in the block itself. */
static void answer_get_task(struct pass *p, struct dtss_task_view *to)
{
	struct dtss_task_spec *spec = pass_array(p, 1, sizeof *spec), first_spec;
	struct dtss_attempt_view *attempts, first;
	size_t i;

	FIELDS_TASK(FIELDS_GET)
	pass_spec(p, spec != NULL ? spec : &first_spec, 1);
	to->spec = spec;
	to->attempt_count = pass_count(p, DTSS_ATTEMPTS_MAX, ANSWER_ATTEMPT_BYTES);
	attempts = pass_array(p, to->attempt_count, sizeof *attempts);
	for (i = 0; i < to->attempt_count && !p->in.failed; i++)
		answer_get_attempt(p, attempts != NULL ? &attempts[i] : &first);
	to->attempts = attempts;
}

static void answer_get_one(struct pass *p, struct dtss_answer *a)
{
	struct dtss_task_view *task = pass_array(p, 1, sizeof *task), first;

	answer_get_task(p, task != NULL ? task : &first);
	a->u.task = task;
}

static void answer_get_stats(struct pass *p, struct dtss_answer *a)
{
	struct dtss_stats *stats = pass_array(p, 1, sizeof *stats), first, *to = stats != NULL ? stats : &first;
	size_t i;

	to->size = sizeof *to;
	for (i = 0; i < DTSS_TASK_STATES; i++)
		to->live[i] = wire_get64(&p->in);
	for (i = 0; i < DTSS_TASK_STATES; i++)
		to->totals[i] = wire_get64(&p->in);
	for (i = 0; i < DTSS_WORKER_STATUSES; i++)
		to->workers[i] = wire_get64(&p->in);
	FIELDS_STATS(FIELDS_GET)
	a->u.stats = stats;
}

static void answer_get_log(struct pass *p, struct dtss_answer *a)
{
	a->u.log.offset = wire_get64(&p->in);
	a->u.log.attempt = wire_get32(&p->in);
	a->u.log.ended = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
	a->u.log.len = pass_count(p, SIZE_MAX, 1);
	a->u.log.data = wire_get_bytes(&p->in, a->u.log.len);
}

static void answer_get_list(struct pass *p, struct dtss_answer *a)
{
	size_t count = pass_count(p, DTSS_LIST_MAX, ANSWER_TASK_BYTES), i;
	const struct dtss_task_view **tasks = pass_array(p, count, sizeof *tasks);
	struct dtss_task_view *views = pass_array(p, count, sizeof *views), first;

	for (i = 0; i < count && !p->in.failed; i++) {
		answer_get_task(p, views != NULL ? &views[i] : &first);
		if (tasks != NULL)
			tasks[i] = &views[i];
	}
	a->u.list.tasks = tasks;
	a->u.list.count = count;
	a->u.list.next = wire_get64(&p->in);
	a->u.list.next_ns = (int64_t)wire_get64(&p->in);
}

static void answer_get_explanation(struct pass *p, struct dtss_answer *a)
{
	struct dtss_explanation *explanation = pass_array(p, 1, sizeof *explanation), first;
	struct dtss_explanation *to = explanation != NULL ? explanation : &first;

	to->size = sizeof *to;
	FIELDS_EXPLANATION(FIELDS_GET)
	a->u.explanation = explanation;
}

static void answer_get_eta(struct pass *p, struct dtss_answer *a)
{
	struct dtss_eta *eta = pass_array(p, 1, sizeof *eta), first, *to = eta != NULL ? eta : &first;

	to->size = sizeof *to;
	FIELDS_ETA(FIELDS_GET)
	a->u.eta = eta;
}

static void answer_get_placement(struct pass *p, struct dtss_placement *to)
{
	FIELDS_PLACEMENT(FIELDS_GET)
}

static void answer_get_many(struct pass *p, struct dtss_answer *a)
{
	struct dtss_many_done *many = pass_array(p, 1, sizeof *many), first, *to = many != NULL ? many : &first;

	to->size = sizeof *to;
	FIELDS_MANY_DONE(FIELDS_GET)
	a->u.many = many;
}

static void answer_get_worker(struct pass *p, struct dtss_worker_view *to)
{
	FIELDS_WORKER(FIELDS_GET)
	to->tag_count = pass_count(p, DTSS_WORKER_TAGS_MAX, PARTS_STRING_MIN);
	to->resource_count = pass_count(p, DTSS_RESOURCES_MAX, PARTS_RESOURCE_MIN);
	to->tags = pass_texts(p, to->tag_count, DTSS_TAG_LEN_MAX);
	to->resources = pass_resources(p, to->resource_count);
}

static void answer_get_workers(struct pass *p, struct dtss_answer *a)
{
	size_t count = pass_count(p, SIZE_MAX, ANSWER_WORKER_BYTES), i;
	struct dtss_worker_view *workers = pass_array(p, count, sizeof *workers), first;

	for (i = 0; i < count && !p->in.failed; i++)
		answer_get_worker(p, workers != NULL ? &workers[i] : &first);
	a->u.workers.workers = workers;
	a->u.workers.count = count;
}

static void answer_get_events(struct pass *p, struct dtss_answer *a)
{
	size_t name_count = pass_count(p, DTSS_EVENTS_MAX, PARTS_STRING_MIN), count, i;
	const char *const *names = pass_texts(p, name_count, DTSS_ACTOR_LEN_MAX);
	struct dtss_event *events, first;
	const char **actors;
	uint32_t actor;

	count = pass_count(p, DTSS_EVENTS_MAX, BATCH_EVENT_BYTES + 4);
	events = pass_array(p, count, sizeof *events);
	actors = pass_array(p, count, sizeof *actors);
	for (i = 0; i < count && !p->in.failed; i++) {
		batch_get_event(&p->in, events != NULL ? &events[i] : &first);
		actor = wire_in_range(&p->in, wire_get32(&p->in), 0, (uint32_t)name_count);
		if (actors != NULL && actor > 0 && !p->in.failed)
			actors[i] = names[actor - 1];
	}
	a->u.events.events = events;
	a->u.events.actors = actors;
	a->u.events.count = count;
	a->u.events.last = wire_get64(&p->in);
}

static void answer_get_schedule(struct pass *p, struct dtss_schedule_view *to)
{
	to->size = sizeof *to;
	FIELDS_SCHEDULE(FIELDS_GET)
	to->schedule = pass_schedule(p, 1);
}

static void answer_get_schedules(struct pass *p, struct dtss_answer *a)
{
	size_t count = wire_get32(&p->in), shown = pass_count(p, DTSS_SCHEDULES_MAX, ANSWER_SCHEDULE_BYTES), i;
	struct dtss_schedule_view *views = pass_array(p, shown, sizeof *views), first;

	p->in.failed |= shown != 0 && shown != count;
	for (i = 0; i < shown && !p->in.failed; i++)
		answer_get_schedule(p, views != NULL ? &views[i] : &first);
	a->u.schedules.views = views;
	a->u.schedules.count = count;
	a->u.schedules.more = wire_get32(&p->in);
}

static void answer_get_groups(struct pass *p, struct dtss_answer *a)
{
	size_t count = pass_count(p, DTSS_LIST_MAX, ANSWER_GROUP_BYTES), i, state;
	struct dtss_group *groups = pass_array(p, count, sizeof *groups), first;

	for (i = 0; i < count && !p->in.failed; i++) {
		struct dtss_group *to = groups != NULL ? &groups[i] : &first;

		to->size = sizeof *to;
		FIELDS_GROUP(FIELDS_GET)
		for (state = 0; state < DTSS_TASK_STATES; state++)
			to->tasks[state] = wire_get64(&p->in);
	}
	a->u.groups.groups = groups;
	a->u.groups.count = count;
	a->u.groups.more = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}

static void answer_get_type(struct pass *p, struct dtss_answer *a)
{
	switch (a->type) {
	case DTSS_REQUEST_SUBMIT:
		answer_get_ids(p, a);
		break;
	case DTSS_REQUEST_CANCEL:
		a->u.cancel.stopping = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
		break;
	case DTSS_REQUEST_RETRY:
		a->u.retry.v = wire_get64(&p->in);
		break;
	case DTSS_REQUEST_GET:
		answer_get_one(p, a);
		break;
	case DTSS_REQUEST_CELLS:
		a->u.cells = cell_get_report(p);
		break;
	case DTSS_REQUEST_STATS:
		answer_get_stats(p, a);
		break;
	case DTSS_REQUEST_LOG_APPEND:
	case DTSS_REQUEST_LOG_READ:
	case DTSS_REQUEST_RELAY:
		answer_get_log(p, a);
		break;
	case DTSS_REQUEST_LIST:
	case DTSS_REQUEST_FIND:
		answer_get_list(p, a);
		break;
	case DTSS_REQUEST_EXPLAIN:
		answer_get_explanation(p, a);
		break;
	case DTSS_REQUEST_MANY:
		answer_get_many(p, a);
		break;
	case DTSS_REQUEST_ETA:
		answer_get_eta(p, a);
		break;
	case DTSS_REQUEST_PLACE:
		answer_get_placement(p, &a->u.placement);
		break;
	case DTSS_REQUEST_WORKERS:
		answer_get_workers(p, a);
		break;
	case DTSS_REQUEST_EVENTS:
		answer_get_events(p, a);
		break;
	case DTSS_REQUEST_SCHEDULE:
		answer_get_schedules(p, a);
		break;
	case DTSS_REQUEST_GROUP:
	case DTSS_REQUEST_GROUPS:
	case DTSS_REQUEST_RECENT_GROUPS:
		answer_get_groups(p, a);
		break;
	case DTSS_REQUEST_HOLD:
	case DTSS_REQUEST_RELEASE:
	case DTSS_REQUEST_REMOVE:
	case DTSS_REQUEST_HEARTBEAT:
	case DTSS_REQUEST_DRAIN:
	case DTSS_REQUEST_CORDON:
	case DTSS_REQUEST_UNCORDON:
	case DTSS_REQUEST_FORGET:
		break;
	default:
		forward_get_answer(p, a);
	}
}

static void answer_get_links(struct pass *p, struct answer_held *held)
{
	size_t count = pass_count(p, DTSS_SUBMIT_MANY_MAX, ANSWER_LINKS_BYTES), i;
	struct dtss_task_links *links = pass_array(p, count, sizeof *links), first;

	for (i = 0; i < count; i++) {
		struct dtss_task_links *to = links != NULL ? &links[i] : &first;

		memset(to, 0, sizeof *to);
		to->size = sizeof *to;
		FIELDS_LINKS(FIELDS_GET)
	}
	held->links = links;
	held->link_count = count;
}

static void answer_get_arrays(struct pass *p, struct answer_held *held)
{
	uint32_t count = wire_get32(&p->in), i, last = 0;

	if (count == 0)
		p->in.failed = 1;
	for (i = 0; i < count && !p->in.failed; i++) {
		uint32_t at = wire_get32(&p->in);
		struct dtss_indices first, *to = &first;

		if (at >= held->link_count || (i > 0 && at <= last)) {
			p->in.failed = 1;
			return;
		}
		if (held->links != NULL)
			to = &((struct dtss_task_links *)held->links)[at].indices; /* which are being made */
		FIELDS_INDICES(FIELDS_GET)
		if (to->count == 0)
			p->in.failed = 1;
		last = at;
	}
}

static void answer_get_progress(struct pass *p, struct answer_held *held)
{
	const uint32_t count = wire_in_range(&p->in, wire_get32(&p->in), 1, (uint32_t)held->link_count);

	for (uint32_t i = 0, least = 0; i < count && !p->in.failed; i++) {
		const uint32_t at = wire_in_range(&p->in, wire_get32(&p->in), least, (uint32_t)held->link_count - 1);
		struct dtss_task_links first, *to = &first;

		if (held->links != NULL && !p->in.failed)
			to = (struct dtss_task_links *)&held->links[at]; /* The decoder still owns them. */
		FIELDS_PROGRESS(FIELDS_GET)
		p->in.failed |= to->snoozes == 0 && to->progress.message == NULL;
		least = at + 1;
	}
}

/* What a later release says beyond it is left out. */
static void answer_get_news(struct pass *p, struct answer_held *held)
{
	uint32_t news = wire_get_news(&p->in, UINT32_MAX);

	if (news & LINKS_NEWS_INDICES)
		answer_get_arrays(p, held);
	if (news & LINKS_NEWS_PROGRESS)
		answer_get_progress(p, held);
	forward_get_answer_news(p, news, held);
	if ((news & ~(WIRE_NEWS_KIND | WIRE_NEWS_VALUE | LINKS_NEWS_KNOWN)) != 0)
		p->in.left = 0;
}

static void answer_get(struct pass *p, void *object)
{
	struct answer_held *held = object;
	struct dtss_answer *a = &held->answer;

	a->size = sizeof *a;
	a->token = wire_get64(&p->in);
	a->type = wire_get32(&p->in);
	a->result = (int32_t)wire_get32(&p->in);
	if (a->result < 0) {
		answer_get_problem(p, a);
	} else {
		if (share_is_request(a->type))
			share_get_answer(p, a);
		else
			answer_get_type(p, a);
		answer_get_links(p, held);
	}
	answer_get_news(p, held);
}

int answer_decode(const void *data, size_t len, const struct dtss_mem *mem, struct answer_held **ret_answer)
{
	struct answer_held first;
	void *answer = NULL;
	int error = pass_decode(data, len, WIRE_ANSWER, mem, answer_get, &first, sizeof first, &answer);

	if (error == DTSS_OK)
		*ret_answer = answer;
	return error == DTSS_E_TOO_BIG ? DTSS_E_VERSION : error;
}

void answer_free(struct answer_held *answer, const struct dtss_mem *mem)
{
	block_free(answer, mem);
}
