/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss/v1/scheduler.pb-c.h>
#include <titan.pb-c.h>
#include "common/utf8.h"
#include "dtssd/api/api_tail.h"
#include "dtssd/rpc/gateway.h"
#include "dtssd/rpc/methods.h"
#include "dtssd/rpc/request.h"
#include "dtssd/rpc/response.h"

/*
 * titan.ManagerService. A job is a task, and its status needs two requests:
 *
 *	GetJobStatus:  get the task ─────────────────► get the end of its output ──► respond
 *	ListJobs:      list a page ──► for each task:  get the end of its output ──► next page, or respond
 */
#define MEGABYTE 1048576
#define JOB_OUTPUT_MAX "1048576" /* The repair of invalid UTF-8 can triple it, which still fits in 4 MiB. */
#define LIST_OUTPUT_MAX "16384"  /* of each job in a list */
#define LIST_JOBS_MAX 1000
#define LIST_PAGE_JOBS "100"
#define LIST_PAGES_MAX 100 /* A page can be empty if the caller may not see its tasks. */
#define NOTICE_MAX 64      /* bytes of the line that reports omitted output */
#define CONTINUATION_BYTES_MAX 3

static char *status_of(const Dtss__V1__Task *task)
{
	switch (task->state) {
	case DTSS__V1__TASK_STATE__TASK_STATE_LEASED:
		return "SCHEDULED";
	case DTSS__V1__TASK_STATE__TASK_STATE_RUNNING:
		return "RUNNING";
	case DTSS__V1__TASK_STATE__TASK_STATE_SUCCEEDED:
		return "COMPLETED";
	case DTSS__V1__TASK_STATE__TASK_STATE_REMOVED: /* The outcome is unknown, and GetJobStatus reports NOT_FOUND. */
		return "PENDING";
	default:
		return task->state > DTSS__V1__TASK_STATE__TASK_STATE_SUCCEEDED ? "FAILED" : "PENDING";
	}
}

/* ---- SubmitJob ---- */

static void submit_replied(struct call *call, const struct forward_reply *reply)
{
	Titan__JobResponse response = TITAN__JOB_RESPONSE__INIT;
	Dtss__V1__Task *task;
	char id[24];

	if (gateway_failed_as(call, reply, "argv", "command") ||
	    !(task = gateway_decode(call, reply, &dtss__v1__task__descriptor)))
		return;
	snprintf(id, sizeof id, "%" PRIu64, task->id);
	response.job_id = id;
	response.status = status_of(task);
	gateway_finish(call, &response.base);
	response_free(task);
}

/* Returns 0, or the code of the problem. */
static int write_task(struct text *t, const Titan__JobRequest *request, const Titan__ResourceRequirements *resources,
		      struct problem *ret_problem)
{
	text_open(t, '{');
	text_key(t, "env");
	if (request_body(&request->base, "env", t, ret_problem) != 0)
		return ret_problem->code;
	text_put_open(t, "argv", '[');
	text_string(t, "/bin/sh");
	text_string(t, "-c");
	text_string(t, request->command);
	text_close(t, ']');
	text_key(t, "one_output");
	text_truth(t, 1);
	text_put_open(t, "resources", '{');
	if (resources->cpu_millicores)
		text_put_integer(t, "cpu", resources->cpu_millicores);
	if (resources->memory_mb)
		text_put_integer(t, "memory", resources->memory_mb * MEGABYTE);
	text_close(t, '}');
	text_close(t, '}');
	return t->failed ? problem_set(ret_problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM)) : 0;
}

/* The handler would report the amount under another name and in another unit. */
static int rejects_amount(struct call *call, const char *field, int64_t amount, int64_t max)
{
	char expected[PROBLEM_EXPECTED_MAX];

	if (amount >= 0 && amount <= max)
		return 0;
	snprintf(expected, sizeof expected, "an integer from 0 to %" PRId64 ", not %" PRId64, max, amount);
	gateway_invalid(call, field, expected);
	return 1;
}

static void submit_job(struct call *call, const ProtobufCMessage *message)
{
	static const Titan__ResourceRequirements none = TITAN__RESOURCE_REQUIREMENTS__INIT;
	const Titan__JobRequest *request = (const void *)message;
	const Titan__ResourceRequirements *resources = request->resources ? request->resources : &none;
	struct forward forward = { .handle = api_tasks_submit, .replied = submit_replied };
	struct text json = { 0 };
	struct problem p;

	if (!request->command[0]) {
		gateway_invalid(call, "command", "a shell command, such as \"echo hello\"");
		return;
	}
	if (rejects_amount(call, "resources.cpu_millicores", resources->cpu_millicores, INT32_MAX) ||
	    rejects_amount(call, "resources.memory_mb", resources->memory_mb, DTSS_RESOURCE_AMOUNT_MAX / MEGABYTE))
		return;
	if (write_task(&json, request, resources, &p) == 0) {
		forward.body = json.bytes;
		forward.body_len = json.len;
		call_forward(call, &forward);
	} else {
		call_fail(call, &p);
	}
	text_fini(&json);
}

/* ---- the status of one job ---- */

struct jobs {
	void *decoded;              /* the task, or the page that contains it */
	const Dtss__V1__Task *task; /* whose output is being read */
	void (*done)(struct call *call, const Titan__JobStatusResponse *job);

	size_t next; /* the position of the next task in the page */
	size_t pages;
	size_t count;     /* jobs in the response */
	struct text wire; /* the encoded response */
};

static void jobs_free(void *state)
{
	struct jobs *jobs = state;

	response_free(jobs->decoded);
	text_fini(&jobs->wire);
	free(jobs);
}

/* A client rejects a whole response if a string is not UTF-8, and protobuf-c would cut it at a NUL. Returns NULL or a copy. */
static char *output_text(const char *bytes, size_t len, uint64_t omitted)
{
	char *raw = malloc(len + 1), *text = raw ? malloc(NOTICE_MAX + 3 * len + 1) : NULL;
	size_t skip = 0, notice = 0;

	if (text) {
		memcpy(raw, bytes, len);
		for (size_t i = 0; i < len; i++)
			if (raw[i] == '\0')
				raw[i] = (char)0xFF;
		raw[len] = '\0';
		while (omitted && skip < CONTINUATION_BYTES_MAX && ((unsigned char)raw[skip] & 0xC0) == 0x80)
			skip++; /* The start of this character was omitted. */
		if (omitted)
			notice = (size_t)snprintf(text, NOTICE_MAX, "[%" PRIu64 " earlier bytes omitted]\n",
						  omitted + skip);
		utf8_repair(text + notice, raw + skip);
	}
	free(raw);
	return text;
}

/* A task that waits to run again is shown like a new one, without its earlier attempts. */
static int has_attempt(const Dtss__V1__Task *task)
{
	return task->n_attempts > 0 && task->state >= DTSS__V1__TASK_STATE__TASK_STATE_LEASED;
}

/* The exit code of a failed job is never 0, because clients take 0 for success. */
static void job_report(struct call *call, char *output)
{
	const struct jobs *jobs = call->state;
	const Dtss__V1__Task *task = jobs->task;
	Titan__JobStatusResponse job = TITAN__JOB_STATUS_RESPONSE__INIT;
	char id[24];

	snprintf(id, sizeof id, "%" PRIu64, task->id);
	job.job_id = id;
	job.status = status_of(task);
	job.output = output;
	if (has_attempt(task)) {
		job.worker_id = task->worker;
		job.exit_code = task->exit_code;
	}
	if (job.exit_code == 0 && task->state > DTSS__V1__TASK_STATE__TASK_STATE_SUCCEEDED)
		job.exit_code = -1;
	jobs->done(call, &job);
}

static void output_replied(struct call *call, const struct forward_reply *reply)
{
	const char *offset = call_reply_header(call, "Dtss-Offset");
	char *output;

	if (reply->status == MHD_HTTP_NOT_FOUND) { /* The task was removed a moment ago. */
		job_report(call, "");
		return;
	}
	if (gateway_failed(call, reply))
		return;
	output = output_text(reply->body, reply->len, offset ? strtoull(offset, NULL, 10) : 0);
	if (output)
		job_report(call, output);
	else
		gateway_no_memory(call);
	free(output);
}

static void output_read(struct call *call, const Dtss__V1__Task *task, const char *bytes)
{
	char id[24], attempt[24];
	const char *const query[] = { "attempt", attempt, "bytes", bytes, NULL };

	snprintf(id, sizeof id, "%" PRIu64, task->id);
	snprintf(attempt, sizeof attempt, "%" PRIu32, task->attempts[task->n_attempts - 1]->attempt);
	call_forward(call, &(struct forward){
				   .handle = api_task_tail, .segment = id, .query = query, .replied = output_replied });
}

/* ---- GetJobStatus ---- */

static void status_done(struct call *call, const Titan__JobStatusResponse *job)
{
	gateway_finish(call, &job->base);
}

static void status_replied(struct call *call, const struct forward_reply *reply)
{
	struct jobs *jobs = call->state;

	jobs->task = jobs->decoded = gateway_decode(call, reply, &dtss__v1__task__descriptor);
	if (jobs->task && has_attempt(jobs->task))
		output_read(call, jobs->task, JOB_OUTPUT_MAX);
	else if (jobs->task)
		job_report(call, "");
}

static void get_job_status(struct call *call, const ProtobufCMessage *message)
{
	const Titan__JobStatusRequest *request = (const void *)message;
	const struct forward forward = { .handle = api_task_get,
					 .segment = request->job_id,
					 .replied = status_replied };
	struct jobs *jobs;

	if (!request->job_id[0]) {
		gateway_invalid(call, "job_id", "the ID that SubmitJob returned, such as \"17\"");
	} else if ((jobs = gateway_state(call, sizeof *jobs, jobs_free))) {
		jobs->done = status_done;
		call_forward(call, &forward);
	}
}

/* ---- ListJobs ---- */

static void list_read(struct call *call, uint64_t after);

static void list_finish(struct call *call)
{
	const struct jobs *jobs = call->state;

	call_send(call, jobs->wire.bytes, jobs->wire.len);
	call_finish(call, GRPC_OK, NULL);
}

static void list_continue(struct call *call)
{
	struct jobs *jobs = call->state;
	const Dtss__V1__ListResponse *page = jobs->decoded;

	if (jobs->count == LIST_JOBS_MAX ||
	    (jobs->next == page->n_tasks && (page->next == 0 || jobs->pages == LIST_PAGES_MAX))) {
		list_finish(call);
	} else if (jobs->next == page->n_tasks) {
		list_read(call, page->next);
	} else {
		jobs->task = page->tasks[jobs->next++];
		if (has_attempt(jobs->task))
			output_read(call, jobs->task, LIST_OUTPUT_MAX);
		else
			job_report(call, ""); /* This recursion ends with the page. */
	}
}

/* Concatenated lists are one list, so each job is encoded at once and need not be kept. */
static void list_add(struct call *call, const Titan__JobStatusResponse *job)
{
	struct jobs *jobs = call->state;
	Titan__ListJobsResponse list = TITAN__LIST_JOBS_RESPONSE__INIT;
	Titan__JobStatusResponse *element = (Titan__JobStatusResponse *)job;
	uint8_t *bytes;
	size_t len;

	list.n_jobs = 1;
	list.jobs = &element;
	len = protobuf_c_message_get_packed_size(&list.base);
	if (jobs->wire.len + len > RESPONSE_PAGE_MAX) {
		list_finish(call);
		return;
	}
	bytes = malloc(len);
	if (bytes)
		text_add(&jobs->wire, (const char *)bytes, protobuf_c_message_pack(&list.base, bytes));
	jobs->count++;
	if (!bytes || jobs->wire.failed)
		gateway_no_memory(call);
	else
		list_continue(call);
	free(bytes);
}

static void list_replied(struct call *call, const struct forward_reply *reply)
{
	struct jobs *jobs = call->state;

	response_free(jobs->decoded);
	jobs->decoded = gateway_decode(call, reply, &dtss__v1__list_response__descriptor);
	jobs->next = 0;
	jobs->pages++;
	if (jobs->decoded)
		list_continue(call);
}

static void list_read(struct call *call, uint64_t after)
{
	char cursor[24];
	const char *const query[] = { "order", "newest", "limit", LIST_PAGE_JOBS, "after", cursor, NULL };

	snprintf(cursor, sizeof cursor, "%" PRIu64, after);
	call_forward(call, &(struct forward){ .handle = api_tasks_list, .query = query, .replied = list_replied });
}

static void list_jobs(struct call *call, const ProtobufCMessage *message)
{
	struct jobs *jobs = gateway_state(call, sizeof *jobs, jobs_free);

	(void)message;
	if (!jobs)
		return;
	jobs->done = list_add;
	list_read(call, 0);
}

const struct grpc_method titan_methods[] = {
	{ "/titan.ManagerService/SubmitJob", &titan__job_request__descriptor, submit_job, GRPC_LENIENT | GRPC_ONCE },
	{ "/titan.ManagerService/GetJobStatus", &titan__job_status_request__descriptor, get_job_status, GRPC_LENIENT },
	{ "/titan.ManagerService/ListJobs", &titan__list_jobs_request__descriptor, list_jobs, GRPC_LENIENT },
	{ NULL },
};
