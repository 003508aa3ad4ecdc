/* SPDX-License-Identifier: MIT */
#include "dtss/output/pace.h"

#include <stdio.h>
#include <string.h>

#define SAMPLE_MS 1000 /* between two samples: so they reach back half a minute, or further when tasks end rarely */
#define ENDED_MIN 5    /* fewer say nothing about the others */

static size_t count_of(const struct task_set *set, uint32_t from, uint32_t to)
{
	size_t count = 0;

	for (uint32_t state = from; state <= to; state++)
		count += set->counts[state];
	return count;
}

void pace_note(struct pace *pace, uint64_t now_ms, size_t ended)
{
	pace->moved = ended != pace->ended;
	pace->ended = ended;
	if (pace->count > 0 &&
	    (ended == pace->samples[pace->count - 1].ended || now_ms - pace->samples[pace->count - 1].ms < SAMPLE_MS))
		return;
	if (pace->count == PACE_SAMPLES)
		memmove(pace->samples, pace->samples + 1, --pace->count * sizeof pace->samples[0]);
	pace->samples[pace->count].ms = now_ms;
	pace->samples[pace->count++].ended = ended;
}

/*
 * Tasks that began together end together, so the first of them to end would promise too much: the rate is known when more
 * have ended than run at a time. What nobody runs, and what somebody holds, may take any time.
 */
uint64_t pace_left(const struct pace *pace, uint64_t now_ms, const struct task_set *set)
{
	size_t ended = count_of(set, DTSS_TASK_SUCCEEDED, TASK_SET_GONE), lately;
	size_t running = set->counts[DTSS_TASK_RUNNING];
	uint64_t span_ms;

	if (pace->count == 0 || running + set->counts[DTSS_TASK_LEASED] == 0 || set->counts[DTSS_TASK_HELD] > 0)
		return 0;
	lately = ended - pace->samples[0].ended;
	span_ms = now_ms - pace->samples[0].ms;
	if (lately < ENDED_MIN || lately <= running || span_ms < SAMPLE_MS)
		return 0;
	return task_set_live(set) * span_ms / lately + 1;
}

/* A straggler seems about to finish for a long time, so the estimate counts only while tasks keep finishing. */
uint64_t pace_pause(const struct pace *pace, uint64_t now_ms, const struct task_set *set, uint64_t pause_ms)
{
	const uint64_t left_ms = pace->moved ? pace_left(pace, now_ms, set) : 0;

	return left_ms > 0 && left_ms / 2 < pause_ms ? left_ms / 2 : pause_ms;
}

/* No finer than it is known. */
static void about(uint64_t ms, char *buf, size_t cap)
{
	unsigned long long s = ms / 1000 + 1;

	if (s <= 90)
		snprintf(buf, cap, ", about %llu s left", s <= 10 ? s : (s + 5) / 10 * 10);
	else if (s < 90 * 60)
		snprintf(buf, cap, ", about %llu min left", (s + 30) / 60);
	else if (s < 36 * 3600)
		snprintf(buf, cap, ", about %llu h left", (s + 1800) / 3600);
	else
		snprintf(buf, cap, ", about %llu days left", (s + 43200) / 86400);
}

void pace_line(const struct pace *pace, uint64_t now_ms, const struct task_set *set, char *buf, size_t cap)
{
	const size_t allowed = set->harmless[DTSS_TASK_FAILED] + set->harmless[DTSS_TASK_QUARANTINED];
	const struct {
		const char *word;
		size_t count;
		int always;
	} parts[] = {
		{ "running", set->counts[DTSS_TASK_RUNNING], 1 },
		{ "waiting", count_of(set, DTSS_TASK_NEW, DTSS_TASK_LEASED), 1 },
		{ "done", set->counts[DTSS_TASK_SUCCEEDED], 1 },
		{ "failed", set->counts[DTSS_TASK_FAILED] + set->counts[DTSS_TASK_QUARANTINED] - allowed, 0 },
		{ "failed (allowed)", allowed + set->harmless[DTSS_TASK_EXPIRED], 0 },
		{ "cancelled", set->counts[DTSS_TASK_CANCELLED], 0 },
		{ "skipped", set->counts[DTSS_TASK_SKIPPED] - set->harmless[DTSS_TASK_SKIPPED], 0 },
		{ "left out", set->harmless[DTSS_TASK_SKIPPED], 0 },
		{ "expired", set->counts[DTSS_TASK_EXPIRED] - set->harmless[DTSS_TASK_EXPIRED], 0 },
		{ "removed", set->counts[TASK_SET_GONE], 0 },
	};
	uint64_t left_ms = pace_left(pace, now_ms, set);
	size_t len = 0;

	for (size_t i = 0; i < sizeof parts / sizeof parts[0] && len < cap; i++)
		if (parts[i].count > 0 || (parts[i].always && task_set_live(set) > 0))
			len += (size_t)snprintf(buf + len, cap - len, "%s%s %zu", len ? ", " : "", parts[i].word,
						parts[i].count);
	if (left_ms && len < cap)
		about(left_ms, buf + len, cap - len);
}
