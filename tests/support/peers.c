/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/peers.h"

#define PEERS_STEPS_MAX 10000 /* at one instant */
#define PEERS_TICK_MS 10

struct dtss_time peers_now(const struct peers *p)
{
	struct dtss_time now = { (p->server.ms + 1000) * 1000000, (int64_t)(p->server.ms + 1700000000000) * 1000000 };

	return now;
}

void peers_init(struct peers *p)
{
	memset(p, 0, sizeof *p);
	common_server_open(&p->server);
}

void peers_close(struct peer *peer)
{
	dtss_node_close(peer->node);
	peer->node = NULL;
	ck_assert_uint_eq(peer->mem.blocks, 0);
}

void peers_fini(struct peers *p)
{
	for (int i = 0; i < PEERS_MAX; i++)
		peers_close(&p->at[i]);
	common_server_close(&p->server);
}

struct peer *peers_open(struct peers *p, int i)
{
	static const char *const urls[PEERS_MAX] = { "http://a", "http://b", "http://c" };
	struct dtss_node_config cfg = { .size = sizeof cfg, .lead_ms = p->lead_ms, .advertise = urls[i] };
	struct peer *peer = &p->at[i];

	memset(peer, 0, sizeof *peer);
	fail_mem_init(&peer->mem, 0);
	peer->store = common_store_open(&p->server);
	peer->store->shared = !p->local;
	peer->mirror = mirror_trace_open();
	cfg.sched = p->sched;
	cfg.advertise = p->advertise != NULL ? p->advertise : cfg.advertise;
	cfg.store = &peer->store->base;
	cfg.trace = &peer->mirror->base;
	cfg.mem = &peer->mem.mem;
	ck_assert_int_eq(dtss_node_open(&peer->node, &cfg, peers_now(p)), 0);
	return peer;
}

struct peer *peers_start(struct peers *p, int i)
{
	struct peer *peer = peers_open(p, i);

	peers_pass(p, 0);
	return peer;
}

/* A node is stepped only when it has asked for it, or when a completion is ready. */
static void peer_settle(struct peers *p, struct peer *peer)
{
	const struct common_store *s = peer->store;
	int steps = 0;

	while (dtss_node_next_ns(peer->node) <= peers_now(p).mono_ns ||
	       (!s->shut && s->head != s->tail && s->ops[s->head % COMMON_OPS_MAX].op.type != s->hold)) {
		struct dtss_time now = peers_now(p);

		now.wall_ns += peer->ahead_s * 1000000000;
		ck_assert_msg(steps++ < PEERS_STEPS_MAX, "the node never comes to rest");
		(void)dtss_node_step(peer->node, now);
		mirror_same(peer->mirror, peer->node);
	}
}

void peers_pass(struct peers *p, uint64_t ms)
{
	uint64_t end = p->server.ms + ms;

	for (;;) {
		for (int i = 0; i < PEERS_MAX; i++)
			if (p->at[i].node != NULL && !p->at[i].frozen)
				peer_settle(p, &p->at[i]);
		if (p->server.ms == end)
			return;
		p->server.ms += end - p->server.ms < PEERS_TICK_MS ? end - p->server.ms : PEERS_TICK_MS;
	}
}

uint64_t peers_until_leading(struct peers *p, const struct peer *peer, uint64_t limit_ms)
{
	uint64_t start = p->server.ms;

	while (peer_info(peer).state != DTSS_NODE_LEADING) {
		ck_assert_msg(p->server.ms - start < limit_ms, "the node does not lead in time");
		peers_pass(p, PEERS_TICK_MS);
	}
	return p->server.ms - start;
}

struct dtss_node_info peer_info(const struct peer *peer)
{
	struct dtss_node_info info;

	dtss_node_info(peer->node, &info);
	return info;
}

int peer_submit(struct peers *p, struct peer *peer, const char *key, dtss_task_id *ret_id)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .key = key };
	dtss_task_id id;

	return dtss_node_submit(peer->node, peers_now(p), &spec, ret_id != NULL ? ret_id : &id);
}

void peer_fill(struct peers *p, struct peer *peer, int from, int to)
{
	char key[16];

	for (int i = from; i < to; i++) {
		(void)snprintf(key, sizeof key, "%d", i);
		ck_assert_int_eq(peer_submit(p, peer, key, NULL), 0);
	}
}
