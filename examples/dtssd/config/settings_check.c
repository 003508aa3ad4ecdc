/* SPDX-License-Identifier: MIT */
#include "dtssd/config/settings.h"

/* Numbers that are each in range and do not go together: the engine refuses them, but cannot say which. */
int settings_check(const struct settings *s, const char *origin, struct problem *p)
{
	const struct dtss_config *c = &s->sched;
	uint64_t often_ms = (c->lease_ms ? c->lease_ms : DTSS_LEASE_MS_DEFAULT) / DTSS_LEASE_HEARTBEATS_MIN;
	uint64_t suspicious_ms = c->suspicious_ms ? c->suspicious_ms : DTSS_SUSPICIOUS_MS_DEFAULT;
	uint64_t offline_ms = c->offline_ms ? c->offline_ms : DTSS_OFFLINE_MS_DEFAULT;

	if (c->heartbeat_ms > often_ms)
		return problem_set(p, DTSS_E_INVALID, "%s: heartbeat_ms: expected at most %llu (one fifth of lease_ms)",
				   origin, (unsigned long long)often_ms);
	if (suspicious_ms > offline_ms)
		return problem_set(p, DTSS_E_INVALID,
				   "%s: suspicious_ms: expected at most %llu (the value of offline_ms)", origin,
				   (unsigned long long)offline_ms);
	return 0;
}
