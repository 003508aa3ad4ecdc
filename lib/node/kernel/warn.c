/* SPDX-License-Identifier: MIT */
#include "node/kernel/warn.h"
#include <stdio.h>
#include "codec/answer.h"
#include "codec/cut.h"
#include "codec/spec.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/* The warnings of a response, which are not stored, and the refusals of requests that would do the wrong thing. */

static int warn_has_fields(const struct dtss_task_spec *spec)
{
	return spec != NULL && spec->size > offsetof(struct dtss_task_spec, allow);
}

static int warn_is_allowed(const struct dtss_task_spec *spec, uint32_t reason)
{
	return warn_has_fields(spec) && spec->allow & DTSS_WARNING_BIT(reason);
}

/* The text may be longer than the request's own buffer for it. */
static int warn_answer(struct dtss_node *n, struct node_request *r, uint32_t reason, const struct dtss_problem *problem)
{
	const char *whole = keep_string(&r->keep, problem->expected);

	node_answer_words(r, problem);
	if (whole != NULL)
		r->answer.problem.expected = whole;
	r->reason = reason;
	node_answer(n, r, DTSS_E_INVALID, 0);
	return 1;
}

static int warn_is_repetition(const struct dtss_node *n, const struct dtss_task_spec *theirs)
{
	struct dtss_task_spec spec;

	if (theirs == NULL || size_import(&spec, sizeof spec, theirs) != 0 || spec.flags & DTSS_SPEC_UNIQUE)
		return 0;
	return dtss_spec_check(&spec, NULL) == 0 && submit_has_key(n->sched, &spec);
}

int node_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, uint32_t reason,
		const struct dtss_problem *problem)
{
	return !warn_is_repetition(n, spec) && warn_answer(n, r, reason, problem);
}

int node_refuse_guess(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, uint32_t reason,
		      const struct dtss_problem *problem)
{
	char text[DTSS_WARNING_LEN_MAX + 160];

	if (warn_is_allowed(spec, reason))
		return 0;
	(void)snprintf(text, sizeof text, "%s (if this is intended, allow %s)", problem->expected,
		       dtss_reason_code(reason));
	return node_refuse(n, r, spec, reason, &(struct dtss_problem){ problem->field, text, problem->index });
}

int node_warn(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t index,
	      uint32_t reason, const char *message)
{
	struct node_warning **at = &r->warnings;
	size_t count = 0;

	if (warn_is_allowed(spec, reason))
		return 0;
	if (warn_has_fields(spec) && spec->strict) {
		char text[DTSS_WARNING_LEN_MAX + 80];

		(void)snprintf(text, sizeof text, "no warning, but %s (to proceed, allow %s)", message,
			       dtss_reason_code(reason));
		return warn_answer(n, r, reason, &(struct dtss_problem){ "strict", text, index });
	}
	for (; *at != NULL && (*at)->warning.reason != reason; at = &(*at)->next)
		count++;
	if (*at == NULL && count == DTSS_WARNINGS_MAX)
		return 0;
	if (*at == NULL) {
		*at = keep_take(&r->keep, sizeof **at);
		if (*at == NULL) {
			node_answer(n, r, DTSS_E_NOMEM, 0);
			return 1;
		}
		(*at)->warning = (struct dtss_warning){ reason, DTSS_SUBJECT_SUBMISSION, 0, (uint32_t)index, 0, "" };
		cut_text((*at)->warning.message, sizeof(*at)->warning.message, message);
	}
	(*at)->warning.count++;
	return 0;
}

static const struct dtss_warning *node_answer_warning(const struct node_request *r, size_t i)
{
	const struct node_warning *w;

	for (; r->cell.adopted != NULL; r = r->cell.adopted)
		for (w = r->answer.result >= 0 ? r->warnings : NULL; w != NULL; w = w->next)
			if (i-- == 0)
				return &w->warning;
	if (r->link.response != NULL && i < r->link.response->warning_count &&
	    r->link.response->warnings[i].subject == DTSS_SUBJECT_SUBMISSION)
		return &r->link.response->warnings[i];
	for (w = r->answer.result >= 0 ? r->warnings : NULL; w != NULL && i > 0; i--)
		w = w->next;
	return w != NULL ? &w->warning : NULL;
}

const struct dtss_warning *dtss_node_answer_warning(struct dtss_node *node, size_t i)
{
	return node_is_own(node) && node->given != NULL ? node_answer_warning(node->given, i) : NULL;
}

/* Counts the warnings, and copies them unless all is NULL. */
static size_t warnings_gather(const struct node_request *r, const struct answer_held *held, struct dtss_warning *all)
{
	const struct dtss_answer *a = &r->answer;
	const int is_list = a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND;
	size_t count = 0;

	for (; node_answer_warning(r, count) != NULL; count++)
		if (all != NULL)
			all[count] = *node_answer_warning(r, count);
	if (!is_list && a->type != DTSS_REQUEST_GET)
		return count;
	struct dtss_warning found[DTSS_WARNINGS_MAX]; /* A hardened build clears it here. */

	for (size_t i = 0; i < held->link_count; i++) {
		struct dtss_warning *w = all != NULL ? all + count : found;

		for (size_t left = dtss_task_warnings(is_list ? a->u.list.tasks[i] : a->u.task, &held->links[i], w,
						      DTSS_WARNINGS_MAX);
		     left > 0; left--, count++)
			w++->index = (uint32_t)i;
	}
	return count;
}

int node_warnings_for_link(const struct node_request *r, struct keep *k, struct answer_held *held)
{
	struct dtss_warning *all;

	held->warning_count = warnings_gather(r, held, NULL);
	if (held->warning_count == 0)
		return 0;
	held->warnings = all = keep_array(k, held->warning_count, sizeof *all);
	if (all == NULL)
		return DTSS_E_NOMEM;
	(void)warnings_gather(r, held, all);
	return 0;
}
