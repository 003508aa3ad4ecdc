/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/forward.h"
#include "node/cells/map_change.h"

/*
 * Cell 0 sends each version of the map and the tokens to every other cell, and repeats that until the cell has it. A request
 * that waits for the delivery only asks for the cell's version, because that question follows the copy on the same link.
 */
#define PUSH_AGAIN_MS 250

static int push_is_ours(const struct dtss_node *n)
{
	return n->sched != NULL && n->cells != NULL && cell_map(n) != NULL && cell_self(n) == 0;
}

int64_t map_accept(struct dtss_node *n, struct dtss_time now, struct keep *k, const void *bytes, size_t len,
		   uint64_t *ret_theirs)
{
	struct cell_map ours, theirs;
	int rc = map_check_store(n, now);

	if (rc < 0 || (rc = cell_map_newest(n, k, &ours)) < 0 || len == 0)
		return rc < 0 ? rc : (int64_t)ours.version;
	rc = cell_copy_decode(bytes, len, k, &theirs);
	if (rc < 0 || !cell_secret_is_related(&ours, &theirs))
		return rc < 0 ? rc : DTSS_E_NOT_OURS;
	*ret_theirs = map_is_ahead(&ours, &theirs, cell_self(n)) ? 0 : theirs.version;
	if (cell_self(n) == 0 && ours.recovery.base != 0) {
		if (theirs.lineage != ours.lineage && theirs.version > ours.recovery.base)
			rc = map_merge(n, now, k, &ours, &theirs, bytes, len);
		return rc < 0 ? rc : (int64_t)ours.version;
	}
	if (*ret_theirs <= ours.version)
		return (int64_t)ours.version;
	if (cell_map_removed(&theirs, cell_self(n)))
		memcpy(theirs.secrets, ours.secrets, sizeof ours.secrets);
	theirs.lineage = cell_self(n) == 0 ? ours.lineage : theirs.lineage;
	rc = n->quiet ? DTSS_E_NOSPC : cell_copy_store(n, now, bytes, len, &theirs);
	return rc < 0 ? rc : (int64_t)theirs.version;
}

int map_copy_for(struct dtss_node *n, struct keep *k, uint32_t cell, const void **ret_bytes, size_t *ret_len)
{
	struct cell_map map = *cell_map(n);

	if (cell_map_removed(&map, cell)) {
		cell_secret_hide(&map);
		return cell_copy_encode(n->sched, &map, k, ret_bytes, ret_len);
	}
	*ret_len = n->map->installed->len;
	*ret_bytes = keep_bytes(k, n->map->installed->bytes, *ret_len);
	return *ret_bytes != NULL ? 0 : DTSS_E_NOMEM;
}

void map_sync(struct dtss_node *n, struct dtss_time now, struct node_request *r,
	      const struct dtss_cell_request *request)
{
	struct dtss_cell_report *report = keep_take(&r->keep, sizeof *report);
	const int is_outsider = r->sender.origin != NULL && cell_map(n) != NULL &&
				(cell_map_removed(cell_map(n), r->sender.origin->cell) ||
				 cell_map_rejects(cell_map(n), r->sender.origin->cell, r->sender.origin->identity));
	const int is_awaited = r->sender.origin != NULL && cell_map(n) != NULL &&
			       map_awaits(cell_map(n), r->sender.origin->cell);
	uint64_t theirs = is_outsider || is_awaited ? r->sender.origin->version : UINT64_MAX;
	const int64_t version = map_accept(n, now, &r->keep, request->copy, request->copy_len, &theirs);

	if (version < 0 || report == NULL) {
		node_answer(n, r, version < 0 ? (int)version : DTSS_E_NOMEM, 0);
		return;
	}
	*report =
		(struct dtss_cell_report){ .size = sizeof *report, .version = (uint64_t)version, .cell = cell_self(n) };
	if (is_awaited && request->copy_len > 0) /* After a failure, the next report leads to another copy. */
		(void)map_hear(n, now, &r->keep, r->sender.origin->cell, r->sender.origin->identity);
	if (r->sender.origin != NULL && !is_outsider && request->url != NULL)
		map_learn_urls(n, now, &r->keep, r->sender.origin->cell, request->url);
	if (cell_map(n) != NULL && cell_map(n)->version > theirs) /* The sender was restored or removed. */
		(void)map_copy_for(n, &r->keep, r->sender.origin != NULL ? r->sender.origin->cell : 0, &report->copy,
				   &report->copy_len);
	r->answer.u.cells = report;
	node_answer(n, r, 0, node_engine_seq(n));
}

static void push_done(struct dtss_node *n, struct dtss_time now, struct node_request *whole, struct node_request *part)
{
	const struct dtss_cell_report *report = part->answer.result == 0 ? part->answer.u.cells : NULL;
	const struct cell_entry *entry = push_is_ours(n) ? cell_map_find(cell_map(n), part->cell.part->cell) : NULL;
	uint64_t theirs;

	(void)whole;
	if (!push_is_ours(n))
		return;
	n->map->confirmed[part->cell.part->cell] = report != NULL ? report->version : 0;
	if (report != NULL && entry != NULL &&
	    (report->copy == NULL || map_accept(n, now, &part->keep, report->copy, report->copy_len, &theirs) > 0) &&
	    map_hear(n, now, &part->keep, entry->number, entry->identity) == 0)
		return;
	n->map->sent[part->cell.part->cell] = 0;
	if (n->map->push_ns == DTSS_NEVER)
		n->map->push_ns = node_ns_after(now, PUSH_AGAIN_MS);
}

static void pull_done(struct dtss_node *n, struct dtss_time now, struct node_request *whole, struct node_request *part)
{
	const struct dtss_cell_report *report = part->answer.result == 0 ? part->answer.u.cells : NULL;
	uint64_t theirs;

	(void)whole;
	if (!push_is_ours(n))
		return;
	n->map->sent[part->cell.part->cell] = 0;
	n->map->push_ns = node_ns_after(now, PUSH_AGAIN_MS);
	if (report != NULL && report->copy != NULL && report->version != n->map->confirmed[part->cell.part->cell] &&
	    map_accept(n, now, &part->keep, report->copy, report->copy_len, &theirs) > 0)
		n->map->confirmed[part->cell.part->cell] = report->version;
}

/* Returns 1 if it has sent a request. A restored cell 0 only fetches newer versions, because its original may be running. */
static int push_to(struct dtss_node *n, struct dtss_time now, uint32_t cell)
{
	const struct cell_copy *copy = n->map->installed;
	const int pulls = cell_is_restored(n);
	const struct dtss_request sync = map_ask(&(struct dtss_cell_request){
		.op = DTSS_CELL_SYNC, .copy = pulls ? NULL : copy->bytes, .copy_len = pulls ? 0 : copy->len });

	if (n->map->sent[cell] >= copy->map.version || map_is_forked(n, &copy->map) ||
	    cell_ask(n, now, NULL, cell, &sync, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, pulls ? pull_done : push_done) ==
		    NULL)
		return 0;
	n->map->sent[cell] = copy->map.version;
	return 1;
}

int cell_push_round(struct dtss_node *n, struct dtss_time now)
{
	const struct cell_map *map = cell_map(n);
	int sent = 0;

	if (!push_is_ours(n) || now.mono_ns < n->map->push_ns)
		return 0;
	n->map->push_ns = DTSS_NEVER;
	for (size_t i = 1; i < map->cell_count; i++) {
		if (cell_peer_problem(n, map->cells[i].number) == NULL)
			sent |= push_to(n, now, map->cells[i].number);
		if (n->map->sent[map->cells[i].number] < map->version)
			n->map->push_ns = node_ns_after(now, PUSH_AGAIN_MS);
	}
	return sent;
}

uint64_t cell_map_next_ns(const struct dtss_node *n)
{
	return push_is_ours(n) ? n->map->push_ns : DTSS_NEVER;
}

/* ---- requests that wait for the delivery ---- */

static void push_confirmed(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct map_change *c = r->cell.route;

	c->missing = (struct cell_set){ { 0 } };
	CELL_PARTS_EACH (part, r)
		if (part->answer.type == DTSS_REQUEST_CELLS && part->cell.part->cell != 0 &&
		    (part->answer.result != 0 || part->answer.u.cells->version < c->version))
			cell_set_add(&c->missing, part->cell.part->cell);
	c->pushed(n, now, r);
}

/* The only part so far has waited for the commit. */
static void push_durable(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_request version = map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_SYNC });
	struct map_change *c = r->cell.route;
	const struct node_request *own = r->cell.call->last;

	if (own->answer.result != 0 || cell_map(n) == NULL) {
		map_refuse(n, r, own->answer.result != 0 ? own->answer.result : DTSS_E_NOMEM,
			   "cell 0 cannot confirm that the change is stored; repeat it");
		return;
	}
	c->version = own->answer.u.cells->version;
	CELL_SET_EACH (cell, &n->cells->members)
		if (cell != 0)
			(void)push_to(n, now, cell);
	cell_fan_out(n, now, r, &n->cells->members, &version, CELL_ASK_SYSTEM, push_confirmed);
}

void map_push(struct dtss_node *n, struct dtss_time now, struct node_request *r, cell_all_done *pushed)
{
	const struct dtss_request version = map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_SYNC });
	struct map_change *c = r->cell.route;

	c->pushed = pushed;
	if (c->result == NULL && r->cell.call != NULL)
		cell_forget(n, r);
	cell_fan_out(n, now, r, &(struct cell_set){ { 1 } }, &version, CELL_ASK_SYSTEM, push_durable);
}

int map_refuses_missing(struct dtss_node *n, struct node_request *r, const char *done)
{
	const struct map_change *c = r->cell.route;

	if (cell_set_next(&c->missing, 0) >= DTSS_CELLS_MAX)
		return 0;
	cell_result_missing(r, &c->missing);
	if (done == NULL || (r->cell.flags & DTSS_CELLS_PARTIAL))
		return 0;
	map_refuse(n, r, DTSS_E_UNKNOWN,
		   "%s, but not yet in %s; cell 0 delivers the change when the connection is back", done,
		   map_set_text(r, &c->missing));
	return 1;
}

/* ---- tokens ---- */

/* A new token is shown only once, so its response succeeds even if a cell is missing. */
static void token_pushed(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;
	const char *done = NULL;

	(void)now;
	if (c->revokes)
		done = c->result->answer.result == 0 ? "the token is revoked" : "the name is unknown in cell 0";
	if (map_refuses_missing(n, r, done))
		return;
	r->answer.u = c->result->answer.u;
	r->answer.problem = c->result->answer.problem;
	r->reason = c->result->reason;
	node_answer(n, r, c->result->answer.result, 0);
}

/* A revoked worker token leaves no trace, so the repetition of its revocation must wait for the cells too. */
static void token_changed(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part)
{
	struct map_change *c = r->cell.route;

	c->result = part;
	if (part->answer.result == 0 || (part->answer.result == DTSS_E_NOT_FOUND && c->revokes))
		map_push(n, now, r, token_pushed);
	else
		cell_respond(n, r, part);
}

static void token_start(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;

	if (r->cell.call != NULL)
		cell_forget(n, r);
	if (cell_ask(n, now, r, 0, c->waiting, CELL_ASK_LOCAL, token_changed) == NULL)
		node_answer(n, r, DTSS_E_NOMEM, 0);
}

/* During a recovery, a push first fetches the lost versions of the reachable cells. */
int cell_route_token(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	struct dtss_token_request tokens;
	struct dtss_request *kept;
	struct map_change *c;

	if (request->u.tokens == NULL || size_import(&tokens, sizeof tokens, request->u.tokens) != 0 ||
	    tokens.op == DTSS_TOKEN_LIST)
		return 0;
	if (cell_self(n) != 0) {
		cell_forward(n, now, r, 0, request, 0);
		return 1;
	}
	if (map_refuses_restored(n, r))
		return 1;
	r->cell.route = c = keep_take(&r->keep, sizeof *c);
	if (c == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	c->revokes = tokens.op == DTSS_TOKEN_REVOKE;
	c->waiting = request;
	if (map_check_store(n, now) < 0 || !n->map->is_recovering) {
		token_start(n, now, r);
	} else if ((kept = node_keep_request(n, r, request)) != NULL) {
		kept->once = r->once;
		c->waiting = kept;
		map_push(n, now, r, token_start);
	}
	return 1;
}
