/* SPDX-License-Identifier: MIT */
/* Rates, concurrency limits, debouncing and delays. Guard bytes detect a struct that has grown. */
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND INT64_C(1000000000)

static struct dtss_node *node;
static struct dtss_time now = { SECOND, 1800000000 * SECOND };

/* Runs the next task that starts within a second, and prints it. */
static void work(void)
{
	struct {
		struct dtss_work x;
		unsigned char guard[256];
	} work;
	const struct dtss_task_spec *spec;
	int i;

	memset(&work, 0, sizeof work);
	for (i = 0; i < 100 && dtss_node_take(node, now, &work.x) != 1; i++) {
		now.mono_ns += SECOND / 100;
		now.wall_ns += SECOND / 100;
		if (dtss_node_step(node, now) != 0)
			exit(1);
	}
	if (i == 100) {
		printf("nothing\n");
		return;
	}
	for (i = 0; i < 256; i++)
		if (work.guard[i] != 0)
			exit(1);
	spec = work.x.spec;
	printf("%s: %s\n", spec->name, spec->header_count > 0 ? spec->headers[0].value : "no header");
	dtss_node_work_done(node, work.x.fence);
	if (dtss_node_finish(node, now, work.x.fence, NULL) != 0)
		exit(1);
}

static void submit(struct dtss_task_spec *spec, const char *name)
{
	dtss_task_id id;

	spec->size = sizeof *spec;
	spec->name = name;
	if (dtss_node_submit(node, now, spec, &id) < 0)
		exit(1);
}

int main(void)
{
	const struct dtss_rate rate = { "crm", 1, 1500, 0 };
	const struct dtss_resource db = { "db", 1 };
	const struct dtss_pair header = { "tenant", "acme" };
	struct dtss_task_spec limited = { 0 }, debounced = { 0 }, delayed = { 0 };

	if (dtss_node_open(&node, NULL, now) < 0)
		return 1;
	limited.rates = &rate;
	limited.concurrency = &db;
	limited.headers = &header;
	limited.rate_count = limited.concurrency_count = limited.header_count = 1;
	limited.fair_key = "acme";
	submit(&limited, "first");
	submit(&limited, "second");
	work();
	work();
	work();

	debounced.debounce = "d";
	debounced.debounce_ms = 500;
	submit(&debounced, "replaced");
	submit(&debounced, "latest");
	work();
	delayed.delay_ms = 1500;
	submit(&delayed, "delayed");
	work();
	work();
	dtss_node_close(node);
	return 0;
}
