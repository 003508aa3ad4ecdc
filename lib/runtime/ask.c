/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "runtime/impl.h"

/* Requests, whose answers any thread may find: it hands them to who waits. */

static void ask_done(struct hub *h, struct hub_ask *ask, int result)
{
	struct hub_ask **link = &h->asks;

	while (*link != ask)
		link = &(*link)->next;
	*link = ask->next;
	ask->result = result;
	ask->done = 1;
	if (ask->came != NULL)
		pthread_cond_signal(ask->came);
}

void hub_answered(struct hub *h, const struct dtss_answer *answer)
{
	struct hub_ask *ask = (struct hub_ask *)(uintptr_t)answer->token;
	const struct dtss_problem *problem = &answer->problem;

	if (answer->result == 0 && ask->keep != NULL)
		ask->keep(ask, answer);
	if (answer->result < 0 && ask->message != NULL && problem->field != NULL && problem->field[0] != '\0')
		snprintf(ask->message, HUB_MESSAGE_MAX, "%s: expected %s", problem->field, problem->expected);
	ask_done(h, ask, answer->result);
}

void hub_asks_drop(struct hub *h)
{
	while (h->asks != NULL)
		ask_done(h, h->asks, DTSS_E_CLOSED);
}

int hub_begin(struct hub *h, struct hub_ask *ask)
{
	int rc;

	ask->request.size = sizeof ask->request;
	ask->request.token = (uint64_t)(uintptr_t)ask;
	ask->done = 0;
	rc = h->closing ? DTSS_E_CLOSED : dtss_node_request(h->node, dtss_now(), &ask->request);
	if (rc < 0)
		return rc;
	ask->next = h->asks;
	h->asks = ask;
	return 0;
}

static int hub_ask(struct hub *h, struct hub_ask *ask, uint32_t type)
{
	pthread_cond_t came = PTHREAD_COND_INITIALIZER;
	int rc;

	ask->request.type = type;
	ask->came = &came;
	if (ask->message != NULL)
		ask->message[0] = '\0';
	pthread_mutex_lock(&h->lock);
	rc = hub_begin(h, ask);
	if (rc == 0) {
		hub_turn(h);
		while (!ask->done)
			pthread_cond_wait(&came, &h->lock);
		rc = ask->result;
	}
	pthread_mutex_unlock(&h->lock);
	pthread_cond_destroy(&came);
	if (rc < 0 && ask->message != NULL && ask->message[0] == '\0')
		snprintf(ask->message, HUB_MESSAGE_MAX, "%s", dtss_strerror(rc));
	return rc;
}

static void keep_ids(struct hub_ask *ask, const struct dtss_answer *answer)
{
	uint64_t *ids = ask->out;
	size_t i;

	for (i = 0; i < answer->u.submit.count; i++)
		ids[i] = answer->u.submit.ids[i].v;
}

int hub_submit(struct hub *h, const struct dtss_task_spec *specs, size_t count, uint64_t *ret_ids, char *message)
{
	struct hub_ask ask = { .keep = keep_ids, .out = ret_ids, .message = message };

	ask.request.u.submit.specs = specs;
	ask.request.u.submit.count = count;
	return hub_ask(h, &ask, DTSS_REQUEST_SUBMIT);
}

int hub_check(const struct dtss_task_spec *spec, char *message)
{
	struct dtss_problem problem;
	int rc = dtss_spec_check(spec, &problem);

	if (rc < 0)
		snprintf(message, HUB_MESSAGE_MAX, "%s: expected %s", problem.field, problem.expected);
	return rc;
}

static void hub_copy_task(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct dtss_task_view *view = answer->u.task;
	struct hub_task *task = ask->out;

	memset(task, 0, sizeof *task);
	task->state = view->state;
	task->cause = view->cause;
	task->attempts = (uint32_t)view->attempt_count;
	snprintf(task->name, sizeof task->name, "%s", view->spec->name != NULL ? view->spec->name : "");
	if (view->attempt_count > 0) {
		const struct dtss_outcome *outcome = &view->attempts[view->attempt_count - 1].outcome;

		task->exit_code = outcome->exit_code;
		snprintf(task->detail, sizeof task->detail, "%s", outcome->detail != NULL ? outcome->detail : "");
	}
}

int hub_task(struct hub *h, uint64_t task, struct hub_task *ret_task)
{
	struct hub_ask ask = { .keep = hub_copy_task, .out = ret_task };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_GET);
}

static void keep_text(struct hub_text *text, const void *data, size_t len)
{
	text->len = len < sizeof text->text ? len : sizeof text->text;
	memcpy(text->text, data, text->len);
}

static void keep_log(struct hub_ask *ask, const struct dtss_answer *answer)
{
	keep_text(ask->out, answer->u.log.data, answer->u.log.len);
}

int hub_result(struct hub *h, uint64_t task, struct hub_text *ret_text)
{
	struct hub_ask ask = { .keep = keep_log, .out = ret_text };

	ask.request.u.log_read.task.v = task;
	ask.request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
	return hub_ask(h, &ask, DTSS_REQUEST_LOG_READ);
}

static void keep_why(struct hub_ask *ask, const struct dtss_answer *answer)
{
	keep_text(ask->out, answer->u.explanation->text, strlen(answer->u.explanation->text));
}

int hub_why(struct hub *h, uint64_t task, struct hub_text *ret_text)
{
	struct hub_ask ask = { .keep = keep_why, .out = ret_text };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_EXPLAIN);
}

int hub_cancel(struct hub *h, uint64_t task, char *message)
{
	struct hub_ask ask = { .message = message };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_CANCEL);
}

int hub_schedule(struct hub *h, const struct dtss_schedule *schedule, char *message)
{
	struct dtss_schedule_request put = { .size = sizeof put, .what = DTSS_SCHEDULE_PUT, .schedule = schedule };
	struct hub_ask ask = { .message = message };

	ask.request.u.schedule = &put;
	return hub_ask(h, &ask, DTSS_REQUEST_SCHEDULE);
}

static void keep_group(struct hub_ask *ask, const struct dtss_answer *answer)
{
	memcpy(ask->out, answer->u.groups.groups[0].tasks, sizeof answer->u.groups.groups[0].tasks);
}

int hub_group(struct hub *h, const char *name, uint64_t *ret_tasks)
{
	struct hub_ask ask = { .keep = keep_group, .out = ret_tasks };

	ask.request.u.group.name = name;
	return hub_ask(h, &ask, DTSS_REQUEST_GROUP);
}

/* ---- what is left ---- */

struct left {
	const struct hub *hub;
	uint64_t next;
	int found;
};

static int left_has(const struct hub *h, const char *tag)
{
	size_t i;

	for (i = 0; i < h->tag_count; i++)
		if (strcmp(h->tags[i], tag) == 0)
			return 1;
	return strcmp(tag, DTSS_TAG_RELEASE_2) == 0;
}

static int left_is_ours(const struct hub *h, const struct dtss_task_view *view)
{
	size_t i;

	if ((view->state == DTSS_TASK_DELAYED && view->attempt_count == 0) || view->spec->argc > 0)
		return 0;
	if (view->spec->tag_count == 0 && left_has(h, DTSS_TAG_TAKES_TAGGED))
		return 0;
	for (i = 0; i < view->spec->tag_count; i++)
		if (!left_has(h, view->spec->tags[i]))
			return 0;
	return 1;
}

static void keep_left(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct left *left = ask->out;
	size_t i;

	for (i = 0; i < answer->u.list.count && !left->found; i++)
		left->found = left_is_ours(left->hub, answer->u.list.tasks[i]);
	left->next = answer->u.list.next;
}

int hub_left(struct hub *h)
{
	struct left left = { h, 0, 0 };
	int rc;

	do {
		struct hub_ask ask = { .keep = keep_left, .out = &left };

		ask.request.u.list.states = 1u << DTSS_TASK_DELAYED | 1u << DTSS_TASK_READY | 1u << DTSS_TASK_LEASED |
					    1u << DTSS_TASK_RUNNING;
		ask.request.u.list.limit = left.next == 0 ? 1 : DTSS_LIST_MAX; /* The first one mostly decides. */
		ask.request.u.list.after = left.next;
		rc = hub_ask(h, &ask, DTSS_REQUEST_LIST);
	} while (rc == 0 && !left.found && left.next != 0);
	return rc < 0 ? rc : left.found;
}
