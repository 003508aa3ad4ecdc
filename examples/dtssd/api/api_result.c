/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <dtss/private/inputs.h>
#include <dtss/run.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/array_list.h"
#include "common/bundle/manifest.h"
#include "common/group_outcome.h"
#include "common/names.h"
#include "common/task_spec.h"
#include "dtssd/api/api_outcome.h"
#include "dtssd/api/damage.h"
#include "dtssd/relay/proxy.h"
#include "dtssd/files/api_files.h"

/*
 * The result of a task is that of its newest successful try, from the requested try on:
 *
 *	GET task, and each retry ──► has one succeeded? ──yes──► LOG_READ ──► 200, or 404: it has no result
 *	                                  └─ no ──► wait for the last one, at most wait_ms ──► again, or 409
 *
 * A retry of an array may have only some indices, and a succeeded index has no link to it. An index is therefore looked for
 * in the newest array first, and then in the earlier ones.
 *
 * An agent asks for those of the tasks that its own waited for. It gets a line of JSON that says whose it is, then the bytes;
 * or 204 where others get an error. For an index, the result of an array is that of the same index there. Any other task
 * gets the results of all indices, a page to a request:
 *
 *	GET array ──► back along its retries to the first, which names all indices ──► each index of the page, as above
 *
 * The artifacts of a dependency are found in the same way, so that they always come from the task whose result counts.
 */
struct page {
	uint64_t number;
	uint64_t until_ns; /* After this time, the response ends with the next index. */
	uint32_t indices[ARRAY_RESULTS_PAGE];
	size_t count, done;
	size_t skip;   /* indices that the agent has from earlier responses */
	size_t pages;  /* 0 if the task is no array, or too large a one */
	int has_entry; /* 1: a try of the array is unfinished, has succeeded, or has a succeeded index. */
	struct text body;
};

#define PAGE_MS 5000 /* An agent waits 20 s for a response, and the last index may be slow too. */

enum wanted { WANT_RESULT, WANT_NOTHING, WANT_ARTIFACTS, WANT_INDICES };

/* task is NULL if x->task does not exist. */
typedef void step_fn(struct exchange *x, const struct dtss_task_view *task);

struct look {
	enum wanted wanted;
	size_t position;     /* of the dependency in the specification of the agent's task */
	int64_t asked_index; /* from the query; -1: none */
	uint64_t block;      /* of the artifacts */
	int has_artifacts;   /* 1: the dependency declares some. */
	uint64_t until_ns;
	int agent;
	struct dtss_request notice; /* an append to the stderr of the attempt, if its agent is older than 0.4 */
	uint64_t of;                /* whose it is, as the agent knows it; that one may have been retried */
	int64_t index;              /* of the agent's task; -1: it is no index */
	uint64_t item;              /* item_hash() of the agent's task */
	int64_t since_ns;           /* when the agent's attempt was assigned */
	int is_pinned;              /* 1: the first successful try counts, as it does for the source of the items. */
	step_fn *step;              /* receives the task that is being read */
	uint64_t must_exist;        /* a task of an array which was created, so that its absence is a loss; or 0 */
	struct tries {
		step_fn *then; /* receives the chosen try */
		uint64_t chosen;
		int has_success, of_index;
	} tries;
	uint64_t newest_array; /* in which the search for each index of a page begins */
	uint64_t array;        /* whose index is being looked at */
	uint64_t array_before; /* in which the search goes on; 0: none */
	int has_failed_try;    /* 1: the search has passed a try of the index. */
	uint64_t own_try;      /* If the request names an index: the try that counts unless a newer array has one. */
	uint64_t own_item;     /* item_hash() of that try */
	char name[DTSS_NAME_LEN_MAX + 1];
	uint64_t own_array; /* of the agent's task; 0: it is no index */
	int is_listed;      /* 1: a try of the array has the index among its own. */
	int is_each;        /* 1: the agent's array has the condition "each" on the dependency. */
	void (*with_condition)(struct exchange *x); /* is called once is_each is known */
	uint64_t allow;                             /* of the agent's task */
	int names_results;                          /* 1: its command line or its condition has DTSS_RESULTS. */
	int is_incomplete;                          /* 1: the agent must fail the attempt if it uses the results. */
	char loss[320];                             /* why the task must not start */
	char loss_line[336];                        /* the same as a line for its stderr */
	struct page page;
};

static void look_again(struct exchange *x);
static void visit(struct exchange *x, uint64_t id, step_fn *step);
static step_fn look_for_index, deliver;

struct result_query {
	uint64_t wait_ms, first;
};
static const struct json_field result_fields[] = {
	{ JSON_MEMBER(struct result_query, wait_ms), .kind = &kind_number, .max = RESULT_WAIT_MS_MAX,
	  .about = "How long to wait for the task to finish (default: 0)" },
	{ JSON_MEMBER(struct result_query, first), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to get the result of the first successful try from this task on, instead of the newest" },
};
const struct json_shape api_result_query = { JSON_SHAPE("ResultQuery", result_fields, struct result_query) };

static void add_headers(struct exchange *x)
{
	const struct look *look = x->state;
	char id[24];

	if (look->agent && look->has_artifacts)
		MHD_add_response_header(x->response, ARTIFACTS_HEADER, "1");
	if (look->is_incomplete && snprintf(id, sizeof id, "%llu", (unsigned long long)look->of) > 0)
		MHD_add_response_header(x->response, INCOMPLETE_HEADER, id);
}

/* The reply takes the text over. */
static void reply_result(struct exchange *x, struct text *t)
{
	text_add(t, "", 1); /* so that there are bytes, however empty it is */
	reply_text(x, MHD_HTTP_OK, "application/octet-stream", t->failed ? NULL : t->bytes, t->len - 1);
	add_headers(x);
	if (t->failed)
		text_fini(t);
	*t = (struct text){ 0 };
}

static void put_whose(struct text *t, const struct look *look)
{
	text_open(t, '{');
	text_put_number(t, "id", look->of);
	text_put_string(t, "name", look->name);
	if (look->page.pages)
		text_put_number(t, "pages", look->page.pages);
	text_close(t, '}');
	text_add(t, "\n", 1);
}

static int is_older_agent(const struct exchange *x)
{
	struct dtss_sched *sched = dtss_node_sched(x->server->node);
	struct dtss_worker_view view;

	if (!sched || dtss_sched_worker_get(sched, x->segment, &view) != 0)
		return 0;
	return !names_include(view.tags, view.tag_count, DTSS_TAG_RELEASE_4);
}

static void page_reply(struct exchange *x, const struct dtss_answer *answer)
{
	(void)answer;
	reply_result(x, &((struct look *)x->state)->page.body);
}

/* Writes to the stderr of the agent's attempt. */
static void notify(struct exchange *x, const char *text, answered_fn *then)
{
	struct look *look = x->state;
	struct dtss_log_chunk *chunk = &look->notice.u.log_append.chunk;

	*chunk = (struct dtss_log_chunk){ chunk->fence, DTSS_LOG_STDERR, 0, 0, text, strlen(text) };
	exchange_ask(x, &look->notice, then);
}

/* An older agent fails on the last line without knowing why, so the attempt's stderr gets the reason. */
static void page_break(struct exchange *x)
{
	static const char reason[] = "dtss: the results of an array that this task depends on are too large for this "
				     "agent; upgrade it to release 0.4\n";
	struct look *look = x->state;
	char line[32];

	text_add(&look->page.body, line, (size_t)snprintf(line, sizeof line, "{\"skip\":%zu}\n", look->page.done));
	if (is_older_agent(x))
		notify(x, reason, page_reply);
	else
		page_reply(x, NULL);
}

/* An agent rejects a response that covers no index, and before release 0.4 it cannot ask for the rest of a page. */
static int page_is_overdue(const struct exchange *x, const struct page *page)
{
	return x->server->now.mono_ns >= page->until_ns && page->done > page->skip && !is_older_agent(x);
}

static void page_next(struct exchange *x)
{
	struct look *look = x->state;
	struct page *page = &look->page;

	if (page->body.len == 0) {
		put_whose(&page->body, look);
		page->done = page->skip;
	}
	if (page->done >= page->count || page->body.failed) {
		page_reply(x, NULL);
		return;
	}
	if (page->body.len >= ARRAY_RESULTS_BYTES || page_is_overdue(x, page)) {
		page_break(x);
		return;
	}
	look->index = page->indices[page->done++];
	look->has_failed_try = 0;
	visit(x, look->must_exist = look->newest_array, look_for_index);
}

/* Readers expect times in the format of RFC 3339; see "Time zones" in dtss_results(7). bytes may be NULL if len is 0. */
static void result_add_without_zones(struct text *text, const char *bytes, size_t len)
{
	const size_t start = text->len;

	text_add(text, len > 0 ? bytes : "", len);
	if (text->failed || len == 0)
		return;
	if (inputs_remove_zones(text->bytes + start, &len) == 0)
		text->len = start + len;
	else
		text_fail(text);
}

static void page_add(struct look *look, const void *bytes, size_t len)
{
	struct text result = { 0 };
	char line[64];

	result_add_without_zones(&result, bytes, len);
	snprintf(line, sizeof line, "{\"index\":%lld,\"bytes\":%zu}\n", (long long)look->index, result.len);
	text_add(&look->page.body, line, strlen(line));
	if (result.failed)
		text_fail(&look->page.body);
	else
		text_add(&look->page.body, result.len ? result.bytes : "", result.len);
	text_fini(&result);
}

/* 409: AGAIN when that may change, else STATE. */
static void none(struct exchange *x, int code, const char *why)
{
	const struct look *look = x->state;
	struct problem p = { 0 };

	if (look->page.pages) {
		page_next(x);
		return;
	}
	if (look->agent) {
		reply_text(x, MHD_HTTP_NO_CONTENT, "application/octet-stream", calloc(1, 1), 0);
		add_headers(x);
		return;
	}
	problem_set(&p, code, "task %llu %s", (unsigned long long)x->task, why);
	p.reason = code == DTSS_E_AGAIN ? DTSS_REASON_TASK_UNFINISHED : DTSS_REASON_NONE;
	reply_status(x, code == DTSS_E_NOT_FOUND ? MHD_HTTP_NOT_FOUND : MHD_HTTP_CONFLICT, &p);
}

static void result_read(struct exchange *x, const struct dtss_answer *answer)
{
	struct look *look = x->state;
	struct text t = { 0 };

	if (answer->result == DTSS_E_NOT_FOUND) {
		none(x, DTSS_E_NOT_FOUND, "did not produce a result");
		return;
	}
	if (answer->result == DTSS_E_CORRUPT) {
		reply_damage(x, "result");
		return;
	}
	if (answer->result != 0) {
		reply_refusal(x, answer, NULL);
		return;
	}
	if (look->page.pages) {
		page_add(look, answer->u.log.data, answer->u.log.len);
		page_next(x);
		return;
	}
	if (look->agent)
		put_whose(&t, look);
	result_add_without_zones(&t, answer->u.log.data, answer->u.log.len);
	reply_result(x, &t);
}

static void not_ended(struct exchange *x, const struct dtss_task_view *task)
{
	const struct look *look = x->state;
	char why[64];

	if (x->server->now.mono_ns < look->until_ns && !x->server->stopping && !exchange_left(x)) {
		exchange_wait(x, FOLLOW_WAIT_MS, look_again);
		return;
	}
	snprintf(why, sizeof why, "has not finished (state: %s)", dtss_task_state_name(task->state));
	none(x, DTSS_E_AGAIN, why);
}

/* Returns 0 if the task is not an index with an item. */
static uint64_t item_hash(const struct dtss_task_spec *spec)
{
	const char *item = spec->array_of && task_spec_has_items(spec) ? task_spec_variable(spec, "DTSS_ITEM") : NULL;

	return item ? text_hash(TEXT_HASH, item, strlen(item)) | 1 : 0;
}

/* A continuation, and an array that was marked before it started, count indices that they have not created. */
static int has_created(struct exchange *x, const struct dtss_task_view *array, int64_t index)
{
	struct dtss_task_links links = { .size = sizeof links };

	(void)dtss_node_answer_links(x->server->node, 0, &links);
	return !task_spec_label(array->spec, DTSS_LABEL_CONTINUES) && array->started_ns != 0 &&
	       array_starts_with(array->spec->array, links.indices.begun, (uint64_t)index);
}

static int is_array(const struct dtss_task_view *task)
{
	return task && task->spec->array && !task->spec->array_of;
}

/* An attempt reads its input in several requests, so a try that finishes meanwhile must not replace a successful one. */
static int is_too_late(const struct look *look, const struct dtss_task_view *task)
{
	return look->agent && (!dtss_task_state_terminal(task->state) || task->finished_ns > look->since_ns);
}

/* A dependent gets no output from before the try that it waited for, and so none of an index that had failed by that try. */
static int withdraws_output(const struct look *look, const struct dtss_task_view *task)
{
	return look->agent && !look->own_try && task->state != DTSS_TASK_SUCCEEDED && !is_too_late(look, task) &&
	       (task->spec->array_of ? task->spec->array_of : task->id.v) <= look->of;
}

static int replaces_chosen(const struct look *look, const struct dtss_task_view *task)
{
	const struct tries *tries = &look->tries;

	if (!tries->chosen || (look->own_try && !tries->of_index))
		return 1;
	if (tries->has_success && (look->is_pinned || is_too_late(look, task)))
		return 0;
	if (!is_array(task))
		return task->state == DTSS_TASK_SUCCEEDED || !tries->has_success ||
		       (look->array && withdraws_output(look, task));
	if (task_spec_earlier_array(task->spec, task->retry_of.v) == tries->chosen)
		return 1;
	/* This array may have other indices or items, so it counts only as a whole, and not for the reader of one item. */
	return task->state == DTSS_TASK_SUCCEEDED &&
	       !(tries->has_success && look->item && task_spec_has_items(task->spec));
}

static void try_found(struct exchange *x, const struct dtss_task_view *task)
{
	struct dtss_task_links links = { .size = sizeof links };
	struct look *look = x->state;
	struct tries *tries = &look->tries;

	if (task && (task->spec->array_of || !tries->of_index)) { /* A whole array can be the successor of an index. */
		(void)dtss_node_answer_links(x->server->node, 0, &links);
		if (replaces_chosen(look, task)) {
			tries->chosen = x->task;
			tries->has_success |= task->state == DTSS_TASK_SUCCEEDED;
		}
	}
	if (links.retried_by.v > x->task) { /* so this comes to an end */
		look->must_exist = tries->of_index && !tries->has_success ? links.retried_by.v : 0;
		visit(x, links.retried_by.v, try_found);
	} else if (tries->chosen && tries->chosen != x->task) {
		visit(x, tries->chosen, tries->then);
	} else {
		tries->then(x, task);
	}
}

/* Passes the newest successful try to then, or the newest one if none has succeeded. */
static void choose_try(struct exchange *x, const struct dtss_task_view *first, step_fn *then)
{
	((struct look *)x->state)->tries = (struct tries){ .then = then, .of_index = first && first->spec->array_of };
	try_found(x, first);
}

/* ---- missing input ---- */

static void reply_missing(struct exchange *x, const struct dtss_answer *answer)
{
	(void)answer;
	reply_error(x, DTSS_E_NOT_FOUND, "%s", ((const struct look *)x->state)->loss);
}

/*
 * Handles input that the agent's task cannot get, unless the task allows the code. If the task evidently needs that input, this
 * responds so that it does not start, and returns 1. An agent may cut the response, so the task's stderr gets the reason too.
 */
static int refuse_missing(struct exchange *x, uint32_t code, const char *why)
{
	struct look *look = x->state;

	if (look->allow & DTSS_WARNING_BIT(code))
		return 0;
	look->is_incomplete = 1;
	if (!look->names_results && !look->has_artifacts)
		return 0;
	snprintf(look->loss, sizeof look->loss, "%s, or use --allow %s if the task does not need them", why,
		 dtss_reason_code(code));
	snprintf(look->loss_line, sizeof look->loss_line, "dtss: %s\n", look->loss);
	notify(x, look->loss_line, reply_missing);
	return 1;
}

/* Only the specification of an index's array shows whether the condition is "each". */
static void own_array_found(struct exchange *x, const struct dtss_answer *answer)
{
	const struct dtss_task_spec *array = answer->result == 0 ? answer->u.task->spec : NULL;
	struct dtss_request earlier = { .type = DTSS_REQUEST_GET };
	struct look *look = x->state;

	if (!array) {
		reply_refusal(x, answer, "record of this index's array");
		return;
	}
	if (task_spec_label(array, DTSS_LABEL_CONTINUES) && array->after_count == 0) {
		earlier.u.task = answer->u.task->retry_of;
		exchange_ask(x, &earlier, own_array_found);
		return;
	}
	look->is_each = array->after_when && look->position < array->after_count &&
			array->after_when[look->position] == DTSS_AFTER_EACH;
	look->with_condition(x);
}

static void ask_condition(struct exchange *x, void (*then)(struct exchange *x))
{
	struct look *look = x->state;

	look->with_condition = then;
	exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = { look->own_array } },
		     own_array_found);
}

static void judge_unmatched(struct exchange *x)
{
	const struct look *look = x->state;
	char why[192];

	snprintf(why, sizeof why,
		 "index %lld gets no result and no artifacts, because array %llu lacks that index or has another item "
		 "for it; give both tasks the same indices or items",
		 (long long)look->index, (unsigned long long)look->of);
	if (!look->is_each || !refuse_missing(x, DTSS_WARNING_ITEM_MISMATCH, why))
		none(x, DTSS_E_NOT_FOUND, "has no matching index");
}

/* The dependency has no counterpart of the index. An agent asks for the results first, so only that request is judged. */
static void report_unmatched(struct exchange *x)
{
	const struct look *look = x->state;

	if (look->own_array && look->wanted == WANT_RESULT)
		ask_condition(x, judge_unmatched);
	else
		none(x, DTSS_E_NOT_FOUND, "has no such index");
}

static void report_too_large(struct exchange *x, int has_success)
{
	const struct look *look = x->state;
	char why[160];

	snprintf(why, sizeof why,
		 "array %llu passes on no results, because it has more than %d indices; split the array",
		 (unsigned long long)look->of, ARRAY_RESULTS_MAX);
	if (!has_success || !refuse_missing(x, DTSS_WARNING_DOUBTFUL_DEPENDENCY, why))
		none(x, DTSS_E_NOT_FOUND, "has too many indices");
}

/* ---- indices ---- */

static void index_chosen(struct exchange *x, const struct dtss_task_view *task)
{
	struct look *look = x->state;

	look->has_failed_try |= task != NULL;
	if (task && task->state == DTSS_TASK_SUCCEEDED &&
	    (!look->own_try || (item_hash(task->spec) == look->own_item && !is_too_late(look, task))))
		deliver(x, task);
	else if (look->array_before > look->own_try && !(task && withdraws_output(look, task)))
		visit(x, look->must_exist = look->array_before, look_for_index);
	else if (look->own_try)
		visit(x, look->own_try, deliver);
	else if (!look->is_listed)
		report_unmatched(x);
	else
		none(x, DTSS_E_NOT_FOUND, "has no such index");
}

static void index_found(struct exchange *x, const struct dtss_task_view *task)
{
	const struct look *look = x->state;

	choose_try(x, task && task->spec->array_of == look->array && !task->retry_of.v ? task : NULL, index_chosen);
}

static int lists_index(struct exchange *x, const struct dtss_task_view *array, int64_t index)
{
	struct dtss_task_links links = { .size = sizeof links };

	(void)dtss_node_answer_links(x->server->node, 0, &links);
	return array_starts_with(array->spec->array, links.indices.count, (uint64_t)index);
}

static void look_for_index(struct exchange *x, const struct dtss_task_view *array)
{
	struct look *look = x->state;
	const uint64_t id = DTSS_ARRAY_TASK(x->task, (uint64_t)look->index);

	look->array = x->task;
	look->array_before = 0;
	look->is_listed |= !is_array(array) || lists_index(x, array, look->index);
	if (!is_array(array) || look->array < look->own_try) {
		index_chosen(x, NULL);
		return;
	}
	look->array_before = look->own_try ? array->retry_of.v :
					     task_spec_earlier_array(array->spec, array->retry_of.v);
	if (withdraws_output(look, array) && !task_spec_label(array->spec, DTSS_LABEL_CONTINUES) &&
	    array_starts_with(array->spec->array, UINT64_MAX, (uint64_t)look->index))
		look->array_before = 0; /* It may have ended before it created the index. */
	look->must_exist = has_created(x, array, look->index) ? id : 0;
	visit(x, id, index_found);
}

static void look_for_newer_array(struct exchange *x, const struct dtss_task_view *array)
{
	choose_try(x, array, look_for_index);
}

static size_t array_indices(struct exchange *x, const struct dtss_task_view *array, uint32_t all[ARRAY_RESULTS_MAX])
{
	struct dtss_task_links links = { .size = sizeof links };
	const size_t total = array_list(array->spec->array, all);

	(void)dtss_node_answer_links(x->server->node, 0, &links);
	return task_spec_has_items(array->spec) && !array->spec->array_of && links.indices.count < total ?
		       (size_t)links.indices.count :
		       total;
}

/* Lists the indices whose artifacts the agent's task receives. As for results, the oldest array decides. */
static void look_for_indices(struct exchange *x, const struct dtss_task_view *task)
{
	struct look *look = x->state;
	struct text *t = &look->page.body;
	uint32_t all[ARRAY_RESULTS_MAX] = { (uint32_t)look->index };

	if (task && task->spec->array) {
		const size_t total = look->index >= 0 && !task->spec->array_of ? 1 : array_indices(x, task, all);

		if (total == 0 && !task_spec_has_items(task->spec)) {
			reply_error(x, DTSS_E_TOO_BIG, "a task can receive the artifacts of at most %d indices",
				    ARRAY_RESULTS_MAX);
			return;
		}
		t->len = 0;
		text_open(t, '{');
		text_put_open(t, "indices", '[');
		for (size_t i = 0; i < total; i++)
			text_number(t, all[i]);
		text_close(t, ']');
		text_close(t, '}');
		x->task = look->must_exist =
			task->spec->array_of ? 0 : task_spec_earlier_array(task->spec, task->retry_of.v);
		if (x->task) {
			visit(x, x->task, look_for_indices);
			return;
		}
	}
	if (t->len > 0 || t->failed)
		reply_result(x, t);
	else
		none(x, DTSS_E_NOT_FOUND, "is no array");
}

/* Chooses the indices of the page. A retry has only some of them, so the oldest array decides. */
static void look_for_page(struct exchange *x, const struct dtss_task_view *task)
{
	struct look *look = x->state;
	struct page *page = &look->page;
	size_t first = (size_t)page->number * ARRAY_RESULTS_PAGE, total;
	struct dtss_task_links links = { .size = sizeof links };
	uint32_t all[ARRAY_RESULTS_MAX];

	if (!is_array(task)) {
		page_next(x);
		return;
	}
	(void)dtss_node_answer_links(x->server->node, 0, &links);
	page->has_entry |= !dtss_task_state_terminal(task->state) || task->state == DTSS_TASK_SUCCEEDED ||
			   links.indices.succeeded > 0;
	total = array_indices(x, task, all);
	page->pages = total ? (total + ARRAY_RESULTS_PAGE - 1) / ARRAY_RESULTS_PAGE :
			      (size_t)task_spec_has_items(task->spec);
	for (page->count = 0; page->count < ARRAY_RESULTS_PAGE && first + page->count < total; page->count++)
		page->indices[page->count] = all[first + page->count];
	if (!page->pages) {
		report_too_large(x, page->has_entry || task_spec_earlier_array(task->spec, task->retry_of.v));
	} else if (task_spec_earlier_array(task->spec, task->retry_of.v)) {
		visit(x, look->must_exist = task->retry_of.v, look_for_page);
	} else if (!page->has_entry && (task_spec_has_items(task->spec) ||
					(task->state == DTSS_TASK_SKIPPED && task->cause == DTSS_CAUSE_LEFT_OUT))) {
		page->pages = 0;
		none(x, DTSS_E_NOT_FOUND, "has no succeeded index");
	} else {
		page_next(x);
	}
}

static void refuse_older_agent(struct exchange *x, const struct dtss_answer *answer)
{
	(void)answer;
	reply_error(x, DTSS_E_UNSUPPORTED, "the dependency has artifacts, which need an agent of release 0.4");
}

static void report_removed(struct exchange *x)
{
	struct look *look = x->state;
	char why[160];

	snprintf(why, sizeof why,
		 "the results of array %llu are incomplete, because task %llu was removed; submit the array again",
		 (unsigned long long)look->of, (unsigned long long)x->task);
	if (!refuse_missing(x, DTSS_WARNING_DOUBTFUL_DEPENDENCY, why))
		look->step(x, NULL);
}

static void deliver(struct exchange *x, const struct dtss_task_view *task)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ, .u.log_read.task = { x->task } };
	struct dtss_task_links links = { .size = sizeof links };
	struct look *look = x->state;
	char why[256];

	(void)dtss_node_answer_links(x->server->node, 0, &links); /* else it has none */
	if (!task) {
		none(x, DTSS_E_NOT_FOUND, "no longer exists");
	} else if (!dtss_task_state_terminal(task->state)) {
		not_ended(x, task);
	} else if (task->state == DTSS_TASK_SUCCEEDED && links.indices.count > 0) {
		snprintf(why, sizeof why,
			 "is an array: each index has its own result; request an index by its task ID (index 0 "
			 "would be task %llu, index 1 task %llu, and so on), or as ID[INDEX] in the dtss command",
			 (unsigned long long)DTSS_ARRAY_TASK(x->task, 0),
			 (unsigned long long)DTSS_ARRAY_TASK(x->task, 1));
		none(x, DTSS_E_NOT_FOUND, why);
	} else if (look->item && item_hash(task->spec) && item_hash(task->spec) != look->item) {
		report_unmatched(x);
	} else if (task->state == DTSS_TASK_SUCCEEDED && look->wanted == WANT_ARTIFACTS) {
		reply_artifacts(x, task, look->block);
	} else if (task->state == DTSS_TASK_SUCCEEDED) {
		request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
		request.u.log_read.chunk.len = DTSS_RESULT_LEN_MAX;
		exchange_ask(x, &request, result_read);
	} else {
		none(x, DTSS_E_STATE, "did not succeed, so it has no result");
	}
}

static void task_chosen(struct exchange *x, const struct dtss_task_view *task)
{
	struct look *look = x->state;

	look->newest_array = x->task;
	if (look->wanted == WANT_NOTHING) {
		none(x, DTSS_E_NOT_FOUND, "lists the items");
	} else if (look->wanted == WANT_INDICES) {
		look_for_indices(x, task);
	} else if (task && task->spec->array_of && dtss_task_state_terminal(task->state) && !look->is_pinned) {
		look->own_try = x->task;
		look->own_item = item_hash(task->spec);
		look->index = strtoll(task->spec->array, NULL, 10);
		visit(x, task->spec->array_of, look_for_newer_array);
	} else if (look->agent && is_array(task) && look->index >= 0) {
		look_for_index(x, task);
	} else if (look->agent && is_array(task) && look->wanted == WANT_RESULT) {
		look_for_page(x, task);
	} else {
		deliver(x, task);
	}
}

static void task_found(struct exchange *x, const struct dtss_task_view *task)
{
	struct look *look = x->state;

	if (task && task->spec->name && !look->name[0])
		snprintf(look->name, sizeof look->name, "%s", task->spec->name);
	choose_try(x, task, task_chosen);
}

static void visited(struct exchange *x, const struct dtss_answer *answer)
{
	const struct dtss_task_view *task = answer->result == 0 ? answer->u.task : NULL;
	struct look *look = x->state;
	char what[32];

	snprintf(what, sizeof what, "task %llu", (unsigned long long)x->task);
	look->has_artifacts |= look->agent && task && task->spec->artifact_count > 0;
	if (!task && (answer->result != DTSS_E_NOT_FOUND || !(look->agent || look->tries.has_success || look->own_try)))
		reply_refusal(x, answer, what);
	else if (look->has_artifacts && is_older_agent(x)) /* It would run the task without the files. */
		notify(x,
		       "dtss: this agent cannot receive the artifacts of the task's dependencies; upgrade it to release 0.4\n",
		       refuse_older_agent);
	else if (!task && x->task == look->must_exist && look->agent && !look->own_try && !look->has_failed_try)
		report_removed(x);
	else
		look->step(x, task);
}

static void visit(struct exchange *x, uint64_t id, step_fn *step)
{
	((struct look *)x->state)->step = step;
	x->task = id;
	exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = { id } }, visited);
}

static void look_again(struct exchange *x)
{
	visit(x, x->task, task_found);
}

static void look_free(void *state)
{
	struct look *look = state;

	text_fini(&look->page.body);
	free(look);
}

void api_task_result(struct exchange *x)
{
	struct result_query query = { 0 };
	struct look *look;
	dtss_task_id id;

	if (exchange_task(x, &id) != 0 || exchange_query(x, &query) != 0 || (query.wait_ms > 0 && proxy_task(x, id)) ||
	    !(look = exchange_state(x, sizeof *look, look_free)))
		return;
	look->until_ns = x->server->now.mono_ns + query.wait_ms * NS_PER_MS;
	look->is_pinned = (int)query.first;
	x->task = id.v;
	look_again(x);
}

/* ---- for agents ---- */

struct parent {
	dtss_task_id task;
	uint64_t fence;
	dtss_task_id of;
	uint64_t page;
	uint64_t skip;
	int64_t index; /* This and the following members are for files. */
	uint64_t indices;
	uint64_t block;
	uint64_t times;
	uint64_t modes;
	uint64_t with_block;
	int64_t since_ns; /* as in struct look; not part of the query */
};
static const struct json_field parent_fields[] = {
	ATTEMPT_FIELDS(struct parent, task, fence),
	{ JSON_MEMBER(struct parent, of), .kind = &kind_number, .min = 1, .max = DTSS_TASK_ID_MAX,
	  .flags = JSON_REQUIRED,
	  .about = "ID of the dependency whose result to fetch. A task that waits for its own group can give its "
		   "own ID to fetch the group's outcome." },
	{ JSON_MEMBER(struct parent, page), .kind = &kind_number, .max = ARRAY_RESULTS_MAX / ARRAY_RESULTS_PAGE,
	  .about = "Page number, if the dependency is a task array (default: 0)" },
	{ JSON_MEMBER(struct parent, skip), .kind = &kind_number, .max = ARRAY_RESULTS_PAGE - 1,
	  .about =
		  "Number of the page's indices to leave out, from the last line of the previous response (default: 0)" },
};
const struct json_shape api_parent_query = { JSON_SHAPE("ParentQuery", parent_fields, struct parent) };

static const struct json_field files_fields[] = {
	ATTEMPT_FIELDS(struct parent, task, fence),
	{ JSON_MEMBER(struct parent, of), .kind = &kind_number, .max = DTSS_TASK_ID_MAX,
	  .about = "ID of the dependency whose artifacts to fetch (default: the task's uploads)" },
	{ JSON_MEMBER(struct parent, index), .kind = &kind_number, .max = UINT32_MAX,
	  .about = "Index, if the dependency is an array" },
	{ JSON_MEMBER(struct parent, indices), .kind = &kind_number, .max = 1,
	  .about = "1: list the indices to fetch, as JSON" },
	{ JSON_MEMBER(struct parent, block), .kind = &kind_number, .max = UINT32_MAX,
	  .about = "Number of a block, from 1 (default: the manifest)" },
	{ JSON_MEMBER(struct parent, times), .kind = &kind_number, .max = 1,
	  .about = "1: add the modification times to the manifest" },
	{ JSON_MEMBER(struct parent, modes), .kind = &kind_number, .max = 1,
	  .about = "1: with times, also add the permissions" },
	{ JSON_MEMBER(struct parent, with_block), .kind = &kind_number, .max = 1,
	  .about = "1: precede the manifest with a line that has a length, and that many bytes of a small sole block" },
};
const struct json_shape api_worker_files_query = { JSON_SHAPE("WorkerFilesQuery", files_fields, struct parent) };

/* Returns a bit for each enum dtss_after_when with which the task depends on the other one. */
static unsigned conditions_on(const struct dtss_task_spec *spec, dtss_task_id other)
{
	unsigned conditions = 0;

	for (size_t i = 0; i < spec->after_count; i++)
		if (spec->after[i].task.v == other.v)
			conditions |= 1U << (spec->after_when ? spec->after_when[i] : DTSS_AFTER_OK);
	return conditions;
}

/* Returns the specification of the attempt that the query names, if the worker may read what it asks for. Otherwise responds. */
static const struct dtss_task_spec *attempt_spec(struct exchange *x, struct parent *parent)
{
	struct dtss_sched *sched = dtss_node_sched(x->server->node);
	struct dtss_task_view view;

	if (exchange_query(x, parent) != 0)
		return NULL;
	if (!sched) {
		reply_error(x, DTSS_E_AGAIN, "the store is not loaded; try again later");
		return NULL;
	}
	x->delegated = dtss_sched_fence_live(sched, parent->task, parent->fence) &&
		       dtss_sched_task_get(sched, parent->task, &view) == 0 && view.attempt_count > 0 &&
		       strcmp(view.attempts[view.attempt_count - 1].worker, x->segment) == 0 &&
		       (parent->of.v == 0 || conditions_on(view.spec, parent->of) ||
			(parent->of.v == parent->task.v && group_outcome_wanted(view.spec)));
	if (x->delegated) {
		parent->since_ns = view.attempts[view.attempt_count - 1].granted_ns;
		return view.spec;
	}
	reply_error(x, DTSS_E_FENCED,
		    "worker %s may fetch only the results that its running attempts depend on, but it runs "
		    "no attempt with fencing token %llu that depends on task %llu",
		    x->segment, (unsigned long long)parent->fence, (unsigned long long)parent->of.v);
	return NULL;
}

/* An index gets the files of all indices, unless the condition is "each". */
static void look_for_files_of_index(struct exchange *x)
{
	struct look *look = x->state;

	if (!look->is_each) {
		look->index = look->asked_index;
		look->item = 0;
	}
	look_again(x);
}

static int names_results(const struct dtss_task_spec *spec)
{
	const char *condition = spec->run_if ? spec->run_if : spec->run_unless;

	for (size_t i = 0; i < spec->argc; i++)
		if (strstr(spec->argv[i], "DTSS_RESULTS"))
			return 1;
	return condition && strstr(condition, "DTSS_RESULTS");
}

static void look_for_parent(struct exchange *x, const struct parent *parent, const struct dtss_task_spec *spec,
			    enum wanted wanted)
{
	struct look *look = exchange_state(x, sizeof *look, look_free);
	char variable[sizeof DTSS_INPUT_NAME_ENV + 20];
	const char *name;

	if (!look)
		return;
	look->agent = 1;
	look->wanted = wanted;
	look->block = parent->block;
	look->index = spec->array_of ? atoll(spec->array) : parent->index;
	look->item = item_hash(spec);
	look->asked_index = parent->index;
	look->of = parent->of.v;
	look->own_array = spec->array_of;
	look->allow = spec->allow;
	look->names_results = names_results(spec);
	look->since_ns = parent->since_ns;
	look->is_pinned = (conditions_on(spec, parent->of) & 1U << DTSS_AFTER_ITEMS) != 0;
	look->page.number = parent->page;
	look->page.skip = (size_t)parent->skip;
	look->page.until_ns = x->server->now.mono_ns + PAGE_MS * NS_PER_MS;
	look->notice = (struct dtss_request){ .type = DTSS_REQUEST_LOG_APPEND,
					      .u.log_append = { .task = parent->task, .chunk.fence = parent->fence } };
	x->task = parent->of.v;
	while (look->position < spec->after_count && spec->after[look->position].task.v != look->of)
		look->position++;
	snprintf(variable, sizeof variable, DTSS_INPUT_NAME_ENV "%zu", look->position);
	name = task_spec_variable(spec, variable);
	snprintf(look->name, sizeof look->name, "%s", name ? name : "");
	if (spec->array_of && wanted >= WANT_ARTIFACTS)
		ask_condition(x, look_for_files_of_index);
	else
		look_again(x);
}

void api_worker_result(struct exchange *x)
{
	struct parent parent = { .index = -1 };
	const struct dtss_task_spec *spec = attempt_spec(x, &parent);
	char group[DTSS_NAME_LEN_MAX + 1];

	if (spec && parent.of.v == parent.task.v) {
		snprintf(group, sizeof group, "%s", group_outcome_wanted(spec));
		api_outcome_reply(x, group);
	} else if (spec) { /* An index has its item, and does not need the whole list. */
		look_for_parent(x, &parent, spec,
				conditions_on(spec, parent.of) == 1U << DTSS_AFTER_ITEMS ? WANT_NOTHING : WANT_RESULT);
	}
}

void api_worker_files(struct exchange *x)
{
	struct parent parent = { .index = -1 };
	const struct dtss_task_spec *spec = attempt_spec(x, &parent);

	if (spec && parent.of.v == 0)
		reply_uploads(x, spec, parent.block);
	else if (spec)
		look_for_parent(x, &parent, spec, parent.indices ? WANT_INDICES : WANT_ARTIFACTS);
}
