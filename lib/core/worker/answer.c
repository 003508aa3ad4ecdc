/* SPDX-License-Identifier: MIT */
#include "base/hash.h"
#include "base/size.h"
#include "core/driver.h"
#include "core/engine.h"

/* The response to a worker's heartbeat. The node adds what only it knows: its cluster, its schedules and extended leases. */

#define ANSWER_SPREAD_WORKERS 256 /* The heartbeats of fewer workers take only a few milliseconds together. */
#define ANSWER_SPREAD_PARTS 4     /* An interval is shortened by at most one of these parts. */

/*
 * Workers that receive tasks together also respond together. With equal intervals they would stay in step, and each burst of
 * heartbeats would delay all other requests. In a large fleet, each worker therefore has its own interval.
 */
static uint64_t answer_heartbeat_ms(const struct dtss_sched *s, const char *worker)
{
	const uint64_t ms = s->cfg.heartbeat_ms;

	if (s->stats.workers[DTSS_WORKER_ONLINE] < ANSWER_SPREAD_WORKERS)
		return ms;
	return ms - hash_bytes(0, 0, worker, strlen(worker)) % (ms / ANSWER_SPREAD_PARTS + 1);
}

int answer_is_tagged(const struct dtss_heartbeat *hb, const char *tag)
{
	for (size_t i = 0; i < hb->tag_count; i++)
		if (strcmp(hb->tags[i], tag) == 0)
			return 1;
	return 0;
}

int answer_identity_ok(const uint8_t *ours, const uint8_t *theirs)
{
	static const uint8_t none[DTSS_IDENTITY_LEN];

	return memcmp(theirs, none, sizeof none) == 0 || memcmp(theirs, ours, DTSS_IDENTITY_LEN) == 0;
}

static struct dtss_message_answer answer_begin(const struct dtss_sched *s, const struct dtss_heartbeat *hb,
					       const struct dtss_answer_config *cfg)
{
	struct dtss_message_answer answer = { .number = hb->number, .incarnation = hb->incarnation, .acks = cfg->acks };

	answer.epoch = s->epoch;
	if (cfg->identity)
		memcpy(answer.identity, cfg->identity, DTSS_IDENTITY_LEN);
	answer.lease_ms = s->cfg.lease_ms;
	answer.heartbeat_ms = answer_heartbeat_ms(s, hb->name);
	if (answer_is_tagged(hb, DTSS_TAG_RELEASE_2)) { /* Earlier agents reject fields that they do not know. */
		answer.release = DTSS_RELEASE;
		answer.orphan_ms = s->cfg.orphan_ms;
	}
	return answer;
}

static void answer_wait(const struct dtss_sched *s, uint64_t *seq)
{
	if (*seq < dtss_sched_seq(s))
		*seq = dtss_sched_seq(s);
}

/* Applies the reports, and returns the number of acknowledgements. */
static size_t answer_reports(struct dtss_sched *s, struct dtss_time now, const struct dtss_message_heartbeat *m,
			     const struct dtss_answer_config *cfg, uint64_t *seq)
{
	size_t count = 0;

	for (size_t i = 0; i < m->report_count && i < cfg->ack_cap; i++) {
		const struct dtss_report *r = &m->reports[i];
		const int rc = cfg->report ? cfg->report(cfg->ctx, now, r) : dtss_sched_report(s, now, r);

		if (rc == DTSS_E_NOMEM && r->kind == DTSS_REPORT_STARTED)
			break; /* S71: a release must not overtake its start. */
		if (rc != 0 && rc != DTSS_E_FENCED)
			continue; /* The worker will report it again. */
		answer_wait(s, seq);
		cfg->acks[count++] =
			(struct dtss_ack){ .task = r->task, .fence = r->fence, .kind = r->kind, .result = rc };
	}
	return count;
}

int dtss_sched_answer(struct dtss_sched *s, struct dtss_time now, const struct dtss_message *message,
		      const struct dtss_answer_config *cfg, struct dtss_message *ret_answer, uint64_t *ret_seq)
{
	const struct dtss_message_heartbeat *m = &message->u.heartbeat;
	const struct dtss_heartbeat *hb = &m->heartbeat;
	struct dtss_message_answer answer;
	struct dtss_answer_config c;
	uint64_t seq = 0;

	if (size_import(&c, sizeof c, cfg) != 0 || !c.acks || !c.ack_cap)
		return sched_problem(s, DTSS_E_INVALID, "cfg", "a size, and room for an acknowledgement", 0);
	if (message->type != DTSS_MESSAGE_HEARTBEAT || !hb->name)
		return sched_problem(s, DTSS_E_INVALID, "message", "a heartbeat with a worker's name", 0);
	if (c.ack_cap > DTSS_HEARTBEAT_REPORTS_MAX)
		c.ack_cap = DTSS_HEARTBEAT_REPORTS_MAX;
	answer = answer_begin(s, hb, &c);
	answer.result = DTSS_E_STATE; /* Another store's fencing tokens mean nothing here, so its worker begins anew. */
	if (answer_identity_ok(answer.identity, m->identity)) {
		answer.ack_count = answer_reports(s, now, m, &c, &seq);
		const int is_conflict = hb->fence_seen == 0 && worker_conflicts(s, hb);

		answer.result = c.heartbeat ? c.heartbeat(c.ctx, now, hb) : dtss_sched_heartbeat(s, now, hb);
		answer_wait(s, &seq);
		/* Agents of every release ignore an acknowledgement without a task, but they would reject a new field. */
		if (is_conflict && answer.result == 0 && answer.ack_count < c.ack_cap)
			c.acks[answer.ack_count++] =
				(struct dtss_ack){ .kind = DTSS_REPORT_ENDED, .result = DTSS_E_STALE };
	}
	*ret_answer =
		(struct dtss_message){ .size = sizeof *ret_answer, .type = DTSS_MESSAGE_ANSWER, .u.answer = answer };
	*ret_seq = seq;
	return 0;
}
