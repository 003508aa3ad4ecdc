/* SPDX-License-Identifier: MIT */
#ifndef BENCH_STEADY_QUEUE_H
#define BENCH_STEADY_QUEUE_H

/* The interface between driver.c and the one queue that it is linked with. Every failure ends the process. */
#include <stddef.h>

#define PAYLOAD_BYTES 100
#define BATCH_MAX 1000

struct payload {
	char text[PAYLOAD_BYTES + 1];
};

/* Returns a connection for one thread. Only the main thread calls this, and the connection is never closed. */
void *queue_connect(const char *address);
/* Returns once all jobs, at most BATCH_MAX, are durable. */
void queue_submit(void *connection, const struct payload *jobs, size_t count);
/* Submits one job, and waits for its result if the queue has results. */
void queue_call(void *connection, const struct payload *job);
/* Runs jobs on this many threads until the process is killed. libdtss also returns after SIGTERM. */
void queue_work(const char *address, size_t threads);
/* Submits a job that is due in an hour, prints "waiting" to stderr, and waits for it. Only libdtss defines this. */
void queue_wait(void *connection) __attribute__((weak));

/* Returns 1 if each job has to log a line. */
int driver_logs(void);
/* Runs the job with this payload, and records that in the ledger. */
void driver_run_job(const char *payload);
/* Calls run on this many threads, each with a connection, and waits for them. */
void driver_run_threads(const char *address, size_t count, void *(*run)(void *connection));
/* Prints the message, and exits with status 1. */
_Noreturn void driver_fail(const char *message);

#endif
