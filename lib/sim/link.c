/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/server/guest.h"
#include "sim/sim.h"

/*
 * In a quarter of the runs what clients ask reaches the node as it does from programs that share its store: over a link, which
 * breaks now and then, in the middle of a request or of an answer.
 *
 *      calls ──► front ══ pieces of bytes ══ guest ──► node
 *
 * Not drawn, so that the choices of older runs keep their meaning.
 */
#define LINK_ROUNDS 16 /* of one turn */
#define LINK_BREAKS 23 /* after so many pieces, and up to LINK_MORE more; then after half as many again as had passed */
#define LINK_BLOCKS 31 /* more than most submits allocate */
#define LINK_MORE 40
#define LINK_PIECE 97 /* bytes that pass at a time, when there are faults */

static void link_hang_up(struct dtss_wire *wire)
{
	struct sim_link *l = (struct sim_link *)wire;

	dtss_guest_close(l->guest, clock_now(l->sim, SIM_PLACE_SCHEDULERS + l->scheduler), DTSS_GUEST_AWAY);
	l->guest = NULL;
}

static int link_dial(struct dtss_wire *wire, struct dtss_time now)
{
	struct sim_link *l = (struct sim_link *)wire;
	struct dtss_guest_config cfg;

	(void)now;
	memset(&cfg, 0, sizeof cfg);
	cfg.size = sizeof cfg;
	cfg.ctx = l;
	return dtss_guest_open(&l->guest, l->sim->schedulers[l->scheduler].node, &cfg);
}

/* How many of so many bytes pass; 0: it breaks. */
static size_t link_pass(struct sim_link *l, size_t len)
{
	struct sim *s = l->sim;

	if (!s->faults_on)
		return len;
	if (++l->pieces == l->breaks) {
		l->breaks += l->breaks / 2 + 1; /* else what is asked again would never all get through */
		SOMETIMES(s, SIM_PROBE_LINK_BREAKS);
		return 0;
	}
	return len < LINK_PIECE ? len : LINK_PIECE;
}

static int link_read(struct dtss_wire *wire, void *buf, size_t cap, size_t *ret_len)
{
	struct sim_link *l = (struct sim_link *)wire;
	const void *data = l->guest ? dtss_guest_data(l->guest, ret_len) : NULL;

	if (!data)
		return DTSS_E_CLOSED;
	if (*ret_len == 0)
		return 0;
	*ret_len = link_pass(l, *ret_len < cap ? *ret_len : cap);
	if (*ret_len == 0)
		return DTSS_E_CLOSED;
	memcpy(buf, data, *ret_len);
	dtss_guest_written(l->guest, *ret_len);
	return 0;
}

static int link_write(struct dtss_wire *wire, const void *data, size_t len, size_t *ret_len)
{
	struct sim_link *l = (struct sim_link *)wire;

	*ret_len = l->guest ? link_pass(l, len) : 0;
	if (*ret_len == 0)
		return DTSS_E_CLOSED;
	return dtss_guest_read(l->guest, clock_now(l->sim, SIM_PLACE_SCHEDULERS + l->scheduler), data, *ret_len);
}

static int link_fd(struct dtss_wire *wire)
{
	(void)wire;
	return -1;
}

static const struct dtss_wire_ops link_ops = { sizeof(struct dtss_wire_ops),
					       "sim",
					       link_dial,
					       link_read,
					       link_write,
					       link_hang_up,
					       link_fd,
					       NULL,
					       NULL,
					       link_hang_up,
					       NULL,
					       NULL,
					       NULL };

int link_used(const struct sim *s)
{
	return s->sched_cfg.seed % 4 == 3;
}

void link_open(struct sim *s, uint32_t scheduler)
{
	struct sim_link *l = &s->schedulers[scheduler].link;
	struct dtss_node_config cfg;
	int error;

	memset(l, 0, sizeof *l);
	if (!link_used(s))
		return;
	l->wire.ops = &link_ops;
	l->sim = s;
	l->scheduler = scheduler;
	l->breaks = LINK_BREAKS + s->sched_cfg.seed % LINK_MORE;
	memset(&cfg, 0, sizeof cfg);
	cfg.size = sizeof cfg;
	cfg.mem = &s->schedulers[scheduler].nomem.mem;
	cfg.wire = &l->wire;
	error = dtss_node_open(&l->front, &cfg, clock_now(s, SIM_PLACE_SCHEDULERS + scheduler));
	DTSS_ASSERT(error == 0);
}

void link_close(struct sim *s, uint32_t scheduler)
{
	struct sim_link *l = &s->schedulers[scheduler].link;

	dtss_node_close(l->front);
	l->front = NULL;
}

/* The judge compares these with how things stood when they were asked. */
static int link_is_about_now(uint32_t type)
{
	return type == DTSS_REQUEST_EXPLAIN || type == DTSS_REQUEST_STATS || type == DTSS_REQUEST_WORKERS ||
	       type == DTSS_REQUEST_HEARTBEAT;
}

/* A receipt is written after its tasks are made, so a lack of memory between the two is the fault that could part them. Tasks
 * that wait for others are spared, because they may reach the simulated disk, which counts on its memory. */
static int link_direct(struct sim *s, struct sim_scheduler *sc, struct dtss_time now, const struct dtss_request *r)
{
	int starves = s->faults_on && !s->shared.gentle && r->once && r->once->part == SIM_RECEIPT, error;
	size_t i;

	for (i = 0; starves && i < r->u.submit.count; i++)
		starves = r->u.submit.specs[i].after_count == 0;
	sc->nomem.forced = starves ? (uint32_t)(1 + (s->sched_cfg.seed + r->token) % LINK_BLOCKS) : 0;
	error = dtss_node_request(sc->node, now, r);
	if (starves && sc->nomem.forced == 0)
		SOMETIMES(s, SIM_PROBE_RECEIPT_NOMEM);
	sc->nomem.forced = 0;
	return error;
}

int link_request(struct sim *s, uint32_t scheduler, const struct dtss_request *r)
{
	struct sim_scheduler *sc = &s->schedulers[scheduler];
	struct dtss_time now = clock_now(s, SIM_PLACE_SCHEDULERS + scheduler);
	struct dtss_node_info info;

	if (!sc->link.front || link_is_about_now(r->type))
		return link_direct(s, sc, now, r);
	memset(&info, 0, sizeof info);
	info.size = sizeof info;
	dtss_node_info(sc->link.front, &info);
	return dtss_node_request(info.state == DTSS_NODE_LEADING ? sc->link.front : sc->node, now, r);
}

void link_turn(struct sim *s, uint32_t scheduler, struct dtss_time now)
{
	struct sim_link *l = &s->schedulers[scheduler].link;
	int i;

	for (i = 0; i < LINK_ROUNDS && l->front && (i == 0 || dtss_node_next_ns(l->front) <= now.mono_ns); i++)
		(void)dtss_node_step(l->front, now);
}

static uint64_t *link_awaited(struct sim_link *l, uint64_t task)
{
	return &l->awaited[task % (sizeof l->awaited / sizeof l->awaited[0])];
}

/* The front waits for the tasks that it reads. While its watch is idle, none of them may have finished durably. */
static void link_check_completions(struct sim_link *l, struct dtss_node *node)
{
	struct dtss_task_view view = { 0 };
	dtss_task_id id;

	while (dtss_node_completion(l->front, &id) == 1) {
		if (id.v == 0) {
			memset(l->awaited, 0, sizeof l->awaited);
		} else if (*link_awaited(l, id.v) == id.v) {
			*link_awaited(l, id.v) = 0;
			SOMETIMES(l->sim, SIM_PROBE_LINK_COMPLETION);
		}
	}
	if (!l->guest || !l->guest->idle_watches.head || !node->sched)
		return;
	for (size_t i = 0; i < sizeof l->awaited / sizeof l->awaited[0]; i++) {
		const int rc =
			l->awaited[i] ? dtss_sched_task_get(node->sched, (dtss_task_id){ l->awaited[i] }, &view) : 1;

		if ((rc == DTSS_E_NOT_FOUND || (rc == 0 && dtss_task_state_terminal(view.state))) &&
		    dtss_sched_seq(node->sched) <= node->stored)
			sim_violate(l->sim, "L5", "a waiting client was not told that its task had finished",
				    l->awaited[i], 0);
	}
}

struct dtss_node *link_answer(struct sim *s, uint32_t scheduler, struct dtss_answer *ret_answer)
{
	struct sim_scheduler *sc = &s->schedulers[scheduler];

	if (dtss_node_answer(sc->node, ret_answer) == 1)
		return sc->node;
	if (sc->link.front && dtss_node_answer(sc->link.front, ret_answer) == 1) {
		SOMETIMES(s, SIM_PROBE_LINK_ANSWERS);
		if (ret_answer->type == DTSS_REQUEST_GET && ret_answer->result == 0 &&
		    !dtss_task_state_terminal(ret_answer->u.task->state))
			*link_awaited(&sc->link, ret_answer->u.task->id.v) = ret_answer->u.task->id.v;
		return sc->link.front;
	}
	if (sc->link.front && s->sched_cfg.seed % 8 == 7)
		link_check_completions(&sc->link, sc->node);
	return NULL;
}
