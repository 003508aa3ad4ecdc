/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "core/driver.h"
#include "node/cells/map_change.h"

/*
 * Adds a cell, or updates the address or the store of one:
 *
 *      STATUS at each URL ──► JOIN over an admin's link ──► next version ──► push ──► key overrides ──► LIST in the new cell
 *
 * The new cell decides about the JOIN, and stores the map of that moment. That map has the secret, but not the new cell, so
 * the cell takes no work before the push.
 */
#define ADD_OVERRIDES_AT_ONCE 256

/* ---- in the new cell ---- */

static int join_has_work(const struct dtss_node *n, int counts_keys)
{
	const uint32_t *counts;
	const char *name;
	size_t cursor = 0;

	while ((counts = queue_next(n->sched, &cursor, &name)) != NULL) {
		if (counts_keys && queue_has_keys(n->sched, name))
			return 1;
		for (uint32_t state = 0; state < DTSS_TASK_STATES; state++)
			if (counts[state] > 0 && !dtss_task_state_terminal(state))
				return 1;
	}
	return n->ops->schedules.count > 0;
}

/* ours is NULL unless this cell is, or was, part of a deployment. Returns NULL, or the reason for a rejection. */
static const char *join_problem(const struct dtss_node *n, const struct cell_map *ours, const struct cell_map *theirs,
				uint32_t flags)
{
	const struct cell_entry *entry = cell_map_find(theirs, cell_self(n));
	const int returns = ours != NULL && cell_secret_is_related(ours, theirs);

	if (returns && n->map->is_copy && !(flags & DTSS_CELL_FORCE))
		return "its store was copied, restored or moved; if this store replaces the original, add --force";
	if (entry != NULL && memcmp(entry->identity, n->store_info.identity, DTSS_IDENTITY_LEN) == 0)
		return returns ? NULL : "it is the scheduler that received this command; give the URL of the new cell";
	if (entry != NULL && !returns)
		return "the deployment already has a cell with that number; start the new dtssd with another --cell and an "
		       "empty store";
	if (entry != NULL && !(flags & DTSS_CELL_FORCE))
		return "the deployment has another store for that cell; if this store was restored from a backup and "
		       "replaces the other, add --force";
	if (entry == NULL && returns && join_has_work(n, 0))
		return "it was removed with unfinished tasks or schedules, whose queues have moved; start the new dtssd "
		       "with another --cell and an empty store";
	if (ours != NULL)
		return returns ? NULL : "it belongs to another deployment; start the new dtssd with an empty store";
	if (cell_map_removed(theirs, cell_self(n)))
		return "a removed cell had that number, and task IDs must stay unique; start the new dtssd with another "
		       "--cell and an empty store";
	if (token_in_use(n->sched))
		return "it has stored tokens, which the tokens of cell 0 would replace; start it with an empty store and "
		       "--token-file";
	return join_has_work(n, 1) ?
		       "it has unfinished tasks, task keys or schedules of its own; start it with an empty store" :
		       NULL;
}

void map_join(struct dtss_node *n, struct dtss_time now, struct node_request *r,
	      const struct dtss_cell_request *request)
{
	const uint32_t self = cell_self(n);
	struct cell_map ours, theirs;
	const char *problem;
	int is_ahead;
	int rc = cell_map_newest(n, &r->keep, &ours);
	const int joined = rc == 0 && (cell_map_find(&ours, self) != NULL || cell_map_removed(&ours, self));

	if (rc == 0 || rc == DTSS_E_NOT_FOUND)
		rc = cell_map_decode(request->copy, request->copy_len, &r->keep, &theirs);
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	problem = join_problem(n, joined ? &ours : NULL, &theirs, request->flags);
	if (problem != NULL) {
		map_refuse(n, r, DTSS_E_CONFLICT, "it is cell %u, and %s", (unsigned)self, problem);
		return;
	}
	is_ahead = joined && map_is_ahead(&ours, &theirs, self);
	if (!joined)
		rc = cell_map_put(n, now, &theirs);
	if (rc == 0 && n->map->is_copy)
		rc = cell_site_accept(n, now);
	/* A cell that was removed or restored may have missed a new secret. */
	if (rc == 0 && joined && self != 0 && !is_ahead &&
	    memcmp(ours.secrets, theirs.secrets, sizeof ours.secrets) != 0) {
		memcpy(ours.secrets, theirs.secrets, sizeof ours.secrets);
		rc = cell_map_put(n, now, &ours);
	}
	if (rc < 0)
		node_answer(n, r, rc, 0);
	else
		map_respond_status(n, r, NULL, is_ahead);
}

/* ---- addresses ---- */

int map_urls_have(const char *list, const char *url, size_t len)
{
	for (const char *at = list; *at != '\0'; at += strcspn(at, ","), at += *at == ',')
		if (strcspn(at, ",") == len && memcmp(at, url, len) == 0)
			return 1;
	return 0;
}

/* Appends those of more that are new and have the scheme of the list. Returns 0 if one of them does not fit. */
static int urls_append(char list[DTSS_CELL_URL_MAX + 1], const char *more)
{
	size_t count = list[0] != '\0';

	for (const char *at = list; *at != '\0'; at++)
		count += *at == ',';
	for (const char *at = more; *at != '\0'; at += strcspn(at, ","), at += *at == ',') {
		const size_t len = strcspn(at, ","), used = strlen(list);

		if (map_urls_have(list, at, len) || (used > 0 && strncmp(list, at, sizeof "https" - 1) != 0))
			continue;
		if (count >= DTSS_MEMBERS_MAX || used + 1 + len > DTSS_CELL_URL_MAX)
			return 0;
		(void)snprintf(list + used, DTSS_CELL_URL_MAX + 1 - used, "%s%.*s", count++ > 0 ? "," : "", (int)len,
			       at);
	}
	return 1;
}

const char *map_member_urls(struct dtss_node *n, struct keep *k)
{
	struct dtss_cluster cluster = { .size = sizeof cluster };
	char list[DTSS_CELL_URL_MAX + 1] = "";
	const struct dtss_member *self;

	if (dtss_node_cluster(n, &cluster, &self) == 0)
		for (size_t i = 0; i < cluster.member_count; i++)
			(void)urls_append(list, cluster.members[i].url);
	return keep_string(k, list);
}

/* If the list is full, the URLs of former schedulers make room. The first one stays, because the operator has chosen it. */
const char *map_merge_urls(struct keep *k, const char *known, const char *members)
{
	char list[DTSS_CELL_URL_MAX + 1];

	memcpy(list, known, strlen(known) + 1);
	if (members != NULL && !urls_append(list, members)) {
		memcpy(list, known, strlen(known) + 1);
		list[strcspn(list, ",")] = '\0';
		(void)urls_append(list, members);
	}
	return keep_string(k, list);
}

/* ---- in cell 0 ---- */

/* The map to which the cell is added. While cell 0 is alone, its entry is made anew. Returns 0 after it has answered r. */
static int add_base(struct dtss_node *n, struct node_request *r, struct cell_map *ret_map)
{
	const struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	struct cell_entry *own = keep_take(&r->keep, sizeof *own);

	*ret_map = (struct cell_map){ .version = 1, .cell_count = 1, .lineage = map_lineage(n) };
	if (cell_map(n) != NULL && !map_edit(n, r, ret_map))
		return 0;
	if (ret_map->cell_count > 1)
		return 1;
	if (request->own_url == NULL || request->own_url[0] == '\0' || request->secret == NULL) {
		map_refuse(
			n, r, DTSS_E_INVALID,
			"cannot determine the URL at which the new cell can reach cell 0; specify it with --own-url");
		return 0;
	}
	if (cell_map(n) == NULL)
		cell_secret_renew(ret_map, request->secret);
	if (own != NULL) {
		own->url = map_merge_urls(&r->keep, request->own_url, map_member_urls(n, &r->keep));
		memcpy(own->identity, n->store_info.identity, sizeof own->identity);
	}
	ret_map->cells = own;
	if (r->keep.failed)
		map_refuse(n, r, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	return !r->keep.failed;
}

/* A cell that cell 0 reaches must be reachable for the new cell too. */
static void add_listed(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part)
{
	struct map_change *c = r->cell.route;

	if (part->answer.result != 0)
		cell_set_add(&c->missing, (uint32_t)c->request.cell);
	for (size_t i = 0; part->answer.result == 0 && i < part->answer.u.cells->cell_count; i++) {
		const struct dtss_cell_view *view = part->answer.u.cells->cells[i];

		if (view->state == DTSS_CELL_UP || cell_set_has(&c->missing, view->number))
			continue;
		map_refuse(
			n, r, DTSS_E_STATE,
			"cell %u was added, but it cannot reach cell %u at %.128s (%.200s); if that address is wrong, run dtss "
			"cell add with the right one",
			(unsigned)c->request.cell, (unsigned)view->number, view->url, view->problem);
		return;
	}
	map_finish(n, now, r);
}

static void add_copy_overrides(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_request list = map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_LIST });
	struct dtss_request set = { .size = sizeof set, .type = DTSS_REQUEST_LIMIT_SET };
	struct map_change *c = r->cell.route;
	const uint32_t cell = (uint32_t)c->request.cell, flags = CELL_ASK_LOCAL | CELL_ASK_SYSTEM;
	int asked = 1;

	CELL_PARTS_EACH (part, r)
		if (part->cell.part->cell == cell && part->answer.result != 0) {
			map_refuse(n, r, DTSS_E_STATE,
				   "cell %u was added, but its setup is incomplete (%.300s); repeat the command",
				   (unsigned)cell, map_problem_of(part));
			return;
		}
	cell_forget(n, r);
	if (c->override_count == 0)
		asked = cell_ask(n, now, r, cell, &list, flags, add_listed) != NULL;
	for (size_t i = 0; i < ADD_OVERRIDES_AT_ONCE && c->override_count > 0 && asked; i++, c->override_count--) {
		set.u.limit_settings = c->overrides++;
		asked = cell_ask(n, now, r, cell, &set, flags, NULL) != NULL;
		if (asked && i == 0)
			cell_when_all(r, add_copy_overrides);
	}
	if (!asked)
		map_refuse(n, r, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

static void add_pushed(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct map_change *c = r->cell.route;
	struct dtss_limit_settings one, *all;
	const void *at = NULL;
	size_t count = 0;

	while (c->request.cell != 0 && limit_override_next(n->sched, &at, &one))
		count++;
	c->overrides = all = keep_array(&r->keep, count, sizeof *all);
	at = NULL;
	for (size_t i = 0; all != NULL && i < count && limit_override_next(n->sched, &at, &all[i]); i++) {
		all[i].key = keep_string(&r->keep, all[i].key);
		all[i].owner = keep_string(&r->keep, all[i].owner);
	}
	c->override_count = count;
	if (r->keep.failed)
		map_refuse(n, r, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	else
		add_copy_overrides(n, now, r);
}

void map_enter_cell(struct keep *k, struct cell_map *map, const struct cell_entry *entry)
{
	struct cell_entry *cells = keep_array(k, map->cell_count + 1, sizeof *cells);
	size_t count = 0, i = 0;

	if (cells == NULL)
		return;
	while (i < map->cell_count && map->cells[i].number < entry->number)
		cells[count++] = map->cells[i++];
	cells[count++] = *entry;
	for (i += cell_map_find(map, entry->number) != NULL; i < map->cell_count; i++)
		cells[count++] = map->cells[i];
	map->cells = cells;
	map->cell_count = count;
	map->removed[entry->number / 8] &= (uint8_t) ~(1U << entry->number % 8);
}

/* Returns 1 if the store that the view describes would be a second running cell of its number. */
static int add_is_twin(const struct dtss_node *n, const struct cell_map *map, const struct dtss_cell_view *view)
{
	const struct cell_entry *entry = cell_map_find(map, view->number);

	if (view->number == 0)
		return memcmp(view->identity, n->store_info.identity, DTSS_IDENTITY_LEN) != 0;
	return entry != NULL && memcmp(view->identity, entry->identity, DTSS_IDENTITY_LEN) != 0 &&
	       cell_peer_problem(n, view->number) == NULL;
}

static void add_refuse_twin(struct dtss_node *n, struct node_request *r, const struct cell_map *map, uint32_t cell)
{
	map_refuse(n, r, DTSS_E_CONFLICT,
		   "cannot add %.128s: it is cell %u, which is still running at %.128s; stop that one first",
		   ((struct map_change *)r->cell.route)->request.url, (unsigned)cell, cell_map_find(map, cell)->url);
}

static const char *add_problem(const struct node_request *part)
{
	if (part->answer.result == DTSS_E_DENIED)
		return "it requires one of its own admin tokens, and --cell-token-file is missing or contains another token";
	return part->answer.result == DTSS_E_VERSION ? "its dtssd is too old for cells; upgrade it" :
						       map_problem_of(part);
}

/* Like add_base(), but it first takes the cell's copy if cell 0 has lost that version. */
static int add_recover(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct node_request *part, struct cell_map *ret_map)
{
	const struct dtss_cell_report *report = part->answer.u.cells;
	const uint32_t cell = map_view_of(part)->number;
	uint64_t theirs;
	const int64_t rc =
		report->copy != NULL ? map_accept(n, now, &r->keep, report->copy, report->copy_len, &theirs) : 0;

	if (rc < 0) {
		map_refuse(n, r, (int)rc, "cannot store the cell map: %s", dtss_strerror((int)rc));
		return 0;
	}
	if (!add_base(n, r, ret_map) || (cell != 0 && map_refuses_restored(n, r)))
		return 0;
	if (ret_map->recovery.base == 0 || cell_map_find(ret_map, cell) != NULL)
		return 1;
	node_answer(n, r, map_recovery_problem(r, ret_map), 0);
	return 0;
}

static void add_check(struct dtss_node *n, struct dtss_time now, struct node_request *r);

static void add_joined(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part)
{
	const struct dtss_cell_view *view = map_view_of(part);
	struct map_change *c = r->cell.route;
	char object[DTSS_NAME_LEN_MAX + 1];
	struct cell_entry entry;
	char secret[CELL_SECRET_CAP];
	struct cell_map map;

	/* A cell of this deployment needs no token, because it accepts the secret. The JOIN contains that secret anyway. */
	if (part->answer.result == DTSS_E_DENIED && c->request.token == NULL && cell_map(n) != NULL) {
		cell_secret_text(cell_map(n)->secrets[CELL_SECRET_CURRENT], secret);
		c->request.token = keep_string(&r->keep, secret);
		add_check(n, now, r);
		return;
	}
	if (view == NULL) {
		map_refuse(n, r, DTSS_E_STATE, "cannot add %.128s: %.300s", c->request.url, add_problem(part));
		return;
	}
	if (!add_recover(n, now, r, part, &map))
		return;
	if (add_is_twin(n, &map, view)) {
		add_refuse_twin(n, r, &map, view->number);
		return;
	}
	entry.number = view->number;
	entry.url = map_merge_urls(&r->keep, c->request.url, view->url);
	memcpy(entry.identity, view->identity, sizeof entry.identity);
	c->request.cell = view->number;
	map_enter_cell(&r->keep, &map, &entry);
	cell_set_add(&map.recovery.edited, view->number);
	cell_set_add(&map.recovery.heard, view->number);
	(void)snprintf(object, sizeof object, "%u %s", (unsigned)view->number, c->request.url);
	map_commit(n, now, r, &map, "cell.add", object, add_pushed);
}

static void add_join(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	struct dtss_cell_request join = { .op = DTSS_CELL_JOIN, .flags = request->flags };
	const struct dtss_request ask = map_ask(&join);
	struct cell_map map;
	void *bytes;

	if (!add_base(n, r, &map))
		return;
	join.copy_len = cell_map_encode(&map, NULL, 0);
	join.copy = bytes = keep_take(&r->keep, join.copy_len);
	if (bytes != NULL)
		(void)cell_map_encode(&map, bytes, join.copy_len);
	if (bytes == NULL || cell_ask_url(n, now, r, request->url, request->token, &ask, add_joined) == NULL)
		map_refuse(n, r, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/*
 * A scheduler that is down cannot be checked. The others must all have one store, and accept the same token. No link to a copy
 * is ever up, so a link that is up leads to its original. That check cannot wait, because the JOIN accepts the copy.
 */
static void add_checked(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_cell_view *first = NULL;
	int is_denied = 0, differs = 0;

	CELL_PARTS_EACH (part, r) {
		const struct dtss_cell_view *view = map_view_of(part);

		first = first != NULL ? first : view;
		is_denied |= part->answer.result == DTSS_E_DENIED;
		differs |= view != NULL && memcmp(view->identity, first->identity, DTSS_IDENTITY_LEN) != 0;
	}
	if (differs || (is_denied && first != NULL))
		map_refuse(n, r, DTSS_E_CONFLICT,
			   "cannot add %.300s: the URLs lead to different cells; add each cell with its own command",
			   ((struct map_change *)r->cell.route)->request.url);
	else if (first != NULL && first->state == DTSS_CELL_RESTORED && first->number != 0 &&
		 cell_peer_problem(n, first->number) == NULL)
		add_refuse_twin(n, r, cell_map(n), first->number);
	else
		add_join(n, now, r);
}

static void add_check(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_request status = map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_STATUS });
	const struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	char url[DTSS_CELL_URL_MAX + 1];

	if (r->cell.call != NULL)
		cell_forget(n, r);
	if (strchr(request->url, ',') == NULL && !(request->flags & DTSS_CELL_FORCE)) {
		add_join(n, now, r);
		return;
	}
	for (const char *at = request->url; *at != '\0'; at += strcspn(at, ","), at += *at == ',') {
		(void)snprintf(url, sizeof url, "%.*s", (int)strcspn(at, ","), at);
		if (cell_ask_url(n, now, r, url, request->token, &status, NULL) == NULL) {
			map_refuse(n, r, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
			return;
		}
	}
	cell_when_all(r, add_checked);
}

void map_add(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	const struct cell_map *map = cell_map(n);

	if (request->url == NULL || request->url[0] == '\0')
		map_refuse(n, r, DTSS_E_INVALID, "expected the URL of the cell");
	else if ((request->flags & DTSS_CELL_OWN_URL) && request->own_url != NULL && map != NULL &&
		 map->cell_count > 1 &&
		 !map_urls_have(map->cells[0].url, request->own_url, strcspn(request->own_url, ",")))
		map_refuse(
			n, r, DTSS_E_STATE,
			"the URL of cell 0 is already %.255s; to change it, run dtss cell add NEW_URL without --own-url",
			map->cells[0].url);
	else
		add_check(n, now, r);
}
