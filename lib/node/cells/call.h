/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_CALL_H
#define DTSS_NODE_CELLS_CALL_H

#include "node/cells/cells.h"

/*
 * A routed request, the whole, is answered from parts. A part is a request to one cell, which may be this one:
 *
 *      whole ──► cell_ask() ──► part ─ ─ ─► callback ──► more parts, or node_answer() or cell_respond() for the whole
 *
 * - A part has the principal and the actor of its whole. The executing cell authorises, audits and filters it. So the response
 *   of a whole that has asked is not filtered again, and such a whole must not go on with node_request_run().
 * - request->once is used as it is. The request that node_route() passes on has the caller's key, already scoped.
 * - request->cursor, DTSS_CELLS_PARTIAL and DTSS_CELLS_REPEATED travel only with a part that may be routed on.
 * - A callback runs in a later round, and only while the node leads. When it stops leading, each whole fails instead.
 * - Parts live as long as their whole, so its response may point into them. A whole may be answered while parts are under way;
 *   their callbacks are then not called.
 * - A part for an unreachable cell fails with DTSS_E_NOT_LEADER if it had no effect, or else with DTSS_E_UNKNOWN. Its
 *   problem has the field DTSS_CELL_FIELD and names the cell. A cell that is not a member gives DTSS_E_NOT_FOUND in the same way.
 */

/* These are also the flags of struct request_origin. */
enum cell_ask_flag {
	CELL_ASK_LOCAL = 1,   /* The cell executes the part itself. Without this flag, another cell may route it on. */
	CELL_ASK_WAIT = 2,    /* The part has no time limit while the cell is reachable. */
	CELL_ASK_SYSTEM = 4,  /* The part has no principal, and so all rights. */
	CELL_ASK_PATIENT = 8, /* It waits DTSS_LINK_PATIENCE_MS for an unreachable cell. Only for a part that reads. */
	/*
	 * The sender compares the cells. The cell only reports the names or runs that it has (place/lookup.c, elsewhere.c), or
	 * fires a time although it has a run from before the schedule's return (place/rerun.c).
	 */
	CELL_ASK_LOOKUP = 16
};

/* whole is NULL if the part has none. Such a part always gets its callback, also if the node has stopped leading,
 * and is freed after it. */
typedef void cell_done(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
		       struct node_request *part);
typedef void cell_all_done(struct dtss_node *n, struct dtss_time now, struct node_request *whole);

struct cell_part {
	uint32_t cell;
	uint32_t flags; /* enum cell_ask_flag */
	struct node_request *whole;
	struct node_request *next; /* of the same whole, in the order of asking */
	/* private */
	struct dtss_node *node;
	cell_done *done;
	struct cell_peer *peer; /* while it waits for another cell */
	int repeatable;         /* 1: It may be sent again after its link broke. */
	int finished;           /* 1: Its callback has been called. */
};

struct cell_call {
	struct node_request *parts; /* the first one; the others follow by part->cell.part->next */
	size_t pending;             /* parts that have not finished; a callback's own part has */
	/* private */
	struct node_request *whole, *last;
	cell_all_done *all_done;
	int writes; /* 1: A part may have changed something. */
	int paused; /* 1: all_done is due at n->cells->resume_ns. */
	int is_detour;
	node_callback *cleanup; /* of the whole, before its detour */
	struct cell_call *prev, *next;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): The argument is a declarator. */
#define CELL_PARTS_EACH(at, whole)                                                                                     \
	for (struct node_request *at = (whole)->cell.call->parts; (at); (at) = (at)->cell.part->next)
/* NOLINTEND(bugprone-macro-parentheses) */

/* Starts a part; request is borrowed, and its token stays in part->answer.token. whole and done may be NULL. Returns NULL if
 * there is no memory; the caller then answers the whole with DTSS_E_NOMEM. */
struct node_request *cell_ask(struct dtss_node *n, struct dtss_time now, struct node_request *whole, uint32_t cell,
			      const struct dtss_request *request, uint32_t flags, cell_done *done);
/* The same over a temporary, ordinary link; it works without a map. token may be NULL. part->cell is DTSS_CELLS_MAX. */
struct node_request *cell_ask_url(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
				  const char *urls, const char *token, const struct dtss_request *request,
				  cell_done *done);
/* Calls done once no part of the whole is pending. At least one is pending now, and none has a callback of its own. */
void cell_when_all(struct node_request *whole, cell_all_done *done);
/* The next three answer the whole themselves if there is no memory. */
/* Calls done after at most CELL_PAUSE_MS. No part may be pending. */
#define CELL_PAUSE_MS 20
void cell_pause(struct dtss_node *n, struct dtss_time now, struct node_request *whole, cell_all_done *done);
/* Asks one cell, whose response becomes that of the whole. */
void cell_forward(struct dtss_node *n, struct dtss_time now, struct node_request *whole, uint32_t cell,
		  const struct dtss_request *request, uint32_t flags);
/* Asks each cell of a set that is not empty, in ascending order and with CELL_ASK_LOCAL. */
void cell_fan_out(struct dtss_node *n, struct dtss_time now, struct node_request *whole, const struct cell_set *cells,
		  const struct dtss_request *request, uint32_t flags, cell_all_done *done);
/* Frees the parts of a whole that asks many times. Pending ones are cancelled. */
void cell_forget(struct dtss_node *n, struct node_request *whole);
/*
 * Between these two calls, a request that this cell executes may ask for parts that read. It must not be answered meanwhile, and
 * is no whole afterwards. The first returns 0 or DTSS_E_NOMEM, and the second frees the parts.
 */
int cell_detour_begin(struct dtss_node *n, struct node_request *r);
void cell_detour_end(struct dtss_node *n, struct node_request *r);

/* Answers the whole with the response of one of its finished parts, whether that is a success or a failure. */
void cell_respond(struct dtss_node *n, struct node_request *whole, struct node_request *part);
/* Fails a request with the message "cell N reason", and returns 1. */
int cell_refuse(struct dtss_node *n, struct node_request *r, int error, uint32_t cell, const char *reason);
/* Returns 1 if the part failed because its cell is unreachable or has no leader. */
int cell_is_missing(const struct node_request *part);
/* Returns the whole's optional response members, zeroed at first. NULL: no memory, so node_answer() will fail the whole. */
struct cell_result *cell_result(struct node_request *whole);
/* Names the cell of the only element of a response, except to a client on a link. */
void cell_result_item(struct node_request *r, uint32_t cell);
/* Sets the missing cells of the whole's response. */
void cell_result_missing(struct node_request *whole, const struct cell_set *missing);

#endif
