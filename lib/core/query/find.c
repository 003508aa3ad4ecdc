/* SPDX-License-Identifier: MIT */
#include "codec/hints.h"
#include "core/engine.h"
#include "core/task/warned.h"

/*
 * The table of ids knows in which of its pages there is nothing to be found: see ids.h. In the others each task that has
 * one of the states and causes is looked at.
 *
 *      by id     from the cursor on, in slices of DTSS_SCAN_MAX tasks
 *      by time   only tasks that have finished: they are few, since they leave soon; so the first of all are chosen at once
 */
#define FIND_ENDED                                                                                                     \
	(1u << DTSS_TASK_SUCCEEDED | 1u << DTSS_TASK_FAILED | 1u << DTSS_TASK_CANCELLED | 1u << DTSS_TASK_SKIPPED |    \
	 1u << DTSS_TASK_EXPIRED | 1u << DTSS_TASK_QUARANTINED)
#define FIND_SPEC_BYTES 256 /* A long specification counts as one more task for each so many bytes. */

void find_add(struct dtss_sched *s, struct task *t, const void *spec, size_t len)
{
	DTSS_ASSERT(t->ready.id > 0);
	ids_set(&s->tasks, t->ready.id, t);
	words_put_spec(ids_words(&s->tasks, t->ready.id), spec, len);
}

void find_add_worker(struct dtss_sched *s, uint64_t id, const struct intern *worker)
{
	words_put(ids_words(&s->tasks, id), word_of(WORD_WORKER, worker->text, worker->len));
}

int find_whole(const struct task *t)
{
	return t->record != NULL && t->state != DTSS_TASK_NEW;
}

struct find find_begin(const struct dtss_task_query *query)
{
	struct dtss_task_query marked = *query;
	struct find f;

	DTSS_ASSERT(query->order <= DTSS_ORDER_NEWEST);
	f.query = query;
	if (!marked.states)
		marked.states = UINT32_MAX;
	if (query_by_time(query))
		marked.states &= FIND_ENDED;
	f.wanted.states = marked.states;
	query_marks(&marked, f.wanted.marks);
	f.wanted.word_count = words_of_query(query, f.wanted.words);
	f.at = query_begin(query);
	f.more = 1;
	return f;
}

/* ---- one task ---- */

static int find_worker(const struct task *t, const char *name)
{
	uint32_t i;

	for (i = 0; i < t->attempt_count; i++)
		if (strcmp(t->tries->at[i].worker_name->text, name) == 0)
			return 1;
	return 0;
}

/* P12: this reads the encoded specification, because a match must not depend on memory. value NULL matches any. */
static int find_label(const struct task *t, const char *name, const char *value)
{
	struct words_spec spec;
	struct wire_in in;

	if (!words_open(&spec, task_spec(t), t->spec_len))
		return 0;
	in = words_at_labels(&spec);
	for (uint32_t i = 0; i < spec.labels; i++) {
		const struct words_text found = words_get_text(&in), text = words_get_text(&in);

		if (words_text_is(found, name))
			return words_text_is(text, value);
	}
	return 0;
}

/* Returns 0 if the owner, further labels or flags certainly exclude the task. The driver decides about the others. */
static int find_may_pass(const struct dtss_task_query *q, const struct task *t)
{
	if (q->flags & (DTSS_FIND_RETRIED | DTSS_FIND_UNMET) && !t->kin && !dtss_task_state_terminal(t->state))
		return 0;
	if (q->flags & DTSS_FIND_WARNINGS && !record_may_warn(&task_kin(t)->links) && !warned_attempts(t))
		return 0;
	return hints_spec_passes(q, task_spec(t), t->spec_len);
}

static int find_match(const struct find *f, const struct task *t)
{
	const struct dtss_task_query *q = f->query;

	if (!find_whole(t) || !query_in_sets(q, t->state, t->cause) || !query_in_time(q, t->finished_ns))
		return 0;
	if (!find_may_pass(q, t) || !words_match(q, task_spec(t), t->spec_len) ||
	    (q->worker && !find_worker(t, q->worker)))
		return 0;
	return (!q->label_name || find_label(t, q->label_name, q->label_value)) &&
	       (!q->group || find_label(t, DTSS_LABEL_GROUP, q->group));
}

int find_selects(const struct dtss_task_query *query, const struct task *t)
{
	const char *owner = query->owner ? spec_owner(task_spec(t), t->spec_len) : NULL;

	if (query->owner && strcmp(query->owner, owner ? owner : "") != 0)
		return 0;
	for (size_t i = 0; i < query->label_count; i++)
		if (!find_label(t, query->labels[i].name, query->labels[i].value))
			return 0;
	return find_match(&(const struct find){ .query = query }, t);
}

/* ---- all of them ---- */

static struct task *find_seek(const struct dtss_sched *s, const struct find *f, uint64_t *at)
{
	return f->query->order == DTSS_ORDER_NEWEST ? ids_seek_down(&s->tasks, &f->wanted, at) :
						      ids_seek_up(&s->tasks, &f->wanted, at);
}

static size_t find_by_id(struct dtss_sched *s, struct find *f, struct spot *spots, size_t cap)
{
	int newest = f->query->order == DTSS_ORDER_NEWEST;
	uint64_t at = newest ? f->at.id : f->at.id + 1;
	size_t looked, count = 0;
	const struct task *t;

	DTSS_ASSERT(!query_by_time(f->query));
	DTSS_ASSERT(f->at.ns == 0 && cap > 0);
	if (at == 0 && !newest) { /* behind the greatest there is */
		f->more = 0;
		f->at = query_end(f->query);
	}
	for (looked = 0; f->more && count < cap && looked < DTSS_SCAN_MAX; looked++) {
		t = find_seek(s, f, &at);
		if (!t) {
			f->more = 0;
			f->at = query_end(f->query);
			break;
		}
		f->at.id = t->ready.id;
		looked += t->spec_len / FIND_SPEC_BYTES;
		if (find_match(f, t))
			spots[count++] = f->at;
	}
	return count;
}

static size_t find_by_time(struct dtss_sched *s, struct find *f, struct spot *spots, size_t cap)
{
	uint64_t at = f->query->order == DTSS_ORDER_NEWEST ? UINT64_MAX : 0;
	size_t count = 0, passed = 0;
	const struct task *t;
	struct spot spot;

	DTSS_ASSERT(query_by_time(f->query));
	DTSS_ASSERT(cap > 0);
	while ((t = find_seek(s, f, &at)) != NULL) {
		spot = query_spot(f->query, t->ready.id, t->finished_ns);
		if (!query_before(f->query, f->at, spot) || !find_match(f, t))
			continue;
		count = query_keep(f->query, spots, count, cap, spot);
		passed++;
	}
	f->more = passed > count;
	f->at = f->more ? spots[count - 1] : query_end(f->query);
	return count;
}

size_t find_spots(struct dtss_sched *s, struct find *f, struct spot *spots, size_t cap)
{
	DTSS_ASSERT(f->more);
	return query_by_time(f->query) ? find_by_time(s, f, spots, cap) : find_by_id(s, f, spots, cap);
}
