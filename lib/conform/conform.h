/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CONFORM_CONFORM_H
#define DTSS_CONFORM_CONFORM_H

#include <setjmp.h>
#include <dtss/conform.h>
#include <dtss/error.h>

/*
 * A check that fails ends its case with longjmp(), so cases need no error handling. They take their memory from
 * conform_alloc(), and the runner closes the store or transport. No jump crosses a function of the program.
 */
#define CONFORM_ARENA_BYTES (DTSS_JOB_STEPS_BYTES_MAX + (size_t)8 * DTSS_LOG_CHUNK_MAX)
#define CONFORM_RECORDS_MAX 4200                     /* written by one case */
#define CONFORM_MESSAGES_MAX 64                      /* sent by one case */
#define CONFORM_TIME_NS INT64_C(1700000000000000000) /* Task N finishes N nanoseconds before this time. */
#define CONFORM_WORKER "worker-1"
#define CONFORM_LEASE_MS 30000 /* of the sample assignment */
#define CONFORM_FENCE 72       /* of the sample assignment */
#define CONFORM_COUNT(array) (sizeof(array) / sizeof((array)[0]))

enum conform_side { CONFORM_TO_SCHEDULER, CONFORM_TO_WORKER };

struct conform_message {
	const void *bytes;
	size_t len;
	enum conform_side side;
	int is_awaited;
};

/* The state of one case. */
struct conform {
	const struct dtss_conform_config *cfg;
	jmp_buf end;
	uint32_t outcome;
	const char *step;  /* the last call or operation, which starts the detail of a failure */
	const char *query; /* the fields of the query under test, or "" */
	char detail[256];
	int needs_cleanup;

	struct dtss_store *store;
	struct dtss_store_info info;
	struct dtss_store_done done; /* the last completion */
	uint64_t token;
	uint64_t epoch;
	uint64_t seq;              /* the head of the log */
	const char *const *actors; /* of every batch */
	size_t actor_count;
	/* A model of the store: every record in the order of writing. Those from committed on form the next batch. */
	struct dtss_record records[CONFORM_RECORDS_MAX];
	unsigned char is_gone[CONFORM_RECORDS_MAX]; /* 1: replaced or deleted */
	size_t committed;
	size_t record_count;

	struct dtss_transport *ends[2]; /* by the enum conform_side of the messages that they receive */
	struct conform_message messages[CONFORM_MESSAGES_MAX];
	size_t message_count;

	size_t arena_used;
	uint64_t *arena;
};

struct conform_case {
	const char *name; /* NULL ends a table. */
	void (*run)(struct conform *c);
	const char *rule;
};

/* ---- run.c ---- */

/* Runs the cases of the tables, whose list ends with NULL. begin opens the instance for each case. */
int conform_run(const struct dtss_conform_config *from, const struct conform_case *const *tables,
		void (*begin)(struct conform *c));
void conform_close(struct conform *c); /* closes the instance and cleans up */
void *conform_alloc(struct conform *c, size_t size);
void conform_end(struct conform *c, uint32_t outcome, const char *text) DTSS_NORETURN;
/* Each of these ends the case unless its condition holds. */
#define conform_check(c, holds, problem) ((holds) ? (void)0 : conform_end(c, DTSS_CONFORM_FAILED, problem))
void conform_equal(struct conform *c, uint64_t actual, uint64_t expected, const char *what);
void conform_result(struct conform *c, int actual, int expected);
void conform_require(struct conform *c, int holds, const char *reason); /* skips the case */
uint64_t conform_deadline(const struct conform *c);
/* Pumps, and waits briefly for fd, which may be -1. Returns 1 if it is readable. Fails the case at the deadline. */
int conform_wait(struct conform *c, int fd, uint64_t deadline_ns, const char *problem);

/* ---- store_ops.c: operations on the store ---- */

struct dtss_store_op conform_op(uint32_t type);
void conform_open(struct conform *c, int fresh); /* closes the current store first, and leads the new one */
void conform_reopen(struct conform *c);          /* skips the case unless the store is durable */
int conform_submit(struct conform *c, const struct dtss_store_op *op);
/* These return the result of the completion, which they leave in c->done. */
int conform_await(struct conform *c, uint64_t token, uint32_t type);
int conform_do(struct conform *c, const struct dtss_store_op *op);
/* Skips the case if the store does not implement the operation. Retries while a shared store is starting. */
int conform_try(struct conform *c, const struct dtss_store_op *op);
int conform_ask(struct conform *c, uint32_t type, uint64_t number); /* for an operation that takes one number */
void conform_lead(struct conform *c, uint64_t event_bytes);
void conform_append(struct conform *c, struct dtss_log_chunk chunk, int result, uint64_t end);
size_t conform_read(struct conform *c, struct dtss_log_chunk chunk);       /* returns the length */
void conform_expect_bytes(struct conform *c, struct dtss_log_chunk chunk); /* the stream has exactly these from there */

/* ---- store_model.c: batches, and the records that the store must return ---- */

char *conform_name(struct conform *c, size_t len, char last); /* Names of one length differ only in their last byte. */
void conform_put(struct conform *c, const struct dtss_record_body *body);
void conform_put_task(struct conform *c, uint64_t id, uint32_t state, uint32_t flags);
void conform_put_spec(struct conform *c, uint64_t id, const struct dtss_task_spec *spec);
void conform_put_attempt(struct conform *c, uint64_t id,
			 uint32_t attempt);                             /* with the fencing token 10 * id + attempt */
void conform_put_whole(struct conform *c, uint64_t id, uint32_t state); /* TASK, SPEC and two attempts */
struct dtss_event conform_event(const struct conform *c, uint64_t seq);
struct dtss_batch conform_batch(const struct conform *c, size_t event_count); /* the next one, with the new records */
void conform_submit_batch(struct conform *c, struct dtss_batch batch);
void conform_accept(struct conform *c, struct dtss_batch batch); /* applies it to the model */
void conform_commit_as(struct conform *c, struct dtss_batch batch, int result);
void conform_commit(struct conform *c);
void conform_expect_record(struct conform *c, const struct dtss_record *actual, const struct dtss_record *expected);
size_t conform_expect_rows(struct conform *c,
			   size_t at); /* checks the task at that row of c->done; returns the next row */
void conform_expect_task(struct conform *c, uint64_t id);
void conform_expect_live(struct conform *c);

extern const struct conform_case conform_commit_cases[], conform_event_cases[], conform_history_cases[],
	conform_log_cases[], conform_archive_cases[];

/* ---- samples.c: messages that use every kind of field ---- */

void conform_heartbeat(struct dtss_message *m, uint64_t number);
void conform_answer(struct dtss_message *m, uint64_t number);
void conform_stop(struct dtss_message *m, uint64_t fence);
/* The specification has one argument, and is encoded into buf, which must have room for it. */
void conform_assign(struct dtss_message *m, const char *argument, void *buf, size_t cap);

#endif
