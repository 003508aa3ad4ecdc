/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "node/ops/ops.h"

/* The hash tells a repetition from another signal that was given the same key. */
static struct dtss_once node_signal_once(const char *name, const char *payload, const char *key)
{
	struct dtss_once once = { .size = sizeof once };

	once.key = key;
	once.hash = hash_bytes(DTSS_SCHEDULE_SIGNAL, 0, name, strlen(name));
	if (payload != NULL)
		once.hash = hash_bytes(once.hash, 0, payload, strlen(payload));
	return once;
}

int dtss_node_signal(struct dtss_node *node, struct dtss_time now, const char *name, const char *payload,
		     const char *key)
{
	struct dtss_schedule_request signal = { .size = sizeof signal, .what = DTSS_SCHEDULE_SIGNAL };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SCHEDULE };
	struct dtss_once once;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (name == NULL)
		return DTSS_E_INVALID;
	node_enter(node);
	node_events_drop(node);
	if (node->request_count >= DTSS_NODE_REQUESTS_MAX)
		return DTSS_E_FULL;
	once = node_signal_once(name, payload, key);
	signal.name = name;
	signal.payload = payload;
	request.once = key != NULL ? &once : NULL;
	request.u.schedule = &signal;
	return node_call(node, node_await_role(node, now), &request, NULL);
}
