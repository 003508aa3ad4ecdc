/* SPDX-License-Identifier: MIT */
/*
 * A Redis stream with a consumer group. Each thread reads as many jobs as libdtss prefetches, and acknowledges them with one XACK,
 * which shares a round trip with its next read. The address is a port.
 */
#include <dtss/limits.h>
#include <hiredis/hiredis.h>
#include <stdlib.h>
#include "bench/steady/queue.h"

static void check(const redisContext *redis, int rc)
{
	if (rc != REDIS_OK)
		driver_fail(redis->errstr);
}

static redisReply *next_reply(redisContext *redis)
{
	void *received = NULL;
	redisReply *reply;

	check(redis, redisGetReply(redis, &received));
	reply = received;
	if (reply->type == REDIS_REPLY_ERROR)
		driver_fail(reply->str);
	return reply;
}

void *queue_connect(const char *address)
{
	redisContext *redis = redisConnect("127.0.0.1", (int)strtol(address, NULL, 10));

	if (redis == NULL || redis->err != 0)
		driver_fail("cannot connect to Redis");
	return redis;
}

void queue_submit(void *connection, const struct payload *jobs, size_t count)
{
	for (size_t i = 0; i < count; i++)
		check(connection, redisAppendCommand(connection, "XADD jobs * payload %s", jobs[i].text));
	for (size_t i = 0; i < count; i++)
		freeReplyObject(next_reply(connection));
}

void queue_call(void *connection, const struct payload *job)
{
	queue_submit(connection, job, 1);
}

/* An entry is [ID, [field, value]]. */
static void run_and_acknowledge(redisContext *redis, const redisReply *entries)
{
	const char *words[3 + DTSS_PREFETCH_AUTO] = { "XACK", "jobs", "workers" };

	for (size_t i = 0; i < entries->elements; i++) {
		driver_run_job(entries->element[i]->element[1]->element[1]->str);
		words[3 + i] = entries->element[i]->element[0]->str;
	}
	check(redis, redisAppendCommandArgv(redis, 3 + (int)entries->elements, words, NULL));
}

static void *work(void *redis)
{
	static _Atomic int consumers;
	const int consumer = consumers++;

	for (int has_acknowledged = 0;; has_acknowledged = 1) {
		redisReply *streams;

		check(redis, redisAppendCommand(redis, "XREADGROUP GROUP workers %d COUNT %d BLOCK 0 STREAMS jobs >",
						consumer, DTSS_PREFETCH_AUTO));
		if (has_acknowledged)
			freeReplyObject(next_reply(redis));
		streams = next_reply(redis);
		run_and_acknowledge(redis, streams->element[0]->element[1]);
		freeReplyObject(streams);
	}
	return NULL;
}

void queue_work(const char *address, size_t threads)
{
	driver_run_threads(address, threads, work);
}
