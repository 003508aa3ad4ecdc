/* SPDX-License-Identifier: MIT */
/* Redis's reliable queue pattern: LPUSH, BLMOVE to a second list, and LREM after the job. The address is a port. */
#include <hiredis/hiredis.h>
#include <stdlib.h>
#include "bench/steady/queue.h"

static redisReply *checked(const redisContext *redis, redisReply *reply)
{
	if (reply == NULL || reply->type == REDIS_REPLY_ERROR)
		driver_fail(reply == NULL ? redis->errstr : reply->str);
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
	const char *words[2 + BATCH_MAX];

	words[0] = "LPUSH";
	words[1] = "jobs";
	for (size_t i = 0; i < count; i++)
		words[2 + i] = jobs[i].text;
	freeReplyObject(checked(connection, redisCommandArgv(connection, 2 + (int)count, words, NULL)));
}

void queue_call(void *connection, const struct payload *job)
{
	queue_submit(connection, job, 1);
}

static void *work(void *redis)
{
	for (;;) {
		redisReply *job = checked(redis, redisCommand(redis, "BLMOVE jobs running RIGHT LEFT 0"));

		driver_run_job(job->str);
		freeReplyObject(checked(redis, redisCommand(redis, "LREM running 1 %s", job->str)));
		freeReplyObject(job);
	}
	return NULL;
}

void queue_work(const char *address, size_t threads)
{
	driver_run_threads(address, threads, work);
}
