/* SPDX-License-Identifier: MIT */
/*
 * tests/lint/engine.sh links this program with several builds of the engine. Their output must be equal, except for the lines that
 * start with "text". It also measures the heap for 100 tasks.
 */
#include <dtss-core.h>
#include <stdio.h>
#include <stdlib.h>

#define REQUIRE(condition) ((condition) ? (void)0 : dtss_assert_failed(__FILE__, __LINE__, #condition))

static struct dtss_sched *sched;
static struct dtss_time now = { 1000000000, 1000000000 };
static size_t heap, heap_peak;
static uint32_t stored_hash;
static unsigned assigned;

#ifdef DTSS_OMIT_ASSERT_HANDLER
void dtss_assert_failed(const char *file, int line, const char *condition)
{
	printf("%s:%d: %s\n", file, line, condition);
	exit(1);
}
#endif

static void *counted_realloc(void *ctx, void *block, size_t old_size, size_t new_size)
{
	(void)ctx;
	heap += new_size - old_size;
	heap_peak = heap > heap_peak ? heap : heap_peak;
	return realloc(block, new_size);
}

static void *counted_alloc(void *ctx, size_t size)
{
	return counted_realloc(ctx, NULL, 0, size);
}

static void counted_release(void *ctx, void *block, size_t size)
{
	(void)ctx;
	heap -= size;
	free(block);
}

/* Each attempt exits with 0 and a warning, which fails a strict task. */
static void finish(struct dtss_message_assign assign)
{
	struct dtss_typed_outcome typed = { .size = sizeof typed, .cause = DTSS_CAUSE_EXIT, .warning_count = 1 };
	struct dtss_report report = {
		sizeof report, assign.task, assign.fence, assign.attempt, DTSS_REPORT_ENDED, { 0 }
	};
	char text[DTSS_DETAIL_LEN_MAX + 1];

	typed.warnings[0].reason = DTSS_WARNING_LEFT_FILES;
	REQUIRE(dtss_outcome_pack(&typed, &report.outcome, text) == 0);
	REQUIRE(dtss_sched_report(sched, now, &report) == 0);
	assigned++;
}

/* Runs the engine until nothing is due, and hashes every byte that it wants stored. */
static void settle(void)
{
	static unsigned char bytes[65536];
	struct dtss_batch batch = { .size = sizeof batch };
	struct dtss_action action = { .size = sizeof action };

	for (int is_busy = 1; is_busy || dtss_sched_next_ns(sched) <= now.mono_ns;) {
		REQUIRE(dtss_sched_tick(sched, now) >= 0);
		is_busy = dtss_sched_batch(sched, &batch) == 1;
		if (is_busy) {
			const size_t len = dtss_batch_encode(&batch, bytes, sizeof bytes);

			REQUIRE(len <= sizeof bytes);
			for (size_t i = 0; i < len; i++)
				stored_hash = stored_hash * 31 + bytes[i];
			dtss_sched_stored(sched, now, batch.last_seq);
		}
		while (dtss_sched_next_action(sched, &action))
			if (action.type == DTSS_ACTION_SEND && action.u.send.message->type == DTSS_MESSAGE_ASSIGN)
				finish(action.u.send.message->u.assign);
	}
}

static void add_worker(const char *name)
{
	static const char *const tags[] = { "gpu", "dtss:2", "dtss:3", "dtss:4", "dtss:5" };
	struct dtss_heartbeat hb = { .size = sizeof hb, .kind = DTSS_WORKER_AGENT, .name = name, .incarnation = 1 };

	hb.tags = tags;
	hb.tag_count = sizeof tags / sizeof tags[0];
	hb.max_tasks = 2;
	REQUIRE(dtss_sched_heartbeat(sched, now, &hb) == 0);
}

static void run_100_tasks(void)
{
	const char *tag = "gpu";
	struct dtss_task_spec task = { .size = sizeof task, .name = "train", .tags = &tag, .tag_count = 1 };
	struct dtss_explanation why = { .size = sizeof why };
	dtss_task_id id;

	printf("heap without tasks: %lu\n", (unsigned long)heap);
	for (int i = 0; i < 100; i++) {
		REQUIRE(dtss_sched_submit(sched, now, &task, &id) == 0);
		settle();
	}
	printf("heap with 100 waiting tasks: %lu\n", (unsigned long)heap);
	REQUIRE(dtss_sched_explain(sched, now, id, &why) == 0 && why.why == DTSS_WHY_NO_WORKERS);
	printf("text of the explanation: %s\n", why.text);
	add_worker("a");
	add_worker("b");
	add_worker("c");
	settle();
	REQUIRE(assigned == 100);
	printf("peak heap when 3 workers have run them: %lu\n", (unsigned long)heap_peak);
}

/* The engine composes a stored name for the settings, a label for the default, and a detail for the strict task. */
static void store_composed_strings(void)
{
	struct dtss_queue_settings queue = { .size = sizeof queue, .queue = "default", .fields = DTSS_SHARE_POLICY };
	struct dtss_task_spec task = { .size = sizeof task, .name = "strict", .strict = 1 };
	struct dtss_stats stats = { .size = sizeof stats };
	struct dtss_problem problem;
	dtss_task_id id;

	queue.policy.set = 1U << DTSS_QUEUE_DEFAULT_TIMEOUT | 1U << DTSS_QUEUE_MAX_TIMEOUT;
	queue.policy.values[DTSS_QUEUE_DEFAULT_TIMEOUT] = queue.policy.values[DTSS_QUEUE_MAX_TIMEOUT] = 5000;
	REQUIRE(dtss_sched_queue_set(sched, now, &queue) == 0);
	REQUIRE(dtss_sched_submit(sched, now, &task, &id) == 0);
	settle();
	dtss_sched_stats(sched, &stats);
	REQUIRE(stats.totals[DTSS_TASK_FAILED] == 1);

	task.timeout_ms = 6000;
	REQUIRE(dtss_sched_submit(sched, now, &task, &id) == DTSS_E_INVALID);
	dtss_sched_problem(sched, &problem);
	printf("field: %s\ntext of the problem: %s\n", problem.field, problem.expected);
}

int main(void)
{
	const struct dtss_mem mem = { NULL, counted_alloc, counted_realloc, counted_release };
	uint64_t digest;

	REQUIRE(dtss_sched_create(&sched, NULL, &mem) == 0 && dtss_sched_lead(sched, now, 1) == 0);
	run_100_tasks();
	store_composed_strings();
	printf("text of an error: %s\n", dtss_strerror(DTSS_E_NOT_FOUND));
	printf("text of a reason: %s\n", dtss_reason_text(DTSS_REASON_LEFT_OUT));
	digest = dtss_sched_digest_all(sched);
	printf("stored: %08lx, digest: %08lx\n", (unsigned long)stored_hash,
	       (unsigned long)(uint32_t)(digest ^ digest >> 32));
	dtss_sched_destroy(sched);
	REQUIRE(heap == 0);
	return 0;
}
