/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/long_poll.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/away.h"
#include "common/json/json.h"
#include "dtss-agent/base/limits.h"

/* With the accepted poll and the link, that is 11 connections: a prime, so a round robin does not return to one cell. */
#define JOINS_MAX 9

struct long_poll {
	struct dtss_transport base;
	struct post_client *client;
	struct post polls[POLLS_MAX];
	uint64_t order[POLLS_MAX]; /* of their sending */
	uint64_t refused_ns;       /* when the last heartbeat that was refused was begun; 0: none, or it was told */
	uint64_t asked_ns;         /* when what brought the answer was sent */
	int direct;                /* that came from the scheduler itself */
	int moved;                 /* no answer has come from the current address */
	uint64_t due_ns;           /* when a response is overdue; 0: none is awaited */
	uint64_t silence_ms;
	uint64_t sent;
	uint64_t wait_ms;
	uint64_t again_ns; /* the newest failed: then it is sent once more; 0: not now */
	uint64_t quiet_ns; /* nothing is sent before: the server asked for that */
	uint64_t backoff_ms;
	int joins_left; /* how often a cell that has workers may still refuse this new agent */
	char *path;
	enum agent_link link;
	long status;
	char why[PROBLEM_SENTENCE_MAX];
	/* the answer that is being handed out */
	struct json_reader reader;
	json_t *value;
	struct dtss_message *messages;
	size_t count;
	size_t next;
};

static void long_poll_drop_answer(struct long_poll *t)
{
	json_reader_fini(&t->reader);
	json_decref(t->value);
	t->reader = (struct json_reader){ 0 };
	t->value = NULL;
	t->count = t->next = 0;
}

/* One that is free, else the oldest: what it would have brought comes again with a later heartbeat's answer. */
static struct post *long_poll_slot(struct long_poll *t)
{
	size_t oldest = 0;

	for (size_t i = 0; i < POLLS_MAX; i++) {
		if (t->polls[i].state == POST_IDLE) {
			oldest = i;
			break;
		}
		if (t->order[i] < t->order[oldest])
			oldest = i;
	}
	post_cancel(t->client, &t->polls[oldest]);
	t->order[oldest] = ++t->sent;
	return &t->polls[oldest];
}

static void long_poll_expect(struct long_poll *t, uint64_t wait_ms)
{
	t->due_ns = dtss_now().mono_ns + (wait_ms + t->silence_ms) * NS_PER_MS;
}

/* body is taken over. */
static int long_poll_post(struct long_poll *t, struct post *post, char *body)
{
	const int is_overdue = t->due_ns != 0 && dtss_now().mono_ns >= t->due_ns;
	/* The first poll only asks whether the agent is welcome. After a silence, the leases need a response soon. */
	const uint64_t wait_ms = t->link == AGENT_LINK_UP && !is_overdue ? t->wait_ms : 0;
	static char joining[] = JOINING_HEADER ": 1";
	char path[PATH_LEN_MAX];

	if (is_overdue)
		post_client_silent(t->client, t->due_ns - t->silence_ms * NS_PER_MS);
	post->key.data = t->joins_left > 0 ? joining : NULL;
	for (size_t i = 0; i < POST_POLL_HEADERS; i++)
		post->more[i].data = t->client->poll_headers[i];
	snprintf(path, sizeof path, "%s?wait_ms=%llu", t->path, (unsigned long long)wait_ms);
	t->again_ns = 0;
	if (t->due_ns == 0)
		long_poll_expect(t, wait_ms);
	return post_begin(t->client, post, path, POST_JSON, body, strlen(body), (long)wait_ms + POST_TIMEOUT_MS);
}

/* It is sent when the server wants to hear from us again. body is taken over. */
static void long_poll_keep(struct long_poll *t, struct post *post, char *body)
{
	free(post->body);
	post->body = body;
	t->again_ns = t->quiet_ns;
}

static int long_poll_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *message)
{
	struct long_poll *t = (struct long_poll *)transport;
	struct text text = { 0 };

	(void)peer;
	if (message->type != DTSS_MESSAGE_HEARTBEAT)
		return DTSS_E_INVALID;
	json_write(&text, &json_heartbeat, message);
	text_add(&text, "", 1);
	if (text.failed)
		return DTSS_E_NOMEM;
	if (dtss_now().mono_ns < t->quiet_ns) {
		long_poll_keep(t, long_poll_slot(t), text.bytes);
		return 0;
	}
	return long_poll_post(t, long_poll_slot(t), text.bytes) < 0 ? DTSS_E_NOMEM : 0;
}

/*
 * The next heartbeat may be seconds away, and a scheduler that was started again is there at once. So the newest one is
 * repeated, as a network might do; at half the pause or later, lest a fleet comes all together.
 */
static void long_poll_retry(struct long_poll *t, const struct post *post)
{
	uint64_t now_ns = dtss_now().mono_ns, half_ns;

	t->quiet_ns = post->retry_after_ms ? now_ns + post->retry_after_ms * NS_PER_MS : 0;
	if (t->order[post - t->polls] != t->sent || t->link != AGENT_LINK_DOWN)
		return;
	t->backoff_ms = t->backoff_ms == 0 ? RETRY_MS_MIN : t->backoff_ms * 2;
	if (t->backoff_ms > RETRY_MS_MAX)
		t->backoff_ms = RETRY_MS_MAX;
	half_ns = t->backoff_ms * NS_PER_MS / 2;
	t->again_ns = (t->quiet_ns ? t->quiet_ns : now_ns) + half_ns + now_ns % half_ns;
}

uint64_t long_poll_step(struct dtss_transport *transport, uint64_t now_ns)
{
	struct long_poll *t = (struct long_poll *)transport;

	for (size_t i = 0; i < POLLS_MAX && t->again_ns != 0 && now_ns >= t->again_ns; i++) {
		struct post *post = &t->polls[i];
		char *body = post->body;

		if (t->order[i] != t->sent || post->state != POST_IDLE)
			continue;
		post->body = NULL;
		if (long_poll_post(t, post, body) < 0)
			break; /* for want of memory: the next heartbeat is another one */
	}
	return t->again_ns != 0 && t->again_ns > now_ns ? t->again_ns : DTSS_NEVER;
}

/* {"error":"sentence",…}, or whatever else stands between us and a scheduler. */
static void long_poll_failed(struct long_poll *t, long status)
{
	const char *sentence = json_string_value(json_object_get(t->value, "error"));

	t->status = status;
	t->due_ns = 0;
	t->link = status >= 500 || away_of(status) != AWAY_NOT ? AGENT_LINK_DOWN : AGENT_LINK_REFUSED;
	if (sentence)
		snprintf(t->why, sizeof t->why, "%s", sentence);
	else
		snprintf(t->why, sizeof t->why, "the server returned HTTP %ld", status);
}

/* The refusal of an older incarnation carries the answer that says so: that is for the engine. 1: it is one. */
static int long_poll_stale(const struct long_poll *t)
{
	return json_is_object(json_object_get(t->value, "answer"));
}

/* Behind a load balancer, the next connection may reach a cell without workers. Returns 1 if the agent is to try that. */
static int long_poll_deflected(struct long_poll *t, const struct post *post)
{
	const char *field = json_string_value(json_object_get(t->value, "field"));

	if (!field || strcmp(field, JOINING_HEADER) != 0)
		return 0;
	t->joins_left = post_direct(post) ? 0 : t->joins_left - 1;
	t->again_ns = dtss_now().mono_ns;
	return 1;
}

/* Takes what a request brought. 1: there are messages. */
static int long_poll_take(struct long_poll *t, struct post *post)
{
	post->state = POST_IDLE;
	if (post->status == 0 && post->begun_ns < t->asked_ns)
		return 0; /* A later poll has got a response, so only this connection was dead. */
	if (post->status == 0) {
		t->link = AGENT_LINK_DOWN;
		t->status = post->tls_cause ? AGENT_STATUS_TLS : 0;
		snprintf(t->why, sizeof t->why, "%s", post->error);
		if (post->refused && !t->moved)
			t->refused_ns = post->begun_ns;
		long_poll_retry(t, post);
		return 0;
	}
	t->value = json_read_text(&t->reader, post->response ? post->response : "", post->len);
	if (post->status == 503 && long_poll_deflected(t, post))
		return 0;
	if (post->status != 200 && !(post->status == 409 && long_poll_stale(t))) {
		long_poll_failed(t, post->status);
		long_poll_retry(t, post);
		return 0;
	}
	if (!t->value || json_read_poll(&t->reader, t->value, &t->messages, &t->count) != 0) {
		t->status = post->status;
		t->link = AGENT_LINK_DOWN;
		snprintf(t->why, sizeof t->why, "the response is not from a dtssd scheduler: %.400s",
			 t->reader.problem.sentence);
		long_poll_drop_answer(t);
		return 0;
	}
	t->link = AGENT_LINK_UP;
	t->asked_ns = post->begun_ns;
	t->direct = post_direct(post);
	t->backoff_ms = t->due_ns = 0;
	t->moved = t->joins_left = 0;
	for (size_t i = 0; i < POLLS_MAX; i++)
		if (t->polls[i].state == POST_BUSY)
			long_poll_expect(t, t->wait_ms);
	return t->count > 0;
}

/* 1: there is one, with messages. */
static int long_poll_next_answer(struct long_poll *t)
{
	long_poll_drop_answer(t);
	(void)post_step(t->client); /* the answers are looked for below */
	for (size_t i = 0; i < POLLS_MAX && t->count == 0; i++)
		if (t->polls[i].state == POST_DONE && !long_poll_take(t, &t->polls[i]))
			long_poll_drop_answer(t);
	return t->count > 0;
}

/*
 * X6: an assignment tells what was left of its lease when the answer was sent, and that may have been under way for long.
 * It was not sent before it was asked for, so we count from then. 0: nothing is left, and somebody else may have the task.
 */
static int long_poll_date(const struct long_poll *t, struct dtss_message_assign *assign)
{
	uint64_t gone_ms = (dtss_now().mono_ns - t->asked_ns) / NS_PER_MS;

	if (assign->lease_ms <= gone_ms)
		return 0;
	assign->lease_ms -= gone_ms;
	return 1;
}

static int long_poll_next(struct dtss_transport *transport, const struct dtss_message **ret_message,
			  const char **ret_peer)
{
	struct long_poll *t = (struct long_poll *)transport;
	struct dtss_message *message;

	do {
		if (t->next == t->count && !long_poll_next_answer(t))
			return 0;
		message = &t->messages[t->next++];
	} while (message->type == DTSS_MESSAGE_ASSIGN && !long_poll_date(t, &message->u.assign));
	*ret_message = message;
	*ret_peer = NULL;
	if (message->type == DTSS_MESSAGE_ANSWER && !t->direct)
		message->u.answer.orphan_ms = 0; /* a proxy that refuses says nothing about who leads behind it */
	if (message->type == DTSS_MESSAGE_ANSWER && message->u.answer.heartbeat_ms > 0 &&
	    message->u.answer.heartbeat_ms < POLL_WAIT_MS_MAX)
		t->wait_ms = message->u.answer.heartbeat_ms;
	if (message->type == DTSS_MESSAGE_ANSWER && message->u.answer.lease_ms > 0)
		t->silence_ms = agent_silence_ms(message->u.answer.lease_ms);
	return 1;
}

static int long_poll_fd(struct dtss_transport *transport)
{
	(void)transport;
	return -1; /* curl's descriptors come and go: the daemon waits in curl_multi_poll() */
}

static void long_poll_close(struct dtss_transport *transport)
{
	struct long_poll *t = (struct long_poll *)transport;

	long_poll_drop_answer(t);
	for (size_t i = 0; i < POLLS_MAX; i++)
		post_fini(t->client, &t->polls[i]);
	free(t->path);
	free(t);
}

static const struct dtss_transport_ops long_poll_ops = {
	.size = sizeof(struct dtss_transport_ops),
	.name = "http",
	.send = long_poll_send,
	.poll = long_poll_next,
	.fd = long_poll_fd,
	.close = long_poll_close,
};

int long_poll_open(struct dtss_transport **ret_transport, struct post_client *client, const char *name)
{
	struct long_poll *t = calloc(1, sizeof *t);
	char *escaped = curl_easy_escape(NULL, name, 0);

	if (!t || !escaped || asprintf(&t->path, "/api/v2/workers/%s/poll", escaped) < 0) {
		curl_free(escaped);
		free(t);
		return DTSS_E_NOMEM;
	}
	curl_free(escaped);
	t->base.ops = &long_poll_ops;
	t->client = client;
	t->joins_left = JOINS_MAX;
	t->wait_ms = POLL_WAIT_MS_MAX;
	t->silence_ms = LINK_SILENCE_MS_MAX;
	*ret_transport = &t->base;
	return 0;
}

void long_poll_reset(struct dtss_transport *transport)
{
	struct long_poll *t = (struct long_poll *)transport;

	for (size_t i = 0; i < POLLS_MAX; i++)
		post_cancel(t->client, &t->polls[i]);
	t->link = AGENT_LINK_UNKNOWN;
	t->again_ns = t->quiet_ns = t->backoff_ms = t->due_ns = 0;
}

void long_poll_move(struct dtss_transport *transport)
{
	long_poll_reset(transport);
	((struct long_poll *)transport)->moved = 1;
}

uint64_t long_poll_lost_ns(const struct dtss_transport *transport)
{
	const struct long_poll *t = (const struct long_poll *)transport;

	if (t->link == AGENT_LINK_DOWN || (t->link == AGENT_LINK_REFUSED && t->status == 401))
		return 0; /* A member with another token rejects the agent even after it has stopped leading. */
	return t->due_ns ? t->due_ns : DTSS_NEVER;
}

uint64_t long_poll_refused(struct dtss_transport *transport)
{
	struct long_poll *t = (struct long_poll *)transport;
	uint64_t refused_ns = t->refused_ns;

	t->refused_ns = 0;
	return refused_ns;
}

enum agent_link long_poll_link(const struct dtss_transport *transport, long *ret_status, const char **ret_why)
{
	const struct long_poll *t = (const struct long_poll *)transport;

	*ret_status = t->status;
	*ret_why = t->why;
	return t->link;
}
