/* SPDX-License-Identifier: MIT */
/* The C part of the workload. Usage: jobs work | jobs submit ROUND */
#include <dtss/app.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PATH_BYTES 4096

static const char *ledger(char path[PATH_BYTES], const struct dtss_job *job, const char *name)
{
	(void)snprintf(path, PATH_BYTES, "%s/%s.%s", getenv("LEDGER"), (const char *)dtss_job_payload(job, NULL), name);
	return path;
}

static int write_entry(const struct dtss_job *job, const char *name, const char *text)
{
	char path[PATH_BYTES];
	FILE *file = fopen(ledger(path, job, name), "w");

	return !file || (fputs(text, file) < 0) | (fclose(file) != 0);
}

/* The step is recorded during the disruption. As an application would, the handler passes on an error of the library. */
static int first(struct dtss_job *job, void *ctx)
{
	char path[PATH_BYTES];

	(void)ctx;
	if (write_entry(job, "c.started", "") != 0)
		return dtss_job_fail(job, "cannot write the ledger");
	while (access(ledger(path, job, "gate"), F_OK) != 0) {
		if (dtss_job_stopping(job))
			return 1;
		(void)usleep(100000);
	}
	if (dtss_job_recall(job, "step", NULL, NULL) != 1 && dtss_job_record(job, "step", "", 0) < 0)
		return dtss_job_fail(job, dtss_app_error());
	return dtss_job_set_result(job, "done", 4);
}

static int second(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return write_entry(job, "c", dtss_job_payload(job, NULL));
}

static int work(struct dtss_app *app)
{
	sigset_t signals;
	int signal_number;

	if (sigemptyset(&signals) != 0 || sigaddset(&signals, SIGTERM) != 0 ||
	    sigprocmask(SIG_BLOCK, &signals, NULL) != 0 || dtss_app_handle(app, "first", first, NULL) < 0 ||
	    dtss_app_handle(app, "second", second, NULL) < 0 || dtss_app_start(app, 3) < 0)
		return -1;
	return -sigwait(&signals, &signal_number);
}

static int submit(struct dtss_app *app, const char *round)
{
	const dtss_task_id parent = { DTSS_TASK_SIBLING };
	const struct dtss_job_options alone = { .size = sizeof alone, .queue = "c" };
	const struct dtss_job_options after = {
		.size = sizeof after, .queue = "c", .after = &parent, .after_count = 1
	};
	const struct dtss_job_request jobs[] = { { "first", round, strlen(round), &alone },
						 { "second", round, strlen(round), &after } };

	return dtss_app_submit_many(app, jobs, 2, NULL);
}

int main(int argc, char **argv)
{
	const struct dtss_app_options options = { .size = sizeof options,
						  .queues = (const char *const[]){ "c" },
						  .queue_count = 1 };
	struct dtss_app *app;

	if (dtss_app_open(&app, getenv("LOCATION"), &options) < 0 ||
	    (argc > 2 ? submit(app, argv[2]) : work(app)) < 0 || dtss_app_close(app, 10000) < 0) {
		(void)fprintf(stderr, "%s\n", dtss_app_error());
		return 1;
	}
	return 0;
}
