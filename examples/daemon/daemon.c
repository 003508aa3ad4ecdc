/* SPDX-License-Identifier: MIT */
/*
 * A daemon that runs jobs beside its own poll loop: daemon LOCATION. It reads one command per line from standard input,
 * and exits at the end of the input.
 *
 *      count N     count to N in ten steps a second, and print the progress
 *      sum N M     count to both numbers, and add the two results in a third job
 *      cancel ID, remove ID, pause, resume, status
 */
#include <dtss/app.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int count(struct dtss_job *job, void *ctx)
{
	const uint64_t total = *(const uint64_t *)dtss_job_payload(job, NULL);

	(void)ctx;
	for (uint64_t done = 1; done <= total; done++) {
		if (dtss_job_stopping(job))
			return 1;
		dtss_job_progress(job, done, total, "counting");
		poll(NULL, 0, 100);
	}
	return dtss_job_set_result(job, &total, sizeof total);
}

static int sum(struct dtss_job *job, void *ctx)
{
	uint64_t total = 0;
	void *result;
	int rc;

	(void)ctx;
	for (size_t i = 0; (rc = dtss_job_input(job, i, &result, NULL)) == 1; i++) {
		total += *(uint64_t *)result;
		free(result);
	}
	return rc < 0 ? rc : dtss_job_set_result(job, &total, sizeof total);
}

static int submit_sum(struct dtss_app *app, uint64_t n, uint64_t m)
{
	const dtss_task_id both[] = { { DTSS_TASK_SIBLING }, { DTSS_TASK_SIBLING + 1 } };
	const struct dtss_job_options last = { .size = sizeof last, .after = both, .after_count = 2 };
	const struct dtss_job_request jobs[] = { { "count", &n, sizeof n, NULL },
						 { "count", &m, sizeof m, NULL },
						 { "sum", NULL, 0, &last } };
	dtss_task_id ids[3];
	const int rc = dtss_app_submit_many(app, jobs, 3, ids);

	return rc < 0 ? rc : dtss_app_watch(app, ids[2], NULL);
}

static int print_status(struct dtss_app *app)
{
	struct dtss_schedule_info *list;
	struct dtss_job_counts counts;
	int rc;

	if ((rc = dtss_app_counts(app, "default", &counts)) < 0 || (rc = dtss_app_schedules(app, &list)) < 0)
		return rc;
	for (const struct dtss_schedule_info *schedule = list; schedule != NULL; schedule = schedule->next)
		printf("schedule %s: %s\n", schedule->name, schedule->cron);
	dtss_app_schedules_free(list);
	printf("%s: %" PRIu64 " waiting, %" PRIu64 " succeeded\n", counts.paused ? "paused" : "active", counts.waiting,
	       counts.by_state[DTSS_TASK_SUCCEEDED]);
	return 0;
}

static int on_command(struct dtss_app *app, char *line)
{
	const struct dtss_job_options options = { .size = sizeof options,
						  .lost_max = 10 }; /* It may often lose power. */
	char *end = line + strcspn(line, " \n"), *rest;
	const uint64_t n = strtoull(end, &rest, 10), m = strtoull(rest, NULL, 10);

	*end = '\0';
	if (strcmp(line, "count") == 0)
		return dtss_app_submit_async(app, "count", &n, sizeof n, &options, NULL);
	if (strcmp(line, "sum") == 0)
		return submit_sum(app, n, m);
	if (strcmp(line, "cancel") == 0)
		return dtss_app_cancel_async(app, (dtss_task_id){ n }, NULL);
	if (strcmp(line, "remove") == 0)
		return dtss_app_remove(app, (dtss_task_id){ n });
	if (strcmp(line, "pause") == 0)
		return dtss_app_pause(app, "default");
	if (strcmp(line, "resume") == 0)
		return dtss_app_resume(app, "default");
	if (strcmp(line, "status") == 0)
		return print_status(app);
	printf("unknown command: %s\n", line);
	return 0;
}

static void on_event(struct dtss_app *app, const struct dtss_app_event *event)
{
	const struct dtss_progress progress = dtss_app_event_progress(event);

	if (event->error < 0)
		printf("%s\n", event->message);
	else if (event->type == DTSS_APP_PROGRESS)
		printf("job %" PRIu64 ": %s, %" PRIu64 " of %" PRIu64 "\n", event->id.v, progress.message,
		       progress.done, progress.total);
	else if (event->type == DTSS_APP_FINISHED)
		printf("job %" PRIu64 " = %" PRIu64 "\n", event->id.v, *(uint64_t *)event->result);
	else if (event->type == DTSS_APP_SUBMITTED && dtss_app_watch_progress(app, event->id, NULL) < 0)
		printf("%s\n", dtss_app_error());
	free(event->result);
}

/* Registers the handlers and the schedule, and starts running jobs. */
static int start_jobs(struct dtss_app *app)
{
	static const uint64_t days = 29;

	if (dtss_app_handle(app, "count", count, NULL) < 0 || dtss_app_handle(app, "sum", sum, NULL) < 0)
		return -1;
	if (dtss_app_schedule(app, "0 0 29 2 *", "count", &days, sizeof days, NULL) < 0)
		return -1;
	return dtss_app_start(app, 2);
}

int main(int argc, char **argv)
{
	struct pollfd fds[] = { { .fd = 0, .events = POLLIN }, { .events = POLLIN } };
	struct dtss_app_event event;
	struct dtss_app *app;
	char line[256];

	if (dtss_app_open(&app, argc > 1 ? argv[1] : "jobs.db", NULL) < 0 || start_jobs(app) < 0) {
		fprintf(stderr, "%s\n", dtss_app_error());
		dtss_app_close(app, 0);
		return 1;
	}
	(void)setvbuf(stdin, NULL, _IONBF, 0); /* poll() would not see buffered lines. */
	fds[1].fd = dtss_app_fd(app);
	while (fflush(stdout) == 0 && poll(fds, 2, -1) > 0 &&
	       (fds[0].revents == 0 || fgets(line, sizeof line, stdin) != NULL)) {
		if (fds[0].revents != 0 && on_command(app, line) < 0)
			printf("%s\n", dtss_app_error());
		while (dtss_app_next_event(app, &event) == 1)
			on_event(app, &event);
	}
	if (dtss_app_close(app, 10000) == 0)
		return 0;
	fprintf(stderr, "%s\n", dtss_app_error());
	return 1;
}
