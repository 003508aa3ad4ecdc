/* SPDX-License-Identifier: MIT */
/*
 * Queues, warnings and schedules of the application API. It runs the same jobs on a file of its own, and on the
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

/* Returns the result of its dependency, or else its payload. */
static int copy(struct dtss_job *job, void *ctx)
{
	size_t len;
	const void *payload;
	void *input = NULL;

	(void)ctx;
	if (must(dtss_job_input(job, 0, &input, &len)))
		payload = input;
	else
		payload = dtss_job_payload(job, &len);
	must(dtss_job_set_result(job, payload, len));
	free(input);
	return 0;
}

static void print_event(struct dtss_app *app)
{
	struct pollfd ready = { must(dtss_app_fd(app)), POLLIN, 0 };
	struct dtss_app_event event;

	while (!must(dtss_app_next_event(app, &event)))
		if (poll(&ready, 1, WAIT_MS) != 1)
			exit(1);
	printf("event %u, error %d, progress '%s': %s\n", (unsigned)event.type, (int)event.error,
	       dtss_app_event_progress(&event).message, event.result ? (char *)event.result : "-");
	free(event.result);
}

static void print_counts(struct dtss_app *app)
{
	struct {
		struct dtss_job_counts counts;
		unsigned char guard[256];
	} got;
	static const unsigned char zeros[256];

	memset(&got, 0, sizeof got);
	must(dtss_app_counts(app, "mail", &got.counts));
	if (memcmp(got.guard, zeros, sizeof zeros) != 0)
		exit(1);
	printf("paused %d, waiting %d, succeeded %d, all %d\n", (int)got.counts.paused, (int)got.counts.waiting,
	       (int)got.counts.by_state[DTSS_TASK_SUCCEEDED], (int)got.counts.by_state[0]);
}

static void print_schedules(struct dtss_app *app)
{
	const struct dtss_schedule_options leap = { .size = sizeof leap, .name = "leap", .zone = "UTC" };
	struct dtss_schedule_info *list;

	must(dtss_app_schedule(app, "0 0 29 2 *", "copy", "leap", 4, &leap));
	printf("%d schedule: ", must(dtss_app_schedules(app, &list)));
	printf("%s, %s, %s, %s, %d runs\n", list->name, list->cron, list->zone, list->job, (int)list->runs);
	dtss_app_schedules_free(list);
	must(dtss_app_unschedule(app, "leap"));
}

static void run(const char *location, uint64_t store_bytes_max)
{
	const struct dtss_app_options options = { .size = sizeof options,
						  .worker = "w",
						  .stack_bytes = 1 << 20,
						  .store_bytes_max = store_bytes_max,
						  .prefetch = -1 };
	dtss_task_id first, second, unwanted;
	struct dtss_job_options mail = { .size = sizeof mail,
					 .queue = "mail",
					 .strict = 1,
					 .allow = DTSS_WARNING_BIT(DTSS_WARNING_NO_WORKER),
					 .lost_max = 5 };
	struct dtss_job_info *info;
	struct dtss_app *app;

	must(dtss_app_open(&app, location, &options));
	must(dtss_app_handle(app, "copy", copy, NULL));
	must(dtss_app_pause(app, "mail"));
	must(dtss_app_submit(app, "copy", "hello", 5, &mail, &first));
	must(dtss_app_submit(app, "copy", NULL, 0, &mail, &unwanted));
	mail.after = &first;
	mail.after_count = 1;
	must(dtss_app_submit(app, "copy", NULL, 0, &mail, &second));
	printf("has a warning: %d\n", dtss_app_warning(0) != NULL);
	print_counts(app);
	printf("remove: %d, ", dtss_app_remove(app, unwanted));
	printf("%s\n", dtss_reason_code(dtss_app_reason()));
	must(dtss_app_cancel_async(app, unwanted, app));
	print_event(app);
	must(dtss_app_remove(app, unwanted));

	must(dtss_app_resume(app, "mail"));
	must(dtss_app_start(app, 1));
	must(dtss_app_watch_progress(app, second, app));
	print_event(app);
	must(dtss_app_get(app, second, &info));
	printf("%s, has a warning: %d, lost_max %d\n", dtss_reason_code(dtss_job_info_reason(info)),
	       dtss_job_info_warning(info, 0) != NULL, (int)info->spec->retry.lost_max);
	dtss_job_info_free(info);
	print_counts(app);
	print_schedules(app);
	must(dtss_app_close(app, WAIT_MS));
}

int main(int argc, char **argv)
{
	run("jobs.db", 64 << 20);
	run(argv[argc - 1], 0);
	return 0;
}
