/* SPDX-License-Identifier: MIT */
#include "dtss/view/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <dtss.h>
#include "common/json/json_container.h"
#include "common/rfc3339.h"
#include "common/utf8.h"
#include "dtss/output/span.h"

static const json_t *last_attempt(const json_t *task)
{
	const json_t *attempts = json_object_get(task, "attempts");

	return json_array_get(attempts, json_array_size(attempts) - 1);
}

/* Returns the name of a reason in a table's column, or NULL if the cause is as good. */
static const char *short_name(uint32_t reason)
{
	static const char *const names[] = {
		[DTSS_REASON_MARKED] = "marked",
		[DTSS_REASON_DROPPED] = "dropped",
		[DTSS_REASON_LEFT_OUT] = "left out",
		[DTSS_REASON_GAVE_UP] = "gave up",
		[DTSS_REASON_SNOOZED] = "snoozed",
		[DTSS_REASON_NOT_YET] = "not yet",
		[DTSS_REASON_CONDITION_PASSED] = "condition passed",
	};

	switch (reason) {
	case DTSS_REASON_INVALID_ITEMS:
	case DTSS_REASON_INDICES_FAILED:
	case DTSS_REASON_INDEX_CANCELLED:
	case DTSS_REASON_MAX_FAILED:
	case DTSS_REASON_WAITING_FOR_STORAGE:
	case DTSS_REASON_WAITING_FOR_SERVICE:
	case DTSS_REASON_SUSPENDED:
	case DTSS_REASON_SLEEPING:
	case DTSS_REASON_AWAITING_MESSAGE:
	case DTSS_REASON_AWAITING_JOBS:
		return dtss_reason_text(reason);
	default:
		return reason < sizeof names / sizeof names[0] ? names[reason] : NULL;
	}
}

const char *task_cause(const json_t *object)
{
	const char *cause = task_text(object, "cause"), *name = short_name(task_reason(object));

	return name && cause[0] && strcmp(cause, "released") != 0 ? name : cause;
}

const char *task_substitute(const json_t *task)
{
	const uint32_t reason = task_reason(task);

	return reason == DTSS_REASON_MARKED || reason == DTSS_REASON_DROPPED ? short_name(reason) : "";
}

int task_is_function(const json_t *task)
{
	return json_array_size(json_object_get(task, "argv")) == 0 && !json_object_get(task, "image");
}

const char *task_exception(const json_t *task)
{
	const int is_function = json_array_size(json_object_get(task, "argv")) == 0 && !json_task_has_image(task);

	return is_function && task_reason(last_attempt(task)) == DTSS_REASON_EXIT ? task_text(task, "error_message") :
										    "";
}

void task_end(const json_t *object, char *buf, size_t cap)
{
	const char *cause = task_text(object, "cause"), *name = short_name(task_reason(object));
	json_int_t code = task_number(object, "exit_code"), signal = task_number(object, "signal");

	if (!name && strcmp(cause, "released") == 0 && last_attempt(object))
		name = short_name(task_reason(last_attempt(object)));
	if (json_is_true(json_object_get(object, "continued"))) /* It may have been a snooze or a suspension. */
		name = "continued";
	if (name)
		snprintf(buf, cap, "%s", name);
	else if (strcmp(cause, "exit") == 0 && code >= 0)
		snprintf(buf, cap, "exit %lld", (long long)code);
	else if (strcmp(cause, "signal") == 0 && signal > 0)
		snprintf(buf, cap, "signal %lld", (long long)signal);
	else
		snprintf(buf, cap, "%s", cause);
}

void task_progress(const json_t *task, char *buf, size_t cap)
{
	const json_t *progress = json_object_get(task, "progress");
	const long long done = task_number(progress, "done"), total = task_number(progress, "total");
	const char *message = task_text(progress, "message"), *space = message[0] ? " " : "";

	if (!json_is_object(progress))
		buf[0] = '\0';
	else if (total > 0)
		snprintf(buf, cap, "%lld/%lld (%lld%%)%s%s", done, total, done * 100 / total, space, message);
	else
		snprintf(buf, cap, "%lld%s%s", done, space, message);
}

/* Copies the agent's message to remark, and returns the last line of stderr, or "". This works with every scheduler. */
static const char *split_detail(const json_t *attempt, char *remark, size_t cap)
{
	const struct dtss_outcome packed = { .detail = task_text(attempt, "detail") };
	struct dtss_typed_outcome o = { .size = sizeof o };
	char text[DTSS_DETAIL_LEN_MAX + 1];

	dtss_outcome_unpack(&packed, &o, text);
	snprintf(remark, cap, "%s", o.message ? o.message : "");
	return o.last_line ? o.last_line : ""; /* It ends the detail, so it is not a copy. */
}

const char *task_words(const json_t *task)
{
	return split_detail(last_attempt(task), NULL, 0);
}

void task_remark(const json_t *task, char *buf, size_t cap)
{
	const char *mark = task_text(json_object_get(task, "labels"), DTSS_LABEL_MARKED);
	const char *rejection = task_text(json_object_get(task, "labels"), "dtss:refused");
	const uint32_t reason = task_reason(task);

	if (reason == DTSS_REASON_MARKED || reason == DTSS_REASON_DROPPED)
		snprintf(buf, cap, "%s%s%s", dtss_reason_text(reason), mark[0] ? ": " : "", mark);
	else if (reason == DTSS_REASON_START_FAILED && rejection[0])
		snprintf(buf, cap, "%s", rejection);
	else if (reason == DTSS_REASON_INVALID_ITEMS)
		snprintf(buf, cap, "the source's result is not a valid list of at most %d items; see dtss why %lld",
			 DTSS_ITEMS_MAX, (long long)task_number(task, "id"));
	else
		(void)split_detail(last_attempt(task), buf, cap);
}

/* The status of a last attempt that a shell would have had a status for; else 125. */
static int attempt_status(const json_t *attempt, char *sentence, size_t cap)
{
	const uint32_t reason = task_reason(attempt);
	json_int_t code = task_number(attempt, "exit_code"), signal = task_number(attempt, "signal");
	int started = reason != DTSS_REASON_START_FAILED && reason != DTSS_REASON_NO_PROGRAM;
	char detail[SENTENCE_MAX];

	if (reason == DTSS_REASON_EXIT && code > 0 && code < 256)
		return (int)code;
	if (reason == DTSS_REASON_SIGNAL && signal > 0)
		return CLI_SIGNAL + (int)signal;
	(void)split_detail(reason == DTSS_REASON_STRICT ? NULL : attempt, detail, sizeof detail);
	snprintf(sentence, cap, "%s%s%s", started || !detail[0] ? dtss_reason_text(reason) : "",
		 started && detail[0] ? ": " : "", detail);
	if (!started)
		return reason == DTSS_REASON_NO_PROGRAM ? CLI_NOT_FOUND : CLI_NOT_STARTED;
	if (code > 0 && code < 256) /* after an out-of-memory kill */
		return (int)code;
	return signal > 0 ? CLI_SIGNAL + (int)signal : CLI_NOT_RUN;
}

/* "failed: 2 of 3 indices succeeded, 1 failed" */
static void array_sentence(const char *state, const json_t *indices, char *sentence, size_t cap)
{
	static const char *const words[] = { "failed", "cancelled", "skipped" };
	size_t len = (size_t)snprintf(sentence, cap, "%s: %lld of %lld indices succeeded", state,
				      (long long)task_number(indices, "succeeded"),
				      (long long)task_number(indices, "count"));

	for (size_t i = 0; i < sizeof words / sizeof words[0] && len < cap; i++)
		if (task_number(indices, words[i]) > 0)
			len += (size_t)snprintf(sentence + len, cap - len, ", %lld %s",
						(long long)task_number(indices, words[i]), words[i]);
}

int task_status(const json_t *task, char *sentence, size_t cap)
{
	const json_t *last = last_attempt(task);
	const char *state = task_text(task, "state");
	const uint32_t reason = task_reason(task);

	sentence[0] = '\0';
	if (strcmp(state, "succeeded") == 0)
		return CLI_OK;
	if (reason == DTSS_REASON_LEFT_OUT || reason == DTSS_REASON_GAVE_UP) {
		snprintf(sentence, cap, "%s", dtss_reason_text(reason));
		return reason == DTSS_REASON_LEFT_OUT ? CLI_OK : CLI_NOT_RUN;
	}
	if (strcmp(state, "failed") == 0 && last)
		return attempt_status(last, sentence, cap);
	if (strcmp(state, "skipped") == 0 && task_number(task, "culprit") > 0) {
		snprintf(sentence, cap, "skipped because of its dependency on task %lld",
			 (long long)task_number(task, "culprit"));
		return CLI_NOT_RUN;
	}
	if (json_object_get(task, "indices")) {
		array_sentence(state, json_object_get(task, "indices"), sentence, cap);
		return CLI_NOT_RUN;
	}
	snprintf(sentence, cap, reason == DTSS_REASON_CANCEL ? "%s" : "%s: %s", state, dtss_reason_text(reason));
	return CLI_NOT_RUN;
}

/* 1: the text has what a terminal must not see as it is, and what plain quotes cannot say otherwise. */
static int has_unsafe(const char *text)
{
	uint32_t point;

	for (size_t len; (len = utf8_decode(text, &point)) > 0; text += len)
		if (utf8_unsafe(point))
			return 1;
	return 0;
}

/* $'a\nb', which bash, zsh and ksh read back as it was. */
static void quote_unsafe(FILE *out, const char *text)
{
	static const char escapes[] = "\n\t\r\\'", letters[] = "ntr\\'";
	uint32_t point;

	fputs("$'", out);
	for (size_t len; (len = utf8_decode(text, &point)) > 0; text += len) {
		const char *escape = strchr(escapes, text[0]);

		if (escape)
			fprintf(out, "\\%c", letters[escape - escapes]);
		else if (!utf8_unsafe(point))
			fwrite(text, 1, len, out);
		else
			for (size_t i = 0; i < len; i++)
				fprintf(out, "\\%03o", (unsigned char)text[i]);
	}
	fputc('\'', out);
}

/* As a shell would need it. */
static void quote(FILE *out, const char *text)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_@%+=:,./-";

	if (text[0] && strspn(text, plain) == strlen(text)) {
		fputs(text, out);
		return;
	}
	if (has_unsafe(text)) {
		quote_unsafe(out, text);
		return;
	}
	fputc('\'', out);
	for (; *text; text++)
		fputs(*text == '\'' ? "'\\''" : (char[]){ *text, '\0' }, out);
	fputc('\'', out);
}

void task_command(const json_t *task, char *buf, size_t cap)
{
	FILE *out = fmemopen(buf, cap, "w");
	const json_t *word;
	size_t i;

	buf[0] = '\0';
	if (!out)
		return;
	json_array_foreach (json_object_get(task, "argv"), i, word) {
		fputs(i ? " " : "", out);
		quote(out, json_string_value(word) ? json_string_value(word) : "");
	}
	if (i == 0 && json_task_has_image(task))
		fprintf(out, "(image %s)", task_text(task, "image"));
	else if (i == 0 && json_object_get(task, "after_run"))
		fprintf(out, "(waits for schedule %s)", task_text(task, "after_run"));
	(void)fclose(out); /* what does not fit is cut */
	buf[cap - 1] = '\0';
}

int64_t task_span_ns(const json_t *object, const char *from, const char *to)
{
	int64_t begin, end = dtss_now().wall_ns;

	if (rfc3339_parse(task_text(object, from), &begin) != 0)
		return -1;
	if (to && task_text(object, to)[0] && rfc3339_parse(task_text(object, to), &end) != 0)
		return -1;
	return end > begin ? end - begin : 0;
}

/* The report of an attempt's end may arrive much later, and finished_at is the time of its arrival. */
int64_t task_runtime_ns(const json_t *task)
{
	const json_t *attempts = json_object_get(task, "attempts");
	const int64_t ended_ns = task_time(json_array_get(attempts, json_array_size(attempts) - 1), "ended_at"),
		      started_ns = task_time(task, "started_at");

	if (started_ns && ended_ns >= started_ns && ended_ns < task_time(task, "finished_at"))
		return ended_ns - started_ns;
	return task_span_ns(task, "started_at", "finished_at");
}

void task_span(const json_t *object, const char *from, const char *to, char *buf, size_t cap)
{
	int64_t span_ns = task_span_ns(object, from, to);

	buf[0] = '\0';
	if (span_ns >= 0)
		span_text(span_ns, buf, cap);
}

void task_when(const json_t *object, const char *member, char *buf, size_t cap)
{
	int64_t wall_ns, now_ns = dtss_now().wall_ns;
	struct tm then, now;
	const char *format = "%Y-%m-%d";
	time_t at, today;

	buf[0] = '\0';
	if (rfc3339_parse(task_text(object, member), &wall_ns) != 0)
		return;
	at = (time_t)(wall_ns / 1000000000);
	today = (time_t)(now_ns / 1000000000);
	if (!localtime_r(&at, &then) || !localtime_r(&today, &now))
		return;
	if (then.tm_year == now.tm_year && then.tm_yday == now.tm_yday)
		format = "%H:%M:%S";
	else if (at < today + 6 * 86400 && at > today - 6 * 86400)
		format = "%a %H:%M";
	else if (then.tm_year == now.tm_year)
		format = "%b %e %H:%M";
	(void)strftime(buf, cap, format, &then);
}

int tell_waiting(const json_t *explanation)
{
	static const char *const waits[] = { "held",      "dependency", "delayed",    "no_workers",
					     "no_tag",    "no_tag_set", "not_online", "resource",
					     "busy",      "signal",     "group",      "concurrency",
					     "rate",      "debounce",   "paused",     "queue_concurrency",
					     "queue_rate" };
	const char *text = task_text(explanation, "text");

	for (size_t i = 0; i < sizeof waits / sizeof waits[0]; i++) {
		if (strcmp(task_text(explanation, "why"), waits[i]) == 0) {
			output_printf(stderr, "waiting: %s\n", text + (strncmp(text, "waits ", 6) == 0 ? 6 : 0));
			return 1;
		}
	}
	return 0;
}

int tell_again(json_int_t id, const json_t *attempt)
{
	static const char *const ends[][2] = { { "lost", "was lost" },
					       { "released", "released the task" },
					       { "rejected", "rejected the task" } };
	const char *cause = task_text(attempt, "cause");
	char end[64];

	/* A lost attempt has a message only if its worker has reported it. */
	if ((strcmp(cause, "lost") == 0 || strcmp(cause, "rejected") == 0) && task_text(attempt, "detail")[0]) {
		say("task %lld on worker %s: %s; retrying", (long long)id, task_text(attempt, "worker"),
		    task_text(attempt, "detail"));
		return 1;
	}
	for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
		if (strcmp(cause, ends[i][0]) == 0) {
			say("task %lld: worker %s %s; retrying", (long long)id, task_text(attempt, "worker"),
			    ends[i][1]);
			return 1;
		}
	}
	task_end(attempt, end, sizeof end);
	say("task %lld: attempt %lld ended with %s; retrying", (long long)id,
	    (long long)task_number(attempt, "attempt"), end);
	return 0;
}

int worker_serves(const json_t *worker, const char *queue)
{
	return !json_object_get(worker, "queues") || json_lists(worker, "queues", queue[0] ? queue : "default");
}
