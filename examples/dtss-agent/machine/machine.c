/* SPDX-License-Identifier: MIT */
#include "dtss-agent/machine/machine.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "common/units.h"
#include "dtss-agent/exec/cgroup.h"

#define MILLI 1000
#define CPUS_MAX 65536 /* in a mask; Linux knows 8,192 */

static struct dtss_resource *machine_find(struct machine *m, const char *name)
{
	for (size_t i = 0; i < m->count; i++)
		if (strcmp(m->resources[i].name, name) == 0)
			return &m->resources[i];
	return NULL;
}

const char *machine_offer(struct machine *m, char *text)
{
	char *equals = strchr(text, '=');
	int64_t amount;

	if (!equals || equals == text || equals - text > DTSS_NAME_LEN_MAX)
		return "expected NAME=AMOUNT, such as gpu=2";
	if (units_amount(equals + 1, DTSS_RESOURCE_AMOUNT_MAX, &amount) != 0)
		return "expected NAME=AMOUNT, where AMOUNT is a positive integer or a size such as 8G";
	*equals = '\0';
	if (machine_find(m, text))
		return "the same resource is specified twice";
	if (m->count == DTSS_RESOURCES_MAX - 2)
		return "expected at most 14 resources";
	m->resources[m->count++] = (struct dtss_resource){ .name = text, .amount = (uint64_t)amount };
	return NULL;
}

/* ---- what is found ---- */

/* Thousandths of a processor that so many microseconds in each period are; -1: there is no limit. */
static long long machine_quota(long long quota, long long period)
{
	if (quota <= 0 || period <= 0 || quota > LLONG_MAX / MILLI)
		return -1;
	quota = quota * MILLI / period;
	return quota > 0 ? quota : 1;
}

static long long cpu_of_2(const char *path)
{
	long long quota, period;
	char text[64]; /* "max 100000" or "150000 100000" */

	if (cgroup_read(path, "cpu.max", text, sizeof text) < 0 || sscanf(text, "%lld %lld", &quota, &period) != 2)
		return -1;
	return machine_quota(quota, period);
}

static long long cpu_of_1(const char *path)
{
	char quota[32], period[32];

	if (cgroup_read(path, "cpu.cfs_quota_us", quota, sizeof quota) < 0 ||
	    cgroup_read(path, "cpu.cfs_period_us", period, sizeof period) < 0)
		return -1;
	return machine_quota(strtoll(quota, NULL, 10), strtoll(period, NULL, 10));
}

/* On which processors the agent may run. */
static long long machine_cpus(void)
{
	long long count = sysconf(_SC_NPROCESSORS_ONLN);
	cpu_set_t *mask = CPU_ALLOC(CPUS_MAX);

	if (mask && sched_getaffinity(0, CPU_ALLOC_SIZE(CPUS_MAX), mask) == 0)
		count = CPU_COUNT_S(CPU_ALLOC_SIZE(CPUS_MAX), mask);
	CPU_FREE(mask);
	return count;
}

static void machine_found(struct machine *m, const char *name, long long all, long long limit)
{
	long long amount = limit > 0 && limit < all ? limit : all;

	if (amount > 0 && !machine_find(m, name))
		m->resources[m->count++] = (struct dtss_resource){ .name = name, .amount = (uint64_t)amount };
}

void machine_look(struct machine *m)
{
	const struct dtss_resource *cpu = machine_find(m, "cpu");

	if (cpu && cpu->amount < MILLI)
		log_line(LOG_WARNING, "--resource cpu=%d is less than one CPU, which is cpu=1000", (int)cpu->amount);
	machine_found(m, "cpu", machine_cpus() * MILLI, cgroup_limit("cpu", cpu_of_2, cpu_of_1));
	machine_found(m, "memory", cgroup_memory(), -1);
}

const char *machine_find_gpus(struct machine *m, int known)
{
	const struct dtss_resource *offered = machine_find(m, GPUS_RESOURCE);
	const char *visible = getenv(GPUS_VARIABLE);

	if (offered && offered->amount > GPUS_MAX) {
		log_line(LOG_WARNING, "--resource gpu: tasks get no device IDs, because the amount is above %d",
			 GPUS_MAX);
	} else if (offered) {
		gpus_init(&m->gpus, visible, visible ? UINT32_MAX : (uint32_t)offered->amount);
		if (m->gpus.count < offered->amount)
			return "--resource gpu: " GPUS_VARIABLE
			       " lists fewer devices than this amount; lower the amount "
			       "or unset the variable";
		m->gpus.count = (uint32_t)offered->amount;
	} else {
		if (!known)
			gpus_init(&m->gpus, visible, gpus_detect(GPUS_DETECT_MS));
		m->detects_gpus = m->count < DTSS_RESOURCES_MAX;
		if (m->detects_gpus)
			machine_found(m, GPUS_RESOURCE, m->gpus.count, -1);
		else if (m->gpus.count > 0)
			log_line(LOG_WARNING, "offering no GPUs, because a worker can have at most %d resources",
				 DTSS_RESOURCES_MAX);
	}
	return NULL;
}

void machine_set_gpus(struct machine *m, uint32_t present)
{
	m->count -= m->gpus.count > 0; /* Detected GPUs are the last resource. */
	gpus_init(&m->gpus, getenv(GPUS_VARIABLE), present);
	machine_found(m, GPUS_RESOURCE, m->gpus.count, -1);
}

uint32_t machine_slots(void)
{
	long long cpu = lower_limit(machine_cpus() * MILLI, cgroup_limit("cpu", cpu_of_2, cpu_of_1));
	long long slots = cpu > 0 ? (cpu + MILLI - 1) / MILLI : 1;

	return (uint32_t)lower_limit(slots, DTSS_WORKER_TASKS_MAX);
}

uint64_t machine_oom_kills(void)
{
	static char text[16384]; /* the line stands far down */
	char *at = cgroup_read("/proc", "vmstat", text, sizeof text) == 0 ? strstr(text, "\noom_kill ") : NULL;

	return at ? strtoull(at + strlen("\noom_kill "), NULL, 10) : 0;
}
