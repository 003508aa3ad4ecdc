/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "runtime/impl.h"

/* Names the cause of an idempotency key conflict, in the terms of the Python package. */

struct conflict {
	const struct dtss_task_spec *given;
	const char *text;
};

static int conflict_has_dependencies_of(const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	for (size_t i = 0; i < b->after_count; i++) {
		size_t at = 0;

		while (at < a->after_count && a->after[at].task.v != b->after[i].task.v)
			at++;
		if (at == a->after_count)
			return 0;
	}
	return 1;
}

/* Returns NULL if the difference is in none of the fields that it compares. */
static const char *conflict_text(const struct dtss_task_spec *given, const struct dtss_task_view *view)
{
	const struct dtss_task_spec *stored = view->spec;
	int64_t start_ns = given->delay_ms ? view->created_ns + (int64_t)given->delay_ms * 1000000 :
					     given->not_before_ns;

	if (strcmp(given->image != NULL ? given->image : "", stored->image != NULL ? stored->image : "") != 0)
		return "the image differs";
	if (given->entrypoint == NULL || stored->entrypoint == NULL ?
		    given->entrypoint != stored->entrypoint :
		    strcmp(given->entrypoint, stored->entrypoint) != 0)
		return "entrypoint differs";
	if (given->pull != stored->pull)
		return "pull differs";
	if (given->network != stored->network)
		return "network differs";
	if (given->name != NULL && stored->name != NULL && strcmp(given->name, stored->name) != 0)
		return given->image != NULL ? "name differs" : "the function differs";
	if (given->payload_len != stored->payload_len ||
	    (given->payload_len > 0 && memcmp(given->payload, stored->payload, given->payload_len) != 0))
		return "the arguments differ";
	if (given->priority != stored->priority)
		return "priority differs";
	if (given->retry.attempts_max != stored->retry.attempts_max)
		return "retries differs";
	if (given->retry.backoff_ms_min != stored->retry.backoff_ms_min)
		return "backoff differs";
	if (given->timeout_ms != stored->timeout_ms)
		return "timeout differs";
	if (view->retry_of.v != 0) /* A retry has its own creation time, and may have other dependencies. */
		return NULL;
	if (!conflict_has_dependencies_of(given, stored) || !conflict_has_dependencies_of(stored, given))
		return "after differs";
	return start_ns != stored->not_before_ns ? "delay differs" : NULL;
}

static void conflict_compare(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct conflict *conflict = ask->out;

	conflict->text = conflict_text(conflict->given, answer->u.task);
}

void hub_explain_conflict(struct hub *h, const struct dtss_task_spec *spec, uint64_t task, char *message)
{
	struct conflict conflict = { spec, NULL };
	struct hub_ask ask = { .keep = conflict_compare, .out = &conflict };
	size_t len = strlen(message);

	ask.request.u.task.v = task;
	if (hub_ask(h, &ask, DTSS_REQUEST_GET) == 0 && conflict.text != NULL)
		(void)snprintf(message + len, HUB_MESSAGE_MAX - len, " (%s)", conflict.text);
}
