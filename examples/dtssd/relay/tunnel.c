/* SPDX-License-Identifier: MIT */
#include "dtssd/relay/tunnel.h"

#include <stdio.h>
#include <string.h>
#include "dtssd/http/relay.h"
#include "dtssd/http/cell_members.h"

static struct dtss_request request_of(uint32_t cell, const struct text *frame)
{
	return (struct dtss_request){ .size = sizeof(struct dtss_request),
				      .type = DTSS_REQUEST_RELAY,
				      .u.relay = { .data = frame->bytes, .len = frame->len },
				      .cell_flags = DTSS_CELLS_ONE,
				      .cell = cell };
}

/* The response has the token 0, which server_answers() discards. A timer in the other cell makes up for a lost request. */
static void send_unanswered(struct server *s, uint32_t cell, const char *operation, uint64_t number)
{
	struct dtss_request request;
	struct text frame = { 0 };

	frame_put(&frame, operation);
	frame_put_number(&frame, number);
	request = request_of(cell, &frame);
	if (!frame.failed)
		(void)dtss_node_request(s->node, s->now, &request);
	text_fini(&frame);
}

int tunnel_notify(struct server *s, const char *operation, uint64_t task)
{
	if (!members_is_remote(s, task))
		return 0;
	send_unanswered(s, DTSS_TASK_CELL(task), operation, task);
	return 1;
}

static void tunnel_fail(struct tunnel *t, const struct dtss_answer *answer)
{
	t->state = FRAME_CUT;
	if (answer->result == DTSS_E_FULL) {
		problem_set(&t->problem, DTSS_E_FULL,
			    "cell %u has too many requests in progress (at most %d streams and waits); try again later",
			    t->cell, RELAY_SESSIONS_MAX);
	} else if (answer->result == DTSS_E_INVALID && !t->session &&
		   !answer->problem.field) { /* It lacks the route. */
		problem_set(&t->problem, DTSS_E_UNSUPPORTED,
			    "cell %u runs an older release that does not support this request; upgrade that cell",
			    t->cell);
		t->problem.reason = DTSS_REASON_CELL_OUTDATED;
	} else {
		problem_of_answer(&t->problem, t->ask.exchange->server, answer, -1);
	}
}

static void tunnel_send(struct tunnel *t, struct text *frame)
{
	struct exchange *x = t->ask.exchange;
	struct dtss_request request = request_of(t->cell, frame);
	const int rc = frame->failed ? DTSS_E_NOMEM : exchange_put(x, &t->ask, &request);

	text_fini(frame);
	t->asked_ns = x->server->now.mono_ns;
	t->is_asking = rc == 0;
	if (rc != 0)
		tunnel_fail(t, &(struct dtss_answer){ .type = request.type, .result = rc });
}

void tunnel_open(struct tunnel *t, const char *after, const char *last_id)
{
	const struct exchange *x = t->ask.exchange;
	const struct json_shape *query = x->route->query;
	struct text frame = { 0 };

	frame_put(&frame, "open");
	frame_put(&frame, x->route->path);
	frame_put(&frame, x->segment);
	frame_put_number(&frame, x->relay != NULL);
	frame_put(&frame, exchange_header(x, MHD_HTTP_HEADER_ACCEPT));
	frame_put(&frame, last_id);
	for (size_t i = 0; query && i < query->count; i++) {
		const char *name = query->fields[i].name;
		const char *value = after && strcmp(name, "after") == 0 ? after : exchange_parameter(x, name);

		if (value) {
			frame_put(&frame, name);
			frame_put(&frame, value);
		}
	}
	t->is_open = 1;
	tunnel_send(t, &frame);
}

static void read_head(struct tunnel *t, struct frame *f)
{
	struct problem *p = &t->problem;

	t->is_stream = frame_get_number(f) != 0;
	p->code = -(int)frame_get_number(f);
	(void)snprintf(p->field, sizeof p->field, "%s", frame_get(f));
	(void)snprintf(p->expected, sizeof p->expected, "%s", frame_get(f));
	(void)snprintf(p->sentence, sizeof p->sentence, "%s", frame_get(f));
	t->headers.len = 0;
	for (const char *name; (name = frame_get(f))[0];) {
		if (strcmp(name, FRAME_REASON) == 0) {
			p->reason = dtss_reason_parse(frame_get(f));
		} else {
			frame_put(&t->headers, name);
			frame_put(&t->headers, frame_get(f));
		}
	}
}

static void take_body(struct tunnel *t, const struct frame *f)
{
	if (t->taken > 0) {
		t->body.len -= t->taken;
		memmove(t->body.bytes, t->body.bytes + t->taken, t->body.len);
		t->taken = 0;
	}
	if (f->left > 0)
		text_add(&t->body, f->at, f->left);
	t->received += f->left;
}

void tunnel_answered(struct tunnel *t, const struct dtss_answer *answer)
{
	struct frame f = { answer->u.log.data, answer->u.log.len, 0 };
	unsigned status;

	t->is_asking = 0;
	if (t->state == FRAME_CUT) /* It was abandoned. */
		return;
	if (answer->result != 0) {
		tunnel_fail(t, answer);
		return;
	}
	t->session = frame_get_number(&f);
	t->state = (enum frame_state)frame_get_number(&f);
	status = (unsigned)frame_get_number(&f);
	if (status)
		read_head(t, &f);
	t->status = status ? status : t->status;
	take_body(t, &f);
	if (t->body.failed)
		t->body.len = 0;
	if (f.failed || t->body.failed || t->headers.failed || t->state > FRAME_END) {
		t->state = FRAME_CUT;
		problem_set(&t->problem, DTSS_E_AGAIN, "cell %u did not finish its response; repeat the request",
			    t->cell);
	}
}

void tunnel_pump(struct tunnel *t, int wants_more)
{
	const uint64_t pause_ms = wants_more ? 0 : RELAY_HOLD_MS;
	struct text frame = { 0 };

	if (!t->is_open || t->is_asking || t->state != FRAME_MORE ||
	    t->ask.exchange->server->now.mono_ns < t->asked_ns + pause_ms * NS_PER_MS)
		return;
	frame_put(&frame, wants_more ? "read" : "keep");
	frame_put_number(&frame, t->session);
	frame_put_number(&frame, t->received);
	tunnel_send(t, &frame);
}

void tunnel_abandon(struct tunnel *t)
{
	if (t->state != FRAME_MORE)
		return;
	if (t->session)
		send_unanswered(t->ask.exchange->server, t->cell, "close", t->session);
	t->state = FRAME_CUT;
	problem_set(&t->problem, DTSS_E_CLOSED, "the scheduler is shutting down; repeat the request");
}

void tunnel_close(struct tunnel *t)
{
	tunnel_abandon(t);
	text_fini(&t->headers);
	text_fini(&t->body);
	*t = (struct tunnel){ .ask = t->ask, .cell = t->cell };
}
