/* SPDX-License-Identifier: MIT */
/*
 * Submissions, steps and events of the application API. It runs the same jobs on a file of its own, and on the
 * empty scheduler whose address is its argument. Guard bytes detect a struct that has grown.
 */
#include <dtss/app.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAIT_MS 20000

static int must(int rc)
{
	if (rc < 0) {
		printf("error %d: %s\n", rc, dtss_app_error());
		exit(1);
	}
	return rc;
}

/* The first attempt records a step and fails. The second returns the step's value. */
static int greet(struct dtss_job *job, void *ctx)
{
	size_t len;
	const void *payload;
	void *value;

	(void)ctx;
	must(dtss_job_progress(job, dtss_job_attempt(job), 2, dtss_job_name(job)));
	if (!must(dtss_job_recall(job, "copy", &value, &len))) {
		payload = dtss_job_payload(job, &len);
		must(dtss_job_record(job, "copy", payload, len));
		return dtss_job_retry_after(job, 1, "busy");
	}
	must(dtss_job_set_result(job, value, len));
	free(value);
	return 0;
}

static int refuse(struct dtss_job *job, void *ctx)
{
	return dtss_job_fatal(job, ctx);
}

static void submit(struct dtss_app *app, dtss_task_id ret_ids[3])
{
	const dtss_task_id second = { DTSS_TASK_SIBLING + 1 };
	struct dtss_job_options keyed = { .size = sizeof keyed, .queue = "mail", .key = "k", .retries = 1 };
	const struct dtss_job_options later = { .size = sizeof later, .after = &second, .after_count = 1 };
	const struct dtss_job_request jobs[] = { { "greet", "world", 5, &keyed },
						 { "refuse", NULL, 0, NULL },
						 { "greet", "never", 5, &later } };
	const struct dtss_schedule_options leap = { .size = sizeof leap, .name = "leap" };
	dtss_task_id id;

	must(dtss_app_submit_many(app, jobs, 3, ret_ids));
	printf("known key: %d\n", must(dtss_app_submit(app, "greet", "world", 5, &keyed, &id)));
	keyed.key = "unique";
	keyed.unique = 1;
	keyed.delay_ms = 3600000;
	must(dtss_app_submit(app, "greet", "a", 1, &keyed, &id));
	printf("unique: %d\n", must(dtss_app_submit(app, "greet", "b", 1, &keyed, NULL)));
	must(dtss_app_cancel(app, id));
	must(dtss_app_schedule(app, "0 0 29 2 *", "greet", "leap", 4, &leap));
}

static void watch(struct dtss_app *app, dtss_task_id id)
{
	struct pollfd ready = { must(dtss_app_fd(app)), POLLIN, 0 };
	struct {
		struct dtss_app_event event;
		unsigned char guard[256];
	} got;
	static const unsigned char zeros[256];

	memset(&got, 0, sizeof got);
	must(dtss_app_watch(app, id, app));
	while (!must(dtss_app_next_event(app, &got.event)))
		if (poll(&ready, 1, WAIT_MS) != 1)
			exit(1);
	if (got.event.user != app || memcmp(got.guard, zeros, sizeof zeros) != 0)
		exit(1);
	printf("event %u, error %d: %s\n", (unsigned)got.event.type, (int)got.event.error, (char *)got.event.result);
	free(got.event.result);
}

static void run(const char *location)
{
	const struct dtss_app_options options = { .size = sizeof options, .worker = "w" };
	const struct dtss_job_filter filter = { .size = sizeof filter, .limit = 10 };
	struct dtss_job_info *list;
	struct dtss_app *app;
	dtss_task_id ids[3];

	must(dtss_app_open(&app, location, &options));
	submit(app, ids);
	must(dtss_app_close(app, WAIT_MS));

	must(dtss_app_open(&app, location, &options));
	must(dtss_app_unschedule(app, "leap"));
	must(dtss_app_handle(app, "greet", greet, NULL));
	must(dtss_app_handle(app, "refuse", refuse, "no luck"));
	must(dtss_app_start(app, 2));
	watch(app, ids[0]);
	printf("failed: %d\n", dtss_app_wait(app, ids[2], WAIT_MS) == DTSS_E_FAILED);
	must(dtss_app_wait_all(app, WAIT_MS));
	must(dtss_app_list(app, &filter, &list));
	for (const struct dtss_job_info *job = list; job != NULL; job = job->next)
		printf("job %d: %s '%s' in %s, state %u, %u attempts, %zu dependencies, own error: %d\n",
		       (int)job->id.v, job->name, (const char *)job->payload, job->queue, (unsigned)job->state,
		       (unsigned)job->attempts, job->spec->after_count, strstr(job->error, "no luck") != NULL);
	dtss_job_info_free(list);
	must(dtss_app_close(app, WAIT_MS));
}

int main(int argc, char **argv)
{
	run("jobs.db");
	run(argv[argc - 1]);
	return 0;
}
