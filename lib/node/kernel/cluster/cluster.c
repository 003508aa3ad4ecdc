/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "base/hash.h"
#include "core/driver.h"
#include "node/kernel/node.h"

#define CLUSTER_SUFFIX_LEN 17 /* a hyphen and 16 hexadecimal digits */

/* A program that sets a seed wants a reproducible run, so it gets no randomness from the system. */
static uint64_t cluster_random(const struct dtss_node *n)
{
	uint64_t word = n->sched_cfg.seed;
	FILE *f;

	if (word != 0)
		return word;
	f = fopen("/dev/urandom", "rb");
	if (f != NULL) {
		setbuf(f, NULL);
		if (fread(&word, sizeof word, 1, f) != 1)
			word = 0;
		(void)fclose(f);
	}
	return word ^ (uint64_t)(uintptr_t)n;
}

/* A store gives an equal holder a new epoch at once, so two processes with one name would depose each other. */
static int cluster_name_holder(struct dtss_node *n, struct dtss_time now)
{
	size_t len = strlen(n->cfg.holder) + CLUSTER_SUFFIX_LEN;
	uint64_t word = hash_word(cluster_random(n)) ^ now.mono_ns;
	char *holder;

	if (len > DTSS_NAME_LEN_MAX)
		return DTSS_E_TOO_BIG;
	holder = keep_take(&n->keep, len + 1);
	if (holder == NULL)
		return DTSS_E_NOMEM;
	word = hash_bytes(word, (uint64_t)now.wall_ns, n->cfg.advertise, strlen(n->cfg.advertise));
	(void)snprintf(holder, len + 1, "%s-%016llx", n->cfg.holder, (unsigned long long)word);
	n->cfg.holder = holder;
	return 0;
}

int node_cluster_open(struct dtss_node *n, struct dtss_time now)
{
	struct node_cluster *c = n->mem.alloc(n->mem.ctx, sizeof *c);

	if (c == NULL)
		return DTSS_E_NOMEM;
	memset(c, 0, sizeof *c);
	keep_init(&c->keeps[0], &n->mem);
	keep_init(&c->keeps[1], &n->mem);
	c->behind_seq = 1; /* The first registration comes before any round, and its lag counts from here. */
	c->behind_ns = now.mono_ns;
	c->slice = CLUSTER_SLICE;
	n->cluster = c;
	return cluster_name_holder(n, now);
}

void node_cluster_close(struct dtss_node *n)
{
	struct node_cluster *c = n->cluster;

	if (c == NULL)
		return;
	node_standby_reset(n);
	dtss_sched_destroy(c->discarded);
	node_settings_drop(n, 0);
	keep_fini(&c->keeps[0]);
	keep_fini(&c->keeps[1]);
	n->mem.release(n->mem.ctx, c, sizeof *c);
	n->cluster = NULL;
}

void node_cluster_discard(struct dtss_node *n, struct dtss_sched *sched)
{
	struct node_cluster *c = n->cluster;
	void *block;

	DTSS_ASSERT(c == NULL || sched == NULL || c->discarded == NULL || c->discarded == sched);
	if (c == NULL)
		dtss_sched_destroy(sched);
	else if (sched != NULL)
		c->discarded = sched_destroy_slice(sched, c->slice) ? sched : NULL;
	/* At a large allocation, glibc merges all small blocks that were freed since the last one. That needs slicing too. */
	if (c != NULL && c->discarded != NULL && (block = n->mem.alloc(n->mem.ctx, NODE_FEED_BYTES)) != NULL)
		n->mem.release(n->mem.ctx, block, NODE_FEED_BYTES);
}

int node_cluster_round(struct dtss_node *n, struct dtss_time now)
{
	int more;

	if (n->cluster == NULL)
		return 0;
	node_cluster_discard(n, n->cluster->discarded);
	if (n->state == DTSS_NODE_FAILED)
		return n->cluster->discarded != NULL;
	more = node_member_round(n, now);
	return n->cluster->discarded != NULL || node_standby_round(n, now) || more;
}

int node_cluster_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	const struct node_cluster *c = n->cluster;

	if (c == NULL || done->token == 0)
		return 0;
	if (done->token == c->serial)
		node_member_done(n, now, done);
	else if (done->token == c->standby.serial)
		node_standby_done(n, now, done);
	else
		return 0;
	return 1;
}

uint64_t node_cluster_next_ns(const struct dtss_node *n)
{
	uint64_t member_ns, standby_ns;

	if (n->cluster == NULL || n->state == DTSS_NODE_FAILED)
		return DTSS_NEVER;
	member_ns = n->cluster->serial == 0 ? n->cluster->due_ns : DTSS_NEVER;
	standby_ns = node_standby_next_ns(n);
	return member_ns < standby_ns ? member_ns : standby_ns;
}
