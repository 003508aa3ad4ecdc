/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "codec/record.h"
#include "codec/answer.h"
#include "codec/request.h"
#include "codec_samples.h"

#define SAMPLE_ROWS 3

struct dtss_record_body sample_spec_record(void *buf, size_t cap)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_SPEC, .u.spec = { .id = 42, .data = buf } };

	body.u.spec.len = dtss_spec_encode(&sample_spec, buf, cap);
	return body;
}

struct dtss_message sample_assign(void *buf, size_t cap)
{
	struct dtss_message message = {
		.size = sizeof message,
		.type = DTSS_MESSAGE_ASSIGN,
		.u.assign = { { 42 }, 91, 5, 1700000000000, 30000, 2, 0, buf, 0, 0, NULL },
	};

	message.u.assign.spec_len = dtss_spec_encode(&sample_spec, buf, cap);
	return message;
}

size_t sample_rows(struct dtss_record *records)
{
	static uint8_t spec[CODEC_SAMPLE_BYTES], bytes[SAMPLE_ROWS][CODEC_SAMPLE_BYTES];
	struct dtss_record_body bodies[SAMPLE_ROWS];
	size_t i;

	bodies[0] = sample_task;
	bodies[1] = sample_spec_record(spec, sizeof spec);
	bodies[2] = sample_attempt;
	for (i = 0; i < SAMPLE_ROWS; i++) {
		size_t len = dtss_record_encode(&bodies[i], bytes[i], sizeof bytes[i]);

		ck_assert_int_eq(dtss_record_peek(bytes[i], len, &records[i]), DTSS_OK);
	}
	return SAMPLE_ROWS;
}

size_t sample_batch_encode(void *buf, size_t cap)
{
	static const struct dtss_event events[] = { { 300, 42, 91, 3, 1700000000000, 1700000000000000000,
						      DTSS_EVENT_TASK, 2, DTSS_TASK_RUNNING, DTSS_TASK_QUARANTINED,
						      DTSS_CAUSE_LOST_MAX, 0 },
						    { 301, 42, 0, 0, 0, -1, DTSS_EVENT_RETIRED, 0, 0, 0, 0, 0 } };
	struct dtss_record records[SAMPLE_ROWS];
	struct dtss_batch batch = { sizeof batch, 5, 300, 301, 1111, 2222, records, 0, events, 2, NULL, 0 };

	batch.record_count = sample_rows(records);
	return dtss_batch_encode(&batch, buf, cap);
}

static size_t encode_spec(void *buf, size_t cap)
{
	return dtss_spec_encode(&sample_spec, buf, cap);
}

static size_t encode_spec_empty(void *buf, size_t cap)
{
	struct dtss_task_spec spec = { .size = sizeof spec };

	return dtss_spec_encode(&spec, buf, cap);
}

/* What release 2 brought. Golden files do not change, so what a later one brings is a sample of its own. */
static size_t encode_spec_news(void *buf, size_t cap)
{
	struct dtss_task_spec spec = sample_spec;

	spec.output_max = 65536;
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_call(void *buf, size_t cap)
{
	struct dtss_task_spec spec = sample_spec;

	spec.here = "/home/me";
	spec.here_boot = 4711;
	spec.here_host = 4712;
	spec.one_output = 1;
	spec.input = 4713;
	spec.input_min = 5;
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_signal(void *buf, size_t cap)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .awaits = "deployed" };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_user(void *buf, size_t cap)
{
	struct dtss_task_spec spec = sample_spec;

	spec.user = "alice";
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_env(void *buf, size_t cap)
{
	struct dtss_task_spec spec = sample_spec;

	spec.here_env = 4714;
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_notify(void *buf, size_t cap)
{
	struct dtss_task_spec spec = sample_spec;

	spec.notify_run = "mail -s \"$DTSS_ENDED_NAME\" me";
	spec.notify_on = UINT64_C(1) << DTSS_TASK_FAILED;
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_when(void *buf, size_t cap)
{
	static const uint8_t when[] = { DTSS_AFTER_STARTED, DTSS_AFTER_NOTOK };
	struct dtss_task_spec spec = sample_spec;

	ck_assert_uint_eq(spec.after_count, sizeof when);
	spec.after_when = when;
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_array(void *buf, size_t cap)
{
	struct dtss_task_spec spec = { .size = sizeof spec };

	spec.array = "0-99:10,200";
	spec.max_active = 5;
	spec.max_failed = 2;
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_index(void *buf, size_t cap)
{
	struct dtss_task_spec spec = { .size = sizeof spec };

	spec.array = "7";
	spec.array_of = 42;
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_group(void *buf, size_t cap)
{
	struct dtss_task_spec spec = sample_spec;

	spec.after_group = "nightly";
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_handler(void *buf, size_t cap)
{
	struct dtss_task_spec spec = {
		.size = sizeof spec, .after_group = "nightly", .on_failure = 1, .delay_ms = 90000
	};

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_flow(void *buf, size_t cap)
{
	static const char *const argv[] = { "true" };
	const struct dtss_task_spec spec = { .size = sizeof spec,
					     .argv = argv,
					     .argc = 1,
					     .run_if = "test -e in",
					     .allow_failure = 1,
					     .check_every_ms = 60000,
					     .give_up_ms = 3600000,
					     .after_run = "fx",
					     .after_run_same_time = 1,
					     .after_run_offset_ms = -86400000 };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_unless(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .image = "debian:12", .run_unless = "test -e out" };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_files(void *buf, size_t cap)
{
	static const char *const artifacts[] = { "out/*.csv", "log" };
	const struct dtss_task_spec spec = {
		.size = sizeof spec,
		.image = "debian:12",
		.uploads = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef:alice",
		.artifacts = artifacts,
		.artifact_count = 2
	};

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_strict(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec,
					     .strict = 1,
					     .allow = DTSS_WARNING_BIT(DTSS_WARNING_LEFT_FILES) };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_shared(void *buf, size_t cap)
{
	static const struct dtss_pair env[] = { { "PATH", "/bin" }, { "BASH_FUNC_module%%", "() { :; }" } };
	const struct dtss_task_spec spec = {
		.size = sizeof spec, .shared_env = env, .shared_env_count = 2, .no_requeue = 1
	};

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_owner_rights(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .owner_rights = 1 };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_explicit_zeros(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec,
					     .explicit_zeros = DTSS_ZERO_RETRIES | DTSS_ZERO_GPUS };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_affinity(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec,
					     .affinity = DTSS_AFFINITY_HOST,
					     .affinity_host = "desk" };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_kills_background(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .kills_background = 1 };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_ancestors(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .ancestors = "3,17,40" };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_checked_shell(void *buf, size_t cap)
{
	static const char *const argv[] = { "/bin/sh", "-c", "a | b" };
	const struct dtss_task_spec spec = { .size = sizeof spec, .argv = argv, .argc = 3, .checked_shell = 1 };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_listed_items(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .array = "0-1", .items = "a\nb\n" };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_items(void *buf, size_t cap)
{
	static const struct dtss_after after[] = { { .task = { 1 } }, { .task = { 2 } }, { .task = { 3 } } };
	static const uint8_t when[] = { DTSS_AFTER_JOIN, DTSS_AFTER_ELSE, DTSS_AFTER_ITEMS };
	const struct dtss_task_spec spec = {
		.size = sizeof spec, .after = after, .after_count = 3, .after_when = when, .array = DTSS_ITEMS_ARRAY
	};

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_owner(void *buf, size_t cap)
{
	static const char *const secrets[] = { "DB_PASSWORD", "API_KEY" };
	struct dtss_task_spec spec = sample_spec;

	spec.owner = "alice";
	spec.secrets = secrets;
	spec.secret_count = 2;
	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_entrypoint(void *buf, size_t cap)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .image = "debian:12", .entrypoint = "/bin/env" };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_sharing(void *buf, size_t cap)
{
	static const struct dtss_resource concurrency[] = { { "db", 3 }, { "api", 1 } };
	static const struct dtss_rate rates[] = { { "mail", 100, 60000, 5 }, { "api", 10, 1000, 0 } };
	static const struct dtss_pair headers[] = { { "tracestate", "" }, { "baggage", "a=1" } };
	static const char *const tags[] = { "ssd", "near", "spot" };
	const struct dtss_task_spec spec = { .size = sizeof spec,
					     .owner = "alice",
					     .concurrency = concurrency,
					     .concurrency_count = 2,
					     .rates = rates,
					     .rate_count = 2,
					     .debounce = "index",
					     .debounce_ms = 30000,
					     .debounce_max_ms = 60000,
					     .fair_key = "acme",
					     .prefer_tags = tags,
					     .prefer_tag_count = 2,
					     .avoid_tags = tags + 2,
					     .avoid_tag_count = 1,
					     .headers = headers,
					     .header_count = 2 };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_container(void *buf, size_t cap)
{
	static const char *const volumes[] = { "/srv/out:/out", "/srv/in:/in:ro" };
	const struct dtss_task_spec spec = { .size = sizeof spec,
					     .image = "debian:12",
					     .pull = DTSS_PULL_ALWAYS,
					     .network = DTSS_NETWORK_HOST,
					     .volumes = volumes,
					     .volume_count = 2 };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_spec_single(void *buf, size_t cap)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .name = "backup", .singleton = 1 };

	return dtss_spec_encode(&spec, buf, cap);
}

static size_t encode_batch_leave(void *buf, size_t cap)
{
	static const struct dtss_event event = { .seq = 302, .type = DTSS_EVENT_LEAVE, .to = 1 };
	struct dtss_batch batch = { sizeof batch, 5, 302, 302, 2222, 3333, NULL, 0, &event, 1, NULL, 0 };

	return dtss_batch_encode(&batch, buf, cap);
}

static size_t encode_answer_watched(void *buf, size_t cap)
{
	struct dtss_message message = sample_answer;

	message.u.answer.release = 2;
	message.u.answer.watched = UINT64_C(0x123456789abcdef0);
	return dtss_message_encode(&message, buf, cap);
}

static int again_spec(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct dtss_task_spec *spec;
	int error = dtss_spec_decode(data, len, mem, &spec);

	if (error < 0)
		return error;
	*ret_len = dtss_spec_encode(spec, buf, CODEC_SAMPLE_BYTES);
	dtss_spec_free(spec, mem);
	return DTSS_OK;
}

static int again_record(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct dtss_record_body *body;
	int error = dtss_record_decode(data, len, mem, &body);

	if (error < 0)
		return error;
	*ret_len = dtss_record_encode(body, buf, CODEC_SAMPLE_BYTES);
	dtss_record_free(body, mem);
	return DTSS_OK;
}

/* What a struct dtss_task_record has no room for. */
static size_t encode_task_links(void *buf, size_t cap)
{
	static const struct record_links links = {
		.successor = 43, .culprit = 41, .first = 40, .key_hash = 4711, .follows = 1, .heard = 1
	};
	struct dtss_task_record task = sample_task.u.task;
	size_t len = record_encode_task(&task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_array(void *buf, size_t cap)
{
	static const struct record_links links = { .array = { 11, 9, 90, 4, 2, 1, 1 } };
	struct dtss_task_record task = sample_task.u.task;
	size_t len = record_encode_task(&task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_held(void *buf, size_t cap)
{
	static const struct record_links links = { .array = { 11, 9, 90, 4, 2, 1, 1 },
						   .tolerated = 2,
						   .hold = TASK_NEWS_HELD };
	size_t len = record_encode_task(&sample_task.u.task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_debounced(void *buf, size_t cap)
{
	static const struct record_links links = { .debounce_at = 4711, .debounce_by = 4712, .replaced_by = 43 };
	size_t len = record_encode_task(&sample_task.u.task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_snoozed(void *buf, size_t cap)
{
	static const struct record_links links = { .first = 40, .snoozes = 10000 };
	size_t len = record_encode_task(&sample_task.u.task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_timeout(void *buf, size_t cap)
{
	static const struct record_links links = { .priority = RECORD_PRIORITY_BIAS, .timeout = { 5000, 9000, 70000 } };
	size_t len = record_encode_task(&sample_task.u.task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_cascade(void *buf, size_t cap)
{
	static const struct record_links links = { .has_children = 1, .cancelled_with = 17 };
	size_t len = record_encode_task(&sample_task.u.task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_streams(void *buf, size_t cap)
{
	static const struct record_links links = { .snoozes = 3, .streams = { 1, 1, { 9000001, 1 } } };
	size_t len = record_encode_task(&sample_task.u.task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_priority(void *buf, size_t cap)
{
	static const struct record_links links = { .flow = FLOW_ALLOWED, .priority = RECORD_PRIORITY_BIAS - 5 };
	size_t len = record_encode_task(&sample_task.u.task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static size_t encode_task_flow(void *buf, size_t cap)
{
	static const struct record_links links = { .flow = FLOW_ALLOWED | FLOW_NEEDS_RUN, .pending_ns = 1700000000 };
	size_t len = record_encode_task(&sample_task.u.task, sample_task.flags, &links, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static int again_task_links(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct dtss_record_body *body;
	struct record_links links;
	int error = dtss_record_decode(data, len, mem, &body);

	if (error < 0)
		return error;
	error = record_task_links(data, len, &links);
	*ret_len = record_encode_task(&body->u.task, body->flags, &links, buf, CODEC_SAMPLE_BYTES);
	wire_seal(buf, *ret_len);
	dtss_record_free(body, mem);
	return error;
}

static int again_message(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct dtss_message *message;
	int error = dtss_message_decode(data, len, mem, &message);

	if (error < 0)
		return error;
	*ret_len = dtss_message_encode(message, buf, CODEC_SAMPLE_BYTES);
	dtss_message_free(message, mem);
	return DTSS_OK;
}

static int again_batch(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct dtss_batch *batch;
	int error = dtss_batch_decode(data, len, mem, &batch);

	if (error < 0)
		return error;
	*ret_len = dtss_batch_encode(batch, buf, CODEC_SAMPLE_BYTES);
	dtss_batch_free(batch, mem);
	return DTSS_OK;
}

#define ENCODE(function, encode, sample)                                                                               \
	static size_t function(void *buf, size_t cap)                                                                  \
	{                                                                                                              \
		return encode(&sample, buf, cap);                                                                      \
	}
ENCODE(encode_meta, dtss_record_encode, sample_meta)
ENCODE(encode_task, dtss_record_encode, sample_task)
ENCODE(encode_attempt, dtss_record_encode, sample_attempt)
ENCODE(encode_key, dtss_record_encode, sample_key)
ENCODE(encode_once, dtss_record_encode, sample_once)
ENCODE(encode_value, dtss_record_encode, sample_value)
ENCODE(encode_worker, dtss_record_encode, sample_worker)
ENCODE(encode_absence, dtss_record_encode, sample_absence)
ENCODE(encode_heartbeat, dtss_message_encode, sample_heartbeat)
ENCODE(encode_answer, dtss_message_encode, sample_answer)
ENCODE(encode_stop, dtss_message_encode, sample_stop)

static size_t encode_answer_news(void *buf, size_t cap)
{
	struct dtss_message message = sample_answer;

	message.u.answer.release = 2;
	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_answer_away(void *buf, size_t cap)
{
	struct dtss_message message = sample_answer;

	message.u.answer.release = 2;
	message.u.answer.away_ms = 600000;
	message.u.answer.orphan_ms = 3600000;
	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_answer_members(void *buf, size_t cap)
{
	struct dtss_message message = sample_answer;

	message.u.answer.release = 3;
	message.u.answer.members = "http://a:8080,https://b:8443";
	message.u.answer.members_version = 70000;
	message.u.answer.grace_ms = 3600000;
	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_heartbeat_members(void *buf, size_t cap)
{
	struct dtss_message message = sample_heartbeat;

	message.u.heartbeat.heartbeat.flags |= UINT32_C(70000) << DTSS_HEARTBEAT_MEMBERS_SHIFT;
	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_answer_terms(void *buf, size_t cap)
{
	static const struct dtss_terms terms[] = { { .fence = 91, .lease_ms = 696666 },
						   { .fence = 92, .timeout_ms = 7200000 } };
	struct dtss_message message = sample_answer;

	message.u.answer.release = 7;
	message.u.answer.terms = terms;
	message.u.answer.term_count = 2;
	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_heartbeat_stop(void *buf, size_t cap)
{
	struct dtss_message message = sample_heartbeat;

	message.u.heartbeat.heartbeat.flags |= DTSS_HEARTBEAT_STOPPING | DTSS_HEARTBEAT_NO_EXTENSION;
	DTSS_MESSAGE_STOP_MS(&message) = 25000;
	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_attempt_lease(void *buf, size_t cap)
{
	struct dtss_attempt_record attempt = sample_attempt.u.attempt;
	size_t len;

	attempt.view.state = DTSS_ATTEMPT_RUNNING;
	len = record_encode_attempt(&attempt, 696666, buf, cap);
	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

static int again_attempt_lease(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct dtss_record_body *body;
	int error = dtss_record_decode(data, len, mem, &body);

	if (error < 0)
		return error;
	*ret_len = record_encode_attempt(&body->u.attempt, record_attempt_lease_ms(data, len), buf, CODEC_SAMPLE_BYTES);
	wire_seal(buf, *ret_len);
	dtss_record_free(body, mem);
	return 0;
}

static size_t encode_spec_record(void *buf, size_t cap)
{
	uint8_t spec[CODEC_SAMPLE_BYTES];
	struct dtss_record_body body = sample_spec_record(spec, sizeof spec);

	return dtss_record_encode(&body, buf, cap);
}

static size_t encode_assign(void *buf, size_t cap)
{
	uint8_t spec[CODEC_SAMPLE_BYTES];
	struct dtss_message message = sample_assign(spec, sizeof spec);

	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_assign_heartbeat(void *buf, size_t cap)
{
	uint8_t spec[CODEC_SAMPLE_BYTES];
	struct dtss_message message = sample_assign(spec, sizeof spec);

	message.u.assign.heartbeat = 77;
	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_assign_with(void *buf, size_t cap, uint64_t heartbeat)
{
	uint8_t spec[CODEC_SAMPLE_BYTES];
	struct dtss_message message = sample_assign(spec, sizeof spec);

	message.u.assign.heartbeat = heartbeat;
	message.u.assign.token = "42.91.c2FtcGxl";
	return dtss_message_encode(&message, buf, cap);
}

static size_t encode_assign_token(void *buf, size_t cap)
{
	return encode_assign_with(buf, cap, 0);
}

static size_t encode_renewed_token(void *buf, size_t cap)
{
	return encode_assign_with(buf, cap, 77);
}

static size_t encode_request_owner(void *buf, size_t cap)
{
	static const struct dtss_task_query query = { .size = sizeof query, .limit = 100, .owner = "alice" };
	static const struct dtss_many many = { .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };
	struct dtss_request request = {
		.size = sizeof request, .token = 7, .type = DTSS_REQUEST_MANY, .u.many = &many
	};

	return request_encode(&request, buf, cap);
}

static size_t encode_request_priorities(void *buf, size_t cap)
{
	static const struct dtss_task_query query = { .size = sizeof query, .queue = "mail" };
	static const struct dtss_many many = {
		.size = sizeof many, .verb = DTSS_REQUEST_PRIORITY, .query = &query, .priority = -7
	};
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_MANY, .u.many = &many };

	return request_encode(&request, buf, cap);
}

static size_t encode_answer_started(void *buf, size_t cap)
{
	static const struct dtss_many_done done = { .size = sizeof done, .found = 9, .done = 9, .started = 2 };
	const struct dtss_answer answer = { .size = sizeof answer, .type = DTSS_REQUEST_MANY, .u.many = &done };

	return answer_encode(&answer, NULL, 0, 0, buf, cap);
}

static size_t encode_request_labels(void *buf, size_t cap)
{
	static const struct dtss_pair labels[] = { { "env", "prod" }, { "urgent", NULL } };
	static const struct dtss_task_query query = {
		.size = sizeof query, .limit = 100, .label_name = "team", .labels = labels, .label_count = 2
	};
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_FIND, .u.find = &query };

	return request_encode(&request, buf, cap);
}

static size_t encode_request_forwarded(void *buf, size_t cap)
{
	static const char *const queues[] = { "night" }, *const users[] = { "www" };
	static const struct dtss_principal alice = {
		sizeof alice, "alice", 3, 0, queues, 1, users, 1, { 42 }, 91, NULL
	};
	static const dtss_task_id ids[] = { { 5 }, { 6 } };
	static const struct dtss_task_query query = {
		.size = sizeof query, .search = "bui", .key = "k", .depends_on = { 4 }, .ids = ids, .id_count = 2
	};
	static const struct request_origin origin = { 17, 2, 1, 3, { 7, 8 } };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_FIND, .u.find = &query };

	request.principal = &alice;
	request.cell_flags = DTSS_CELLS_PARTIAL | DTSS_CELLS_ONE;
	request.cell = 9;
	request.cursor = "0:5";
	return request_encode_forwarded(&request, &origin, buf, cap);
}

static size_t encode_answer_cells(void *buf, size_t cap)
{
	static const struct dtss_event event = { .seq = 8, .type = DTSS_EVENT_VALUE };
	static const struct dtss_event_info info = { "build", "night", "nightly", "backup", "alice", "worker-001", 7 };
	static const uint8_t missing[] = { 1, 255 }, items[] = { 2 };
	static const char *const actors[] = { NULL };
	const struct answer_held held = {
		.answer = { .type = DTSS_REQUEST_EVENTS, .u.events = { &event, actors, 1, 9 } },
		.cells = { 0, missing, 2, "0:5", items, 1 },
		.infos = &info,
	};

	return answer_encode_held(&held, 0, buf, cap);
}

static size_t encode_answer_zone(void *buf, size_t cap)
{
	static const struct dtss_task_spec task = { .size = sizeof task, .name = "backup" };
	static const struct dtss_schedule schedule = { sizeof schedule, "nightly",
						       "0 3 * * *",     .zone = "Europe/Berlin",
						       .task = &task,   .zone_data = "TZif",
						       .zone_len = 4 };
	static const struct dtss_schedule_view view = { sizeof view, .schedule = &schedule };
	const struct answer_held held = { .answer = { .type = DTSS_REQUEST_SCHEDULE, .u.schedules = { &view, 1, 0 } },
					  .has_zone = 1 };

	return answer_encode_held(&held, 0, buf, cap);
}

#define SAMPLE_REQUEST(name, type) { "request_" #name, encode_request_##name, again_request },
#define SAMPLE_ANSWER(name, type) { "answer_" #name, encode_answer_##name, again_answer },

const struct codec_sample codec_samples[] = {
	{ "spec", encode_spec, again_spec },
	{ "spec_empty", encode_spec_empty, again_spec },
	{ "record_meta", encode_meta, again_record },
	{ "record_task", encode_task, again_record },
	{ "record_spec", encode_spec_record, again_record },
	{ "record_attempt", encode_attempt, again_record },
	{ "record_key", encode_key, again_record },
	{ "record_worker", encode_worker, again_record },
	{ "message_heartbeat", encode_heartbeat, again_message },
	{ "message_answer", encode_answer, again_message },
	{ "message_assign", encode_assign, again_message },
	{ "message_assign_heartbeat", encode_assign_heartbeat, again_message },
	{ "message_stop", encode_stop, again_message },
	{ "batch", sample_batch_encode, again_batch },
	{ "spec_news", encode_spec_news, again_spec },
	{ "spec_call", encode_spec_call, again_spec },
	{ "spec_user", encode_spec_user, again_spec },
	{ "spec_signal", encode_spec_signal, again_spec },
	{ "spec_env", encode_spec_env, again_spec },
	{ "spec_notify", encode_spec_notify, again_spec },
	{ "spec_when", encode_spec_when, again_spec },
	{ "spec_handler", encode_spec_handler, again_spec },
	{ "spec_single", encode_spec_single, again_spec },
	{ "spec_group", encode_spec_group, again_spec },
	{ "message_answer_news", encode_answer_news, again_message },
	{ "record_once", encode_once, again_record },
	{ "message_answer_away", encode_answer_away, again_message },
	{ "message_answer_watched", encode_answer_watched, again_message },
	{ "message_answer_members", encode_answer_members, again_message },
	{ "message_heartbeat_members", encode_heartbeat_members, again_message },
	{ "message_answer_terms", encode_answer_terms, again_message },
	{ "message_heartbeat_stop", encode_heartbeat_stop, again_message },
	{ "record_attempt_lease", encode_attempt_lease, again_attempt_lease },
	{ "record_absence", encode_absence, again_record },
	{ "batch_leave", encode_batch_leave, again_batch },
	{ "record_value", encode_value, again_record },
	{ "schedule", encode_schedule, again_schedule },
	{ "slots", encode_slots, again_slots },
	{ "schedule_each", encode_schedule_each, again_schedule },
	{ "schedule_expect", encode_schedule_expect, again_schedule },
	{ "schedule_workflow", encode_schedule_workflow, again_schedule },
	{ "slots_each", encode_slots_each, again_slots },
	{ "slots_ran", encode_slots_ran, again_slots },
	{ "skips", encode_skips, again_skips },
	{ "skips_unwanted", encode_skips_unwanted, again_skips },
	{ "signal", encode_signal, again_signal },
	{ "record_task_links", encode_task_links, again_task_links },
	{ "spec_array", encode_spec_array, again_spec },
	{ "spec_index", encode_spec_index, again_spec },
	{ "record_task_array", encode_task_array, again_task_links },
	{ "record_task_priority", encode_task_priority, again_task_links },
	{ "record_task_timeout", encode_task_timeout, again_task_links },
	{ "record_task_streams", encode_task_streams, again_task_links },
	{ "record_task_cascade", encode_task_cascade, again_task_links },
	{ "record_task_snoozed", encode_task_snoozed, again_task_links },
	{ "record_task_held", encode_task_held, again_task_links },
	{ "record_task_debounced", encode_task_debounced, again_task_links },
	{ "spec_owner", encode_spec_owner, again_spec },
	{ "spec_container", encode_spec_container, again_spec },
	{ "spec_entrypoint", encode_spec_entrypoint, again_spec },
	{ "spec_sharing", encode_spec_sharing, again_spec },
	{ "spec_flow", encode_spec_flow, again_spec },
	{ "spec_unless", encode_spec_unless, again_spec },
	{ "spec_files", encode_spec_files, again_spec },
	{ "spec_strict", encode_spec_strict, again_spec },
	{ "spec_shared", encode_spec_shared, again_spec },
	{ "spec_explicit_zeros", encode_spec_explicit_zeros, again_spec },
	{ "spec_affinity", encode_spec_affinity, again_spec },
	{ "spec_ancestors", encode_spec_ancestors, again_spec },
	{ "spec_checked_shell", encode_spec_checked_shell, again_spec },
	{ "spec_kills_background", encode_spec_kills_background, again_spec },
	{ "spec_owner_rights", encode_spec_owner_rights, again_spec },
	{ "spec_listed_items", encode_spec_listed_items, again_spec },
	{ "spec_items", encode_spec_items, again_spec },
	{ "record_task_flow", encode_task_flow, again_task_links },
	{ "message_assign_token", encode_assign_token, again_message },
	{ "message_renewed_token", encode_renewed_token, again_message },
	{ "request_owner", encode_request_owner, again_request },
	{ "request_priorities", encode_request_priorities, again_request },
	{ "answer_started", encode_answer_started, again_answer },
	{ "request_labels", encode_request_labels, again_request },
	{ "request_forwarded", encode_request_forwarded, again_request },
	{ "answer_cells", encode_answer_cells, again_answer },
	{ "answer_zone", encode_answer_zone, again_answer },
	{ "run", encode_run, again_run },
	{ "workflow", encode_workflow, again_workflow },
	{ "record_archive", encode_archive, again_record },
	{ "request_mark", encode_request_mark, again_request },
	CODEC_REQUEST_MAP(SAMPLE_REQUEST)
		CODEC_ANSWER_MAP(SAMPLE_ANSWER){ "answer_refusal", encode_refusal, again_answer },
};
const size_t codec_sample_count = sizeof codec_samples / sizeof codec_samples[0];
