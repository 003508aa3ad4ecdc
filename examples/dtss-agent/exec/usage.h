/* SPDX-License-Identifier: MIT */
#ifndef AGENT_USAGE_H
#define AGENT_USAGE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/types.h>

#define USAGE_SAMPLE_MS_MIN 100  /* before the first sample; most very short tasks need none */
#define USAGE_SAMPLE_MS_MAX 1000 /* between two samples; each reads one file per process */

/* The memory and CPU time that an attempt has used. dtss-init uses this file too. */
struct usage {
	uint64_t peak_bytes; /* 0: not measured */
	uint64_t cpu_us;
};

/* Raises the peak to the memory that these processes use together, and to the highest peak of any one of them. */
void usage_sample(struct usage *usage, const pid_t *pids, size_t count);
/* Adds the kernel's figures for processes that have been reaped. */
void usage_reaped(struct usage *usage, const struct rusage *reaped);
/* Writes the message for a task that has exceeded its memory limit. The peak is 0 if it is unknown. */
void usage_explain_limit(char *detail, size_t cap, uint64_t limit, uint64_t peak);

#endif
