/* SPDX-License-Identifier: MIT */
#ifndef HUB_H
#define HUB_H

#include <dtss.h>

/*
 * A node with a lock and a thread of its own, for languages whose threads may stand still for long: whatever they do, the
 * thread keeps the leases of what they work on.
 *
 *      any thread ── hub_submit(), hub_take(), ... ──► lock ─► node ◄─ lock ◄── the hub's thread, which waits for the node
 *
 * Each function may be called by any thread, and waits without the lock. Structs are flat, so that other languages can read them.
 * 0, a count or a negative error of the library; then message, of HUB_MESSAGE_MAX bytes or NULL, has a sentence.
 */
struct hub;

#define HUB_MESSAGE_MAX 512

struct hub_config {
	const char *path; /* as in struct dtss_node_config, all of these; NULL: in memory */
	const char *token;
	const char *worker;
	struct dtss_wire *wire; /* replaces path, and token is then only masked in logs; the hub takes ownership */
	uint32_t *reason;
};

/* An attempt to work on. hub_list() returns lists of these. Free each with hub_free(). */
struct hub_work {
	uint64_t task;
	uint64_t fence;
	uint32_t attempt;
	uint32_t state; /* set by hub_list() */
	uint64_t timeout_ms;
	uint64_t allow; /* the warnings that the task allows, as a set of DTSS_WARNING_BIT() */
	uint32_t is_strict;
	uint32_t is_attached; /* 1: the task has ancestors. */
	uint32_t attempts_max;
	size_t len;
	/* One block has the payload, name, queue, schedule, scheduled, owner and token, each with a NUL, then tags and headers. */
	const void *payload;
	const char *name;
	const char *queue;
	/* The required tags, and the names and values of the headers. Each string in these two blocks ends with NUL. */
	const void *tags;
	size_t tags_len;
	const void *headers;
	size_t headers_len;
	/* The schedule that submitted the task, and the scheduled time in RFC 3339 format. Both may be "". */
	const char *schedule;
	const char *scheduled;
	const char *owner; /* or "" */
	const char *token; /* of the attempt, or "" */
	struct hub_work *next;
	const void *spec; /* the whole specification, encoded; NULL unless the hub keeps them */
	size_t spec_len;
	uint32_t history; /* enum dtss_steps_history */
};

/* It is allocated only for a response or a task that has warnings. Free it with hub_warnings_free(). */
struct hub_warnings {
	size_t count;
	struct dtss_warning all[DTSS_WARNINGS_MAX];
};

struct hub_task {
	uint64_t id;
	uint32_t state; /* enum dtss_task_state */
	uint32_t cause; /* enum dtss_cause */
	uint32_t attempts;
	uint32_t lost;       /* its lost attempts, without those that the scheduler has excused */
	uint64_t retried_by; /* the task that replaced this one, or 0 */
	uint64_t retry_of;   /* the task that this one replaced, or 0 */
	uint64_t culprit;    /* the failed dependency of a skipped task, or 0 */
	int64_t created_ns;
	int64_t not_before_ns;
	int64_t started_ns;
	int64_t finished_ns;
	uint64_t snoozes;
	uint64_t has_progress; /* 1: the next three fields are set */
	uint64_t done;
	uint64_t total;
	char progress[256];
	char detail[256]; /* of the last attempt */
	char owner[256];
	char image_digest[136]; /* of the last attempt, or "" */
	uint64_t reason;        /* enum dtss_reason */
	uint64_t control;       /* enum dtss_control, of the last attempt */
	uint64_t has_warnings;  /* hub_describe() returns them. */
	uint64_t session;       /* It changes with each new connection of the hub. */
};

/* A task with its specification. Free a list of these with hub_entries_free(). */
struct hub_entry {
	struct hub_task task;
	struct dtss_task_spec *spec;
	struct hub_entry *next;
	uint32_t runs;     /* its attempts, without those that were declined, released or snoozed */
	uint32_t failures; /* its attempts that have counted against attempts_max */
	struct hub_warnings *warnings;
};

/* A queue, a key or a worker. Free a list of these with hub_shares_free(). */
struct hub_share {
	const char *name;
	const char *owner;
	struct dtss_queue_view queue;   /* set by hub_queue_list() */
	struct dtss_limit_view limit;   /* set by hub_limit_list() */
	struct dtss_worker_view worker; /* set by hub_worker_list(), but of its pointers only name is valid */
	uint64_t worker_is_paused;
	struct dtss_worker_process process; /* set by hub_worker_list() */
	struct hub_share *next;
};

/* A stored schedule; see struct dtss_schedule_view. */
struct hub_schedule_entry {
	const char *name;
	const char *when;            /* NULL: only a signal starts it */
	const char *zone;            /* NULL: UTC */
	struct dtss_task_spec *spec; /* NULL: it submits a workflow, or a task for each worker */
	uint32_t is_paused;
	uint32_t is_dynamic;
	int64_t created_ns;
	int64_t next_ns;
	int64_t last_ns;
	uint64_t last_task;
	struct hub_schedule_entry *next;
};

struct hub_text {
	size_t len;
	char text[65536];
	char missing_tag[72]; /* from hub_why(): a tag of the task that no worker has, or "" */
	int lacks_worker;     /* hub_why(): the task is ready, but no online worker has its tags. */
};

int hub_open(struct hub **ret_hub, const struct hub_config *cfg, char *message);
/* Waits that long for the ends of attempts to be stored, and returns how many are not. */
int hub_flush(struct hub *hub, int timeout_ms);
/* Calls that wait, and all later ones, return DTSS_E_CLOSED. */
void hub_close(struct hub *hub);
/* Frees a hub that is closed, once no call is under way. */
void hub_destroy(struct hub *hub);
/* Returns why the link is down, if waiting is unlikely to fix it; or an empty text. */
int hub_link_problem(struct hub *hub, char *message);
/*
 * Returns the enum dtss_reason for the error that this thread's last request has returned; a second call returns only the
 * general reason. cell_problem, which may be NULL, receives the message if another cell or an older scheduler has caused the
 * error, or else "".
 */
int hub_failure(int error, char *cell_problem);
/* Copies the code of a reason, or of the error's general reason if reason is 0. */
void hub_reason_code(int error, uint32_t reason, char *message);
/* After fork(), in the child: its copy is the parent's, and is left alone but for the descriptors. */
void hub_forked(struct hub *hub);

/* ---- asking: ask.c ---- */

/*
 * After DTSS_E_CONFLICT, ret_ids[0] is the task that has the idempotency key. If a scheduler has not responded after
 * timeout_ms, the result is DTSS_E_UNKNOWN if the request was sent, and otherwise DTSS_E_NOT_LEADER.
 * submitter is that of struct dtss_request, or NULL.
 * Here and in hub_schedule(), the response's warnings go to *ret_warnings, which starts as NULL.
 */
int hub_submit(struct hub *hub, const struct dtss_task_spec *specs, size_t count,
	       const struct dtss_submitter *submitter, uint64_t timeout_ms, uint64_t *ret_ids, char *message,
	       struct hub_warnings **ret_warnings);
int hub_check(const struct dtss_task_spec *spec, char *message); /* as dtss_spec_check() */
int hub_task(struct hub *hub, uint64_t task, struct hub_task *ret_task);
/* Reads the task, and waits up to timeout_ms if it has not ended. Returns 1 if it may have ended since; read it again then. */
int hub_wait(struct hub *hub, uint64_t task, int timeout_ms, struct hub_task *ret_task);
/* The result is in payload and len. Free it with hub_free(). DTSS_E_NOT_FOUND: the task has none. */
int hub_result(struct hub *hub, uint64_t task, struct hub_work **ret_result);
int hub_why(struct hub *hub, uint64_t task, struct hub_text *ret_text);
/* The estimate's text is in ret_text, and ret_eta->text is NULL. */
int hub_eta(struct hub *hub, uint64_t task, struct dtss_eta *ret_eta, struct hub_text *ret_text);
/* Returns 1 if that attempt's wait for the task could deadlock on a limit, and message then says why. */
int hub_wait_check(struct hub *hub, uint64_t task, uint64_t waiter, uint64_t fence, char *message);
int hub_cancel(struct hub *hub, uint64_t task, char *message);
/* Removes a finished task. If a dependent still needs it, the result is DTSS_E_CONFLICT and message names the dependent. */
int hub_remove(struct hub *hub, uint64_t task, char *message);
int hub_promote(struct hub *hub, uint64_t task, char *message);
int hub_retry(struct hub *hub, uint64_t task, uint64_t *ret_id, char *message);
int hub_schedule(struct hub *hub, const struct dtss_schedule *schedule, char *message,
		 struct hub_warnings **ret_warnings);
int hub_unschedule(struct hub *hub, const char *name, char *message);
/* Returns the schedule's field dynamic, or an error. A worker token gets DTSS_E_DENIED. */
int hub_schedule_is_dynamic(struct hub *hub, const char *name, char *message);
/* How many tasks of the group are in each state; [0]: all. ret_tasks has room for DTSS_TASK_STATES. */
int hub_group(struct hub *hub, const char *name, uint64_t *ret_tasks);
void hub_warnings_free(struct hub_warnings *warnings);

/* ---- inspecting tasks: find.c ---- */

int hub_describe(struct hub *hub, uint64_t task, struct hub_entry **ret_list);
/* Returns one page of tasks, and sets query->after to the next page or to 0. The query must not have a time range.
 * cell selects one cell; -1 selects all. If missing is not NULL, the page may lack cells, and missing[CELL] is set to 1 for them. */
int hub_find(struct hub *hub, struct dtss_task_query *query, char *message, int cell, char *missing,
	     struct hub_entry **ret_list);
void hub_entries_free(struct hub_entry *list);

/* ---- queues, limits and workers: share.c ---- */

/* Both functions return one page, and 1 if more pages follow. missing is as for hub_find(). */
int hub_queue_list(struct hub *hub, const char *after, char *message, char *missing, struct hub_share **ret_list);
int hub_limit_list(struct hub *hub, const struct dtss_limit_query *query, char *message, char *missing,
		   struct hub_share **ret_list);
/* Returns all workers that the token may see. */
int hub_worker_list(struct hub *hub, char *missing, char *message, struct hub_share **ret_list);
void hub_shares_free(struct hub_share *list);
int hub_queue_set(struct hub *hub, const struct dtss_queue_settings *settings, char *message);
int hub_limit_set(struct hub *hub, const struct dtss_limit_settings *settings, char *message);

/* ---- stored schedules: schedules.c ---- */

/*
 * what is DTSS_SCHEDULE_GET, _PAUSE, _RESUME or _FIRE, and the list then has the schedule with that name. After _FIRE, its
 * last_task is the new task. With DTSS_SCHEDULE_LIST, the list is the page after name, which may be NULL.
 * Returns 1 if another page follows, 0, or an error. The caller frees the list, which is NULL after an error.
 */
int hub_schedule_request(struct hub *hub, const char *name, char *message, uint32_t what,
			 struct hub_schedule_entry **ret_list);
void hub_schedule_entries_free(struct hub_schedule_entry *list);

/* ---- finding work: list.c ---- */

/* Returns the task as hub_list() would, if it is ready. If it is blocked, returns entries with only its dependencies' IDs. */
int hub_needs(struct hub *hub, uint64_t task, struct hub_work **ret_list);
/*
 * Reads up to limit tasks in these states, starting after *cursor, and sets *cursor to the next page or to 0. Returns the
 * first task for each name and set of tags. Leaves out tasks that no Python worker could run, and those that have a start delay
 * or wait for a message.
 */
int hub_list(struct hub *hub, uint32_t states, uint32_t limit, uint64_t *cursor, struct hub_work **ret_list);

/*
 * Returns the next page of the schedules whose names come after `after`, which may be NULL. An entry has the schedule's task,
 * and the schedule's name as its payload. The task of a workflow or of a dynamic schedule is left empty.
 */
int hub_schedules(struct hub *hub, const char *after, struct hub_work **ret_list);

/* ---- the step records of one attempt: journal.c ---- */

/* Any process that knows the attempt's fencing token can have its journal. The caller serializes the calls on one journal. */
struct hub_journal;

/* Reads the records of earlier attempts. history is that of struct hub_work. It waits for an outage to end. */
int hub_journal_open(struct hub *hub, uint64_t task, uint64_t fence, uint32_t history,
		     struct hub_journal **ret_journal);
void hub_journal_close(struct hub_journal *journal); /* NULL is allowed. */
/* The records are in the order in which they were stored, and each is valid until hub_journal_close(). */
size_t hub_journal_count(const struct hub_journal *journal);
const struct dtss_step_record *hub_journal_at(const struct hub_journal *journal, size_t index);
/* Returns the record with this name, or NULL. */
const struct dtss_step_record *hub_journal_find(const struct hub_journal *journal, const char *name);
/*
 * Appends records with distinct names, and returns once they are durable. DTSS_E_STATE: a name has a record already.
 * DTSS_E_TOO_BIG: a value or all steps of the job would exceed their limit. Records that exceed 2 MiB together take several
 * appends, and a crash may store only the first ones, so put a record that vouches for others last.
 * During an outage it keeps trying, until the attempt or the worker has to stop or DTSS_OUTAGE_MS_MAX has passed.
 */
int hub_journal_add(struct hub_journal *journal, const struct dtss_step_record *records, size_t count);
/*
 * Asks the scheduler about a wait that has no record, and fills in its task, fence and last_message. Returns an enum
 * dtss_verdict or an error. A message or a timeout is recorded under wait->step before it returns. The caller records
 * DTSS_VERDICT_JOBS_ENDED, together with the results.
 */
int hub_journal_wait(struct hub_journal *journal, const struct dtss_wait *wait, char *message);
/*
 * Like hub_journal_wait(), but records nothing, so a message stays unread. The results are those of struct dtss_wait_result, and
 * tell which of several concurrent waits was over first.
 */
int hub_journal_peek(struct hub_journal *journal, const struct dtss_wait *wait, int64_t *ret_over_ns,
		     uint64_t *ret_message_number, char *message);

/* ---- messages: send.c ---- */

/* Returns once the message is durable. submitter, timeout_ms and the errors of an outage are as for hub_submit(). */
int hub_send(struct hub *hub, const struct dtss_send *send, const struct dtss_submitter *submitter, uint64_t timeout_ms,
	     struct dtss_send_result *ret_result, char *message);

/* ---- requests whose response is awaited in a second step: call.c ---- */

struct hub_call;

struct hub_reply {
	int32_t error;                 /* 0, or the error of the submission or of reading the task */
	uint32_t result_attempt;       /* the attempt whose result was read; 0: none */
	uint32_t is_cell_problem;      /* 1: Another cell has caused the error. */
	uint32_t reason;               /* of the error; 0: the general one */
	struct hub_task task;          /* after a submission, only its ID */
	struct hub_warnings *warnings; /* of a submission; the caller frees them */
	struct hub_work *result;       /* NULL: none is included, so use hub_result(). The caller frees it. */
	char message[HUB_MESSAGE_MAX];
};

/*
 * These three never block. They return DTSS_E_AGAIN if the hub is busy or not connected; use hub_submit() or hub_task() then.
 * hub_call_result() reads a task and its result in one round trip. hub_call_success() is cheaper, and gives a running task a
 * few milliseconds. If it finds a success, it sets the task's state and creation time, and a result_attempt of 0 means
 * that there is no result. Otherwise use hub_call_result(). Neither reads more than DTSS_RESULT_SMALL_MAX bytes.
 */
int hub_call_submit(struct hub *hub, const struct dtss_task_spec *spec, const struct dtss_submitter *submitter,
		    uint64_t timeout_ms, struct hub_call **ret_call);
int hub_call_result(struct hub *hub, uint64_t task, struct hub_call **ret_call);
int hub_call_success(struct hub *hub, uint64_t task, struct hub_call **ret_call);
/* Returns 1 with the reply, and frees the call. Returns 0 after timeout_ms, unless that is negative. */
int hub_call_wait(struct hub_call *call, int timeout_ms, struct hub_reply *ret_reply);
/* Frees a call that reads a result, now or when its responses have arrived. It does not wait for them. */
void hub_call_abandon(struct hub_call *call);

/* ---- earlier attempts: history.c ---- */

struct hub_attempt {
	uint32_t number;
	uint32_t cause;    /* enum dtss_cause; DTSS_CAUSE_NONE until the attempt has ended */
	uint32_t failed;   /* 1: it has ended with an error */
	uint32_t declined; /* 1: its worker has left the task to another */
	int64_t started_ns;
	char worker[256];
	char detail[256];
};

/* Copies up to *count attempts of the task, oldest first. Then sets *count to the number of attempts that the task has. */
int hub_attempts(struct hub *hub, uint64_t task, struct hub_attempt *ret_attempts, uint64_t *count);

/* ---- logs and emitted values: output/ ---- */

/*
 * Copies text into a buffer of a running attempt, which is stored in the background and before the outcome. It never waits for
 * the scheduler. What is written after the outcome is dropped.
 *
 * DTSS_LOG_STDOUT and DTSS_LOG_STDERR take pieces of any length, and always return 0. The worker's token becomes "***". Text
 * beyond DTSS_LOG_CHUNK_MAX bytes in a run is dropped, and so is text that the scheduler refuses.
 *
 * DTSS_LOG_VALUES takes one JSON value without a newline, which the caller has checked. DTSS_E_TOO_BIG: it exceeds
 * DTSS_EMIT_LEN_MAX. DTSS_E_FULL: the run has emitted DTSS_LOG_STREAM_MAX bytes. Once the scheduler has refused values, each
 * call returns its error, and the outcome gets DTSS_WARNING_LOST_VALUES.
 */
int hub_write(struct hub *hub, uint64_t task, uint64_t fence, uint32_t stream, const char *text, size_t len);
/* Reads as much of a stream as fits, starting at offset. Attempt 0 is the latest one. */
int hub_read_log(struct hub *hub, uint64_t task, uint32_t attempt, uint32_t stream, uint64_t offset,
		 struct hub_text *ret_text, char *message);
/* Makes a DTSS_REQUEST_VALUES, which waits for up to read->wait_ms. The page may be empty. Free it with hub_values_free(). */
int hub_values(struct hub *hub, const struct dtss_values_read *read, struct dtss_values_page **ret_page, char *message);
void hub_values_free(struct dtss_values_page *page);

/* ---- for event loops: wait.c ---- */

/* Each watch ends once, and hub_watched() then returns the ticket that the caller has chosen for it. */
int hub_watch_fd(struct hub *hub); /* It is readable when a watch has ended. */
/* Ends when the task may have finished. Read the task afterwards, because it may have finished before the call. */
int hub_watch(struct hub *hub, uint64_t task, uint64_t ticket);
/* Ends when hub_values() would have returned, even with an error. The page is discarded, so read it again. */
int hub_watch_values(struct hub *hub, const struct dtss_values_read *read, uint64_t ticket);
int hub_watched(struct hub *hub, uint64_t *ret_tickets, int max);

/* ---- working: work.c ---- */

/* 1 and an attempt, which is given back to hub_free(); 0: there was none in that time, or it has no slots. */
int hub_take(struct hub *hub, int timeout_ms, struct hub_work **ret_work);
void hub_free(struct hub_work *work);
int hub_is_outage(int error); /* dtss_error_is_outage() for Python, which sees only these functions */
/*
 * Like dtss_attempt_classify(), but first adds to *facts the stop request and whether the scheduler supports snoozes.
 * Returns 1 for a success, which is for hub_finish(), and 0 for an outcome for hub_fail(). DTSS_CONTROL_SUSPEND becomes an
 * outage if facts->outage is set, which it must be after hub_journal_add() or hub_journal_wait() has returned an outage.
 */
int hub_classify(struct hub *hub, uint64_t fence, struct dtss_attempt_facts *facts,
		 struct dtss_typed_outcome *ret_outcome);
/*
 * Adds a warning to the outcome that is reported for the attempt, unless it has one with that reason. argument may be NULL.
 * DTSS_E_INVALID: the reason is no warning. DTSS_E_FULL: the attempt has DTSS_OUTCOME_WARNINGS_MAX others.
 */
int hub_warn(struct hub *hub, uint64_t fence, uint32_t reason, const char *argument);
/* Both functions store the outcome in the background. text is the result, or NULL. */
int hub_finish(struct hub *hub, uint64_t task, uint64_t fence, const char *text, size_t len);
/* hub_finish() and hub_take() of a prefetched attempt. Returns NULL, having finished nothing, if it would have to wait. */
struct hub_work *hub_finish_and_take(struct hub *hub, uint64_t task, uint64_t fence, const char *text, size_t len);
/* text, which may be NULL, follows the attempt's stderr on a new line, even if that log is full. Errors: as dtss_outcome_pack(). */
int hub_fail(struct hub *hub, uint64_t task, uint64_t fence, const struct dtss_typed_outcome *outcome, const char *text,
	     size_t len);
/* As dtss_node_progress(). */
int hub_progress(struct hub *hub, uint64_t fence, uint64_t done, uint64_t total, const char *text);
int hub_grace_ms(struct hub *hub);                 /* how long an attempt may take to stop */
int hub_stopping(struct hub *hub, uint64_t fence); /* as dtss_node_stopping(), but 2 after a timeout */
/* Like hub_stopping(), for a caller that does not tell the handler. A success then still survives a lost lease. */
int hub_must_stop(struct hub *hub, uint64_t fence);
/* Returns 1 if the attempt's task was cancelled, 0 if not, or DTSS_E_CLOSED. */
int hub_is_cancelled(struct hub *hub, uint64_t fence);
/* As dtss_node_stop_by(), and sends the heartbeat at once. */
int hub_stop_by(struct hub *hub, uint64_t stop_ms);
/* Restricts the worker and its lists to these queues, from the next change of its tags. Returns the tags that this takes. */
int hub_queues(struct hub *hub, const char *const *queues, size_t count);
/* Before the worker has had slots: returns 1 if the scheduler accepts it, 0 if that is not known yet, or an error. */
int hub_admit(struct hub *hub);
/*
 * Sets the number of slots and, unless tags is NULL, the worker's tags. With no slots, unstarted attempts are released.
 *
 * retiring is 0, or the fencing token of the attempt that the caller reports next. That attempt keeps an extra slot until
 * its outcome is sent. Giving up its slot earlier would reject an assignment that is on its way, and giving it up later
 * would let the scheduler fill it.
 */
int hub_slots(struct hub *hub, uint32_t slots, const char *const *tags, size_t tag_count, uint64_t retiring);

#endif
