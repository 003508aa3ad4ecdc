/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/indices.h"
#include "core/driver.h"
#include "node/trace/replay.h"

/* A submit of a trace, which may stand in several frames: their specifications are kept until all are there. */

static int replay_keep(struct dtss_replay *r, const void *data, size_t len)
{
	size_t cap = r->spec_cap != 0 ? r->spec_cap : 4096;
	uint8_t *specs;

	while (cap < r->spec_len + len)
		cap *= 2;
	if (cap > r->spec_cap) {
		specs = r->specs != NULL ? r->mem.realloc(r->mem.ctx, r->specs, r->spec_cap, cap) :
					   r->mem.alloc(r->mem.ctx, cap);
		if (specs == NULL)
			return DTSS_E_NOMEM;
		r->specs = specs;
		r->spec_cap = cap;
	}
	memcpy(r->specs + r->spec_len, data, len);
	r->spec_len += len;
	return 0;
}

int replay_spec(struct dtss_replay *r, struct wire_in *in, struct dtss_task_spec **ret_spec)
{
	const uint32_t word = wire_get32(in);
	size_t count = wire_in_range(in, word & ~TRACE_SPEC_DELAYED, 0, DTSS_AFTER_MAX), len, i;
	const uint8_t *outcomes = wire_get_bytes(in, count), *bytes;
	struct dtss_after *after;
	int rc;

	len = wire_get_count(in, DTSS_SPEC_BYTES_MAX, 1);
	bytes = wire_get_bytes(in, len);
	if (in->failed)
		return DTSS_E_CORRUPT;
	rc = dtss_spec_decode(bytes, len, &r->mem, ret_spec);
	if (rc < 0)
		return rc;
	after = (struct dtss_after *)(*ret_spec)->after; /* in our own decoded block */
	for (i = 0; i < (*ret_spec)->after_count && i < count; i++)
		after[i].outcome = outcomes[i];
	if (word & TRACE_SPEC_DELAYED) {
		(*ret_spec)->delay_ms =
			((uint64_t)(*ret_spec)->not_before_ns - (uint64_t)r->info.now.wall_ns) / 1000000;
		(*ret_spec)->not_before_ns = 0;
	}
	return 0;
}

void replay_drop_hashes(struct dtss_replay *r)
{
	if (r->hashes != NULL)
		r->mem.release(r->mem.ctx, r->hashes, r->hash_count * sizeof *r->hashes);
	r->hashes = NULL;
	r->hash_count = 0;
}

int replay_hashes(struct dtss_replay *r, struct wire_in *in)
{
	size_t count = (in->left - 4) / 8, i; /* behind them stands only which news there are */

	if (in->left < 12 || count > DTSS_SUBMIT_MANY_MAX || r->spec_count > 0)
		return DTSS_E_CORRUPT;
	replay_drop_hashes(r);
	r->hashes = r->mem.alloc(r->mem.ctx, count * sizeof *r->hashes);
	if (r->hashes == NULL)
		return DTSS_E_NOMEM;
	r->hash_count = count;
	for (i = 0; i < count; i++)
		r->hashes[i] = wire_get64(in);
	r->partial = replay_whole(in);
	return 0;
}

static int replay_submit_all(struct dtss_replay *r, struct dtss_task_spec *specs)
{
	dtss_task_id *ids = (dtss_task_id *)(void *)(specs + r->spec_count);

	if (r->hashes != NULL && r->hash_count != r->spec_count)
		return DTSS_E_CORRUPT;
	if (r->spec_count == 1 && r->hashes == NULL)
		return dtss_sched_submit(r->sched, r->info.now, specs, ids);
	return retry_submit(r->sched, r->info.now, specs, r->hashes, r->spec_count, ids, NULL);
}

/* The ids that they will get, which grow; an array has a block of them. */
static void replay_ids(const struct dtss_replay *r, const struct dtss_task_spec *specs, dtss_task_id *ids)
{
	uint64_t next = snapshot_next_task(r->sched);
	size_t i;

	for (i = 0; i < r->spec_count; i++) {
		ids[i].v = next;
		next += 1 + (specs[i].array != NULL ? indices_last(specs[i].array) + 1 : 0);
	}
}

static void replay_sibling(struct dtss_after *after, const dtss_task_id *ids, size_t count)
{
	size_t at = 0, end = count, mid;

	while (end - at > 1) {
		mid = at + (end - at) / 2;
		*(ids[mid].v <= after->task.v ? &at : &end) = mid;
	}
	if (ids[at].v == after->task.v)
		after->task.v = DTSS_TASK_SIBLING + at;
}

/* Who waited for others of the same submit names them by those ids, and now by their index again. Behind the specifications
 * there is room for the ids. */
static void replay_siblings(const struct dtss_replay *r, struct dtss_task_spec *specs)
{
	dtss_task_id *ids = (dtss_task_id *)(void *)(specs + r->spec_count);
	size_t i, n;

	replay_ids(r, specs, ids);
	for (i = 0; i < r->spec_count; i++) {
		struct dtss_after *after = (struct dtss_after *)specs[i].after; /* in our own decoded block */

		for (n = 0; n < specs[i].after_count; n++)
			if (after[n].task.v >= ids[0].v)
				replay_sibling(&after[n], ids, r->spec_count);
	}
}

/* One block: the specifications, the ids that they get, and the decoded blocks behind them. */
static int replay_submit_decoded(struct dtss_replay *r)
{
	size_t size = r->spec_count * (sizeof(struct dtss_task_spec) + sizeof(dtss_task_id) + sizeof(void *));
	struct wire_in in = wire_part(r->specs, r->spec_len);
	struct dtss_task_spec *specs = r->mem.alloc(r->mem.ctx, size), **decoded;
	size_t count = 0;
	int rc = 0;

	if (specs == NULL)
		return DTSS_E_NOMEM;
	decoded = (struct dtss_task_spec **)(void *)((dtss_task_id *)(void *)(specs + r->spec_count) + r->spec_count);
	while (rc == 0 && count < r->spec_count) {
		rc = replay_spec(r, &in, &decoded[count]);
		if (rc == 0) {
			specs[count] = *decoded[count];
			count++;
		}
	}
	if (rc == 0)
		replay_siblings(r, specs);
	if (rc == 0)
		rc = in.left == 0 ? replay_submit_all(r, specs) : DTSS_E_CORRUPT;
	while (count > 0)
		dtss_spec_free(decoded[--count], &r->mem);
	r->mem.release(r->mem.ctx, specs, size);
	return rc;
}

int replay_submit(struct dtss_replay *r, struct wire_in *in, uint32_t flags)
{
	uint32_t count = wire_get32(in);
	int rc;

	if (in->failed || count > DTSS_SUBMIT_MANY_MAX - r->spec_count || (count == 0 && r->spec_count == 0))
		return DTSS_E_CORRUPT;
	rc = replay_keep(r, in->p, in->left);
	(void)wire_take(in, in->left);
	r->spec_count += count;
	r->partial = rc == 0 && flags & TRACE_MORE;
	if (rc < 0 || r->partial)
		return rc;
	rc = replay_submit_decoded(r);
	replay_drop_hashes(r);
	r->spec_len = r->spec_count = 0;
	return rc;
}
