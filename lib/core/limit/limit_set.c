/* SPDX-License-Identifier: MIT */
#include "codec/body/queue_policy.h"
#include "codec/spec.h"
#include "core/limit/caps.h"
#include "core/limit/limit.h"

/* The operations that change queue settings and key overrides. A queue with settings stays in the table of queues. */
#define SHARE_LIMIT_FIELDS (DTSS_SHARE_CONCURRENCY | DTSS_SHARE_RATE)
#define SHARE_QUEUE_FIELDS                                                                                             \
	(SHARE_LIMIT_FIELDS | DTSS_SHARE_PAUSED | DTSS_SHARE_MAX_WAITING | DTSS_SHARE_WEIGHT | DTSS_SHARE_POLICY)
#define SHARE_KEY_FIELDS (SHARE_LIMIT_FIELDS | DTSS_SHARE_SHARED)

/* The members of both public structures. */
struct share_change {
	uint64_t fields, concurrency;
	struct dtss_rate rate;
	uint64_t paused, max_waiting, weight, shared;
	struct dtss_queue_policy policy;
};

uint32_t limit_max_waiting(const struct queue *q)
{
	return q->limit && q->limit->max_waiting ? q->limit->max_waiting : UINT32_MAX;
}

int limit_rate_valid(const struct quota *q)
{
	const struct dtss_rate rate = { NULL, q->count, q->period_ms, q->burst };

	return q->count ? q->burst && !spec_rate_problem(&rate) : !q->burst && !q->period_ms;
}

/* A member that is not selected must be 0, so that no input is ignored. */
static int share_check_member(struct dtss_sched *s, const char *member, uint64_t selected, uint64_t value, uint64_t max,
			      const char *expected)
{
	if (value && !selected)
		return sched_problem(
			s, DTSS_E_INVALID, member,
			"the value 0, because the DTSS_SHARE_* bit that selects this setting is not set in \"fields\"",
			0);
	return value > max ? sched_problem(s, DTSS_E_INVALID, member, expected, 0) : 0;
}

/* Returns the name of a selected limit or weight that is 0, or NULL. */
static const char *share_zero_member(const struct share_change *c)
{
	if (c->fields & DTSS_SHARE_CONCURRENCY && !c->concurrency)
		return "concurrency";
	if (c->fields & DTSS_SHARE_RATE && !c->rate.count)
		return "rate";
	if (c->fields & DTSS_SHARE_MAX_WAITING && !c->max_waiting)
		return "max_waiting";
	return c->fields & DTSS_SHARE_WEIGHT && !c->weight ? "weight" : NULL;
}

static int share_check(struct dtss_sched *s, const struct share_change *c, uint64_t known)
{
	const uint64_t f = c->fields & ~(uint64_t)DTSS_SHARE_REMOVE;
	const uint64_t rated = c->rate.count | c->rate.period_ms | c->rate.burst;

	if (!f || f & ~known)
		return sched_problem(s, DTSS_E_INVALID, "fields",
				     known & DTSS_SHARE_SHARED ?
					     "at least one of concurrency, rate and shared" :
					     "at least one of paused, concurrency, rate, max_waiting and weight",
				     0);
	if (share_check_member(s, "concurrency", f & DTSS_SHARE_CONCURRENCY, c->concurrency, DTSS_LIMIT_MAX,
			       "at most 1000000") ||
	    share_check_member(s, "rate", f & DTSS_SHARE_RATE, rated, UINT64_MAX, "") ||
	    share_check_member(s, "paused", f & DTSS_SHARE_PAUSED, c->paused, 1, "0 or 1") ||
	    share_check_member(s, "max_waiting", f & DTSS_SHARE_MAX_WAITING, c->max_waiting, UINT32_MAX,
			       "at most 4294967295") ||
	    share_check_member(s, "weight", f & DTSS_SHARE_WEIGHT, c->weight, DTSS_WEIGHT_MAX, "at most 10000") ||
	    share_check_member(s, "shared", f & DTSS_SHARE_SHARED, c->shared, 1, "0 or 1"))
		return DTSS_E_INVALID;
	if (rated && spec_rate_problem(&c->rate))
		return sched_problem(s, DTSS_E_INVALID, "rate", spec_rate_problem(&c->rate), 0);
	/* The caller may mean "run nothing", which is the opposite of removing the limit. */
	if (!(c->fields & DTSS_SHARE_REMOVE) && share_zero_member(c))
		return sched_problem(s, DTSS_E_INVALID, share_zero_member(c),
				     "at least 1; to remove the setting, add DTSS_SHARE_REMOVE to \"fields\"", 0);
	return 0;
}

static int share_set(struct dtss_sched *s, struct dtss_time now, const struct limit_name *name, const char *queue,
		     const struct share_change *c)
{
	struct limit *l = limit_get_named(s, name, queue);
	struct limit_settings to = { 0 };
	int error;

	if (!l)
		return DTSS_E_NOMEM;
	to.overrides[LIMITER_CONCURRENCY] = l->limiters[LIMITER_CONCURRENCY].override;
	to.overrides[LIMITER_RATE] = l->limiters[LIMITER_RATE].override;
	if (c->fields & DTSS_SHARE_CONCURRENCY)
		to.overrides[LIMITER_CONCURRENCY].count = (uint32_t)c->concurrency;
	if (c->fields & DTSS_SHARE_RATE)
		to.overrides[LIMITER_RATE] = quota_of_rate(c->rate.count, c->rate.period_ms, c->rate.burst);
	to.max_waiting = c->fields & DTSS_SHARE_MAX_WAITING ? (uint32_t)c->max_waiting : l->max_waiting;
	to.weight = c->fields & DTSS_SHARE_WEIGHT ? (uint32_t)c->weight : l->weight;
	to.paused = c->fields & DTSS_SHARE_PAUSED ? (uint8_t)c->paused : l->paused;
	to.shared = c->fields & DTSS_SHARE_SHARED ? (uint8_t)c->shared : l->shared;
	if (queue)
		to.policy = l->queue->policy;
	if (l->root && l->root->shared && (c->concurrency || c->rate.count))
		error = sched_problem(s, DTSS_E_STATE, "owner", "no owner, because the key is shared", 0);
	else if ((error = caps_merge(s, &to.policy, &c->policy)) == 0)
		error = limit_configure(s, now, l, &to);
	limit_put(s, l);
	return error;
}

static int share_import(struct dtss_sched *s, void *dst, size_t size, const void *src)
{
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (size_import(dst, size, src) != 0)
		return sched_problem(s, DTSS_E_INVALID, "size", "a struct size that this library version supports", 0);
	return 0;
}

static int share_check_name(struct dtss_sched *s, const char *member, const char *name)
{
	if (name && name[0] && strlen(name) <= DTSS_NAME_LEN_MAX)
		return 0;
	return sched_problem(s, name && name[0] ? DTSS_E_TOO_BIG : DTSS_E_INVALID, member, "1 to 255 bytes", 0);
}

int dtss_sched_queue_set(struct dtss_sched *s, struct dtss_time now, const struct dtss_queue_settings *settings)
{
	const struct limit_name name = { LIMIT_QUEUE, "", "", NULL };
	struct dtss_queue_settings in;
	struct share_change c;
	int error = share_import(s, &in, sizeof in, settings);

	if (error)
		return error;
	c = (struct share_change){ .fields = in.fields,
				   .concurrency = in.concurrency,
				   .rate = { NULL, in.rate_count, in.rate_period_ms, in.rate_burst },
				   .paused = in.paused,
				   .max_waiting = in.max_waiting,
				   .weight = in.weight,
				   .policy = in.policy };
	error = share_check_name(s, "queue", in.queue);
	if (!error)
		error = share_check(s, &c, SHARE_QUEUE_FIELDS);
	if (!error)
		error = queue_policy_check(&in.policy, in.fields, &s->problem);
	if (!error && s->queues.count >= s->cfg.queues_max && !queue_find(s, in.queue))
		error = sched_refuse(s, DTSS_E_FULL, DTSS_REASON_TOO_MANY_QUEUES, "queue", "fewer queues in use");
	return error ? error : share_set(s, now, &name, in.queue, &c);
}

int dtss_sched_limit_set(struct dtss_sched *s, struct dtss_time now, const struct dtss_limit_settings *settings)
{
	struct dtss_limit_settings in;
	struct limit_name name;
	struct share_change c;
	int error = share_import(s, &in, sizeof in, settings);

	if (error)
		return error;
	name = (struct limit_name){ LIMIT_KEY, in.key, in.owner ? in.owner : "", NULL };
	c = (struct share_change){ .fields = in.fields,
				   .concurrency = in.concurrency,
				   .rate = { NULL, in.rate_count, in.rate_period_ms, in.rate_burst },
				   .shared = in.shared };
	if (spec_key_problem(in.key))
		return sched_problem(s, DTSS_E_INVALID, "key", spec_key_problem(in.key), 0);
	if (in.owner && in.fields & DTSS_SHARE_SHARED)
		return sched_problem(s, DTSS_E_INVALID, "owner", "no owner, because sharing applies to all owners", 0);
	error = in.owner ? share_check_name(s, "owner", in.owner) : 0;
	if (!error)
		error = share_check(s, &c, SHARE_KEY_FIELDS);
	return error ? error : share_set(s, now, &name, NULL, &c);
}
