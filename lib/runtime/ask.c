/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/check.h"
#include "base/units.h"
#include "codec/outcome.h"
#include "codec/task/rejection.h"
#include "node/worker/tune.h"
#include "runtime/impl.h"

/* Requests, whose answers any thread may find: it hands them to who waits. */

/* Each thread keeps the failure of its last request. A __thread variable would make the library need ld.so. */
struct ask_failure {
	int error;
	uint32_t reason;
	char cell_problem[]; /* "" unless another cell or an older scheduler has caused the error */
};
static pthread_once_t ask_key_once = PTHREAD_ONCE_INIT;
static pthread_key_t ask_key;
static int ask_has_key;

static void ask_key_create(void)
{
	ask_has_key = pthread_key_create(&ask_key, free) == 0;
}

/* Returns the previous failure, which the caller frees. */
static struct ask_failure *ask_swap_failure(struct ask_failure *failure)
{
	const int has_key = pthread_once(&ask_key_once, ask_key_create) == 0 && ask_has_key;
	struct ask_failure *previous = has_key ? pthread_getspecific(ask_key) : NULL;

	if (!has_key || pthread_setspecific(ask_key, failure) != 0)
		free(failure); /* Setting a key can fail only the first time, when there is no previous value. */
	return previous;
}

/* Without memory, the error has its general reason and names no cell. */
static void ask_note_failure(int error, uint32_t reason, const char *cell_problem)
{
	const size_t size = strlen(cell_problem) + 1;
	const int is_specific = size > 1 || (reason != 0 && reason != DTSS_REASON_OF_ERROR(error));
	struct ask_failure *failure = is_specific ? malloc(sizeof *failure + size) : NULL;

	if (failure != NULL) {
		failure->error = error;
		failure->reason = reason;
		memcpy(failure->cell_problem, cell_problem, size);
	}
	free(ask_swap_failure(failure));
}

int hub_failure(int error, char *cell_problem)
{
	struct ask_failure *failure = ask_swap_failure(NULL);
	const int applies = failure != NULL && failure->error == error;
	const uint32_t reason = applies && failure->reason != 0 ? failure->reason : DTSS_REASON_OF_ERROR(error);

	if (cell_problem != NULL)
		snprintf(cell_problem, HUB_MESSAGE_MAX, "%s", applies ? failure->cell_problem : "");
	free(failure);
	return (int)reason;
}

void hub_reason_code(int error, uint32_t reason, char *message)
{
	snprintf(message, HUB_MESSAGE_MAX, "%s", dtss_reason_code(reason != 0 ? reason : DTSS_REASON_OF_ERROR(error)));
}

/* The text about another cell is a sentence. Unless that cell is merely unavailable, it also describes the outcome. */
static void ask_explain(const struct dtss_answer *answer, uint32_t reason, char *message)
{
	const struct dtss_problem *problem = &answer->problem;

	if (answer->result == DTSS_E_DENIED)
		snprintf(message, HUB_MESSAGE_MAX, "permission denied: %s", problem->expected);
	else if (strcmp(problem->field, DTSS_CELL_FIELD) != 0)
		snprintf(message, HUB_MESSAGE_MAX, "%s: expected %s", problem->field, problem->expected);
	else if (answer->result == DTSS_E_UNKNOWN && reason == DTSS_REASON_CELL_UNAVAILABLE)
		snprintf(message, HUB_MESSAGE_MAX, "%.400s; %s", problem->expected, dtss_strerror(answer->result));
	else
		snprintf(message, HUB_MESSAGE_MAX, "%s", problem->expected);
}

/* Removes the request from those that wait, and returns it. Returns NULL if its caller has given up. */
static struct hub_ask *ask_take(struct hub *h, uint64_t token)
{
	struct hub_ask **link = &h->asks, *ask;

	while ((ask = *link) != NULL && ask->request.token != token)
		link = &ask->next;
	if (ask != NULL)
		*link = ask->next;
	return ask;
}

static void ask_done(struct hub_ask *ask, int result)
{
	ask->result = result;
	ask->done = 1;
	if (ask->came != NULL)
		pthread_cond_signal(ask->came);
	if (ask->answered != NULL)
		ask->answered(ask);
}

/* Ends a request without its response, which is ignored if it still arrives. */
static void ask_drop(struct hub *h, struct hub_ask *ask, int error)
{
	(void)ask_take(h, ask->request.token);
	ask_done(ask, error);
}

void hub_ask_forget(struct hub *h, struct hub_ask *ask)
{
	(void)ask_take(h, ask->request.token);
}

static void ask_note_missing(struct hub *h, char *missing)
{
	struct dtss_answer_cells cells = { .size = sizeof cells };

	dtss_node_answer_cells(h->node, &cells);
	for (size_t i = 0; i < cells.missing_count; i++)
		missing[cells.missing[i]] = 1;
}

/* Any request can be too new for its scheduler, also one that has no buffer for a message. */
static void ask_explain_version(struct hub_ask *ask, const char *sentence)
{
	if (ask->message != NULL)
		snprintf(ask->message, HUB_MESSAGE_MAX, "%s", sentence);
	if (ask->cell_problem != NULL)
		snprintf(ask->cell_problem, HUB_MESSAGE_MAX, "%s", sentence);
}

void hub_answered(struct hub *h, const struct dtss_answer *answer)
{
	struct hub_ask *ask = ask_take(h, answer->token);
	const struct dtss_problem *problem = &answer->problem;
	const struct dtss_warning *warning;

	if (ask == NULL)
		return;
	ask->reason = dtss_node_answer_reason(h->node, answer);
	for (size_t i = 0; ask->warnings != NULL && (warning = dtss_node_answer_warning(h->node, i)) != NULL; i++)
		hub_warning_add(ask->warnings, warning);
	if (answer->result == 0 && ask->missing != NULL)
		ask_note_missing(h, ask->missing);
	if (answer->result == 0 && ask->keep != NULL)
		ask->keep(ask, answer);
	if (answer->result < 0 && ask->refused != NULL)
		ask->refused(ask, answer);
	if (answer->result == DTSS_E_CONFLICT && ask->request.type == DTSS_REQUEST_SUBMIT)
		*(uint64_t *)ask->out = answer->u.submit.conflict.v;
	if (answer->result < 0 && ask->message != NULL && problem->field != NULL && problem->field[0] != '\0')
		ask_explain(answer, ask->reason, ask->message);
	else if (answer->result == DTSS_E_VERSION && problem->expected != NULL)
		ask_explain_version(ask, problem->expected);
	ask->is_renamed = answer->result < 0 && ask->renamed_field != NULL && problem->field != NULL &&
			  strcmp(problem->field, ask->renamed_field) == 0;
	if (ask->is_renamed)
		snprintf(ask->message, HUB_MESSAGE_MAX, "%s", problem->expected);
	ask->is_cell_problem = answer->result < 0 && problem->field != NULL &&
			       strcmp(problem->field, DTSS_CELL_FIELD) == 0;
	if (ask->is_cell_problem && ask->cell_problem != NULL)
		ask_explain(answer, ask->reason, ask->cell_problem);
	ask_done(ask, answer->result);
}

void hub_asks_drop(struct hub *h, int error)
{
	while (h->asks != NULL)
		ask_drop(h, h->asks, error);
}

uint64_t hub_turn_deadlines(struct hub *h, struct dtss_time now)
{
	uint64_t next_ns = DTSS_NEVER;

	for (const struct hub_ask *ask = h->asks; ask != NULL; ask = ask->next) {
		if (ask->due_ns != 0 && ask->due_ns <= now.mono_ns)
			dtss_private_withdraw(h->node, ask->request.token);
		else if (ask->due_ns != 0 && ask->due_ns < next_ns)
			next_ns = ask->due_ns;
	}
	return next_ns;
}

int hub_begin(struct hub *h, struct hub_ask *ask)
{
	int rc;

	ask->request.size = sizeof ask->request;
	ask->request.token = ++h->last_token;
	if (ask->missing != NULL)
		ask->request.cell_flags |= DTSS_CELLS_PARTIAL;
	ask->done = 0;
	ask->reason = DTSS_REASON_NONE;
	rc = h->closing ? DTSS_E_CLOSED : dtss_node_request(h->node, dtss_now(), &ask->request);
	if (rc < 0)
		return rc;
	ask->next = h->asks;
	h->asks = ask;
	return 0;
}

/* With the lock. Waits for the response, or until the hub's limit has passed. */
static void ask_wait(struct hub *h, struct hub_ask *ask)
{
	struct hub_timer timer = { .limit = &h->limit };

	while (!ask->done && h->limit.ms == NULL)
		pthread_cond_wait(ask->came, &h->lock);
	while (!ask->done) {
		const struct timespec until = hub_until(HUB_LIMIT_POLL_MS);

		if (hub_timer_has_expired(&timer))
			ask_drop(h, ask, DTSS_E_UNKNOWN);
		else
			(void)pthread_cond_timedwait(ask->came, &h->lock, &until);
	}
}

int hub_ask(struct hub *h, struct hub_ask *ask, uint32_t type)
{
	pthread_cond_t came;
	char cell_problem[HUB_MESSAGE_MAX];
	int rc;

	pthread_cond_init(&came, &h->clock);
	ask->request.type = type;
	ask->came = &came;
	ask->cell_problem = cell_problem;
	cell_problem[0] = '\0';
	if (ask->message != NULL)
		ask->message[0] = '\0';
	pthread_mutex_lock(&h->lock);
	rc = hub_begin(h, ask);
	if (rc == 0) {
		hub_turn(h);
		ask_wait(h, ask);
		rc = ask->result;
	}
	pthread_mutex_unlock(&h->lock);
	pthread_cond_destroy(&came);
	ask->cell_problem = NULL;
	ask_note_failure(rc, ask->reason, cell_problem);
	return rc;
}

void hub_ask_all(struct hub *h, struct hub_ask *const *asks, size_t count)
{
	pthread_cond_t came;

	pthread_cond_init(&came, &h->clock);
	pthread_mutex_lock(&h->lock);
	for (size_t i = 0; i < count; i++) {
		asks[i]->came = &came;
		asks[i]->result = hub_begin(h, asks[i]);
		asks[i]->done = asks[i]->result < 0;
	}
	if (!h->closing)
		hub_turn(h);
	for (size_t i = 0; i < count; i++)
		ask_wait(h, asks[i]);
	pthread_mutex_unlock(&h->lock);
	pthread_cond_destroy(&came);
}

void hub_keep_ids(struct hub_ask *ask, const struct dtss_answer *answer)
{
	uint64_t *ids = ask->out;
	size_t i;

	for (i = 0; i < answer->u.submit.count; i++)
		ids[i] = answer->u.submit.ids[i].v;
}

int hub_submit(struct hub *h, const struct dtss_task_spec *specs, size_t count, const struct dtss_submitter *submitter,
	       uint64_t timeout_ms, uint64_t *ret_ids, char *message, struct hub_warnings **ret_warnings)
{
	struct hub_ask ask = { .keep = hub_keep_ids, .out = ret_ids, .message = message, .warnings = ret_warnings };
	int rc;

	ask.due_ns = dtss_now().mono_ns + timeout_ms * NS_PER_MS;
	if (submitter != NULL)
		ask.request.submitter = *submitter;
	ask.request.u.submit.specs = specs;
	ask.request.u.submit.count = count;
	rc = hub_ask(h, &ask, DTSS_REQUEST_SUBMIT);
	if (rc == DTSS_E_CONFLICT && count == 1 && ret_ids[0] != 0 && message != NULL)
		hub_explain_conflict(h, specs, ret_ids[0], HUB_TERMS_PYTHON, message);
	return rc;
}

int hub_check(const struct dtss_task_spec *spec, char *message)
{
	struct dtss_problem problem;
	int rc = dtss_spec_check(spec, &problem);

	if (rc < 0)
		snprintf(message, HUB_MESSAGE_MAX, "%s: expected %s", problem.field, problem.expected);
	return rc;
}

struct viewed {
	struct hub *hub;
	struct hub_task *task;
};

void hub_task_of(struct hub *h, const struct dtss_task_view *view, size_t index, struct hub_task *task)
{
	struct dtss_task_links links = { .size = sizeof links };
	struct dtss_warning first;

	DTSS_ASSERT(sizeof task->image_digest > DTSS_IMAGE_DIGEST_LEN_MAX);
	memset(task, 0, sizeof *task);
	task->id = view->id.v;
	task->retry_of = view->retry_of.v;
	task->state = view->state;
	task->cause = view->cause;
	task->attempts = (uint32_t)view->attempt_count;
	snprintf(task->owner, sizeof task->owner, "%s", view->spec->owner != NULL ? view->spec->owner : "");
	task->session = dtss_private_session(h->node);
	task->created_ns = view->created_ns;
	task->started_ns = view->started_ns;
	task->finished_ns = view->finished_ns;
	task->not_before_ns = view->spec->not_before_ns;
	for (size_t i = 0; i < view->attempt_count; i++) {
		const struct dtss_outcome *outcome = &view->attempts[i].outcome;
		const char *message = dtss_outcome_image(outcome, task->image_digest);
		struct dtss_typed_outcome o = { .size = sizeof o };

		dtss_outcome_unpack(outcome, &o, NULL);
		task->lost += o.cause == DTSS_CAUSE_LOST && !outcome_excuses_loss(o.circumstance);
		task->control = dtss_outcome_control(outcome, NULL);
		snprintf(task->detail, sizeof task->detail, "%s", message != NULL ? message : "");
	}
	for (size_t i = 0; view->attempt_count == 0 && view->state == DTSS_TASK_FAILED && i < view->spec->label_count;
	     i++)
		if (strcmp(view->spec->labels[i].name, SPEC_LABEL_REFUSED) == 0)
			snprintf(task->detail, sizeof task->detail, "%s", view->spec->labels[i].value);
	(void)dtss_node_answer_links(h->node, index, &links); /* If that fails, the task has none. */
	task->reason = dtss_task_reason(view, &links);
	task->has_warnings = dtss_task_warnings(view, &links, &first, 1);
	task->retried_by = links.retried_by.v;
	task->culprit = links.culprit.v;
	task->snoozes = links.snoozes;
	if (links.progress.message != NULL) {
		task->has_progress = 1;
		task->done = links.progress.done;
		task->total = links.progress.total;
		snprintf(task->progress, sizeof task->progress, "%s", links.progress.message);
	}
}

static void hub_copy_task(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct viewed *viewed = ask->out;

	hub_task_of(viewed->hub, answer->u.task, 0, viewed->task);
}

int hub_task(struct hub *h, uint64_t task, struct hub_task *ret_task)
{
	struct viewed viewed = { h, ret_task };
	struct hub_ask ask = { .keep = hub_copy_task, .out = &viewed };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_GET);
}

static void keep_text(struct hub_text *text, const void *data, size_t len)
{
	text->len = len < sizeof text->text ? len : sizeof text->text;
	if (len > 0)
		memcpy(text->text, data, text->len);
}

void hub_keep_log(struct hub_ask *ask, const struct dtss_answer *answer)
{
	keep_text(ask->out, answer->u.log.data, answer->u.log.len);
}

void hub_keep_result(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const size_t len = answer->u.log.len;
	struct hub_work *result = malloc(sizeof *result + len);

	if (result != NULL)
		*result = (struct hub_work){ .payload = result + 1, .len = len };
	if (result != NULL && len > 0)
		memcpy(result + 1, answer->u.log.data, len);
	*(struct hub_work **)ask->out = result;
}

int hub_result(struct hub *h, uint64_t task, struct hub_work **ret_result)
{
	struct hub_ask ask = { .keep = hub_keep_result, .out = ret_result };
	int rc;

	ask.request.u.log_read.task.v = task;
	ask.request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
	ask.request.u.log_read.chunk.len = DTSS_RESULT_LEN_MAX;
	rc = hub_ask(h, &ask, DTSS_REQUEST_LOG_READ);
	return rc == 0 && *ret_result == NULL ? DTSS_E_NOMEM : rc;
}

static void keep_why(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct dtss_explanation *e = answer->u.explanation;
	struct hub_text *out = ask->out;

	keep_text(out, e->text, strlen(e->text));
	snprintf(out->missing_tag, sizeof out->missing_tag, "%s",
		 e->why == DTSS_WHY_NO_TAG && e->subject ? e->subject : "");
	out->lacks_worker = e->why >= DTSS_WHY_NO_WORKERS && e->why <= DTSS_WHY_NOT_ONLINE;
}

int hub_why(struct hub *h, uint64_t task, struct hub_text *ret_text)
{
	struct hub_ask ask = { .keep = keep_why, .out = ret_text };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_EXPLAIN);
}

struct kept_eta {
	struct dtss_eta *eta;
	struct hub_text *text;
};

static void keep_eta(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct kept_eta *kept = ask->out;

	*kept->eta = *answer->u.eta;
	kept->eta->text = NULL;
	keep_text(kept->text, answer->u.eta->text, strlen(answer->u.eta->text));
}

int hub_eta(struct hub *h, uint64_t task, struct dtss_eta *ret_eta, struct hub_text *ret_text)
{
	struct hub_ask ask = { .keep = keep_eta, .out = &(struct kept_eta){ ret_eta, ret_text } };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_ETA);
}

static void keep_conflict(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const char *text = answer->u.wait_check.conflict != NULL ? answer->u.wait_check.conflict : "";

	snprintf(ask->out, HUB_MESSAGE_MAX, "%s", text);
}

int hub_wait_check(struct hub *h, uint64_t task, uint64_t waiter, uint64_t fence, char *message)
{
	struct hub_ask ask = { .keep = keep_conflict, .out = message };

	ask.request.u.wait_check.task.v = task;
	ask.request.u.wait_check.waiter.v = waiter;
	ask.request.u.wait_check.fence = fence;
	/* After an error, the wait itself reports what is wrong. */
	return hub_ask(h, &ask, DTSS_REQUEST_WAIT_CHECK) == 0 && message[0] != '\0';
}

int hub_cancel(struct hub *h, uint64_t task, char *message)
{
	struct hub_ask ask = { .message = message };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_CANCEL);
}

int hub_remove(struct hub *h, uint64_t task, char *message)
{
	struct hub_ask ask = { .message = message, .renamed_field = "dependents" };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_REMOVE);
}

int hub_promote(struct hub *h, uint64_t task, char *message)
{
	struct hub_ask ask = { .message = message };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_PROMOTE);
}

static void keep_retry(struct hub_ask *ask, const struct dtss_answer *answer)
{
	*(uint64_t *)ask->out = answer->u.retry.v;
}

int hub_retry(struct hub *h, uint64_t task, uint64_t *ret_id, char *message)
{
	struct hub_ask ask = { .keep = keep_retry, .out = ret_id, .message = message };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_RETRY);
}

int hub_ask_schedule(struct hub *h, struct hub_ask *ask, const struct dtss_schedule *schedule, const char *zone_option)
{
	struct dtss_schedule_request put = { .size = sizeof put, .what = DTSS_SCHEDULE_PUT, .schedule = schedule };
	struct dtss_warning utc = { DTSS_WARNING_SCHEDULE_UTC, DTSS_SUBJECT_SUBMISSION, 0, 0, 1, "" };
	const int warns = schedule->zone == NULL && !(schedule->task->allow & DTSS_WARNING_BIT(utc.reason)) &&
			  hub_cron_depends_on_zone(schedule->when);
	int rc;

	snprintf(utc.message, sizeof utc.message,
		 "schedule %.150s reads \"%.100s\" as UTC, not as local time; set %s to your time zone, or to \"UTC\"",
		 schedule->name, schedule->when, zone_option);
	if (warns && schedule->task->strict) {
		snprintf(ask->message, HUB_MESSAGE_MAX, "strict: %s", utc.message);
		ask->reason = utc.reason;
		ask_note_failure(DTSS_E_INVALID, utc.reason, "");
		return DTSS_E_INVALID;
	}
	ask->request.u.schedule = &put;
	rc = hub_ask(h, ask, DTSS_REQUEST_SCHEDULE);
	ask->request.u.schedule = NULL;
	if (rc == 0 && warns)
		hub_warning_add(ask->warnings, &utc);
	return rc;
}

int hub_schedule(struct hub *h, const struct dtss_schedule *schedule, char *message, struct hub_warnings **ret_warnings)
{
	return hub_ask_schedule(h, &(struct hub_ask){ .message = message, .warnings = ret_warnings }, schedule, "tz=");
}

int hub_unschedule(struct hub *h, const char *name, char *message)
{
	struct dtss_schedule_request remove = { .size = sizeof remove, .what = DTSS_SCHEDULE_REMOVE, .name = name };
	struct hub_ask ask = { .message = message };

	ask.request.u.schedule = &remove;
	return hub_ask(h, &ask, DTSS_REQUEST_SCHEDULE);
}

static void keep_dynamic(struct hub_ask *ask, const struct dtss_answer *answer)
{
	*(int *)ask->out = answer->u.schedules.views->schedule->dynamic != 0;
}

int hub_schedule_is_dynamic(struct hub *h, const char *name, char *message)
{
	struct dtss_schedule_request get = { .size = sizeof get, .what = DTSS_SCHEDULE_GET, .name = name };
	int is_dynamic = 0, rc;
	struct hub_ask ask = { .keep = keep_dynamic, .out = &is_dynamic, .message = message };

	ask.request.u.schedule = &get;
	rc = hub_ask(h, &ask, DTSS_REQUEST_SCHEDULE);
	return rc < 0 ? rc : is_dynamic;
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
