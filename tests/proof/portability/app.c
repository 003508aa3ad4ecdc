/* SPDX-License-Identifier: MIT */
/*
 * app FILE create: runs one job, and leaves another in a paused queue.
 * app FILE reopen: finds the first job's result, runs the second job, and submits a third.
 */
#include <dtss/app.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAIT_MS 60000
#define YEAR_2039_NS INT64_C(2177452800000000000)
#define CHECK(condition) check(condition, #condition)

static void check(int holds, const char *condition)
{
	if (holds)
		return;
	fprintf(stderr, "app.c: %s is false; last error: %s\n", condition, dtss_app_error());
	exit(1);
}

static int echo(struct dtss_job *job, void *ctx)
{
	size_t len;
	const void *payload = dtss_job_payload(job, &len);

	(void)ctx;
	return dtss_job_set_result(job, payload, len);
}

static void submit(struct dtss_app *app, uint64_t number, const char *text)
{
	dtss_task_id id;

	CHECK(dtss_app_submit(app, "echo", text, strlen(text), NULL, &id) == 0);
	CHECK(id.v == number);
}

static void expect(struct dtss_app *app, uint64_t number, const char *text)
{
	const dtss_task_id id = { number };
	struct dtss_job_info *info;
	void *result;

	CHECK(dtss_app_result(app, id, WAIT_MS, &result, NULL) == 0);
	CHECK(strcmp(result, text) == 0);
	free(result);
	CHECK(dtss_app_get(app, id, &info) == 0);
	CHECK(info->attempts == 1);
	CHECK(info->finished_ns > YEAR_2039_NS); /* See clock.c. */
	dtss_job_info_free(info);
}

int main(int argc, char **argv)
{
	struct dtss_app *app;

	CHECK(argc == 3);
	CHECK(dtss_app_open(&app, argv[1], NULL) == 0);
	CHECK(dtss_app_handle(app, "echo", echo, NULL) == 0);
	CHECK(dtss_app_start(app, 2) == 0);
	if (strcmp(argv[2], "create") == 0) {
		submit(app, 1, "first");
		expect(app, 1, "first");
		CHECK(dtss_app_pause(app, "default") == 0);
		submit(app, 2, "second");
	} else {
		expect(app, 1, "first");
		CHECK(dtss_app_resume(app, "default") == 0);
		expect(app, 2, "second");
		submit(app, 3, "third");
		expect(app, 3, "third");
	}
	CHECK(dtss_app_close(app, WAIT_MS) == 0);
	return 0;
}
