/* SPDX-License-Identifier: MIT */
/* The routes for the steps and waits of a lease: reads and checks each request, and starts its call. */
#include "dtssd/lease/api_lease.h"

#include "dtssd/lease/steps_call.h"

static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct steps_call, from), .kind = &kind_number, .max = DTSS_JOB_STEPS_BYTES_MAX,
	  .about = "The member next of the previous page" },
};
const struct json_shape api_lease_steps_query = { JSON_SHAPE("LeaseStepQuery", query_fields, struct steps_call) };

static const struct json_field append_fields[] = {
	{ .name = "steps",
	  .kind = &kind_objects,
	  JSON_MANY(struct steps_call, records, record_count),
	  .flags = JSON_REQUIRED,
	  .of = &api_lease_record,
	  .about = "The records to store atomically; one whose name is recorded is skipped" },
};
const struct json_shape api_lease_steps = { JSON_SHAPE("LeaseSteps", append_fields, struct steps_call) };

#define WAIT(member) .name = #member, JSON_AT(struct steps_call, wait.member)
static const struct json_field wait_fields[] = {
	{ WAIT(step), .kind = &kind_text, .min = 1, .flags = JSON_REQUIRED,
	  .about = "The name of the wait's record, which identifies the wait" },
	{ WAIT(message_name), .kind = &kind_text, .min = 1, .about = "Wait for a message of this name" },
	{ .name = "jobs",
	  .kind = &kind_task_ids,
	  JSON_MANY(struct steps_call, wait.jobs, wait.job_count),
	  .about = "Wait until all these jobs have finished" },
	{ WAIT(timeout_ms), .kind = &kind_number, .max = DTSS_WAIT_MS_MAX,
	  .about = "Counts from the first request for this step; alone, it makes the wait a sleep" },
	{ JSON_MEMBER(struct steps_call, peek), .kind = &kind_truth,
	  .about = "Record nothing, and say when the wait was over" },
};
const struct json_shape api_lease_wait = { JSON_SHAPE("LeaseWait", wait_fields, struct steps_call) };

static int records_complete(const struct exchange *x, struct steps_call *c)
{
	const json_t *objects = json_object_get(c->json, "steps");
	struct json_span text = job_inside(job_member_text(c->json, json_span_of(x->body, x->body_len), "steps"), '[');
	size_t len = 0;

	(void)json_path_push(&c->reader, "steps", -1);
	for (size_t i = 0; i < c->record_count; i++) {
		const size_t mark = json_path_push(&c->reader, "", (long)i);
		const int rc =
			record_complete(&c->reader, json_array_get(objects, i), job_next_item(&text), &c->records[i]);

		if (rc != 0)
			return rc;
		json_path_pop(&c->reader, mark);
		len += dtss_step_record_encode(&c->records[i].record, NULL, 0);
	}
	if (len > DTSS_STEPS_CHUNK_MAX)
		return json_expected(&c->reader, DTSS_E_TOO_BIG,
				     "records of at most 2 MiB together; send several requests");
	return 0;
}

static int wait_complete(const struct exchange *x, struct steps_call *c)
{
	const int rc = record_check_name(&c->reader, "step", c->wait.step, DTSS_NAME_LEN_MAX);

	(void)x;
	c->wait.has_timeout = json_object_get(c->json, "timeout_ms") != NULL;
	if (rc != 0)
		return rc;
	return record_check_name(&c->reader, "message_name", c->wait.message_name, DTSS_MESSAGE_NAME_LEN_MAX);
}

/* The exchange keeps its body, so that the limit on all bodies also bounds the calls that wait for their turn. */
static void change(struct exchange *x, int (*complete)(const struct exchange *x, struct steps_call *c))
{
	struct journal *journal;
	struct steps_call *c = steps_call_begin(x, &journal);

	if (!c)
		return;
	c->json = json_read_text(&c->reader, x->body ? x->body : "", x->body_len);
	if (c->json && json_read(&c->reader, c->json, x->route->takes, c) == 0 && complete(x, c) == 0)
		steps_call_change(c, journal);
	else
		reply_problem(x, &c->reader.problem);
}

void api_lease_steps_read(struct exchange *x)
{
	struct journal *journal;
	struct steps_call *c = steps_call_begin(x, &journal);

	if (c && exchange_query(x, c) == 0)
		steps_call_read(c);
}

void api_lease_steps_append(struct exchange *x)
{
	change(x, records_complete);
}

void api_lease_wait_check(struct exchange *x)
{
	change(x, wait_complete);
}
