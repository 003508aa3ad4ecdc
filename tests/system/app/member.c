/* SPDX-License-Identifier: MIT */
/*
 * app-member LOCATION [OPTION=VALUE]...: an application that the tests control through its standard input.
 *
 * It responds to its start and to each command with one line: "= RESULT TEXT", where a negative result is the name of the
 * error and the text is its message. Other lines are notes of effects, such as "ran 17". At the end of its input it closes
 * the app.
 */
#include <dtss.h>
#include <dtss/app.h>
#include <inttypes.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WAIT_MS 120000
#define TEXT_MAX (DTSS_APP_ERROR_MAX + 64)

static struct dtss_app *app;
static sem_t gate;
static atomic_long notes_to_live; /* The process kills itself when this reaches 0. */

/* One write per line keeps the lines of several threads apart, and leaves nothing in a buffer at a crash. */
static void __attribute__((format(printf, 1, 2))) note(const char *format, ...)
{
	char line[TEXT_MAX + 1];
	va_list arguments;
	size_t len;

	va_start(arguments, format);
	(void)vsnprintf(line, TEXT_MAX, format, arguments);
	va_end(arguments);
	len = strlen(line);
	line[len++] = '\n';
	if (write(STDOUT_FILENO, line, len) < 0 || (line[0] != '=' && --notes_to_live == 0))
		(void)kill(getpid(), SIGKILL);
}

static int respond(int result, const char *text)
{
	if (result < 0)
		note("= %s %s", dtss_errname(result), dtss_app_error());
	else
		note("= %d %s", result, text);
	return result;
}

/* ---- handlers ---- */

static int work(struct dtss_job *job, void *ctx)
{
	size_t len;
	const char *payload = dtss_job_payload(job, &len);

	(void)ctx;
	note("ran %s", payload);
	return dtss_job_set_result(job, payload, len);
}

/* Waits for the command "release". */
static int hold(struct dtss_job *job, void *ctx)
{
	note("held %" PRIu64, dtss_job_id(job).v);
	while (sem_wait(&gate) < 0)
		continue;
	return work(job, ctx);
}

/* Takes as long as "hold", and then kills the process. */
static int crash(struct dtss_job *job, void *ctx)
{
	(void)hold(job, ctx);
	return kill(getpid(), SIGKILL);
}

static int obey(struct dtss_job *job, void *ctx)
{
	int reason;

	(void)ctx;
	note("held %" PRIu64, dtss_job_id(job).v);
	while ((reason = dtss_job_stopping(job)) == 0)
		(void)poll(NULL, 0, 10);
	note("stopped %s", reason == DTSS_JOB_CANCELLED ? "cancelled" : "otherwise");
	return 1;
}

static int parent(struct dtss_job *job, void *ctx)
{
	dtss_task_id child;
	int rc = hold(job, ctx);

	if (rc == 0)
		rc = dtss_app_submit(app, "work", "child", strlen("child"), NULL, &child);
	note("waiting %" PRIu64, dtss_job_id(job).v);
	if (rc == 0)
		rc = dtss_app_wait(app, child, -1);
	note("waited %s", dtss_errname(rc));
	return rc < 0 ? dtss_job_fatal(job, dtss_app_error()) : 0;
}

static int forward(struct dtss_job *job, void *ctx)
{
	void *input = NULL;
	size_t len;
	const int rc = dtss_job_input(job, 0, &input, &len) == 1 ? dtss_job_set_result(job, input, len) : 1;

	(void)ctx;
	free(input);
	return rc;
}

/* Jobs 1 and 2 wait for each other. */
static int mutual(struct dtss_job *job, void *ctx)
{
	(void)hold(job, ctx);
	note("waiting %" PRIu64, dtss_job_id(job).v);
	note("waited %s", dtss_errname(dtss_app_wait(app, (dtss_task_id){ 3 - dtss_job_id(job).v }, -1)));
	return 0;
}

/* Its result is the value of a step: the number of the attempt that performed the step. */
static int steps(struct dtss_job *job, void *ctx)
{
	char attempt = (char)('0' + dtss_job_attempt(job));
	void *value = NULL;
	size_t len;
	int rc = dtss_job_recall(job, "charge", &value, &len);

	(void)ctx;
	if (rc == 0 && (rc = dtss_job_record(job, "charge", &attempt, 1)) == 0) {
		note("charged %c", attempt);
		return dtss_job_fatal(job, "the process should have been killed after the step");
	}
	if (rc == 1)
		rc = dtss_job_set_result(job, value, len);
	free(value);
	return rc;
}

/* ---- commands ---- */

static int submit_forward(dtss_task_id after)
{
	const struct dtss_job_options options = { .size = sizeof options, .after = &after, .after_count = 1 };

	return dtss_app_submit(app, "forward", NULL, 0, &options, NULL);
}

static int start(int threads)
{
	int rc;

	if ((rc = dtss_app_handle(app, "work", work, NULL)) < 0 ||
	    (rc = dtss_app_handle(app, "hold", hold, NULL)) < 0 ||
	    (rc = dtss_app_handle(app, "crash", crash, NULL)) < 0 ||
	    (rc = dtss_app_handle(app, "obey", obey, NULL)) < 0 ||
	    (rc = dtss_app_handle(app, "parent", parent, NULL)) < 0 ||
	    (rc = dtss_app_handle(app, "mutual", mutual, NULL)) < 0 ||
	    (rc = dtss_app_handle(app, "forward", forward, NULL)) < 0 ||
	    (rc = dtss_app_handle(app, "steps", steps, NULL)) < 0)
		return rc;
	return dtss_app_start(app, threads);
}

/* The key lets a successor repeat a submission whose acknowledgement the crash prevented. */
static int submit_range(long first, long end)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .retry.lost_max = 1000 };
	char number[32];
	const struct dtss_job_options options = { .size = sizeof options, .key = number, .spec = &spec };
	dtss_task_id id;

	for (long i = first; i < end; i++) {
		int len = snprintf(number, sizeof number, "%ld", i);
		int rc = dtss_app_submit(app, "work", number, (size_t)len, &options, &id);

		if (rc < 0)
			return rc;
		note("acknowledged %ld %" PRIu64, i, id.v);
	}
	return 0;
}

static int list(void)
{
	const struct dtss_job_filter filter = { .size = sizeof filter, .limit = DTSS_APP_LIST_MAX };
	struct dtss_job_info *jobs = NULL;
	int rc = dtss_app_list(app, &filter, &jobs);

	for (const struct dtss_job_info *job = jobs; job != NULL && rc >= 0; job = job->next) {
		void *result = NULL;

		if (job->state == DTSS_TASK_SUCCEEDED)
			rc = dtss_app_result(app, job->id, WAIT_MS, &result, NULL);
		note("job %" PRIu64 " %s %s", job->id.v, dtss_task_state_name(job->state),
		     result != NULL ? (char *)result : "-");
		free(result);
	}
	dtss_job_info_free(jobs);
	return rc;
}

static int submit(const char *name, const char *payload, char text[TEXT_MAX])
{
	dtss_task_id id = { 0 };
	int rc = dtss_app_submit(app, name, payload, strlen(payload), NULL, &id);

	(void)snprintf(text, TEXT_MAX, "%" PRIu64, id.v);
	return rc;
}

static int result_of(long id, long timeout_ms, char text[TEXT_MAX])
{
	void *result = NULL;
	int rc = dtss_app_result(app, (dtss_task_id){ (uint64_t)id }, (int)timeout_ms, &result, NULL);

	(void)snprintf(text, TEXT_MAX, "%s", rc == 0 ? (char *)result : "");
	free(result);
	return rc;
}

static int next_event(void)
{
	struct dtss_app_event event;
	int rc, fd = dtss_app_fd(app);

	if (fd < 0)
		return fd;
	(void)poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, WAIT_MS);
	rc = dtss_app_next_event(app, &event);
	if (rc == 1) {
		note("event %s %" PRIu64 " %s", dtss_errname(event.error), event.id.v,
		     event.result != NULL ? (char *)event.result : "-");
		free(event.result);
	}
	return rc;
}

static int execute(const char *line, char text[TEXT_MAX])
{
	char command[16] = "", first[64] = "", second[64] = "";
	long a, b;

	if (sscanf(line, "%15s %63s %63s", command, first, second) < 1)
		abort();
	a = strtol(first, NULL, 10);
	b = strtol(second, NULL, 10);
	if (strcmp(command, "start") == 0)
		return start((int)a);
	if (strcmp(command, "submit") == 0)
		return submit(first, second, text);
	if (strcmp(command, "forward") == 0)
		return submit_forward((dtss_task_id){ (uint64_t)a });
	if (strcmp(command, "submit_range") == 0)
		return submit_range(a, b);
	if (strcmp(command, "submit_async") == 0)
		return dtss_app_submit_async(app, first, second, strlen(second), NULL, NULL);
	if (strcmp(command, "watch") == 0)
		return dtss_app_watch(app, (dtss_task_id){ (uint64_t)a }, NULL);
	if (strcmp(command, "next_event") == 0)
		return next_event();
	if (strcmp(command, "result") == 0)
		return result_of(a, second[0] != '\0' ? b : WAIT_MS, text);
	if (strcmp(command, "wait_all") == 0)
		return dtss_app_wait_all(app, first[0] != '\0' ? (int)a : WAIT_MS);
	if (strcmp(command, "list") == 0)
		return list();
	if (strcmp(command, "release") == 0)
		return sem_post(&gate);
	if (strcmp(command, "close") == 0)
		return dtss_app_close(app, (int)a);
	if (strcmp(command, "die_after") != 0)
		abort();
	notes_to_live = a;
	return 0;
}

static const char *option(char **argv, const char *name)
{
	const size_t len = strlen(name);

	for (; *argv != NULL; argv++)
		if (strncmp(*argv, name, len) == 0 && (*argv)[len] == '=')
			return *argv + len + 1;
	return NULL;
}

static uint64_t number_option(char **argv, const char *name)
{
	return option(argv, name) != NULL ? strtoull(option(argv, name), NULL, 10) : 0;
}

int main(int argc, char **argv)
{
	const struct dtss_config config = { .size = sizeof config, .lease_ms = number_option(argv, "lease_ms") };
	const struct dtss_app_options options = { .size = sizeof options,
						  .shared = number_option(argv, "shared"),
						  .token = option(argv, "token"),
						  .listen = option(argv, "listen"),
						  .advertise = option(argv, "advertise"),
						  .schema = option(argv, "schema"),
						  .lead_ms = number_option(argv, "lead_ms"),
						  .scheduler = config.lease_ms != 0 ? &config : NULL };
	char line[256];

	if (argc < 2 || sem_init(&gate, 0, 0) < 0)
		return 2;
	if (respond(dtss_app_open(&app, argv[1], &options), "") < 0)
		return 0;
	while (fgets(line, sizeof line, stdin) != NULL) {
		char text[TEXT_MAX] = "";

		respond(execute(line, text), text);
	}
	respond(dtss_app_close(app, WAIT_MS), "");
	return 0;
}
