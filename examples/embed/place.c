/* SPDX-License-Identifier: MIT */
/*
 * Placement alone: the engine chooses the least loaded worker that has the requested tags, and you send the work there
 * yourself. After make amalgamation: cc -Ibuild examples/embed/place.c build/dtss-core.c
 */
#include <dtss-core.h>
#include <stdio.h>
#include <stdlib.h>

static struct dtss_sched *sched;
static struct dtss_time now; /* A real program reads its monotonic clock and its wall clock before each call. */

static int check(int result)
{
	if (result < 0) {
		fprintf(stderr, "%s\n", dtss_errname(result));
		exit(1);
	}
	return result;
}

/* Call this before each placement, and whenever the time of dtss_sched_next_ns() has come. */
static void maintain(void)
{
	struct dtss_batch batch = { .size = sizeof batch };
	struct dtss_action action = { .size = sizeof action };

	/* Only a tick takes a silent worker out of service, and one tick does a bounded amount of work. */
	while (dtss_sched_next_ns(sched) <= now.mono_ns)
		check(dtss_sched_tick(sched, now));
	/* The engine keeps its changes and events until you take them. This program has no use for them. */
	if (check(dtss_sched_batch(sched, &batch)))
		dtss_sched_stored(sched, now, batch.last_seq);
	while (dtss_sched_next_action(sched, &action))
		continue;
}

/* The first heartbeat registers the worker. Each one reports how many of its slots are in use. */
static void heartbeat(const char *name, const char *address, const char *tag, uint32_t used, uint32_t slots)
{
	struct dtss_heartbeat hb = { .size = sizeof hb, .kind = DTSS_WORKER_PLACEMENT, .name = name };

	hb.address = address;
	hb.tags = &tag;
	hb.tag_count = 1;
	hb.used = used;
	hb.max_tasks = slots;
	check(dtss_sched_heartbeat(sched, now, &hb));
}

static void place(const char *tag)
{
	struct dtss_placement chosen;
	int result;

	maintain();
	result = dtss_sched_place(sched, now, &tag, 1, &chosen);
	printf("%2u s: %s -> ", (unsigned)(now.mono_ns / 1000000000), tag);
	if (result == DTSS_E_NO_WORKER)
		puts("no worker");
	else if (check(result) == 0)
		printf("%s at %s\n", chosen.worker, chosen.address);
}

int main(void)
{
	check(dtss_sched_create(&sched, NULL, NULL));
	check(dtss_sched_lead(sched, now, 1));
	heartbeat("idle-cpu", "10.0.0.1:9000", "cpu", 0, 8);
	heartbeat("small-gpu", "10.0.0.2:9000", "gpu", 1, 3);
	heartbeat("large-gpu", "10.0.0.3:9000", "gpu", 2, 8);
	place("gpu"); /* 2/8 is less than 1/3. */
	place("gpu"); /* That placement counts at once, and 3/8 is more than 1/3. */
	place("cpu");

	/* Eleven seconds later, only one worker has sent another heartbeat. The others have dropped out. */
	now.mono_ns += UINT64_C(11000000000);
	now.wall_ns += INT64_C(11000000000);
	heartbeat("small-gpu", "10.0.0.2:9000", "gpu", 2, 3);
	place("gpu");
	place("cpu");
	dtss_sched_destroy(sched);
	return 0;
}
