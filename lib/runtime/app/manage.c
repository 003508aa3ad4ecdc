/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "runtime/app/app.h"

/* Removing jobs, controlling queues and listing schedules. */

#define MANAGE_FULL_MS 6000
#define MANAGE_FULL_POLL_MS 50

/* This app's watches and waits get a finished job's result before the job is removed. */
static int manage_await_readers(struct dtss_app *app, uint64_t id)
{
	const uint64_t deadline_ns = app_deadline_ns(DTSS_LINK_PATIENCE_MS);
	struct hub_task task;

	for (; app_is_awaited(app, id); (void)poll(NULL, 0, 1)) {
		const int rc = dtss_now().mono_ns < deadline_ns ? hub_task(app->hub, id, &task) : DTSS_E_AGAIN;

		if (rc < 0 || !dtss_task_state_terminal(task.state))
			return rc < 0 ? rc : DTSS_E_STATE;
	}
	return 0;
}

/* After a full disk has refused a commit, the scheduler writes nothing for up to five seconds. A removal may fit after that. */
static int manage_ask_removal(struct dtss_app *app, struct hub_ask *ask)
{
	const uint64_t deadline_ns = app_deadline_ns(MANAGE_FULL_MS);
	int rc;

	while ((rc = hub_ask(app->hub, ask, DTSS_REQUEST_REMOVE)) == DTSS_E_NOSPC && dtss_now().mono_ns < deadline_ns)
		(void)poll(NULL, 0, MANAGE_FULL_POLL_MS);
	return rc;
}

int dtss_app_remove(struct dtss_app *app, dtss_task_id id)
{
	char message[HUB_MESSAGE_MAX] = "";
	struct hub_ask ask = { .message = message, .renamed_field = "dependents", .request.u.task = id };
	int rc;

	if ((rc = app_check_id(id)) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	rc = manage_await_readers(app, id.v);
	rc = app_refused(app, rc < 0 ? rc : manage_ask_removal(app, &ask), id.v, message);
	if (rc == DTSS_E_STATE)
		rc = app_because(DTSS_REASON_TASK_UNFINISHED,
				 app_fail(rc, "job %" PRIu64 " has not finished, or its handler is still running",
					  id.v));
	return app_leave(app, rc);
}

static int manage_set_paused(struct dtss_app *app, const char *queue, uint64_t paused)
{
	const struct dtss_queue_settings settings = {
		.size = sizeof settings, .queue = queue, .fields = DTSS_SHARE_PAUSED, .paused = paused
	};
	char message[HUB_MESSAGE_MAX];
	int rc;

	if ((rc = app_check_name(queue, "queue")) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	return app_leave(app, app_refused(app, hub_queue_set(app->hub, &settings, message), 0, message));
}

int dtss_app_pause(struct dtss_app *app, const char *queue)
{
	return manage_set_paused(app, queue, 1);
}

int dtss_app_resume(struct dtss_app *app, const char *queue)
{
	return manage_set_paused(app, queue, 0);
}

struct manage_counts {
	const char *queue;
	char after[DTSS_NAME_LEN_MAX + 1]; /* the last name of the previous page */
	uint32_t more;
	struct dtss_job_counts counts;
};

static void manage_keep_counts(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct manage_counts *found = ask->out;

	found->more = answer->u.queues.more;
	for (size_t i = 0; i < answer->u.queues.count; i++) {
		const struct dtss_queue_counts *queue = &answer->u.queues.queues[i];

		(void)snprintf(found->after, sizeof found->after, "%s", queue->name);
		if (strcmp(queue->name, found->queue) != 0)
			continue;
		found->more = 0;
		found->counts.paused = queue->view->paused;
		found->counts.waiting = queue->view->waiting;
		found->counts.running = queue->view->running;
		memcpy(found->counts.by_state, queue->tasks, sizeof queue->tasks);
	}
}

int dtss_app_counts(struct dtss_app *app, const char *queue, struct dtss_job_counts *ret_counts)
{
	char message[HUB_MESSAGE_MAX];
	struct manage_counts found = { .queue = queue, .more = 1 };
	struct hub_ask ask = { .keep = manage_keep_counts, .out = &found, .message = message };
	int rc;

	if ((rc = app_require(ret_counts, "ret_counts")) < 0 || (rc = app_check_name(queue, "queue")) < 0 ||
	    (rc = app_enter(app)) < 0)
		return rc;
	ask.request.u.queues.limit = DTSS_LIST_MAX;
	while (found.more && (rc = hub_ask(app->hub, &ask, DTSS_REQUEST_QUEUES)) == 0)
		ask.request.u.queues.after = found.after;
	if (rc == 0)
		*ret_counts = found.counts;
	return app_leave(app, app_refused(app, rc, 0, message));
}

void dtss_app_schedules_free(struct dtss_schedule_info *list)
{
	for (struct dtss_schedule_info *next; list != NULL; list = next) {
		next = list->next;
		free(list);
	}
}

/* The strings follow the struct in the same block. */
static struct dtss_schedule_info *manage_schedule_new(const struct dtss_schedule_view *view)
{
	const struct dtss_schedule *s = view->schedule;
	const char *job = s->task_count == 0 && s->task != NULL && s->task->name != NULL ? s->task->name : "";
	const char *cron = s->when != NULL ? s->when : "", *zone = s->zone != NULL ? s->zone : "UTC";
	struct dtss_schedule_info *info =
		malloc(sizeof *info + strlen(s->name) + strlen(cron) + strlen(zone) + strlen(job) + 4);
	char *at;

	if (info == NULL)
		return NULL;
	*info = (struct dtss_schedule_info){ .paused = view->paused,
					     .next_ns = view->next_ns,
					     .last_ns = view->last_ns,
					     .last_job = view->last_task,
					     .runs = view->runs,
					     .skips = view->skips };
	info->name = at = (char *)(info + 1);
	info->cron = at = stpcpy(at, s->name) + 1;
	info->zone = at = stpcpy(at, cron) + 1;
	info->job = at = stpcpy(at, zone) + 1;
	(void)stpcpy(at, job);
	return info;
}

struct manage_schedules {
	struct dtss_schedule_request page;
	struct dtss_schedule_info **tail;
	int count; /* or DTSS_E_NOMEM */
	uint32_t more;
};

static void manage_keep_schedules(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct manage_schedules *found = ask->out;

	for (size_t i = 0; i < answer->u.schedules.count; i++, found->count++) {
		if ((*found->tail = manage_schedule_new(&answer->u.schedules.views[i])) == NULL) {
			found->count = DTSS_E_NOMEM;
			return;
		}
		found->page.name = (*found->tail)->name;
		found->tail = &(*found->tail)->next;
	}
	found->more = answer->u.schedules.more;
}

int dtss_app_schedules(struct dtss_app *app, struct dtss_schedule_info **ret_list)
{
	char message[HUB_MESSAGE_MAX];
	struct dtss_schedule_info *list = NULL;
	struct manage_schedules found = {
		.page = { .size = sizeof found.page, .what = DTSS_SCHEDULE_LIST, .limit = DTSS_LIST_MAX }, .tail = &list
	};
	struct hub_ask ask = {
		.keep = manage_keep_schedules, .out = &found, .message = message, .request.u.schedule = &found.page
	};
	int rc;

	if ((rc = app_require(ret_list, "ret_list")) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	while ((rc = hub_ask(app->hub, &ask, DTSS_REQUEST_SCHEDULE)) == 0 && (rc = found.count) >= 0 && found.more)
		;
	if (rc < 0)
		dtss_app_schedules_free(list);
	else
		*ret_list = list;
	return app_leave(app, app_refused(app, rc, 0, message));
}
