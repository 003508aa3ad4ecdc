/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_OPS_H
#define DTSS_NODE_OPS_H

#include "node/kernel/node.h"
#include "node/ops/deps/follow.h"
#include "node/ops/remove/needed.h"
#include "node/ops/log/log.h"
#include "node/ops/log/steps.h"
#include "node/ops/log/values.h"
#include "node/ops/flow/pending.h"
#include "node/ops/run/run.h"
#include "node/ops/schedule/schedule.h"
#include "node/ops/task/prune.h"

/*
 * The operations. A handler gets a request that is authorised, belongs to this cell and is no repetition, while the node has
 * an engine. It answers the request, now or in a callback, with node_answer() or one of its variants.
 */
#define X(name, flags, encoding, access, audit, route, handler) DTSS_PRIVATE node_handler handler;
REQUEST_TYPES(X)
#undef X

struct link_hello;
struct link_welcome;

/* What access control adds to schedules and to the server of links. */
struct access_hooks {
	/* Checks an operation on an existing schedule. Returns 1 if it has denied the request. */
	int (*schedule_op)(struct dtss_node *n, struct node_request *r, uint32_t what, const struct dtss_schedule *def);
	/* Notes the changed fields in the request's audit entry. */
	void (*schedule_changed)(struct node_request *r, const struct dtss_schedule *old,
				 const struct dtss_schedule *def);
	/* As node_access_role(), dtss_node_authorize_heartbeat() and node_audit_denied(). */
	int (*role)(struct dtss_node *n, struct node_request *r);
	int (*heartbeat)(struct dtss_node *n, const struct dtss_principal *p, struct dtss_message *message,
			 struct dtss_heartbeat_room *room, struct dtss_problem *ret_problem);
	void (*denied)(const struct dtss_node *n, const struct dtss_principal *p, const char *address,
		       const struct dtss_problem *problem);
	/* As node_owner_rights(), for an owner that is not NULL. */
	int (*rights)(const struct dtss_sched *s, const char *owner, struct keep *k,
		      const struct dtss_principal **ret_rights);
};

/* As the op of a query for run_list() that has only a schedule and both times, this includes the runs in other cells. */
#define RUN_LIST_ALL_CELLS UINT32_MAX
/* Likewise, this lists the copies of run_archive_success() instead. */
#define RUN_LIST_SUCCESSES (UINT32_MAX - 1)

/* A read of the newest try of a task in another cell. It must live as long as its request. */
struct node_remote_read {
	void (*visit)(struct node_request *r, const struct dtss_task_view *task); /* It must not answer the request. */
	node_resume *then; /* continues the request, also if the read has failed */
	int result;
};

/* What cells add to the parts below them. The function of the same name in node/cells describes each. */
struct cell_hooks {
	/* For operations, while n->cells exists. */
	int (*submit_is_stale)(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs,
			       size_t count);
	void (*submit_will_wait)(const struct dtss_node *n, struct node_request *r);
	int (*submitter_look_up)(struct dtss_node *n, struct dtss_time now, struct node_request *r);
	int (*submitter_forward)(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct dtss_request *request);
	void (*read_task)(struct dtss_node *n, struct dtss_time now, struct node_request *r, dtss_task_id id,
			  struct node_remote_read *read);
	int (*retry_is_refused)(struct dtss_node *n, struct node_request *r, const char *queue);
	int (*has_queue)(const struct dtss_node *n, const char *queue);
	int (*list_elsewhere)(struct dtss_node *n, struct dtss_time now, struct node_request *r);
	int (*list_is_partial)(const struct node_request *r);
	int (*any_removed)(const struct dtss_node *n);
	int (*is_lookup)(const struct node_request *r);
	void (*explain)(const struct dtss_node *n, struct node_request *r, struct dtss_explanation *explanation);
	const char *(*next_queue)(const struct dtss_node *n, size_t *at); /* while n->map exists */
	/* For tokens. */
	int (*map_admit_token)(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_token_request *request);
	int (*map_touch)(struct dtss_node *n, struct dtss_time now);
	/* For the server of links. */
	int (*turns_away)(const struct dtss_node *n, const struct link_hello *hello, struct link_welcome *welcome);
	int (*is_other)(const struct dtss_node *n, const uint8_t *identity);
	void (*waiters_note)(struct dtss_node *n, const struct node_request *r);
	int (*waiters_tell)(struct dtss_node *n, struct node_request *r);
	void (*waiters_forget)(struct dtss_node *n, struct dtss_guest *guest);
	int (*await_round)(struct dtss_node *n);
};

struct node_ops {
	const struct access_hooks *access; /* NULL: the part is omitted */
	const struct cell_hooks *cells;    /* likewise */
	struct node_schedules schedules;
	struct node_runs runs;
	struct node_retention *retention;     /* NULL: everything is kept */
	struct node_event_names *event_names; /* events/names.c; NULL until events are first filtered */
	struct node_ledger *ledger;           /* NULL: there is no accounting */
	struct node_follow follow;
	struct node_pending pending;
	struct node_needed needed;
	uint64_t parked_until_ns;
	uint64_t tasks_bytes_max; /* from dtss_node_limit_tasks_bytes() */
	uint64_t output_fence;    /* No attempt with a higher fencing token has written to stdout or stderr. */
	struct node_prune prune;
	struct node_values values;
	struct node_queue bulk;             /* MANY requests that wait for their parts */
	uint64_t retried[NODE_RETRIED_MAX]; /* a ring of the IDs that were last retried or removed */
	uint64_t retried_count;
	uint64_t skipped[DTSS_SLOT_ENUM_END]; /* scheduled times and signals, by reason */
	int has_files;                        /* 1: tasks may have uploads and artifacts. */
	char files_expected[192]; /* Otherwise, the reason from dtss_node_files(); "": the program stores no files. */
	char notify_default[DTSS_NOTIFY_DEFAULT_LEN_MAX + 1]; /* from dtss_node_notify_default() */
};

/* task/files.c: returns 1 if it has refused the request, because a new task has files that cannot be stored. */
int node_files_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count);

/* task/engine.c, queue/engine.c: calls of the engine that are recorded, as in kernel/engine.c */
/* hashes: as of retry_submit() */
int node_engine_submit(struct dtss_node *n, struct dtss_time now, const struct dtss_task_spec *specs,
		       const uint64_t *hashes, size_t count, dtss_task_id *ret_ids, uint8_t *ret_known);
int node_engine_retry(struct dtss_node *n, struct dtss_time now, dtss_task_id id, const struct retry_from *from,
		      dtss_task_id *ret_id);
int node_engine_remove(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint32_t state);
int node_engine_queue_set(struct dtss_node *n, struct dtss_time now, const struct dtss_queue_settings *settings);
int node_engine_limit_set(struct dtss_node *n, struct dtss_time now, const struct dtss_limit_settings *settings);

/* deps/array.c: if the ID is an index that its array has not created yet, creates it. Returns 1 if it has refused the request. */
int node_array_reach(struct dtss_node *n, struct dtss_time now, struct node_request *r, dtss_task_id id);

/* task/submit.c */
void node_submit_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_spec *specs, size_t count);
/*
 * Returns 1 if the submission would create a task, 0 if all its idempotency keys are known, or DTSS_E_INVALID.
 *
 * S2: the engine answers a repeated submission from its keys alone. Such a submission goes to the engine at once, even if
 * the store is full or a dependency has been removed since.
 */
int node_submit_adds(const struct dtss_node *n, const struct dtss_task_spec *specs, size_t count);

/* task/query.c: GET and EXPLAIN of a task from the store */
void node_get_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view);
void node_explain_task(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_task_view *view);

/* task/lookup.c: tasks that the engine no longer holds */
void node_lookup(struct dtss_node *n, struct node_request *r);     /* r->task, once the store is current */
void node_lookup_ask(struct dtss_node *n, struct node_request *r); /* the same, now */
/* Asks the store for any task. resume passes the completion to node_found_task(). */
void node_ask_task(struct dtss_node *n, struct node_request *r, uint64_t task, node_resume *resume);
/* Returns 0 and the task, which the caller frees with node_found_free(); DTSS_E_NOT_FOUND, or another error. */
int node_found_task(struct dtss_node *n, uint64_t task, const struct dtss_store_done *done, struct node_found *ret);

/* task/retention.c: finished tasks that are old, or too many */
void node_retention(struct dtss_node *n, struct dtss_time now); /* starts the next batch if one is due */
void node_retention_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
int node_retention_asked(const struct dtss_node *n, uint64_t serial); /* 1: that completion is for it; 0: any */
uint64_t node_retention_next_ns(const struct dtss_node *n);
void node_retention_again(struct dtss_node *n); /* the engine was loaded anew: what it removed may be there again */
/* Notes that a task which a rule has selected stays, so that it no longer counts towards the rule's limits. */
void node_retention_kept(struct dtss_node *n, const struct node_expiry *expiry);
void node_retention_close(struct dtss_node *n);
/* A task, or the record of a run, is too old if it finished before this time. 0: none is. */
int64_t node_retention_until(const struct dtss_node *n, struct dtss_time now, const char *queue, uint32_t state);
int64_t node_retention_runs_until(const struct dtss_node *n, struct dtss_time now);
uint64_t node_retention_runs_max(const struct dtss_node *n);

/* list/ */
void node_list_begin(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);
int node_list_ids_check(struct dtss_node *n, struct node_request *r,
			const struct dtss_task_query *query); /* 0: refused */
/* Returns 1 if the task passes the flags of a query, except DTSS_FIND_NO_INDICES, and the request's principal may list it. */
int node_list_shows(const struct node_request *r, uint32_t flags, const struct dtss_task_view *view,
		    const struct record_links *links);
void node_list_ids_begin(struct dtss_node *n, struct node_request *r, const struct dtss_task_query *query);

/* group/owner.c */
int node_access_sees_group(const struct dtss_node *n, const struct dtss_principal *p, const char *name);
/* Returns 1 if a scheduled task would join or wait for a group of another owner. */
int node_access_intrudes(const struct dtss_node *n, const struct dtss_task_spec *spec);

#endif
