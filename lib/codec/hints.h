/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_HINTS_H
#define DTSS_CODEC_HINTS_H

#include "codec/outcome.h"
#include "codec/query.h"
#include "codec/record.h"

/*
 * The filters that only the node decides exactly: owner, further labels, argument and flags. A store with STORE_TAKES_HINTS gets
 * them too, and leaves out the tasks that cannot match, without decoding them. Each function returns 0 only if it is certain.
 */
#define HINTS_LINK_FLAGS (DTSS_FIND_RETRIED | DTSS_FIND_NOT_RETRIED | DTSS_FIND_UNMET | DTSS_FIND_WARNINGS)

static inline int hints_contain(const void *data, size_t len, const char *text, size_t text_len)
{
	for (size_t at = 0; at + text_len <= len; at++) {
		const char *found = memchr((const char *)data + at, text[0], len - text_len - at + 1);

		if (found == NULL || memcmp(found, text, text_len) == 0)
			return found != NULL;
		at = (size_t)(found - (const char *)data);
	}
	return 0;
}

static inline int hints_contain_string(const void *data, size_t len, const char *text)
{
	return text == NULL || text[0] == '\0' || hints_contain(data, len, text, strlen(text) + 1);
}

/* A payload has the bytes of a value, unless JSON has escaped some of them. */
static inline int hints_may_have_argument(const void *spec, size_t len, const char *arg)
{
	const char *value = strchr(arg, '=') != NULL ? strchr(arg, '=') + 1 : arg;

	for (const char *at = value; *at != '\0'; at++)
		if (strchr("\"\\/\b\f\n\r\t", *at) != NULL && hints_contain(spec, len, "\\", 1))
			return 1;
	return value[0] == '\0' || hints_contain(spec, len, value, strlen(value)) || hints_contain(spec, len, "\\u", 2);
}

/* May the task with this specification, or SPEC record, have the owner, the labels and the argument? */
static inline int hints_spec_passes(const struct dtss_task_query *q, const void *spec, size_t len)
{
	for (size_t i = 0; i < q->label_count; i++)
		if (!hints_contain_string(spec, len, q->labels[i].value) ||
		    !hints_contain_string(spec, len, q->labels[i].name))
			return 0;
	return hints_contain_string(spec, len, q->owner) &&
	       (q->arg == NULL || hints_may_have_argument(spec, len, q->arg));
}

/* May this ATTEMPT record have a warning? */
static inline int hints_attempt_warns(const void *attempt, size_t len)
{
	return hints_contain(attempt, len, OUTCOME_WARNING_MARK, sizeof OUTCOME_WARNING_MARK - 1);
}

enum hints_verdict { HINTS_FAILS, HINTS_PASSES, HINTS_NEEDS_WARNING /* It passes if one of its attempts warns. */ };

/* Compares a TASK record with the flags. A damaged record passes, so that its reader reports it. */
static inline enum hints_verdict hints_task_verdict(const struct dtss_task_query *q, const void *task, size_t len)
{
	struct record_links links;
	struct record_end end;

	if (!(q->flags & HINTS_LINK_FLAGS) || !record_end(task, len, &end))
		return HINTS_PASSES;
	links = record_links(task, len);
	/* The record of an unsuccessful index does not show a retry of its whole array. */
	const int may_be_retried = links.successor != 0 ||
				   (end.state != DTSS_TASK_SUCCEEDED && !(q->flags & DTSS_FIND_NO_INDICES));

	if (q->flags & DTSS_FIND_NOT_RETRIED && links.successor != 0)
		return HINTS_FAILS;
	if (q->flags & DTSS_FIND_RETRIED && !may_be_retried)
		return HINTS_FAILS;
	if (q->flags & DTSS_FIND_UNMET && !links.unmet)
		return HINTS_FAILS;
	return q->flags & DTSS_FIND_WARNINGS && !record_may_warn(&links) ? HINTS_NEEDS_WARNING : HINTS_PASSES;
}

/* All of these together, for the records of one task, of which the TASK is the first. */
static inline int hints_records_pass(const struct dtss_task_query *q, const struct dtss_record *records, size_t count)
{
	enum hints_verdict verdict = count > 0 ? hints_task_verdict(q, records->data, records->len) : HINTS_PASSES;

	for (const struct dtss_record *r = records; r < records + count && verdict != HINTS_FAILS; r++) {
		if (r->kind == DTSS_RECORD_SPEC && !hints_spec_passes(q, r->data, r->len))
			verdict = HINTS_FAILS;
		else if (verdict == HINTS_NEEDS_WARNING && r->kind == DTSS_RECORD_ATTEMPT &&
			 hints_attempt_warns(r->data, r->len))
			verdict = HINTS_PASSES;
	}
	return verdict == HINTS_PASSES;
}

#endif
