/* SPDX-License-Identifier: MIT */
#include "core/persist/snapshot.h"

/* Keys of finished tasks, and requests that were done: each a record, and behind it when it expires. */

static int snapshot_expiry(struct dtss_sched *s, uint32_t section, uint64_t expires_ns, const void **ret_piece,
			   size_t *ret_len)
{
	struct wire_out out;

	if (snapshot_begin(s, &out, section, 16) != 0)
		return DTSS_E_NOMEM;
	wire_put64(&out, expires_ns);
	if (section == SNAPSHOT_ONCE)
		wire_put_news(&out, WIRE_NEWS_KIND);
	return snapshot_end(s, &out, ret_piece, ret_len);
}

int snapshot_key(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct key *k = c->next;

	DTSS_ASSERT(c->phase == PHASE_KEYS);
	if (!k) {
		c->phase = PHASE_ONCES;
		c->next = s->once_first;
		return 0;
	}
	if (c->sub == 0) {
		if (snapshot_room(s, BATCH_KEY_BYTES) != 0)
			return DTSS_E_NOMEM;
		c->sub = 1;
		return snapshot_give(s, encode_key(k, s->scratch, s->scratch_cap), ret_piece, ret_len);
	}
	if (s->epoch && snapshot_expiry(s, SNAPSHOT_KEY, k->expires_ns, ret_piece, ret_len) != 1)
		return DTSS_E_NOMEM;
	c->sub = 0;
	c->next = k->next;
	return s->epoch != 0;
}

int snapshot_once(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct once *o = c->next;

	DTSS_ASSERT(c->phase == PHASE_ONCES);
	if (!o) {
		c->phase = PHASE_VALUES;
		c->next = s->value_first;
		return 0;
	}
	if (c->sub == 0) {
		if (snapshot_room(s, ONCE_BYTES + (size_t)o->run_count * ONCE_RUN_BYTES) != 0)
			return DTSS_E_NOMEM;
		c->sub = 1;
		return snapshot_give(s, encode_once(o, s->scratch, s->scratch_cap), ret_piece, ret_len);
	}
	if (s->epoch && snapshot_expiry(s, SNAPSHOT_ONCE, o->expires_ns, ret_piece, ret_len) != 1)
		return DTSS_E_NOMEM;
	c->sub = 0;
	c->next = o->next;
	return s->epoch != 0;
}

int snapshot_value(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct value *v = c->next;

	DTSS_ASSERT(c->phase == PHASE_VALUES);
	DTSS_ASSERT(!v || !v->gone);
	if (!v) {
		c->phase = s->epoch ? PHASE_ENGINE : PHASE_OVER;
		return 0;
	}
	if (snapshot_room(s, VALUE_BYTES + v->len) != 0)
		return DTSS_E_NOMEM;
	c->next = v->next;
	return snapshot_give(s, encode_value(v, s->scratch, s->scratch_cap), ret_piece, ret_len);
}

/* What was decided with it, was decided a ttl before. */
static uint64_t restore_expiry(struct dtss_sched *s, struct wire_in *in)
{
	uint64_t expires = wire_get64(in), ttl_ns = s->cfg.key_ttl_ms * NS_PER_MS;

	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(!s->restoring);
	if (expires > ttl_ns && s->restored_ns < expires - ttl_ns)
		s->restored_ns = expires - ttl_ns;
	return expires;
}

int restore_key(struct dtss_sched *s, struct wire_in *in)
{
	DTSS_ASSERT((s->key_head == NULL) == (s->key_tail == NULL));
	if (!s->key_tail)
		return DTSS_E_CORRUPT;
	DTSS_ASSERT(!s->key_tail->next);
	s->key_tail->expires_ns = restore_expiry(s, in);
	return 0;
}

int restore_once(struct dtss_sched *s, struct wire_in *in)
{
	DTSS_ASSERT((s->once_first == NULL) == (s->once_last == NULL));
	if (!s->once_last)
		return DTSS_E_CORRUPT;
	DTSS_ASSERT(!s->once_last->next);
	s->once_last->expires_ns = restore_expiry(s, in);
	return 0;
}
