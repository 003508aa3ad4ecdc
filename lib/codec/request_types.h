/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_REQUEST_TYPES_H
#define DTSS_CODEC_REQUEST_TYPES_H

#include <dtss/node.h>

/*
 * Everything that the library knows about a type of request is in its row of this table. Each column is expanded by the one
 * file that uses it, so a part that is omitted from the build takes its column with it:
 *
 *      name                                DTSS_REQUEST_name
 *      flags                               enum request_flag
 *      ENCODING(body, check, response)     request_put_BODY(), request_get_BODY(), request_check_CHECK(),
 *                                          answer_put_RESPONSE() and answer_get_RESPONSE(); see body/body.h
 *      ACCESS(roles, purpose, admit, show) who may send it, and the end of the denial (node/access/rules.c); the check of the
 *                                          objects that it names (admit.c); the filter for its response (response.c)
 *      AUDIT(action, log, subject)         its entry in the audit log (node/access/audit.c), or NO_AUDIT
 *      ROUTE(router), MERGE(router)        which cells execute it (node/cells/route.c). MERGE asks all cells, unless a worker
 *                                          has sent the request.
 *      handler                             the function that executes it (node/ops/ops.h)
 *
 * A row with a missing column does not compile, and neither does an enum dtss_request_type without a row. A body that names a
 * task has the ID as its first member, so that admission and routing can read it as u.task. The bodies of WAIT, SEND and VALUES
 * are pointers, and have functions of their own for both. See dtss_hacking(7).
 */
/* clang-format off */
#define REQUEST_TYPES(X) \
	X(SUBMIT, REQUEST_ACTION | REQUEST_DEFERS, ENCODING(specs, specs, ids), \
	  ACCESS(SUBMITTERS, "to submit tasks", SUBMIT, ALL), AUDIT("task.submit", LOAD, SUBMIT), \
	  ROUTE(route_submit), node_op_submit) \
	X(CANCEL, REQUEST_ACTION | REQUEST_DEFERS, ENCODING(task, any, cancel), \
	  ACCESS(SUBMITTERS, "to change tasks", TASK, ALL), AUDIT("task.cancel", CONTROL, TASK), \
	  ROUTE(route_task), node_op_stop) \
	X(RETRY, REQUEST_ACTION | REQUEST_DEFERS, ENCODING(task, any, retry), \
	  ACCESS(SUBMITTERS, "to change tasks", TASK, ALL), AUDIT("task.retry", CONTROL, RETRY), \
	  ROUTE(route_task), node_op_retry) \
	X(HOLD, REQUEST_ACTION | REQUEST_DEFERS, ENCODING(task, any, none), \
	  ACCESS(SUBMITTERS, "to change tasks", TASK, ALL), AUDIT("task.hold", CONTROL, TASK), \
	  ROUTE(route_task), node_op_stop) \
	X(RELEASE, REQUEST_ACTION, ENCODING(task, any, none), \
	  ACCESS(SUBMITTERS, "to change tasks", TASK, ALL), AUDIT("task.release", CONTROL, TASK), \
	  ROUTE(route_task), node_op_expedite) \
	X(PROMOTE, REQUEST_ACTION, ENCODING(task, any, none), \
	  ACCESS(SUBMITTERS, "to change tasks", TASK, ALL), AUDIT("task.promote", CONTROL, TASK), \
	  ROUTE(route_task), node_op_expedite) \
	X(PRIORITY, REQUEST_ACTION | REQUEST_DEFERS, ENCODING(priority, any, none), \
	  ACCESS(SUBMITTERS, "to change tasks", TASK, ALL), AUDIT("task.priority", CONTROL, PRIORITY), \
	  ROUTE(route_task), node_op_priority) \
	X(TIMEOUT, REQUEST_ACTION | REQUEST_DEFERS, ENCODING(timeout, any, none), \
	  ACCESS(SUBMITTERS, "to change tasks", TASK, ALL), AUDIT("task.timeout", CONTROL, TIMEOUT), \
	  ROUTE(route_task), node_op_timeout) \
	X(REMOVE, REQUEST_ACTION | REQUEST_DEFERS, ENCODING(task, any, none), \
	  ACCESS(SUBMITTERS, "to change tasks", TASK, ALL), AUDIT("task.remove", CONTROL, TASK), \
	  ROUTE(route_task), node_op_remove) \
	X(MANY, REQUEST_WRITES | REQUEST_DEFERS | REQUEST_CURSOR | REQUEST_LINK, ENCODING(many, many, many), \
	  ACCESS(SUBMITTERS, "to change tasks", ROLE, ALL), AUDIT(NULL, CONTROL, BULK), \
	  MERGE(merge_many), node_op_many) \
	X(GET, REQUEST_QUERY, ENCODING(task, any, task), \
	  ACCESS(EVERYONE, "for this request", TASK, SPECS), NO_AUDIT, \
	  ROUTE(route_get), node_op_get) \
	X(EXPLAIN, REQUEST_QUERY, ENCODING(task, any, explanation), \
	  ACCESS(EVERYONE, "for this request", TASK, ALL), NO_AUDIT, \
	  ROUTE(route_task), node_op_explain) \
	X(LIST, REQUEST_QUERY | REQUEST_CURSOR, ENCODING(list, any, tasks), \
	  ACCESS(EVERYONE, "for this request", ROLE, SPECS), NO_AUDIT, \
	  MERGE(merge_tasks), node_op_list) \
	X(FIND, REQUEST_QUERY | REQUEST_CURSOR, ENCODING(find, find, tasks), \
	  ACCESS(READERS, "for this query", ROLE, SPECS), NO_AUDIT, \
	  MERGE(merge_tasks), node_op_list) \
	X(LOG_APPEND, REQUEST_WRITES | REQUEST_LINK, ENCODING(log_append, log_append, log), \
	  ACCESS(WRITERS, "to write input or output", LOG_APPEND, ALL), NO_AUDIT, \
	  ROUTE(route_task), node_op_log_append) \
	X(LOG_READ, REQUEST_QUERY, ENCODING(log_read, any, log), \
	  ACCESS(EVERYONE, "for this request", LOG_READ, ALL), NO_AUDIT, \
	  ROUTE(route_task), node_op_log_read) \
	X(VALUES, REQUEST_QUERY, ENCODING(values, values, values), \
	  ACCESS(EVERYONE, "for this request", ROLE, ALL), NO_AUDIT, \
	  ROUTE(route_values), node_op_values) \
	X(EVENTS, REQUEST_QUERY, ENCODING(events, any, events), \
	  ACCESS(EVERYONE, "for this request", ROLE, ALL), NO_AUDIT, \
	  ROUTE(route_local), node_op_events) \
	X(HEARTBEAT, REQUEST_LINK, ENCODING(heartbeat, heartbeat, none), \
	  ACCESS(WORKERS, "to send heartbeats", HEARTBEAT, ALL), NO_AUDIT, \
	  ROUTE(route_local), node_op_heartbeat) \
	X(DESCRIBE_WORKER, REQUEST_LINK, ENCODING(description, description, none), \
	  ACCESS(WORKERS, "to describe a worker", DESCRIPTION, ALL), NO_AUDIT, \
	  ROUTE(route_local), node_op_describe_worker) \
	X(PLACE, REQUEST_LINK, ENCODING(place, any, placement), \
	  ACCESS(MANAGERS, "to reserve a worker", ROLE, ALL), NO_AUDIT, \
	  ROUTE(route_local), node_op_place) \
	X(DRAIN, REQUEST_ACTION, ENCODING(worker, any, none), \
	  ACCESS(MANAGERS, "to control workers", ROLE, ALL), AUDIT("worker.drain", ADMIN, WORKER), \
	  MERGE(merge_worker), node_op_drain) \
	X(CORDON, REQUEST_ACTION, ENCODING(worker, any, none), \
	  ACCESS(MANAGERS, "to control workers", ROLE, ALL), AUDIT("worker.cordon", ADMIN, WORKER), \
	  MERGE(merge_worker), node_op_cordon) \
	X(UNCORDON, REQUEST_ACTION, ENCODING(worker, any, none), \
	  ACCESS(MANAGERS, "to control workers", ROLE, ALL), AUDIT("worker.uncordon", ADMIN, WORKER), \
	  MERGE(merge_worker), node_op_uncordon) \
	X(FORGET, REQUEST_ACTION, ENCODING(worker, any, none), \
	  ACCESS(MANAGERS, "to control workers", ROLE, ALL), AUDIT("worker.forget", ADMIN, WORKER), \
	  MERGE(merge_worker), node_op_forget) \
	X(WORKERS, REQUEST_QUERY, ENCODING(none, any, workers), \
	  ACCESS(EVERYONE, "for this request", ROLE, WORKERS), NO_AUDIT, \
	  MERGE(merge_names), node_op_workers) \
	X(STATS, REQUEST_QUERY, ENCODING(none, any, stats), \
	  ACCESS(READERS, "for this query", ROLE, STATS), NO_AUDIT, \
	  MERGE(merge_stats), node_op_stats) \
	X(SCHEDULE, REQUEST_ONCE | REQUEST_OWN_ONCE | REQUEST_DEFERS | REQUEST_LINK, ENCODING(schedule, schedule, schedules), \
	  ACCESS(EVERYONE, "for this request", SCHEDULE, SPECS), AUDIT(NULL, ADMIN, SCHEDULE), \
	  ROUTE(route_schedule), node_op_schedule) \
	X(GROUP, REQUEST_LINK, ENCODING(group, any, groups), \
	  ACCESS(READERS, "for this query", GROUP, ALL), AUDIT("group.close", LOAD, GROUP), \
	  ROUTE(cell_route_group), node_op_group) \
	X(GROUPS, REQUEST_QUERY, ENCODING(page, any, groups), \
	  ACCESS(READERS, "for this query", ROLE, ALL), NO_AUDIT, \
	  MERGE(merge_groups), node_op_groups) \
	X(RECENT_GROUPS, REQUEST_READS, ENCODING(page, any, groups), \
	  ACCESS(READERS, "for this query", ROLE, ALL), NO_AUDIT, \
	  MERGE(merge_groups), node_op_groups) \
	X(QUEUES, REQUEST_QUERY, ENCODING(page, queues, queues), \
	  ACCESS(READERS, "for this query", ROLE, ALL), NO_AUDIT, \
	  MERGE(merge_names), node_op_queues) \
	X(QUEUE_SET, REQUEST_WRITES | REQUEST_LINK, ENCODING(queue_set, queue_set, queue), \
	  ACCESS(MANAGERS, "to change queues and limits", ROLE, ALL), AUDIT("queue.set", ADMIN, SHARE), \
	  ROUTE(cell_route_queue_set), node_op_queue_set) \
	X(LIMITS, REQUEST_QUERY, ENCODING(limits, limits, limits), \
	  ACCESS(READERS, "for this query", ROLE, ALL), NO_AUDIT, \
	  MERGE(merge_names), node_op_limits) \
	X(LIMIT_SET, REQUEST_WRITES | REQUEST_LINK, ENCODING(limit_set, limit_set, limits), \
	  ACCESS(MANAGERS, "to change queues and limits", ROLE, ALL), AUDIT("limit.set", ADMIN, SHARE), \
	  ROUTE(cell_route_limit_set), node_op_limit_set) \
	X(WAIT_CHECK, REQUEST_QUERY, ENCODING(wait_check, any, wait_check), \
	  ACCESS(EVERYONE, "for this request", TASK, ALL), NO_AUDIT, \
	  ROUTE(cell_route_wait_check), node_op_wait_check) \
	X(WAIT, REQUEST_WRITES | REQUEST_LINK, ENCODING(wait, wait, verdict), \
	  ACCESS(WRITERS, "to wait in a job", WAIT, ALL), NO_AUDIT, \
	  ROUTE(route_wait), node_op_wait) \
	X(SEND, REQUEST_ACTION | REQUEST_DEFERS, ENCODING(send, send, sent), \
	  ACCESS(SUBMITTERS, "to send messages", ROLE, ALL), AUDIT("task.send", LOAD, TASK), \
	  ROUTE(route_send), node_op_send) \
	X(MAILBOX, REQUEST_QUERY, ENCODING(task, any, mailbox), \
	  ACCESS(EVERYONE, "for this request", ROLE, ALL), NO_AUDIT, \
	  ROUTE(route_task), node_op_mailbox) \
	X(ETA, REQUEST_QUERY, ENCODING(task, any, eta), \
	  ACCESS(READERS, "for this query", ROLE, ALL), NO_AUDIT, \
	  ROUTE(route_task), node_op_eta) \
	X(WHAT_IF, REQUEST_READS, ENCODING(what_if, what_if, what_if), \
	  ACCESS(READERS, "for this query", ROLE, ALL), NO_AUDIT, \
	  MERGE(merge_what_if), node_op_what_if) \
	X(TOKEN, 0, ENCODING(token, token, tokens), \
	  ACCESS(ADMINS, "to manage tokens", ROLE, ALL), AUDIT(NULL, ADMIN, TOKEN), \
	  ROUTE(cell_route_token), node_op_token) \
	X(AUDIT, REQUEST_READS | REQUEST_CURSOR, ENCODING(audit, audit, audit), \
	  ACCESS(MANAGERS, "to read the audit log", ROLE, ALL), NO_AUDIT, \
	  MERGE(merge_audit), node_op_audit) \
	X(USAGE, REQUEST_READS, ENCODING(usage, usage, usage), \
	  ACCESS(READERS, "for this query", ROLE, ALL), NO_AUDIT, \
	  MERGE(merge_usage), node_op_usage) \
	X(CELLS, REQUEST_DEFERS | REQUEST_LINK, ENCODING(cells, cells, cells), \
	  ACCESS(EVERYONE, "for this request", ROLE, ALL), NO_AUDIT, \
	  ROUTE(route_local), node_op_cells) \
	X(RELAY, REQUEST_READS, ENCODING(relay, relay, log), \
	  ACCESS(EVERYONE, "for this request", ROLE, ALL), NO_AUDIT, \
	  ROUTE(route_local), node_op_relay) \
	X(RUNS, REQUEST_ONCE | REQUEST_OWN_ONCE | REQUEST_DEFERS | REQUEST_LINK, ENCODING(runs, runs, runs), \
	  ACCESS(READERS, "for this query", ROLE, ALL), AUDIT(NULL, CONTROL, RUNS), \
	  ROUTE(cell_route_runs), node_op_runs) \
	X(CHECK, REQUEST_QUERY, ENCODING(specs, specs, none), \
	  ACCESS(EVERYONE, "for this request", ROLE, ALL), NO_AUDIT, \
	  ROUTE(route_local), node_op_check)
/* clang-format on */

enum request_flag {
	REQUEST_KNOWN = 1,     /* Every row has this flag implicitly. */
	REQUEST_LINK = 2,      /* A client may send it over a link. Without this flag, only another cell may. */
	REQUEST_READS = 4,     /* It changes nothing, so a cell may send it again after a broken link. */
	REQUEST_WRITES = 8,    /* It is refused while the disk is full. */
	REQUEST_ONCE = 16,     /* It takes an idempotency key, and a client on a link always sends one. */
	REQUEST_OWN_ONCE = 32, /* Its handler looks the key up, because only some of its operations change anything. */
	REQUEST_DEFERS = 64,   /* It may cause events after waiting for the store, so it keeps the name of its actor. */
	REQUEST_CURSOR = 128,  /* It can be paged across cells with a cursor. */
	REQUEST_QUERY = REQUEST_READS | REQUEST_LINK,
	REQUEST_ACTION = REQUEST_WRITES | REQUEST_ONCE | REQUEST_LINK
};

/* Returns 1 if the type has the flag. An unknown type has none. */
int request_is(uint32_t type, enum request_flag flag);

/* Returns 1 for the requests that a running attempt needs in order to finish. Repeating one is harmless. */
static inline int request_serves_attempt(uint32_t type)
{
	return type == DTSS_REQUEST_LOG_APPEND || type == DTSS_REQUEST_WAIT;
}

/* Marks a function that a macro declares. The amalgamation makes it static. */
#ifndef DTSS_PRIVATE
#define DTSS_PRIVATE
#endif

#endif
