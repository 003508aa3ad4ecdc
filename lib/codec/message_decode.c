/* SPDX-License-Identifier: MIT */
#include <dtss/durable.h>
#include "codec/members.h"
#include "codec/message.h"
#include "codec/parts.h"

/* How many bytes the elements of arrays take, at least. */
#define MESSAGE_HELD_BYTES 21
#define MESSAGE_REPORT_BYTES 38
#define MESSAGE_ACK_BYTES 21
#define MESSAGE_TERMS_BYTES 24

static void message_get_identity(struct wire_in *in, uint8_t *identity)
{
	const uint8_t *bytes = wire_take(in, DTSS_IDENTITY_LEN);

	if (bytes != NULL)
		memcpy(identity, bytes, DTSS_IDENTITY_LEN);
}

static uint32_t message_get_version(struct wire_in *in)
{
	return wire_in_range(in, wire_get32(in), 1, DTSS_MEMBERS_VERSION_MAX);
}

static void message_get_held(struct wire_in *in, struct dtss_held *held)
{
	held->task.v = wire_get64(in);
	held->fence = wire_get64(in);
	held->attempt = wire_get32(in);
	held->state = wire_in_range(in, wire_get8(in), DTSS_ATTEMPT_LEASED, DTSS_ATTEMPT_ENDED);
}

static void message_get_report(struct wire_in *in, struct dtss_report *report)
{
	report->size = sizeof *report;
	report->task.v = wire_get64(in);
	report->fence = wire_get64(in);
	report->attempt = wire_get32(in);
	report->kind = wire_in_range(in, wire_get8(in), DTSS_REPORT_STARTED, DTSS_REPORT_ENDED);
	parts_get_outcome(in, &report->outcome);
}

/* What stands in front of the arrays. */
static void message_get_heartbeat(struct wire_in *in, struct dtss_message_heartbeat *message)
{
	struct dtss_heartbeat *hb = &message->heartbeat;

	message_get_identity(in, message->identity);
	hb->size = sizeof *hb;
	hb->incarnation = wire_get64(in);
	hb->number = wire_get64(in);
	hb->epoch = wire_get64(in);
	hb->fence_seen = wire_get64(in);
	hb->sent_wall_ns = (int64_t)wire_get64(in);
	hb->kind = wire_in_range(in, wire_get8(in), DTSS_WORKER_AGENT, DTSS_WORKER_PLACEMENT);
	hb->flags = wire_in_range(in, wire_get8(in), 0,
				  DTSS_HEARTBEAT_STOPPING | DTSS_HEARTBEAT_NO_EXTENSION | DTSS_HEARTBEAT_RECEIVED);
	hb->max_tasks = wire_in_range(in, wire_get32(in), 0, DTSS_WORKER_TASKS_MAX);
	hb->used = wire_get32(in);
	hb->tag_count = wire_get_count(in, DTSS_WORKER_TAGS_MAX, PARTS_STRING_MIN);
	hb->resource_count = wire_get_count(in, DTSS_RESOURCES_MAX, PARTS_RESOURCE_MIN);
	hb->held_count = wire_get_count(in, DTSS_MESSAGE_BYTES_MAX, MESSAGE_HELD_BYTES);
	message->report_count = wire_get_count(in, DTSS_HEARTBEAT_REPORTS_MAX, MESSAGE_REPORT_BYTES);
	hb->name = wire_get_string(in, DTSS_NAME_LEN_MAX);
	hb->address = wire_get_optional(in, DTSS_ADDRESS_LEN_MAX);
}

static void message_get_heartbeat_arrays(struct wire_in *in, struct block *b, struct dtss_message *whole)
{
	struct dtss_message_heartbeat *message = &whole->u.heartbeat;
	struct dtss_heartbeat *hb = &message->heartbeat;
	const char **tags = block_take(b, hb->tag_count, sizeof *tags);
	struct dtss_resource *resources = block_take(b, hb->resource_count, sizeof *resources);
	struct dtss_held *held = block_take(b, hb->held_count, sizeof *held);
	struct dtss_report *reports = block_take(b, message->report_count, sizeof *reports);
	uint32_t news;
	size_t i;

	parts_get_strings(in, tags, hb->tag_count, DTSS_TAG_LEN_MAX);
	parts_get_resources(in, resources, hb->resource_count, DTSS_NAME_LEN_MAX);
	for (i = 0; i < hb->held_count; i++)
		message_get_held(in, &held[i]);
	for (i = 0; i < message->report_count; i++)
		message_get_report(in, &reports[i]);
	news = wire_get_news(in, HEARTBEAT_NEWS_MEMBERS | HEARTBEAT_NEWS_STOP);
	if (news & HEARTBEAT_NEWS_MEMBERS)
		hb->flags |= message_get_version(in) << DTSS_HEARTBEAT_MEMBERS_SHIFT;
	if (news & HEARTBEAT_NEWS_STOP) {
		DTSS_MESSAGE_STOP_MS(whole) = wire_get32(in);
		in->failed |= DTSS_MESSAGE_STOP_MS(whole) == 0;
	}
	hb->tags = tags;
	hb->resources = resources;
	hb->held = held;
	message->reports = reports;
}

static void message_get_answer(struct wire_in *in, struct dtss_message_answer *answer)
{
	message_get_identity(in, answer->identity);
	answer->number = wire_get64(in);
	answer->incarnation = wire_get64(in);
	answer->epoch = wire_get64(in);
	answer->result = (int32_t)wire_get32(in);
	answer->lease_ms = wire_get64(in);
	answer->heartbeat_ms = wire_get64(in);
	answer->ack_count = wire_get_count(in, DTSS_MESSAGE_BYTES_MAX, MESSAGE_ACK_BYTES);
	/* The terms are an extension field, whose count comes later. Until then, this is how many there is room for. */
	if (!in->failed && in->format >= WIRE_FORMAT_NEWS)
		answer->term_count = (in->left - answer->ack_count * MESSAGE_ACK_BYTES) / MESSAGE_TERMS_BYTES;
}

static void message_get_terms(struct wire_in *in, struct block *b, struct dtss_message_answer *answer)
{
	struct dtss_terms *terms = block_take(b, answer->term_count, sizeof *terms);

	answer->term_count = wire_get_count(in, answer->term_count, MESSAGE_TERMS_BYTES);
	in->failed |= answer->term_count == 0;
	for (size_t i = 0; i < answer->term_count; i++) {
		terms[i].fence = wire_get64(in);
		terms[i].lease_ms = wire_get64(in);
		terms[i].timeout_ms = wire_get64(in);
		in->failed |= terms[i].timeout_ms > DTSS_DURATION_MS_MAX;
	}
	answer->terms = terms;
}

static void message_get_acks(struct wire_in *in, struct block *b, struct dtss_message_answer *answer)
{
	struct dtss_ack *acks = block_take(b, answer->ack_count, sizeof *acks);
	uint32_t news;
	size_t i;

	for (i = 0; i < answer->ack_count; i++) {
		acks[i].task.v = wire_get64(in);
		acks[i].fence = wire_get64(in);
		acks[i].kind = wire_in_range(in, wire_get8(in), DTSS_REPORT_STARTED, DTSS_REPORT_ENDED);
		acks[i].result = (int32_t)wire_get32(in);
	}
	answer->acks = acks;
	news = wire_get_news(in, ANSWER_NEWS_KNOWN);
	if (news & ANSWER_NEWS_RELEASE)
		answer->release = wire_get32(in);
	if (news & ANSWER_NEWS_AWAY)
		answer->away_ms = wire_get64(in);
	if (news & ANSWER_NEWS_ORPHAN)
		answer->orphan_ms = wire_get64(in);
	if (news & ANSWER_NEWS_WATCHED)
		answer->watched = wire_get64(in);
	if (news & ANSWER_NEWS_MEMBERS) {
		answer->members_version = message_get_version(in);
		answer->grace_ms = wire_get64(in);
		answer->members = wire_get_string(in, MEMBERS_TEXT_MAX);
	}
	if (news & ANSWER_NEWS_TERMS)
		message_get_terms(in, b, answer);
	else
		answer->term_count = 0;
}

static void message_get_assign(struct wire_in *in, struct dtss_message_assign *assign)
{
	uint32_t news;

	assign->task.v = wire_get64(in);
	assign->fence = wire_get64(in);
	assign->epoch = wire_get64(in);
	assign->incarnation = wire_get64(in);
	assign->lease_ms = wire_get64(in);
	assign->attempt = wire_get32(in);
	assign->spec_len = wire_get_count(in, DTSS_SPEC_BYTES_MAX, 1);
	assign->spec = wire_take(in, assign->spec_len);
	news = wire_get_news(in, ASSIGN_NEWS_TOKEN | ASSIGN_NEWS_ALTERNATIVE | ASSIGN_NEWS_NO_STEPS |
					 ASSIGN_NEWS_CONTINUED | ASSIGN_NEWS_RESUMED);
	DTSS_ASSIGN_HISTORY(assign) = news & ASSIGN_NEWS_CONTINUED ? DTSS_HISTORY_CONTINUED : DTSS_HISTORY_COPY;
	if (news & ASSIGN_NEWS_RESUMED) {
		in->failed |= DTSS_ASSIGN_HISTORY(assign) != DTSS_HISTORY_CONTINUED;
		DTSS_ASSIGN_HISTORY(assign) = DTSS_HISTORY_RESUMED;
	}
	if (news & ASSIGN_NEWS_NO_STEPS) {
		in->failed |= DTSS_ASSIGN_HISTORY(assign) != DTSS_HISTORY_COPY;
		DTSS_ASSIGN_HISTORY(assign) = DTSS_HISTORY_NONE;
	}
	assign->has_alternative = (news & ASSIGN_NEWS_ALTERNATIVE) != 0;
	if (news & ASSIGN_NEWS_TOKEN) {
		assign->token = wire_get_string(in, DTSS_ATTEMPT_TOKEN_LEN_MAX);
		in->failed |= assign->token == NULL || assign->token[0] == '\0';
	}
}

static void message_get_stop(struct wire_in *in, struct dtss_message_stop *stop)
{
	stop->task.v = wire_get64(in);
	stop->fence = wire_get64(in);
	stop->epoch = wire_get64(in);
	stop->incarnation = wire_get64(in);
	stop->cause = wire_in_range(in, wire_get8(in), DTSS_CAUSE_NONE, DTSS_CAUSE_RULE);
}

static void message_get_type(struct wire_in *in, struct dtss_message *m, uint32_t kind)
{
	m->type = kind - WIRE_MESSAGE;
	if (kind != WIRE_ASSIGN)
		return;
	m->type = DTSS_MESSAGE_ASSIGN;
	m->u.assign.heartbeat = wire_get64(in);
	in->failed |= m->u.assign.heartbeat == 0;
}

static void message_get(struct wire_in *in, struct dtss_message *m)
{
	switch (m->type) {
	case DTSS_MESSAGE_HEARTBEAT:
		message_get_heartbeat(in, &m->u.heartbeat);
		break;
	case DTSS_MESSAGE_ANSWER:
		message_get_answer(in, &m->u.answer);
		break;
	case DTSS_MESSAGE_ASSIGN:
		message_get_assign(in, &m->u.assign);
		break;
	case DTSS_MESSAGE_STOP:
		message_get_stop(in, &m->u.stop);
		break;
	default:
		in->failed = 1;
	}
}

int message_enter(struct wire_in *in, const void *data, size_t len, struct dtss_message *ret_message)
{
	uint32_t kind, flags;
	int error = wire_enter(in, data, len, &kind, &flags);

	if (error < 0)
		return error;
	memset(ret_message, 0, sizeof *ret_message);
	ret_message->size = sizeof *ret_message;
	message_get_type(in, ret_message, kind);
	message_get(in, ret_message);
	return in->failed || flags != 0 ? wire_error(in) : DTSS_OK;
}

void message_measure(struct block *b, const struct dtss_message *m)
{
	if (m->type == DTSS_MESSAGE_HEARTBEAT) {
		block_add(b, m->u.heartbeat.heartbeat.tag_count, sizeof m->u.heartbeat.heartbeat.tags[0]);
		block_add(b, m->u.heartbeat.heartbeat.resource_count, sizeof m->u.heartbeat.heartbeat.resources[0]);
		block_add(b, m->u.heartbeat.heartbeat.held_count, sizeof m->u.heartbeat.heartbeat.held[0]);
		block_add(b, m->u.heartbeat.report_count, sizeof m->u.heartbeat.reports[0]);
	} else if (m->type == DTSS_MESSAGE_ANSWER) {
		block_add(b, m->u.answer.ack_count, sizeof m->u.answer.acks[0]);
		block_add(b, m->u.answer.term_count, sizeof m->u.answer.terms[0]);
	}
}

int message_get_arrays(struct wire_in *in, struct block *b, struct dtss_message *m)
{
	if (m->type == DTSS_MESSAGE_HEARTBEAT)
		message_get_heartbeat_arrays(in, b, m);
	else if (m->type == DTSS_MESSAGE_ANSWER)
		message_get_acks(in, b, &m->u.answer);
	return wire_close(in);
}

int dtss_message_decode(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_message **ret_message)
{
	struct dtss_message fixed, *message;
	struct wire_in in;
	struct block b;
	int error = len > DTSS_MESSAGE_BYTES_MAX || !wire_whole(data, len) ? DTSS_E_CORRUPT :
									     message_enter(&in, data, len, &fixed);

	if (error < 0)
		return error;
	block_init(&b);
	block_add(&b, 1, sizeof *message);
	message_measure(&b, &fixed);
	error = block_alloc(&b, mem);
	if (error < 0)
		return error;
	message = block_take(&b, 1, sizeof *message);
	*message = fixed;
	error = message_get_arrays(&in, &b, message);
	if (error < 0) {
		block_free(message, mem);
		return error;
	}
	*ret_message = message;
	return DTSS_OK;
}

void dtss_message_free(struct dtss_message *message, const struct dtss_mem *mem)
{
	block_free(message, mem);
}
