/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "node/ops/ops.h"

/* The hash tells a repetition from another signal that was given the same key. */
static struct dtss_once node_signal_once(const char *name, const char *payload, const char *key)
{
	struct dtss_once once;

	memset(&once, 0, sizeof once);
	once.size = sizeof once;
	once.key = key;
	once.hash = hash_bytes(DTSS_SCHEDULE_SIGNAL, 0, name, strlen(name));
	if (payload != NULL)
		once.hash = hash_bytes(once.hash, 0, payload, strlen(payload));
	return once;
}

static int node_signal_ask(struct dtss_node *n, struct dtss_time now, const struct dtss_request *request)
{
	struct node_request *r;
	int result;

	if (n->request_count >= DTSS_NODE_REQUESTS_MAX)
		return DTSS_E_FULL;
	now = node_await_role(n, now);
	r = node_await_new(n, request->type);
	if (r == NULL)
		return DTSS_E_NOMEM;
	r->once = node_once_keep(&r->keep, request->once);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		node_request_begin(n, now, r, request);
	if (!node_await(n, now, r))
		return DTSS_E_UNKNOWN;
	result = r->answer.result;
	node_request_free(n, r);
	return result;
}

int dtss_node_signal(struct dtss_node *node, struct dtss_time now, const char *name, const char *payload,
		     const char *key)
{
	struct dtss_schedule_request signal;
	struct dtss_request request;
	struct dtss_once once;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (name == NULL)
		return DTSS_E_INVALID;
	node_enter(node);
	node_events_drop(node);
	once = node_signal_once(name, payload, key);
	memset(&signal, 0, sizeof signal);
	signal.size = sizeof signal;
	signal.what = DTSS_SCHEDULE_SIGNAL;
	signal.name = name;
	signal.payload = payload;
	memset(&request, 0, sizeof request);
	request.size = sizeof request;
	request.type = DTSS_REQUEST_SCHEDULE;
	request.once = key != NULL ? &once : NULL;
	request.u.schedule = &signal;
	return node_signal_ask(node, now, &request);
}
