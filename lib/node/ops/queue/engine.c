/* SPDX-License-Identifier: MIT */
#include "codec/body/queue_policy.h"
#include "codec/parts.h"
#include "node/ops/ops.h"
#include "codec/trace.h"
#include "core/driver.h"

/* Changes of queue settings and key overrides, recorded as engine.c describes. */
#define SHARE_FRAME_BYTES (2 * PARTS_STRING_MIN + DTSS_NAME_LEN_MAX + DTSS_OWNER_LEN_MAX + 8 * 8)

int node_engine_queue_set(struct dtss_node *n, struct dtss_time now, const struct dtss_queue_settings *settings)
{
	int rc = dtss_sched_queue_set(n->sched, now, settings);
	struct dtss_queue_settings known;
	struct wire_out out;

	if (rc < 0 || size_import(&known, sizeof known, settings) != 0 ||
	    !node_trace_call(n, &out, TRACE_QUEUE_SET, 0, now, rc, SHARE_FRAME_BYTES + QUEUE_POLICY_BYTES))
		return rc;
	wire_put_string(&out, known.queue);
#define X(member) wire_put64(&out, known.member);
	TRACE_QUEUE_NUMBERS(X)
#undef X
	if (known.fields & DTSS_SHARE_POLICY)
		queue_policy_put(&out, &known.policy);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_limit_set(struct dtss_node *n, struct dtss_time now, const struct dtss_limit_settings *settings)
{
	int rc = dtss_sched_limit_set(n->sched, now, settings);
	struct dtss_limit_settings known;
	struct wire_out out;

	if (rc < 0 || size_import(&known, sizeof known, settings) != 0 ||
	    !node_trace_call(n, &out, TRACE_LIMIT_SET, 0, now, rc, SHARE_FRAME_BYTES))
		return rc;
	wire_put_string(&out, known.key);
	wire_put_string(&out, known.owner);
#define X(member) wire_put64(&out, known.member);
	TRACE_LIMIT_NUMBERS(X)
#undef X
	node_trace_done(n, &out);
	return rc;
}
