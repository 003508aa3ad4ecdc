/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "base/hash.h"
#include "codec/record.h"
#include "codec/wire.h"
#include "core/driver.h"

/*
 * A claim lists the other cells that may have a key; see lookup.c. It is an engine value, named by hashes of the queue and of
 * the key. It is deleted when those cells have denied the key, and they are asked once in each key_ttl_ms.
 *
 *      | u64 when to ask | u64 its event | a bit for each cell | queue NUL | key NUL | owner NUL |
 */
#define CLAIM_NAME_CAP (sizeof RECORD_VALUE_CLAIM + 48)
#define CLAIM_SEQ 8
#define CLAIM_CELLS 16
#define CLAIM_NAMES (CLAIM_CELLS + DTSS_CELLS_MAX / 8)
#define CLAIM_CAP (CLAIM_NAMES + 2 * DTSS_NAME_LEN_MAX + DTSS_OWNER_LEN_MAX + 3)
#define CLAIM_SWEEP_MS 1000
#define CLAIM_SWEEP_VALUES 1024 /* in that time */
#define CLAIM_SWEEP_FACTOR 4    /* further values for each new claim, so that the sweep keeps up */

struct key_claim {
	char name[CLAIM_NAME_CAP];
	size_t len;
	uint8_t bytes[CLAIM_CAP];
};

static size_t claim_prefix(char name[CLAIM_NAME_CAP], const char *queue)
{
	return (size_t)snprintf(name, CLAIM_NAME_CAP, RECORD_VALUE_CLAIM "%016llx",
				(unsigned long long)place_hash(queue != NULL ? queue : "default"));
}

/* Reads the claim of a key, or makes one without cells. Returns 0 if a name is too long for a task. */
static int claim_load(const struct dtss_node *n, const struct dtss_task_spec *spec, const char *owner,
		      struct key_claim *c)
{
	char *const names = (char *)c->bytes + CLAIM_NAMES;
	const size_t at = claim_prefix(c->name, spec->queue);
	const size_t len = (size_t)snprintf(names, CLAIM_CAP - CLAIM_NAMES, "%s%c%s%c%s",
					    spec->queue != NULL ? spec->queue : "default", 0, spec->key, 0,
					    owner != NULL ? owner : "");
	const void *data;
	size_t stored;

	memset(c->bytes, 0, CLAIM_NAMES);
	c->len = CLAIM_NAMES + len + 1;
	if (c->len > CLAIM_CAP)
		return 0;
	(void)snprintf(c->name + at, sizeof c->name - at, "%016llx%016llx",
		       (unsigned long long)hash_bytes(0, 0, names, len),
		       (unsigned long long)hash_bytes(0, 1, names, len));
	if (value_get(n->sched, c->name, &data, &stored) == 0 && stored > CLAIM_NAMES)
		memcpy(c->bytes, data, CLAIM_NAMES);
	return 1;
}

static int claim_store(struct dtss_node *n, struct dtss_time now, struct key_claim *c)
{
	struct dtss_config config = n->sched_cfg;

	config_defaults(&config);
	(void)wire_add64(c->bytes, (uint64_t)now.wall_ns + config.key_ttl_ms * NS_PER_MS);
	(void)wire_add64(c->bytes + CLAIM_SEQ, node_engine_seq(n) + 1);
	n->dirty = 1;
	return n->quiet ? DTSS_E_NOSPC : node_engine_put(n, now, c->name, c->bytes, c->len);
}

/* Returns the first cell of the claim that is not below from, or PLACE_NOWHERE. */
static uint32_t claim_next(const struct key_claim *c, uint32_t from)
{
	while (from < DTSS_CELLS_MAX && !(c->bytes[CLAIM_CELLS + from / 8] >> from % 8 & 1))
		from++;
	return from;
}

uint64_t place_claim_get(const struct dtss_node *n, const struct dtss_task_spec *spec, const char *owner,
			 uint32_t asker, uint32_t *rival)
{
	struct key_claim c;

	if (spec->key == NULL || value_claims(n->sched) == 0 || !claim_load(n, spec, owner, &c) ||
	    wire_load64(c.bytes + CLAIM_SEQ) == 0)
		return 0;
	for (uint32_t cell = claim_next(&c, 0); rival != NULL && cell != PLACE_NOWHERE; cell = claim_next(&c, cell + 1))
		place_add_rival(rival, cell != asker ? cell : PLACE_NOWHERE);
	return wire_load64(c.bytes + CLAIM_SEQ);
}

int place_claims_queue(const struct dtss_node *n, const char *queue)
{
	char prefix[CLAIM_NAME_CAP];
	const size_t prefix_len = claim_prefix(prefix, queue);
	const void *data;
	size_t len;

	for (const char *name = NULL;
	     value_claims(n->sched) > 0 && value_after(n->sched, name, &name, &data, &len) == 0;)
		if (strncmp(name, prefix, prefix_len) == 0)
			return 1;
	return 0;
}

/* ---- expiry ---- */

/* A failure needs no handling, because the claim stays and is checked again. */
static void claim_checked(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
			  struct node_request *part)
{
	const uint32_t cell = part->cell.part->cell;
	struct key_claim *c = part->cell.route;
	const char *next;
	const void *data;
	size_t len;

	(void)whole;
	if (c == NULL || n->sched == NULL || n->cells == NULL || n->quiet)
		return;
	if (cell_set_has(&n->cells->members, cell) && !place_lookup_denies(&part->answer))
		return;
	if (value_get(n->sched, c->name, &data, &len) != 0 || memcmp(data, c->bytes, CLAIM_NAMES) != 0)
		return; /* The claim was removed or has changed meanwhile. */
	c->bytes[CLAIM_CELLS + cell / 8] &= (uint8_t) ~(1U << cell % 8);
	(void)wire_add64(c->bytes, 0); /* The next cell is due at once. */
	if (claim_next(c, 0) == PLACE_NOWHERE && strcmp(n->cells->swept, c->name) == 0)
		(void)snprintf(n->cells->swept, sizeof n->cells->swept, "%s",
			       value_after(n->sched, c->name, &next, &data, &len) == 0 ? next : "");
	n->dirty = 1;
	(void)node_engine_put(n, now, c->name, claim_next(c, 0) != PLACE_NOWHERE ? c->bytes : NULL, c->len);
}

static void claim_ask_if_due(struct dtss_node *n, struct dtss_time now, const void *data, size_t len)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .queue = (const char *)data + CLAIM_NAMES };
	const struct dtss_request request = { sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } };
	struct node_request *part;
	struct key_claim c;

	if (len <= CLAIM_NAMES || (int64_t)wire_load64(data) > now.wall_ns)
		return;
	spec.key = spec.queue + strlen(spec.queue) + 1;
	spec.owner = spec.key[strlen(spec.key) + 1] != '\0' ? spec.key + strlen(spec.key) + 1 : NULL;
	if (!claim_load(n, &spec, spec.owner, &c) || claim_store(n, now, &c) < 0)
		return;
	part = cell_ask(n, now, NULL, claim_next(&c, 0), &request, CELL_ASK_LOCAL | CELL_ASK_LOOKUP | CELL_ASK_SYSTEM,
			claim_checked);
	if (part != NULL)
		part->cell.route = keep_bytes(&part->keep, &c, sizeof c);
}

static void claim_sweep(struct dtss_node *n, struct dtss_time now, size_t count)
{
	char *const swept = n->cells->swept;
	const char *name;
	const void *data;
	size_t len;

	for (; count > 0; count--) {
		if (value_after(n->sched, swept[0] != '\0' ? swept : NULL, &name, &data, &len) != 0) {
			swept[0] = '\0';
			return;
		}
		memcpy(swept, name, strlen(name) + 1);
		if (strncmp(name, RECORD_VALUE_CLAIM, strlen(RECORD_VALUE_CLAIM)) == 0)
			claim_ask_if_due(n, now, data, len);
	}
}

/* It needs no timer, because the probes of the links wake the node every second. */
void cell_claims_round(struct dtss_node *n, struct dtss_time now)
{
	if (now.mono_ns < n->cells->sweep_ns || value_claims(n->sched) == 0)
		return;
	n->cells->sweep_ns = node_ns_after(now, CLAIM_SWEEP_MS);
	claim_sweep(n, now, CLAIM_SWEEP_VALUES);
}

int place_claim_put(struct dtss_node *n, struct dtss_time now, const struct dtss_task_spec *spec, uint32_t cell)
{
	struct key_claim c;

	claim_sweep(n, now, CLAIM_SWEEP_FACTOR);
	if (spec->key == NULL || cell >= DTSS_CELLS_MAX || !claim_load(n, spec, spec->owner, &c))
		return DTSS_E_INVALID;
	c.bytes[CLAIM_CELLS + cell / 8] |= (uint8_t)(1U << cell % 8);
	return claim_store(n, now, &c);
}
