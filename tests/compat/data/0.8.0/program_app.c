/* SPDX-License-Identifier: MIT */
/* A program for the application API of 0.8.0. Its argument is an empty scheduler; program_app.txt is its output. */
#include <dtss/app.h>
#include <stdio.h>
#include <stdlib.h>

#define WAIT_MS 20000
#define RETRIES 2

static void must(int rc)
{
	if (rc < 0) {
		printf("error %d: %s\n", rc, dtss_app_error());
		exit(1);
	}
}

static int deliver(struct dtss_job *job, void *ctx)
{
	const int failures = dtss_job_failures(job);

	(void)ctx;
	printf("failures: %d\n", failures);
	return failures < RETRIES ? dtss_job_fail(job, "down") : 0;
}

int main(int argc, char **argv)
{
	const struct dtss_job_options options = { .size = sizeof options, .retries = RETRIES, .backoff_ms = 1 };
	struct dtss_job_info *info;
	struct dtss_app *app;
	dtss_task_id id;

	must(dtss_app_open(&app, argv[argc - 1], NULL));
	must(dtss_app_handle(app, "deliver", deliver, NULL));
	must(dtss_app_submit(app, "deliver", "{}", 2, &options, &id));
	must(dtss_app_start(app, 1));
	must(dtss_app_wait(app, id, WAIT_MS));
	must(dtss_app_get(app, id, &info));
	printf("%s\n", dtss_task_state_name(info->state));
	dtss_job_info_free(info);
	must(dtss_app_close(app, WAIT_MS));
	return 0;
}
