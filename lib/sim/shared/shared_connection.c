/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/scan.h"
#include "sim/sim.h"

/*
 * A scheduler's handle on the shared store. Nothing waits for a broken connection for ever: the operation fails, and the next
 * one reconnects. A write that failed in this way was applied, is lost, or reaches the store later.
 */
#define CONNECTION_STEP_NS 50000
#define CONNECTION_STEPS 40
#define CONNECTION_SLOW_MS 8000
#define CONNECTION_TIMEOUT_MS 10000 /* An operation fails if it has no response by then. */
#define CONNECTION_RETRY_MS 1000    /* An attempt to reconnect fails within this time. */

static struct shared_connection *connection_of(const struct sim_handle *h)
{
	return &h->sim->shared.connections[h->index];
}

static int connection_writes(uint32_t type)
{
	return type <= DTSS_STORE_COMMIT || type == DTSS_STORE_LOG_APPEND;
}

/* Returns 1 if the write has not reached the store, and would change the result of the read. */
static int connection_must_precede(struct sim *s, const struct sim_disk_op *write, const struct dtss_store_op *read)
{
	const int reads_output = read->type == DTSS_STORE_LOG_READ;
	struct dtss_batch *batch;
	int touches = 0;

	if (!connection_writes(write->type) || write->carried_out)
		return 0;
	if (write->type == DTSS_STORE_LOG_APPEND)
		return reads_output && write->op.u.log.fence == read->u.log.fence;
	if (write->type != DTSS_STORE_COMMIT || dtss_batch_decode(write->bytes, write->len, &s->arena.mem, &batch) != 0)
		return 1;
	for (const struct dtss_record *r = batch->records; r < batch->records + batch->record_count; r++)
		touches |= reads_output ? (r->flags & DTSS_RECORD_DELETE) != 0 : r->id == read->u.get.id;
	dtss_batch_free(batch, &s->arena.mem);
	return touches;
}

static size_t connection_lane(const struct sim_handle *h, const struct dtss_store_op *op)
{
	int overtakes = op->flags & DTSS_STORE_MAY_OVERTAKE && sim_choose(h->sim, 4) != 0;

	for (const struct sim_disk_op *o = connection_of(h)->lanes[0]; o && overtakes; o = o->next)
		overtakes = !connection_must_precede(h->sim, o, op);
	if (overtakes)
		return 4;
	if (op->type == DTSS_STORE_LOAD || op->type == DTSS_STORE_FOLLOW)
		return 3;
	return op->type == DTSS_STORE_MEMBER ? 2 : op->type == DTSS_STORE_RENEW;
}

/* The write reaches the store at due_ns, although its sender no longer waits for it. */
static void connection_orphan(struct sim *s, const struct sim_disk_op *o, uint64_t due_ns)
{
	struct sim_item *item;

	if (!connection_writes(o->type) || due_ns == DTSS_NEVER)
		return;
	item = agenda_item(s, SIM_ITEM_ORPHAN, SIM_PLACE_SCHEDULERS + o->scheduler, SIM_PLACE_STORE);
	item->op = disk_op_copy(s, o);
	item->serial = s->disk.power_cuts + s->shared.outages;
	agenda_add(s, item, due_ns > s->true_ns ? due_ns : s->true_ns);
}

static void connection_lose(struct sim *s, struct sim_disk_op *o, uint64_t after_ms)
{
	o->result = connection_writes(o->type) ? DTSS_E_UNKNOWN : DTSS_E_AGAIN;
	o->lost = 1;
	o->done_ns = s->true_ns + CONNECTION_STEP_NS + after_ms * SIM_MS;
	s->shared.connections[o->scheduler].broken = 1;
	s->counts.commits_unknown += o->type == DTSS_STORE_COMMIT;
}

/* Only the operation that was in flight when the link was cut can still get through. */
static void connection_cut(struct sim *s, struct sim_disk_op *o, const struct dtss_batch *batch)
{
	uint64_t open_ns = s->net.cut_ns[SIM_PLACE_SCHEDULERS + o->scheduler][SIM_PLACE_STORE];
	int in_flight = !s->shared.connections[o->scheduler].broken;

	if (in_flight && s->shared.down_ns <= s->true_ns && open_ns <= s->true_ns)
		shared_execute(s, o, batch);
	else if (in_flight && s->shared.down_ns <= s->true_ns && sim_choose(s, 2))
		connection_orphan(s, o, open_ns);
	connection_lose(s, o,
			sim_choose(s, in_flight && !s->shared.gentle ? CONNECTION_TIMEOUT_MS : CONNECTION_RETRY_MS));
}

/* Appends are rare among the polls of standbys, so they get several chances. */
static int connection_resets(struct sim *s, const struct sim_disk_op *o)
{
	for (int left = o->type == DTSS_STORE_LOG_APPEND ? 8 : 1; left > 0; left--)
		if (sim_fault(s, DTSS_SIM_FAULT_STORE_RESET))
			return 1;
	return 0;
}

static void connection_reset(struct sim *s, struct sim_disk_op *o, const struct dtss_batch *batch)
{
	static const uint64_t late_ms[] = { 500, CONNECTION_SLOW_MS, 60000 };
	uint64_t when = sim_choose(s, 2 + sizeof late_ms / sizeof *late_ms);

	if (when == 1)
		shared_execute(s, o, batch);
	else if (when > 1)
		connection_orphan(s, o, s->true_ns + sim_choose(s, late_ms[when - 2]) * SIM_MS);
	connection_lose(s, o, 0);
}

static uint64_t connection_response_ns(struct sim *s, const struct sim_disk_op *o)
{
	if (sim_fault(s, o->type == DTSS_STORE_COMMIT ? DTSS_SIM_FAULT_COMMIT_SLOW : DTSS_SIM_FAULT_STORE_SLOW))
		return CONNECTION_STEP_NS + sim_choose(s, CONNECTION_SLOW_MS) * SIM_MS;
	/* Standbys poll all the time. Most of their empty responses come at once, which saves half of a run's steps. */
	if ((o->result == DTSS_E_AGAIN || o->result == DTSS_E_NOT_LEADER) && sim_choose(s, 16) < 15)
		return 0;
	return (1 + sim_choose(s, CONNECTION_STEPS)) * CONNECTION_STEP_NS + o->work_ns;
}

/* The operation is due at the store. */
static void connection_arrive(struct sim *s, struct sim_disk_op *o, const struct dtss_batch *batch)
{
	uint32_t place = SIM_PLACE_SCHEDULERS + o->scheduler;

	o->carried_out = 1;
	if (s->shared.down_ns > s->true_ns || net_is_cut(s, place, SIM_PLACE_STORE) ||
	    net_is_cut(s, SIM_PLACE_STORE, place)) {
		connection_cut(s, o, batch);
	} else if (o->late_ns) {
		connection_orphan(s, o, o->late_ns);
		connection_lose(s, o, 0);
	} else if (connection_resets(s, o)) {
		connection_reset(s, o, batch);
	} else {
		s->shared.connections[o->scheduler].broken = 0;
		shared_execute(s, o, batch);
		o->done_ns = s->true_ns + connection_response_ns(s, o);
	}
}

static void connection_schedule(struct sim *s, struct sim_handle *h, struct sim_disk_op *o)
{
	uint64_t timeout_ns = s->true_ns + s->schedulers[h->index].held_ns + CONNECTION_TIMEOUT_MS * SIM_MS;

	o->due_ns = s->true_ns;
	if (o->type == DTSS_STORE_COMMIT)
		o->due_ns = disk_commit_due(s, h);
	else if (sim_fault(s, DTSS_SIM_FAULT_STORE_SLOW))
		o->due_ns += sim_choose(s, CONNECTION_SLOW_MS) * SIM_MS;
	if (o->due_ns > timeout_ns && !s->schedulers[h->index].held_ns) {
		o->late_ns = o->due_ns;
		o->due_ns = timeout_ns;
	}
}

static int connection_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct sim_handle *h = (struct sim_handle *)store;
	struct sim *s = h->sim;
	struct sim_disk_op *o, *ahead = NULL, **link = &connection_of(h)->lanes[connection_lane(h, op)];

	if (op->type == DTSS_STORE_SCAN && scan_check(&op->u.scan) < 0)
		return scan_check(&op->u.scan);
	if (s->schedulers[h->index].crash_now)
		return 0;
	o = disk_op_new(s, op, h->index, token);
	o->epoch = connection_of(h)->epoch;
	if (op->type == DTSS_STORE_MEMBER)
		shared_member_keep(s, o, op->u.registration);
	if (op->type == DTSS_STORE_COMMIT)
		disk_op_keep(s, o, op->u.commit);
	connection_schedule(s, h, o);
	for (; *link; link = &(*link)->next)
		ahead = (*link)->carried_out ? NULL : *link;
	*link = o;
	if (ahead && o->due_ns < ahead->due_ns)
		o->due_ns = ahead->due_ns;
	if (!ahead && o->due_ns == s->true_ns)
		connection_arrive(s, o, op->type == DTSS_STORE_COMMIT ? op->u.commit : NULL);
	else
		disk_await(s, h->index, o->due_ns);
	return 0;
}

void shared_due(struct sim *s, uint32_t scheduler)
{
	for (size_t i = 0; i < SHARED_LANES; i++)
		for (struct sim_disk_op *o = s->shared.connections[scheduler].lanes[i]; o; o = o->next)
			if (!o->carried_out && o->due_ns <= s->true_ns)
				connection_arrive(s, o, NULL);
}

/* The faults are over, so slow operations complete now. */
void shared_heal(struct sim *s, uint32_t scheduler)
{
	for (size_t i = 0; i < SHARED_LANES; i++)
		for (struct sim_disk_op *o = s->shared.connections[scheduler].lanes[i]; o; o = o->next) {
			o->due_ns = s->true_ns;
			o->done_ns = o->done_ns < s->true_ns ? o->done_ns : s->true_ns;
		}
	disk_await(s, scheduler, s->true_ns);
}

/* Returns the lane whose response arrives first. */
static size_t connection_first(const struct shared_connection *c, uint64_t *ret_ns)
{
	size_t first = 0;

	*ret_ns = DTSS_NEVER;
	for (size_t i = 0; i < SHARED_LANES; i++)
		if (c->lanes[i] && c->lanes[i]->carried_out && c->lanes[i]->done_ns < *ret_ns) {
			*ret_ns = c->lanes[i]->done_ns;
			first = i;
		}
	return first;
}

uint64_t shared_next_ns(const struct sim *s, uint32_t scheduler)
{
	uint64_t next_ns;

	(void)connection_first(&s->shared.connections[scheduler], &next_ns);
	return next_ns;
}

static void connection_fill(struct sim *s, struct sim_disk_op *o, struct dtss_store_done *done)
{
	struct shared_connection *c = &s->shared.connections[o->scheduler];

	switch (o->type) {
	case DTSS_STORE_LEAD:
		done->u.epoch = c->epoch = o->epoch;
		judge_loaded(s, o->scheduler);
		break;
	case DTSS_STORE_COMMIT:
	case DTSS_STORE_FOLLOW:
		done->u.batch = o->type == DTSS_STORE_FOLLOW ? o->batch : NULL;
		judge_witnessed(s, o->scheduler, o->token, o->batch);
		break;
	case DTSS_STORE_LOAD:
		done->u.rows.records = (const void *)o->bytes;
		done->u.rows.count = o->len / sizeof *done->u.rows.records;
		done->u.rows.next = (uint64_t)o->more;
		if (!o->more)
			judge_loaded(s, o->scheduler);
		break;
	case DTSS_STORE_MEMBER:
		done->u.cluster = (const void *)o->bytes;
		break;
	case DTSS_STORE_RENEW:
	case DTSS_STORE_RESIGN:
	case DTSS_STORE_LOG_APPEND:
		break;
	default:
		done->result = disk_inner(s, &o->op, done);
	}
}

static int connection_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct sim_handle *h = (struct sim_handle *)store;
	struct shared_connection *c = connection_of(h);
	struct sim *s = h->sim;
	struct sim_disk_op *o;
	uint64_t done_ns;
	size_t lane = connection_first(c, &done_ns);

	if (done_ns > s->true_ns || s->schedulers[h->index].crash_now)
		return 0;
	if (c->given)
		disk_op_free(s, c->given);
	c->given = o = c->lanes[lane];
	c->lanes[lane] = o->next;
	memset(ret_done, 0, sizeof *ret_done);
	ret_done->result = o->result;
	if (!o->lost)
		memcpy(c->identity, o->identity, sizeof c->identity);
	if (o->result == 0)
		connection_fill(s, o, ret_done);
	if (o->type == DTSS_STORE_LOG_APPEND)
		ret_done->u.log = o->op.u.log;
	ret_done->size = sizeof *ret_done;
	ret_done->token = o->token;
	ret_done->type = o->type;
	return 1;
}

static int connection_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	static const char problem[] = "the connection is lost";
	const struct shared_connection *c = connection_of((struct sim_handle *)store);

	DTSS_ASSERT(ret_info->size == sizeof *ret_info);
	memcpy(ret_info->identity, c->identity, DTSS_IDENTITY_LEN);
	ret_info->durability = DTSS_DURABILITY_D1;
	ret_info->lead_expires = 1;
	ret_info->shared = 1;
	ret_info->reserved = ((struct sim_handle *)store)->sim->disk.features;
	ret_info->problem[0] = '\0';
	if (c->broken)
		memcpy(ret_info->problem, problem, sizeof problem);
	return 0;
}

/* This blocking call would hold up renewals for as long as the load takes. */
static int connection_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct sim_handle *h = (struct sim_handle *)store;

	*ret_data = NULL;
	*ret_len = 0;
	sim_violate(h->sim, "L3", "a scheduler loaded a shared store with a blocking call", h->index, 0);
	return DTSS_E_IO;
}

static void connection_close(struct dtss_store *store)
{
	struct sim_handle *h = (struct sim_handle *)store;
	struct shared_connection *c = connection_of(h);
	struct sim *s = h->sim;
	struct sim_disk_op *o;

	for (size_t i = 0; i < SHARED_LANES; i++)
		while ((o = c->lanes[i]) != NULL) {
			c->lanes[i] = o->next;
			if (!o->carried_out && sim_choose(s, 2))
				connection_orphan(s, o, o->due_ns);
			disk_op_free(s, o);
		}
	if (c->given)
		disk_op_free(s, c->given);
	shared_rows_free(s, c->snapshot);
	memset(c, 0, sizeof *c);
	h->life++;
}

void shared_open(struct sim *s, uint32_t scheduler)
{
	static const struct dtss_store_ops ops = {
		sizeof ops,        "sim",           connection_info, connection_load,
		connection_submit, connection_poll, disk_op_fd,      connection_close
	};

	s->schedulers[scheduler].disk.base.ops = &ops;
}
