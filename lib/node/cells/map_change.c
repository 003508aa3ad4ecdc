/* SPDX-License-Identifier: MIT */
#include "node/cells/map_change.h"

/* The steps that all changes of the map share. */

/* A change has parts from its first step to its response. */
static int change_is_running(const struct dtss_node *n)
{
	for (const struct cell_call *call = n->calls->wholes; call != NULL; call = call->next) {
		const struct map_change *c = call->whole->answer.type == DTSS_REQUEST_CELLS ? call->whole->cell.route :
											      NULL;

		if (c != NULL && call->whole->queue == NULL && call->whole != n->given)
			return 1;
	}
	return 0;
}

/* The original of the store may still be running. */
int map_refuses_restored(struct dtss_node *n, struct node_request *r)
{
	if (!cell_is_restored(n))
		return 0;
	map_refuse(n, r, DTSS_E_STATE,
		   "the store of cell 0 was restored, so the map and the tokens cannot be changed; "
		   "confirm the restore with dtss cell add --force and the URL of cell 0");
	return 1;
}

static struct map_change *change_keep(struct keep *k, const struct dtss_cell_request *request)
{
	struct map_change *c = keep_take(k, sizeof *c);

	if (c == NULL)
		return NULL;
	c->request = *request;
	c->request.url = keep_string(k, request->url);
	c->request.token = keep_string(k, request->token);
	c->request.own_url = keep_string(k, request->own_url);
	c->request.secret = keep_bytes(k, request->secret, request->secret != NULL ? DTSS_CELL_SECRET_LEN : 0);
	c->request.queue = keep_string(k, request->queue);
	c->request.cells = keep_bytes(k, request->cells, request->cell_count);
	c->request.copy = NULL;
	return k->failed ? NULL : c;
}

/* A recovery allows the removal of a cell that it awaits. For an ADD, the decision follows when the cell is known. */
static void change_start(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	const uint32_t cell = (uint32_t)request->cell;
	struct cell_map map;

	if (r->cell.call != NULL)
		cell_forget(n, r);
	if (request->op == DTSS_CELL_ADD)
		map_add(n, now, r);
	else if (!map_edit(n, r, &map))
		return;
	else if (map.recovery.base != 0 && (request->op == DTSS_CELL_PLACE || cell_set_has(&map.recovery.heard, cell)))
		node_answer(n, r, map_recovery_problem(r, &map), 0);
	else if (request->op == DTSS_CELL_REMOVE)
		map_remove_cell(n, now, r);
	else
		map_place_queue(n, now, r);
}

/* The first push has fetched the lost versions of the reachable cells. This one waits until the result is installed. */
static void change_fetched(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	map_push(n, now, r, change_start);
}

static void change_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_cell_request *request)
{
	struct map_change *c = change_keep(&r->keep, request);
	const int rc = c != NULL ? map_check_store(n, now) : DTSS_E_NOMEM;

	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	r->cell.route = c;
	if (cell_map(n) != NULL && (n->map->is_recovering || cell_map(n)->recovery.base != 0))
		map_push(n, now, r, change_fetched);
	else
		change_start(n, now, r);
}

void map_change_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_cell_request *request)
{
	struct dtss_cell_request same = *request;
	struct dtss_request onward = map_ask(&same);
	const struct cell_map *map = cell_map(n);

	onward.cell_flags = r->cell.flags & DTSS_CELLS_PARTIAL;
	if (cell_self(n) != 0 && (map == NULL || cell_map_find(map, cell_self(n)) == NULL))
		map_refuse_outsider(n, r);
	else if (cell_self(n) != 0)
		cell_forward(n, now, r, 0, &onward, 0);
	else if (map == NULL && request->op != DTSS_CELL_ADD)
		map_refuse(n, r, DTSS_E_STATE, "this deployment has only cell 0; add another with dtss cell add");
	else if (change_is_running(n))
		map_refuse(n, r, DTSS_E_BUSY, "another change of the cell map is in progress; try again");
	else if (request->op == DTSS_CELL_ADD || !map_refuses_restored(n, r))
		change_run(n, now, r, request);
}

int map_edit(struct dtss_node *n, struct node_request *r, struct cell_map *ret_map)
{
	const int rc = cell_map_newest(n, &r->keep, ret_map);

	if (rc < 0)
		map_refuse(n, r, rc, "cannot read the cell map: %s", dtss_strerror(rc));
	return rc == 0;
}

int map_amend(struct dtss_node *n, struct keep *k, struct cell_map *ret_map)
{
	return node_refusal(n, DTSS_REQUEST_QUEUE_SET) == 0 && cell_self(n) == 0 && cell_map(n) != NULL &&
	       map_is_checked(n) && !cell_is_restored(n) && cell_map_newest(n, k, ret_map) == 0 &&
	       ret_map->version++ == cell_map(n)->version;
}

void map_commit(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct cell_map *map,
		const char *action, const char *object, cell_all_done *pushed)
{
	int rc = r->keep.failed ? DTSS_E_NOMEM : node_refusal(n, DTSS_REQUEST_QUEUE_SET);

	map->version++;
	map_settle(map);
	if (rc == 0)
		rc = cell_map_put(n, now, map);
	if (rc < 0) {
		map_refuse(n, r, rc, "cannot store the cell map: %s",
			   rc == DTSS_E_TOO_BIG ? "it would exceed 1 MiB; place fewer queues" : dtss_strerror(rc));
		return;
	}
	if (action != NULL && n->audit != NULL &&
	    dtss_node_audit_add(n, now, r->principal, r->actor, action, object) < 0)
		n->torn = 1; /* An action must not be stored without its entry. */
	map_push(n, now, r, pushed);
}

void map_finish(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	if (map_refuses_missing(n, r, "the change is stored"))
		return;
	map_report(n, now, r);
	node_answer(n, r, 0, 0);
}
