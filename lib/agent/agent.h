/* SPDX-License-Identifier: MIT */
#ifndef DTSS_AGENT_AGENT_H
#define DTSS_AGENT_AGENT_H

#include <dtss/agent.h>
#include <dtss/limits.h>
#include "codec/prefetch.h"

/*
 * An attempt on this worker.
 *
 *            refuse
 *     NONE ───────────────────────────────────────────────────────┐
 *      │ accept                                                   ▼
 *      ▼             term, kill: it never starts                 ENDED ── acked ──► GONE: FORGET, then no more
 *    QUEUED ────────────────────────────────────────────────────► ▲
 *      │ give: START is handed out                                │
 *      ▼                                                          │
 *   STARTING ─────────────────────────────────────────── ended ──►┤
 *      │   │ started                                              │
 *      │   ▼                                                      │
 *      │  RUNNING ────────────────────────────────────── ended ──►┤
 *      │   │ term                                                 │
 *      ├───┴───────► STOPPING (SIGTERM) ──────────────── ended ──►┤
 *      │ kill           │ kill                                    │
 *      └────────────────┴────► KILLING (SIGKILL) ─────── ended ──►┘
 *
 * The table is agent_attempt_next in attempt.c, and agent_attempt_apply() is the only writer of the state.
 */
enum agent_state {
	AGENT_NONE = 0,
	AGENT_QUEUED,   /* not yet handed out; may wait for an older attempt of the same task to end */
	AGENT_STARTING, /* handed out, start not yet confirmed by the driver */
	AGENT_RUNNING,
	AGENT_STOPPING,
	AGENT_KILLING,
	AGENT_ENDED, /* reported until acknowledged */
	AGENT_GONE,
	AGENT_STATES
};

enum agent_input {
	AGENT_IN_ACCEPT,
	AGENT_IN_REFUSE,
	AGENT_IN_GIVE,
	AGENT_IN_STARTED,
	AGENT_IN_TERM,
	AGENT_IN_KILL,
	AGENT_IN_ENDED,
	AGENT_IN_ACKED,
	AGENT_INPUTS
};

#define AGENT_LONG_GRACE_MS 30000 /* of a task with DTSS_LABEL_LONG_GRACE */

struct agent_attempt {
	uint32_t has_stall_grace; /* 1: it was running at the agent's last stall; see standstill.c */
	struct agent_attempt *agenda_prev;
	struct agent_attempt *agenda_next;
	dtss_task_id task;
	uint64_t fence;
	uint64_t epoch; /* of who gave it */
	uint32_t attempt;
	uint32_t cause; /* why it is being stopped; NONE: it is not */
	uint8_t state;  /* enum agent_state */
	uint8_t on_agenda;
	uint8_t waits;      /* X6: an older attempt of the task has not ended yet */
	uint8_t prefetched; /* It is QUEUED, and waits for a slot. */
	uint8_t awaited;    /* a newer one was made to wait for it */
	uint8_t given;      /* the driver knows it */
	uint8_t stop_given; /* the driver was told to stop it */
	uint8_t started;
	uint8_t started_acked;
	uint8_t has_image;       /* detail starts with the digest of its image */
	uint8_t has_usage;       /* peak_kib and cpu_ms are set */
	uint8_t covered;         /* the member list is recent enough to extend this attempt's lease: members.c */
	uint8_t orphan;          /* of a store or an incarnation that is over: nobody wants its end */
	uint8_t has_alternative; /* as in its assignment; the saved state does not include it */
	uint8_t has_long_grace;  /* It has DTSS_LABEL_LONG_GRACE; the saved state does not include this. */
	uint8_t history;         /* likewise */
	void *spec;              /* until it has started */
	size_t spec_len;
	size_t token_size; /* The token follows the specification in its block. 0: there is none. */
	uint64_t timeout_ms;
	uint64_t timeout_ns; /* DTSS_NEVER before the start */
	uint64_t kill_ns;    /* while STOPPING */
	uint64_t
		lease_from_ns; /* sending of the last acknowledged heartbeat that listed it, or of that in its ASSIGN */
	uint64_t lease_ms;
	uint64_t extended_from_ns; /* sending of the last heartbeat whose response had an extended lease for it */
	uint64_t extended_ms;      /* the length of that lease; 0: there is none */
	uint64_t started_told_ns;  /* when a heartbeat carried the report last; 0: none did */
	uint64_t ended_told_ns;
	uint64_t listed_from; /* number of the first heartbeat that listed it; 0: none did */
	uint64_t assigned_ns; /* 0: unknown, because the saved state does not include it */
	uint64_t done_ns;     /* when the work finished; 0: unknown */
	uint64_t peak_kib;
	uint64_t cpu_ms;
	struct dtss_outcome outcome;
	char detail[DTSS_DETAIL_LEN_MAX + 1];
};

struct agent_member {
	uint64_t denied_ns;    /* when the newest request began that it refused or denied; 0: there was none */
	uint64_t responded_ns; /* likewise, without refusals; it is not saved, because the next probe restores it */
	char url[DTSS_MEMBER_URL_MAX + 1];
};

/* The schedulers of a shared store, as its leader has listed them. */
struct agent_cluster {
	struct agent_member *members; /* room for DTSS_MEMBERS_MAX; NULL until a list arrives */
	size_t count;
	uint32_t version; /* 0: the list is not of the current epoch, and grants nothing */
	uint32_t denied;  /* 1: every member has denied since the last response */
	uint64_t grace_ms;
	uint64_t sent_ns; /* of the newest heartbeat whose response had a list */
};

/*
 * attempts[] is sorted by fence, so that every order in here is the scheduler's. The agenda is the order in which the
 * attempts came to need an action; which one follows from the state when it is handed out.
 *
 * A new field here or in an attempt also needs a line in save.c.
 */
struct dtss_agent {
	uint64_t stall_until_ns;    /* the end of the stall grace */
	uint64_t shutdown_until_ns; /* the end of the shutdown grace, ... */
	uint64_t shutdown_epoch;    /* ... which covers the attempts of this epoch and of earlier ones */
	uint64_t orphan_ms;         /* by the last answer */
	uint32_t refused;           /* 1: connections are, since that */
	uint64_t stood_ns;          /* in all */
	uint64_t asked;             /* the heartbeat whose answer says whether they go on; 0: it has not asked */
	uint32_t scheduler_release; /* as it said with its last answer */
	uint64_t release_epoch;     /* the epoch of that scheduler */
	struct agent_cluster cluster;
	struct dtss_mem mem;
	struct dtss_time now; /* of the last verb */

	/* who we are; strings, tags and resources are in one block */
	void *identity_block;
	size_t identity_size;
	const char *name;
	const char *address;
	const char **tags;
	struct dtss_resource *resources;
	size_t tag_count;
	size_t resource_count;
	uint64_t incarnation;
	uint64_t kill_grace_ms;
	uint32_t max_tasks;
	uint32_t release;    /* of the configuration, but at most DTSS_RELEASE */
	uint32_t containers; /* enum dtss_containers_flag */

	/* what the scheduler said */
	uint8_t identity[DTSS_IDENTITY_LEN];
	uint64_t epoch;
	uint64_t fence_seen;
	uint64_t heartbeat_ms;
	uint64_t lease_ms;
	uint8_t stale;
	uint8_t closed; /* after a reset, until the new store accepted a heartbeat: assignments may be the old one's */
	uint8_t notice_stale; /* to be handed out */
	uint8_t notice_reset;

	/* draining */
	uint8_t draining;
	uint64_t drain_ns; /* what runs is stopped then */
	uint64_t stop_ns;  /* the stop deadline that heartbeats announce; 0: none. A saved state has it as drain_ns. */

	/* heartbeats */
	uint8_t changed;         /* The scheduler should hear of a change ... */
	uint64_t changed_ns;     /* ... at this time. */
	uint32_t start_delay_ms; /* see agent_delay_starts() */
	uint8_t long_poll;       /* DTSS_AGENT_LONG_POLL */
	uint8_t accepted;        /* the last heartbeat that was answered was taken */
	uint8_t more;            /* the last one could not carry all reports */
	uint8_t send;            /* one is to be handed out */
	uint64_t sent_ns;        /* mono time of the last */
	uint64_t number;         /* of the last; 0: none yet */
	uint64_t answered;       /* the highest that was answered */
	uint64_t reset_number;   /* those up to here were for another store */
	int64_t answered_ns;
	uint64_t sent[DTSS_AGENT_SENT_MAX]; /* sending times, by number modulo the length */
	struct dtss_message message;

	/* held attempts; the three arrays are in one block */
	struct agent_attempt **attempts;
	struct dtss_held *held;
	struct dtss_report *reports;
	size_t count;
	size_t cap;
	size_t alive; /* accepted and not ended */
	size_t orphans;
	uint64_t deadline_floor_ns; /* No attempt has an earlier deadline; see deadline.c. It is not saved. */
	uint64_t task_max;          /* No attempt is of a task with a greater id. */
	struct agent_attempt *agenda_first;
	struct agent_attempt *agenda_last;

	/* prefetch.c; these follow from the tags and the attempts, so they are not saved */
	uint32_t prefetch_max;
	uint32_t prefetched;
	uint64_t prefetch_from; /* No prefetched attempt has a lower fencing token. */
	int has_offered;        /* 1: prefetch_max is or was above 0. */
	int has_spare_slot;     /* 1: the tags offer a slot for notifications. */

	/* The last short specification that was fully checked, and whose queue the current tags serve. */
	uint8_t checked[512];
	size_t checked_len; /* 0: there is none. */
	uint64_t checked_timeout_ms;

	uint64_t started_total;
	uint64_t ended_total;
	uint64_t fenced_total;
};

/* attempt.c */
void agent_attempt_apply(struct agent_attempt *t, uint32_t input);
int agent_attempt_alive(const struct agent_attempt *t); /* accepted and not ended */
struct agent_attempt *agent_attempt_find(const struct dtss_agent *a, uint64_t fence);
size_t agent_attempt_lower(const struct dtss_agent *a, uint64_t fence); /* index of the first that is not below fence */
int agent_attempt_reserve(struct dtss_agent *a);                        /* room for one more; DTSS_E_NOMEM */
void agent_attempt_insert(struct dtss_agent *a, struct agent_attempt *t);
void agent_attempt_remove(struct dtss_agent *a, struct agent_attempt *t); /* and frees it */
void agent_attempt_free(struct dtss_agent *a, struct agent_attempt *t);
void agent_spec_release(struct dtss_agent *a, struct agent_attempt *t);
void agent_block_free(struct dtss_agent *a);

/* started.c: gives a running attempt a new time limit, counted from its start. Any other attempt is left alone. */
void agent_timeout_change(const struct dtss_agent *a, struct agent_attempt *t, uint64_t timeout_ms);

/* agenda.c */
void agent_agenda_add(struct dtss_agent *a, struct agent_attempt *t);
void agent_agenda_remove(struct dtss_agent *a, struct agent_attempt *t);

/* stopping.c */
void agent_stop(struct dtss_agent *a, struct agent_attempt *t, uint32_t cause, int force);
void agent_end(struct dtss_agent *a, struct agent_attempt *t, uint32_t input); /* t may be gone afterwards */
void agent_acked(struct dtss_agent *a, struct agent_attempt *t);               /* likewise */
void agent_disown(struct dtss_agent *a); /* every attempt: stopped, and its end is nobody's business */

/* lease.c */
struct agent_deadline {
	uint64_t term_ns; /* The attempt is asked to stop ... */
	uint64_t kill_ns; /* ... and then killed. */
};

/* Returns the deadline of a grant with this start and length. */
struct agent_deadline agent_window(const struct dtss_agent *a, uint64_t start_ns, uint64_t length_ms);
/* Returns until when the attempt may run if the agent hears nothing more from a scheduler. */
struct agent_deadline agent_lease_deadline(const struct dtss_agent *a, const struct agent_attempt *t);
/* Renews the attempt's lease from a time at which no scheduler was leading, unless it has already expired. */
void agent_lease_renew_leaderless(const struct dtss_agent *a, struct agent_attempt *t, uint64_t from_ns);

/* deadline.c */
uint64_t agent_ns_after(uint64_t from_ns, uint64_t ms); /* saturates below DTSS_NEVER */
uint64_t agent_attempt_deadline(const struct dtss_agent *a, const struct agent_attempt *t);
void agent_deadlines(struct dtss_agent *a);
uint64_t agent_deadline_next(const struct dtss_agent *a);
/* Records that an attempt may now have this deadline. */
void agent_floor_lower(struct dtss_agent *a, uint64_t deadline_ns);
/* Records that any deadline may have moved. */
void agent_floor_reset(struct dtss_agent *a);

/* heartbeat.c */
void agent_changed(struct dtss_agent *a);
void agent_changed_by(struct dtss_agent *a, uint64_t due_ns);
uint64_t agent_heartbeat_due(const struct dtss_agent *a);
void agent_heartbeat_make(struct dtss_agent *a);
uint32_t agent_used(const struct dtss_agent *a);

/* absence.c */
void agent_follow(struct dtss_agent *a, uint64_t epoch); /* a message of it has come */
void agent_grant_shutdown(struct dtss_agent *a, uint64_t away_ms, uint64_t sent_ns);

/* members.c */
int agent_members_alloc(struct dtss_agent *a);                                        /* DTSS_E_NOMEM */
int agent_members_reserve(struct dtss_agent *a, const struct dtss_message_answer *m); /* DTSS_E_INVALID, DTSS_E_NOMEM */
void agent_members_learn(struct dtss_agent *a, const struct dtss_message_answer *m, uint64_t sent_ns);
void agent_members_void(struct dtss_agent *a);               /* another leader or store has appeared */
int agent_members_cover(const struct dtss_agent *a);         /* 1: the list covers an attempt that is assigned now */
uint64_t agent_members_until_ns(const struct dtss_agent *a); /* the end of the grace period; 0: it has not begun */
void agent_members_free(struct dtss_agent *a);

/* prefetch.c */
void agent_prefetch_configure(struct dtss_agent *a); /* The tags have changed. */
void agent_prefetch_hold(struct dtss_agent *a, struct agent_attempt *t);
void agent_prefetch_fill(struct dtss_agent *a);                  /* Gives the free slots to prefetched attempts. */
void agent_prefetch_return(struct dtss_agent *a, uint64_t task); /* 0: of every task */
void agent_prefetch_outcome(struct agent_attempt *t);
void agent_prefetch_poll(struct dtss_agent *a);
uint64_t agent_report_ns(const struct dtss_agent *a, uint32_t delay_ms); /* when a new report is due */
/* Returns 1 if the end of the attempt may wait for other reports. A crash during that wait repeats the attempt's work. */
int agent_attempt_brief(const struct dtss_agent *a, const struct agent_attempt *t);

/* release.c */
/*
 * Returns 1 if the scheduler has stated a release. A program that builds its own responses may state none, and then gets no
 * stop deadline, and no usage or duration in the detail of an outcome.
 */
int agent_scheduler_is_stated(const struct dtss_agent *a);
/* Returns 1 if the attempt must not start until the scheduler that assigned it has stated its release. */
int agent_awaits_release(const struct dtss_agent *a, const struct agent_attempt *t);
/* Returns an unstarted attempt to a scheduler that is too old, or asks for the response that the attempt awaits. */
void agent_release_check(struct dtss_agent *a, struct agent_attempt *t);

/* last.c */
int agent_recall(struct dtss_agent *a, const struct dtss_message *last); /* DTSS_E_INVALID, DTSS_E_NOMEM */

/* answer.c, assign.c */
void agent_answer(struct dtss_agent *a, const struct dtss_message_answer *m);
int agent_assign(struct dtss_agent *a, const struct dtss_message_assign *m);

/* Takes note of the time; it never goes back. */
void agent_awake(struct dtss_agent *a, uint64_t now_ns); /* standstill.c: before the time goes on */
void agent_enter(struct dtss_agent *a, struct dtss_time now);
/* Like agent_enter(), but the caller must lower or reset deadline_floor_ns if it makes a deadline earlier. */
void agent_enter_keeping_floor(struct dtss_agent *a, struct dtss_time now);

/* S71: returns 1 if the scheduler would conclude from the attempt's end alone that it never started. */
static inline int agent_end_needs_start(const struct agent_attempt *t)
{
	return t->outcome.cause == DTSS_CAUSE_RELEASED || t->outcome.cause == DTSS_CAUSE_REJECTED;
}

#endif
