/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <string.h>

/* What agents and the scheduler say to each other. */

#define BEAT(member) JSON_AT(struct dtss_message_heartbeat, heartbeat.member)
#define BEAT_MANY(member, length)                                                                                      \
	JSON_MANY(struct dtss_message_heartbeat, heartbeat.member, heartbeat.length), .flags = JSON_ALWAYS
#define HELD(member) .name = #member, .kind = &kind_number, JSON_AT(struct dtss_held, member), .flags = JSON_ALWAYS
#define REPORT(member) JSON_AT(struct dtss_report, member)
#define ACK(member) .name = #member, JSON_AT(struct dtss_ack, member), .flags = JSON_ALWAYS
#define ANSWER(member) .name = #member, JSON_AT(struct dtss_message_answer, member), .flags = JSON_ALWAYS
#define ASSIGN(member) .name = #member, JSON_AT(struct dtss_message_assign, member), .flags = JSON_ALWAYS
#define STOP(member) .name = #member, JSON_AT(struct dtss_message_stop, member), .flags = JSON_ALWAYS

/* ---- special: the 16 bytes that a store is known by ---- */

static int identity_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	static const char hex[] = "0123456789abcdef";
	const char *text = json_text_of(value);
	uint8_t *identity = (uint8_t *)base + field->offset;

	if (!text || strlen(text) != 2 * DTSS_IDENTITY_LEN || strspn(text, hex) != 2 * DTSS_IDENTITY_LEN)
		return json_expected(r, DTSS_E_INVALID, "32 hexadecimal digits");
	for (size_t i = 0; i < DTSS_IDENTITY_LEN; i++)
		identity[i] = (uint8_t)((strchr(hex, text[2 * i]) - hex) << 4 | (strchr(hex, text[2 * i + 1]) - hex));
	return 0;
}

static void identity_write(struct text *t, const struct json_field *field, const void *base)
{
	static const char digits[] = "0123456789abcdef";
	const uint8_t *identity = (const uint8_t *)base + field->offset;
	char text[2 * DTSS_IDENTITY_LEN + 1];

	for (size_t i = 0; i < DTSS_IDENTITY_LEN; i++) {
		text[2 * i] = digits[identity[i] >> 4];
		text[2 * i + 1] = digits[identity[i] & 15];
	}
	text[2 * DTSS_IDENTITY_LEN] = '\0';
	text_put_string(t, field->name, text);
}

static json_t *identity_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:s}", "type", "string", "pattern", "^[0-9a-f]{32}$");
}

static const struct json_kind kind_identity = { identity_read, identity_write, identity_describe, NULL };

/* ---- special: a specification, which the engines have as bytes ---- */

/* The agent's engine takes the bytes of a specification, so that its journal and a C program's look the same. */
static int spec_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_message_assign *assign = base;
	struct dtss_problem found = { 0 };
	struct dtss_task_spec spec;
	int rc = json_read_task(r, value, &spec);
	void *bytes;

	(void)field;
	if (assign->spec)
		return 0; /* its bytes came first */
	if (rc == 0 && (rc = dtss_spec_check(&spec, &found)) != 0)
		problem_of(&r->problem, rc, &found, -1);
	if (rc != 0)
		return rc;
	assign->spec_len = dtss_spec_encode(&spec, NULL, 0);
	bytes = json_reader_alloc(r, assign->spec_len, 1);
	if (!bytes)
		return DTSS_E_NOMEM;
	dtss_spec_encode(&spec, bytes, assign->spec_len);
	assign->spec = bytes;
	return 0;
}

static void spec_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_message_assign *assign = base;
	const struct dtss_mem *mem = dtss_mem_libc();
	struct dtss_task_spec *spec = NULL;

	text_key(t, field->name);
	t->repaired = 0;
	if (dtss_spec_decode(assign->spec, assign->spec_len, mem, &spec) == 0)
		json_write(t, field->of, spec);
	else
		text_string(t, NULL);
	dtss_spec_free(spec, mem);
}

/* A file's path may be no UTF-8: then the bytes go with it, in hexadecimal digits. */
static int spec_bytes_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_message_assign *assign = base;
	const char *digits = json_text_of(value);
	size_t len = digits ? strlen(digits) / 2 : 0;
	uint8_t *bytes = json_reader_alloc(r, len + 1, 1);

	(void)field;
	if (!bytes)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < len; i++)
		if (sscanf(digits + 2 * i, "%2hhx", &bytes[i]) != 1)
			return json_expected(r, DTSS_E_INVALID, "hexadecimal digits");
	assign->spec = bytes;
	assign->spec_len = len; /* the engine checks the sum */
	return 0;
}

static void spec_bytes_write(struct text *t, const struct json_field *field, const void *base)
{
	static const char digits[] = "0123456789abcdef";
	const struct dtss_message_assign *assign = base;
	const uint8_t *bytes = assign->spec;

	if (!t->repaired)
		return;
	text_key(t, field->name);
	text_string(t, "");
	t->len--; /* the quote, which comes behind */
	for (size_t i = 0; i < assign->spec_len && t->bytes; i++)
		text_add(t, (const char[]){ digits[bytes[i] >> 4], digits[bytes[i] & 15] }, 2);
	text_add(t, "\"", 1);
}

/* ---- from the agent ---- */

static const char *const report_kind_names[] = { NULL, "started", "ended" };
static const struct json_words report_kinds = { report_kind_names, DTSS_REPORT_STARTED, DTSS_REPORT_ENDED + 1 };

static const struct json_field held_fields[] = {
	{ HELD(task), .min = 1, .max = DTSS_TASK_ID_MAX },
	{ HELD(fence), .min = 1, .max = INT64_MAX },
	{ HELD(attempt), .min = 1, .max = DTSS_ATTEMPTS_MAX },
	{ .name = "state",
	  .kind = &kind_word,
	  JSON_AT(struct dtss_held, state),
	  .words = &json_attempt_states,
	  .about = "ended: its report is not yet acknowledged" },
};
static const struct json_shape held = { JSON_SHAPE("Held", held_fields, struct dtss_held) };

static const struct json_field report_fields[] = {
	{ .name = "task", .kind = &kind_number, REPORT(task), .min = 1, .max = DTSS_TASK_ID_MAX },
	{ .name = "fence", .kind = &kind_number, REPORT(fence), .min = 1, .max = INT64_MAX },
	{ .name = "attempt", .kind = &kind_number, REPORT(attempt), .min = 1, .max = DTSS_ATTEMPTS_MAX },
	{ .name = "kind", .kind = &kind_word, REPORT(kind), .words = &report_kinds },
	{ .name = "cause", .kind = &kind_word, REPORT(outcome.cause), .words = &json_causes, .about = "of ended" },
	{ .name = "exit_code", .kind = &kind_number, REPORT(outcome.exit_code), .min = INT32_MIN, .max = INT32_MAX },
	{ .name = "signal", .kind = &kind_number, REPORT(outcome.signal), .min = 0, .max = 128 },
	{ .name = "err",
	  .kind = &kind_number,
	  REPORT(outcome.err),
	  .min = 0,
	  .max = INT32_MAX,
	  .about = "the errno, when it could not be started" },
	{ .name = "detail",
	  .kind = &kind_text,
	  REPORT(outcome.detail),
	  .about = "a sentence on its end, and its last words when it failed" },
};
static const struct json_shape report = { JSON_SHAPE("Report", report_fields, struct dtss_report) };

static const struct json_field heartbeat_fields[] = {
	{ .name = "name", .kind = &kind_text, BEAT(name), .min = 1, .flags = JSON_REQUIRED },
	{ .name = "incarnation",
	  .kind = &kind_number,
	  BEAT(incarnation),
	  .min = 1,
	  .max = INT64_MAX,
	  .flags = JSON_REQUIRED,
	  .about = "of two agents with one name the greater wins" },
	{ .name = "number",
	  .kind = &kind_number,
	  BEAT(number),
	  .max = INT64_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "grows by one with each heartbeat" },
	{ .name = "epoch",
	  .kind = &kind_number,
	  BEAT(epoch),
	  .max = INT64_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "the highest that it has seen" },
	{ .name = "fence_seen",
	  .kind = &kind_number,
	  BEAT(fence_seen),
	  .max = INT64_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "the highest that it has seen" },
	{ .name = "identity",
	  .kind = &kind_identity,
	  JSON_AT(struct dtss_message_heartbeat, identity),
	  .about = "of the store that it belongs to; zeros: none yet" },
	{ .name = "stopping",
	  .kind = &kind_truth,
	  BEAT(flags),
	  .bit = DTSS_HEARTBEAT_STOPPING,
	  .flags = JSON_ALWAYS,
	  .about = "it takes no more work" },
	{ .name = "max_tasks",
	  .kind = &kind_number,
	  BEAT(max_tasks),
	  .max = DTSS_WORKER_TASKS_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "its slots" },
	{ .name = "used",
	  .kind = &kind_number,
	  BEAT(used),
	  .max = UINT32_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "of them" },
	{ .name = "address", .kind = &kind_text, BEAT(address), .about = "for clients of v1" },
	{ .name = "tags", .kind = &kind_texts, BEAT_MANY(tags, tag_count) },
	{ .name = "resources",
	  .kind = &kind_resources,
	  BEAT_MANY(resources, resource_count),
	  .about = "what it has in all" },
	{ .name = "held",
	  .kind = &kind_objects,
	  BEAT_MANY(held, held_count),
	  .of = &held,
	  .about = "the attempts whose leases are renewed" },
	{ .name = "sent_wall_ns",
	  .kind = &kind_number,
	  BEAT(sent_wall_ns),
	  .max = INT64_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "its own clock" },
	{ .name = "reports",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_message_heartbeat, reports, report_count),
	  .flags = JSON_ALWAYS,
	  .of = &report,
	  .about = "what became of attempts, until it is acknowledged" },
};
const struct json_shape json_heartbeat = { JSON_SHAPE("Heartbeat", heartbeat_fields, struct dtss_message_heartbeat) };

int json_read_heartbeat(struct json_reader *r, const json_t *value, struct dtss_message *ret_message)
{
	struct dtss_message message = { .size = sizeof message, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_message_heartbeat *beat = &message.u.heartbeat;
	int rc;

	beat->heartbeat.size = sizeof beat->heartbeat;
	beat->heartbeat.kind = DTSS_WORKER_AGENT;
	rc = json_read(r, value, &json_heartbeat, beat);
	for (size_t i = 0; rc == 0 && i < beat->report_count; i++)
		((struct dtss_report *)(uintptr_t)beat->reports)[i].size = sizeof beat->reports[i];
	if (rc == 0)
		*ret_message = message;
	return rc;
}

/* ---- to the agent ---- */

static const struct json_field ack_fields[] = {
	{ ACK(task), .kind = &kind_number, .max = DTSS_TASK_ID_MAX },
	{ ACK(fence), .kind = &kind_number, .max = INT64_MAX },
	{ ACK(kind), .kind = &kind_word, .words = &report_kinds },
	{ ACK(result), .kind = &kind_result, .about = "OK; or FENCED: it came too late" },
};
static const struct json_shape ack = { JSON_SHAPE("Ack", ack_fields, struct dtss_ack), .tolerant = 1 };

static const struct json_field answer_fields[] = {
	{ ANSWER(number), .kind = &kind_number, .max = INT64_MAX, .about = "of the heartbeat that it answers" },
	{ ANSWER(incarnation), .kind = &kind_number, .max = INT64_MAX },
	{ ANSWER(epoch), .kind = &kind_number, .max = INT64_MAX },
	{ ANSWER(identity), .kind = &kind_identity },
	{ ANSWER(result), .kind = &kind_result,
	  .about = "OK: the leases are renewed; STALE: a newer incarnation is there, and the agent must end" },
	{ ANSWER(lease_ms), .kind = &kind_number, .max = INT64_MAX },
	{ ANSWER(heartbeat_ms), .kind = &kind_number, .max = INT64_MAX, .about = "how often to send one" },
	{ ANSWER(release), .kind = &kind_number, .max = UINT32_MAX, .since = "0.2", .about = "of the scheduler" },
	{ .name = "away_ms",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message_answer, away_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .since = "0.2",
	  .about = "the scheduler goes, and nobody gives away for so long what the agent has" },
	{ .name = "orphan_ms",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message_answer, orphan_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .since = "0.2",
	  .about = "so long work may go on while connections are refused" },
	{ .name = "watched",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message_answer, watched),
	  .max = JSON_INTEGER_MAX,
	  .since = "0.2",
	  .about = "another number when the schedules change that wait for files" },
	{ .name = "acks",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_message_answer, acks, ack_count),
	  .flags = JSON_ALWAYS,
	  .of = &ack,
	  .about = "reports that need not be sent again" },
};
const struct json_shape json_answer = { JSON_SHAPE("Answer", answer_fields, struct dtss_message_answer),
					.tolerant = 1 };

static const struct json_field assign_fields[] = {
	{ ASSIGN(task), .kind = &kind_number, .max = DTSS_TASK_ID_MAX },
	{ ASSIGN(fence), .kind = &kind_number, .max = INT64_MAX, .about = "to be named with everything about it" },
	{ ASSIGN(attempt), .kind = &kind_number, .max = UINT32_MAX },
	{ ASSIGN(epoch), .kind = &kind_number, .max = INT64_MAX },
	{ ASSIGN(incarnation), .kind = &kind_number, .max = INT64_MAX },
	{ ASSIGN(lease_ms), .kind = &kind_number, .max = INT64_MAX, .about = "what is left of its lease" },
	{ ASSIGN(spec), .kind = &kind_object, .read = spec_read, .write = spec_write, .of = &json_task },
	{ .name = "spec_bytes",
	  .kind = &kind_text,
	  .read = spec_bytes_read,
	  .write = spec_bytes_write,
	  JSON_AT(struct dtss_message_assign, spec),
	  .since = "0.2",
	  .about = "if JSON cannot hold it as it is: dtss_spec_encode(3) in hexadecimal digits" },
};
static const struct json_shape assignment = { JSON_SHAPE("Assignment", assign_fields, struct dtss_message_assign),
					      .tolerant = 1 };

void json_write_assign(struct text *t, const struct dtss_message_assign *assign, uint64_t lease_ms)
{
	struct dtss_message_assign now = *assign;

	now.lease_ms = lease_ms;
	json_write(t, &assignment, &now);
}

static const struct json_field stop_fields[] = {
	{ STOP(task), .kind = &kind_number, .max = DTSS_TASK_ID_MAX },
	{ STOP(fence), .kind = &kind_number, .max = INT64_MAX },
	{ STOP(epoch), .kind = &kind_number, .max = INT64_MAX },
	{ STOP(incarnation), .kind = &kind_number, .max = INT64_MAX },
	{ STOP(cause), .kind = &kind_word, .words = &json_causes },
};
const struct json_shape json_stop = { JSON_SHAPE("Stop", stop_fields, struct dtss_message_stop), .tolerant = 1 };

/* What a poll brings, as it is read. */
struct poll {
	const char *error;
	const char *code;
	struct dtss_message_answer answer;
	const struct dtss_message_assign *assigns;
	size_t assign_count;
	const struct dtss_message_stop *stops;
	size_t stop_count;
};

static const struct json_field poll_fields[] = {
	{ .name = "error",
	  .kind = &kind_text,
	  JSON_AT(struct poll, error),
	  .about = "with 409: why this incarnation must end" },
	{ .name = "code", .kind = &kind_text, JSON_AT(struct poll, code), .about = "likewise: STALE" },
	{ .name = "answer", .kind = &kind_object, JSON_AT(struct poll, answer), .of = &json_answer },
	{ .name = "assign", .kind = &kind_objects, JSON_MANY(struct poll, assigns, assign_count), .of = &assignment },
	{ .name = "stop", .kind = &kind_objects, JSON_MANY(struct poll, stops, stop_count), .of = &json_stop },
};
const struct json_shape json_poll = { JSON_SHAPE("Poll", poll_fields, struct poll), .tolerant = 1 };

int json_read_poll(struct json_reader *r, const json_t *value, struct dtss_message **ret_messages, size_t *ret_count)
{
	struct poll poll = { 0 };
	struct dtss_message *messages;
	size_t n = 0;
	int rc;

	r->lenient = 1; /* schedulers are upgraded before their agents */
	rc = json_read(r, value, &json_poll, &poll);
	if (rc != 0)
		return rc;
	messages = json_reader_alloc(r, 1 + poll.assign_count + poll.stop_count, sizeof *messages);
	if (!messages)
		return DTSS_E_NOMEM;
	if (json_object_get(value, "answer"))
		messages[n++] = (struct dtss_message){ .size = sizeof *messages,
						       .type = DTSS_MESSAGE_ANSWER,
						       .u.answer = poll.answer };
	for (size_t i = 0; i < poll.assign_count; i++)
		messages[n++] = (struct dtss_message){ .size = sizeof *messages,
						       .type = DTSS_MESSAGE_ASSIGN,
						       .u.assign = poll.assigns[i] };
	/* Stops come last: the agent drops an assignment once it has seen a newer fence. */
	for (size_t i = 0; i < poll.stop_count; i++)
		messages[n++] = (struct dtss_message){ .size = sizeof *messages,
						       .type = DTSS_MESSAGE_STOP,
						       .u.stop = poll.stops[i] };
	*ret_messages = messages;
	*ret_count = n;
	return 0;
}
