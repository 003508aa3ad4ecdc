/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "base/hash.h"
#include "node/access/audit_log.h"
#include "node/cells/map_change.h"
#include "node/cells/peer.h"

/*
 * After a restore, or a failover of its database, the store of cell 0 may lack versions that other cells have. Cell 0 then
 * recovers until it has heard from every cell:
 *
 *      backup ──► lost versions ───────────────────┐
 *         └─────► recovery, with a list of its changes ──► the newest lost version, plus those changes
 *
 * A cell with a lost version keeps it, and sends it to cell 0. A recovery allows only the changes that can be repeated on any
 * version: revoking a token, and updating or removing the entry of a cell.
 */
#define RESTORE_EPOCH_SHIFT 20 /* A new leader adds 1 to the epoch. A fork sets it to the time in microseconds. */
#define RESTORE_UNKNOWN_TOKEN                                                                                          \
	"cell 0 has no token with that name, but its store was restored or has failed over; if an unreachable cell has the token, it is revoked when cell 0 reaches that cell"

uint64_t map_lineage(const struct dtss_node *n)
{
	return hash_bytes(0, n->epoch >> RESTORE_EPOCH_SHIFT, n->store_info.identity, DTSS_IDENTITY_LEN) | 1;
}

int map_is_forked(const struct dtss_node *n, const struct cell_map *map)
{
	return map->lineage != 0 && map->lineage != map_lineage(n);
}

int map_is_checked(const struct dtss_node *n)
{
	return n->map->checked_lineage == map_lineage(n);
}

int map_awaits(const struct cell_map *map, uint32_t cell)
{
	return map->recovery.base != 0 && cell != 0 && !cell_set_has(&map->recovery.heard, cell) &&
	       !cell_map_removed(map, cell);
}

int map_is_ahead(const struct cell_map *ours, const struct cell_map *theirs, uint32_t self)
{
	return map_awaits(theirs, self) && ours->lineage != theirs->lineage && ours->version > theirs->recovery.base;
}

static struct cell_set restore_awaited(const struct cell_map *map)
{
	struct cell_set cells = { { 0 } };

	for (size_t i = 0; i < map->cell_count; i++)
		if (map_awaits(map, map->cells[i].number))
			cell_set_add(&cells, map->cells[i].number);
	return cells;
}

void map_settle(struct cell_map *map)
{
	const struct cell_set awaited = restore_awaited(map);

	if (cell_set_next(&awaited, 0) >= DTSS_CELLS_MAX)
		memset(&map->recovery, 0, sizeof map->recovery);
}

static int restore_put(struct dtss_node *n, struct dtss_time now, struct cell_map *map)
{
	map->version++;
	map_settle(map);
	return n->quiet ? DTSS_E_NOSPC : cell_map_put(n, now, map);
}

/* The version jumps to the time, so that it passes the lost ones, including those of an earlier recovery. */
int map_check_store(struct dtss_node *n, struct dtss_time now)
{
	const uint64_t now_ms = (uint64_t)now.wall_ns / NS_PER_MS;
	struct cell_map map;
	struct keep k;
	int rc;

	if (n->map == NULL || cell_self(n) != 0 || map_is_checked(n))
		return 0;
	keep_init(&k, &n->mem);
	rc = cell_map_newest(n, &k, &map);
	if (rc == 0 && map_is_forked(n, &map)) {
		map.lineage = map_lineage(n);
		map.recovery.base = map.recovery.base != 0 ? map.recovery.base : map.version;
		map.recovery.heard = (struct cell_set){ { 0 } };
		map.version = map.version > now_ms ? map.version : now_ms;
		rc = restore_put(n, now, &map);
	}
	keep_fini(&k);
	n->map->checked_lineage = rc == 0 ? map_lineage(n) : 0;
	n->map->is_recovering = rc == 0 && map.recovery.base != 0;
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

int map_hear(struct dtss_node *n, struct dtss_time now, struct keep *k, uint32_t cell, const uint8_t *identity)
{
	struct cell_map map;
	int rc;

	if (cell_self(n) != 0 || !n->map->is_recovering)
		return 0;
	rc = cell_map_newest(n, k, &map);
	if (rc < 0 || !map_awaits(&map, cell) || cell_map_rejects(&map, cell, identity))
		return rc;
	cell_set_add(&map.recovery.heard, cell);
	return restore_put(n, now, &map);
}

/* ---- the changes of a recovery ---- */

/* Copies the first name of a list, and returns the rest. NULL: the list is empty. */
static const char *restore_next_name(const char *list, char ret_name[DTSS_OWNER_LEN_MAX + 1])
{
	const size_t len = list != NULL ? strcspn(list, " ") : 0;

	if (len == 0)
		return NULL;
	(void)snprintf(ret_name, DTSS_OWNER_LEN_MAX + 1, "%.*s", (int)len, list);
	return list + len + (list[len] == ' ');
}

static void restore_add_name(struct keep *k, struct cell_recovery *recovery, const char *name)
{
	const char *before = recovery->revoked != NULL ? recovery->revoked : "";
	const size_t cap = strlen(before) + strlen(name) + sizeof " ";
	char known[DTSS_OWNER_LEN_MAX + 1], *list;

	for (const char *at = before; (at = restore_next_name(at, known)) != NULL;)
		if (strcmp(known, name) == 0)
			return;
	list = keep_take(k, cap);
	if (list != NULL)
		(void)snprintf(list, cap, "%s%s ", before, name);
	recovery->revoked = list;
}

static int restore_repeat_edit(struct dtss_node *n, struct dtss_time now, struct keep *k, struct cell_map *map,
			       const struct cell_map *from, uint32_t cell)
{
	int rc = 0;

	if (cell_map_find(from, cell) != NULL && !cell_map_removed(map, cell)) {
		map_enter_cell(k, map, cell_map_find(from, cell));
	} else if (cell_map_removed(from, cell) && cell_map_find(map, cell) != NULL) {
		cell_secret_renew(map, from->secrets[CELL_SECRET_NEXT]);
		rc = map_pause_orphans(n, now, map, cell);
		map_remove_entry(map, cell);
	}
	return rc;
}

/* Their copy may be from the recovery after an earlier restore. Then both lists of changes count. */
int map_merge(struct dtss_node *n, struct dtss_time now, struct keep *k, const struct cell_map *ours,
	      const struct cell_map *theirs, const void *bytes, size_t len)
{
	const uint64_t base = theirs->recovery.base != 0 ? theirs->recovery.base : theirs->version;
	const int is_newer = base > ours->recovery.base;
	const struct cell_map *other = is_newer ? ours : theirs;
	struct cell_map map = is_newer ? *theirs : *ours;
	char name[DTSS_OWNER_LEN_MAX + 1];
	const char *revoked;
	int rc;

	map.version = ours->version > theirs->version ? ours->version : theirs->version;
	map.lineage = ours->lineage;
	map.recovery.base = is_newer ? base : ours->recovery.base;
	map.recovery.heard = ours->recovery.heard;
	CELL_SET_EACH (cell, &other->recovery.edited) {
		if ((is_newer || !cell_set_has(&map.recovery.edited, cell)) &&
		    (rc = restore_repeat_edit(n, now, k, &map, other, cell)) < 0)
			return rc;
		cell_set_add(&map.recovery.edited, cell);
	}
	for (const char *at = other->recovery.revoked; (at = restore_next_name(at, name)) != NULL;)
		restore_add_name(k, &map.recovery, name);
	if (k->failed || n->quiet)
		return k->failed ? DTSS_E_NOMEM : DTSS_E_NOSPC;
	revoked = map.recovery.revoked;
	map.version++;
	map_settle(&map);
	rc = is_newer ? cell_copy_store(n, now, bytes, len, &map) : cell_map_put(n, now, &map);
	while (rc == 0 && (revoked = restore_next_name(revoked, name)) != NULL)
		if ((rc = token_revoke_again(n, now, k, name)) < 0)
			n->torn = 1; /* Their tokens must not be stored without the revocations. */
	return rc;
}

int map_recovery_problem(struct node_request *r, const struct cell_map *map)
{
	const struct cell_set awaited = restore_awaited(map);
	char *text = keep_take(&r->keep, MAP_MESSAGE_CAP);

	if (text == NULL)
		return DTSS_E_NOMEM;
	(void)snprintf(text, MAP_MESSAGE_CAP,
		       "the store of cell 0 was restored or has failed over, and %.128s may have changes that it "
		       "lacks; until cell 0 has reached every cell, you can revoke tokens but not make this change; "
		       "see dtss cell ls, and remove a cell that is lost for good with dtss cell rm --force",
		       map_set_text(r, &awaited));
	r->answer.problem = (struct dtss_problem){ DTSS_CELL_FIELD, text, 0 };
	return DTSS_E_STATE;
}

/* The request fails, so it gets no ordinary entry, but the revocation is stored. */
static void restore_audit_unknown(struct dtss_node *n, const struct node_request *r, const char *name)
{
	struct dtss_audit_entry entry;

	if (r->audit == NULL)
		return;
	entry = *r->audit;
	entry.object = name;
	entry.detail = "pending: cell 0 does not know this name yet";
	if (audit_add(n, &entry) != 0)
		n->torn = 1; /* An action must not be stored without its entry. */
}

/* An unknown name is recorded too, because a lost version may have it. */
int cell_map_admit_token(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_token_request *request)
{
	const char *name = request->name;
	const struct dtss_token *token;
	struct cell_map map;
	int rc;

	if (cell_map(n) != NULL && cell_self(n) != 0) {
		node_answer_words(
			r, &(struct dtss_problem){ DTSS_CELL_FIELD,
						   "tokens can be changed only in cell 0; send the request there", 0 });
		return DTSS_E_STATE;
	}
	rc = map_check_store(n, now);
	if (rc < 0 || n->map == NULL || !n->map->is_recovering || (rc = cell_map_newest(n, &r->keep, &map)) < 0)
		return rc;
	if (request->op != DTSS_TOKEN_REVOKE)
		return map_recovery_problem(r, &map);
	if (name == NULL || name[0] == '\0' || strlen(name) > DTSS_OWNER_LEN_MAX || strchr(name, ' ') != NULL)
		return 0; /* No token can have that name. */
	restore_add_name(&r->keep, &map.recovery, name);
	rc = r->keep.failed ? DTSS_E_NOMEM : restore_put(n, now, &map);
	if (rc < 0 || token_get(n->sched, name, &r->keep, &token) != DTSS_E_NOT_FOUND)
		return rc;
	restore_audit_unknown(n, r, name);
	r->answer.problem = (struct dtss_problem){ DTSS_CELL_FIELD, RESTORE_UNKNOWN_TOKEN, 0 };
	return DTSS_E_STATE;
}
