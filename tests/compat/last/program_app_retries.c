/* SPDX-License-Identifier: MIT */
/* Failures and warnings of a job that is retried. Its argument is the address of an empty scheduler. */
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
	printf("failures: %d, ", failures);
	printf("warn: %d, ", dtss_job_warn(job, DTSS_WARNING_IGNORED_FIELD, "discount"));
	printf("with no warning: %d\n", dtss_job_warn(job, DTSS_REASON_TASK_RETRIED, NULL));
	return failures < RETRIES ? dtss_job_fail(job, "down") : 0;
}

int main(int argc, char **argv)
{
	const struct dtss_job_options options = { .size = sizeof options, .retries = RETRIES, .backoff_ms = 1 };
	const struct dtss_warning *warning;
	struct dtss_job_info *info;
	struct dtss_app *app;
	dtss_task_id id;

	must(dtss_app_open(&app, argv[argc - 1], NULL));
	must(dtss_app_handle(app, "deliver", deliver, NULL));
	must(dtss_app_submit(app, "deliver", "{}", 2, &options, &id));
	must(dtss_app_start(app, 1));
	must(dtss_app_wait(app, id, WAIT_MS));
	must(dtss_app_get(app, id, &info));
	warning = dtss_job_info_warning(info, 0);
	printf("%s, %s\n", dtss_task_state_name(info->state),
	       warning ? dtss_reason_code(warning->reason) : "no warning");
	dtss_job_info_free(info);
	must(dtss_app_close(app, WAIT_MS));
	return 0;
}
