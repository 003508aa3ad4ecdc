/* SPDX-License-Identifier: MIT */
#include "sim/sim.h"

/* The database server fails, and a replica that lacks the last batches takes its place. This happens at most once per run. */
#define PROMOTE_LAG_MAX 24 /* batches */
#define PROMOTE_DOWN_MS 10000
#define PROMOTE_ID_GAP UINT64_C(100000) /* A real store skips more, which only makes the run slower. */

void shared_promote(struct sim *s)
{
	struct sim_shared *sh = &s->shared;
	struct sim_disk *d = &s->disk;
	size_t lag = (size_t)sim_choose(s, sim_choose(s, 2) ? PROMOTE_LAG_MAX : 3);

	if (sh->promotion != SHARED_ORIGINAL || sh->log_count <= lag)
		return;
	sh->promotion = SHARED_PROMOTED;
	sh->lost_from = sh->log_count - lag;
	sh->lost_count = lag;
	sh->outages++;
	sh->down_ns = s->true_ns + sim_choose(s, PROMOTE_DOWN_MS) * SIM_MS;
	sim_say(s, SIM_PLACE_STORE, "a replica is promoted, without the last %u batches", (unsigned)lag);
	SOMETIMES(s, lag ? SIM_PROBE_PROMOTED_LAGGING : SIM_PROBE_PROMOTED_CURRENT);
	d->inner->ops->close(d->inner);
	disk_inner_open(s, 1);
	shared_claim_inner(s);
	for (size_t i = 0; i < sh->lost_from; i++)
		DTSS_ASSERT(shared_store_records(s, sh->log[i].batch) == 0);
	judge_fork_begin(s);
	client_fork_begin(s);
	if (lag)
		d->epoch = sh->head_epoch;
	for (size_t i = 0; i < sh->member_count; i++)
		if (sh->members[i].member.seq > sh->head_seq) {
			sh->members[i].member.epoch = sh->head_epoch;
			sh->members[i].member.seq = sh->head_seq;
		}
}

static void promote_read_meta(struct sim *s)
{
	const struct dtss_batch *head = s->shared.log[s->shared.lost_from - 1].batch;

	for (size_t i = 0; i < head->record_count; i++) {
		struct dtss_record_body *body;

		if (head->records[i].kind != DTSS_RECORD_META)
			continue;
		DTSS_ASSERT(dtss_record_decode(head->records[i].data, head->records[i].len, &s->arena.mem, &body) == 0);
		s->shared.fork.fork_fence = body->u.meta.fence;
		s->shared.task_floor = body->u.meta.next_task + PROMOTE_ID_GAP;
		dtss_record_free(body, &s->arena.mem);
	}
}

void shared_fork(struct sim *s)
{
	uint64_t floor = (uint64_t)clock_now(s, SIM_PLACE_STORE).wall_ns / 1000;
	struct sim_shared *sh = &s->shared;

	promote_read_meta(s);
	sh->promotion = SHARED_FORKED;
	sh->fence_floor = floor;
	sh->fork.fork_seq = sh->head_seq;
	sh->fork.fork_epoch = s->disk.epoch = floor;
	for (size_t i = 0; i < sh->member_count; i++)
		shared_witness(s, sh->members[i].member.epoch, sh->members[i].member.seq);
}

void shared_witness(struct sim *s, uint64_t epoch, uint64_t seq)
{
	struct dtss_cluster *fork = &s->shared.fork;

	if (epoch >= fork->fork_epoch || seq <= fork->fork_seq + fork->lost)
		return;
	if (fork->lost == 0) {
		sim_say(s, SIM_PLACE_STORE, "the loss is proven; the identity changes");
		SOMETIMES(s, SIM_PROBE_LOSS_PROVEN);
		s->disk.identity[0]++;
	}
	if (s->shared.lost_count == 0)
		sim_violate(s, "S38", "a loss was reported although the replica had every batch", epoch, seq);
	fork->lost = seq - fork->fork_seq;
}
