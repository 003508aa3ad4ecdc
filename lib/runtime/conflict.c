/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "runtime/impl.h"

/* Names the cause of an idempotency key conflict, in the terms of the Python package, <dtss/app.h> or <dtss.hpp>. */

struct conflict {
	const struct dtss_task_spec *given;
	char *message;
	enum hub_terms terms;
};

/* Returns the name of the option that sets a field. */
static const char *conflict_option(const struct conflict *conflict, const struct dtss_difference *difference)
{
	static const char *const options[][4] = {
		/* the field, then one column for each enum hub_terms */
		{ "name", "the function", "the name", "name" },
		{ "image", "the image", "the image", "image" },
		{ "payload", "the arguments", "the payload", "payload" },
		{ "attempts_max", "retries", "options.retries", "attempts" },
		{ "backoff_ms_min", "backoff", "options.backoff_ms", "backoff_ms" },
		{ "timeout_ms", "timeout", "options.timeout_ms", "timeout_ms" },
		{ "not_before", "delay", "options.delay_ms", "delay_ms or not_before_ns" },
		{ "debounce_ms", "debounce", "debounce_ms", "debounce_ms" },
		{ "debounce_max_ms", "debounce_max", "debounce_max_ms", "debounce_max_ms" },
		{ "rate", "rate", "rate", "rates" },
	};
	const char *field = strcmp(difference->field, "retry") == 0 ? difference->member : difference->field;

	/* The name of a container job is not that of a function. */
	for (size_t i = conflict->given->image != NULL; i < sizeof options / sizeof options[0]; i++)
		if (strcmp(field, options[i][0]) == 0)
			return options[i][conflict->terms];
	return field;
}

static void conflict_compare(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct conflict *conflict = ask->out;
	const struct dtss_task_view *view = answer->u.task;
	const size_t len = strlen(conflict->message);
	struct dtss_task_spec given = *conflict->given, stored = *view->spec;
	struct dtss_difference first;

	/* The scheduler sets the owner, and stores a delay as a start time. */
	given.owner = stored.owner;
	if (given.delay_ms != 0)
		given.not_before_ns = view->created_ns + (int64_t)given.delay_ms * 1000000;
	given.delay_ms = 0;
	if (view->retry_of.v != 0) { /* A retry has its own creation time, and may have other dependencies. */
		given.not_before_ns = stored.not_before_ns;
		given.after_count = stored.after_count = 0;
	}
	if (dtss_spec_diff(&given, &stored, DTSS_DIFF_KEY, &first, 1) == 0)
		return;
	if (conflict->terms == HUB_TERMS_CPP)
		(void)snprintf(conflict->message + len, HUB_MESSAGE_MAX - len, ", which differs in %s",
			       conflict_option(conflict, &first));
	else
		(void)snprintf(conflict->message + len, HUB_MESSAGE_MAX - len, " (%s differ%s)",
			       conflict_option(conflict, &first),
			       conflict->terms == HUB_TERMS_PYTHON && strcmp(first.field, "payload") == 0 ? "" : "s");
}

void hub_explain_conflict(struct hub *h, const struct dtss_task_spec *spec, uint64_t task, enum hub_terms terms,
			  char *message)
{
	struct conflict conflict = { spec, NULL, terms };
	struct hub_ask ask = { .keep = conflict_compare, .out = &conflict };

	conflict.message = message;
	ask.request.u.task.v = task;
	(void)hub_ask(h, &ask, DTSS_REQUEST_GET);
}
