/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_RECORD_H
#define DTSS_CODEC_RECORD_H

#include <dtss/store.h>
#include "codec/wire.h"

#define BATCH_EVENT_BYTES (6 * 8 + 4 + 4)    /* of each event in a batch */
#define BATCH_EVENT_LAST DTSS_EVENT_PRIORITY /* the newest type; one after LEAD sets WIRE_NEWS_VALUE */
#define META_NEWS_CELL 1                     /* an extension bit without a field: the next task ID is not in cell 0 */

void batch_put_event(struct wire_out *out, const struct dtss_event *event);
void batch_get_event(struct wire_in *in, struct dtss_event *event);

#define RECORD_ABSENCE_KEY "scheduler" /* there is one */

/* The record of this value has VALUE_NEWS_TOKENS, so that release 0.2 refuses a store with tokens instead of ignoring them. */
#define RECORD_VALUE_TOKENS "tokens"
#define RECORD_VALUE_SHARE "share/" /* Likewise for the values with this prefix: queue settings and key overrides. */
#define RECORD_VALUE_CELLS "cells"  /* Likewise for the cell map. */
/* Earlier releases refuse a store with one of these values; see lib/node/kernel/cluster/gate.h. */
#define RECORD_VALUE_RELEASE_4 "release/4"
#define RECORD_VALUE_RELEASE_5 "release/5"
#define RECORD_VALUE_RELEASE_6 "release/6"
#define RECORD_VALUE_RELEASE_7 "release/7"
#define RECORD_VALUE_RELEASE_8 "release/8"
#define RECORD_VALUE_RELEASE_9 "release/9"
#define RECORD_VALUE_RELEASE_10 "release/10"
/* A value with this prefix is written as an ARCHIVE record, and the engine forgets it when its batch is closed. */
#define RECORD_VALUE_ARCHIVE "archive/"
/* The values with this prefix stand for task keys of other cells. Like keys, they do not count towards DTSS_VALUES_MAX. */
#define RECORD_VALUE_CLAIM "claim/"

static inline uint32_t record_value_news(const char *name)
{
	if (strncmp(name, RECORD_VALUE_SHARE, sizeof RECORD_VALUE_SHARE - 1) == 0)
		return VALUE_NEWS_SHARE;
	if (strcmp(name, RECORD_VALUE_CELLS) == 0)
		return VALUE_NEWS_CELLS;
	if (strcmp(name, RECORD_VALUE_RELEASE_4) == 0)
		return VALUE_NEWS_RELEASE_4;
	if (strcmp(name, RECORD_VALUE_RELEASE_5) == 0)
		return VALUE_NEWS_RELEASE_5;
	if (strcmp(name, RECORD_VALUE_RELEASE_6) == 0)
		return VALUE_NEWS_RELEASE_6;
	if (strcmp(name, RECORD_VALUE_RELEASE_7) == 0)
		return VALUE_NEWS_RELEASE_7;
	if (strcmp(name, RECORD_VALUE_RELEASE_8) == 0)
		return VALUE_NEWS_RELEASE_8;
	if (strcmp(name, RECORD_VALUE_RELEASE_9) == 0)
		return VALUE_NEWS_RELEASE_9;
	if (strcmp(name, RECORD_VALUE_RELEASE_10) == 0)
		return VALUE_NEWS_RELEASE_10;
	return strcmp(name, RECORD_VALUE_TOKENS) == 0 ? VALUE_NEWS_TOKENS : 0;
}

/* queue NUL key: a key's record is found by both */
#define RECORD_OWNED_KEY_LEN_MAX (DTSS_OWNER_LEN_MAX + 1 + DTSS_NAME_LEN_MAX) /* see key_text() */
#define RECORD_KEY_LEN_MAX (DTSS_NAME_LEN_MAX + 1 + RECORD_OWNED_KEY_LEN_MAX)

/* How far an array is. Its indices begin in order, each once. */
struct record_array {
	uint64_t count; /* how many indices it has; 0: it is no array */
	uint64_t begun; /* of them; the others have no task yet */
	uint64_t next;  /* the smallest index that may not have begun */
	uint64_t succeeded;
	uint64_t failed; /* or expired, or quarantined */
	uint64_t cancelled;
	uint64_t skipped;
	uint64_t warnings; /* the set of those that its finished indices have had */
};

/* A changed time limit; see core/task/timeout.c. The last two are 0 unless it was changed during the live attempt. */
struct record_timeout {
	uint64_t ms;         /* It overrides the specification's. 0: unchanged. */
	uint64_t granted_ms; /* the value of ms when that attempt was granted */
	uint64_t longest_ms; /* the longest limit that the attempt has had; DTSS_NEVER: it once had none */
};

/* The streams in which each run counts its offsets from 0. */
enum record_output { RECORD_STDOUT, RECORD_STDERR, RECORD_VALUES, RECORD_OUTPUTS };

/* The state of a task's streams; see core/task/streams.c. The last two describe its last attempt. */
struct record_streams {
	uint32_t has_new_steps; /* 1: it has steps or waits that only a worker of release 0.10 understands. */
	uint32_t keeps_attempt; /* 1: the next attempt must not overwrite the record of this one. */
	/* 1 plus the offset of the attempt's output in each stream that it continues, or 0 if it has none. */
	uint32_t output_at[RECORD_OUTPUTS];
};

/* What a TASK record says beyond struct dtss_task_record, which cannot grow: how retries and skips link tasks, and whether it has
 * heard its signal. 0: nothing. */
struct record_links {
	uint64_t successor; /* the task that took its place by a retry */
	uint64_t culprit;   /* of a skipped one: the task that ended badly, and so began it */
	uint64_t first;     /* of the retry of a retry: the task whose place they all took */
	uint64_t key_hash;  /* what its key stands for, when that is not its own specification */
	uint32_t follows;   /* 1: what was skipped because of the task that it retries is still to be submitted again */
	uint32_t heard;     /* 1: the signal came that it waits for */
	struct record_array array;
	uint64_t tolerated; /* An array's failures at its latest retry of an index; they do not stop retried indices. */
	uint64_t hold;      /* TASK_NEWS_HELD or TASK_NEWS_RELEASED after the latest such request; otherwise 0. */
	uint64_t unmet;     /* 1: it was skipped because a dependency outside its group did not succeed. */
	uint64_t bypassed;  /* Of the retry of a skipped task, together with follows: the cause of that skip. */
	uint64_t debounce_at; /* wall clock: when an unfinished debounced task may start */
	uint64_t debounce_by; /* wall clock: the end of its maximum wait */
	uint64_t replaced_by; /* the task whose debounce key cancelled this one */
	uint64_t snoozes;     /* how often the task has snoozed */
	uint64_t flow;        /* enum record_flow */
	uint64_t pending_ns;  /* wall clock: since when it has waited for nothing but its run or its items */
	uint64_t last_fence;  /* Of a succeeded retry: the newest fencing token of any task when it succeeded, or 0. */
	uint64_t priority;    /* A priority that overrides the specification's, plus RECORD_PRIORITY_BIAS. */
	struct record_timeout timeout;
	struct record_streams streams;
	uint64_t has_children;   /* 1: this try or an earlier one has submitted attached children. */
	uint64_t cancelled_with; /* the first try of the ancestor whose cancellation has cancelled this task */
};

#define RECORD_PRIORITY_BIAS (INT64_C(1) - INT32_MIN) /* The lowest priority is stored as 1. */

/* Returns the current priority of a task, given the one in its specification. */
static inline int32_t record_priority(const struct record_links *links, int32_t submitted)
{
	return links->priority ? (int32_t)((int64_t)links->priority - RECORD_PRIORITY_BIAS) : submitted;
}

/* Returns the current time limit of a task, given the one in its specification. */
static inline uint64_t record_timeout_ms(const struct record_links *links, uint64_t submitted_ms)
{
	return links->timeout.ms ? links->timeout.ms : submitted_ms;
}

/* The state of a task's control flow; see core/flow/flow.h. */
enum record_flow {
	FLOW_ALLOWED = 1,    /* Its failure is allowed. */
	FLOW_SENSOR = 2,     /* Its attempts are checks. */
	FLOW_CONDITION = 4,  /* Its attempts evaluate the condition, which has not let it run yet. */
	FLOW_PASSED = 8,     /* Its condition has let it run. */
	FLOW_LEFT = 16,      /* A dependency leaves it out, unless another one fails. */
	FLOW_UNJOINED = 32,  /* None of the tasks that it joins has succeeded yet. */
	FLOW_NEEDS_RUN = 64, /* The run that it waits for has not succeeded yet. */
	FLOW_NEEDS_ITEMS = 128,
	FLOW_HAS_ITEMS = 256, /* The engine keeps its items in a value. */
	/* data 0.9: It has the warning that its awaited group had a failure. */
	FLOW_AFTER_FAILURE = 512,
	FLOW_GROUP_UNSUCCESSFUL = 1024, /* It was skipped, because a task of its awaited group did not succeed. */
	FLOW_INDEX_CANCELLED = 2048,    /* Its failure is not allowed after all, because an index was cancelled. */
	FLOW_MANY_SUSPENSIONS = 8192,   /* It has that warning. */
	FLOW_DROPPED_LOGS = 16384,      /* Likewise. */
	FLOW_RESUMES = 32768,           /* The last run that started before its last attempt ended by a suspension. */
	FLOW_VERDICT = 65536            /* This is multiplied by the enum flow_verdict that has ended the task. */
};

enum flow_verdict {
	VERDICT_RUN_SUCCEEDED = 1,
	VERDICT_ITEMS = 2,
	VERDICT_NO_RESULT = 3, /* data 0.9: There are no items. The verdicts after this one fail the task. */
	VERDICT_GAVE_UP = 4,
	VERDICT_TOO_MANY_ITEMS = 5,
	VERDICT_ITEMS_TOO_LONG = 6,
	VERDICT_ITEM_HAS_NUL = 7,
	VERDICT_BAD_JSON = 8,
	VERDICT_NO_SOURCE = 9,
	VERDICT_MISSING_RESULT = 10,
	VERDICT_NULL_ITEM = 11,
	VERDICT_END = 12
};

/* Returns 1 if a suspension of this length ends only to be renewed, so that its end is no time to show. */
static inline int record_suspension_is_open(uint64_t due_wait_ns)
{
	return due_wait_ns / 1000000 >= DTSS_DURATION_MS_MAX;
}

/* Returns 0 if warnings_of_task() can find no warning in these links. */
static inline int record_may_warn(const struct record_links *links)
{
	return links->flow >= FLOW_AFTER_FAILURE || links->array.count > 0;
}

#define RECORD_LINKS 4 /* numbers, in the order of enum task_news */
#define RECORD_ARRAY 7 /* numbers of an array, behind all others */
#define RECORD_TOLERATED (RECORD_LINKS + RECORD_ARRAY)
#define RECORD_BYPASSED (RECORD_TOLERATED + 1)
#define RECORD_DEBOUNCE (RECORD_BYPASSED + 1)
#define RECORD_REPLACED (RECORD_DEBOUNCE + 2)
#define RECORD_SNOOZES (RECORD_REPLACED + 1)
#define RECORD_FLOW (RECORD_SNOOZES + 1)
#define RECORD_PRIORITY (RECORD_FLOW + 2)
#define RECORD_TIMEOUT (RECORD_PRIORITY + 1)
#define RECORD_OUTPUT (RECORD_TIMEOUT + 3)
#define RECORD_CANCELLED_WITH (RECORD_OUTPUT + RECORD_OUTPUTS)
#define RECORD_NUMBERS (RECORD_CANCELLED_WITH + 1)
#define RECORD_TASK_VALUE 59 /* bytes of a TASK's value, behind its id; then come the links */

/*
 * The flow selects the meaning of the number that follows it in a record: pending_ns if this returns 1. Otherwise it holds
 * the warnings of an array, which cannot have indices earlier, or last_fence of any other task. Release 0.4 ignores that
 * number then, so it needs no release gate.
 */
static inline int record_is_pending(uint64_t flow)
{
	return (flow & (FLOW_NEEDS_RUN | FLOW_NEEDS_ITEMS)) != 0;
}

static inline struct record_links record_links_of(const uint64_t *values, uint32_t news)
{
	const uint64_t *array = values + RECORD_LINKS;
	struct record_links links;

	links.successor = values[0];
	links.culprit = values[1];
	links.first = values[2];
	links.key_hash = values[3];
	links.follows = (news & TASK_NEWS_FOLLOWS) != 0;
	links.heard = (news & TASK_NEWS_HEARD) != 0;
	links.array.count = array[0];
	links.array.begun = array[1];
	links.array.next = array[2];
	links.array.succeeded = array[3];
	links.array.failed = array[4];
	links.array.cancelled = array[5];
	links.array.skipped = array[6];
	links.tolerated = values[RECORD_TOLERATED];
	links.bypassed = values[RECORD_BYPASSED];
	links.debounce_at = values[RECORD_DEBOUNCE];
	links.debounce_by = values[RECORD_DEBOUNCE + 1];
	links.replaced_by = values[RECORD_REPLACED];
	links.snoozes = values[RECORD_SNOOZES];
	links.flow = values[RECORD_FLOW];
	links.pending_ns = record_is_pending(links.flow) ? values[RECORD_FLOW + 1] : 0;
	links.array.warnings = !links.pending_ns && links.array.count ? values[RECORD_FLOW + 1] : 0;
	links.last_fence = !links.pending_ns && !links.array.count ? values[RECORD_FLOW + 1] : 0;
	links.priority = values[RECORD_PRIORITY];
	links.timeout.ms = values[RECORD_TIMEOUT];
	links.timeout.granted_ms = values[RECORD_TIMEOUT + 1];
	links.timeout.longest_ms = values[RECORD_TIMEOUT + 2];
	links.streams.has_new_steps = (news & TASK_NEWS_NEW_STEPS) != 0;
	links.streams.keeps_attempt = (news & TASK_NEWS_KEEPS_ATTEMPT) != 0;
	for (size_t i = 0; i < RECORD_OUTPUTS; i++)
		links.streams.output_at[i] = (uint32_t)values[RECORD_OUTPUT + i];
	links.has_children = (news & TASK_NEWS_CHILDREN) != 0;
	links.cancelled_with = values[RECORD_CANCELLED_WITH];
	links.hold = news & (TASK_NEWS_HELD | TASK_NEWS_RELEASED);
	links.unmet = (news & TASK_NEWS_UNMET) != 0;
	return links;
}

/* The links of a TASK record that is known to be sound. Inline, for libraries of their own. */
static inline struct record_links record_links(const void *data, size_t len)
{
	const uint8_t *p = (const uint8_t *)data + WIRE_HEADER + 8 + RECORD_TASK_VALUE,
		      *end = (const uint8_t *)data + len;
	uint64_t values[RECORD_NUMBERS] = { 0 };
	uint32_t news = 0, i;

	if (((const uint8_t *)data)[4] == WIRE_FORMAT_NEWS && end - p >= 4)
		news = wire_next32(&p);
	for (i = 0; i < RECORD_LINKS; i++)
		if (news >> i & 1 && end - p >= 8)
			values[i] = wire_next64(&p);
	for (i = RECORD_LINKS; news & TASK_NEWS_ARRAY && i < RECORD_LINKS + RECORD_ARRAY && end - p >= 8; i++)
		values[i] = wire_next64(&p);
	if (news & TASK_NEWS_TOLERATED && end - p >= 8)
		values[RECORD_TOLERATED] = wire_next64(&p);
	if (news & TASK_NEWS_BYPASSED && end - p >= 8)
		values[RECORD_BYPASSED] = wire_next64(&p);
	for (i = RECORD_DEBOUNCE; news & TASK_NEWS_DEBOUNCE && i < RECORD_REPLACED && end - p >= 8; i++)
		values[i] = wire_next64(&p);
	if (news & TASK_NEWS_REPLACED && end - p >= 8)
		values[RECORD_REPLACED] = wire_next64(&p);
	if (news & TASK_NEWS_SNOOZES && end - p >= 8)
		values[RECORD_SNOOZES] = wire_next64(&p);
	for (i = RECORD_FLOW; news & TASK_NEWS_FLOW && i < RECORD_PRIORITY && end - p >= 8; i++)
		values[i] = wire_next64(&p);
	if (news & TASK_NEWS_PRIORITY && end - p >= 8)
		values[RECORD_PRIORITY] = wire_next64(&p);
	for (i = RECORD_TIMEOUT; news & TASK_NEWS_TIMEOUT && i < RECORD_OUTPUT && end - p >= 8; i++)
		values[i] = wire_next64(&p);
	for (i = RECORD_OUTPUT; news & TASK_NEWS_OUTPUT && i < RECORD_CANCELLED_WITH && end - p >= 8; i++)
		values[i] = wire_next64(&p);
	if (news & TASK_NEWS_CANCELLED_WITH && end - p >= 8)
		values[RECORD_CANCELLED_WITH] = wire_next64(&p);
	return record_links_of(values, news);
}

/* enum dtss_record_shape of the kind; 0: there is no such kind. Inline, for the stores in libraries of their own. */
static inline uint32_t record_shape(uint32_t kind)
{
	switch (kind) {
#define RECORD_SHAPE(kind, value, name, shape)                                                                         \
	case kind:                                                                                                     \
		return shape;
		DTSS_RECORD_MAP(RECORD_SHAPE)
#undef RECORD_SHAPE
	}
	return 0;
}

/* Where things stand in records, for who reads them without decoding: a specification; the fence of an attempt, and behind
 * five more numbers its worker. */
#define RECORD_SPEC_AT (WIRE_HEADER + 8)
#define RECORD_FENCE_AT (WIRE_HEADER + 8 + 4 + 1)
#define RECORD_WORKER_AT (RECORD_FENCE_AT + 6 * 8)

/* Of a whole ATTEMPT record: its fence, by which its output is found. */
static inline uint64_t record_fence(const void *attempt, size_t len)
{
	struct wire_in in = wire_part(attempt, len);

	(void)wire_take(&in, RECORD_FENCE_AT);
	return wire_get64(&in);
}

/* What a TASK record says about its end, read without decoding it. */
struct record_end {
	uint32_t state;
	uint32_t cause;
	uint32_t attempts;
	int64_t finished_ns;
};

/* 0: it is too short for a record. Nothing else is checked. */
static inline int record_end(const void *data, size_t len, struct record_end *ret)
{
	struct wire_in in = wire_part(data, len);

	(void)wire_take(&in, WIRE_HEADER + 8 + 8); /* its id, and which it repeats */
	ret->state = wire_get8(&in);
	ret->cause = wire_get8(&in);
	(void)wire_take(&in, 1 + 3 * 2);
	ret->attempts = wire_get16(&in);
	(void)wire_take(&in, 2 * 8);
	ret->finished_ns = (int64_t)wire_get64(&in);
	return !in.failed;
}

/* Returns the extended lease of an ATTEMPT record that is known to be sound, or 0. It is the only extension field. */
static inline uint64_t record_attempt_lease_ms(const void *data, size_t len)
{
	const uint8_t *bytes = data;

	return bytes[4] == WIRE_FORMAT_NEWS ? wire_load64(bytes + len - sizeof(uint64_t)) : 0;
}

/* As dtss_record_encode(), but for the sum: wire_seal(). */
size_t record_encode(const struct dtss_record_body *body, void *buf, size_t cap);
/* Likewise, a TASK with its links; NULL: it has none. */
size_t record_encode_task(const struct dtss_task_record *task, uint32_t flags, const struct record_links *links,
			  void *buf, size_t cap);
/* Likewise, an ATTEMPT with its extended lease, for which the public structure has no room; 0: it has none. */
size_t record_encode_attempt(const struct dtss_attempt_record *attempt, uint64_t lease_ms, void *buf, size_t cap);
/* The links of a whole TASK record. DTSS_E_CORRUPT, DTSS_E_VERSION. */
int record_task_links(const void *data, size_t len, struct record_links *ret_links);
/* The key in front of the value, and where the value begins. DTSS_E_CORRUPT, DTSS_E_VERSION. */
int record_open(struct wire_in *in, const void *data, size_t len, struct dtss_record *ret_record);
/* The same of a record that is whole. */
int record_enter(struct wire_in *in, const void *data, size_t len, struct dtss_record *ret_record);
/* Are length and sum right, and of a SPEC those of its specification? */
int record_whole(const void *data, size_t len);
/* The values of the kinds that need no memory; strings point into the bytes. DTSS_E_CORRUPT. */
int record_get_task(struct wire_in *in, const struct dtss_record *record, struct dtss_task_record *ret);
int record_get_attempt(struct wire_in *in, const struct dtss_record *record, struct dtss_attempt_record *ret);
int record_get_spec(struct wire_in *in, const struct dtss_record *record, struct dtss_spec_record *ret);

#endif
