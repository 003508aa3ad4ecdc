/* SPDX-License-Identifier: MIT */
/* The member's libuv thread, and the jobs that other threads hand to it. */
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/statvfs.h>
#include "store/raft/member.h"

/* libraft allocates two segments of 8 MiB ahead. Renewals can go on in those while the disk counts as full. */
#define FREE_BYTES_MIN 25165824
#define HANDOVER_MS 500 /* for another member to take over when the leader closes the store */

static struct rs *member_of_io(struct raft_io *io)
{
	return (struct rs *)(void *)((char *)io - offsetof(struct rs, io));
}

void rs_fail(struct rs *s, int error, const char *format, ...)
{
	va_list arguments;

	if (s->failure != 0)
		return;
	s->failure = error;
	va_start(arguments, format);
	vsnprintf(s->failure_text, sizeof s->failure_text, format, arguments);
	va_end(arguments);
}

/* ---- jobs ---- */

int rs_run(struct rs *s, struct rs_job *job)
{
	job->deadline_ms = rs_now_ms() + job->wait_ms;
	job->result = RS_WAIT;
	pthread_cond_init(&job->finished, NULL);
	pthread_mutex_lock(&s->mutex);
	if (s->stopping) {
		job->result = rs_problem(job->problem, DTSS_E_AGAIN, "the store is closing");
	} else {
		job->next = s->submitted;
		s->submitted = job;
		uv_async_send(&s->wake);
	}
	while (job->result == RS_WAIT)
		pthread_cond_wait(&job->finished, &s->mutex);
	pthread_mutex_unlock(&s->mutex);
	pthread_cond_destroy(&job->finished);
	return job->result;
}

/* Returns 1 if the job has finished. Its memory is then no longer valid. */
static int job_try(struct rs *s, struct rs_job *job, int stopping)
{
	int rc;

	job->expired = stopping || rs_now_ms() >= job->deadline_ms || (job->interruptible && s->interrupted);
	rc = s->failure != 0 ? rs_problem(job->problem, s->failure, "%s", s->failure_text) : job->run(s, job);
	if (rc == RS_WAIT)
		return 0;
	pthread_mutex_lock(&s->mutex);
	job->result = rc;
	pthread_cond_signal(&job->finished);
	pthread_mutex_unlock(&s->mutex);
	return 1;
}

/* A job that finishes, such as the delivery of a frame, may be what an earlier one waits for. */
static void jobs_try(struct rs *s, int stopping)
{
	for (int again = 1; again;) {
		again = 0;
		for (struct rs_job **at = &s->waiting; *at != NULL;) {
			struct rs_job *next = (*at)->next;

			if (job_try(s, *at, stopping)) {
				*at = next;
				again = 1;
			} else {
				at = &(*at)->next;
			}
		}
	}
}

void rs_settle(struct rs *s)
{
	jobs_try(s, 0);
	rs_hand_over(s);
}

static void on_wake(uv_async_t *wake)
{
	struct rs *s = wake->data;
	struct rs_job *job;
	int stopping;

	pthread_mutex_lock(&s->mutex);
	while ((job = s->submitted) != NULL) {
		s->submitted = job->next;
		job->next = s->waiting;
		s->waiting = job;
	}
	stopping = s->stopping;
	pthread_mutex_unlock(&s->mutex);
	if (!stopping) {
		rs_settle(s);
		return;
	}
	jobs_try(s, 1);
	rs_fail(s, DTSS_E_CLOSED, "the store is closed");
	uv_stop(&s->loop);
}

static void on_tick(struct raft_io *io)
{
	struct rs *s = member_of_io(io);
	struct raft_event timeout = { .type = RAFT_TIMEOUT };
	struct statvfs disk;

	s->disk_full = statvfs(s->log_dir, &disk) == 0 && disk.f_blocks > 0 &&
		       (uint64_t)disk.f_bavail * disk.f_frsize < FREE_BYTES_MIN;
	if (s->failure == 0) {
		rs_witness_tick(s);
		rs_peers_tick(s);
		(void)rs_step(s, &timeout); /* An error fails the member. */
		rs_membership_tick(s);
	}
	if (rs_leads(s))
		s->contact_ms = rs_now_ms();
	rs_settle(s);
}

/* ---- threads ---- */

/* Signals are the program's business, so no thread of the store takes one. */
static int thread_create(pthread_t *ret, void *(*run)(void *arg), void *arg)
{
	sigset_t all, before;
	int error;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(ret, NULL, run, arg);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return error;
}

int rs_thread_start(struct rs *s, void *(*run)(void *arg), void *arg)
{
	pthread_t thread;
	int error;

	pthread_mutex_lock(&s->mutex);
	error = thread_create(&thread, run, arg);
	s->thread_count += error == 0;
	pthread_mutex_unlock(&s->mutex);
	if (error != 0)
		return DTSS_E_NOMEM;
	pthread_detach(thread);
	return 0;
}

void rs_thread_end(struct rs *s)
{
	pthread_mutex_lock(&s->mutex);
	if (--s->thread_count == 0)
		pthread_cond_signal(&s->threads_ended);
	pthread_mutex_unlock(&s->mutex);
}

/* libuv's worker threads begin here, and inherit the blocked signals. */
static void *loop_run(void *arg)
{
	struct rs *s = arg;
	char problem[DTSS_STORE_PROBLEM_MAX];
	int status = s->io.start(&s->io, (unsigned)s->tick_ms, on_tick, NULL);

	if (status != 0)
		rs_fail(s, rs_disk_error(s, status, problem), "%s", problem);
	on_tick(&s->io);
	uv_run(&s->loop, UV_RUN_DEFAULT);
	rs_peers_close(s);
	uv_close((uv_handle_t *)&s->wake, NULL);
	rs_disk_close(s);
	return NULL;
}

int rs_loop_start(struct rs *s, char problem[DTSS_STORE_PROBLEM_MAX])
{
	int error = -uv_async_init(&s->loop, &s->wake, on_wake);

	s->wake.data = s;
	if (error == 0 && (error = thread_create(&s->thread, loop_run, s)) != 0)
		uv_close((uv_handle_t *)&s->wake, NULL);
	return error == 0 ? 0 : rs_problem(problem, DTSS_E_IO, "cannot start the Raft thread: %s", strerror(error));
}

static int run_handover(struct rs *s, struct rs_job *job)
{
	s->closing = 1;
	return job->expired || !rs_leads(s) || (raft_transferee(&s->raft) == 0 && rs_successor(s) == 0) ? 0 : RS_WAIT;
}

void rs_loop_stop(struct rs *s)
{
	struct rs_job handover = { .run = run_handover, .wait_ms = HANDOVER_MS };

	(void)rs_run(s, &handover); /* Without a handover, the others hold an election. */
	s->interrupted = 1;
	pthread_mutex_lock(&s->mutex);
	s->stopping = 1;
	uv_async_send(&s->wake);
	pthread_mutex_unlock(&s->mutex);
	eventfd_write(s->network.stop_fd, 1);
	pthread_join(s->thread, NULL);
	pthread_mutex_lock(&s->mutex);
	while (s->thread_count > 0)
		pthread_cond_wait(&s->threads_ended, &s->mutex);
	pthread_mutex_unlock(&s->mutex);
}
