/* SPDX-License-Identifier: MIT */
/* ledger LOCATION QUEUE THREADS: the C version of ledger.py. */
#include <dtss/app.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WAIT_MS 120000
#define JOB_MS 20
#define LINE_BYTES 128

static void must(int rc)
{
	if (rc >= 0)
		return;
	(void)fprintf(stderr, "ledger: %s\n", dtss_app_error());
	exit(1);
}

static int note(struct dtss_job *job, void *ctx)
{
	size_t len;
	const char *name = dtss_job_payload(job, &len);
	FILE *runs = fopen("runs", "a");

	(void)ctx;
	if (runs == NULL || fprintf(runs, "%s\n", name) < 0 || fclose(runs) != 0)
		abort();
	do
		(void)poll(NULL, 0, JOB_MS);
	while (strstr(name, "long") != NULL && access("gate", F_OK) != 0);
	must(dtss_job_set_result(job, name, len));
	return 0;
}

static void submit(struct dtss_app *app, const char *queue, const char *name)
{
	const struct dtss_job_options options = { .size = sizeof options, .queue = queue };
	dtss_task_id id;

	must(dtss_app_submit(app, "note", name, strlen(name), &options, &id));
	printf("%llu\n", (unsigned long long)id.v);
}

static void print_result(struct dtss_app *app, const char *number)
{
	const dtss_task_id id = { strtoull(number, NULL, 10) };
	void *result;

	must(dtss_app_result(app, id, WAIT_MS, &result, NULL));
	puts(result);
	free(result);
}

int main(int argc, char **argv)
{
	const char *queue = argc == 4 ? argv[2] : NULL;
	const struct dtss_app_options options = { .size = sizeof options, .queues = &queue, .queue_count = 1 };
	char command[LINE_BYTES], argument[LINE_BYTES];
	struct dtss_app *app;
	int threads;

	if (queue == NULL)
		return 2;
	threads = (int)strtol(argv[3], NULL, 10);
	must(dtss_app_open(&app, argv[1], &options));
	must(dtss_app_handle(app, "note", note, NULL));
	if (threads > 0)
		must(dtss_app_start(app, threads));
	while (scanf("%127s %127s", command, argument) == 2) {
		if (strcmp(command, "submit") == 0)
			submit(app, queue, argument);
		else
			print_result(app, argument);
		if (fflush(stdout) != 0)
			return 1;
	}
	must(dtss_app_close(app, WAIT_MS));
	return 0;
}
