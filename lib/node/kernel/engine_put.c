/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/parts.h"
#include "core/driver.h"
#include "node/kernel/node.h"
#include "codec/trace.h"

/* As engine.c: what the engine keeps for the node is recorded too. */
static int engine_put(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len,
		      uint32_t attach)
{
	int rc = attach ? value_attach(n->sched, name, data, len) : value_put(n->sched, now, name, data, len);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_PUT, 0, now, rc, PARTS_STRING_MIN + strlen(name) + 5 + len))
		return rc;
	wire_put_string(&out, name);
	wire_put8(&out, (data != NULL ? TRACE_PUT_DATA : 0) | attach);
	wire_put32(&out, (uint32_t)(data != NULL ? len : 0));
	wire_put_bytes(&out, data, data != NULL ? len : 0);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_put(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len)
{
	return engine_put(n, now, name, data, len, 0);
}

int node_engine_attach(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len)
{
	return engine_put(n, now, name, data, len, TRACE_PUT_ATTACH);
}

int node_engine_signal(struct dtss_node *n, struct dtss_time now, const char *name, struct dtss_signal_cursor *cursor)
{
	const struct dtss_signal_cursor from = *cursor;
	int rc = dtss_sched_signal(n->sched, now, name, cursor);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_SIGNAL, 0, now, rc, PARTS_STRING_MIN + strlen(name) + 16))
		return rc;
	wire_put_string(&out, name);
	wire_put64(&out, from.below);
	wire_put64(&out, from.at);
	node_trace_done(n, &out);
	return rc;
}
