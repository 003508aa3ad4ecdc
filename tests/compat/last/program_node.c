/* SPDX-License-Identifier: MIT */
/*
 * A node with a store of the program's own, and the engine without a node. Each struct that the library fills in is followed by
 * guard bytes, which detect a struct that has grown.
 */
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GUARDED(type, name)                                                                                            \
	struct {                                                                                                       \
		type x;                                                                                                \
		unsigned char guard[256];                                                                              \
	} name
#define GUARD(name) (memset(&(name), 0, sizeof(name)), memset((name).guard, 0xa5, sizeof(name).guard))
#define INTACT(name) intact((name).guard, #name)

static void intact(const unsigned char *guard, const char *name)
{
	int i;

	for (i = 0; i < 256; i++)
		if (guard[i] != 0xa5) {
			printf("%s is written beyond its end\n", name);
			exit(1);
		}
}

/* ---- a store that counts commits ---- */

struct counting {
	struct dtss_store store;
	struct dtss_store *next;
	int commits;
};

static struct dtss_store *next(struct dtss_store *store)
{
	return ((struct counting *)store)->next;
}

static int counting_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	return next(store)->ops->info(next(store), ret_info);
}

static int counting_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	return next(store)->ops->load(next(store), ret_data, ret_len);
}

/* It implements only the operations that every store must have. */
static int counting_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	((struct counting *)store)->commits += op->type == DTSS_STORE_COMMIT;
	return op->type > DTSS_STORE_LOG_READ ? DTSS_E_INVALID : next(store)->ops->submit(next(store), op, token);
}

static int counting_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	return next(store)->ops->poll(next(store), ret_done);
}

static int counting_fd(struct dtss_store *store)
{
	return next(store)->ops->fd(next(store));
}

static void counting_close(struct dtss_store *store)
{
	next(store)->ops->close(next(store));
}

static const struct dtss_store_ops counting_ops = { sizeof(struct dtss_store_ops),
						    "counting",
						    counting_info,
						    counting_load,
						    counting_submit,
						    counting_poll,
						    counting_fd,
						    counting_close };

/* ---- the program ---- */

static struct dtss_node *node;
static struct dtss_time now = { 1000000000, 1800000000000000000 };
static int retried; /* An event has reported the retry. */

/* A second passes. */
static void step(void)
{
	GUARDED(struct dtss_event, event);

	now.mono_ns += 1000000000;
	now.wall_ns += 1000000000;
	if (dtss_node_step(node, now) != 0)
		printf("step fails\n");
	for (GUARD(event); dtss_node_event(node, &event.x) == 1; GUARD(event)) {
		INTACT(event);
		retried |= event.x.type == DTSS_EVENT_TASK && event.x.task == 1 && event.x.from == DTSS_TASK_DELAYED &&
			   event.x.to == DTSS_TASK_READY;
	}
}

/* The library must step through the array by the size that a specification had in this release. */
static void submit_two(void)
{
	struct dtss_task_spec specs[2] = { { 0 }, { 0 } };
	struct dtss_request request = { 0 };
	struct dtss_answer answer = { 0 };

	specs[0].size = specs[1].size = sizeof specs[0];
	specs[0].name = "first";
	specs[1].name = "second";
	specs[0].tags = specs[1].tags = (const char *const[]){ "nobody" };
	specs[0].tag_count = specs[1].tag_count = 1;
	request.size = sizeof request;
	request.type = DTSS_REQUEST_SUBMIT;
	request.u.submit.specs = specs;
	request.u.submit.count = 2;
	answer.size = sizeof answer;
	if (dtss_node_request(node, now, &request) != 0)
		printf("two are refused\n");
	while (dtss_node_answer(node, &answer) != 1)
		step();
	printf("submit two: %d, the last is task %d\n", (int)answer.result,
	       answer.result == 0 ? (int)answer.u.submit.ids[1].v : 0);
}

static void submit(const char *key, int32_t exit_max)
{
	static const char *const argv[] = { "make", "it" }, *const tags[] = { "gpu" };
	static const struct dtss_pair labels[] = { { "team", "x" } };
	struct dtss_retry_rule rule = { 1u << DTSS_CAUSE_EXIT, DTSS_RETRY_RETRY, 1, 0 };
	struct dtss_task_spec spec = { 0 };
	dtss_task_id id = { 0 };
	int known;

	rule.exit_max = exit_max;
	spec.size = sizeof spec;
	spec.name = "n";
	spec.key = key;
	spec.argv = argv;
	spec.argc = 2;
	spec.tags = tags;
	spec.tag_count = 1;
	spec.labels = labels;
	spec.label_count = 1;
	spec.retry.attempts_max = 2;
	spec.retry.backoff_ms_min = 10;
	spec.retry.rules = &rule;
	spec.retry.rule_count = 1;
	known = dtss_node_submit(node, now, &spec, &id);
	printf("submit: %d, task %d\n", known, (int)id.v);
}

static void work(int32_t exit_code)
{
	struct dtss_outcome outcome = { 0 };
	GUARDED(struct dtss_work, taken);

	outcome.cause = DTSS_CAUSE_EXIT;
	outcome.exit_code = exit_code;
	for (GUARD(taken); dtss_node_take(node, now, &taken.x) != 1;)
		step();
	INTACT(taken);
	printf("take: task %d, attempt %d, %s %s", (int)taken.x.task.v, (int)taken.x.attempt, taken.x.spec->argv[0],
	       taken.x.spec->argv[1]);
	printf(", finish: %d\n", dtss_node_finish(node, now, taken.x.fence, &outcome));
	step();
}

/* A later release may add other tags. */
static int has_tag(const struct dtss_worker_view *worker, const char *tag)
{
	size_t i;

	for (i = 0; i < worker->tag_count; i++)
		if (strcmp(worker->tags[i], tag) == 0)
			return 1;
	return 0;
}

static void print(const struct dtss_answer *a)
{
	const struct dtss_task_view *task = a->type == DTSS_REQUEST_GET ? a->u.task : NULL;

	printf("answer %d to %d: %d", (int)a->token, (int)a->type, (int)a->result);
	if (a->result == 0 && a->type == DTSS_REQUEST_LIST && a->u.list.count > 0)
		task = a->u.list.tasks[0];
	if (a->result == 0 && task)
		printf(", %s %s=%s, %d attempts, exit %d", dtss_task_state_name(task->state),
		       task->spec->labels[0].name, task->spec->labels[0].value, (int)task->attempt_count,
		       (int)task->attempts[1].outcome.exit_code);
	if (a->result == 0 && a->type == DTSS_REQUEST_STATS)
		printf(", %d submitted, %d grants", (int)a->u.stats->totals[0], (int)a->u.stats->grants);
	if (a->result == 0 && a->type == DTSS_REQUEST_WORKERS)
		printf(", %s with gpu: %d", a->u.workers.workers[0].name, has_tag(&a->u.workers.workers[0], "gpu"));
	if (a->result == DTSS_E_NOT_FOUND)
		printf(", %s", dtss_errname(a->result));
	printf("\n");
}

static void ask(uint32_t type, uint64_t task)
{
	struct dtss_request request;
	GUARDED(struct dtss_answer, answer);

	memset(&request, 0, sizeof request);
	request.size = sizeof request;
	request.token = 7;
	request.type = type;
	request.u.task.v = task;
	if (type == DTSS_REQUEST_LIST) {
		memset(&request.u, 0, sizeof request.u);
		request.u.list.limit = 10;
		request.u.list.name = "n";
	}
	if (dtss_node_request(node, now, &request) != 0)
		printf("request %d fails\n", (int)type);
	GUARD(answer);
	answer.x.size = sizeof answer.x;
	while (dtss_node_answer(node, &answer.x) != 1)
		step();
	INTACT(answer);
	print(&answer.x);
}

/* Drives the engine without a node. */
static void drive(void)
{
	struct dtss_task_spec spec = { 0 };
	struct dtss_sched *sched = NULL;
	dtss_task_id id = { 0 };
	GUARDED(struct dtss_batch, batch);
	GUARDED(struct dtss_task_view, view);
	GUARDED(struct dtss_explanation, why);

	GUARD(batch);
	GUARD(view);
	GUARD(why);
	spec.size = sizeof spec;
	spec.payload = "bytes";
	spec.payload_len = 5;
	if (dtss_sched_create(&sched, NULL, dtss_mem_libc()) != 0 || dtss_sched_lead(sched, now, 1) != 0 ||
	    dtss_sched_submit(sched, now, &spec, &id) != 0 || dtss_sched_task_get(sched, id, &view.x) != 0)
		printf("the engine refuses\n");
	why.x.size = sizeof why.x;
	printf("why: %d", dtss_sched_explain(sched, now, id, &why.x));
	printf(" %d, batch: %d", (int)why.x.why, dtss_sched_batch(sched, &batch.x));
	printf(" with task %d: %d\n", (int)view.x.id.v, batch.x.record_count > 0 && batch.x.event_count > 0);
	INTACT(batch);
	INTACT(view);
	INTACT(why);
	dtss_sched_destroy(sched);
}

int main(void)
{
	static const char *const tags[] = { "gpu" };
	struct dtss_node_config cfg = { 0 };
	struct counting store = { { &counting_ops }, NULL, 0 };
	GUARDED(struct dtss_node_info, info);
	GUARDED(struct dtss_stats, stats);

	cfg.size = sizeof cfg;
	cfg.store = &store.store;
	cfg.tags = tags;
	cfg.tag_count = 1;
	if (dtss_memory_open(&store.next, NULL) != 0 || dtss_node_open(&node, &cfg, now) != 0)
		return 1;
	submit("k", 5);
	submit("k", 5);
	submit("k", 6);
	work(3);
	work(0);
	ask(DTSS_REQUEST_GET, 1);
	ask(DTSS_REQUEST_GET, 4711);
	ask(DTSS_REQUEST_LIST, 0);
	ask(DTSS_REQUEST_STATS, 0);
	ask(DTSS_REQUEST_WORKERS, 0);
	submit_two();
	GUARD(info);
	info.x.size = sizeof info.x;
	dtss_node_info(node, &info.x);
	INTACT(info);
	GUARD(stats);
	stats.x.size = sizeof stats.x;
	dtss_sched_stats(dtss_node_sched(node), &stats.x);
	INTACT(stats);
	printf("%s leads: %d, epoch %d, %d succeeded, it committed: %d, and said that it retries: %d\n", info.x.store,
	       info.x.state == DTSS_NODE_LEADING, (int)info.x.epoch, (int)stats.x.totals[DTSS_TASK_SUCCEEDED],
	       store.commits > 0, retried);
	dtss_node_close(node);
	drive();
	return 0;
}
