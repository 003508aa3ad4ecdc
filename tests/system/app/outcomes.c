/* SPDX-License-Identifier: MIT */
/* The C worker of outcomes.py, silence.py and stopping.py. Usage: [STOP_MS=N] app-outcomes ADDRESS */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss/app.h>

#define HOUR_MS 3600000

/* It never asks whether it should stop. */
static int deaf(struct dtss_job *job, void *ctx)
{
	const char *payload = dtss_job_payload(job, NULL);
	FILE *begun = fopen(payload, "w");

	(void)ctx;
	if (begun == NULL || fclose(begun) != 0)
		return 2;
	while (access("gate", F_OK) != 0)
		(void)poll(NULL, 0, 10);
	if (strstr(payload, "step") != NULL && dtss_job_record(job, "step", "", 0) < 0)
		return dtss_job_fail(job, dtss_app_error());
	(void)remove(payload);
	return dtss_job_set_result(job, "done", 4);
}

/* See stopping.py. An app has no log, and no call runs a step's work, so both of those record a second step. */
static int call(struct dtss_job *job, void *ctx)
{
	const char *what = dtss_job_payload(job, NULL);
	const int records = strcmp(what, "record") == 0 || strcmp(what, "log") == 0;
	FILE *begun;
	void *input = NULL;
	int rc = records ? dtss_job_record(job, "first", "", 0) : 0;

	(void)ctx;
	if (rc < 0 || (begun = fopen(what, "w")) == NULL || fclose(begun) != 0)
		return 2;
	while (access("gate", F_OK) != 0)
		(void)poll(NULL, 0, 10);
	(void)remove(what);
	if (records)
		rc = dtss_job_record(job, "second", "", 0);
	else if (strcmp(what, "recall") == 0)
		rc = dtss_job_recall(job, "first", NULL, NULL);
	else if (strcmp(what, "progress") == 0)
		rc = dtss_job_progress(job, 1, 2, NULL);
	else if (strcmp(what, "input") == 0)
		rc = dtss_job_input(job, 0, &input, NULL);
	else if (strcmp(what, "submit") == 0)
		rc = dtss_app_submit(dtss_job_app(job), "end", "now", 3, NULL, NULL);
	else
		rc = dtss_app_wait(dtss_job_app(job), (dtss_task_id){ 1 }, -1);
	free(input);
	return rc < 0;
}

static int end(struct dtss_job *job, void *ctx)
{
	const char *payload = dtss_job_payload(job, NULL);
	FILE *begun = fopen(payload, "w");

	(void)ctx;
	if (begun == NULL || fclose(begun) != 0)
		return 2;
	while (strstr(payload, "now") == NULL && dtss_job_stopping(job) == 0)
		(void)poll(NULL, 0, 1);
	if (strstr(payload, "lost") != NULL)
		(void)remove(payload);
	if (strstr(payload, "fatal") != NULL)
		return dtss_job_fatal(job, "no luck");
	if (strstr(payload, "retry") != NULL)
		return dtss_job_retry_after(job, HOUR_MS, "no luck");
	if (strstr(payload, "snooze") != NULL)
		return dtss_job_snooze(job, HOUR_MS);
	return strstr(payload, "fail") != NULL;
}

int main(int argc, char **argv)
{
	const char *stop_ms = getenv("STOP_MS"), *when = getenv("WRAPPER_EVERY");
	struct dtss_app *app;

	if (argc < 2 || dtss_app_open(&app, argv[1], NULL) < 0 || dtss_app_handle(app, "end", end, NULL) < 0 ||
	    dtss_app_handle(app, "deaf", deaf, NULL) < 0 || dtss_app_handle(app, "call", call, NULL) < 0 ||
	    (when != NULL && dtss_app_schedule(app, when, "end", NULL, 0, NULL) < 0) || dtss_app_start(app, 16) < 0) {
		(void)fprintf(stderr, "%s\n", dtss_app_error());
		return 1;
	}
	while (getchar() != EOF)
		;
	return dtss_app_close(app, stop_ms != NULL ? (int)strtol(stop_ms, NULL, 10) : 8000) < 0;
}
