/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "node/cells/map.h"
#include "node/cells/peer.h"

/*
 * A peer dials, probes and follows the leader like any linked client. It differs in how long its parts wait:
 *
 *      up ── the link breaks ──► parts wait ── DTSS_CELL_WAIT_MS ──► parts fail at once ── a dial succeeds ──► up
 *
 * A part that was sent and cannot be repeated safely fails as soon as its link breaks.
 */
#define PEER_AGAIN_MS 1000 /* between two wires, and between two looks for expired parts */

/* A bare client node, without a worker, that carries the parts for one cell. */
struct peer_link {
	struct dtss_node node; /* first */
	struct node_linked linked;
};

static int peer_has_new_secret(const struct cell_peer *peer)
{
	return peer->link != NULL && node_linked_reason(peer->link->linked) == DTSS_REASON_CELL_SECRET_REPLACED;
}

static const char *peer_problem(const struct cell_peer *peer)
{
	const int error = peer->link != NULL ? peer->link->linked->error : peer->error;
	const char *why = peer->link != NULL ? node_linked_why(peer->link->linked) : "";

	if (error == DTSS_E_REPLACED)
		return "another store responds at its address; run dtss cell add with its URL, plus --force if it was restored";
	if (peer_has_new_secret(peer))
		return "the cell secret was replaced, so the cell that connects to it was removed or restored; see dtss_cells(7)";
	if (error == DTSS_E_DENIED && peer->cell < DTSS_CELLS_MAX)
		return "it rejects the cell secret; if either cell was restored, run dtss cell add with its URL, --force and --cell-token-file";
	if (why[0] != '\0')
		return why;
	if (error == DTSS_E_NOT_LEADER)
		return "no leader responds";
	if (error == DTSS_E_CLOSED)
		return "the connection was closed";
	if (error == 0)
		return "no connection yet";
	return dtss_strerror(error);
}

int cell_peer_has_new_secret(const struct dtss_node *n, uint32_t cell)
{
	const struct cell_peer *peer = n->cells != NULL ? n->cells->peers[cell] : NULL;

	return peer != NULL && peer_has_new_secret(peer);
}

const char *cell_peer_problem(const struct dtss_node *n, uint32_t cell)
{
	const struct cell_peer *peer = n->cells != NULL && cell < DTSS_CELLS_MAX ? n->cells->peers[cell] : NULL;

	if (peer == NULL)
		return cell == cell_self(n) ? NULL : "it is not in the cell map";
	return peer->down_ns == DTSS_NEVER ? NULL : peer_problem(peer);
}

void cell_peer_withdraw(struct node_request *part)
{
	struct cell_peer *peer = part->cell.part->peer;
	struct node_linked *l = peer->link->linked;

	if (l->unsent == part)
		l->unsent = part->next;
	node_queue_remove(part);
	part->cell.part->peer = NULL;
}

static void peer_fail(struct cell_peer *peer, struct node_request *part, const char *why)
{
	const int unknown = part->link.sent && !part->cell.reads;
	const size_t cap = strlen(why) + sizeof "cell 255 is unreachable: ";
	char *text = keep_take(&part->keep, cap);
	struct cell_set missing = { { 0 } };

	if (part->queue != NULL)
		cell_peer_withdraw(part);
	if (!unknown && cell_is_removed(peer->owner)) { /* It has learned that while the part was waiting. */
		cell_refuse(peer->owner, part, DTSS_E_STATE, cell_self(peer->owner), CELL_REMOVED_TEXT);
		return;
	}
	if (text != NULL && peer->cell < DTSS_CELLS_MAX)
		(void)snprintf(text, cap, "cell %u is unreachable: %s", (unsigned)peer->cell, why);
	else if (text != NULL)
		memcpy(text, why, strlen(why));
	if (text != NULL && cap > sizeof part->expected * 4)
		text[sizeof part->expected * 4] = '\0'; /* A response has a limit for its text. */
	if (peer->cell < DTSS_CELLS_MAX) {
		cell_set_add(&missing, peer->cell);
		cell_result_missing(part, &missing);
	}
	part->answer.problem = (struct dtss_problem){ DTSS_CELL_FIELD, text != NULL ? text : "", 0 };
	part->reason = DTSS_REASON_CELL_UNAVAILABLE;
	if (peer->cell == DTSS_CELLS_MAX && peer->link != NULL && peer->link->linked->error == DTSS_E_DENIED)
		node_answer(peer->owner, part, DTSS_E_DENIED, 0);
	else
		node_answer(peer->owner, part, unknown ? DTSS_E_UNKNOWN : DTSS_E_NOT_LEADER, 0);
}

static void peer_hang_up(struct cell_peer *peer, const char *why)
{
	struct dtss_node *link = peer->link;

	if (link == NULL)
		return;
	while (link->asked.head != NULL)
		peer_fail(peer, link->asked.head, why);
	node_linked_close(link);
	peer->owner->mem.release(peer->owner->mem.ctx, link, sizeof(struct peer_link));
	peer->link = NULL;
}

/* The link owns the wire, also on failure. */
static int peer_open_link(struct cell_peer *peer, struct dtss_wire *wire, struct dtss_time now)
{
	const struct dtss_node_config config = { .size = sizeof config, .wire = wire, .worker = "dtss:cell" };
	const struct dtss_mem *mem = &peer->owner->mem;
	struct peer_link *link = mem->alloc(mem->ctx, sizeof *link);

	if (link == NULL) {
		wire->ops->close(wire);
		return DTSS_E_NOMEM;
	}
	memset(link, 0, sizeof *link);
	node_init(&link->node, &config, mem);
	link->node.hooks = peer->owner->hooks;
	link->node.linked = &link->linked;
	link->linked = (struct node_linked){ .wire = wire, .peer = 1, .expected = peer->identity };
	peer->link = &link->node;
	return node_linked_open(peer->link, now);
}

static void peer_connect(struct cell_peer *peer, struct dtss_time now)
{
	const struct dtss_cells_config *config = &peer->owner->calls->config;
	struct dtss_wire *wire = NULL;

	peer->again_ns = node_ns_after(now, PEER_AGAIN_MS);
	peer->error = config->open != NULL ? config->open(config->ctx, peer->urls, peer->token, &wire) :
					     DTSS_E_UNSUPPORTED;
	if (peer->error == 0)
		peer->error = peer_open_link(peer, wire, now);
}

struct cell_peer *cell_peer_open(struct dtss_node *n, struct dtss_time now, const struct cell_address *address,
				 const char *token)
{
	struct cell_peer *peer = n->mem.alloc(n->mem.ctx, sizeof *peer);

	if (peer == NULL)
		return NULL;
	*peer = (struct cell_peer){
		.next = n->calls->peers, .owner = n, .cell = address->cell, .down_ns = now.mono_ns
	};
	n->calls->peers = peer;
	keep_init(&peer->keep, &n->mem);
	peer->urls = keep_string(&peer->keep, address->urls);
	peer->token = keep_string(&peer->keep, token);
	if (address->identity != NULL)
		peer->identity = keep_bytes(&peer->keep, address->identity, DTSS_IDENTITY_LEN);
	if (peer->keep.failed) {
		cell_peer_close(peer);
		return NULL;
	}
	peer_connect(peer, now);
	n->dirty = 1;
	return peer;
}

static int peer_update(struct cell_peer *peer, const char **member, const char *text)
{
	const char *copy = strcmp(*member, text) != 0 ? keep_string(&peer->keep, text) : *member;

	peer->has_moved |= copy != *member;
	*member = copy != NULL ? copy : *member;
	return copy != NULL;
}

/* A link that is down starts afresh, because its error may be outdated. Only waiting parts keep it across a new token. */
int cell_peer_move(struct cell_peer *peer, const char *urls, const char *token)
{
	const int is_idle = peer->link == NULL || peer->link->asked.head == NULL;
	const int is_replaced = peer->link != NULL && peer->link->linked->error == DTSS_E_REPLACED;

	if (peer->down_ns != DTSS_NEVER &&
	    (is_replaced || strcmp(peer->urls, urls) != 0 || (is_idle && strcmp(peer->token, token) != 0)))
		return 0;
	return peer_update(peer, &peer->urls, urls) && peer_update(peer, &peer->token, token);
}

static void peer_rewire(struct cell_peer *peer)
{
	const struct dtss_cells_config *config = &peer->owner->calls->config;
	struct node_linked *l = peer->link->linked;
	struct dtss_wire *wire = NULL;

	if (l->state != LINKED_AWAY || config->open(config->ctx, peer->urls, peer->token, &wire) != 0)
		return;
	l->wire->ops->close(l->wire);
	l->wire = wire;
	l->dialing = peer->has_moved = 0;
}

void cell_peer_close(struct cell_peer *peer)
{
	struct cell_peer **at;

	if (peer == NULL)
		return;
	peer_hang_up(peer, "its link was closed");
	for (at = &peer->owner->calls->peers; *at != peer; at = &(*at)->next)
		;
	*at = peer->next;
	keep_fini(&peer->keep);
	peer->owner->mem.release(peer->owner->mem.ctx, peer, sizeof *peer);
}

static uint64_t peer_give_up_ns(const struct cell_peer *peer)
{
	const int error = peer->link->linked->error;

	if (peer->down_ns == DTSS_NEVER)
		return DTSS_NEVER;
	/* Waiting helps a temporary link only while an election is under way. */
	if (error == DTSS_E_REPLACED || (peer->cell == DTSS_CELLS_MAX && error != 0 && error != DTSS_E_NOT_LEADER))
		return 0;
	return peer->down_ns + DTSS_CELL_WAIT_MS * NS_PER_MS;
}

static int peer_may_wait(const struct cell_peer *peer, const struct node_request *part)
{
	return (part->cell.part->flags & CELL_ASK_PATIENT) && peer_give_up_ns(peer) != 0;
}

void cell_peer_send(struct cell_peer *peer, struct dtss_time now, struct node_request *part)
{
	if (peer->link == NULL && now.mono_ns >= peer->again_ns)
		peer_connect(peer, now);
	if (peer->link == NULL || (now.mono_ns >= peer_give_up_ns(peer) && !peer_may_wait(peer, part))) {
		peer_fail(peer, part, peer_problem(peer));
		return;
	}
	part->cell.part->peer = peer;
	part->link.queued_ns = now.mono_ns;
	node_linked_push(peer->link, part);
}

/* The link is down. A silent cell has been unreachable since its last sign of life. */
static void peer_down(struct cell_peer *peer, struct dtss_time now)
{
	const int broke = peer->down_ns == DTSS_NEVER;
	struct node_request *part, *next;
	int all;

	if (broke)
		peer->down_ns = peer->link->linked->heard_ns;
	all = now.mono_ns >= peer_give_up_ns(peer);
	for (part = peer->link->asked.head; (all || broke) && part != NULL; part = next) {
		next = part->next;
		if ((all && !peer_may_wait(peer, part)) || (part->link.sent && !part->cell.part->repeatable))
			peer_fail(peer, part, peer_problem(peer));
	}
}

/* The other cell responds to probes, but its store may be stuck. */
static void peer_expire(struct cell_peer *peer, struct dtss_time now)
{
	struct node_request *part, *next;

	peer->expire_ns = node_ns_after(now, PEER_AGAIN_MS);
	for (part = peer->link->asked.head;
	     part != NULL && now.mono_ns >= part->link.queued_ns + DTSS_LINK_PATIENCE_MS * NS_PER_MS; part = next) {
		next = part->next;
		if (!(part->cell.part->flags & CELL_ASK_WAIT))
			peer_fail(peer, part, "no response within 60 s");
	}
}

int cell_peer_round(struct cell_peer *peer, struct dtss_time now)
{
	int more;

	if (peer->cell == DTSS_CELLS_MAX && (peer->link == NULL || peer->link->asked.head == NULL)) {
		cell_peer_close(peer);
		return 0;
	}
	if (peer->link == NULL && now.mono_ns >= peer->again_ns)
		peer_connect(peer, now);
	if (peer->link == NULL)
		return 0;
	if (peer->has_moved)
		peer_rewire(peer);
	peer->link->awake_ns = now.mono_ns;
	peer->link->linked->drained = 0;
	more = node_linked_round(peer->link, now);
	if (peer->link->linked->state == LINKED_HERE)
		peer->down_ns = DTSS_NEVER;
	else
		peer_down(peer, now);
	if (now.mono_ns >= peer->expire_ns)
		peer_expire(peer, now);
	return more;
}

/* The probes wake the node often enough for peer_expire(). */
uint64_t cell_peer_next_ns(const struct cell_peer *peer)
{
	uint64_t next;

	if (peer->link == NULL)
		return peer->again_ns;
	next = node_linked_next_ns(peer->link);
	if (peer->link->asked.head == NULL || peer_give_up_ns(peer) <= peer->link->awake_ns)
		return next; /* Only patient parts outlast that time. */
	return peer_give_up_ns(peer) < next ? peer_give_up_ns(peer) : next;
}

int cell_peer_is_older(const struct cell_peer *peer)
{
	return peer != NULL && peer->link != NULL && peer->link->linked->release < DTSS_RELEASE;
}
