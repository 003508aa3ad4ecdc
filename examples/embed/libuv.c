/* SPDX-License-Identifier: MIT */
/* Submits jobs from a libuv loop and prints their results. The loop never waits for the disk. */
#include <dtss/app.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

static int pending, failed;

/* This runs in a worker thread. */
static int square(struct dtss_job *job, void *ctx)
{
	const int *number = dtss_job_payload(job, NULL);
	char text[32];

	(void)ctx;
	return dtss_job_set_result(job, text, (size_t)snprintf(text, sizeof text, "%d", *number * *number));
}

static void on_events(uv_poll_t *poll, int status, int events)
{
	struct dtss_app *app = poll->data;
	struct dtss_app_event event;

	(void)status, (void)events;
	while (dtss_app_next_event(app, &event) == 1) {
		if (event.type == DTSS_APP_SUBMITTED && event.error == 0 &&
		    dtss_app_watch(app, event.id, event.user) == 0)
			continue; /* The job is on disk, and a second event will bring its outcome. */
		if (event.result != NULL)
			printf("%d squared is %s\n", *(int *)event.user, (char *)event.result);
		else
			failed = fprintf(stderr, "%s\n", event.error < 0 ? event.message : dtss_app_error());
		free(event.result);
		if (--pending == 0)
			uv_close((uv_handle_t *)poll, NULL);
	}
}

int main(void)
{
	static int numbers[] = { 2, 3, 4 };
	struct dtss_app *app;
	uv_poll_t poll;
	int rc;

	if ((rc = dtss_app_open(&app, "jobs.db", NULL)) == 0 &&
	    (rc = dtss_app_handle(app, "square", square, NULL)) == 0)
		rc = dtss_app_start(app, 2);
	for (; rc == 0 && pending < 3; pending++)
		rc = dtss_app_submit_async(app, "square", &numbers[pending], sizeof(int), NULL, &numbers[pending]);
	if (rc < 0) {
		fprintf(stderr, "%s\n", dtss_app_error());
		return 1;
	}
	uv_poll_init(uv_default_loop(), &poll, dtss_app_fd(app));
	poll.data = app;
	uv_poll_start(&poll, UV_READABLE, on_events);
	uv_run(uv_default_loop(), UV_RUN_DEFAULT);
	return dtss_app_close(app, 10000) < 0 || failed;
}
