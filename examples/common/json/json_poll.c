/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <string.h>

/* What agents and the scheduler say to each other. */

#define BEAT(member) JSON_AT(struct dtss_message, u.heartbeat.heartbeat.member)
#define BEAT_MANY(member, length)                                                                                      \
	JSON_MANY(struct dtss_message, u.heartbeat.heartbeat.member, u.heartbeat.heartbeat.length), .flags = JSON_ALWAYS
#define HELD(member) .name = #member, .kind = &kind_number, JSON_AT(struct dtss_held, member), .flags = JSON_ALWAYS
#define REPORT(member) JSON_AT(struct dtss_report, member)
#define ACK(member) .name = #member, JSON_AT(struct dtss_ack, member), .flags = JSON_ALWAYS
#define ANSWER(member) .name = #member, JSON_AT(struct dtss_message_answer, member), .flags = JSON_ALWAYS
#define ASSIGN(member) .name = #member, JSON_AT(struct dtss_message_assign, member), .flags = JSON_ALWAYS
#define STOP(member) .name = #member, JSON_AT(struct dtss_message_stop, member), .flags = JSON_ALWAYS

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
		return 0;        /* its bytes came first */
	spec.explicit_zeros = 0; /* The scheduler has applied the queue's defaults. */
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
	t->repaired |= spec && (spec->payload_len > 0 || spec->kills_background); /* The JSON has neither. */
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
	for (size_t i = 0; i < len; i++) {
		const char pair[] = { digits[2 * i], digits[2 * i + 1], '\0' }; /* sscanf() measures its whole input. */

		if (sscanf(pair, "%2hhx", &bytes[i]) != 1)
			return json_expected(r, DTSS_E_INVALID, "hexadecimal digits");
	}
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
	  .about = "State of the attempt; ended means that its report has not been acknowledged yet" },
};
static const struct json_shape held = { JSON_SHAPE("Held", held_fields, struct dtss_held) };

static const struct json_field report_fields[] = {
	{ .name = "task", .kind = &kind_number, REPORT(task), .min = 1, .max = DTSS_TASK_ID_MAX },
	{ .name = "fence", .kind = &kind_number, REPORT(fence), .min = 1, .max = INT64_MAX },
	{ .name = "attempt", .kind = &kind_number, REPORT(attempt), .min = 1, .max = DTSS_ATTEMPTS_MAX },
	{ .name = "kind", .kind = &kind_word, REPORT(kind), .words = &report_kinds },
	{ .name = "cause",
	  .kind = &kind_word,
	  REPORT(outcome.cause),
	  .words = &json_causes,
	  .about = "Why the attempt ended; used when kind is ended" },
	{ .name = "exit_code", .kind = &kind_number, REPORT(outcome.exit_code), .min = INT32_MIN, .max = INT32_MAX },
	{ .name = "signal", .kind = &kind_number, REPORT(outcome.signal), .min = 0, .max = 128 },
	{ .name = "err",
	  .kind = &kind_number,
	  REPORT(outcome.err),
	  .min = 0,
	  .max = INT32_MAX,
	  .about = "The errno value, if the process could not be started" },
	{ .name = "detail",
	  .kind = &kind_text,
	  REPORT(outcome.detail),
	  .about = "Explanation of the outcome; after a failure it includes the last line of stderr" },
};
static const struct json_shape report = { JSON_SHAPE("Report", report_fields, struct dtss_report) };

/* The acknowledged version of the member list is in the upper bits of the flags. */
static int version_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	uint32_t *flags = &((struct dtss_message *)base)->u.heartbeat.heartbeat.flags, others = *flags;
	int rc = kind_number.read(r, value, field, base);

	*flags = rc == 0 ? *flags << DTSS_HEARTBEAT_MEMBERS_SHIFT | others : others;
	return rc;
}

static void version_write(struct text *t, const struct json_field *field, const void *base)
{
	uint32_t flags = ((const struct dtss_message *)base)->u.heartbeat.heartbeat.flags;

	if (flags >> DTSS_HEARTBEAT_MEMBERS_SHIFT == 0)
		return;
	text_key(t, field->name);
	text_number(t, flags >> DTSS_HEARTBEAT_MEMBERS_SHIFT);
}

static const struct json_field heartbeat_fields[] = {
	{ .name = "name", .kind = &kind_text, BEAT(name), .min = 1, .flags = JSON_REQUIRED },
	{ .name = "incarnation",
	  .kind = &kind_number,
	  BEAT(incarnation),
	  .min = 1,
	  .max = INT64_MAX,
	  .flags = JSON_REQUIRED,
	  .about = "Identifies one run of the agent; of two agents with the same name, the higher "
		   "incarnation wins" },
	{ .name = "number",
	  .kind = &kind_number,
	  BEAT(number),
	  .max = INT64_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "Sequence number; increases by one with each heartbeat" },
	{ .name = "epoch",
	  .kind = &kind_number,
	  BEAT(epoch),
	  .max = INT64_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "Highest leader epoch that the agent has seen" },
	{ .name = "fence_seen",
	  .kind = &kind_number,
	  BEAT(fence_seen),
	  .max = INT64_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "Highest fencing token that the agent has seen" },
	{ .name = "identity",
	  .kind = &kind_identity,
	  JSON_AT(struct dtss_message, u.heartbeat.identity),
	  .about = "Identity of the store that the agent is registered with; all zeros before registration" },
	{ .name = "stopping",
	  .kind = &kind_truth,
	  BEAT(flags),
	  .bit = DTSS_HEARTBEAT_STOPPING,
	  .flags = JSON_ALWAYS,
	  .about = "True if the agent is shutting down and accepts no new tasks" },
	{ .name = "members_version",
	  .kind = &kind_number,
	  .read = version_read,
	  .write = version_write,
	  BEAT(flags),
	  .max = DTSS_MEMBERS_VERSION_MAX,
	  .about = "Version of the member list that the agent has received in this epoch" },
	{ .name = "max_tasks",
	  .kind = &kind_number,
	  BEAT(max_tasks),
	  .max = DTSS_WORKER_TASKS_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "Number of slots: how many tasks the worker can run at once" },
	{ .name = "used",
	  .kind = &kind_number,
	  BEAT(used),
	  .max = UINT32_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "Number of slots in use" },
	{ .name = "address",
	  .kind = &kind_text,
	  BEAT(address),
	  .about = "Address that /api/v1 returns to clients for this worker" },
	{ .name = "tags", .kind = &kind_texts, BEAT_MANY(tags, tag_count) },
	{ .name = "resources",
	  .kind = &kind_resources,
	  BEAT_MANY(resources, resource_count),
	  .about = "Total amount of each resource that the worker offers" },
	{ .name = "held",
	  .kind = &kind_objects,
	  BEAT_MANY(held, held_count),
	  .of = &held,
	  .about = "Attempts that the agent holds; the heartbeat renews their leases" },
	{ .name = "sent_wall_ns",
	  .kind = &kind_number,
	  BEAT(sent_wall_ns),
	  .max = INT64_MAX,
	  .flags = JSON_ALWAYS,
	  .about = "The agent's wall clock when it sent the heartbeat, in nanoseconds since 1970" },
	{ .name = "stop_ms",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message, reserved), /* DTSS_MESSAGE_STOP_MS() */
	  .max = UINT32_MAX,
	  .about = "Set while the agent shuts down: it stops its attempts within this time" },
	{ .name = "reports",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_message, u.heartbeat.reports, u.heartbeat.report_count),
	  .flags = JSON_ALWAYS,
	  .of = &report,
	  .about = "Reports about attempts; the agent repeats each report until it is acknowledged" },
};
const struct json_shape json_heartbeat = { JSON_SHAPE("Heartbeat", heartbeat_fields, struct dtss_message) };

int json_read_heartbeat(struct json_reader *r, const json_t *value, struct dtss_message *ret_message)
{
	struct dtss_message message = { .size = sizeof message, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_message_heartbeat *beat = &message.u.heartbeat;
	int rc;

	beat->heartbeat.size = sizeof beat->heartbeat;
	beat->heartbeat.kind = DTSS_WORKER_AGENT;
	rc = json_read(r, value, &json_heartbeat, &message);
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
	{ ACK(result), .kind = &kind_result, .about = "OK, or FENCED if the report arrived too late" },
};
static const struct json_shape ack = { JSON_SHAPE("Ack", ack_fields, struct dtss_ack), .tolerant = 1 };

static const struct json_field terms_fields[] = {
	{ JSON_MEMBER(struct dtss_terms, fence), .kind = &kind_number, .max = INT64_MAX },
	{ JSON_MEMBER(struct dtss_terms, lease_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX,
	  .about = "Extended lease of the attempt, counted from the sending of the heartbeat" },
	{ JSON_MEMBER(struct dtss_terms, timeout_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX,
	  .about = "Changed time limit of the attempt, counted from its start" },
};
static const struct json_shape terms = { JSON_SHAPE("Terms", terms_fields, struct dtss_terms), .tolerant = 1 };

static const struct json_field answer_fields[] = {
	{ ANSWER(number), .kind = &kind_number, .max = INT64_MAX,
	  .about = "Sequence number of the heartbeat that this response belongs to" },
	{ ANSWER(incarnation), .kind = &kind_number, .max = INT64_MAX },
	{ ANSWER(epoch), .kind = &kind_number, .max = INT64_MAX },
	{ ANSWER(identity), .kind = &kind_identity },
	{ ANSWER(result), .kind = &kind_result,
	  .about = "OK if the leases were renewed; STALE if a newer incarnation has registered and this "
		   "agent must exit" },
	{ ANSWER(lease_ms), .kind = &kind_number, .max = INT64_MAX },
	{ ANSWER(heartbeat_ms), .kind = &kind_number, .max = INT64_MAX,
	  .about = "Interval at which the agent should send heartbeats" },
	{ ANSWER(release), .kind = &kind_number, .max = UINT32_MAX, .about = "Release number of the scheduler" },
	{ .name = "away_ms",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message_answer, away_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "Set when the scheduler shuts down: the agent's tasks will not be reassigned for this long" },
	{ .name = "orphan_ms",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message_answer, orphan_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "How long tasks may keep running while the scheduler's port refuses connections" },
	{ .name = "watched",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message_answer, watched),
	  .max = JSON_INTEGER_MAX,
	  .about = "Changes whenever the schedules that watch for files change" },
	{ .name = "members",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_message_answer, members),
	  .about = "URLs of the cluster's schedulers, separated by commas" },
	{ .name = "members_version",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message_answer, members_version),
	  .max = DTSS_MEMBERS_VERSION_MAX,
	  .about = "Version of the member list; the agent repeats it in its heartbeats" },
	{ .name = "grace_ms",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_message_answer, grace_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "How long tasks may keep running while none of the members leads" },
	{ .name = "terms",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_message_answer, terms, term_count),
	  .of = &terms,
	  .about = "Terms of the listed attempts that differ from those of their assignments" },
	{ .name = "acks",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_message_answer, acks, ack_count),
	  .flags = JSON_ALWAYS,
	  .of = &ack,
	  .about = "Acknowledged reports, which the agent can stop sending" },
};
const struct json_shape json_answer = { JSON_SHAPE("Answer", answer_fields, struct dtss_message_answer),
					.tolerant = 1 };

static const struct json_field assign_fields[] = {
	{ ASSIGN(task), .kind = &kind_number, .max = DTSS_TASK_ID_MAX },
	{ ASSIGN(fence), .kind = &kind_number, .max = INT64_MAX,
	  .about = "Fencing token; the agent includes it in every message about this attempt" },
	{ ASSIGN(attempt), .kind = &kind_number, .max = UINT32_MAX },
	{ ASSIGN(epoch), .kind = &kind_number, .max = INT64_MAX },
	{ ASSIGN(incarnation), .kind = &kind_number, .max = INT64_MAX },
	{ ASSIGN(lease_ms), .kind = &kind_number, .max = INT64_MAX, .about = "Remaining duration of the lease" },
	{ ASSIGN(spec), .kind = &kind_object, .read = spec_read, .write = spec_write, .of = &json_task },
	{ .name = "spec_bytes",
	  .kind = &kind_text,
	  .read = spec_bytes_read,
	  .write = spec_bytes_write,
	  JSON_AT(struct dtss_message_assign, spec),
	  .about = "Output of dtss_spec_encode(3) in hexadecimal; present if JSON cannot represent the "
		   "task specification exactly" },
	{ .name = "token",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_message_assign, token),
	  .about = "Token with which the attempt acts for its task's owner; it expires with the attempt" },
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
	const char *code, *reason;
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
	  .about = "With status 409: why this incarnation of the agent must exit" },
	{ .name = "code", .kind = &kind_text, JSON_AT(struct poll, code), .about = "With status 409: STALE" },
	{ JSON_MEMBER(struct poll, reason), .kind = &kind_text, .about = "With status 409: STALE" },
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
