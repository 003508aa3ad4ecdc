/* SPDX-License-Identifier: MIT */
/*
 * cron LOCATION: the program that cron.py runs. It runs some jobs with default settings, checks their results and exits.
 * It prints the ID of its last job, the number of stored jobs, and its peak memory in KiB.
 */
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JOBS 5
#define WAIT_MS 60000

static char payload[20000];

static int echo(struct dtss_job *job, void *ctx)
{
	size_t len;
	const void *data = dtss_job_payload(job, &len);

	(void)ctx;
	return dtss_job_set_result(job, data, len) < 0;
}

static void must(int rc)
{
	if (rc >= 0)
		return;
	(void)fprintf(stderr, "%s\n", dtss_app_error());
	exit(1);
}

/* getrusage() would include the memory of the parent before its exec. */
static long peak_kib(void)
{
	FILE *status = fopen("/proc/self/status", "re");
	char line[256];
	long kib = 0;

	while (status != NULL && fgets(line, sizeof line, status) != NULL)
		if (strncmp(line, "VmHWM:", strlen("VmHWM:")) == 0)
			kib = strtol(line + strlen("VmHWM:"), NULL, 10);
	if (status != NULL)
		(void)fclose(status);
	return kib;
}

int main(int argc, char **argv)
{
	struct dtss_job_counts counts;
	struct dtss_app *app;
	dtss_task_id id;

	if (argc != 2)
		return 2;
	must(dtss_app_open(&app, argv[1], NULL));
	must(dtss_app_handle(app, "echo", echo, NULL));
	must(dtss_app_start(app, 1));
	for (int i = 0; i < JOBS; i++) {
		void *result;
		size_t len;

		memset(payload, 'a' + i, sizeof payload);
		must(dtss_app_submit(app, "echo", payload, sizeof payload, NULL, &id));
		must(dtss_app_result(app, id, WAIT_MS, &result, &len));
		if (len != sizeof payload || memcmp(result, payload, len) != 0)
			return 3;
		free(result);
	}
	must(dtss_app_counts(app, "default", &counts));
	must(dtss_app_close(app, WAIT_MS));
	printf("%llu %llu %ld\n", (unsigned long long)id.v, (unsigned long long)counts.by_state[0], peak_kib());
	return 0;
}
