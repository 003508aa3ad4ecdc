/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

#define ONCE_RECEIPT_ENTRY 9 /* bytes for each task */

/*
 * S30: what a request did stands beside it in the same batch, and for key_ttl no second time. Of those that are about a job
 * or a file there are too few for any to be pushed out.
 */

/* An owner's key ends in a line feed and a hash, which the checker ignores because a run has at most one owner. */
static size_t once_key_len(const char *key)
{
	return strcspn(key, "\n");
}

static struct judge_once *once_find(struct sim_judge *j, const char *key)
{
	const size_t len = once_key_len(key);
	uint32_t i;

	for (i = 0; i < j->once_count; i++)
		if (strlen(j->onces[i].key) == len && memcmp(j->onces[i].key, key, len) == 0)
			return &j->onces[i];
	return NULL;
}

static struct judge_once *once_make(struct sim_judge *j, const char *key)
{
	struct judge_once *o;

	DTSS_ASSERT(once_key_len(key) < sizeof o->key);
	if (j->once_count == JUDGE_ONCES_MAX)
		return NULL;
	o = &j->onces[j->once_count++];
	memset(o, 0, sizeof *o);
	memcpy(o->key, key, once_key_len(key));
	return o;
}

/* Beyond doubt, at the end of the batch under way. */
static int once_lives(const struct sim_judge *j, const struct judge_once *o)
{
	return o && o->live && j->event_ns && o->expires_ns && j->event_ns + JUDGE_SLACK_NS < o->expires_ns;
}

void judge_once_record(struct sim *s, const struct dtss_once_record *r, uint32_t flags)
{
	struct sim_judge *j = &s->judge;
	int judged = r->key[0] == 'j' || judge_file_key(s, r->key, flags);
	struct judge_once *o = judged ? once_find(j, r->key) : NULL;
	uint64_t id;
	size_t i;

	for (i = 0; i < r->run_count; i++)
		for (id = r->runs[i].id; id > j->id_base && id < r->runs[i].id + r->runs[i].count; id++)
			judge_task(s, id)->once = 1;
	if (!judged)
		return;
	if (once_lives(j, o))
		sim_violate(s, "S30",
			    flags & DTSS_RECORD_DELETE ? "an idempotent request's record was dropped too early" :
							 "an idempotent request was executed twice",
			    strtoul(r->key + 1, NULL, 10), o->id);
	if (flags & DTSS_RECORD_DELETE) {
		SOMETIMES(s, SIM_PROBE_ONCE_FORGOTTEN);
		if (o)
			o->live = 0;
		return;
	}
	o = o ? o : once_make(j, r->key);
	if (!o)
		return;
	o->live = 1;
	o->id = r->runs[0].id;
	o->done_wall = r->done_ns;
	o->expires_ns = j->batch_ns ? j->batch_ns + j->cfg.key_ttl_ms * NS_PER_MS : 0;
}

/* A receipt has the key, a NUL, and an id and a flag for each task. Without tasks it only keeps its place in the table. */
void judge_receipt_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags)
{
	const char *key = strchr(r->name, ':') + 1;
	struct judge_once *o = once_find(&s->judge, key);
	const uint8_t *bytes = r->data;
	size_t head = strlen(key) + 1, at;

	if (o)
		sim_violate(s, "S30", "a receipt was replaced or forgotten", strtoul(key + 1, NULL, 10), o->id);
	if (o || flags & DTSS_RECORD_DELETE || r->len < head + ONCE_RECEIPT_ENTRY)
		return;
	for (at = head; at + ONCE_RECEIPT_ENTRY <= r->len; at += ONCE_RECEIPT_ENTRY)
		judge_task(s, wire_load64(bytes + at))->once = 1;
	o = once_make(&s->judge, key);
	if (o)
		o->id = wire_load64(bytes + head);
}

/* A receipt is stored before its answer is given, and never expires. */
static void once_receipt_replied(struct sim *s, const struct judge_once *o, uint64_t id)
{
	SOMETIMES(s, SIM_PROBE_RECEIPT);
	if (o ? o->id != id : s->judge.once_count < JUDGE_ONCES_MAX)
		sim_violate(s, "S30", "a response does not match a stored receipt", id, o ? o->id : 0);
}

void judge_once_lead(struct sim *s)
{
	struct sim_judge *j = &s->judge;
	uint32_t i;

	for (i = 0; i < j->once_count; i++)
		j->onces[i].expires_ns = judge_continued(s, j->onces[i].done_wall, j->cfg.key_ttl_ms * NS_PER_MS);
}

/* The batch is over. A task without a key was submitted, or is a retry, by one call of its job's client; or follows one. */
void judge_once_settle(struct sim *s)
{
	struct sim_judge *j = &s->judge;

	for (; j->once_seen < j->last_id; j->once_seen = judge_next(j, j->once_seen)) {
		const struct judge_task *t = judge_task(s, j->once_seen + 1);
		const struct sim_job *job = client_job(s, t->job);

		if (!t->key[0] && job && job->group && job->number % 2 == 1 && !t->once && !t->follows &&
		    !t->is_rerun && !t->marked && !(t->retry_of && judge_task(s, t->retry_of)->retry_free))
			sim_violate(s, "S30", "an idempotent request was executed but not recorded", j->once_seen + 1,
				    t->job);
	}
}

/* P4: with a slow clock, a former leader may respond from a record that has expired and been replaced since. */
static int once_is_outdated(const struct sim *s, const struct sim_call *call, const struct judge_once *o, uint64_t id)
{
	const uint64_t last_id = s->judge.deposed[call->scheduler].last_id;

	return s->wild && call->scheduler != s->judge.reign.scheduler && id && id <= last_id && o->id > last_id;
}

/* Each time it has the answer of the first, for as long as that is remembered. */
void judge_once_replied(struct sim *s, const struct sim_call *call, const struct dtss_answer *a)
{
	const struct sim_job *job = &s->clients[call->client].jobs[call->ask < ASK_DRAIN ? call->index : 0];
	const struct judge_once *o;
	struct client_once once;
	uint64_t id = 0;

	if (a->result == DTSS_E_REUSED)
		sim_violate(s, "S30", "an identical repeated request was reported as a conflict", call->ask,
			    call->serial);
	if (a->result != 0 || call->ask >= ASK_DRAIN || !client_once(s, call, job, &once))
		return;
	o = once_find(&s->judge, once.key);
	if (a->type == DTSS_REQUEST_SUBMIT)
		id = a->u.submit.ids[0].v;
	if (a->type == DTSS_REQUEST_RETRY)
		id = a->u.retry.v;
	if (once.once.part == SIM_RECEIPT)
		once_receipt_replied(s, o, id);
	if (once_lives(&s->judge, o) && o->id != id && !once_is_outdated(s, call, o, id))
		sim_violate(s, "S30", "the same request got two different responses", id, o->id);
	if (id && id <= s->judge.asked[call->scheduler][a->token % JUDGE_ASKED_MAX].last_id)
		SOMETIMES(s, SIM_PROBE_ONCE_KNOWN);
}
