/* SPDX-License-Identifier: MIT */
#include "dtssd/files/pool.h"

#include <signal.h>
#include <string.h>

static void *pool_run(void *ctx)
{
	struct file_pool *pool = ctx;
	struct file_session session = pool->prototype;

	pthread_mutex_lock(&pool->lock);
	while (!pool->is_stopping) {
		struct file_job *job = pool->first;

		if (!job) {
			pthread_cond_wait(&pool->has_work, &pool->lock);
			continue;
		}
		pool->first = job->next;
		pthread_mutex_unlock(&pool->lock);
		memcpy(session.store, job->store, sizeof session.store);
		session.storage.valid_ms = NULL;
		job->result = job->run(job, &session);
		job->problem = session.storage.problem;
		pthread_mutex_lock(&pool->lock);
		job->next = pool->finished;
		pool->finished = job;
		wakeup_send(&pool->done);
	}
	pthread_mutex_unlock(&pool->lock);
	manifest_fini(&session.manifest);
	if (session.storage.ops->close)
		session.storage.ops->close(&session.storage);
	return NULL;
}

void file_pool_init(struct file_pool *pool, struct repository *repository, const char *location)
{
	pool->prototype.repository = repository;
	pool->prototype.storage =
		(struct storage){ .location = location, .is_stopping = &pool->is_stopping, .marker = &pool->marker };
	pool->done.fd = -1;
	pthread_mutex_init(&pool->lock, NULL);
	pthread_cond_init(&pool->has_work, NULL);
}

void file_pool_add(struct file_pool *pool, struct file_job *job)
{
	sigset_t all, before;

	if (pool->done.fd < 0)
		(void)wakeup_open(&pool->done);
	if (pool->done.fd >= 0 && pool->thread_count <= pool->job_count && pool->thread_count < POOL_THREADS) {
		sigfillset(&all);
		pthread_sigmask(SIG_SETMASK, &all, &before);
		pool->thread_count += pthread_create(&pool->threads[pool->thread_count], NULL, pool_run, pool) == 0;
		pthread_sigmask(SIG_SETMASK, &before, NULL);
	}
	if (pool->thread_count == 0) {
		job->result = problem_set(&job->problem, DTSS_E_AGAIN, "the scheduler cannot start a thread");
		job->done(job);
		return;
	}
	pool->job_count++;
	job->next = NULL;
	pthread_mutex_lock(&pool->lock);
	*(pool->first ? &pool->last->next : &pool->first) = job;
	pool->last = job;
	pthread_cond_signal(&pool->has_work);
	pthread_mutex_unlock(&pool->lock);
}

static void count_error(struct file_pool *pool, const struct file_job *job)
{
	pool->errors[FILE_ERROR_UNAVAILABLE] += job->result == DTSS_E_AGAIN;
	pool->errors[FILE_ERROR_OTHER] += job->result == DTSS_E_IO || job->result == DTSS_E_CORRUPT;
	if (job->result != DTSS_E_NOSPC)
		return;
	pool->errors[FILE_ERROR_FULL]++;
	pool->full = job->problem;
	pool->full_ns = dtss_now().mono_ns;
}

void file_pool_step(struct file_pool *pool)
{
	struct file_job *job, *next;

	if (pool->job_count == 0)
		return;
	pthread_mutex_lock(&pool->lock);
	job = pool->finished;
	pool->finished = NULL;
	if (job)
		(void)wakeup_take(&pool->done);
	pthread_mutex_unlock(&pool->lock);
	for (; job; job = next) {
		next = job->next;
		pool->job_count--;
		count_error(pool, job);
		job->done(job);
	}
}

void file_pool_fini(struct file_pool *pool)
{
	pthread_mutex_lock(&pool->lock);
	pool->is_stopping = 1;
	pthread_cond_broadcast(&pool->has_work);
	pthread_mutex_unlock(&pool->lock);
	for (size_t i = 0; i < pool->thread_count; i++)
		pthread_join(pool->threads[i], NULL);
	wakeup_close(&pool->done);
}
