/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "base/hash.h"

/* Submits a batch whose units belong to several cells. Each cell accepts or rejects its share as a whole. */

/* A share has its own idempotency key, because a cell can get different shares of one request after a change of the map. */
static const struct dtss_once *split_once(struct node_request *r, const struct place_plan *plan, uint32_t cell)
{
	const struct dtss_once *whole = r->once;
	const size_t cap = sizeof "split/" + 32;
	struct dtss_once *once = whole != NULL ? keep_bytes(&r->keep, whole, sizeof *whole) : NULL;
	char *key = once != NULL ? keep_take(&r->keep, cap) : NULL;
	uint64_t share;

	if (key == NULL)
		return NULL;
	share = hash_word(whole->part);
	for (size_t i = 0; i < plan->count; i++)
		if (plan->tasks[i].cell == cell)
			share = hash_word(share + i);
	(void)snprintf(key, cap, "split/%016llx%016llx",
		       (unsigned long long)hash_bytes(share, 0, whole->key, strlen(whole->key)),
		       (unsigned long long)hash_bytes(share, 1, whole->key, strlen(whole->key)));
	once->key = key;
	once->part = 0;
	return once;
}

/* positions has the index of each task within its share. */
static void split_copy(struct node_request *r, const struct place_plan *plan, size_t i, const uint32_t *positions,
		       struct dtss_task_spec *ret)
{
	const struct dtss_task_spec *spec = &plan->specs[i];
	struct dtss_after *after = keep_bytes(&r->keep, spec->after, spec->after_count * sizeof *after);

	*ret = *spec;
	ret->after = after;
	for (size_t k = 0; after != NULL && k < spec->after_count; k++)
		if (after[k].task.v - DTSS_TASK_SIBLING < plan->count)
			after[k].task.v = DTSS_TASK_SIBLING + positions[after[k].task.v - DTSS_TASK_SIBLING];
}

/* Returns the index of the task that a failed part names. */
static size_t split_culprit(const struct place_plan *plan, const struct node_request *part)
{
	size_t found = 0, position = 0;

	for (size_t i = 0; i < plan->count && position <= part->answer.problem.index; i++) {
		if (plan->tasks[i].cell == part->cell.part->cell) {
			found = i;
			position++;
		}
	}
	return found;
}

static int split_has_created(const struct node_request *part)
{
	const struct dtss_answer *answer = &part->answer;

	return answer->result == 0 && memchr(answer->u.submit.known, 0, answer->u.submit.count) != NULL;
}

static int split_may_recover(int result)
{
	return result == DTSS_E_UNKNOWN || result == DTSS_E_NOT_LEADER || result == DTSS_E_FULL ||
	       result == DTSS_E_NOSPC || result == DTSS_E_NOMEM || result == DTSS_E_IO;
}

/* The error of the failed share would suggest that nothing was created, so a partial outcome has its own. */
static void split_fail_partly(struct dtss_node *n, struct node_request *r, const struct node_request *failed,
			      const struct cell_set *created)
{
	const struct dtss_answer *answer = &failed->answer;
	const int has_words = answer->problem.expected != NULL && answer->problem.expected[0] != '\0';
	const int is_sentence = answer->result == DTSS_E_DENIED || text_same(answer->problem.field, DTSS_CELL_FIELD);
	char where[24], text[2 * sizeof r->expected];
	const struct dtss_problem problem = { DTSS_CELL_FIELD, text, 0 };
	size_t len;

	place_cells_text(where, sizeof where, created);
	len = (size_t)snprintf(text, sizeof text, "only part of the batch was accepted, by %s; ", where);
	if (cell_is_missing(failed))
		(void)snprintf(text + len, sizeof text - len,
			       "cell %u is unreachable; repeating the request with the same keys is safe",
			       (unsigned)failed->cell.part->cell);
	else
		(void)snprintf(text + len, sizeof text - len, "cell %u rejected task [%lu]: %s%s",
			       (unsigned)failed->cell.part->cell, (unsigned long)split_culprit(r->cell.route, failed),
			       has_words && !is_sentence ? "expected " : "",
			       has_words ? answer->problem.expected : dtss_strerror(answer->result));
	node_answer_problem(n, r, split_may_recover(answer->result) ? DTSS_E_UNKNOWN : DTSS_E_STATE, &problem);
}

static void split_merge(struct dtss_node *n, struct node_request *r, const struct place_plan *plan)
{
	dtss_task_id *ids = keep_array(&r->keep, plan->count, sizeof *ids);
	uint8_t *known = keep_array(&r->keep, plan->count, sizeof *known);

	CELL_PARTS_EACH (part, r) {
		size_t position = 0;

		for (size_t i = 0; i < plan->count && position < part->answer.u.submit.count && !r->keep.failed; i++) {
			if (plan->tasks[i].cell == part->cell.part->cell) {
				ids[i] = part->answer.u.submit.ids[position];
				known[i] = part->answer.u.submit.known[position++];
			}
		}
	}
	r->answer.u.submit.ids = ids;
	r->answer.u.submit.known = known;
	r->answer.u.submit.count = plan->count;
	node_answer(n, r, r->keep.failed ? DTSS_E_UNKNOWN : 0, 0);
}

static void split_done(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_request *failed = NULL;
	struct cell_set created = { { 0 } };

	(void)now;
	CELL_PARTS_EACH (part, r) {
		if (split_has_created(part))
			cell_set_add(&created, part->cell.part->cell);
		if (part->answer.result != 0 && (failed == NULL || part->answer.result == DTSS_E_UNKNOWN))
			failed = part;
	}
	if (failed == NULL) {
		split_merge(n, r, r->cell.route);
	} else if (cell_set_next(&created, 0) < DTSS_CELLS_MAX) {
		split_fail_partly(n, r, failed, &created);
	} else {
		failed->answer.problem.index = split_culprit(r->cell.route, failed);
		cell_respond(n, r, failed);
	}
}

static int split_is_repeatable(const struct node_request *r, const struct place_plan *plan)
{
	for (size_t i = 0; r->once == NULL && i < plan->count; i++)
		if (plan->specs[i].key == NULL)
			return 0;
	return 1;
}

static void split_refuse(struct dtss_node *n, struct node_request *r, const struct place_plan *plan)
{
	char where[24], text[sizeof r->expected];
	struct dtss_problem problem = { "key", text, 0 };

	while (plan->specs[problem.index].key != NULL)
		problem.index++;
	place_cells_text(where, sizeof where, &plan->used);
	(void)snprintf(text, sizeof text,
		       "a key for each task or an idempotency key for the request, because the batch spans %s", where);
	node_answer_problem(n, r, DTSS_E_INVALID, &problem);
}

void place_split(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_plan *plan)
{
	struct dtss_task_spec *specs = keep_array(&r->keep, plan->count, sizeof *specs);
	uint32_t *positions = keep_array(&r->keep, plan->count, sizeof *positions), counts[DTSS_CELLS_MAX] = { 0 };
	int result = DTSS_E_NOMEM;

	if (!split_is_repeatable(r, plan)) {
		split_refuse(n, r, plan);
		return;
	}
	if (specs == NULL || positions == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	for (size_t i = 0; i < plan->count; i++)
		positions[i] = counts[plan->tasks[i].cell]++;
	CELL_SET_EACH (cell, &plan->used) {
		const struct dtss_request request = { .size = sizeof request,
						      .type = DTSS_REQUEST_SUBMIT,
						      .u.submit = { specs, counts[cell] },
						      .once = split_once(r, plan, cell),
						      .submitter = cell_submitter_for(n, r, cell) };

		for (size_t i = 0; i < plan->count; i++)
			if (plan->tasks[i].cell == cell)
				split_copy(r, plan, i, positions, specs++);
		if (r->keep.failed || cell_ask(n, now, r, cell, &request, 0, NULL) == NULL) {
			node_answer(n, r, result, 0);
			return;
		}
		result = DTSS_E_UNKNOWN; /* From here on, a share may have been accepted. */
	}
	cell_when_all(r, split_done);
}
