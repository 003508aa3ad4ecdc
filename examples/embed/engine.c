/* SPDX-License-Identifier: MIT */
/*
 * The scheduler engine alone, without a thread, a clock or a disk. It gives a task to the least loaded worker that has the
 * task's tag, and retries it with backoff. After make amalgamation: cc -Ibuild examples/embed/engine.c build/dtss-core.c
 */
#include <dtss-core.h>
#include <stdio.h>
#include <stdlib.h>

static struct dtss_sched *sched;
static struct dtss_time now; /* The time is an argument, so this program skips ahead instead of sleeping. */

static int check(int result)
{
	if (result < 0) {
		fprintf(stderr, "%s\n", dtss_errname(result));
		exit(1);
	}
	return result;
}

/* A real worker repeats its heartbeat and lists the attempts that it holds. dtss_agent_create(3) does that for you. */
static void add_worker(const char *name, const char *tag, uint32_t used, uint32_t slots)
{
	struct dtss_heartbeat hb = { .size = sizeof hb, .kind = DTSS_WORKER_AGENT, .name = name, .incarnation = 1 };

	hb.tags = &tag;
	hb.tag_count = 1;
	hb.used = used;
	hb.max_tasks = slots;
	check(dtss_sched_heartbeat(sched, now, &hb));
}

/* Plays the worker: the first two attempts fail. The fencing token tells the engine which attempt has ended. */
static void run(const char *worker, struct dtss_message_assign assign)
{
	struct dtss_report report = { .size = sizeof report, .kind = DTSS_REPORT_ENDED, .task = assign.task };

	report.fence = assign.fence;
	report.attempt = assign.attempt;
	report.outcome.cause = DTSS_CAUSE_EXIT;
	report.outcome.exit_code = assign.attempt < 3;
	printf("%4u ms: attempt %u on %s exits with %d\n", (unsigned)(now.mono_ns / 1000000), (unsigned)assign.attempt,
	       worker, (int)report.outcome.exit_code);
	check(dtss_sched_report(sched, now, &report));
}

/* Does all that is due. Returns the task's final state once it has one, and 0 before. */
static uint32_t step(void)
{
	struct dtss_batch batch = { .size = sizeof batch };
	struct dtss_action action = { .size = sizeof action };
	uint32_t state = 0;

	check(dtss_sched_tick(sched, now));
	/* The engine releases an action only when its cause is stored. A durable program writes the batch here. */
	if (check(dtss_sched_batch(sched, &batch)))
		dtss_sched_stored(sched, now, batch.last_seq);
	while (dtss_sched_next_action(sched, &action)) {
		if (action.type == DTSS_ACTION_SEND && action.u.send.message->type == DTSS_MESSAGE_ASSIGN)
			run(action.u.send.worker, action.u.send.message->u.assign);
		else if (action.type == DTSS_ACTION_EVENT && action.u.event.type == DTSS_EVENT_TASK)
			state = action.u.event.to;
	}
	return dtss_task_state_terminal(state) ? state : 0;
}

int main(void)
{
	const char *tags[] = { "gpu" };
	struct dtss_task_spec task = { .size = sizeof task, .name = "train", .tags = tags, .tag_count = 1 };
	dtss_task_id id;
	uint32_t state;

	check(dtss_sched_create(&sched, NULL, NULL));
	check(dtss_sched_lead(sched, now, 1));
	add_worker("idle-cpu", "cpu", 0, 8);  /* It lacks the tag. */
	add_worker("small-gpu", "gpu", 1, 2); /* Its load is 50%. */
	add_worker("large-gpu", "gpu", 2, 8); /* Its load is 25%, although it runs more tasks. */

	/* Each backoff is twice the one before, and a retry prefers a worker other than the last one. */
	task.retry = (struct dtss_retry){ .attempts_max = 3, .backoff_ms_min = 500, .jitter = DTSS_JITTER_OFF };
	check(dtss_sched_submit(sched, now, &task, &id));
	while ((state = step()) == 0) {
		uint64_t next_ns = dtss_sched_next_ns(sched);

		if (next_ns > now.mono_ns) {
			now.wall_ns += (int64_t)(next_ns - now.mono_ns);
			now.mono_ns = next_ns;
		}
	}
	printf("task %u %s\n", (unsigned)id.v, dtss_task_state_name(state));
	dtss_sched_destroy(sched);
	return 0;
}
