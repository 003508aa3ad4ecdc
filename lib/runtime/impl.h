/* SPDX-License-Identifier: MIT */
#ifndef HUB_IMPL_H
#define HUB_IMPL_H

#include <pthread.h>
#include <sys/types.h>
#include "runtime/deadlock.h"
#include "runtime/hub.h"
#include "runtime/recycle.h"

#ifdef __APPLE__
#define HUB_CLOCK CLOCK_REALTIME /* conditions have no other there */
#else
#define HUB_CLOCK CLOCK_MONOTONIC
#endif
#define HUB_ALIGN 16          /* suits any type, as a block from malloc() does */
#define HUB_WAITERS 256       /* lists of those who wait for a task, by its number */
#define HUB_GATHER_NS 2000000 /* While prefetched work is at hand, brief attempts report this late. */
#define HUB_BRIEF_MS 2        /* An attempt that ends within this time reports its start with its end. */
#define HUB_UNWATCH_TURNS 64  /* After so many turns without a waiter, the hub stops receiving events. */

/* A list that a keep function builds. */
struct hub_found {
	struct hub_work *first;
	struct hub_work **last;
	const struct hub *hub; /* for lists of tasks */
	uint64_t cursor;
	int error;
};

/* list.c: appends an entry and returns it, or sets found->error and returns NULL. */
struct hub_work *hub_found_add(struct hub_found *found, const struct dtss_task_spec *spec);
/* list.c: hands the list to the caller, or frees it if rc or found->error reports a failure. */
int hub_found_give(struct hub_found *found, int rc, struct hub_work **ret_list);

/* A request whose answer is awaited. keep copies what the caller wants of it, with the lock. */
struct hub_ask {
	struct dtss_request request;
	void (*keep)(struct hub_ask *ask, const struct dtss_answer *answer);
	/* If set, it is called instead of keep for a response with an error. */
	void (*refused)(struct hub_ask *ask, const struct dtss_answer *answer);
	void *out;
	char *message;
	struct hub_warnings **warnings; /* NULL, or where the warnings of the response go */
	char *cell_problem; /* gets the message only if another cell or an older scheduler has caused the error */
	char *missing;      /* NULL, or DTSS_CELLS_MAX flags for the cells that the response may lack */
	uint64_t due_ns;    /* when a submit is withdrawn, on the monotonic clock; 0: never */
	const char *renamed_field; /* NULL, or a field that the caller names itself */
	int is_renamed;            /* 1: The problem is about that field, and message has only what was expected. */
	int is_cell_problem;
	uint32_t reason; /* of the error in the response; 0: there was no such response */
	int result;
	int done;
	struct hub_ask *next; /* of those that wait */
	pthread_cond_t *came; /* NULL: nobody waits */
	/* If set, it is called with the lock once the request is done. The hub does not use the request afterwards. */
	void (*answered)(struct hub_ask *ask);
	void *owner; /* for keep and answered */
};

/* Waits for the completion of a task; see wait.c. */
struct hub_waiter {
	struct hub_waiter *next;
	uint64_t task;
	uint64_t ticket;                          /* of a watch */
	void (*heard)(struct hub_waiter *waiter); /* is called with the lock, after the waiter has been removed */
	int ended;
};

enum hub_end_state { HUB_END_NEW, HUB_END_RESULT, HUB_END_REPORTED };

/* An attempt that is over: its output and its result are stored first, then its end. */
struct hub_end {
	struct hub_end *next;
	uint32_t state;
	uint32_t has_result;
	uint32_t retires;    /* 1: it is counted in hub.retiring */
	uint32_t suspends;   /* 1: the outcome is a suspension */
	uint64_t again_ns;   /* not before */
	uint64_t give_up_ns; /* when it stops trying to store its result */
	uint64_t fence;
	struct hub_output *output; /* its logs and values, until they are stored */
	struct dtss_outcome outcome;
	char detail[DTSS_DETAIL_LEN_MAX + 1];
	struct hub_ask append;
	char result[];
};

/* A warning of hub_warn() about an attempt that has no outcome yet. */
struct hub_attempt_warning {
	struct hub_attempt_warning *next;
	uint64_t fence;
	uint32_t reason;
	char argument[DTSS_OUTCOME_ARGUMENT_LEN_MAX + 1];
};

/* attempt_warning.c: hub_warn() for a caller that has the lock. */
int hub_attempt_warning_add(struct hub *hub, uint64_t fence, uint32_t reason, const char *argument);
/* attempt_warning.c: moves the attempt's warnings into end->outcome. Call it with the lock. */
void hub_attempt_warnings_attach(struct hub *hub, struct hub_end *end);
void hub_attempt_warnings_free(struct hub_attempt_warning *list);

#define HUB_LIMIT_POLL_MS 100 /* between two checks of a struct hub_limit */

/* Limits the time for which a thread waits for the scheduler, as during a shutdown. */
struct hub_limit {
	/* Returns the limit for the calling thread, or 0 while it has none. It may be called with the lock. NULL: no limits. */
	uint64_t (*ms)(void *ctx);
	void *ctx;
};

/* One wait under such a limit, whose time runs from the first check that finds a limit. */
struct hub_timer {
	const struct hub_limit *limit;
	uint64_t since_ns; /* 0: it is not running */
};

/* See resume.c. */
struct hub_resume {
	struct dtss_wire *wire; /* NULL: DTSS_E_REPLACED is final */
	char worker[DTSS_NAME_LEN_MAX + 1];
	uint64_t epoch;       /* of the scheduler when the node was opened */
	uint64_t again_ns;    /* the earliest time to open another node */
	uint64_t last_fence;  /* the highest one that was taken */
	uint64_t stale_fence; /* the highest one that was taken from an earlier node */
	uint32_t held, stale; /* attempts without an outcome: all, and those of earlier nodes */
};

/* See output/output.h. */
struct hub_outputs {
	char *secret;         /* the worker's token, or NULL */
	pthread_mutex_t lock; /* protects the next two fields */
	struct hub_output *first;
	uint64_t due_ns;   /* The hub's thread looks at them by then. */
	int has_responses; /* 1: an append has been answered since it last looked */
	uint64_t warn_ns;  /* No further loss is logged before this time. */
};

struct hub {
	pthread_mutex_t lock;
	pthread_cond_t came;   /* an attempt for somebody who waits */
	pthread_cond_t stored; /* an end */
	pthread_t thread;
	struct dtss_node *node;
	struct recycler recycler; /* the memory of a node that has a wire */
	int wake[2];
	uint64_t fd_serial; /* what the thread waits for, ... */
	uint64_t until_ns;  /* ... and how long */
	uint64_t due_ns;    /* when the node wants its next step */
	int closing;
	int works;          /* It has had slots, so it is a worker. */
	int64_t started_ns; /* wall clock: when it first set its slots; 0: not yet */
	uint32_t slots;
	uint32_t abandoned;      /* slots that are withheld: see hub_abandon() */
	uint32_t retiring;       /* extra slots: see hub_slots() */
	uint64_t retiring_fence; /* the attempt that was given one last */
	int taking;              /* who waits for an attempt */
	int takes;               /* attempts that wait for them */
	int take_error;
	uint64_t warn_ns; /* No further lost result is logged before this time. */
	int logged;       /* the node's error when hub_log_disk() last looked */
	struct hub_work *work;
	struct hub_work **work_last;
	int keeps_specs; /* see hub_keep_specs() */
	struct hub_ask *asks;
	uint64_t last_token; /* of a request */
	struct hub_limit limit;
	struct hub_end *ends;
	struct hub_end **ends_last;
	int end_count;
	struct hub_outputs outputs;
	struct hub_attempt_warning *attempt_warnings;
	struct hub_waiter *waiters[HUB_WAITERS];
	struct hub_waiter *told; /* of hub_watch(), ended */
	int waiting;
	int idle_turns; /* since somebody last waited, up to HUB_UNWATCH_TURNS */
	int tell[2];
	pthread_condattr_t clock;
	const char **tags; /* one block, which the node borrows; tags[tag_count] is DTSS_TAG_STUCK */
	size_t tag_count;
	int has_stuck_tag; /* 1: the node has that last tag too */
	struct hub_handler_waits handler_waits;
	struct hub_resume resume;
	struct dtss_queue_tags queues;
	void *zone;                                        /* the time zone file that the node asked for last */
	uint64_t (*turn)(void *ctx, struct dtss_time now); /* see hub_attach() */
	void *turn_ctx;
};

/*
 * Like hub_open(). Once the limit has passed, opening fails as it does after DTSS_LINK_PATIENCE_MS, and hub_ask() returns
 * DTSS_E_UNKNOWN, although the scheduler may still execute the request.
 */
int hub_open_limited(struct hub **ret_hub, const struct hub_config *cfg, const struct hub_limit *limit, char *message);
int hub_timer_has_expired(void *timer); /* a struct hub_timer */
/* work.c: from now on, each attempt from hub_take() includes its whole specification. */
void hub_keep_specs(struct hub *hub);
/* end.c: returns 1 while the hub has an outcome of this task that is not stored yet. Call it without the lock. */
int hub_is_storing(struct hub *hub, uint64_t task);
/*
 * wait.c: watches the task, and calls must_sleep(ctx) without the lock. That function reads the task, and returns 1, 0 or an
 * error. After a 1, this one sleeps for up to timeout_ms. It returns that error, 1 if the task may have ended since, or 0.
 */
int hub_await(struct hub *hub, uint64_t task, int timeout_ms, int (*must_sleep)(void *ctx), void *ctx);
/* process.c: gets the ID of this process, for hub_is_inherited(). Returns 0 or DTSS_E_NOMEM. */
int hub_process_id(pid_t *ret_pid);
int hub_is_inherited(pid_t owner); /* Returns 1 in a child that the owner has forked. */
/* address.c: these return 1 if the location is the address of a scheduler, and if that address needs TLS. */
int hub_is_address(const char *location);
int hub_address_is_secure(const char *location);
int hub_is_postgres(const char *location);
const char *hub_location_path(const char *location); /* skips the prefix "shared:", if there is one */
int hub_open_node(struct hub *hub, const struct hub_config *cfg, struct dtss_node **ret_node, char *message);
/* resume.c: lets a hub that was opened with cfg->wire continue after its store has lost commits. */
void hub_resume_enable(struct hub *hub, const struct hub_config *cfg);
uint64_t hub_turn_resume(struct hub *hub, struct dtss_time *now); /* resume.c: when it needs another turn */
/* Takes the lock, or returns DTSS_E_CLOSED without it. */
int hub_enter(struct hub *hub);
/* With the lock: the hub's thread has a turn by then. */
void hub_turn_by(struct hub *hub, uint64_t due_ns);
/* With the lock: lets the node do what there is to do, and gives everybody what came for him. */
void hub_turn(struct hub *hub);
/* With the lock: withdraws the submits that are overdue. Returns when the next one is due. */
uint64_t hub_turn_deadlines(struct hub *hub, struct dtss_time now);
/* Like hub_turn(), but leaves reconnecting, which can block, to the hub's thread. */
void hub_turn_while_connected(struct hub *hub);
int hub_is_connected(struct hub *hub);                           /* with the lock */
uint64_t hub_turn_ends(struct hub *hub, struct dtss_time now);   /* end.c: when they need another turn */
int hub_end_as(struct hub *hub, uint64_t fence, uint32_t cause); /* end.c: with the lock */
void hub_report_process(struct hub *hub);                  /* work.c: tells the node in which process its worker runs */
int hub_resize(struct hub *hub, struct dtss_time now);     /* work.c: passes the slot count to the node */
void hub_advertise(struct hub *hub, struct dtss_time now); /* work.c: passes the tags to the node, if there are any */
struct hub_work *hub_take_prefetched(struct hub *h); /* With the lock. Starts the next attempt, or returns NULL. */
void hub_turn_takes(struct hub *hub, struct dtss_time now); /* work.c */
/* work.c, in a turn: frees the tasks of hung attempts for their retries, and withholds their slots until they return. */
void hub_abandon(struct hub *hub, struct dtss_time now);
void hub_turn_events(struct hub *hub); /* wait.c: after each call on the node, since the next one drops them */
void hub_waiter_add(struct hub *hub, struct hub_waiter *waiter);    /* with the lock */
void hub_waiter_remove(struct hub *hub, struct hub_waiter *waiter); /* with the lock */
void hub_waiters_wake(struct hub *hub);
void hub_waiters_drop(struct hub *hub);
void hub_clock_init(pthread_condattr_t *ret_clock); /* for a condition whose deadlines come from hub_until() */
struct timespec hub_until(int ms);
int hub_pipe(int fds[2]); /* DTSS_E_IO */
void hub_unpipe(int fds[2]);
/* Like pthread_create(), with this stack size. For 0, the size is libc's default, but at least 1 MiB. */
int hub_thread_create(pthread_t *ret_thread, size_t stack, void *(*run)(void *ctx), void *ctx);
/* Starts a thread that blocks all signals, which are for the program's own threads. DTSS_E_NOMEM. */
int hub_thread_start(pthread_t *ret_thread, void *(*run)(void *ctx), void *ctx);
/* From now on, each turn calls this function with the lock. It may begin requests, and returns when it needs the next turn. */
void hub_attach(struct hub *hub, uint64_t (*turn)(void *ctx, struct dtss_time now), void *ctx);
void hub_poke(struct hub *hub); /* Asks the hub's thread for a turn, without the lock. */
int hub_spec_copy(const struct dtss_task_spec *spec, struct dtss_task_spec **ret_copy); /* find.c */
void hub_answered(struct hub *hub, const struct dtss_answer *answer);                   /* ask.c */
int hub_begin(struct hub *hub, struct hub_ask *ask);                                    /* ask.c: with the lock */
/* ask.c, with the lock: ignores the response to a request that has begun, so that the caller may free it. */
void hub_ask_forget(struct hub *hub, struct hub_ask *ask);
/* ask.c: copies the IDs of a DTSS_REQUEST_SUBMIT to ask->out. */
void hub_keep_ids(struct hub_ask *ask, const struct dtss_answer *answer);
/* ask.c: copies the bytes of a DTSS_REQUEST_LOG_READ to ask->out, which is a struct hub_text. */
void hub_keep_log(struct hub_ask *ask, const struct dtss_answer *answer);
/* ask.c: stores a copy of those bytes in the struct hub_work * at ask->out, or NULL without memory. */
void hub_keep_result(struct hub_ask *ask, const struct dtss_answer *answer);
/* ask.c: sends the request and waits for its response. Call it without the lock. */
int hub_ask(struct hub *hub, struct hub_ask *ask, uint32_t type);
/* ask.c: the same for several requests at once, whose types are set. Each gets its own result. */
void hub_ask_all(struct hub *hub, struct hub_ask *const *asks, size_t count);
/* ask.c: converts the task with that index in the current response. */
void hub_task_of(struct hub *hub, const struct dtss_task_view *view, size_t index, struct hub_task *ret_task);
/* work.c: copies the fields that a worker needs, and the token, which may be NULL. Returns NULL without memory. */
struct hub_work *hub_work_new(const struct dtss_task_spec *spec, const char *token);
/* zone.c: ctx points to the pointer to its buffer, which the caller frees. */
int hub_zone(void *ctx, const char *name, const void **ret_bytes, size_t *ret_len);
void hub_asks_drop(struct hub *hub, int error); /* ask.c */
/* ask.c: as hub_ask(), to define a schedule. It also warns if the schedule lacks a zone; zone_option names the fix. */
int hub_ask_schedule(struct hub *hub, struct hub_ask *ask, const struct dtss_schedule *schedule,
		     const char *zone_option);
/* warning.c: appends a copy, and allocates *warnings if it is NULL. Without room or memory, it does nothing. */
void hub_warning_add(struct hub_warnings **warnings, const struct dtss_warning *warning);
/* warning.c: returns 1 if the cron expression means other times in UTC than in this process's time zone. */
int hub_cron_depends_on_zone(const char *when);

enum hub_terms { HUB_TERMS_PYTHON = 1, HUB_TERMS_C, HUB_TERMS_CPP };

/* Appends to message the option in which spec differs from the task that has its key, if that can be determined. */
void hub_explain_conflict(struct hub *h, const struct dtss_task_spec *spec, uint64_t task, enum hub_terms terms,
			  char *message);

#endif
