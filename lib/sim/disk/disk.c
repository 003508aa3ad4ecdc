/* SPDX-License-Identifier: MIT */
#include <limits.h>
#include <string.h>
#include "codec/scan.h"
#include "node/kernel/node.h"
#include "sim/sim.h"
#include "store/contract.h"

/*
 * The store that all schedulers share, through a handle each. What is asked waits in the order of its submission: first
 * until it reaches the store, which carries it out, then until the answer is back.
 *
 *   submit ──► op ── due ──► carried out (disk_write.c) ── done ──► poll
 *                └─ its process dies: it is lost, or still reaches the store (orphan)
 *
 * A link to the store is a connection: when it is cut one way, nothing gets through either way.
 */
#define DISK_STEP_NS 50000
#define DISK_STEPS 40
#define DISK_SLOW_MS 8000
#define DISK_HANG_MS 300000
#define DISK_PERCENT_BYTES UINT64_C(10000000) /* of a bound, so large that no task or key exceeds its share */

static uint64_t disk_cut_until(const struct sim *s, uint32_t scheduler)
{
	uint64_t to = s->net.cut_ns[SIM_PLACE_SCHEDULERS + scheduler][SIM_PLACE_STORE];
	uint64_t from = s->net.cut_ns[SIM_PLACE_STORE][SIM_PLACE_SCHEDULERS + scheduler];

	return to > from ? to : from;
}

/* A copy of all that it points to, but for a commit's batch. */
struct sim_disk_op *disk_op_new(struct sim *s, const struct dtss_store_op *op, uint32_t scheduler, uint64_t token)
{
	struct dtss_task_query query;
	int asked = query_import(&query, op) > 0;
	size_t more = asked ? query_size(&query) : scan_size(op);
	struct sim_disk_op *o;
	uint8_t *at;

	if (op->type == DTSS_STORE_LOG_APPEND)
		more = op->u.log.len;
	o = arena_alloc(&s->arena, sizeof *o + more);
	memset(o, 0, sizeof *o);
	o->block_len = sizeof *o + more;
	o->type = op->type;
	o->op = *op;
	o->scheduler = scheduler;
	o->token = token;
	if (op->type == DTSS_STORE_LEAD) {
		strncpy(o->holder, op->u.lead.holder, sizeof o->holder - 1);
		o->op.u.lead.holder = o->holder;
		o->ttl_ms = op->u.lead.ttl_ms;
	}
	at = (uint8_t *)(o + 1);
	if (asked) {
		const struct dtss_task_query *q = query_copy(at, &query);

		if (op->type == DTSS_STORE_LIST)
			o->op.u.list = (struct dtss_task_filter){ q->states, q->limit,      q->after,      q->queue,
								  q->name,   q->label_name, q->label_value };
		else
			o->op.u.find = q;
	}
	if (op->type == DTSS_STORE_SCAN)
		o->op.u.scan = scan_copy(at, op->u.scan);
	if (op->type == DTSS_STORE_LOG_APPEND && more) {
		memcpy(at, op->u.log.data, more);
		o->op.u.log.data = at;
	}
	return o;
}

struct sim_disk_op *disk_op_copy(struct sim *s, const struct sim_disk_op *o)
{
	struct sim_disk_op *copy = disk_op_new(s, &o->op, o->scheduler, o->token);

	copy->epoch = o->epoch;
	copy->len = o->len;
	copy->bytes = o->bytes ? memcpy(arena_alloc(&s->arena, o->len), o->bytes, o->len) : NULL;
	return copy;
}

void disk_op_free(struct sim *s, struct sim_disk_op *o)
{
	shared_rows_free(s, o->rows);
	if (o->bytes)
		arena_free(&s->arena, o->bytes, o->len);
	arena_free(&s->arena, o, o->block_len);
}

void disk_op_keep(struct sim *s, struct sim_disk_op *o, const struct dtss_batch *batch)
{
	o->len = dtss_batch_encode(batch, NULL, 0);
	o->bytes = arena_alloc(&s->arena, o->len);
	DTSS_ASSERT(dtss_batch_encode(batch, o->bytes, o->len) == o->len);
}

/* A bounded store's size, in percent, depends only on the time. Above 125, the node may remove tasks that are needed. */
static uint64_t disk_pressure(const struct sim *s)
{
	static const uint8_t phases[] = { 50, 110, 50, 125, 125, 50, 95, 100, 85, 50, 50 };
	const uint64_t phase_ns = (300 + s->sched_cfg.seed % 3000) * SIM_MS;

	return s->faults_on ? phases[s->true_ns / phase_ns % sizeof phases] : 0;
}

/* Clients must find their jobs, so pruning sees only the queue that retention covers. */
static int disk_read_prunable(struct sim *s, const struct sim_disk_op *o, struct dtss_store_done *ret_done)
{
	const struct dtss_node *node = s->schedulers[o->scheduler].node;
	const int may_prune = !o->op.u.find->queue && s->schedulers[o->scheduler].disk.percent > 80;
	struct dtss_task_query query = *o->op.u.find;
	struct dtss_store_op op = o->op;

	query.queue = query.queue ? query.queue : "default";
	op.u.find = &query;
	const int rc = disk_inner(s, &op, ret_done);

	if (node && node->parked.head)
		SOMETIMES(s, SIM_PROBE_SUBMIT_PARKED);
	for (size_t i = 0; rc == 0 && may_prune && i < ret_done->u.ended.count; i++)
		judge_run_prunable(s, ret_done->u.ended.tasks[i].id);
	return rc;
}

/* ---- the vtable ---- */

static int disk_op_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct sim_handle *h = (struct sim_handle *)store;

	memset(ret_info, 0, sizeof *ret_info);
	ret_info->size = sizeof *ret_info;
	memcpy(ret_info->identity, h->sim->disk.identity, DTSS_IDENTITY_LEN);
	ret_info->durability = DTSS_DURABILITY_D2;
	ret_info->lead_expires = 1;
	ret_info->reserved = h->sim->disk.features;
	if (draw_is_bounded(h->sim)) {
		h->percent = disk_pressure(h->sim);
		h->was_full |= h->percent >= 100;
		contract_info_bound(ret_info, h->percent * DISK_PERCENT_BYTES, 200 * DISK_PERCENT_BYTES);
	}
	return 0;
}

static int disk_op_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct sim_handle *h = (struct sim_handle *)store;
	struct dtss_store *inner = h->sim->disk.inner;
	int rc = h->failed ? DTSS_E_IO : inner->ops->load(inner, ret_data, ret_len);

	if (rc == 0)
		judge_loaded(h->sim, h->index);
	return rc;
}

/* A commit may find its end before it even starts. Returns when it reaches the store. */
uint64_t disk_commit_due(struct sim *s, struct sim_handle *h)
{
	struct sim_scheduler *sc = &s->schedulers[h->index];

	if (sim_fault(s, DTSS_SIM_FAULT_COMMIT_CRASH)) {
		sim_say(s, SIM_PLACE_SCHEDULERS + h->index, "dies at a commit");
		sc->crash_now = 1;
		return sim_choose(s, 2) ? s->true_ns : s->true_ns + 1 + sim_choose(s, DISK_SLOW_MS) * SIM_MS;
	}
	if (sim_fault(s, DTSS_SIM_FAULT_COMMIT_PAUSE)) {
		sc->held_ns = 1 + sim_choose(s, 3 * s->sched_cfg.lease_ms) * SIM_MS;
		return s->true_ns + sc->held_ns;
	}
	if (sim_fault(s, DTSS_SIM_FAULT_COMMIT_LATE))
		return s->true_ns + sim_choose(s, DISK_SLOW_MS) * SIM_MS;
	if (sim_fault(s, DTSS_SIM_FAULT_COMMIT_HANG))
		return s->true_ns + sim_choose(s, DISK_HANG_MS) * SIM_MS;
	return s->true_ns;
}

void disk_await(struct sim *s, uint32_t scheduler, uint64_t due_ns)
{
	struct sim_item *item;

	if (due_ns == DTSS_NEVER)
		return; /* cut for good */
	item = agenda_item(s, SIM_ITEM_DISK, SIM_PLACE_SCHEDULERS + scheduler, SIM_PLACE_STORE);
	item->serial = s->schedulers[scheduler].disk.life;
	agenda_add(s, item, due_ns);
}

static void disk_answered(struct sim *s, struct sim_handle *h, struct sim_disk_op *o)
{
	uint64_t took = (1 + sim_choose(s, DISK_STEPS)) * DISK_STEP_NS;

	if (o->type == DTSS_STORE_COMMIT && sim_fault(s, DTSS_SIM_FAULT_COMMIT_SLOW))
		took = sim_choose(s, DISK_SLOW_MS) * SIM_MS;
	o->carried_out = 1;
	o->done_ns = s->true_ns + took;
	if (o->done_ns < h->last_done_ns)
		o->done_ns = h->last_done_ns;
	h->last_done_ns = o->done_ns;
}

int disk_is_chained(const struct sim *s, const struct sim_disk_op *o)
{
	return s->disk.features & STORE_CHAINS_RESULTS && o->type == DTSS_STORE_LOG_APPEND &&
	       o->op.u.log.stream == DTSS_LOG_RESULT;
}

static int disk_op_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct sim_handle *h = (struct sim_handle *)store;
	struct sim *s = h->sim;
	struct sim_disk_op *o, *ahead = h->tail && !h->tail->carried_out ? h->tail : NULL;

	if (s->disk.lacks & 1U << op->type)
		return DTSS_E_INVALID;
	if (op->type == DTSS_STORE_SCAN && scan_check(&op->u.scan) < 0)
		return scan_check(&op->u.scan);
	if (s->schedulers[h->index].crash_now)
		return 0; /* the process is dead already */
	o = disk_op_new(s, op, h->index, token);
	o->due_ns = op->type == DTSS_STORE_COMMIT ? disk_commit_due(s, h) : s->true_ns;
	for (const struct sim_disk_op *at = h->head; at; at = at->next)
		o->lost |= disk_is_chained(s, at) && (at->result == DTSS_E_NOSPC || at->result == DTSS_E_IO);
	if (h->tail)
		h->tail->next = o;
	else
		h->head = o;
	h->tail = o;
	if (!ahead && o->due_ns == s->true_ns && disk_cut_until(s, h->index) <= s->true_ns) {
		disk_carry_out(s, o, op->type == DTSS_STORE_COMMIT ? op->u.commit : NULL);
		disk_answered(s, h, o);
		return 0;
	}
	if (ahead && o->due_ns < ahead->due_ns)
		o->due_ns = ahead->due_ns;
	if (op->type == DTSS_STORE_COMMIT)
		disk_op_keep(s, o, op->u.commit);
	disk_await(s, h->index, o->due_ns);
	return 0;
}

void disk_due(struct sim *s, struct sim_item *item)
{
	uint32_t index = item->from - SIM_PLACE_SCHEDULERS;
	struct sim_handle *h = &s->schedulers[index].disk;
	struct sim_disk_op *o;
	uint64_t cut = disk_cut_until(s, index);

	if (!s->schedulers[index].node || h->life != item->serial)
		return;
	if (s->shared.on)
		shared_due(s, index);
	for (o = h->head; o && (o->carried_out || o->due_ns <= s->true_ns); o = o->next) {
		if (o->carried_out)
			continue;
		if (cut > s->true_ns) {
			o->due_ns = cut;
			disk_await(s, index, cut);
			break;
		}
		disk_carry_out(s, o, NULL);
		disk_answered(s, h, o);
	}
	scheduler_wake(s, index);
}

/* The faults are over: what hangs reaches the store now, unless it is cut for good. */
void disk_heal(struct sim *s, uint32_t scheduler)
{
	struct sim_handle *h = &s->schedulers[scheduler].disk;
	struct sim_disk_op *o;

	if (s->shared.on)
		shared_heal(s, scheduler);
	for (o = h->head; o; o = o->next) {
		if (!o->carried_out)
			o->due_ns = s->true_ns;
		else if (o->done_ns > s->true_ns)
			o->done_ns = s->true_ns;
	}
	h->last_done_ns = s->true_ns;
	if (h->head)
		disk_await(s, scheduler, s->true_ns);
}

void disk_orphan(struct sim *s, struct sim_item *item)
{
	struct sim_disk_op *o = item->op;

	if (s->shared.on && item->serial == s->disk.power_cuts + s->shared.outages)
		shared_execute_late(s, o);
	else if (!s->shared.on && item->serial == s->disk.power_cuts)
		disk_carry_out_late(s, o);
	disk_op_free(s, o);
}

static int disk_read(struct sim *s, struct sim_handle *h, const struct sim_disk_op *o, struct dtss_store_done *ret_done)
{
	if (h->failed) {
		ret_done->result = DTSS_E_IO;
		return 1;
	}
	ret_done->result = o->type == DTSS_STORE_ENDED && draw_is_bounded(s) ? disk_read_prunable(s, o, ret_done) :
									       disk_inner(s, &o->op, ret_done);
	ret_done->token = o->token;
	return 1;
}

static int disk_op_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct sim_handle *h = (struct sim_handle *)store;
	struct sim *s = h->sim;
	struct sim_disk_op *o = h->head;
	int found = 1;

	if (!o || !o->carried_out || o->done_ns > s->true_ns || s->schedulers[h->index].crash_now)
		return 0;
	if (disk_cut_until(s, h->index) > s->true_ns) {
		o->done_ns = disk_cut_until(s, h->index);
		if (h->last_done_ns < o->done_ns)
			h->last_done_ns = o->done_ns;
		return 0;
	}
	h->head = o->next;
	if (!h->head)
		h->tail = NULL;
	memset(ret_done, 0, sizeof *ret_done);
	ret_done->size = sizeof *ret_done;
	ret_done->token = o->token;
	ret_done->type = o->type;
	ret_done->result = o->result;
	if (o->type == DTSS_STORE_LEAD)
		ret_done->u.epoch = o->epoch;
	else if (o->type == DTSS_STORE_LOG_APPEND)
		ret_done->u.log = o->op.u.log;
	else if (o->type > DTSS_STORE_COMMIT)
		found = disk_read(s, h, o, ret_done);
	disk_op_free(s, o);
	return found;
}

/* Not -1, because completions take time. The descriptor is not open, so a node does not wait for it in real time. */
int disk_op_fd(struct dtss_store *store)
{
	(void)store;
	return INT_MAX;
}

/* The process is gone. What has not reached the store is lost, or reaches it later. */
static void disk_op_close(struct dtss_store *store)
{
	struct sim_handle *h = (struct sim_handle *)store;
	struct sim *s = h->sim;
	struct sim_disk_op *o, *next;
	int lacks_result = 0;

	for (o = h->head; o; o = next) {
		next = o->next;
		lacks_result |= o->lost || (disk_is_chained(s, o) && (!o->carried_out || o->result < 0));
		if (lacks_result || o->carried_out || o->type != DTSS_STORE_COMMIT || o->due_ns == DTSS_NEVER ||
		    !sim_choose(s, 2)) {
			disk_op_free(s, o);
		} else {
			struct sim_item *item =
				agenda_item(s, SIM_ITEM_ORPHAN, SIM_PLACE_SCHEDULERS + h->index, SIM_PLACE_STORE);

			item->op = o;
			item->serial = s->disk.power_cuts;
			agenda_add(s, item, o->due_ns > s->true_ns ? o->due_ns : s->true_ns);
		}
	}
	h->head = NULL;
	h->tail = NULL;
	h->life++;
}

static const struct dtss_store_ops disk_ops = { sizeof disk_ops, "sim",        disk_op_info, disk_op_load,
						disk_op_submit,  disk_op_poll, disk_op_fd,   disk_op_close };

void disk_open(struct sim *s, uint32_t scheduler)
{
	struct sim_handle *h = &s->schedulers[scheduler].disk;

	DTSS_ASSERT(h->head == NULL);
	h->base.ops = &disk_ops;
	h->sim = s;
	h->index = scheduler;
	h->failed = 0;
	h->last_done_ns = 0;
	if (s->shared.on)
		shared_open(s, scheduler);
}

const struct sim_disk_op *disk_oldest(const struct sim *s, uint32_t scheduler)
{
	return s->shared.on ? s->shared.connections[scheduler].lanes[0] : s->schedulers[scheduler].disk.head;
}

uint64_t disk_next_ns(const struct sim *s, uint32_t scheduler)
{
	const struct sim_disk_op *o = s->schedulers[scheduler].disk.head;

	if (s->shared.on)
		return shared_next_ns(s, scheduler);
	return o && o->carried_out ? o->done_ns : DTSS_NEVER;
}

void disk_item_free(struct sim *s, struct sim_item *item)
{
	if (item->type == SIM_ITEM_ORPHAN)
		disk_op_free(s, item->op);
}
