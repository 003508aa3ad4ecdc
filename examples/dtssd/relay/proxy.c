/* SPDX-License-Identifier: MIT */
#include "dtssd/relay/proxy.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/http/relay.h"
#include "dtssd/http/cell_members.h"
#include "dtssd/relay/tunnel.h"

static void proxy_step(struct exchange *x);

static void proxy_free(void *state)
{
	tunnel_close(state);
	free(state);
}

static ssize_t proxy_read(void *cls, uint64_t pos, char *buf, size_t max)
{
	struct exchange *x = cls;
	struct tunnel *t = x->state;
	const size_t len = t->body.len - t->taken < max ? t->body.len - t->taken : max;

	(void)pos;
	if (len > 0) {
		memcpy(buf, t->body.bytes + t->taken, len);
		t->taken += len;
		return (ssize_t)len;
	}
	tunnel_pump(t, 1);
	if (t->state != FRAME_MORE)
		return t->state == FRAME_END ? MHD_CONTENT_READER_END_OF_STREAM : MHD_CONTENT_READER_END_WITH_ERROR;
	exchange_suspend(x);
	return 0;
}

/* The other cell's headers replace those of the same name. */
static void copy_headers(struct exchange *x, const struct tunnel *t)
{
	for (struct frame f = { t->headers.bytes, t->headers.len, 0 }; f.left > 0;) {
		const char *name = frame_get(&f), *value = frame_get(&f);
		const char *own = MHD_get_response_header(x->response, name);

		if (own)
			MHD_del_response_header(x->response, name, own);
		MHD_add_response_header(x->response, name, value);
	}
}

static void proxy_reply(struct exchange *x, const struct tunnel *t)
{
	if (t->is_stream) {
		if (reply_stream(x, FOLLOW_CHUNK_MAX, proxy_read, x) != 0)
			abort(); /* as in reply_text() */
	} else if (t->state == FRAME_CUT) {
		reply_problem(x, &t->problem);
		return;
	} else if (t->problem.code) {
		reply_status(x, t->status, &t->problem);
	} else {
		reply_bytes(x, t->status, t->body.bytes, t->body.len);
	}
	if (x->status == t->status)
		copy_headers(x, t);
}

static void proxy_due(struct exchange *x)
{
	struct tunnel *t = x->state;

	if (x->server->stopping || x->server->standby || exchange_left(x))
		tunnel_abandon(t);
	proxy_step(x);
}

static void proxy_step(struct exchange *x)
{
	struct tunnel *t = x->state;

	tunnel_pump(t, !t->is_stream || t->taken == t->body.len);
	if (!x->status && (t->is_stream || t->state != FRAME_MORE))
		proxy_reply(x, t);
	else if (t->taken < t->body.len || t->state != FRAME_MORE)
		exchange_resume(x);
	if (t->state == FRAME_MORE)
		exchange_wait(x, RELAY_POLL_MS, proxy_due);
}

static void proxy_answered(struct exchange *x, const struct dtss_answer *answer)
{
	tunnel_answered(x->state, answer);
	if (x->connection)
		proxy_step(x);
}

void proxy_cell(struct exchange *x, uint32_t cell)
{
	struct tunnel *t = calloc(1, sizeof *t);

	if (!t) {
		reply_text(x, MHD_HTTP_SERVICE_UNAVAILABLE, "application/json", NULL, 0);
		return;
	}
	*t = (struct tunnel){ .ask.exchange = x, .cell = cell };
	x->state = t;
	x->release = proxy_free;
	x->answered = proxy_answered;
	tunnel_open(t, NULL, exchange_header(x, LAST_ID_HEADER));
	proxy_step(x);
}

int proxy_task(struct exchange *x, dtss_task_id task)
{
	if (!members_is_remote(x->server, task.v) || (x->relay && x->relay->from_cell) ||
	    ((x->cell_flags & DTSS_CELLS_ONE) && x->cell != DTSS_TASK_CELL(task.v)))
		return 0;
	proxy_cell(x, DTSS_TASK_CELL(task.v));
	return 1;
}
