/* SPDX-License-Identifier: MIT */
#include "codec/body/queue_policy.h"
#include "core/dispatch/fair.h"
#include "core/driver.h"
#include "core/limit/limit.h"
#include "core/owner/owner.h"

/*
 * The values in which settings and buckets are stored:
 *
 *      share/q/QUEUE           share/k/KEY[ HASH]          settings
 *      bucket/q/QUEUE          bucket/k/KEY[ HASH]         buckets
 *
 * A key and an owner together can exceed the length of a name, so the name has a hash of the owner after a tab. The data
 * begins with the owner itself.
 */
#define LIMIT_HASH_DIGITS 16

static const char *const limit_prefixes[] = {
	[LIMIT_RECORD_SETTINGS] = RECORD_VALUE_SHARE,
	[LIMIT_RECORD_BUCKET] = "bucket/",
};

void limit_value_name(const struct limit *l, enum limit_record record, char name[LIMIT_VALUE_NAME_MAX])
{
	struct sentence out = { name, LIMIT_VALUE_NAME_MAX - 1 };
	uint64_t hash;
	char digits[LIMIT_HASH_DIGITS + 2] = "\t";

	sentence_add_data(&out, limit_prefixes[record]);
	sentence_add_data(&out, l->type == LIMIT_QUEUE ? "q/" : "k/");
	sentence_add_data(&out, l->type == LIMIT_QUEUE ? l->queue->name->text : l->name);
	if (!l->owner[0])
		return;
	hash = hash_bytes(0, 0, l->owner, strlen(l->owner));
	for (int i = 0; i < LIMIT_HASH_DIGITS; i++)
		digits[i + 1] = "0123456789abcdef"[hash >> 4 * i & 15];
	sentence_add_data(&out, digits);
}

void limit_record_begin(struct wire_out *out, const struct limit *l, uint8_t *data, size_t cap)
{
	wire_begin(out, data, cap, WIRE_LIMIT, 0);
	wire_put_string(out, l->owner);
}

size_t limit_record_end(struct wire_out *out)
{
	wire_put_news(out, WIRE_NEWS_KIND);
	DTSS_ASSERT(out->len <= out->cap);
	return wire_end(out);
}

/* A value of a limit, opened. */
struct limit_value {
	enum limit_record record;
	struct limit_name name; /* without its queue */
	struct wire_in in;      /* after the owner */
	char text[DTSS_NAME_LEN_MAX + 1];
};

/* Returns 1, or 0 for a value of another kind. DTSS_E_CORRUPT, DTSS_E_VERSION. */
static int limit_value_open(const struct value *v, struct limit_value *ret)
{
	const char *prefix, *rest;
	uint32_t kind, flags;
	size_t len;
	int error;

	ret->record = v->name[0] == RECORD_VALUE_SHARE[0] ? LIMIT_RECORD_SETTINGS : LIMIT_RECORD_BUCKET;
	prefix = limit_prefixes[ret->record];
	if (strncmp(v->name, prefix, strlen(prefix)) != 0)
		return 0;
	rest = v->name + strlen(prefix);
	error = wire_open(&ret->in, v->data, v->len, &kind, &flags);
	if (error || kind != WIRE_LIMIT || strlen(rest) < 3)
		return error ? error : DTSS_E_CORRUPT;
	ret->name = (struct limit_name){ rest[0] == 'q' ? LIMIT_QUEUE : LIMIT_KEY, rest[0] == 'q' ? "" : ret->text,
					 wire_get_string(&ret->in, rest[0] == 'q' ? 0 : DTSS_OWNER_LEN_MAX), NULL };
	if (ret->in.failed)
		return DTSS_E_CORRUPT;
	len = strlen(rest + 2) - (ret->name.owner[0] ? LIMIT_HASH_DIGITS + 1 : 0);
	if (len > DTSS_NAME_LEN_MAX)
		return DTSS_E_CORRUPT;
	memcpy(ret->text, rest + 2, len);
	ret->text[len] = '\0';
	return 1;
}

struct limit *limit_of_value(const struct dtss_sched *s, const struct value *v)
{
	struct limit_value opened;

	if (limit_value_open(v, &opened) != 1)
		return NULL;
	if (opened.name.type == LIMIT_QUEUE)
		opened.name.queue = queue_find(s, opened.text);
	return limit_find(s, &opened.name);
}

int limit_override_next(const struct dtss_sched *s, const void **at, struct dtss_limit_settings *ret_settings)
{
	for (const struct value *v = *at ? ((const struct value *)*at)->next : values_after_mail(s); v; v = v->next) {
		const struct limit *l = v->name[0] == RECORD_VALUE_SHARE[0] ? limit_of_value(s, v) : NULL;

		if (!l || l->type != LIMIT_KEY)
			continue;
		*at = v;
		*ret_settings =
			(struct dtss_limit_settings){ .size = sizeof *ret_settings,
						      .key = l->name,
						      .owner = l->owner[0] ? l->owner : NULL,
						      .fields = DTSS_SHARE_CONCURRENCY | DTSS_SHARE_RATE |
								DTSS_SHARE_REMOVE |
								(l->owner[0] ? 0 : DTSS_SHARE_SHARED),
						      .concurrency = l->limiters[LIMITER_CONCURRENCY].override.count,
						      .rate_count = l->limiters[LIMITER_RATE].override.count,
						      .rate_period_ms = l->limiters[LIMITER_RATE].override.period_ms,
						      .rate_burst = l->limiters[LIMITER_RATE].override.burst,
						      .shared = l->shared };
		return 1;
	}
	return 0;
}

static int settings_any(const struct limit_settings *to)
{
	return to->overrides[LIMITER_CONCURRENCY].count || to->overrides[LIMITER_RATE].count || to->max_waiting ||
	       to->weight || to->paused || to->shared || to->policy.set;
}

/* The caller holds a reference of its own. */
static void settings_apply(struct dtss_sched *s, struct limit *l, const struct limit_settings *to)
{
	int change = settings_any(to) - l->configured;

	l->configured = (uint8_t)settings_any(to);
	l->refs += (uint32_t)change;
	if (l->type == LIMIT_KEY)
		s->limits.overrides += (size_t)change;
	l->max_waiting = to->max_waiting;
	l->weight = to->weight;
	l->paused = to->paused;
	if (l->type == LIMIT_QUEUE) {
		l->limiters[LIMITER_CONCURRENCY].running = l->queue->fair.party.running;
		fair_set_weight(s, l->queue, l->weight);
		s->limits.policies += (size_t)((to->policy.set != 0) - (l->queue->policy.set != 0));
		l->queue->policy = to->policy;
	}
	if (l->shared != to->shared)
		limit_share(s, l, to->shared);
	for (int kind = 0; kind < LIMITER_KINDS; kind++) {
		l->limiters[kind].override = to->overrides[kind];
		limiter_resolve(s, &l->limiters[kind]);
		for (struct limit *m = l->members; m; m = m->next_member)
			limiter_resolve(s, &m->limiters[kind]);
	}
}

static size_t settings_encode(const struct limit *l, const struct limit_settings *to, uint8_t *data, size_t cap)
{
	struct wire_out out;

	limit_record_begin(&out, l, data, cap);
	wire_put32(&out, to->overrides[LIMITER_CONCURRENCY].count);
	wire_put32(&out, to->overrides[LIMITER_RATE].count);
	wire_put32(&out, to->overrides[LIMITER_RATE].burst);
	wire_put64(&out, to->overrides[LIMITER_RATE].period_ms);
	wire_put32(&out, to->max_waiting);
	wire_put32(&out, to->weight);
	wire_put8(&out, to->paused);
	wire_put8(&out, to->shared);
	if (!to->policy.set)
		return limit_record_end(&out);
	wire_put_news(&out,
		      WIRE_NEWS_KIND | QUEUE_POLICY_NEWS |
			      (queue_policy_has(&to->policy, DTSS_QUEUE_DEFAULT_RETRIES) ? QUEUE_RETRIES_NEWS : 0));
	queue_policy_put(&out, &to->policy);
	return wire_end(&out);
}

int limit_configure(struct dtss_sched *s, struct dtss_time now, struct limit *l, const struct limit_settings *to)
{
	char name[LIMIT_VALUE_NAME_MAX];
	uint8_t data[LIMIT_RECORD_MAX + QUEUE_POLICY_BYTES];
	const int reshared = l->shared != to->shared;
	struct owner_switch change = { 0 };
	int error;

	if (!l->configured && !settings_any(to))
		return 0;
	if (!l->configured && l->type == LIMIT_KEY && s->limits.overrides >= DTSS_LIMIT_OVERRIDES_MAX)
		return sched_problem(s, DTSS_E_FULL, "key", "at most 100000 keys with overrides", 0);
	limit_value_name(l, LIMIT_RECORD_SETTINGS, name);
	if (reshared && bucket_merge_reserve(s, l, to->shared) != 0)
		return DTSS_E_NOMEM;
	error = l->type == LIMIT_QUEUE ? owner_switch_prepare(s, l->queue, &to->policy, &change) : 0;
	if (!error)
		error = value_put(s, now, name, settings_any(to) ? data : NULL,
				  settings_encode(l, to, data, sizeof data));
	owner_switch_end(s, now, &change, !error);
	if (error)
		return error;
	settings_apply(s, l, to);
	if (reshared)
		bucket_merge(s, l);
	s->due_at_once |= s->fair.starved != 0; /* The change may end the reservation of a place. */
	return 0;
}

static int settings_load(struct dtss_sched *s, struct limit *l, struct wire_in *in)
{
	const uint32_t is_queue = l->type == LIMIT_QUEUE;
	struct limit_settings to = { 0 };

	to.overrides[LIMITER_CONCURRENCY].count = wire_in_range(in, wire_get32(in), 0, DTSS_LIMIT_MAX);
	to.overrides[LIMITER_RATE].count = wire_get32(in);
	to.overrides[LIMITER_RATE].burst = wire_get32(in);
	to.overrides[LIMITER_RATE].period_ms = wire_get64(in);
	to.max_waiting = wire_get32(in);
	to.weight = wire_in_range(in, wire_get32(in), 0, DTSS_WEIGHT_MAX);
	to.paused = (uint8_t)wire_in_range(in, wire_get8(in), 0, is_queue);
	to.shared = (uint8_t)wire_in_range(in, wire_get8(in), 0, !is_queue && !l->root);
	if (in->failed || !limit_rate_valid(&to.overrides[LIMITER_RATE]))
		return DTSS_E_CORRUPT;
	if (wire_get_news(in, is_queue ? QUEUE_POLICY_NEWS | QUEUE_RETRIES_NEWS : 0) & QUEUE_POLICY_NEWS)
		queue_policy_get(in, &to.policy);
	if (in->failed)
		return wire_error(in);
	if (to.policy.remove || !settings_any(&to))
		return DTSS_E_CORRUPT;
	settings_apply(s, l, &to);
	return 0;
}

static int limit_load(struct dtss_sched *s, struct dtss_time now, struct value *v, struct limit_value *opened)
{
	char name[LIMIT_VALUE_NAME_MAX];
	struct limit *l = limit_get_named(s, &opened->name, opened->text);
	int error = DTSS_E_CORRUPT;

	if (!l)
		return DTSS_E_NOMEM;
	limit_value_name(l, opened->record, name);
	if (strcmp(name, v->name) == 0)
		error = opened->record == LIMIT_RECORD_SETTINGS ? settings_load(s, l, &opened->in) :
								  bucket_load(s, now, l, v, &opened->in);
	limit_put(s, l);
	if (opened->record != LIMIT_RECORD_SETTINGS)
		(void)wire_get_news(&opened->in, 0);
	return error ? error : wire_close(&opened->in);
}

int limits_load_next(struct dtss_sched *s, struct dtss_time now, struct value **at)
{
	struct limit_value opened;
	int rc;

	DTSS_ASSERT(s->epoch == 0);
	if (!*at) {
		owner_switch_loaded(s);
		return 0;
	}
	rc = limit_value_open(*at, &opened);
	if (rc == 1)
		rc = limit_load(s, now, *at, &opened);
	*at = (*at)->next;
	return rc < 0 ? rc : 1;
}

void limits_drop(struct dtss_sched *s)
{
	const struct limit_settings none = { 0 };

	for (const struct value *v = values_after_mail(s); v && s->limits.table.count; v = v->next) {
		struct limit *l = limit_of_value(s, v);

		if (!l)
			continue;
		l->refs++;
		settings_apply(s, l, &none);
		if (l->bucket.charged)
			bucket_drop(s, l);
		limit_put(s, l);
	}
	DTSS_ASSERT(s->limits.table.count == 0);
	map_fini(&s->limits.table, &s->mem); /* An allocation may have failed after the table had grown. */
	map_init(&s->limits.table);
}
