/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/container.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/task_spec.h"
#include "common/utf8.h"
#include "dtss-agent/container/config.h"
#include "dtss-agent/container/image.h"

#define SHOWN_MAX 64 /* bytes of a path in a message */

static const struct dtss_typed_outcome released = { .cause = DTSS_CAUSE_RELEASED };

struct container *container_new(struct containers *all, struct dtss_task_spec *spec, const struct kin *kin)
{
	struct container *c = malloc(sizeof *c);

	if (c)
		*c = (struct container){ .all = all, .spec = spec, .kin = *kin, .control.fd = -1 };
	else
		dtss_spec_free(spec, dtss_mem_libc());
	return c;
}

void container_close_pipes(struct container *c)
{
	if (c->task.spawn)
		spawn_close_pipes(c->task.spawn);
}

static void container_end(struct container *c)
{
	if (c->state < CONTAINER_RUNNING)
		control_close(&c->control); /* A container that starts late finds no agent, and runs nothing. */
	pull_free(c->pull);
	c->pull = NULL;
	engine_request_fini(&c->all->engine.client, &c->request);
	inventory_release(&c->entry);
	container_close_pipes(c);
	c->state = CONTAINER_ENDED;
}

void container_free(struct container *c)
{
	if (!c)
		return;
	container_end(c);
	control_close(&c->control);
	volumes_fini(&c->volumes);
	free(c->argv);
	json_decref(c->image);
	dtss_spec_free(c->spec, dtss_mem_libc());
	free(c);
}

void container_end_with(struct container *c, struct dtss_typed_outcome outcome, const char *message)
{
	(void)utf8_cut(c->detail, sizeof c->detail, message);
	c->outcome = outcome;
	container_end(c);
}

void container_fail(struct container *c, enum fault fault, int err, const char *format, ...)
{
	char text[2 * sizeof c->detail];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	container_end_with(c, fault_outcome(fault, err), text);
}

/* ---- asking the engine ---- */

void container_request(struct container *c, const char *method, const char *operation)
{
	char path[sizeof c->entry->name + 48];
	const struct engine_call call = { .method = method, .path = path, .timeout_ms = ENGINE_REQUEST_MS };

	snprintf(path, sizeof path, "/containers/%s/%s", c->entry->name, operation);
	engine_request_begin(&c->all->engine.client, &c->entry->request, &call);
}

int container_has_stopped(const struct container *c, int *ret_status, int *ret_out_of_memory)
{
	json_t *response = c->entry->request.status == 200 ? engine_request_json(&c->entry->request) : NULL;
	const json_t *state = json_object_get(response, "State");
	const char *status = json_string_value(json_object_get(state, "Status"));
	/* Podman clears "Running" in its state "stopping", before it knows the outcome. */
	const int stopped = json_is_false(json_object_get(state, "Running")) && status &&
			    strcmp(status, "stopping") != 0;

	*ret_status = (int)json_integer_value(json_object_get(state, "ExitCode"));
	*ret_out_of_memory = json_is_true(json_object_get(state, "OOMKilled"));
	json_decref(response);
	return stopped;
}

/* The outcome keeps the exit status or signal, and a success stays a success. */
static void container_ran_out_of_memory(struct container *c)
{
	const unsigned long long limit = c->spec ? task_spec_amount(c->spec, "memory") : 0;

	if (c->outcome.cause == DTSS_CAUSE_NONE)
		c->outcome.signal = SIGKILL; /* The kernel has killed dtss-init too. */
	if (c->outcome.cause != DTSS_CAUSE_EXIT || c->outcome.exit_code != 0)
		c->outcome.cause = DTSS_CAUSE_OOM;
	if (limit)
		usage_explain_limit(c->detail, sizeof c->detail, limit, c->out_of_memory ? c->usage.peak_bytes : 0);
	else
		snprintf(c->detail, sizeof c->detail,
			 "a process was killed for lack of memory on the worker; reserve memory with --mem");
}

/* Such an image often fails because its directories belong to its own user. */
static void container_remark_user(struct container *c)
{
	const struct account *account = c->task.spawn->account;
	char wanted[SHOWN_MAX], uid[24];

	(void)utf8_cut(wanted, sizeof wanted, image_user_text(c->image));
	wanted[strcspn(wanted, ":")] = '\0';
	snprintf(uid, sizeof uid, "%u", (unsigned)account->uid);
	if (wanted[0] && !strchr(account->name, ':') && strcmp(wanted, uid) != 0 && strcmp(wanted, account->name) != 0)
		snprintf(c->detail, sizeof c->detail, "ran as the worker's user %.64s, not as the image's USER %s",
			 account->name, wanted);
}

/* Without a report from dtss-init, the container was killed from outside. That is not the task's fault. */
static void container_explained(struct container *c, int out_of_memory, int known)
{
	if (out_of_memory)
		container_ran_out_of_memory(c);
	if (c->outcome.cause == DTSS_CAUSE_NONE) {
		container_end_with(c, released, "the container was killed by something other than the agent");
		return;
	}
	if (!known)
		snprintf(c->detail, sizeof c->detail, "the engine did not report whether memory ran out");
	else if (!out_of_memory)
		container_remark_user(c);
	container_end(c);
}

static void container_explain(struct container *c, uint64_t now_ns, uint64_t *ret_again_ns)
{
	struct engine_request *request = &c->entry->request;
	int status, out_of_memory;

	if (request->state == ENGINE_DONE && container_has_stopped(c, &status, &out_of_memory)) {
		container_explained(c, out_of_memory, 1);
		return;
	}
	if (request->state == ENGINE_DONE && request->status == 0)
		container_engine_lost(&c->all->engine, request->error, now_ns);
	if (request->status == 404 || now_ns >= c->deadline_ns || !container_engine_is_up(&c->all->engine)) {
		container_explained(c, 0, 0);
		return;
	}
	if (request->state == ENGINE_DONE) {
		engine_request_fini(&c->all->engine.client, request);
		c->due_ns = now_ns + CONTAINER_EXPLAIN_AGAIN_MS * NS_PER_MS;
	}
	if (request->state == ENGINE_IDLE && now_ns >= c->due_ns)
		container_request(c, "GET", "json");
	if (request->state == ENGINE_IDLE && c->due_ns < *ret_again_ns)
		*ret_again_ns = c->due_ns;
	if (c->deadline_ns < *ret_again_ns)
		*ret_again_ns = c->deadline_ns;
}

/* ---- reports from dtss-init ---- */

static void container_not_started(struct container *c, const struct init_report *report)
{
	const struct spawn spawn = { .argv = c->argv, .cwd = c->spec->cwd ? c->spec->cwd : "" };
	struct spawn_failure failure = { .err = report->value,
					 .step = report->event == INIT_NO_EXEC ? SPAWN_EXEC : SPAWN_CWD };
	char text[sizeof c->detail];

	if (report->event == INIT_NO_EXEC || report->event == INIT_NO_DIRECTORY) {
		memcpy(failure.interpreter, report->interpreter, sizeof failure.interpreter - 1);
		spawn_explain(&failure, &spawn, text);
		container_fail(c, fault_of_errno(failure.err), failure.err, "%s", text);
	} else if (report->event == INIT_NO_VOLUME && (size_t)report->value < c->volumes.count) {
		container_fail(
			c, FAULT_TASK, EPERM,
			"volume \"%s\": the task's user cannot access this path in the container, or the host path has been replaced since the agent checked it",
			utf8_cut(text, SHOWN_MAX, c->volumes.all[report->value].target));
	} else {
		container_fail(c, fault_of_errno(failure.err), failure.err,
			       "cannot set up the task in its container: %s", strerror(failure.err));
	}
}

static void container_exited(struct container *c, int status)
{
	if (WIFEXITED(status))
		c->outcome = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT, .exit_code = WEXITSTATUS(status) };
	else
		c->outcome =
			(struct dtss_typed_outcome){ .cause = DTSS_CAUSE_SIGNAL, .signal = (uint32_t)WTERMSIG(status) };
	/* X3: a process that handles SIGTERM may exit with code 0 and leave its work unfinished. */
	if (c->interrupted)
		container_end_with(c, released, "the container was stopped by something other than the agent");
	else if (c->out_of_memory && !c->stopping)
		container_explained(c, 1, 1);
	else if (status == 0 || c->stopping)
		container_end(c);
	else
		c->state = CONTAINER_EXPLAINING;
}

static void container_read_reports(struct container *c)
{
	struct init_report report;

	for (int i = 0; i < CONTAINER_REPORTS_MAX && control_receive(&c->control, &report); i++) {
		if (c->state != CONTAINER_RUNNING)
			continue;
		if (report.event == INIT_STARTED)
			c->started = 1;
		else if (report.event == INIT_INTERRUPTED)
			c->interrupted = 1;
		else if (report.event == INIT_OUT_OF_MEMORY)
			c->out_of_memory = 1;
		else if (report.event == INIT_LEFT_RUNNING)
			c->left_running = report.value;
		else if (report.event == INIT_WAITING)
			memcpy(c->background, report.names, sizeof c->background - 1);
		else if (report.event == INIT_USAGE)
			c->usage = report.usage;
		else if (report.event == INIT_EXITED)
			container_exited(c, report.value);
		else if (!c->started)
			container_not_started(c, &report);
	}
	if (c->state == CONTAINER_RUNNING && c->control.fd < 0)
		c->state = CONTAINER_EXPLAINING;
}

/* ---- the attempt's calls ---- */

void container_step(struct container *c, uint64_t now_ns, uint64_t *ret_again_ns)
{
	if (c->state < CONTAINER_RUNNING)
		container_start_step(c, now_ns, ret_again_ns);
	else if (c->control.ready)
		container_read_reports(c);
	if (c->state != CONTAINER_EXPLAINING)
		return;
	if (c->deadline_ns == 0)
		c->deadline_ns = now_ns + CONTAINER_EXPLAIN_MS * NS_PER_MS;
	container_explain(c, now_ns, ret_again_ns);
}

int container_stop(struct container *c)
{
	if (c->state < CONTAINER_RUNNING) {
		container_fail(c, FAULT_WORKER, ECANCELED, "the task was stopped before its container had started");
		c->stopping = 1;
		return 1;
	}
	container_read_reports(c);
	if (c->state != CONTAINER_RUNNING)
		return 0;
	if (!c->stopping)
		control_terminate(&c->control);
	c->stopping = 1;
	return 1;
}

/* Each of the three ways can fail: dtss-init may be frozen, the agent may not see its PID, and the engine may be down. */
int container_kill(struct container *c)
{
	if (container_stop(c) && c->state == CONTAINER_RUNNING) {
		c->outcome = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_SIGNAL, .signal = SIGKILL };
		container_end(c);
	} else if (c->state == CONTAINER_EXPLAINING) {
		container_explained(c, 0, 0);
	}
	control_hang_up(&c->control);
	return kin_kill(&c->kin, KIN_OURS, 0) != 0 || c->control.fd >= 0;
}
