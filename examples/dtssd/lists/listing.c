/* SPDX-License-Identifier: MIT */
#include "dtssd/lists/listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_payload.h"
#include "common/nearest.h"
#include "common/rfc3339.h"
#include "common/saved.h"
#include "common/units.h"

static const struct listing_choice states = { "state", dtss_task_state_name, DTSS_TASK_BLOCKED, DTSS_TASK_STATES };
static const struct listing_choice causes = { "cause", dtss_cause_name, DTSS_CAUSE_EXIT, DTSS_CAUSE_RULE + 1 };

#define WORD(name, value, text) [value] = (text),
static const char *const state_names[] = { DTSS_TASK_STATE_MAP(WORD) }, *const cause_names[] = { DTSS_CAUSE_MAP(WORD) };
const struct json_words listing_states = { state_names, DTSS_TASK_BLOCKED, DTSS_TASK_STATES };
const struct json_words listing_causes = { cause_names, DTSS_CAUSE_EXIT, DTSS_CAUSE_RULE + 1 };
static const char *const retried_names[] = { NULL, "yes", "no" };
const struct json_words listing_retried = { retried_names, DTSS_FIND_RETRIED, DTSS_FIND_NOT_RETRIED + 1 };
static const char *const indices_names[] = { [DTSS_FIND_NO_INDICES] = "no" };
const struct json_words listing_indices = { indices_names, DTSS_FIND_NO_INDICES, DTSS_FIND_NO_INDICES + 1 };
static const char *const warnings_names[] = { [DTSS_FIND_WARNINGS] = "yes" };
const struct json_words listing_warnings = { warnings_names, DTSS_FIND_WARNINGS, DTSS_FIND_WARNINGS + 1 };

static int unknown_word(struct exchange *x, const struct listing_choice *of, const char *word)
{
	struct nearest near = { word, NULL, 0 };
	struct problem p;
	char all[PROBLEM_EXPECTED_MAX];
	size_t len = 0;

	for (uint32_t i = of->first; i < of->end && len < sizeof all; i++) {
		nearest_try(&near, of->name(i));
		len += (size_t)snprintf(all + len, sizeof all - len, "%s%s", len ? ", " : "", of->name(i));
	}
	problem_set(&p, DTSS_E_INVALID, "%s: unknown %s \"%s\"%s%s%s: expected one or more of %s", of->field, of->field,
		    word, near.best ? " (did you mean " : "", near.best ? near.best : "", near.best ? "?)" : "", all);
	snprintf(p.field, sizeof p.field, "%s", of->field);
	snprintf(p.expected, sizeof p.expected, "%s", all);
	reply_problem(x, &p);
	return DTSS_E_INVALID;
}

int listing_repeats(const struct json_field *parameter)
{
	return strcmp(parameter->name, "label") == 0 || (parameter->kind == &kind_text && parameter->words);
}

struct set_reader {
	struct exchange *x;
	const struct listing_choice *of;
	uint64_t set;
	int rc;
};

static enum MHD_Result read_words(void *cls, enum MHD_ValueKind kind, const char *key, const char *at)
{
	struct set_reader *r = cls;
	const struct listing_choice *of = r->of;

	(void)kind;
	if (strcmp(key, of->field) != 0)
		return MHD_YES;
	while (at && *at) {
		size_t len = strcspn(at, ",");
		char text[32], *word;
		uint32_t i = of->first;

		snprintf(text, sizeof text, "%.*s", (int)(len < sizeof text ? len : sizeof text - 1), at);
		word = saved_trim(text);
		while (i < of->end && strcmp(of->name(i), word) != 0)
			i++;
		if (i == of->end) {
			r->rc = unknown_word(r->x, of, word);
			return MHD_NO;
		}
		r->set |= UINT64_C(1) << i;
		at += len + (at[len] == ',');
	}
	return MHD_YES;
}

int listing_read_set(struct exchange *x, const struct listing_choice *of, const char *at, uint64_t *ret_set)
{
	struct set_reader r = { .x = x, .of = of };

	if (read_words(&r, MHD_GET_ARGUMENT_KIND, of->field, at) == MHD_YES)
		exchange_each(x, MHD_GET_ARGUMENT_KIND, read_words, &r);
	*ret_set = r.set;
	return r.rc;
}

struct label_reader {
	struct listing *listing;
	const char *expected; /* what is wrong with a parameter, or NULL */
};

static enum MHD_Result read_label(void *cls, enum MHD_ValueKind kind, const char *key, const char *text)
{
	struct label_reader *r = cls;
	struct listing *l = r->listing;
	char *name, *equals;

	(void)kind;
	if (strcmp(key, "label") != 0)
		return MHD_YES;
	if (l->query.label_count == DTSS_LABELS_MAX || strlen(text) >= sizeof l->label_texts[0] || text[0] == '=') {
		r->expected = l->query.label_count == DTSS_LABELS_MAX ? "at most 32 labels" : "NAME or NAME=VALUE";
		return MHD_NO;
	}
	name = memcpy(l->label_texts[l->query.label_count], text, strlen(text) + 1);
	equals = strchr(name, '=');
	if (equals)
		*equals++ = '\0';
	l->labels[l->query.label_count++] = (struct dtss_pair){ name, equals };
	return MHD_YES;
}

/* The store searches by one label and the node checks the others. An array's label goes first, as it selects indices. */
static int read_labels(struct exchange *x, struct listing *l)
{
	struct label_reader r = { .listing = l };
	size_t first = 0;

	exchange_each(x, MHD_GET_ARGUMENT_KIND, read_label, &r);
	if (r.expected)
		return reply_field(x, DTSS_E_INVALID, "label", r.expected);
	if (l->array != 0) {
		snprintf(l->array_text, sizeof l->array_text, "%llu", (unsigned long long)l->array);
		l->query.label_name = DTSS_LABEL_ARRAY;
		l->query.label_value = l->array_text;
	} else if (l->query.label_count > 0) {
		for (size_t i = 0; i < l->query.label_count; i++)
			if (strcmp(l->labels[i].name, DTSS_LABEL_ARRAY) == 0)
				first = i;
		l->query.label_name = l->labels[first].name;
		l->query.label_value = l->labels[first].value;
		l->labels[first] = l->labels[--l->query.label_count];
	}
	l->query.labels = l->labels;
	return 0;
}

/* "3,7,12" */
static int read_ids(struct exchange *x, const char *at, struct listing *l)
{
	char expected[PROBLEM_EXPECTED_MAX];

	while (at) {
		const size_t len = strcspn(at, ","), before = strspn(at, " "),
			     digits = strspn(at + before, "0123456789");
		const uint64_t id = strtoull(at, NULL, 10);

		if (before + digits + strspn(at + before + digits, " ") != len || id < 1 || id > DTSS_TASK_ID_MAX) {
			snprintf(expected, sizeof expected, "task IDs separated by commas, not \"%.*s\"",
				 len < 24 ? (int)len : 24, at);
			return reply_field(x, DTSS_E_INVALID, "ids", expected);
		}
		if (l->query.id_count == DTSS_QUERY_IDS_MAX)
			return reply_field(x, DTSS_E_INVALID, "ids",
					   "at most 500 task IDs; send the others in another request");
		l->ids[l->query.id_count++].v = id;
		l->query.ids = l->ids;
		at = at[len] ? at + len + 1 : NULL;
	}
	return 0;
}

static int read_fingerprint(struct exchange *x, struct listing *l)
{
	if (!l->fingerprint)
		return 0;
	if (strlen(l->fingerprint) == FINGERPRINT_LEN && strspn(l->fingerprint, "0123456789abcdef") == FINGERPRINT_LEN)
		l->query.fingerprint = strtoull(l->fingerprint, NULL, 16);
	if (l->query.fingerprint == 0)
		return reply_field(x, DTSS_E_INVALID, "fingerprint", "the 12 hexadecimal digits of a group of errors");
	return 0;
}

int listing_read_time(struct exchange *x, const char *field, const char *text, int64_t *ret_ns)
{
	int64_t ms;

	if (!text || rfc3339_parse(text, ret_ns) == 0)
		return 0;
	if (units_time_ms(text, DTSS_DURATION_MS_MAX, &ms) != 0)
		return reply_field(x, DTSS_E_INVALID, field,
				   "a time such as 2026-01-31T08:00:00Z, or an age such as 12h or 7d");
	*ret_ns = x->server->now.wall_ns - ms * 1000000;
	return 0;
}

#define FILTER_NAME(parameter, reader, about, option) #parameter,

/* An empty filter, as from a variable that a script did not set, would select every task. */
static enum MHD_Result refuse_empty_filter(void *x, enum MHD_ValueKind kind, const char *name, const char *value)
{
	static const char *const filters[] = { TASK_FILTERS(FILTER_NAME) TASK_FILTERS_FINISHED(FILTER_NAME) };

	(void)kind;
	if (value && value[0])
		return MHD_YES;
	for (size_t i = 0; i < sizeof filters / sizeof filters[0]; i++) {
		if (strcmp(name, filters[i]) == 0) {
			reply_field(x, DTSS_E_INVALID, name, "a value that is not empty");
			return MHD_NO;
		}
	}
	return MHD_YES;
}

int listing_read(struct exchange *x, struct listing *l)
{
	uint64_t state_set;

	exchange_each(x, MHD_GET_ARGUMENT_KIND, refuse_empty_filter, x);
	if (x->status)
		return DTSS_E_INVALID;
	if (listing_read_set(x, &states, l->state, &state_set) != 0 ||
	    listing_read_set(x, &causes, l->cause, &l->query.causes) != 0 || read_labels(x, l) != 0 ||
	    read_ids(x, l->id_list, l) != 0 || read_fingerprint(x, l) != 0 ||
	    listing_read_time(x, "since", l->since, &l->query.since_ns) != 0 ||
	    listing_read_time(x, "until", l->until, &l->query.until_ns) != 0)
		return DTSS_E_INVALID;
	l->query.size = sizeof l->query;
	l->query.states = (uint32_t)state_set;
	l->query.flags = l->retried | l->indices | l->warnings;
	return 0;
}
