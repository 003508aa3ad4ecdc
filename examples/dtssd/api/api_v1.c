/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdlib.h>
#include <string.h>
#include "common/rfc3339.h"

/*
 * What clients of an older Go scheduler expect, to the letter: unknown members are ignored, absent ones and null are
 * zero or empty, errors are {"error":"…"}, and the members of a worker are capitalised.
 */
#define BEAT(member) JSON_AT(struct beat, member)
#define PLACE(member) JSON_AT(struct place, member)
#define WORKER(member) JSON_AT(struct worker, member), .flags = JSON_THERE
#define TIMESTAMP_MAX 9000000000 /* seconds that fit in 64 bits as ns */

struct beat {
	const char *worker_id;
	const char *address;
	const char *const *tags;
	size_t tag_count;
	uint32_t max_tasks;
	uint32_t current_tasks;
	int64_t timestamp;
};

struct place {
	const char *task_id;
	const char *const *tags;
	size_t tag_count;
};

static const struct json_field beat_fields[] = {
	{ .name = "worker_id", .kind = &kind_text, BEAT(worker_id), .flags = JSON_REQUIRED },
	{ .name = "address", .kind = &kind_text, BEAT(address) },
	{ .name = "resource_tags", .kind = &kind_texts, JSON_MANY(struct beat, tags, tag_count) },
	{ .name = "max_tasks", .kind = &kind_number, BEAT(max_tasks), .max = DTSS_WORKER_TASKS_MAX },
	{ .name = "current_tasks", .kind = &kind_number, BEAT(current_tasks), .max = INT32_MAX },
	{ .name = "timestamp",
	  .kind = &kind_number,
	  BEAT(timestamp),
	  .max = INT64_MAX,
	  .about = "Unix time in seconds" },
};
const struct json_shape api_v1_beat = { JSON_SHAPE("V1Heartbeat", beat_fields, struct beat), .tolerant = 1 };

static const struct json_field place_fields[] = {
	{ .name = "task_id", .kind = &kind_text, PLACE(task_id), .flags = JSON_REQUIRED },
	{ .name = "required_tags", .kind = &kind_texts, JSON_MANY(struct place, tags, tag_count) },
};
const struct json_shape api_v1_place = { JSON_SHAPE("V1Place", place_fields, struct place), .tolerant = 1 };

/* A null is as good as nothing. */
static void drop_nulls(json_t *object)
{
	const char *key;
	json_t *member;
	void *next;

	json_object_foreach_safe (object, next, key, member)
		if (json_is_null(member))
			json_object_del(object, key);
}

/* An empty list of tags, split at its commas, is one empty tag in the language of those clients: none is meant. */
static void drop_empty_tags(json_t *tags)
{
	for (size_t i = json_array_size(tags); i-- > 0;) {
		const char *tag = json_text_of(json_array_get(tags, i));

		if (tag && !tag[0])
			json_array_remove(tags, i);
	}
}

/* The body, or NULL: 400 has been replied. */
static json_t *read_body(struct exchange *x, struct json_reader *r, void *base)
{
	json_t *body = json_read_text(r, x->body ? x->body : "", x->body_len);
	int rc = -1;

	r->lenient = 1;
	if (body) {
		drop_nulls(body);
		drop_empty_tags(json_object_get(body, "resource_tags"));
		drop_empty_tags(json_object_get(body, "required_tags"));
		rc = json_read(r, body, x->route->takes, base);
	}
	if (rc == 0)
		return body;
	reply_problem(x, &r->problem);
	json_reader_fini(r);
	json_decref(body);
	return NULL;
}

/* The engine sorts tags; clients of the Go scheduler find them as they were told. A cache: without it they are sorted. */
static void remember_tags(struct server *s, json_t *told)
{
	if (!s->v1_tags || json_object_size(s->v1_tags) >= DTSS_WORKERS_MAX_DEFAULT) {
		json_decref(s->v1_tags);
		s->v1_tags = json_object();
	}
	json_object_update(s->v1_tags, told);
}

static void forget_told(void *told)
{
	json_decref(told);
}

static const struct json_field status_fields[] = {
	{ .name = "status", .kind = &kind_text, .flags = JSON_WITHIN | JSON_REQUIRED },
};
const struct json_shape api_v1_status = { JSON_SHAPE("V1Status", status_fields, char[3]), .tolerant = 1 };

static void heartbeat_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result == 0) {
		remember_tags(x->server, x->state);
		reply_object(x, MHD_HTTP_OK, &api_v1_status, "ok");
	} else if (answer->result == DTSS_E_STATE) {
		reply_error(x, DTSS_E_INVALID, "worker_id: an agent is registered under this name");
	} else {
		reply_refusal(x, answer, NULL);
	}
}

void api_v1_heartbeat(struct exchange *x)
{
	struct json_reader r = { 0 };
	struct beat beat = { 0 };
	struct dtss_heartbeat hb = { .size = sizeof hb, .kind = DTSS_WORKER_PLACEMENT };
	struct dtss_request request = { .type = DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &hb };
	json_t *body = read_body(x, &r, &beat), *tags = json_object_get(body, "resource_tags");

	if (!body)
		return;
	if (!beat.worker_id || !beat.worker_id[0]) {
		problem_field(&r.problem, DTSS_E_INVALID, "worker_id", "a string that is not empty");
		reply_problem(x, &r.problem);
	} else {
		hb.name = beat.worker_id;
		hb.address = beat.address && beat.address[0] ? beat.address : NULL;
		hb.tags = beat.tags;
		hb.tag_count = beat.tag_count;
		hb.max_tasks = beat.max_tasks;
		hb.used = beat.current_tasks;
		hb.sent_wall_ns = beat.timestamp <= TIMESTAMP_MAX ? beat.timestamp * 1000000000 : 0;
		x->state = json_pack("{s:o}", hb.name, tags ? json_incref(tags) : json_array());
		x->release = forget_told;
		exchange_ask(x, &request, heartbeat_answered);
	}
	json_reader_fini(&r);
	json_decref(body);
}

static const struct json_field placement_fields[] = {
	{ .name = "worker_id",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_answer, u.placement.worker),
	  .flags = JSON_REQUIRED },
	{ .name = "address",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_answer, u.placement.address),
	  .flags = JSON_THERE },
};
const struct json_shape api_v1_placement = { JSON_SHAPE("V1Placement", placement_fields, struct dtss_answer),
					     .tolerant = 1 };

static void schedule_answered(struct exchange *x, const struct dtss_answer *answer)
{
	reply_object(x, MHD_HTTP_OK, &api_v1_placement, answer);
}

void api_v1_schedule(struct exchange *x)
{
	struct json_reader r = { 0 };
	struct place place = { 0 };
	struct dtss_request request = { .type = DTSS_REQUEST_PLACE };
	json_t *body = read_body(x, &r, &place);

	if (!body)
		return;
	if (!place.task_id || !place.task_id[0]) {
		/* its clients expect 503 here */
		problem_set(&r.problem, DTSS_E_INVALID, "task_id is required");
		reply_status(x, MHD_HTTP_SERVICE_UNAVAILABLE, &r.problem);
	} else {
		request.u.place.tags = place.tags;
		request.u.place.tag_count = place.tag_count;
		exchange_fetch(x, &request, schedule_answered);
	}
	json_reader_fini(&r);
	json_decref(body);
}

/* A worker as v1 shows it. */
struct worker {
	const struct dtss_worker_view *view;
	const json_t *told; /* its tags; NULL: as the engine has them */
	const char *name;
	const char *address;
	uint32_t max_tasks;
	uint32_t used;
	uint32_t available;
	uint32_t status;
};

static void tags_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct worker *worker = base;
	size_t count = worker->told ? json_array_size(worker->told) : worker->view->tag_count;

	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < count; i++) {
		const char *tag = worker->told ? json_string_value(json_array_get(worker->told, i)) :
						 worker->view->tags[i];

		if (worker->told || !json_tag_is_own(tag))
			text_string(t, tag);
	}
	text_close(t, ']');
}

static void seen_write(struct text *t, const struct json_field *field, const void *base)
{
	int64_t seen_ns = ((const struct worker *)base)->view->last_seen_ns;
	char seen[RFC3339_LEN] = "0001-01-01T00:00:00Z"; /* the zero time of its language: not seen since the start */

	if (seen_ns)
		rfc3339_format(seen, seen_ns, 0);
	text_put_string(t, field->name, seen);
}

static const struct json_field worker_fields[] = {
	{ .name = "WorkerID", .kind = &kind_text, WORKER(name) },
	{ .name = "Address", .kind = &kind_text, WORKER(address) },
	{ .name = "ResourceTags", .kind = &kind_texts, .write = tags_write, .flags = JSON_THERE },
	{ .name = "MaxTasks", .kind = &kind_number, WORKER(max_tasks) },
	{ .name = "CurrentTasks", .kind = &kind_number, WORKER(used) },
	{ .name = "Available", .kind = &kind_number, WORKER(available) },
	{ .name = "LastHeartbeat", .kind = &kind_time, .write = seen_write, .flags = JSON_THERE },
	{ .name = "Status", .kind = &kind_word, WORKER(status), .words = &json_worker_statuses },
};
const struct json_shape api_v1_worker = { JSON_SHAPE("V1Worker", worker_fields, struct worker), .tolerant = 1 };

static void write_worker(struct text *t, const struct server *s, const struct dtss_worker_view *view)
{
	struct worker worker = { .view = view,
				 .name = view->name,
				 .address = view->address,
				 .max_tasks = view->max_tasks,
				 .used = view->used,
				 .status = view->status };

	if (view->kind == DTSS_WORKER_PLACEMENT)
		worker.told = json_object_get(s->v1_tags, view->name);
	if (view->used < view->max_tasks)
		worker.available = view->max_tasks - view->used;
	json_write(t, &api_v1_worker, &worker);
}

/* Agents that v1 cannot choose, for want of an address, are none of its business. */
static void workers_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct text t = { 0 };

	text_open(&t, '[');
	for (size_t i = 0; i < answer->u.workers.count; i++) {
		const struct dtss_worker_view *view = &answer->u.workers.workers[i];

		if (view->kind == DTSS_WORKER_PLACEMENT || view->address)
			write_worker(&t, x->server, view);
	}
	text_close(&t, ']');
	reply_written(x, MHD_HTTP_OK, &t);
}

void api_v1_workers(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_WORKERS, .cell_flags = DTSS_CELLS_HERE };

	exchange_fetch(x, &request, workers_answered);
}
