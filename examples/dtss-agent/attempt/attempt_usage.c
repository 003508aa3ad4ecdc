/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <stdlib.h>
#include "dtss-agent/container/container.h"

/* Measures an attempt's memory and CPU time, and explains an out-of-memory kill. */

void attempt_sample(struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns)
{
	pid_t *pids = NULL;

	if (a->sample_ms > 0 && now_ns >= a->sample_ns) {
		const size_t count = a->kin.cgroup[0] ? cgroup_pids(a->kin.cgroup, &pids) : 1;

		usage_sample(&a->usage, pids ? pids : &a->kin.pid, count);
		free(pids);
		attempt_note_handler(a, 0);
	}
	if (now_ns >= a->sample_ns) {
		a->sample_ms = a->sample_ms ? 2 * a->sample_ms : USAGE_SAMPLE_MS_MIN;
		if (a->sample_ms > USAGE_SAMPLE_MS_MAX)
			a->sample_ms = USAGE_SAMPLE_MS_MAX;
		/* Attempts are sampled at the same instants, so that the agent wakes up once for all of them. */
		a->sample_ns = now_ns + a->sample_ms * NS_PER_MS;
		if (a->sample_ms == USAGE_SAMPLE_MS_MAX)
			a->sample_ns -= a->sample_ns % (USAGE_SAMPLE_MS_MAX * NS_PER_MS);
	}
	if (a->sample_ns < *ret_again_ns)
		*ret_again_ns = a->sample_ns;
}

/* As in a container, the outcome keeps the exit status or signal, and a success stays a success. */
static void attempt_memory_exceeded(struct attempt *a)
{
	if (a->outcome.cause == DTSS_CAUSE_REJECTED || a->outcome.cause == DTSS_CAUSE_START_FAILED)
		a->outcome = (struct dtss_typed_outcome){ .signal = SIGKILL }; /* It was killed before exec. */
	if (a->outcome.cause != DTSS_CAUSE_EXIT || a->outcome.exit_code != 0)
		a->outcome.cause = DTSS_CAUSE_OOM;
	usage_explain_limit(a->detail, sizeof a->detail, a->limits[CGROUP_MEMORY], a->usage.peak_bytes);
	a->outcome.message = a->detail;
}

void attempt_measure(struct attempt *a)
{
	const long long cpu_us = cgroup_number(a->kin.cgroup, "cpu.stat", "usage_usec ");
	uint64_t peak;

	if (a->container)
		a->usage = a->container->usage;
	if (cpu_us > 0 && (uint64_t)cpu_us > a->usage.cpu_us)
		a->usage.cpu_us = (uint64_t)cpu_us; /* It includes processes that nobody waited for. */
	if (enforce_memory_report(&a->kin, &peak)) {
		a->usage.peak_bytes = peak > 0 ? peak : a->usage.peak_bytes;
		attempt_memory_exceeded(a);
	} else if (peak > 0 && peak < a->usage.peak_bytes) {
		a->usage.peak_bytes =
			peak; /* The group's peak includes the page cache, so it is only an upper bound. */
	}
}
