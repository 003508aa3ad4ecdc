/* SPDX-License-Identifier: MIT */
#include "dtssd/api/pass.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/http/server.h"
#include "dtssd/agents/recent.h"
#include "dtssd/http/cell_members.h"

#define NOBODY_FOLLOWS "no client is following this output"

static int follows(const struct follower *f, const struct pass *pass)
{
	return f->task == pass->task && f->attempt == pass->attempt && f->stream == pass->stream;
}

static void pass_free(void *state)
{
	struct pass *pass = state, **at = &pass->exchange->server->passes;

	while (*at && *at != pass)
		at = &(*at)->next;
	if (*at)
		*at = pass->next;
	free(pass);
}

static void pass_refuse(struct exchange *x, unsigned status, const char *why)
{
	struct problem p = { 0 };

	problem_set(&p, DTSS_E_NOT_FOUND, "%s", why);
	reply_status(x, status, &p);
}

static void pass_reply(struct exchange *x, uint64_t offset)
{
	const struct dtss_answer answer = { .u.log.offset = offset };

	reply_object(x, MHD_HTTP_OK, &api_log_length, &answer);
}

/* Those who have not taken all of it; *ret_count: of so many. */
static size_t pass_behind(const struct server *s, const struct pass *pass, size_t *ret_count)
{
	size_t behind = 0;

	*ret_count = 0;
	for (const struct follower *f = s->followers; f; f = f->next) {
		if (!follows(f, pass))
			continue;
		++*ret_count;
		behind += f->offset < pass->offset + pass->exchange->body_len;
	}
	return behind;
}

static struct expected_task *expected_find(struct server *s, uint64_t task)
{
	for (size_t i = 0; i < FOLLOW_EXPECT_MAX; i++)
		if (s->expected.all[i].task == task)
			return &s->expected.all[i];
	return NULL;
}

void follower_expect(struct server *s, uint64_t task)
{
	if (expected_find(s, task))
		return;
	s->expected.all[s->expected.next] =
		(struct expected_task){ .task = task, .streams = 1U << DTSS_LOG_STDOUT | 1U << DTSS_LOG_STDERR };
	s->expected.next = (s->expected.next + 1) % FOLLOW_EXPECT_MAX;
}

static int pass_expects_follower(struct server *s, const struct pass *pass)
{
	struct expected_task *e = pass->attempt == 1 ? expected_find(s, pass->task) : NULL;

	if (!e || !(e->streams & 1U << pass->stream))
		return 0;
	if (e->until_ns == 0)
		e->until_ns = s->now.mono_ns + FOLLOW_EXPECT_MS * NS_PER_MS;
	return s->now.mono_ns < e->until_ns && !s->stopping;
}

/* Answers the agent when there is nothing to wait for any more. */
static void pass_look(struct server *s, struct pass *pass)
{
	struct exchange *x = pass->exchange;
	size_t count, behind = pass_behind(s, pass, &count);

	if (x->status || (count == 0 && pass_expects_follower(s, pass)))
		return;
	if (count > 0 && behind == 0)
		recent_put(s, &(struct recent_chunk){ pass->task, pass->attempt, pass->stream, pass->offset, x->body,
						      x->body_len });
	if (count == 0)
		pass_refuse(x, MHD_HTTP_GONE, "no client is following this output any longer");
	else if (behind == 0)
		pass_reply(x, pass->offset + x->body_len);
	else if (s->now.mono_ns >= pass->until_ns || s->stopping)
		pass_reply(x, pass->offset); /* it brings the same again: whoever has it takes nothing twice */
	else
		return;
}

static void pass_due(struct exchange *x)
{
	struct pass *pass = x->state;
	size_t count;

	(void)pass_behind(x->server, pass, &count);
	if (pass->is_early && count == 0 && !pass_expects_follower(x->server, pass)) {
		pass_refuse(x, MHD_HTTP_NOT_FOUND, NOBODY_FOLLOWS);
		return;
	}
	pass_look(x->server, pass);
	if (!x->status)
		exchange_wait(x, FOLLOW_WAIT_MS, pass_due);
}

void pass_bring(struct exchange *x, uint64_t task, uint32_t attempt, uint32_t stream, uint64_t offset)
{
	struct pass *pass = exchange_state(x, sizeof *pass, pass_free);
	struct server *s = x->server;
	size_t count;

	if (!pass)
		return;
	*pass = (struct pass){ s->passes, x, task, attempt, stream, offset, 0, 0 };
	s->passes = pass;
	(void)pass_behind(s, pass, &count);
	pass->is_early = count == 0 && !pass_expects_follower(s, pass);
	/* A submitter's announcement may still be on its way from another cell, so the output then waits for a moment. */
	if (pass->is_early && (attempt != 1 || !members_are_many(s))) {
		pass_refuse(x, MHD_HTTP_NOT_FOUND, NOBODY_FOLLOWS);
		return;
	}
	pass->until_ns = s->now.mono_ns + INPUT_WAIT_MS * NS_PER_MS;
	exchange_wait(x, FOLLOW_WAIT_MS, pass_due);
	server_touch(s, task);
}

void recent_bring(struct exchange *x, uint64_t task, uint32_t attempt, uint32_t stream, uint64_t offset)
{
	if (attempt == 0) {
		pass_refuse(x, MHD_HTTP_NOT_FOUND, "the attempt is not running");
		return;
	}
	recent_put(x->server, &(struct recent_chunk){ task, attempt, stream, offset, x->body, x->body_len });
	pass_reply(x, offset + x->body_len);
	server_touch(x->server, task);
}

int follower_missed(const struct server *s, const struct follower *f)
{
	const struct recent *r = recent_find(s, f->task, f->attempt, f->stream);

	if (r && f->offset < r->offset + r->len)
		return f->offset < r->offset;
	for (const struct pass *pass = s->passes; pass; pass = pass->next)
		if (follows(f, pass) && !pass->exchange->status && f->offset < pass->offset)
			return 1;
	return 0;
}

static size_t follower_take_recent(const struct server *s, struct follower *f, char *buf, size_t cap)
{
	const struct recent *r = recent_find(s, f->task, f->attempt, f->stream);
	size_t at, n;

	if (!r || f->offset < r->offset || f->offset >= r->offset + r->len)
		return 0;
	at = (size_t)(f->offset - r->offset);
	n = r->len - at < cap ? r->len - at : cap;
	memcpy(buf, r->bytes + at, n);
	f->offset += n;
	return n;
}

uint64_t follower_skip(const struct server *s, struct follower *f)
{
	const struct recent *r = recent_find(s, f->task, f->attempt, f->stream);
	uint64_t skipped = r && f->offset < r->offset ? r->offset - f->offset : 0;

	f->offset += skipped;
	return skipped;
}

void follower_add(struct server *s, struct follower *f)
{
	struct expected_task *e = expected_find(s, f->task);

	if (e)
		e->streams &= ~(1U << f->stream);
	f->next = s->followers;
	s->followers = f;
}

static void passes_look(struct server *s, const struct follower *f)
{
	for (struct pass *pass = s->passes, *next; pass; pass = next) {
		next = pass->next;
		if (follows(f, pass))
			pass_look(s, pass);
	}
}

void follower_remove(struct server *s, struct follower *f)
{
	struct follower **at = &s->followers;

	while (*at && *at != f)
		at = &(*at)->next;
	if (!*at)
		return;
	*at = f->next;
	passes_look(s, f);
}

size_t follower_take(struct server *s, struct follower *f, char *buf, size_t cap)
{
	for (const struct pass *pass = s->passes; pass; pass = pass->next) {
		const struct exchange *x = pass->exchange;
		uint64_t end = pass->offset + x->body_len;
		size_t n;

		if (!follows(f, pass) || x->status || f->offset < pass->offset || f->offset >= end)
			continue;
		n = end - f->offset < cap ? (size_t)(end - f->offset) : cap;
		memcpy(buf, x->body + (f->offset - pass->offset), n);
		f->offset += n;
		passes_look(s, f);
		return n;
	}
	return follower_take_recent(s, f, buf, cap);
}
