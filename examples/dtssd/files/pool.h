/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_POOL_H
#define DTSSD_FILES_POOL_H

#include "common/os/wakeup.h"
#include "dtssd/files/repository.h"

/* Threads that hash and use the storage, so that the scheduler's loop never waits for either. They start on demand. */
#define POOL_THREADS 6

struct file_job {
	int (*run)(struct file_job *job, struct file_session *session); /* on a thread */
	void (*done)(struct file_job *job);                             /* on the loop */
	char store[STORE_NAME_CAP];
	int result;
	struct problem problem;
	struct file_job *next;
};

enum file_error { FILE_ERROR_FULL, FILE_ERROR_UNAVAILABLE, FILE_ERROR_OTHER, FILE_ERRORS };

struct file_pool {
	struct file_session prototype; /* Each thread has a copy. */
	struct wakeup done;            /* sent when a job is done; not open before the first job */
	atomic_int is_stopping;
	_Atomic(const char *) marker;
	pthread_t threads[POOL_THREADS];
	size_t thread_count, job_count;
	pthread_mutex_t lock; /* for the lists */
	pthread_cond_t has_work;
	struct file_job *first, *last, *finished;
	uint64_t errors[FILE_ERRORS]; /* jobs that failed because of the storage */
	struct problem full;          /* of the last job that found no space */
	uint64_t full_ns;             /* when that job ended; 0: there was none, or a cleanup has freed space since */
};

void file_pool_init(struct file_pool *pool, struct repository *repository, const char *location);
/* done() is called by file_pool_step(), or at once if there can be no thread. */
void file_pool_add(struct file_pool *pool, struct file_job *job);
void file_pool_step(struct file_pool *pool);
/* Waits for the running jobs, and drops the others. */
void file_pool_fini(struct file_pool *pool);

#endif
