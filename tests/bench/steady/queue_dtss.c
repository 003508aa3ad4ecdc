/* SPDX-License-Identifier: MIT */
/* The application API with default options. All threads share one app. This file must also compile with the last release. */
#include <signal.h>
#include <stdio.h>
#include <dtss/app.h>
#include "bench/steady/queue.h"

#ifndef PREFETCH
#define PREFETCH 0 /* the default */
#endif
#ifndef TENANTS
#define TENANTS 0 /* the number of fair keys in a batch */
#endif

static void check(int rc)
{
	if (rc < 0)
		driver_fail(dtss_app_error());
}

void *queue_connect(const char *address)
{
	static const struct dtss_app_options options = { .size = sizeof options, .prefetch = PREFETCH };
	static struct dtss_app *app;

	if (app == NULL)
		check(dtss_app_open(&app, address, &options));
	return app;
}

/* Returns the options of a batch's job. Only one thread submits batches. */
static const struct dtss_job_options *batch_options(size_t index)
{
#if TENANTS > 0
	static struct tenant {
		char key[32];
		struct dtss_task_spec spec;
		struct dtss_job_options options;
	} tenants[TENANTS];
	struct tenant *t = &tenants[index % TENANTS];

	(void)snprintf(t->key, sizeof t->key, "tenant%zu", index % TENANTS);
	t->spec = (struct dtss_task_spec){ .size = sizeof t->spec, .fair_key = t->key };
	t->options = (struct dtss_job_options){ .size = sizeof t->options, .spec = &t->spec };
	return &t->options;
#else
	(void)index;
	return NULL;
#endif
}

void queue_submit(void *connection, const struct payload *jobs, size_t count)
{
	struct dtss_job_request requests[BATCH_MAX];

	if (count <= 1) {
		check(dtss_app_submit(connection, "job", jobs->text, PAYLOAD_BYTES, NULL, NULL));
		return;
	}
	for (size_t i = 0; i < count; i++)
		requests[i] = (struct dtss_job_request){ "job", jobs[i].text, PAYLOAD_BYTES, batch_options(i) };
	check(dtss_app_submit_many(connection, requests, count, NULL));
}

void queue_call(void *connection, const struct payload *job)
{
	dtss_task_id id;

	check(dtss_app_submit(connection, "job", job->text, PAYLOAD_BYTES, NULL, &id));
	check(dtss_app_wait(connection, id, -1));
}

static int handle(struct dtss_job *job, void *ctx)
{
	(void)ctx;
#ifdef DTSS_EMIT_LEN_MAX /* Release 0.9 has no logs. */
	if (driver_logs())
		check(dtss_job_log(job, "processing %s", (const char *)dtss_job_payload(job, NULL)));
#endif
	driver_run_job(dtss_job_payload(job, NULL));
	return 0;
}

/* SIGTERM closes the app, so that the scheduler assigns no job of a later backlog to this worker. */
void queue_work(const char *address, size_t threads)
{
	struct dtss_app *app;
	sigset_t signals;
	int received;

	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &signals, NULL);
	app = queue_connect(address);
	check(dtss_app_handle(app, "job", handle, NULL));
	check(dtss_app_start(app, (int)threads));
	sigwait(&signals, &received);
	check(dtss_app_close(app, 10000));
}

void queue_wait(void *connection)
{
	const struct dtss_job_options options = { .size = sizeof options, .delay_ms = 3600000 };
	dtss_task_id id;

	check(dtss_app_submit(connection, "job", NULL, 0, &options, &id));
	(void)fputs("waiting\n", stderr);
	check(dtss_app_wait(connection, id, -1));
}
