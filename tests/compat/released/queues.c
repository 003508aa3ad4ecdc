/* SPDX-License-Identifier: MIT */
/* queues FILE: checks that a worker for one queue leaves the jobs of another queue alone. libraries.sh builds and runs it. */
#include <dtss/app.h>
#include <stdio.h>
#include <stdlib.h>

static void must(int rc)
{
	if (rc < 0) {
		(void)fprintf(stderr, "queues: %s\n", dtss_app_error());
		exit(1);
	}
}

static int succeed(struct dtss_job *job, void *ctx)
{
	(void)job;
	(void)ctx;
	return 0;
}

static dtss_task_id submit(struct dtss_app *app, const char *queue, int32_t priority)
{
	const struct dtss_job_options options = { .size = sizeof options, .queue = queue, .priority = priority };
	dtss_task_id id;

	must(dtss_app_submit(app, "job", "", 0, &options, &id));
	return id;
}

int main(int argc, char **argv)
{
	static const char *const queues[] = { "thumbnails" };
	const struct dtss_app_options options = { .size = sizeof options, .queues = queues, .queue_count = 1 };
	struct dtss_app *app;
	dtss_task_id other, own;

	if (argc != 2)
		return 2;
	must(dtss_app_open(&app, argv[1], &options));
	must(dtss_app_handle(app, "job", succeed, NULL));
	other = submit(app, "billing", 1); /* It would run first. */
	own = submit(app, "thumbnails", 0);
	must(dtss_app_start(app, 1));
	must(dtss_app_wait(app, own, 60000));
	if (dtss_app_wait(app, other, 0) == 0) {
		(void)fprintf(stderr, "queues: the worker for thumbnails has run a job of billing\n");
		return 1;
	}
	must(dtss_app_close(app, 60000));
	return 0;
}
