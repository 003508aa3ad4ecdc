/* SPDX-License-Identifier: MIT */
#include <dtss/reason.h>
#include "codec/query.h"
#include "codec/words.h"
#include "core/flow/flow.h"

/* Tasks that wait for the driver's verdict on a run or on their items; see pending.h. */

/* No signal has an empty name, so this word finds only pending tasks. */
static uint64_t pending_word(void)
{
	return word_of(WORD_SIGNAL, "", 0);
}

void pending_index(struct dtss_sched *s, const struct task *t)
{
	DTSS_ASSERT(flow_needs_driver(t));
	words_put(ids_words(&s->tasks, t->ready.id), pending_word());
	s->pending_changes++;
}

uint64_t pending_changes(const struct dtss_sched *s)
{
	return s->pending_changes;
}

dtss_task_id pending_next(const struct dtss_sched *s, int includes_future, uint64_t *at)
{
	const uint32_t unfinished = (1U << DTSS_TASK_SUCCEEDED) - (1U << DTSS_TASK_BLOCKED);
	const struct dtss_task_query query = { .size = sizeof query,
					       .states = includes_future ? unfinished : 1U << DTSS_TASK_BLOCKED };
	struct ids_wanted wanted = { .states = query.states, .word_count = 1 };
	const struct task *t;

	DTSS_ASSERT(s->epoch > 0);
	query_marks(&query, wanted.marks);
	wanted.words[0] = pending_word();
	while ((t = ids_seek_up(&s->tasks, &wanted, at)) != NULL)
		if (includes_future ? flow_needs_driver(t) && !dtss_task_state_terminal(t->state) :
				      flow_is_pending(t) && t->kin->links.pending_ns)
			return (dtss_task_id){ t->ready.id };
	return (dtss_task_id){ 0 };
}

const char *pending_name(char name[PENDING_NAME_MAX], uint64_t id)
{
	struct sentence out = { name, PENDING_NAME_MAX - 1 };

	DTSS_ASSERT(id > 0 && id <= DTSS_TASK_ID_MAX);
	sentence_add_data(&out, PENDING_KIND);
	sentence_number_data(&out, id);
	return name;
}

void pending_enter(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	const int is_first = t->kin->links.pending_ns == 0;

	DTSS_ASSERT(flow_needs_driver(t));
	DTSS_ASSERT(t->waiting == 0);
	s->pending_changes++;
	if (is_first)
		t->kin->links.pending_ns = now.wall_ns > 0 ? (uint64_t)now.wall_ns : 1;
	if (t->state != DTSS_TASK_BLOCKED)
		task_move(s, now, t, DTSS_TASK_BLOCKED, DTSS_CAUSE_NONE);
	else if (is_first)
		flow_changed(s, now, t);
}

/* ---- the verdict ---- */

static struct task *pending_find(const struct dtss_sched *s, const char *name)
{
	char own[PENDING_NAME_MAX];
	uint64_t id = 0;
	struct task *t;

	for (const char *at = name + strlen(PENDING_KIND); *at; at++)
		id = id * 10 + (uint64_t)(*at - '0');
	t = task_find(s, id);
	return t && flow_is_pending(t) && strcmp(name, pending_name(own, id)) == 0 ? t : NULL;
}

static void pending_end(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t verdict)
{
	DTSS_ASSERT(t->state == DTSS_TASK_BLOCKED);
	DTSS_ASSERT(verdict < VERDICT_END);
	t->kin->links.flow |= (uint64_t)verdict * FLOW_VERDICT;
	if (verdict <= VERDICT_NO_RESULT && !flow_is_refused(t, DTSS_TASK_SUCCEEDED, DTSS_WARNING_NO_RESULT))
		flow_finish(s, now, t, DTSS_TASK_SUCCEEDED, DTSS_CAUSE_NONE);
	else
		flow_finish(s, now, t, DTSS_TASK_FAILED,
			    verdict == VERDICT_GAVE_UP ? DTSS_CAUSE_TIMEOUT : DTSS_CAUSE_RULE);
}

static void pending_take_run(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	struct dtss_task_spec spec;

	DTSS_ASSERT(flow_of(t) & FLOW_NEEDS_RUN);
	flow_peek(t, &spec);
	t->kin->links.flow &= ~(uint64_t)FLOW_NEEDS_RUN;
	t->kin->links.pending_ns = 0;
	if (spec_is_command(&spec) || spec.payload_len || array_own(t))
		task_ready_or_delayed(s, now, t, DTSS_CAUSE_NONE);
	else
		pending_end(s, now, t, VERDICT_RUN_SUCCEEDED);
}

static int pending_take_items(struct dtss_sched *s, struct dtss_time now, struct task *t, const uint8_t *data,
			      size_t len)
{
	struct record_links *links = &t->kin->links;
	char name[PENDING_NAME_MAX];
	uint64_t count = 0;
	int error;

	DTSS_ASSERT(array_own(t) != NULL);
	DTSS_ASSERT(len > 0);
	for (size_t i = 1; i < len; i++)
		count += data[i] == 0;
	/* A retry of some indices has its count already, and needs the items that it had before. */
	if (links->array.count ? count < array_span(t) : count > array_span(t)) {
		pending_end(s, now, t, links->array.count ? VERDICT_NO_SOURCE : VERDICT_TOO_MANY_ITEMS);
		return 0;
	}
	if (!count) {
		pending_end(s, now, t, data[0]);
		return 0;
	}
	error = value_attach(s, pending_name(name, t->ready.id), data + 1, len - 1);
	if (error)
		return error;
	links->flow ^= FLOW_NEEDS_ITEMS | FLOW_HAS_ITEMS;
	links->pending_ns = 0;
	if (!links->array.count)
		links->array.count = count;
	task_ready_or_delayed(s, now, t, DTSS_CAUSE_NONE);
	return 0;
}

static int verdict_is_of_run(uint32_t verdict)
{
	return verdict == VERDICT_RUN_SUCCEEDED || verdict == VERDICT_GAVE_UP;
}

/* A task that waits for a run accepts a verdict about that run. An array accepts one about its items. */
static int pending_accepts(const struct task *t, uint32_t verdict)
{
	if (verdict == 0 || verdict >= VERDICT_END)
		return 0;
	if (flow_of(t) & FLOW_NEEDS_RUN)
		return verdict_is_of_run(verdict);
	return !verdict_is_of_run(verdict) && array_own(t);
}

int pending_put(struct dtss_sched *s, struct dtss_time now, const char *name, const uint8_t *data, size_t len)
{
	struct task *t = pending_find(s, name);
	const uint32_t verdict = len > 0 ? data[0] : 0;

	DTSS_ASSERT(s->epoch > 0);
	if (!t || !pending_accepts(t, verdict))
		return sched_problem(s, DTSS_E_STATE, "state", "a task that waits for this verdict", 0);
	if (batch_reserve(s, 3, (size_t)3 * BATCH_BYTES + VALUE_BYTES + len) != 0 ||
	    sched_grow(s, (void **)&s->open.values, &s->open.value_cap, s->open.value_count + group_room(s) + 1,
		       sizeof(struct value *)) != 0)
		return DTSS_E_NOMEM;
	if (verdict > VERDICT_NO_RESULT)
		pending_end(s, now, t, verdict);
	else if (verdict_is_of_run(verdict))
		pending_take_run(s, now, t);
	else
		return pending_take_items(s, now, t, data, len);
	return 0;
}

/* ---- the stored items ---- */

const char *pending_item(const struct dtss_sched *s, const struct task *t, struct item_cursor *cursor, uint64_t index)
{
	char name[PENDING_NAME_MAX];
	const struct value *v = value_find(s, pending_name(name, t->ready.id));

	DTSS_ASSERT(flow_of(t) & FLOW_HAS_ITEMS);
	DTSS_ASSERT(cursor->index <= index);
	if (!v || !v->len || v->data[v->len - 1] != 0)
		return NULL;
	for (; cursor->index < index && cursor->at < v->len; cursor->index++)
		cursor->at += strlen((const char *)v->data + cursor->at) + 1;
	return cursor->at < v->len ? (const char *)v->data + cursor->at : NULL;
}

int pending_drop_items(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	char name[PENDING_NAME_MAX];

	DTSS_ASSERT(dtss_task_state_terminal(t->state));
	DTSS_ASSERT(flow_of(t) & FLOW_HAS_ITEMS);
	if (batch_reserve(s, 2, BATCH_BYTES + VALUE_BYTES) != 0 ||
	    value_put(s, now, pending_name(name, t->ready.id), NULL, 0) == DTSS_E_NOMEM)
		return DTSS_E_NOMEM;
	t->kin->links.flow &= ~(uint64_t)FLOW_HAS_ITEMS;
	batch_mark_task(s, t, MARK_TASK);
	wheel_set(&s->wheel, &t->timer, 0); /* It may leave now. */
	return 0;
}
