/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/usage.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KIB 1024
#define MIB (1024.0 * 1024.0)
#define US_PER_S 1000000
#define STATUS_MAX 8192 /* The memory lines follow the list of groups. */

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static uint64_t status_bytes(const char *status, const char *key)
{
	const char *at = strstr(status, key);

	return at ? strtoull(at + strlen(key), NULL, 10) * KIB : 0;
}

/* The processes of a task mostly map the same files, so only the largest share of those is counted. */
void usage_sample(struct usage *usage, const pid_t *pids, size_t count)
{
	uint64_t own = 0, shared = 0;
	char path[32], status[STATUS_MAX];

	for (size_t i = 0; i < count; i++) {
		ssize_t len;
		int fd;

		snprintf(path, sizeof path, "/proc/%d/status", (int)pids[i]);
		fd = open(path, O_RDONLY | O_CLOEXEC);
		if (fd < 0)
			continue;
		len = read(fd, status, sizeof status - 1);
		close(fd);
		status[len > 0 ? len : 0] = '\0';
		own += status_bytes(status, "\nRssAnon:");
		shared = larger(shared, status_bytes(status, "\nRssFile:") + status_bytes(status, "\nRssShmem:"));
		usage->peak_bytes = larger(usage->peak_bytes, status_bytes(status, "\nVmHWM:"));
	}
	usage->peak_bytes = larger(usage->peak_bytes, own + shared);
}

static uint64_t microseconds(struct timeval time)
{
	return (uint64_t)time.tv_sec * US_PER_S + (uint64_t)time.tv_usec;
}

/* A child's maximum includes the memory that it had from this process before exec. Up to that size, samples are better. */
void usage_reaped(struct usage *usage, const struct rusage *reaped)
{
	struct rusage self;

	if (usage->peak_bytes == 0 || getrusage(RUSAGE_SELF, &self) < 0 || reaped->ru_maxrss > self.ru_maxrss)
		usage->peak_bytes = larger(usage->peak_bytes, (uint64_t)reaped->ru_maxrss * KIB);
	usage->cpu_us += microseconds(reaped->ru_utime) + microseconds(reaped->ru_stime);
}

void usage_explain_limit(char *detail, size_t cap, uint64_t limit, uint64_t peak)
{
	const int in_bytes = (double)limit < MIB;
	char seen[48] = "";

	if (peak > 0 && !in_bytes) /* A process exceeds such a limit before the command has even started. */
		snprintf(seen, sizeof seen, ", and the peak was %.1fM", (double)peak / MIB);
	snprintf(detail, cap, "a process was killed for lack of memory; the limit is %.7g%s (raise it with --mem)%s",
		 in_bytes ? (double)limit : (double)limit / MIB, in_bytes ? " bytes" : "M", seen);
}
