/* SPDX-License-Identifier: MIT */
#ifndef DTSS_MESSAGE_H
#define DTSS_MESSAGE_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/mem.h>
#include <dtss/worker.h>

#define DTSS_IDENTITY_LEN 16

/*
 * What agents and scheduler say to each other.
 *
 *      agent  -- HEARTBEAT (with its reports) -->  scheduler
 *      agent  <------------ ANSWER --------------  scheduler     one for each heartbeat that arrived
 *      agent  <-------- ASSIGN, STOP ------------  scheduler
 *
 * Any of them may be lost, repeated or overtaken by another; heartbeats repair it.
 */
enum dtss_message_type {
	DTSS_MESSAGE_HEARTBEAT = 1,
	DTSS_MESSAGE_ANSWER = 2,
	DTSS_MESSAGE_ASSIGN = 3,
	DTSS_MESSAGE_STOP = 4
};

struct dtss_message_heartbeat {
	struct dtss_heartbeat heartbeat;
	uint8_t identity[DTSS_IDENTITY_LEN]; /* the store that the agent belongs to; zeros: not yet any */
	const struct dtss_report *reports;   /* applied before the list of attempts */
	size_t report_count;
};

/* Acknowledges a report, which the agent need not send again. An entry with task 0 and the result DTSS_E_STALE
 * warns the agent that it has taken the name of a worker that may still be running. */
struct dtss_ack {
	dtss_task_id task;
	uint64_t fence;
	uint32_t kind;  /* enum dtss_report_kind that was reported */
	int32_t result; /* DTSS_OK, or DTSS_E_FENCED: refused as stale */
};

/* The stored terms of a running attempt that differ from those of its assignment. */
struct dtss_terms {
	uint64_t fence;
	uint64_t lease_ms;   /* its extended lease, counted from the sending of the heartbeat; 0: it has none */
	uint64_t timeout_ms; /* its changed time limit, counted from its start; 0: unchanged */
};

struct dtss_message_answer {
	uint64_t number;      /* of the heartbeat that this answers */
	uint64_t incarnation; /* likewise */
	uint64_t epoch;       /* the scheduler's; an agent refuses lower ones than it has seen */
	uint8_t identity[DTSS_IDENTITY_LEN];
	int32_t result; /* DTSS_OK: the leases of the listed attempts are renewed from the time of sending.
	                         DTSS_E_STALE: a newer incarnation is registered, the agent must end. Others: not accepted */
	uint32_t reserved;
	uint64_t lease_ms;
	uint64_t heartbeat_ms; /* how often to send one */
	const struct dtss_ack *acks;
	size_t ack_count;
	uint32_t release; /* DTSS_RELEASE of the scheduler; 0: of the first, or it answers an agent of the first */
	uint32_t reserved_too;
	uint64_t away_ms; /* it goes, and nobody gives away for so long what the agent has; 0: it stays */
	uint64_t
		orphan_ms; /* while its address refuses connections nobody leads, and work may go on for so long; 0: that
	                       proves nothing */
	uint64_t watched;  /* another number whenever the schedules change that wait for files; 0: none does */
	/* Only from a shared store, and only to a worker with the tag DTSS_TAG_RELEASE_3. See dtss_agent_member(3). */
	const char *members;      /* the URLs of the cluster's schedulers, separated by commas; NULL: no list */
	uint64_t members_version; /* from 1; within one epoch, it grows whenever the list or grace_ms changes */
	uint64_t grace_ms;        /* how long attempts may continue while none of these members leads */
	const struct dtss_terms
		*terms; /* only to a worker with the tag "dtss:7": for attempts that the heartbeat lists */
	size_t term_count;
};

struct dtss_message_assign {
	dtss_task_id task;
	uint64_t fence;
	uint64_t epoch;
	uint64_t incarnation; /* of the worker that is meant */
	uint64_t lease_ms;
	uint32_t attempt;
	uint32_t reserved; /* 0, except for DTSS_ASSIGN_HISTORY() */
	const void *spec;  /* dtss_spec_encode() */
	size_t spec_len;
	uint64_t heartbeat; /* the newest of that worker when lease_ms was left: the agent counts from when it sent that
	                       one, however long this was under way. 0: from receipt */
	const char *token;  /* lets the attempt act for its task's owner until it ends; NULL: none */
	/* Only for a worker with the tag "dtss:7". 1: if the worker declines the task, another one gets it. */
	uint64_t has_alternative;
};

/*
 * The enum dtss_steps_history of an assignment; 0 unless the worker has the tag "dtss:10".
 * The value is here because a message cannot grow.
 */
#define DTSS_ASSIGN_HISTORY(assign) ((assign)->reserved)

struct dtss_message_stop {
	dtss_task_id task;
	uint64_t fence;
	uint64_t epoch;
	uint64_t incarnation;
	uint32_t cause; /* enum dtss_cause: CANCEL, TIMEOUT, or LOST when the attempt was superseded */
	uint32_t reserved;
};

struct dtss_message {
	size_t size;
	uint32_t type;     /* enum dtss_message_type */
	uint32_t reserved; /* 0, except for DTSS_MESSAGE_STOP_MS() */
	union {
		struct dtss_message_heartbeat heartbeat;
		struct dtss_message_answer answer;
		struct dtss_message_assign assign;
		struct dtss_message_stop stop;
	} u;
};

/*
 * In a heartbeat: the worker stops its attempts within this time; 0: it has no deadline.
 * The value is here because neither this structure nor the heartbeat can grow.
 */
#define DTSS_MESSAGE_STOP_MS(message) ((message)->reserved)

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The bytes of a specification: canonical (equal specifications give equal bytes; tags, labels, env and resources
 * are sorted and without repetition; after and rules keep their order; where zero stands for a default of name, queue or
 * retry, its value is written), versioned, little-endian, checksummed. after[].outcome is not part of it. The
 * specification must have passed dtss_spec_check().
 * Returns the length, of which at most cap bytes were written; call with cap 0 to learn it.
 */
DTSS_API size_t dtss_spec_encode(const struct dtss_task_spec *spec, void *buf, size_t cap);
/* One block from mem, with all arrays; strings and payload point into data, which must outlive it.
 * DTSS_E_CORRUPT, DTSS_E_VERSION, DTSS_E_NOMEM. */
DTSS_API int dtss_spec_decode(const void *data, size_t len, const struct dtss_mem *mem,
			      struct dtss_task_spec **ret_spec);
/* Like dtss_spec_decode(), but the block also holds a copy of data, so data may be freed at once. */
DTSS_API int dtss_spec_decode_copy(const void *data, size_t len, const struct dtss_mem *mem,
				   struct dtss_task_spec **ret_spec);
DTSS_API void dtss_spec_free(struct dtss_task_spec *spec, const struct dtss_mem *mem); /* NULL is fine */

/* A field in which two specifications differ. */
struct dtss_difference {
	const char *field;  /* its name in the HTTP API, such as "env"; static */
	const char *member; /* the first part of it that differs, such as "PATH", or NULL; static or borrowed */
};

enum dtss_diff_flag { DTSS_DIFF_KEY = 1 /* compare only the fields that an idempotency key compares */ };

/*
 * Compares the canonical forms of two specifications that have passed dtss_spec_check(). Returns the number of fields that
 * differ, of which at most cap are stored.
 */
DTSS_API size_t dtss_spec_diff(const struct dtss_task_spec *a, const struct dtss_task_spec *b, uint32_t flags,
			       struct dtss_difference *ret_differences, size_t cap);

/* What is wrong with an argument. Static or borrowed strings, valid as long as the handle's last error. */
struct dtss_problem {
	const char *field;    /* "retry.attempts_max"; "" when it is no single field */
	const char *expected; /* "1..1000" */
	size_t index;         /* which element: of submit_many's array, else of the field when it is an array */
};
/* Checks every limit and rule of dtss/task.h. DTSS_E_INVALID, DTSS_E_TOO_BIG; then *ret_problem (unless NULL) says what,
 * in static strings. */
DTSS_API int dtss_spec_check(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem);

/* As for the specification. A message that is too long for DTSS_MESSAGE_BYTES_MAX is never made. */
DTSS_API size_t dtss_message_encode(const struct dtss_message *message, void *buf, size_t cap);
DTSS_API int dtss_message_decode(const void *data, size_t len, const struct dtss_mem *mem,
				 struct dtss_message **ret_message);
DTSS_API void dtss_message_free(struct dtss_message *message, const struct dtss_mem *mem);

#ifdef __cplusplus
}
#endif
#endif
