/* SPDX-License-Identifier: MIT */
#include <dtss.h>
#include <stdio.h>

static int greet(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	printf("hello, %s\n", (const char *)dtss_job_payload(job, NULL));
	return 0; /* anything else fails the attempt */
}

int main(void)
{
	struct dtss_app *app;
	dtss_task_id id;

	if (dtss_app_open(&app, "jobs.db", NULL) < 0 || dtss_app_handle(app, "greet", greet, NULL) < 0 ||
	    dtss_app_start(app, 4) < 0 || dtss_app_submit(app, "greet", "world", 6, NULL, &id) < 0 ||
	    dtss_app_wait(app, id, 5000) < 0) {
		fprintf(stderr, "%s\n", dtss_app_error());
		return 1;
	}
	return dtss_app_close(app, 10000); /* running handlers get ten seconds */
}
