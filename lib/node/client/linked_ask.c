/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/affinity.h"
#include "codec/answer.h"
#include "codec/request.h"
#include "codec/wire.h"
#include "node/client/linked.h"

/* The requests of a node that is linked to another. */

#define LINKED_KEY_TIME 8     /* hexadecimal digits: of ticks of about a millisecond, enough for 52 days */
#define LINKED_DENIED_MS 2000 /* A shorter rejection may come from a member that has not seen a new token yet. */
#define LINKED_KEY_MAX (LINKED_KEY_TIME + LINK_CLIENT_MAX + 1 + 16)

/*
 * A key that nobody else has, by the client and a number. It begins with the time, so that the keys of all programs stand
 * together in a store, and a commit writes one page for them in place of one for each program.
 */
static void linked_key(struct node_linked *l, struct dtss_time now, char *ret_key)
{
	uint64_t rest = (uint64_t)now.wall_ns >> 20;
	size_t at;

	for (at = LINKED_KEY_TIME; at > 0; rest /= 16)
		ret_key[--at] = "0123456789abcdef"[rest % 16];
	memcpy(ret_key + LINKED_KEY_TIME, l->client, strlen(l->client));
	at = LINKED_KEY_TIME + strlen(l->client);
	ret_key[at++] = '.';
	for (rest = ++l->onces; rest > 0; rest /= 16)
		ret_key[at++] = "0123456789abcdef"[rest % 16];
	ret_key[at] = '\0';
}

/* Each is done once, however often it has to be asked: those that say nothing about it get a key. */
static void linked_once(struct node_linked *l, struct dtss_time now, struct dtss_request *request,
			struct dtss_once *once, char *key)
{
	if (request->once != NULL || !request_is(request->type, REQUEST_ONCE))
		return;
	linked_key(l, now, key);
	memset(once, 0, sizeof *once);
	once->size = sizeof *once;
	once->key = key;
	once->client = l->client;
	once->hash = request->type;
	request->once = once;
}

int node_linked_denied(const struct node_linked *l, struct dtss_time now, uint64_t for_ms)
{
	return l->state == LINKED_AWAY && l->error == DTSS_E_DENIED && now.mono_ns >= l->away_ns + for_ms * NS_PER_MS;
}

const char *node_linked_why(const struct node_linked *l)
{
	const char *why;

	if (l->elsewhere && l->error != DTSS_E_DENIED)
		return "the address leads to another cell; a worker, or a client whose submit got no response, keeps "
		       "dialling until it reaches its own cell";
	if (l->error == DTSS_E_VERSION && l->refusal[0] != '\0')
		return l->refusal;
	if (l->wire == NULL || l->state == LINKED_HERE || l->wire->ops->why == NULL)
		return "";
	why = l->wire->ops->why(l->wire);
	return why[0] == '\0' && l->error == DTSS_E_DENIED ?
		       "the scheduler requires a token; specify one, for example in DTSS_TOKEN" :
		       why;
}

/* The response says why the link is down. That message can be longer than the request's own buffer. */
static void linked_unreachable(struct dtss_node *n, struct node_request *r, int result)
{
	const char *why = keep_string(&r->keep, node_linked_why(n->linked));

	r->answer.problem.field = "";
	r->answer.problem.expected = why != NULL ? why : "";
	r->reason = result == DTSS_E_DENIED ? node_linked_reason(n->linked) : DTSS_REASON_NONE;
	node_answer(n, r, result, 0);
}

static int linked_has_implied_fields(const struct dtss_request *request)
{
	size_t count;
	const struct dtss_task_spec *specs = node_linked_tasks(request, &count);

	for (size_t i = 0; i < count; i++)
		if (spec_has_affinity(&specs[i]) || specs[i].checked_shell != 0 || specs[i].explicit_zeros != 0)
			return 1;
	return 0;
}

int node_linked_encode(struct node_request *r, const struct dtss_request *request, const struct request_origin *origin,
		       uint8_t *room, size_t cap)
{
	/* A request with a step is never adapted, because an older scheduler would execute it again in each run. */
	r->link.has_submitter = request_has_submitter(request) && request->submitter.step == NULL;
	r->link.has_implied_fields = linked_has_implied_fields(request);
	r->link.frame_len = request_encode_forwarded(request, origin, room, cap);
	if (r->link.frame_len > DTSS_LINK_FRAME_MAX)
		return DTSS_E_TOO_BIG;
	r->link.frame = keep_take(&r->keep, r->link.frame_len);
	if (r->link.frame == NULL)
		return DTSS_E_NOMEM;
	if (r->link.frame_len <= cap)
		memcpy(r->link.frame, room, r->link.frame_len);
	else
		(void)request_encode_forwarded(request, origin, r->link.frame, r->link.frame_len);
	return 0;
}

void node_linked_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	struct dtss_request asked = *request;
	char key[LINKED_KEY_MAX + 1];
	struct dtss_problem problem;
	struct dtss_once once;
	uint8_t *room;
	size_t cap = 0;
	int rc;

	/* its keys say who it is */
	rc = n->linked->client[0] == '\0' ? node_linked_join(n, now) : 0;
	if (n->linked->replaced)
		rc = n->error;
	if (rc < 0) {
		linked_unreachable(n, r, rc);
		return;
	}
	rc = request_check(&asked, &problem);
	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return;
	}
	r->link.token = asked.token = ++n->serial;
	r->link.queued_ns = now.mono_ns;
	n->linked->submitted |= asked.type == DTSS_REQUEST_SUBMIT;
	node_linked_note_request(n->linked, &asked);
	linked_once(n->linked, now, &asked, &once, key);
	room = link_stream_room(&n->linked->out, 1, &cap);
	rc = node_linked_encode(r, &asked, NULL, room, cap);
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	node_linked_watch(n, now); /* first: else it could miss what comes between */
	if (asked.type == DTSS_REQUEST_GET && n->wants_events == NODE_WANTS_COMPLETIONS && !n->linked->watching)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		node_linked_push(n, r);
}

void node_linked_push(struct dtss_node *n, struct node_request *r)
{
	node_queue_push(&n->asked, r);
	if (n->linked->unsent == NULL)
		n->linked->unsent = r;
}

/* As many as the other remembers are on their way at a time, so that each can be asked again. */
int node_linked_put(struct dtss_node *n)
{
	struct node_linked *l = n->linked;
	int count = 0;

	while (l->state == LINKED_HERE && l->unsent != NULL && (l->sent < DTSS_LINK_ASKED_MAX || l->peer) &&
	       link_stream_len(&l->out) < DTSS_LINK_UNREAD_MAX) {
		if (node_linked_adapt(n, l->unsent) < 0 ||
		    link_stream_add(&l->out, l->unsent->link.frame, l->unsent->link.frame_len) < 0)
			break;
		l->unsent->link.sent = l->unsent->link.sent ? 2 : 1;
		l->unsent = l->unsent->next;
		l->sent++;
		count++;
	}
	return count > 0;
}

static void linked_done(struct dtss_node *n, struct node_request *r)
{
	if (n->linked->unsent == r)
		n->linked->unsent = r->next;
	else if (n->linked->sent > 0)
		n->linked->sent--;
	node_queue_remove(r);
}

/* The next leader knows by the idempotency key whether the request was executed. */
static int linked_is_deposed(const struct node_linked *l, const struct dtss_answer *a)
{
	return (a->result == DTSS_E_NOT_LEADER || a->result == DTSS_E_UNKNOWN) && node_linked_can_fail_over(l) &&
	       (a->problem.field == NULL || strcmp(a->problem.field, DTSS_CELL_FIELD) != 0);
}

/* These errors can precede the lookup of the idempotency key, so they say nothing about an earlier copy of the request. */
static int linked_may_have_acted(const struct node_request *r)
{
	const struct dtss_answer *a = &r->answer;
	const int is_busy = a->result == DTSS_E_FULL && (a->problem.field == NULL || a->problem.field[0] == '\0');

	return (a->result == DTSS_E_NOT_LEADER || a->result == DTSS_E_NOSPC || a->result == DTSS_E_NOMEM ||
		a->result == DTSS_E_IO || is_busy) &&
	       (r->cell.part != NULL ? !r->cell.reads : request_is(a->type, REQUEST_ONCE));
}

/* What an answer points to stands in its bytes, which therefore stay with the request. */
int node_linked_answer(struct dtss_node *n, const uint8_t *frame, size_t len)
{
	uint64_t serial = len >= WIRE_HEADER + 8 ? wire_load64(frame + WIRE_HEADER) : 0, token;
	struct node_request *r = n->asked.head;
	const uint8_t *bytes;
	int rc;

	while (r != n->linked->unsent && r->link.token != serial)
		r = r->next;
	if (r == n->linked->unsent)
		return 0; /* nobody waits for it any more */
	bytes = keep_bytes(&r->keep, frame, len);
	rc = bytes == NULL ? DTSS_E_NOMEM : answer_decode(bytes, len, &n->mem, &r->link.response);
	if (rc == 0 && r->link.response->answer.type != r->answer.type)
		rc = DTSS_E_CORRUPT;
	if (rc == 0 && linked_is_deposed(n->linked, &r->link.response->answer))
		rc = DTSS_E_NOT_LEADER;
	if (rc < 0) { /* the link breaks, and it is asked again */
		answer_free(r->link.response, &n->mem);
		r->link.response = NULL;
		r->keep.failed = 0;
		return rc;
	}
	linked_done(n, r);
	token = r->answer.token;
	r->answer = r->link.response->answer;
	r->answer.token = token;
	r->reason = dtss_reason_code(r->link.response->reason)[0] != '\0' ? r->link.response->reason : DTSS_REASON_NONE;
	node_linked_explain_version(n->linked, r);
	if (r->link.sent > 1 && linked_may_have_acted(r))
		r->answer.result = DTSS_E_UNKNOWN;
	node_answer(n, r, r->answer.result, 0);
	return 0;
}

/* A worker's results wait for the full time, so that a mistake that is fixed soon loses no work. */
static void linked_deny(struct dtss_node *n)
{
	struct node_request *r, *next;

	for (r = n->asked.head; r != NULL; r = next) {
		next = r->next;
		if (request_serves_attempt(r->answer.type) || r->waited == NODE_WATCHED)
			continue;
		linked_done(n, r);
		linked_unreachable(n, r,
				   r->link.sent && request_is(r->answer.type, REQUEST_ONCE) ? DTSS_E_UNKNOWN :
											      DTSS_E_DENIED);
	}
}

void node_linked_withdraw(struct dtss_node *n, uint64_t token)
{
	int in_flight = 1;

	for (struct node_request *r = n->asked.head; r != NULL; r = r->next) {
		in_flight &= r != n->linked->unsent;
		if (r->answer.token != token || r->answer.type != DTSS_REQUEST_SUBMIT)
			continue;
		if (in_flight || r == n->linked->unsent)
			linked_done(n, r);
		else
			node_queue_remove(r);
		linked_unreachable(n, r, r->link.sent ? DTSS_E_UNKNOWN : DTSS_E_NOT_LEADER);
		return;
	}
}

/* Nobody was there for long: whoever waits gets to know it. What was sent may have been done. */
void node_linked_give_up(struct dtss_node *n, struct dtss_time now)
{
	struct node_request *r;
	int sent;

	if (n->linked->peer)
		return;
	while (n->linked->replaced && (r = n->asked.head) != NULL) {
		linked_done(n, r);
		sent = r->link.sent && n->error == DTSS_E_IO && request_is(r->answer.type, REQUEST_ONCE);
		node_answer(n, r, sent ? DTSS_E_UNKNOWN : n->error, 0);
	}
	if (node_linked_denied(n->linked, now, LINKED_DENIED_MS))
		linked_deny(n);
	while (n->linked->state != LINKED_HERE && (r = n->asked.head) != NULL &&
	       now.mono_ns - r->link.queued_ns >= DTSS_LINK_PATIENCE_MS * NS_PER_MS) {
		sent = r->link.sent;
		linked_done(n, r);
		if (n->linked->error == DTSS_E_DENIED && !sent)
			linked_unreachable(n, r, DTSS_E_DENIED);
		else
			linked_unreachable(n, r, sent ? DTSS_E_UNKNOWN : DTSS_E_NOT_LEADER);
	}
}
