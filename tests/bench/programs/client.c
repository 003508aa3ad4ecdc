/* SPDX-License-Identifier: MIT */
/*
 * The client of make bench-go and make bench-cost. client STORE BATCH MILLISECONDS [TASKS] runs for at least that time and that
 * many empty tasks, and prints how many it completed per second.
 */
#include <stdio.h>
#include <stdlib.h>
#include <dtss.h>

#define BATCH_MAX 100

static struct dtss_node *node;
static uint64_t fences[BATCH_MAX];

static void check(int rc)
{
	if (rc < 0 && rc != DTSS_E_AGAIN) {
		(void)fprintf(stderr, "client: %s\n", dtss_strerror(rc));
		exit(1);
	}
}

static void submit(size_t count)
{
	static struct dtss_task_spec specs[BATCH_MAX];
	struct dtss_request request = { .size = sizeof request,
					.type = DTSS_REQUEST_SUBMIT,
					.u.submit = { specs, count } };
	struct dtss_answer answer = { .size = sizeof answer };

	for (size_t i = 0; i < count; i++)
		specs[i] = (struct dtss_task_spec){ .size = sizeof specs[i], .name = "empty" };
	check(dtss_node_request(node, dtss_now(), &request));
	while (dtss_node_answer(node, &answer) != 1)
		check(dtss_node_run(node, 1000));
	check(answer.result);
}

/* The outcomes travel with the next submission, as those of a Go worker do. */
static void work(size_t count)
{
	struct dtss_work taken;

	for (size_t i = 0; i < count;) {
		const int rc = dtss_node_take(node, dtss_now(), &taken);

		check(rc == 0 ? dtss_node_run(node, 100) : rc);
		if (rc == 1)
			fences[i++] = taken.fence;
	}
	for (size_t i = 0; i < count; i++)
		check(dtss_node_end(node, dtss_now(), fences[i], NULL));
}

static void confirm(size_t count)
{
	for (size_t i = 0; i < count; i++)
		check(dtss_node_finish(node, dtss_now(), fences[i], NULL));
}

int main(int argc, char **argv)
{
	const size_t batch = argc == 4 || argc == 5 ? strtoul(argv[2], NULL, 10) : 0;
	const uint64_t tasks = argc == 5 ? strtoull(argv[4], NULL, 10) : 0;
	struct dtss_node_config config = { .size = sizeof config, .slots = (uint32_t)batch };
	uint64_t begin_ns, done = 0;

	check(batch < 1 || batch > BATCH_MAX ? DTSS_E_INVALID : 0);
	config.path = argv[1];
	check(dtss_node_open(&node, &config, dtss_now()));
	for (begin_ns = dtss_now().mono_ns;
	     done < tasks || dtss_now().mono_ns - begin_ns < strtoull(argv[3], NULL, 10) * 1000000; done += batch) {
		submit(batch);
		confirm(done > 0 ? batch : 0);
		work(batch);
	}
	confirm(done > 0 ? batch : 0);
	printf("%.0f\n", (double)done * 1e9 / (double)(dtss_now().mono_ns - begin_ns));
	dtss_node_close(node);
	return 0;
}
