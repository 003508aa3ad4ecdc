/* SPDX-License-Identifier: MIT */
#include "dtssd/lease/delivery.h"

#include <dtss/private/inputs.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include "common/packed.h"
#include "dtssd/api/job.h"
#include "dtssd/api/lease_text.h"
#include "dtssd/auth/auth.h"
#include "dtssd/http/relay.h"
#include "dtssd/lease/journal.h"
#include "dtssd/lease/records.h"
#include "dtssd/lease/value.h"

#define RESPONSE_MAX 67108864
#define FEW_STEPS_BYTES 262144       /* A lease includes shorter streams of steps, */
#define STEPS_RESPONSE_BYTES 4194304 /* as long as the response is shorter than this. */

struct value {
	struct text text;
	int is_present;
	int is_quoted; /* gRPC carries JSON as a string. */
};

struct input {
	uint64_t id;
	struct value result;
};

#define FAILURE(...)                                                                                                   \
	{                                                                                                              \
		.size = sizeof(struct dtss_attempt_facts), .exit_code = 1, __VA_ARGS__                                 \
	}
static const struct dtss_attempt_facts
	too_big = FAILURE(.control = DTSS_CONTROL_FATAL,
			  .message = "the arguments and the results of the dependencies exceed 64 MiB"),
	unresolved = FAILURE(.control = DTSS_CONTROL_FATAL,
			     .message = "the arguments refer to a task that is not a succeeded dependency"),
	lost_input = FAILURE(.control = DTSS_CONTROL_FATAL,
			     .message = "a result in the arguments cannot be restored; dtss result prints the reason"),
	unreadable =
		FAILURE(.outage = DTSS_CIRCUMSTANCE_TRANSIENT, .message = "cannot read the result of a dependency");

/* ---- the text of a lease ---- */

/* The checksums tell stores and tokens apart. They need no secret, because a token acts only under its own worker names. */
static void lease_format(const struct exchange *x, dtss_task_id task, uint64_t fence, char text[LEASE_TEXT_CAP])
{
	const char *client = x->principal ? auth_client_name(x->principal) : "";
	const uint64_t store = lease_store_checksum(leases_identity(x->server));
	const int len = snprintf(text, LEASE_TEXT_CAP, "%" PRIu64 "-%" PRIu64 "-%016" PRIx64 "-", task.v, fence, store);

	snprintf(text + len, (size_t)(LEASE_TEXT_CAP - len), "%016" PRIx64,
		 text_hash(text_hash(TEXT_HASH, text, (size_t)len), client, strlen(client)));
}

int lease_parse(const struct exchange *x, const char *text, dtss_task_id *ret_task, uint64_t *ret_fence)
{
	char own[LEASE_TEXT_CAP];

	if (lease_attempt(text, ret_task, ret_fence) != 0)
		return DTSS_E_NOT_FOUND;
	if (DTSS_TASK_CELL(ret_task->v) != x->server->sched->cell)
		return DTSS_E_NOT_LEADER;
	lease_format(x, *ret_task, *ret_fence, own);
	if (strncmp(own, text, (size_t)(strrchr(text, '-') + 1 - text)) != 0)
		return DTSS_E_FENCED;
	return strcmp(own, text) == 0 ? 0 : DTSS_E_DENIED;
}

/* ---- a lease as JSON ---- */

static void value_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct value *v = (const void *)((const char *)base + field->offset);

	if (!v->is_present)
		return;
	if (v->is_quoted && lease_value_is_json(v->text.bytes, v->text.len - 1))
		text_put_string(t, field->name, v->text.bytes);
	else
		lease_value_put(t, field, v->text.bytes, v->text.len - 1);
}

/* Ends the text with a NUL. Returns 0 if there is no memory. */
static int value_close(struct value *v, const struct exchange *x)
{
	text_add(&v->text, "", 1);
	v->is_quoted = x->relay != NULL;
	return v->is_present = !v->text.failed;
}

struct lease_view {
	char lease[LEASE_TEXT_CAP];
	dtss_task_id id;
	uint32_t attempt, prefetched, resumed;
	const char *handler, *queue, *traceparent, *token, *index;
	struct value args;
	const struct text *steps; /* NULL: the lease does not include them. */
	const struct input *dependencies;
	const struct dtss_pair *env;
	size_t dependency_count, env_count;
	uint64_t fence, expires_in_ms, timeout_ms;
};

static void index_write(struct text *t, const struct json_field *field, const void *base)
{
	const char *index = ((const struct lease_view *)base)->index;

	if (index)
		text_put_number(t, field->name, strtoull(index, NULL, 10));
}

static void steps_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct text *steps = ((const struct lease_view *)base)->steps;

	if (!steps)
		return;
	text_put_open(t, field->name, '[');
	if (steps->len > 0)
		text_json(t, steps->bytes, steps->len);
	text_close(t, ']');
}

static const struct json_field input_fields[] = {
	{ JSON_MEMBER(struct input, id), .kind = &kind_number, .max = DTSS_TASK_ID_MAX, .flags = JSON_THERE },
	{ JSON_MEMBER(struct input, result), .kind = &kind_args, .write = value_write,
	  .about = "Its result; absent if it has none, or is an array" },
	{ .name = "result_base64",
	  .kind = &kind_text,
	  .write = lease_value_write_nothing,
	  .about = "A result that is not JSON" },
};
static const struct json_shape input = { JSON_SHAPE("LeaseDependency", input_fields, struct input), .tolerant = 1 };

#define VIEW(member) JSON_MEMBER(struct lease_view, member)
static const struct json_field lease_fields[] = {
	{ VIEW(lease), .kind = &kind_text, .flags = JSON_THERE | JSON_WITHIN, .about = "Opaque name of the lease" },
	{ VIEW(id), .kind = &kind_number, .max = DTSS_TASK_ID_MAX, .flags = JSON_THERE },
	{ VIEW(attempt), .kind = &kind_number, .max = DTSS_ATTEMPTS_MAX, .flags = JSON_THERE },
	{ VIEW(fence), .kind = &kind_number, .max = INT64_MAX, .about = "Fencing token of the attempt" },
	{ VIEW(handler), .kind = &kind_text, .flags = JSON_THERE },
	{ VIEW(queue), .kind = &kind_text, .flags = JSON_THERE },
	{ VIEW(args), .kind = &kind_args, .write = value_write, .about = "The payload; null if it is empty" },
	{ .name = "args_base64",
	  .kind = &kind_text,
	  .write = lease_value_write_nothing,
	  .about = "A payload that is not JSON" },
	{ VIEW(expires_in_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .flags = JSON_THERE },
	{ .name = "dependencies",
	  .kind = &kind_objects,
	  JSON_MANY(struct lease_view, dependencies, dependency_count),
	  .flags = JSON_THERE,
	  .of = &input },
	{ VIEW(timeout_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX },
	{ VIEW(index), .kind = &kind_number, .write = index_write, .max = UINT32_MAX,
	  .about = "Index in a task array" },
	{ .name = "env", .kind = &kind_pairs, JSON_MANY(struct lease_view, env, env_count) },
	{ VIEW(traceparent), .kind = &kind_text },
	{ VIEW(token), .kind = &kind_text, .about = "Acts for the task's owner until the lease ends" },
	{ VIEW(prefetched), .kind = &kind_truth, .about = "The job waits for a slot; report its start, or return it" },
	{ VIEW(resumed), .kind = &kind_truth,
	  .about = "The job was suspended; drop its log and values during the replay" },
	{ .name = "steps",
	  .kind = &kind_objects,
	  .write = steps_write,
	  .of = &api_lease_record,
	  .about = "All step records of the job, if they were requested and are few" },
};
const struct json_shape api_lease = { JSON_SHAPE("Lease", lease_fields, struct lease_view), .tolerant = 1 };

/* ---- inputs ---- */

/* As inputs_next_reference(). Only a task with the tag dtss:inputs has references. */
static int reference_next(const struct dtss_task_spec *spec, size_t *at, uint64_t *ret_id)
{
	for (size_t i = 0; i < spec->tag_count; i++)
		if (strcmp(spec->tags[i], "dtss:inputs") == 0)
			return inputs_next_reference(spec->payload, spec->payload_len, at, ret_id);
	return 0;
}

static struct input *input_find(const struct delivery *d, uint64_t id, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (d->inputs[i].id == id)
			return &d->inputs[i];
	return NULL;
}

/* After the retry of a dependency, the payload still refers to the first try. */
static void inputs_list(struct delivery *d, const struct dtss_task_spec *spec)
{
	size_t at = 0;
	uint64_t id;

	if (!(d->inputs = calloc(2 * spec->after_count + 1, sizeof *d->inputs))) {
		d->failure = &unreadable;
		return;
	}
	for (; d->input_count < spec->after_count; d->input_count++)
		d->inputs[d->input_count].id = spec->after[d->input_count].task.v;
	while (!d->failure && reference_next(spec, &at, &id)) {
		if (!input_find(d, id, d->input_count))
			d->inputs[d->input_count++].id = id;
		if (d->input_count > 2 * spec->after_count)
			d->failure = &unresolved;
	}
}

static void inputs_free(struct delivery *d)
{
	while (d->input_count > 0)
		text_fini(&d->inputs[--d->input_count].result.text);
	free(d->inputs);
	d->inputs = NULL;
	d->fetched = d->bytes = 0;
	d->failure = NULL;
	text_fini(&d->steps);
	d->steps = (struct text){ 0 };
	d->has_read_steps = d->has_steps = 0;
}

static void input_fetched(void *ctx)
{
	struct delivery *d = ctx;
	struct exchange *fetch = d->fetch, *x = d->x;
	const size_t dependencies = (*d->next)->spec->after_count;
	struct value *result = &d->inputs[d->fetched].result;

	if (fetch->status == MHD_HTTP_OK)
		text_add(&result->text, fetch->relay->text, fetch->relay->len);
	if (fetch->status == MHD_HTTP_OK ? !value_close(result, x) : fetch->status >= MHD_HTTP_TOO_MANY_REQUESTS)
		d->failure = &unreadable;
	else if (d->fetched >= dependencies && !input_find(d, fetch->task, dependencies))
		d->failure = &unresolved; /* The task's owner may have no right to read it. */
	else if ((d->bytes += result->text.len) > RESPONSE_MAX)
		d->failure = &too_big;
	d->fetched++;
	fetch->connection = NULL; /* It is freed when its handler has returned. */
	delivery_run(d);
	exchange_release(x);
}

/* Runs GET /tasks/{id}/result, which follows retries and reaches other cells. Returns 0 if there is no memory. */
static int input_fetch(struct delivery *d)
{
	static const char *const first[] = { "first", "1", NULL };
	struct relay *relay = malloc(sizeof *relay);
	struct exchange *fetch;
	char path[64], allow[64];

	snprintf(path, sizeof path, "/api/v2/tasks/%" PRIu64 "/result", d->inputs[d->fetched].id);
	if (!relay || !(fetch = d->fetch = exchange_create(d->x->server, d->x->peer, path))) {
		free(relay);
		return 0;
	}
	*relay = (struct relay){ .wake = input_fetched, .ctx = d };
	relay->query = d->fetched >= (*d->next)->spec->after_count ? first : NULL;
	fetch->relay = relay;
	fetch->route = fetch->server->route_table->find("GET", fetch->path, &fetch->segment, allow, sizeof allow);
	fetch->delegated = 1;
	fetch->asked++;
	d->x->asked++;
	api_task_result(fetch);
	exchange_release(fetch);
	return 1;
}

/* Opening the journal of a prefetched attempt would report its start. */
static void journal_prepare(const struct delivery *d, const struct dtss_answer *answer)
{
	const struct grant *g = *d->next;
	struct journal *journal;
	struct holding h;

	if (g->is_prefetched || !leases_identity(d->x->server) || !proxy_find(d->x, g->task, g->fence, &h))
		return;
	if (h.is_live && proxy_open_journal(h.proxy, g->fence, &journal) == 0)
		journal_preload(journal, answer->u.log.data, answer->u.log.len);
}

/* The steps only save the worker a request, so the lease lacks them after any error. */
void delivery_take_steps(struct delivery *d, const struct dtss_answer *answer)
{
	size_t used;

	if (answer->result == 0 && answer->u.log.len < FEW_STEPS_BYTES &&
	    records_write_json(&d->steps, answer->u.log.data, answer->u.log.len, &used) == 0)
		d->has_steps = used == answer->u.log.len && !d->steps.failed;
	if (d->has_steps && answer->u.log.len > 0)
		journal_prepare(d, answer);
	delivery_run(d);
}

/* Returns 1 if it has begun to read the grant's steps. */
static int steps_fetch(struct delivery *d, const struct grant *g)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ };

	if (!d->includes_steps || d->has_read_steps)
		return 0;
	d->has_read_steps = 1;
	d->has_steps = g->has_no_steps;
	if (g->has_no_steps || d->leases.len >= STEPS_RESPONSE_BYTES)
		return 0;
	request.u.log_read.task = g->task;
	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_STEPS, .len = FEW_STEPS_BYTES };
	d->x->ask = (struct ask){ d->x, 0 };
	return exchange_put(d->x, &d->x->ask, &request) == 0;
}

static const char *header_of(const struct dtss_task_spec *spec, const char *name)
{
	for (size_t i = 0; i < spec->header_count; i++)
		if (strcmp(spec->headers[i].name, name) == 0)
			return spec->headers[i].value;
	return NULL;
}

/* Adds the arguments, after the defaults of a Python declaration, which are an object too. */
static void args_add(struct text *args, const struct dtss_task_spec *spec, const char *payload, size_t len)
{
	const char *defaults = header_of(spec, "dtss-defaults");

	if (len == 0) {
		text_add(args, "null", strlen("null"));
	} else if (defaults && strlen(defaults) > 2 && len > 1 && payload[0] == '{') {
		text_add(args, defaults, strlen(defaults) - 1);
		text_add(args, ",", payload[1] != '}');
		text_add(args, payload + 1, len - 1);
	} else {
		text_add(args, payload, len);
	}
}

/*
 * Stores the result for each reference, and returns 0 if one of them is lost. A task that only waits for a dependency does not
 * need its result, so only the references count.
 */
static int results_list(const struct delivery *d, const struct dtss_task_spec *spec, struct inputs_result *results)
{
	uint64_t id;

	for (size_t at = 0; reference_next(spec, &at, &id); results++) {
		const struct value *result = &input_find(d, id, d->input_count)->result;

		*results = (struct inputs_result){ result->text.bytes, result->is_present ? result->text.len - 1 : 0 };
		if (results->len > 0 && packed_result_is_lost(results->bytes, results->len))
			return 0;
	}
	return 1;
}

/* Adds the arguments with results in place of their references. Returns NULL, or the failure of the attempt. */
static const struct dtss_attempt_facts *args_resolve(const struct delivery *d, const struct dtss_task_spec *spec,
						     struct text *args)
{
	struct inputs_result *results;
	size_t count = 0, len;
	char *payload;
	uint64_t id;
	int rc;

	for (size_t at = 0; reference_next(spec, &at, &id);)
		count++;
	if (count == 0) {
		args_add(args, spec, spec->payload, spec->payload_len);
		return NULL;
	}
	if (!(results = calloc(count, sizeof *results)))
		return &unreadable;
	if (!results_list(d, spec, results)) {
		free(results);
		return &lost_input;
	}
	rc = inputs_insert(spec->payload, spec->payload_len, results, count, 0, &payload, &len);
	free(results);
	if (rc != 0)
		return rc == DTSS_E_TOO_BIG ? &too_big : &unreadable;
	args_add(args, spec, payload, len);
	free(payload);
	return NULL;
}

static void lease_write(struct delivery *d, const struct grant *g)
{
	const struct dtss_task_spec *spec = g->spec;
	struct lease_view view = { .id = g->task, .attempt = g->attempt, .handler = spec->name, .queue = spec->queue };
	const size_t before = d->leases.len;

	lease_format(d->x, g->task, g->fence, view.lease);
	view.fence = g->fence;
	view.prefetched = g->is_prefetched;
	view.resumed = g->is_resumed != 0;
	view.expires_in_ms = leases_period_ms(d->x->server);
	view.dependencies = d->inputs;
	view.dependency_count = spec->after_count;
	view.timeout_ms = spec->timeout_ms;
	view.index = spec->array_of ? spec->array : NULL;
	view.env = spec->env;
	view.env_count = spec->env_count;
	view.token = g->token;
	view.steps = d->has_steps ? &d->steps : NULL;
	view.traceparent = header_of(spec, TRACE_HEADER);
	d->failure = args_resolve(d, spec, &view.args.text);
	if (!d->failure && !value_close(&view.args, d->x))
		d->failure = &unreadable;
	if (!d->failure)
		json_write(&d->leases, &api_lease, &view);
	if (d->leases.len > RESPONSE_MAX) {
		d->leases.len = before;
		d->failure = before ? &grant_undelivered : &too_big;
	}
	text_fini(&view.args.text);
}

void delivery_run(struct delivery *d)
{
	for (struct grant *g; d->x->connection && !d->x->status && (g = *d->next); inputs_free(d)) {
		if (!d->inputs)
			inputs_list(d, g->spec);
		if (!d->failure && d->fetched < d->input_count) {
			if (input_fetch(d))
				return;
			d->failure = &unreadable;
		}
		if (!d->failure && steps_fetch(d, g))
			return;
		if (!d->failure)
			lease_write(d, g);
		if (d->failure) {
			*d->next = g->next;
			grant_end(d->x->server, g, d->failure);
		} else {
			d->next = &g->next;
		}
	}
	d->done(d->x);
}

void delivery_fini(struct delivery *d)
{
	inputs_free(d);
	text_fini(&d->leases);
}
