/* SPDX-License-Identifier: MIT */
/*
 * client LOCATION COMMAND ARGUMENT: the commands get, submit and result of story/wrapper.go, with the application API.
 * "cancelled N" waits until at most N cancelled jobs are stored. If KEEP_ALL is set in the environment, the program passes a
 * retention policy without rules. Before it closes the queue, it waits for the end of its standard input.
 */
#include <dtss.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAIT_MS 60000
#define POLL_MS 20

static void must(int rc)
{
	if (rc >= 0)
		return;
	(void)fprintf(stderr, "%s\n", dtss_app_error());
	exit(1);
}

static void print_now(const char *line)
{
	if (puts(line) < 0 || fflush(stdout) != 0)
		exit(1);
}

static uint64_t cancelled_jobs(struct dtss_app *app)
{
	struct dtss_job_counts counts;

	must(dtss_app_counts(app, "default", &counts));
	return counts.by_state[DTSS_TASK_CANCELLED];
}

int main(int argc, char **argv)
{
	static const struct dtss_retention keep_all = { .size = sizeof keep_all };
	const struct dtss_app_options options = { .size = sizeof options,
						  .retention = getenv("KEEP_ALL") ? &keep_all : NULL };
	struct dtss_app *app;
	dtss_task_id id;

	if (argc != 4)
		return 2;
	must(dtss_app_open(&app, argv[1], &options));
	if (strcmp(argv[2], "submit") == 0) {
		must(dtss_app_submit(app, "greet", "", 0, NULL, &id));
	} else if (strcmp(argv[2], "result") == 0) {
		id.v = strtoull(argv[3], NULL, 10);
		print_now("waiting");
		must(dtss_app_wait(app, id, WAIT_MS));
		print_now("done");
	} else if (strcmp(argv[2], "cancelled") == 0) {
		while (cancelled_jobs(app) > strtoull(argv[3], NULL, 10))
			(void)poll(NULL, 0, POLL_MS);
	} else {
		(void)cancelled_jobs(app);
	}
	while (getchar() != EOF)
		;
	must(dtss_app_close(app, WAIT_MS));
	return 0;
}
