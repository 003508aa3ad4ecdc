/* SPDX-License-Identifier: MIT */
#include "codec/wire.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * X6: a worker relies on the previous leader's lease_ms until it hears from this one. So the store records the setting,
 * unless it is the default. A leader with a shorter lease adds the old one to its wait for busy workers. The engine stores
 * that wait in the same batch, so it also binds later leaders.
 */
#define LEASE_RECORD "lease_ms"

int node_lease_change(struct dtss_node *n, struct dtss_time now)
{
	const uint64_t lease_ms = n->sched_cfg.lease_ms ? n->sched_cfg.lease_ms : DTSS_LEASE_MS_DEFAULT;
	uint64_t old_ms = DTSS_LEASE_MS_DEFAULT;
	uint8_t record[8];
	struct wire_out out = { record, sizeof record, 0 };
	const void *data;
	size_t len;
	int rc;

	if (value_get(n->sched, LEASE_RECORD, &data, &len) == 0) {
		if (len != sizeof record)
			return DTSS_E_CORRUPT;
		old_ms = wire_load64(data);
	}
	if (old_ms == lease_ms)
		return 0;
	wire_put64(&out, lease_ms);
	rc = node_engine_attach(n, now, LEASE_RECORD, lease_ms != DTSS_LEASE_MS_DEFAULT ? record : NULL, sizeof record);
	if (rc < 0 || old_ms < lease_ms)
		return rc;
	return node_engine_await(n, now, node_earlier(absence_wait_ms(n->sched) + old_ms, DTSS_DURATION_MS_MAX));
}
