/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/error.h>
#include <dtss/failure.h>
#include <dtss/reason.h>
#include "base/hash.h"
#include "base/sentence.h"
#include "codec/outcome.h"
#include "codec/spec.h"
#include "codec/task/rejection.h"

/*
 * The error of a task. A message consists of fixed text and of values, which differ between the victims of one bug:
 *
 *      ValueError: row 17 of /data/a.csv: could not convert 'n/a' to float
 *                      ^^    ^^^^^^^^^^^                    ^^^^^
 *
 * The fingerprint covers only the fixed text. It is computed on demand and never stored, so these rules may change.
 */
#define FAILURE_MASK "\xe2\x80\xa6" /* an ellipsis */
#define FAILURE_MASK_LEN (sizeof FAILURE_MASK - 1)

struct failure_token {
	const char *text;
	size_t len;
	int is_value;
};

static int failure_is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static int failure_is_word(char c)
{
	const int is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
	const int is_non_ascii = (unsigned char)c >= 0x80;

	return failure_is_digit(c) || is_letter || c == '_' || c == '-' || is_non_ascii;
}

static int failure_is_one_of(char c, const char *set)
{
	return c != '\0' && strchr(set, c) != NULL;
}

/* Returns the length of the quoted text here, or 0. A message that was cut may lack the closing quote. */
static size_t failure_quoted_len(const char *at)
{
	const size_t start = at[0] == 'b' && failure_is_one_of(at[1], "'\""); /* Python's bytes */
	size_t len = start + 1;

	if (!failure_is_one_of(at[start], "'\"`"))
		return 0;
	for (; at[len] != '\0'; len++) {
		if (at[len] == '\\' && at[len + 1] != '\0')
			len++;
		else if (at[len] == at[start] && !failure_is_word(at[len + 1]))
			return len + 1;
	}
	return len;
}

/* Returns the length of the path, URL or mail address here, or 0. */
static size_t failure_address_len(const char *at)
{
	size_t len = 0;
	int is_address = 0;

	for (; failure_is_word(at[len]) || failure_is_one_of(at[len], is_address ? "/@.:~%+?&#=" : "/@.:~+"); len++)
		is_address |= at[len] == '/' || at[len] == '@';
	while (is_address && failure_is_one_of(at[len - 1], ".:?"))
		len--;
	return is_address ? len : 0;
}

/* Returns the length of the word here if it is a number, an ID or a mask, and otherwise 0. */
static size_t failure_id_len(const char *at)
{
	size_t len = 0;
	int is_id = strncmp(at, FAILURE_MASK, FAILURE_MASK_LEN) == 0;

	for (; failure_is_word(at[len]); len++)
		is_id |= failure_is_digit(at[len]);
	return is_id ? len : 0;
}

/* Likewise, but 3.5, 10.0.0.1:80 and a list such as 1, 2, 3 are one value each. */
static size_t failure_ids_len(const char *at)
{
	size_t len = failure_id_len(at);

	while (len > 0 && failure_is_one_of(at[len], ".,:+")) {
		const size_t gap = at[len] == ',' && at[len + 1] == ' ' ? 2 : 1;
		const size_t next = failure_id_len(at + len + gap);

		if (next == 0)
			break;
		len += gap + next;
	}
	return len;
}

/* Returns the token at *at, and moves past it. The token at the end of the text has the length 0. */
static struct failure_token failure_next(const char **at)
{
	struct failure_token token = { *at, failure_quoted_len(*at), 1 };

	if (token.len == 0)
		token.len = failure_address_len(*at);
	if (token.len == 0)
		token.len = failure_ids_len(*at);
	if (token.len == 0) {
		token.is_value = 0;
		while (failure_is_word(token.text[token.len]))
			token.len++;
		token.len += token.text[token.len] == '\''; /* An apostrophe opens no quotation. */
		token.len += token.len == 0 && **at != '\0';
	}
	*at += token.len;
	return token;
}

static uint64_t failure_hash(uint64_t hash, const char *text, size_t len)
{
	return hash_bytes(hash, 0, text, len);
}

/* An allowed failure needs no attention, so it gets a group of its own. */
static uint64_t failure_fingerprint(const struct dtss_task_spec *spec, const struct dtss_failure *f)
{
	const char *name = spec->name != NULL ? spec->name : "", *at = f->message;
	uint64_t hash = (uint64_t)f->reason << 1 | (spec->allow_failure != 0);

	if (name[0] == '\0' && spec->argc > 0)
		name = spec->argv[0];
	hash = failure_hash(hash, name, strlen(name));
	if (f->status_len > 0)
		hash = failure_hash(hash, f->message, f->status_len);
	while (f->status_len == 0 && *at != '\0') {
		const struct failure_token token = failure_next(&at);

		hash = failure_hash(hash, token.text, token.is_value ? 0 : token.len);
	}
	return hash % DTSS_FINGERPRINT_MAX + 1;
}

/* A shutdown, a snooze and a cancellation are no errors. A lost attempt is one only if the task has failed of it. */
static int failure_is_own(uint32_t attempt_reason)
{
	return (attempt_reason >= DTSS_REASON_EXIT && attempt_reason <= DTSS_REASON_REJECTED) ||
	       attempt_reason == DTSS_REASON_NO_PROGRAM || attempt_reason == DTSS_REASON_STRICT;
}

/* Returns the reason for the task's error, or DTSS_REASON_NONE. The errors of an array are those of its indices. */
static uint32_t failure_reason(const struct dtss_task_view *task, uint32_t last)
{
	const int has_failed = task->state == DTSS_TASK_FAILED || task->state == DTSS_TASK_EXPIRED ||
			       task->state == DTSS_TASK_QUARANTINED;

	if (task->cause == DTSS_CAUSE_TIMEOUT && dtss_task_reason(task, NULL) == DTSS_REASON_GAVE_UP)
		return DTSS_REASON_GAVE_UP; /* The exit status of a sensor's last check is not its error. */
	if (failure_is_own(last) && task->state != DTSS_TASK_SUCCEEDED && task->state != DTSS_TASK_SKIPPED)
		return last;
	return has_failed && task->cause != DTSS_CAUSE_DEPENDENCY ? dtss_task_reason(task, NULL) : DTSS_REASON_NONE;
}

static void failure_add_status(struct sentence *out, uint32_t reason, const struct dtss_typed_outcome *o)
{
	if (reason == DTSS_REASON_EXIT) {
		sentence_add_data(out, o->exit_code < 0 ? "exit status -" : "exit status ");
		sentence_number_data(out, (uint64_t)(o->exit_code < 0 ? -(int64_t)o->exit_code : o->exit_code));
	} else if (reason == DTSS_REASON_SIGNAL) {
		sentence_add_data(out, "killed by signal ");
		sentence_number_data(out, o->signal);
	} else {
		sentence_add_data(out, dtss_reason_text(reason));
	}
}

static void failure_add_part(struct sentence *out, const char *message, const char *part)
{
	if (part == NULL || part[0] == '\0')
		return;
	sentence_add_data(out, message[0] != '\0' ? ": " : "");
	sentence_add_data(out, part);
}

int dtss_task_failure(const struct dtss_task_view *task, struct dtss_failure *ret_failure)
{
	const size_t count = task->attempt_count;
	const uint32_t last = count > 0 ? dtss_attempt_reason(task, count - 1) : DTSS_REASON_NONE;
	const uint32_t reason = failure_reason(task, last);
	const char *rejection = spec_rejection(task->spec);
	const int has_status = spec_is_command(task->spec) && rejection == NULL;
	struct sentence out = { ret_failure->message, DTSS_FAILURE_LEN_MAX };
	struct dtss_typed_outcome o = { 0 };
	char text[OUTCOME_TEXT_SIZE];

	if (ret_failure->size < sizeof *ret_failure)
		return DTSS_E_INVALID;
	if (reason == DTSS_REASON_NONE)
		return 0;
	if (count > 0)
		(void)outcome_unpack(&task->attempts[count - 1].outcome, &o, text);
	ret_failure->reason = reason;
	ret_failure->message[0] = '\0';
	/* The exit status of a function is always 1, and says nothing. */
	if (spec_is_command(task->spec) || reason != DTSS_REASON_EXIT || (o.message == NULL && o.last_line == NULL))
		failure_add_status(&out, reason, &o);
	ret_failure->status_len = has_status ? (uint32_t)strlen(ret_failure->message) : 0;
	failure_add_part(&out, ret_failure->message, rejection);
	failure_add_part(&out, ret_failure->message, o.message);
	failure_add_part(&out, ret_failure->message, o.last_line);
	ret_failure->fingerprint = failure_fingerprint(task->spec, ret_failure);
	return 1;
}

/* The mask keeps the quotes of a value. */
static size_t failure_mask(char ret_mask[FAILURE_MASK_LEN + 2], struct failure_token value)
{
	const size_t is_quoted = failure_is_one_of(value.text[0], "'\"`");

	ret_mask[0] = ret_mask[1 + FAILURE_MASK_LEN] = value.text[0];
	memcpy(ret_mask + is_quoted, FAILURE_MASK, FAILURE_MASK_LEN);
	return FAILURE_MASK_LEN + 2 * is_quoted;
}

void dtss_failure_merge(struct dtss_failure *group, const struct dtss_failure *other)
{
	const char *own = group->message, *theirs = other->message;
	char merged[sizeof group->message], mask[FAILURE_MASK_LEN + 2];
	size_t len = 0;

	if (strcmp(own, theirs) == 0)
		return;
	if (group->status_len > 0) {
		group->message[group->status_len] = '\0';
		return;
	}
	while (*own != '\0') {
		struct failure_token token = failure_next(&own);
		const struct failure_token their = failure_next(&theirs);

		if (token.is_value && (token.len != their.len || memcmp(token.text, their.text, token.len) != 0))
			token = (struct failure_token){ mask, failure_mask(mask, token), 1 };
		if (len + token.len > DTSS_FAILURE_LEN_MAX)
			break;
		memcpy(merged + len, token.text, token.len);
		len += token.len;
	}
	memcpy(group->message, merged, len);
	group->message[len] = '\0';
}
