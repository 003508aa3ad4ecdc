/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "runtime/app/app.h"

/* Reading, explaining, cancelling and retrying jobs. */

#define QUERY_LIMIT_DEFAULT 100
#define QUERY_WHY_MAX 65536
#define QUERY_STATES ((1U << DTSS_TASK_STATES) - (1U << DTSS_TASK_BLOCKED))

struct query_info {
	struct dtss_job_info info; /* It must be the first member. */
	struct hub_entry *entry;   /* owns the strings */
	char payload[] __attribute__((aligned(HUB_ALIGN)));
};

uint32_t dtss_job_info_reason(const struct dtss_job_info *info)
{
	return (uint32_t)((const struct query_info *)info)->entry->task.reason;
}

const struct dtss_warning *dtss_job_info_warning(const struct dtss_job_info *info, size_t i)
{
	const struct hub_warnings *warnings = ((const struct query_info *)info)->entry->warnings;

	return warnings != NULL && i < warnings->count ? &warnings->all[i] : NULL;
}

void dtss_job_info_free(struct dtss_job_info *info)
{
	while (info != NULL) {
		struct query_info *whole = (struct query_info *)info;

		info = info->next;
		hub_entries_free(whole->entry);
		free(whole);
	}
}

static struct dtss_job_info *query_info_new(struct hub_entry *entry)
{
	const struct dtss_task_spec *spec = entry->spec;
	const struct hub_task *task = &entry->task;
	struct query_info *whole = calloc(1, sizeof *whole + spec->payload_len + 1);

	if (whole == NULL)
		return NULL;
	if (spec->payload_len > 0)
		memcpy(whole->payload, spec->payload, spec->payload_len);
	whole->entry = entry;
	whole->info = (struct dtss_job_info){ .id = { task->id },
					      .state = task->state,
					      .attempts = entry->runs,
					      .name = spec->name != NULL ? spec->name : "",
					      .queue = spec->queue != NULL ? spec->queue : "default",
					      .payload = whole->payload,
					      .payload_len = spec->payload_len,
					      .error = task->detail,
					      .retried_by = { task->retried_by },
					      .created_ns = task->created_ns,
					      .started_ns = task->started_ns,
					      .finished_ns = task->finished_ns,
					      .progress = { task->done, task->total, task->progress },
					      .spec = spec };
	if (task->cause == DTSS_CAUSE_TIMEOUT && task->detail[0] == '\0')
		whole->info.error = "the attempt timed out";
	return &whole->info;
}

/* Takes ownership of the entries, and appends them at *tail. Returns their number. */
static int query_append(struct dtss_job_info ***tail, struct hub_entry *entries)
{
	int count = 0;

	for (struct hub_entry *next; entries != NULL; entries = next, count++) {
		**tail = query_info_new(entries);
		if (**tail == NULL) {
			hub_entries_free(entries);
			return app_no_memory();
		}
		*tail = &(**tail)->next;
		next = entries->next;
		entries->next = NULL;
	}
	return count;
}

int dtss_app_get(struct dtss_app *app, dtss_task_id id, struct dtss_job_info **ret_info)
{
	struct hub_entry *entry;
	int rc;

	if ((rc = app_require(ret_info, "ret_info")) < 0 || (rc = app_check_id(id)) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	rc = app_refused(app, hub_describe(app->hub, id.v, &entry), id.v, "");
	if (rc == 0)
		rc = query_append(&ret_info, entry);
	return app_leave(app, rc < 0 ? rc : 0);
}

static int query_list(struct dtss_app *app, const struct dtss_job_filter *filter, struct dtss_job_info **ret_list)
{
	const uint32_t limit = filter->limit != 0 ? filter->limit : QUERY_LIMIT_DEFAULT;
	struct dtss_task_query query = { .size = sizeof query,
					 .states = filter->states,
					 .order = DTSS_ORDER_NEWEST,
					 .after = filter->before.v,
					 .queue = filter->queue,
					 .name = filter->name,
					 .label_name = filter->label_name,
					 .label_value = filter->label_value };
	struct dtss_job_info *list = NULL, **tail = &list;
	char message[HUB_MESSAGE_MAX];
	struct hub_entry *entries;
	uint32_t count = 0;

	do {
		int rc;

		query.limit = limit - count < DTSS_LIST_MAX ? limit - count : DTSS_LIST_MAX;
		rc = app_refused(app, hub_find(app->hub, &query, message, -1, NULL, &entries), 0, message);
		if (rc < 0 || (rc = query_append(&tail, entries)) < 0) {
			dtss_job_info_free(list);
			return rc;
		}
		count += (uint32_t)rc;
	} while (query.after != 0 && count < limit);
	*ret_list = list;
	return (int)count;
}

static int query_check_filter(const char *value, const char *field)
{
	if (value != NULL && value[0] == '\0')
		return app_fail(DTSS_E_INVALID, "%s is empty; to select any value, pass NULL", field);
	return 0;
}

int dtss_app_list(struct dtss_app *app, const struct dtss_job_filter *filter, struct dtss_job_info **ret_list)
{
	struct dtss_job_filter copy;
	int rc;

	if ((rc = app_require(ret_list, "ret_list")) < 0 || (rc = app_import(&copy, sizeof copy, filter, "filter")) < 0)
		return rc;
	if (copy.limit > DTSS_APP_LIST_MAX)
		return app_fail(DTSS_E_TOO_BIG, "filter.limit is %" PRIu32 "; expected at most %d", copy.limit,
				DTSS_APP_LIST_MAX);
	if ((copy.states & ~QUERY_STATES) != 0)
		return app_fail(DTSS_E_INVALID, "filter.states must be a set of bits, such as 1 << DTSS_TASK_FAILED");
	if (copy.label_value != NULL && copy.label_name == NULL)
		return app_fail(DTSS_E_INVALID, "filter.label_value needs filter.label_name");
	if ((rc = query_check_filter(copy.queue, "filter.queue")) < 0 ||
	    (rc = query_check_filter(copy.name, "filter.name")) < 0 ||
	    (rc = query_check_filter(copy.label_name, "filter.label_name")) < 0)
		return rc;
	rc = app_enter(app);
	return rc < 0 ? rc : app_leave(app, query_list(app, &copy, ret_list));
}

/* Changes *id to the job's newest retry, if it has one, and returns the state of that job. */
static int query_follow(struct dtss_app *app, dtss_task_id *id)
{
	struct hub_follow follow = { .task = id->v };
	const int rc = hub_follow_run(app->hub, &follow, NULL);

	id->v = follow.task;
	return rc < 0 ? app_refused(app, rc, id->v, "") : (int)follow.state;
}

struct query_why {
	struct dtss_app *app;
	uint64_t awaited; /* the job's only unfinished dependency, or 0 */
	char text[QUERY_WHY_MAX];
};

/* The scheduler sees only a worker without slots, so the app supplies the reason. The caller holds the hub's lock. */
static void query_keep_why(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct dtss_explanation *e = answer->u.explanation;
	const int lacks_slot = e->why == DTSS_WHY_BUSY || e->why == DTSS_WHY_NOT_ONLINE;
	struct query_why *why = ask->out;
	struct dtss_app *app = why->app;
	const char *text = e->text;

	why->awaited = e->why == DTSS_WHY_DEPENDENCY && e->count == 1 ? e->task.v : 0;
	pthread_mutex_lock(&app->lock);
	if (lacks_slot && app->is_alone && app->closing)
		text = "the app is closing, so it starts no more jobs";
	else if (lacks_slot && app->is_alone && app->threads == NULL)
		text = "the app has no worker threads yet; call dtss_app_start()";
	if (lacks_slot && app->hub->abandoned > 0)
		(void)snprintf(why->text, sizeof why->text,
			       "hung handlers occupy %" PRIu32 " of %d threads in this app; %s", app->hub->abandoned,
			       app->thread_count, text);
	else
		(void)snprintf(why->text, sizeof why->text, "%s", text);
	pthread_mutex_unlock(&app->lock);
}

/* The scheduler explains an unfinished job. For a finished one, the message of dtss_app_wait() has more detail. */
static int query_why(struct dtss_app *app, uint64_t task, struct query_why *ret_why)
{
	struct hub_ask ask = { .keep = query_keep_why, .out = ret_why, .request.u.task.v = task };
	char *text = ret_why->text;
	struct hub_task awaited;
	struct hub_entry *entry;
	int rc = hub_describe(app->hub, task, &entry);

	if (rc < 0)
		return rc;
	ret_why->app = app;
	if (dtss_task_state_terminal(entry->task.state)) {
		app_describe_job(&entry->task, entry->spec->name, text);
	} else if ((rc = hub_ask(app->hub, &ask, DTSS_REQUEST_EXPLAIN)) == 0 &&
		   entry->task.state == DTSS_TASK_DELAYED && entry->task.detail[0] != '\0') {
		/* The scheduler reports only the length of a backoff, and not its reason, such as a missing handler. */
		(void)snprintf(text + strlen(text), QUERY_WHY_MAX - strlen(text), "; its last attempt ended with: %s",
			       entry->task.detail);
	} else if (ret_why->awaited != 0 && hub_task(app->hub, ret_why->awaited, &awaited) == 0 &&
		   awaited.state == DTSS_TASK_CANCELLED) {
		(void)snprintf(text, QUERY_WHY_MAX,
			       "job %" PRIu64 " was cancelled, but its handler is still running; job %" PRIu64
			       " waits until that handler returns or its grace period ends",
			       awaited.id, task);
	}
	hub_entries_free(entry);
	return rc;
}

int dtss_app_why(struct dtss_app *app, dtss_task_id id, char **ret_text)
{
	struct query_why *why;
	char *copy = NULL;
	int rc;

	if ((rc = app_require(ret_text, "ret_text")) < 0 || (rc = app_check_id(id)) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	why = calloc(1, sizeof *why);
	if (why != NULL && (rc = query_follow(app, &id)) >= 0 &&
	    (rc = app_refused(app, query_why(app, id.v, why), id.v, "")) == 0)
		copy = app_copy(why->text, strlen(why->text));
	if (copy != NULL)
		*ret_text = copy;
	else if (rc == 0)
		rc = app_no_memory();
	free(why);
	return app_leave(app, rc);
}

int dtss_app_cancel(struct dtss_app *app, dtss_task_id id)
{
	struct hub_follow follow = { .task = id.v, .goal = HUB_GOAL_CANCEL };
	char message[HUB_MESSAGE_MAX];
	int rc;

	if ((rc = app_check_id(id)) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	rc = hub_follow_run(app->hub, &follow, message);
	if (rc == HUB_ENDED)
		return app_leave(app, app_because(DTSS_REASON_TASK_FINISHED,
						  app_fail(DTSS_E_STATE, APP_ALREADY_FINISHED, follow.task,
							   dtss_task_state_name(follow.state))));
	return app_leave(app, app_refused(app, rc < 0 ? rc : 0, follow.task, message));
}

/* Returns 1 if the job, which has finished, has not succeeded. */
static int query_has_failed(struct dtss_app *app, uint64_t id)
{
	struct hub_task task;

	return hub_task(app->hub, id, &task) == 0 && task.state != DTSS_TASK_SUCCEEDED;
}

int dtss_app_retry(struct dtss_app *app, dtss_task_id id, dtss_task_id *ret_id)
{
	const uint64_t given = id.v;
	char message[HUB_MESSAGE_MAX];
	uint64_t retry = 0;
	int rc;

	if ((rc = app_check_id(id)) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	rc = query_follow(app, &id);
	if (rc == DTSS_TASK_SUCCEEDED && id.v != given && query_has_failed(app, given))
		rc = app_because(DTSS_REASON_TASK_SUCCEEDED,
				 app_fail(DTSS_E_STATE,
					  "job %" PRIu64 " has already been retried, and has succeeded as job %" PRIu64
					  "; to run it once more, retry that job",
					  given, id.v));
	if (rc >= 0 && !dtss_task_state_terminal((uint32_t)rc))
		rc = app_because(DTSS_REASON_TASK_UNFINISHED,
				 app_fail(DTSS_E_STATE, "job %" PRIu64 " has not finished, so it cannot be retried",
					  id.v));
	if (rc >= 0)
		rc = app_refused(app, hub_retry(app->hub, id.v, &retry, message), id.v, message);
	if (rc == 0 && ret_id != NULL)
		ret_id->v = retry;
	return app_leave(app, rc);
}
