/* SPDX-License-Identifier: MIT */
/* A program that only places, and does the duties of dtss_sched_place(3), beside a model that scans all workers. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <dtss.h>
#include "support/fail_mem.h"
#include "support/rand.h"

Suite *suite_unit_place_alone(void);

#define WORKERS 1000
#define TAGS 4
#define CYCLES 500000
#define CYCLE_NS 2000000 /* longer than the grace, so that a heartbeat replaces the whole count */
#define SUSPICIOUS_NS (DTSS_SUSPICIOUS_MS_DEFAULT * UINT64_C(1000000))
#define SILENT_CYCLES 15000 /* A quarter of the workers at a time is silent for so long, and goes offline. */
#define SCAN_EVERY 16

static struct model {
	char name[8];
	uint32_t tags, used, slots;
	uint64_t seen_ns, chosen_at;
} workers[WORKERS];

static struct dtss_sched *sched;
static struct dtss_time now;
static struct rand seeded = { 1 };

static uint32_t below(uint32_t bound)
{
	return (uint32_t)rand_below(&seeded, bound);
}

static size_t tag_names(uint32_t set, const char **ret_names)
{
	static const char *const names[TAGS] = { "gpu", "ssd", "east", "arm" };
	size_t count = 0;

	for (int i = 0; i < TAGS; i++)
		if (set >> i & 1)
			ret_names[count++] = names[i];
	return count;
}

static int maintain(void)
{
	struct dtss_batch batch = { .size = sizeof batch };
	struct dtss_action action = { .size = sizeof action };
	int rc = 0;

	while (rc == 0 && dtss_sched_next_ns(sched) <= now.mono_ns)
		rc = dtss_sched_tick(sched, now);
	if (dtss_sched_batch(sched, &batch) == 1)
		dtss_sched_stored(sched, now, batch.last_seq);
	while (dtss_sched_next_action(sched, &action))
		continue;
	return rc;
}

static int heartbeat(struct model *w)
{
	const char *tags[TAGS];
	struct dtss_heartbeat hb = { .size = sizeof hb, .kind = DTSS_WORKER_PLACEMENT, .name = w->name, .tags = tags };

	if (w->slots == 0 || below(50) == 0) {
		w->tags = below(1 << TAGS);
		w->slots = 1 + below(32);
	}
	hb.used = w->used = below(w->slots + 1);
	hb.max_tasks = w->slots;
	hb.tag_count = tag_names(w->tags, tags);
	w->seen_ns = now.mono_ns;
	return dtss_sched_heartbeat(sched, now, &hb);
}

static int is_candidate(const struct model *w, uint32_t tags)
{
	return (w->tags & tags) == tags && w->used < w->slots && now.mono_ns - w->seen_ns < SUSPICIOUS_NS;
}

static int is_better(const struct model *a, const struct model *b)
{
	const uint32_t load_a = a->used * b->slots, load_b = b->used * a->slots;

	return load_a != load_b ? load_a < load_b : a->chosen_at < b->chosen_at;
}

static const struct model *scan(uint32_t tags)
{
	const struct model *best = NULL;

	for (const struct model *w = workers; w < workers + WORKERS; w++)
		if (is_candidate(w, tags) && (!best || is_better(w, best)))
			best = w;
	return best;
}

/* Returns 1 if the engine's choice is right. Check's assertions are too slow for each cycle. */
static int places_well(uint64_t cycle)
{
	const uint32_t tags = below(1 << TAGS);
	const char *names[TAGS];
	struct dtss_placement placement;
	struct model *w;
	const int rc = dtss_sched_place(sched, now, names, tag_names(tags, names), &placement);

	if (rc != 0)
		return rc == DTSS_E_NO_WORKER && !scan(tags);
	w = &workers[strtol(placement.worker, NULL, 10)];
	if (!is_candidate(w, tags) || (cycle % SCAN_EVERY == 0 && w != scan(tags)))
		return 0;
	w->used++;
	w->chosen_at = cycle;
	return 1;
}

START_TEST(it_chooses_as_a_scan_does_in_flat_memory)
{
	const struct dtss_config cfg = { .size = sizeof cfg, .placement_grace_ms = 1 };
	struct fail_mem memory;
	size_t early_peak = 0, late_peak = 0;

	fail_mem_init(&memory, 0);
	ck_assert_int_eq(dtss_sched_create(&sched, &cfg, &memory.mem), 0);
	ck_assert_int_eq(dtss_sched_lead(sched, now, 1), 0);
	for (int i = 0; i < WORKERS; i++) {
		(void)snprintf(workers[i].name, sizeof workers[i].name, "%d", i);
		ck_assert_int_eq(heartbeat(&workers[i]), 0);
	}
	for (uint64_t cycle = 1; cycle <= CYCLES; cycle++) {
		const uint32_t speaker = below(WORKERS);
		const int is_silent = speaker % 4 == cycle / SILENT_CYCLES % 4;
		size_t *peak = cycle <= CYCLES / 4 ? &early_peak : &late_peak;

		now.mono_ns += CYCLE_NS;
		now.wall_ns += CYCLE_NS;
		if (maintain() != 0 || (!is_silent && heartbeat(&workers[speaker]) != 0) || !places_well(cycle))
			ck_abort_msg("cycle %llu went wrong", (unsigned long long)cycle);
		*peak = memory.bytes > *peak ? memory.bytes : *peak;
	}
	ck_assert_uint_le(late_peak, early_peak + early_peak / 20);
	dtss_sched_destroy(sched);
	ck_assert_uint_eq(memory.blocks, 0);
}
END_TEST

Suite *suite_unit_place_alone(void)
{
	Suite *suite = suite_create("unit/place_alone");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_test(tcase, it_chooses_as_a_scan_does_in_flat_memory);
	suite_add_tcase(suite, tcase);
	return suite;
}
