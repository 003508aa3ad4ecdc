/* SPDX-License-Identifier: MIT */
/* The C driver of make bench-steady. ledger.py describes its roles and its input. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>
#include "bench/steady/queue.h"

#define THREADS_MAX 64

static struct {
	uint64_t jobs, threads, producers, job_us, pause_us, length_us, logs;
	struct {
		_Atomic uint64_t submitted, returned, started, ended, runs;
	} entries[];
} * ledger;

static _Atomic uint64_t next_job = 1;

void driver_fail(const char *message)
{
	(void)fprintf(stderr, "driver: %s\n", message);
	_exit(1);
}

static uint64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

int driver_logs(void)
{
	return ledger->logs != 0;
}

void driver_run_job(const char *payload)
{
	const uint64_t job = strtoull(payload, NULL, 10);

	ledger->entries[job].started = now_ns();
	if (ledger->job_us > 0)
		usleep((useconds_t)ledger->job_us);
	ledger->entries[job].runs++;
	ledger->entries[job].ended = now_ns();
}

void driver_run_threads(const char *address, size_t count, void *(*run)(void *connection))
{
	pthread_t threads[THREADS_MAX];
	void *connections[THREADS_MAX];

	for (size_t i = 0; i < count; i++)
		connections[i] = queue_connect(address);
	for (size_t i = 0; i < count; i++)
		if (pthread_create(&threads[i], NULL, run, connections[i]) != 0)
			driver_fail("cannot start a thread");
	for (size_t i = 0; i < count; i++)
		pthread_join(threads[i], NULL);
}

static struct payload new_job(uint64_t job)
{
	struct payload payload;

	(void)snprintf(payload.text, sizeof payload.text, "%0*llu", PAYLOAD_BYTES, (unsigned long long)job);
	ledger->entries[job].submitted = now_ns();
	return payload;
}

static void fill(void *connection)
{
	static struct payload batch[BATCH_MAX];

	for (uint64_t job = 0; job < ledger->jobs;) {
		size_t count = 0;

		while (count < BATCH_MAX && job < ledger->jobs)
			batch[count++] = new_job(job++);
		queue_submit(connection, batch, count);
	}
}

static void await_worker(void *connection)
{
	const struct payload payload = new_job(0);

	queue_submit(connection, &payload, 1);
	while (ledger->entries[0].ended == 0)
		usleep(1000);
}

static void *produce(void *connection)
{
	const uint64_t until_ns = now_ns() + ledger->length_us * 1000;

	for (uint64_t job = next_job++; job < ledger->jobs; job = next_job++) {
		const struct payload payload = new_job(job);

		if (ledger->pause_us > 0)
			queue_call(connection, &payload);
		else
			queue_submit(connection, &payload, 1);
		ledger->entries[job].returned = now_ns();
		if (ledger->entries[job].returned > until_ns)
			break;
		if (ledger->pause_us > 0)
			usleep((useconds_t)ledger->pause_us);
	}
	return NULL;
}

int main(int argc, char **argv)
{
	const size_t size = (size_t)lseek(STDIN_FILENO, 0, SEEK_END);

	ledger = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, STDIN_FILENO, 0);
	if (argc != 3 || ledger == MAP_FAILED)
		driver_fail("usage: driver ROLE ADDRESS <>LEDGER");
	if (strcmp(argv[1], "work") == 0) {
		queue_work(argv[2], ledger->threads);
	} else if (strcmp(argv[1], "fill") == 0) {
		fill(queue_connect(argv[2]));
	} else if (strcmp(argv[1], "produce") == 0) {
		await_worker(queue_connect(argv[2]));
		driver_run_threads(argv[2], ledger->producers, produce);
	} else if (strcmp(argv[1], "wait") == 0 && queue_wait != NULL) {
		queue_wait(queue_connect(argv[2]));
	} else {
		driver_fail("unknown role");
	}
	return 0;
}
