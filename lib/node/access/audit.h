/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_AUDIT_H
#define DTSS_NODE_AUDIT_H

#include <dtss/node.h>

/*
 * The audit trail. An entry is stored in the batch that holds its action, so neither is durable without the other:
 *
 *      request ──► node_audit_begin(): a note ──► the operation ──► node_audit_end(): a pending entry, if there were events
 *                                                                          │
 *                            store ◄── batch ◄── node_audit_flush(): appended to the newest chunk of its log
 *
 * A request that is repeated under its idempotency key causes no event, so it is recorded once.
 */
struct node_audit;
struct node_request;

/* audit.c */
/* Returns what to record about the request, allocated in its arena; NULL: nothing. */
const struct dtss_audit_entry *node_audit_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
						const struct dtss_request *request);
/* Call it with the response, in the step that made the change. */
void node_audit_end(struct dtss_node *n, const struct node_request *r, int result);
/* Tells the server that the client of a link was denied. */
void node_audit_denied(const struct dtss_node *n, const struct dtss_principal *principal, const char *address,
		       const struct dtss_problem *problem);
void node_audit_forget(struct dtss_node *n); /* The engine is gone, and with it the actions that were not stored. */
void node_audit_close(struct dtss_node *n);

/* audit_change.c: notes the names of the fields in which the definitions differ. Both are decoded from their records. */
void node_audit_change(struct node_request *r, const struct dtss_schedule *old, const struct dtss_schedule *def);

/* audit_write.c */
int node_audit_flush(struct dtss_node *n, struct dtss_time now); /* After DTSS_E_NOMEM, the batch must wait. */

#endif
