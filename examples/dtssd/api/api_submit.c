/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/api/affinity.h"
#include "dtssd/api/conflict.h"
#include "dtssd/api/job.h"
#include "dtssd/api/pass.h"
#include "dtssd/api/submitter.h"
#include "dtssd/http/warnings.h"
#include "dtssd/relay/tunnel.h"
#include "dtssd/runs/api_run.h"
#include "dtssd/runs/parameters.h"

/*
 * One task, an array (all or nothing), or NDJSON (each line for itself). The reply shows each task as it is
 * stored: the answer has it with it, or it is asked for.
 *
 *	one, array:  SUBMIT (all) ──► [ GET, GET, … ] ──► reply
 *	NDJSON:      a window of lines, each: SUBMIT ──► [ GET ] ──► its line of the reply
 */
enum submit_form { SUBMIT_ONE, SUBMIT_ARRAY, SUBMIT_LINES };

struct item {
	struct ask ask;
	dtss_task_id id;
	uint8_t known; /* 1: the key was known */
	uint8_t told;  /* 1: the answer had the task with it */
	size_t at;     /* its outcome, the task or the error, in the submit's texts */
	size_t len;
	uint64_t conflict; /* the other task that has its key; 0: none */
	const char *line;  /* NDJSON: its text in the body */
	size_t line_len;
};

struct submit {
	enum submit_form form;
	size_t count;
	size_t asked; /* items whose first question was put */
	size_t done;  /* items with an outcome */
	struct text outcomes;
	const char *line; /* NDJSON: the next one, in the body */
	const char *end;
	struct dtss_submitter submitter; /* NDJSON: of every line */
	struct affinity affinity;        /* likewise */
	int pumping;
	int keyed; /* A task has a key, so the body is kept to explain a conflict. */
	struct item items[];
};

static void submit_free(void *state)
{
	struct submit *s = state;

	text_fini(&s->outcomes);
	free(s);
}

static struct submit *submit_create(struct exchange *x, enum submit_form form, size_t count)
{
	struct submit *s = malloc(sizeof *s + count * sizeof s->items[0]);

	if (!s)
		return NULL;
	*s = (struct submit){ .form = form, .count = count };
	for (size_t i = 0; i < count; i++)
		s->items[i] = (struct item){ .ask = { x, i } };
	x->state = s;
	x->release = submit_free;
	return s;
}

/* ---- the reply ---- */

/* The outcomes in the order of the tasks, which need not be that in which they came. */
static void write_outcomes(struct text *t, const struct submit *s, const char *between)
{
	for (size_t i = 0; i < s->count; i++) {
		if (i > 0)
			text_add(t, between, 1);
		text_add(t, s->outcomes.bytes + s->items[i].at, s->items[i].len);
	}
}

static void reply_lines(struct exchange *x, struct submit *s)
{
	struct text t = { 0 };

	write_outcomes(&t, s, "\n");
	if (s->count > 0)
		text_add(&t, "\n", 1);
	else
		t.bytes = calloc(1, 1);
	reply_text(x, MHD_HTTP_OK, "application/x-ndjson", t.bytes, t.len);
}

static void submit_reply(struct exchange *x, struct submit *s)
{
	struct text t = { 0 };

	if (s->outcomes.failed) {
		reply_nomem(x);
	} else if (s->form == SUBMIT_LINES) {
		reply_lines(x, s);
	} else if (s->form == SUBMIT_ONE) {
		reply_written(x, s->items[0].known ? MHD_HTTP_OK : MHD_HTTP_CREATED, &s->outcomes);
	} else {
		text_open(&t, '{');
		text_put_open(&t, "tasks", '[');
		write_outcomes(&t, s, ",");
		text_close(&t, ']');
		text_close(&t, '}');
		reply_written(x, MHD_HTTP_CREATED, &t);
	}
}

/* ---- after the submit: what became of it ---- */

static void lines_pump(struct exchange *x, struct submit *s);

/* Its outcome is what has been written since. */
static void item_done(struct exchange *x, struct submit *s, size_t index, size_t at)
{
	s->items[index].at = at;
	s->items[index].len = s->outcomes.len - at;
	s->done++;
	if (s->form == SUBMIT_LINES)
		lines_pump(x, s);
	else if (s->done == s->count)
		submit_reply(x, s);
}

static void item_refused(struct exchange *x, struct submit *s, size_t index, const struct problem *p)
{
	size_t at = text_begin(&s->outcomes);

	json_write(&s->outcomes, &json_error, p);
	item_done(x, s, index, at);
}

/* Gone from the engine and not to be had from the store at this moment: the id is what was promised. */
static void item_bare(struct exchange *x, struct submit *s, size_t index, int error)
{
	size_t at = text_begin(&s->outcomes);

	text_open(&s->outcomes, '{');
	text_put_number(&s->outcomes, "id", s->items[index].id.v);
	if (x->relay && error == DTSS_E_NOT_FOUND) /* gRPC cannot leave the state out. */
		text_put_string(&s->outcomes, "state", "removed");
	text_close(&s->outcomes, '}');
	item_done(x, s, index, at);
}

static void item_get_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const size_t index = x->answer_index;
	struct submit *s = x->state;
	size_t at = text_begin(&s->outcomes);
	struct json_shown shown;

	if (answer->result != 0) {
		item_bare(x, s, index, answer->result);
		return;
	}
	shown = shown_task(x, answer->u.task, 0);
	warnings_attach(x, index, &shown);
	json_write(&s->outcomes, &json_task_view, &shown);
	item_done(x, s, index, at);
}

/* The answer to a SUBMIT has most tasks with it. 1: that was so, and it is the item's outcome. */
static int item_told(struct exchange *x, struct submit *s, size_t index, size_t of_answer)
{
	const struct dtss_task_view *task = dtss_node_answer_task(x->server->node, of_answer);
	struct json_shown shown;
	size_t at;

	if (!task)
		return 0;
	shown = shown_task(x, task, of_answer);
	warnings_attach(x, index, &shown);
	at = text_begin(&s->outcomes);
	json_write(&s->outcomes, &json_task_view, &shown);
	item_done(x, s, index, at);
	return 1;
}

/* The others are asked for. */
static void item_ask(struct exchange *x, struct submit *s, size_t index)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = s->items[index].id };

	if (exchange_put(x, &s->items[index].ask, &request) != 0)
		item_bare(x, s, index, DTSS_E_AGAIN);
}

static void key_field(const struct submit *s, size_t index, char field[PROBLEM_FIELD_MAX])
{
	if (s->form == SUBMIT_ARRAY)
		snprintf(field, PROBLEM_FIELD_MAX, "[%zu].key", index);
	else
		snprintf(field, PROBLEM_FIELD_MAX, "key");
}

static void refuse(struct exchange *x, size_t index, const struct problem *p)
{
	struct submit *s = x->state;

	if (s->form == SUBMIT_LINES)
		item_refused(x, s, index, p);
	else
		reply_problem(x, p);
}

/* stored is the task that has the key, or NULL if it is not available. */
static void refuse_conflict(struct exchange *x, size_t index, const struct dtss_task_view *stored)
{
	const struct submit *s = x->state;
	const struct item *item = &s->items[index];
	char field[PROBLEM_FIELD_MAX], differs[PROBLEM_FIELD_MAX] = "";
	struct problem p = { 0 };

	if (stored && s->form == SUBMIT_LINES)
		conflict_field(item->line, item->line_len, 0, stored, differs);
	else if (stored)
		conflict_field(x->body, x->body_len, index, stored, differs);
	key_field(s, index, field);
	problem_set(&p, DTSS_E_CONFLICT, "%s: already used for task %llu, which has a different specification%s%s%s%s",
		    field, (unsigned long long)item->conflict, differs[0] ? " (" : "", differs,
		    differs[0] ? " differs)" : "",
		    strcmp(differs, "after") == 0 ?
			    "; a dependency has changed, or was given once by name and once by ID" :
			    "");
	snprintf(p.field, sizeof p.field, "%s", field);
	snprintf(p.expected, sizeof p.expected, "a new key, or the same specification as task %llu",
		 (unsigned long long)item->conflict);
	refuse(x, index, &p);
}

static void conflict_answered(struct exchange *x, const struct dtss_answer *answer)
{
	refuse_conflict(x, x->answer_index, answer->result == 0 ? answer->u.task : NULL);
}

static int is_about_workflow(const struct dtss_answer *answer)
{
	return problem_is_about_run(answer) || answer->result == DTSS_E_UNSUPPORTED ||
	       (answer->problem.field && strcmp(answer->problem.field, "workflow") == 0);
}

/* The node refused the task at that index. After a conflict, the task that has the key is fetched for comparison. */
static void submit_refused(struct exchange *x, size_t index, const struct dtss_answer *answer)
{
	const int is_about_task = !is_about_workflow(answer) && answer->result != DTSS_E_FENCED;
	struct submit *s = x->state;
	char field[PROBLEM_FIELD_MAX];
	struct problem p = { 0 };

	if (answer->result == DTSS_E_CONFLICT && answer->u.submit.conflict.v != 0) {
		struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = answer->u.submit.conflict };

		s->items[index].conflict = request.u.task.v;
		if (s->form != SUBMIT_LINES)
			x->answered = conflict_answered;
		if (exchange_put(x, &s->items[index].ask, &request) != 0)
			refuse_conflict(x, index, NULL);
		return;
	}
	problem_of_answer(&p, x->server, answer, s->form == SUBMIT_ARRAY && is_about_task ? (long)index : -1);
	key_field(s, index, field);
	if (answer->result == DTSS_E_CONFLICT && !is_about_workflow(answer))
		problem_field(&p, DTSS_E_CONFLICT, field, "a key that is unique within this request");
	refuse(x, index, &p);
}

/* ---- one task, or an array ---- */

static void all_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct submit *s = x->state;
	size_t count = s->count, told = 0;

	if (answer->result != 0) {
		submit_refused(x, answer->result == DTSS_E_CONFLICT && count == 1 ? 0 : answer->problem.index, answer);
		return;
	}
	for (size_t i = 0; i < s->count; i++) {
		s->items[i].id = answer->u.submit.ids[i];
		s->items[i].known = answer->u.submit.known[i];
	}
	if (s->form == SUBMIT_ONE && x->connection && exchange_header(x, FOLLOW_HEADER) &&
	    !tunnel_notify(x->server, "expect", s->items[0].id.v))
		follower_expect(x->server, s->items[0].id.v);
	x->answered = item_get_answered;
	for (size_t i = 0; i < count; i++)
		told += s->items[i].told = item_told(x, s, i, i);
	for (size_t i = 0; told < count && i < count; i++) /* the first question ends the answer */
		if (!s->items[i].told)
			item_ask(x, s, i);
}

static void submit_all(struct exchange *x, struct json_reader *r, json_t *whole, const struct dtss_workflow *workflow)
{
	json_t *body = workflow ? json_object_get(whole, "tasks") : whole;
	size_t count = json_is_array(body) ? json_array_size(body) : 1;
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .workflow = workflow };
	struct dtss_task_spec *specs;
	struct affinity affinity;
	char step[SUBMITTER_STEP_CAP];

	if (count == 0 || count > DTSS_SUBMIT_MANY_MAX) {
		problem_set(&r->problem, count ? DTSS_E_TOO_BIG : DTSS_E_INVALID,
			    "expected an array of 1 to %d tasks, not %zu", DTSS_SUBMIT_MANY_MAX, count);
		reply_problem(x, &r->problem);
		return;
	}
	if (submitter_read(x, &request.submitter, step) != 0 || affinity_read(x, &affinity) != 0)
		return;
	specs = json_reader_alloc(r, count, sizeof *specs);
	if (!specs || job_read_tasks(r, json_span_of(x->body, x->body_len), whole, body,
				     exchange_header(x, TRACE_HEADER), specs) != 0) {
		reply_problem(x, &r->problem);
		return;
	}
	if (!submit_create(x, json_is_array(body) ? SUBMIT_ARRAY : SUBMIT_ONE, count)) {
		reply_nomem(x);
		return;
	}
	for (size_t i = 0; i < count; i++) {
		((struct submit *)x->state)->keyed |= specs[i].key != NULL;
		affinity_apply(&affinity, &specs[i]);
	}
	request.u.submit.specs = specs;
	request.u.submit.count = count;
	exchange_ask(x, &request, all_answered);
}

/* ---- NDJSON ---- */

/* Every answer of a line comes here: first that of its SUBMIT, then that of its GET, if there is one. */
static void line_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const size_t index = x->answer_index;
	struct submit *s = x->state;

	if (answer->type == DTSS_REQUEST_GET) {
		(s->items[index].conflict ? conflict_answered : item_get_answered)(x, answer);
		return;
	}
	if (answer->result != 0) {
		submit_refused(x, index, answer);
		return;
	}
	s->items[index].id = answer->u.submit.ids[0];
	if (!item_told(x, s, index, 0))
		item_ask(x, s, index);
}

/* Puts one line to the node. An error is its outcome at once. */
static void line_begin(struct exchange *x, struct submit *s, size_t index, const char *line, size_t len)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .submitter = s->submitter };
	struct json_reader r = { 0 };
	struct dtss_task_spec spec;
	json_t *value = json_read_text(&r, line, len);
	int rc = r.problem.code;

	if (json_is_object(value))
		rc = job_read_tasks(&r, json_span_of(line, len), value, value, exchange_header(x, TRACE_HEADER), &spec);
	else if (value)
		rc = json_read_task(&r, value, &spec); /* It describes the error. */
	s->items[index].line = line;
	s->items[index].line_len = len;
	if (rc == 0) {
		affinity_apply(&s->affinity, &spec);
		request.u.submit.specs = &spec;
		request.u.submit.count = 1;
		rc = exchange_put(x, &s->items[index].ask, &request);
		if (rc != 0)
			problem_set(&r.problem, rc, "%s", dtss_strerror(rc));
	}
	if (rc != 0)
		item_refused(x, s, index, &r.problem);
	json_reader_fini(&r);
	json_decref(value);
}

/* Keeps the window full; replies when the last line is done. item_done() calls back into it: hence pumping. */
static void lines_pump(struct exchange *x, struct submit *s)
{
	if (s->pumping)
		return;
	s->pumping = 1;
	while (s->asked < s->count && s->asked - s->done < SUBMIT_WINDOW) {
		const char *newline = memchr(s->line, '\n', (size_t)(s->end - s->line));
		const char *line = s->line, *end = newline ? newline : s->end;

		s->line = newline ? newline + 1 : s->end;
		line_begin(x, s, s->asked++, line, (size_t)(end - line));
	}
	s->pumping = 0;
	if (s->done == s->count)
		submit_reply(x, s);
}

static void submit_lines(struct exchange *x)
{
	const char *body = x->body ? x->body : "", *end = body + x->body_len;
	struct submit *s;
	size_t count = 0;

	while (end > body && (end[-1] == '\n' || end[-1] == '\r'))
		end--;
	for (const char *at = body; at && at < end; count++) {
		at = memchr(at, '\n', (size_t)(end - at));
		at = at ? at + 1 : NULL;
	}
	if (count > SUBMIT_LINES_MAX) {
		reply_error(x, DTSS_E_TOO_BIG, "expected at most %d lines, not %zu", SUBMIT_LINES_MAX, count);
		return;
	}
	s = submit_create(x, SUBMIT_LINES, count);
	if (!s) {
		reply_nomem(x);
		return;
	}
	if (exchange_header(x, STEP_HEADER)) { /* Each line is a request of its own, and they would share one key. */
		reply_field(x, DTSS_E_INVALID, STEP_HEADER, "no such header with NDJSON; send a JSON array instead");
		return;
	}
	if (submitter_read(x, &s->submitter, (char[SUBMITTER_STEP_CAP]){ 0 }) != 0 ||
	    affinity_read(x, &s->affinity) != 0)
		return;
	s->line = body;
	s->end = end;
	x->answered = line_answered;
	lines_pump(x, s);
}

/* ---- a workflow ---- */

struct submission {
	struct dtss_workflow workflow;
};

/* The tasks are read later, so that an error names a task as it does for POST /tasks. */
static int tasks_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	(void)field;
	(void)base;
	return json_is_array(value) ? 0 : json_expected(r, DTSS_E_INVALID, "an array of tasks");
}

static const struct json_field submission_fields[] = {
	{ .name = "workflow",
	  .kind = &kind_text,
	  JSON_AT(struct submission, workflow.name),
	  .min = 1,
	  .flags = JSON_REQUIRED,
	  .about = "Name of the workflow" },
	PARAMETERS_FIELD(struct submission),
	{ .name = "tasks",
	  .kind = &kind_objects,
	  .read = tasks_read,
	  .flags = JSON_REQUIRED,
	  .of = &api_submitted_task,
	  .about = "The tasks; their label group must name one new group, which is the name of the run" },
};
const struct json_shape api_run_submission = { JSON_SHAPE("RunSubmission", submission_fields, struct submission) };

/* ---- the routes ---- */

static void submit_json(struct exchange *x, int is_run)
{
	struct submission run = { .workflow.size = sizeof run.workflow };
	struct json_reader r = { 0 };
	json_t *body = json_read_text(&r, x->body ? x->body : "", x->body_len);

	if (!body || (is_run && json_read(&r, body, &api_run_submission, &run) != 0))
		reply_problem(x, &r.problem);
	else
		submit_all(x, &r, body, is_run ? &run.workflow : NULL);
	json_reader_fini(&r);
	json_decref(body);
	if (!x->state || !((const struct submit *)x->state)->keyed)
		exchange_drop_body(x);
}

void api_tasks_submit(struct exchange *x)
{
	const char *type = exchange_header(x, MHD_HTTP_HEADER_CONTENT_TYPE);

	if (type && strncasecmp(type, "application/x-ndjson", strlen("application/x-ndjson")) == 0 && x->body_len > 0)
		submit_lines(x);
	else
		submit_json(x, 0);
}

void api_runs_submit(struct exchange *x)
{
	submit_json(x, 1);
}
