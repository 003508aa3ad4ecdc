/* SPDX-License-Identifier: MIT */
#include "node/kernel/warn.h"
#include "codec/cut.h"
#include "node/kernel/node.h"

/* The warnings of a response. They are not stored. */

int node_warn(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t index,
	      uint32_t reason, const char *message)
{
	const int has_fields = spec != NULL && spec->size > offsetof(struct dtss_task_spec, allow);
	struct node_warning **at = &r->warnings;
	size_t count = 0;

	if (has_fields && spec->allow & DTSS_WARNING_BIT(reason))
		return 0;
	if (has_fields && spec->strict) {
		node_answer_words(r, &(struct dtss_problem){ "strict", message, index });
		r->reason = reason;
		node_answer(n, r, DTSS_E_INVALID, 0);
		return 1;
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

const struct dtss_warning *dtss_node_answer_warning(struct dtss_node *node, size_t i)
{
	const struct node_request *r = node_is_own(node) ? node->given : NULL;
	const struct node_warning *w;

	while (r != NULL && r->adopted != NULL)
		r = r->adopted;
	for (w = r != NULL && r->answer.result >= 0 ? r->warnings : NULL; w != NULL && i > 0; i--)
		w = w->next;
	return w != NULL ? &w->warning : NULL;
}
