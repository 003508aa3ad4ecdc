/* SPDX-License-Identifier: MIT */
#include "core/persist/snapshot.h"

/* Who waits for whom, there and back. */

/* Release 0.3 wrote the engine's two own conditions with the numbers that the later public conditions have now. */
static const uint8_t snapshot_whens[AFTER_STOPPED + 1] = { DTSS_AFTER_OK,     DTSS_AFTER_ANY,     DTSS_AFTER_NOTOK,
							   DTSS_AFTER_EXCEPT, DTSS_AFTER_STARTED, DTSS_AFTER_EACH,
							   AFTER_SINGLE,      AFTER_STOPPED,      DTSS_AFTER_JOIN,
							   DTSS_AFTER_ELSE,   DTSS_AFTER_ITEMS };

static uint32_t snapshot_when_code(uint32_t when)
{
	uint32_t code = 0;

	DTSS_ASSERT(when <= AFTER_STOPPED);
	while (snapshot_whens[code] != when)
		code++;
	return code;
}

/* The children of a task, those that wait for its start behind the others. */
static const struct dep *snapshot_child(const struct task *t, const struct dep *before)
{
	const struct dep *next = before ? before->next : t->children;

	return next || (before && before->when == DTSS_AFTER_STARTED) ? next : task_kin(t)->at_start;
}

static void snapshot_put_children(struct wire_out *out, const struct task *t, uint32_t count)
{
	const struct dep *d;
	uint32_t plain = 1;

	wire_put64(out, t->ready.id);
	wire_put32(out, count);
	for (d = snapshot_child(t, NULL); d; d = snapshot_child(t, d)) {
		wire_put64(out, d->child->ready.id);
		wire_put32(out, (uint32_t)(d - d->child->deps));
		plain &= d->when == DTSS_AFTER_OK;
	}
	wire_put_news(out, plain ? 0 : SNAPSHOT_CHILDREN_WHEN);
	for (d = snapshot_child(t, NULL); d && !plain; d = snapshot_child(t, d))
		wire_put8(out, snapshot_when_code(d->when));
}

int snapshot_children(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct task *t = ids_next(&s->tasks, c->at);
	const struct dep *d;
	struct wire_out out;
	uint32_t count = 0;

	DTSS_ASSERT(s->epoch > 0);
	while (t && !snapshot_child(t, NULL))
		t = ids_next(&s->tasks, t->ready.id);
	if (!t) {
		c->phase = PHASE_LISTS;
		return 0;
	}
	for (d = snapshot_child(t, NULL); d; d = snapshot_child(t, d))
		count++;
	if (snapshot_begin(s, &out, SNAPSHOT_CHILDREN, 16 + (size_t)count * (SNAPSHOT_CHILD_BYTES + 1)) != 0)
		return DTSS_E_NOMEM;
	snapshot_put_children(&out, t, count);
	c->at = t->ready.id;
	return snapshot_end(s, &out, ret_piece, ret_len);
}

void snapshot_put_starting(struct wire_out *out, const struct dtss_sched *s, uint32_t count)
{
	const struct kin *k;

	wire_put_news(out, count ? SNAPSHOT_LISTS_STARTING : 0);
	if (!count)
		return;
	wire_put32(out, count);
	for (k = s->starting; k; k = k->next_starting)
		wire_put64(out, k->starting->ready.id);
}

int restore_deps(struct dtss_sched *s, struct task *t, uint32_t count)
{
	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(t->waiting == 0);
	if (!count)
		return 0;
	if (count > DTSS_AFTER_MAX + 2)
		return DTSS_E_CORRUPT;
	t->deps = sched_alloc(s, count * sizeof *t->deps);
	if (!t->deps)
		return DTSS_E_NOMEM;
	memset(t->deps, 0, count * sizeof *t->deps);
	t->dep_count = (uint16_t)count;
	DTSS_ASSERT(t->dep_count == count);
	return 0;
}

int restore_children(struct dtss_sched *s, struct wire_in *in)
{
	struct task *parent = restore_find(s, wire_get64(in));
	size_t count = wire_get_count(in, UINT32_MAX, SNAPSHOT_CHILD_BYTES);
	const uint8_t *at = wire_get_bytes(in, count * SNAPSHOT_CHILD_BYTES), *whens = NULL;

	if (wire_get_news(in, SNAPSHOT_CHILDREN_WHEN))
		whens = wire_get_bytes(in, count);
	if (!parent || in->failed)
		return DTSS_E_CORRUPT;
	while (count-- > 0) {
		struct wire_in one = wire_part(at + count * SNAPSHOT_CHILD_BYTES, SNAPSHOT_CHILD_BYTES);
		struct task *child = restore_find(s, wire_get64(&one));
		uint32_t index = wire_get32(&one), when = whens ? whens[count] : DTSS_AFTER_OK;

		if (when > AFTER_STOPPED || !child || index >= child->dep_count || child->deps[index].parent ||
		    (child->state != DTSS_TASK_BLOCKED && child->state != DTSS_TASK_HELD) ||
		    child->ready.id <= parent->ready.id)
			return DTSS_E_CORRUPT; /* S15 */
		when = snapshot_whens[when];
		if (depend_prepare(s, parent, when) != 0)
			return DTSS_E_NOMEM;
		depend_link(child, &child->deps[index], parent, when);
	}
	return 0;
}

int restore_starting(struct dtss_sched *s, struct wire_in *in)
{
	size_t count = wire_get_news(in, SNAPSHOT_LISTS_STARTING) ? wire_get_count(in, UINT32_MAX, 8) : 0;

	for (; count > 0; count--) {
		struct task *t = restore_find(s, wire_get64(in));

		if (!t || !t->started_ns || !task_kin(t)->at_start || t->kin->starting)
			return DTSS_E_CORRUPT;
		depend_started(s, t);
	}
	return 0;
}
