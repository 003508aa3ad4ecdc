/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include "support/cells/cell_net.h"

/*
 * A large deployment in virtual time, with the real node, router and agent engine. tests/proof/million.sh runs the full size.
 *
 * First, all cells run together and accept keyed tasks for a queue that is spread over them. Then each cell runs its fleet alone,
 * as if it were cut off from the others. This bounds the memory, and hides nothing, because an agent talks only to its own cell.
 */
#define NS_PER_MS UINT64_C(1000000)
#define KEYS_PER_CELL 100
#define TASKS_PER_WORKER 2
#define BATCH 100
#define TICK_MS 250
#define WORK_MS 4000         /* A task runs for one to two times this long. */
#define WORKER_CRASH_MS 2000 /* Then 2% of the workers crash, and half of those stay down. */
#define LEADER_CRASH_MS 5000
#define LEADER_BACK_MS 7000
#define END_MS_MAX 120000
#define LOSS_PERCENT 1 /* of the messages */

/* ck_assert() writes to a pipe even if it passes, which is too slow here. */
#define MUST(condition) ((condition) ? (void)0 : ck_abort_msg("%s", #condition))

Suite *suite_torture_many_cells(void);

struct task {
	uint8_t running, completions;
	uint8_t may_repeat; /* Its worker crashed before the scheduler had acknowledged the outcome. */
};

struct worker {
	struct dtss_agent *agent; /* NULL: It is down. */
	uint64_t due_ns;
	uint64_t fence, end_ns; /* of its process; end_ns is DTSS_NEVER without one */
	struct task *task;      /* of its last process, until the outcome is acknowledged */
};

struct fleet {
	struct dtss_transport transport; /* first */
	uint32_t cell;
	struct dtss_node *node;
	struct worker *workers;
	struct task *tasks;
	size_t task_count;
	uint8_t *mail; /* encoded heartbeats for the scheduler, each after its length */
	size_t mail_len, mail_read, mail_cap;
	struct dtss_message *polled;
};

static struct cell_net net;
static uint32_t cell_count, worker_count; /* workers of one cell */
static uint64_t random_state = 1;
static struct {
	uint64_t tasks, messages, crashes, repeats, longest_ms;
} total;

static uint64_t random_below(uint64_t n)
{
	random_state = random_state * UINT64_C(6364136223846793005) + 1;
	return (random_state >> 33) % n;
}

static int is_lost(void)
{
	total.messages++;
	return random_below(100) < LOSS_PERCENT;
}

static struct dtss_task_spec spec_of(const char *key)
{
	return (struct dtss_task_spec){
		.size = sizeof(struct dtss_task_spec), .key = key, .payload = "x", .payload_len = 1
	};
}

/* ---- all cells together ---- */

static void spread_the_queue(void)
{
	for (uint32_t cell = 0; cell < cell_count; cell++)
		net.numbers[0][cell] = (uint8_t)cell;
	net.placements[0] = (struct cell_placement){ .queue = "default", .version = net.map.version + 1 };
	net.placements[0].cells = (struct cell_list){ net.numbers[0], cell_count };
	net.map.placement_count = 1;
	net_publish(&net);
}

static void submit_keys(uint32_t entry, uint32_t group, dtss_task_id ret_ids[KEYS_PER_CELL])
{
	struct dtss_task_spec specs[KEYS_PER_CELL];
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, KEYS_PER_CELL } };
	char keys[KEYS_PER_CELL][24];
	struct dtss_answer answer;

	for (unsigned i = 0; i < KEYS_PER_CELL; i++) {
		(void)snprintf(keys[i], sizeof keys[i], "%u/%u", (unsigned)group, i);
		specs[i] = spec_of(keys[i]);
	}
	ck_assert_int_eq(net_ask(&net, entry, &request, &answer), 0);
	memcpy(ret_ids, answer.u.submit.ids, KEYS_PER_CELL * sizeof *ret_ids);
}

/* Every key goes through two entry cells. Counts the tasks that each cell has acknowledged. */
static void route_keys(size_t ret_counts[NET_CELLS_MAX])
{
	dtss_task_id first[KEYS_PER_CELL], second[KEYS_PER_CELL];

	for (uint32_t entry = 0; entry < cell_count; entry++) {
		submit_keys(entry, entry, first);
		submit_keys((entry + 1) % cell_count, entry, second);
		for (size_t i = 0; i < KEYS_PER_CELL; i++) {
			MUST(first[i].v == second[i].v && DTSS_TASK_CELL(first[i].v) < cell_count);
			ret_counts[DTSS_TASK_CELL(first[i].v)]++;
		}
	}
}

/* ---- the network of one cell ---- */

static int fleet_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *message)
{
	struct worker *w = &((struct fleet *)transport)->workers[strtoul(peer + 1, NULL, 10)];

	if (w->agent != NULL && !is_lost()) {
		MUST(dtss_agent_message(w->agent, net_now(&net), message) == 0);
		w->due_ns = 0;
	}
	return 0;
}

static int fleet_poll(struct dtss_transport *transport, const struct dtss_message **ret_message, const char **ret_peer)
{
	struct fleet *f = (struct fleet *)transport;
	size_t len;

	dtss_message_free(f->polled, dtss_mem_libc());
	f->polled = NULL;
	if (f->mail_read == f->mail_len)
		return 0;
	memcpy(&len, f->mail + f->mail_read, sizeof len);
	MUST(dtss_message_decode(f->mail + f->mail_read + sizeof len, len, dtss_mem_libc(), &f->polled) == 0);
	f->mail_read += sizeof len + len;
	*ret_message = f->polled;
	*ret_peer = f->polled->u.heartbeat.heartbeat.name;
	return 1;
}

static int fleet_fd(struct dtss_transport *transport)
{
	(void)transport;
	return -1;
}

static void fleet_close(struct dtss_transport *transport)
{
	(void)transport;
}

static const struct dtss_transport_ops fleet_ops = { .size = sizeof fleet_ops,
						     .name = "fleet",
						     .send = fleet_send,
						     .poll = fleet_poll,
						     .fd = fleet_fd,
						     .close = fleet_close };

static void fleet_post(struct fleet *f, const struct dtss_message *message)
{
	const size_t at = f->mail_len + sizeof at;
	size_t len;

	if (f->node == NULL || is_lost())
		return;
	MUST(at < f->mail_cap);
	len = dtss_message_encode(message, f->mail + at, f->mail_cap - at);
	MUST(len <= f->mail_cap - at);
	memcpy(f->mail + f->mail_len, &len, sizeof len);
	f->mail_len = at + len;
}

/* ---- workers ---- */

static void worker_start(struct worker *w, uint32_t number, uint64_t incarnation)
{
	char name[16];
	const struct dtss_agent_config config = {
		.size = sizeof config, .name = name, .incarnation = incarnation, .release = DTSS_RELEASE
	};

	(void)snprintf(name, sizeof name, "w%u", (unsigned)number);
	*w = (struct worker){ .end_ns = DTSS_NEVER };
	MUST(dtss_agent_create(&w->agent, &config, dtss_mem_libc()) == 0);
}

static void worker_crash(struct worker *w)
{
	if (w->task != NULL) {
		w->task->running = 0;
		w->task->may_repeat = 1;
	}
	dtss_agent_destroy(w->agent);
	*w = (struct worker){ .due_ns = DTSS_NEVER, .end_ns = DTSS_NEVER };
	total.crashes++;
}

static void process_start(struct fleet *f, struct worker *w, const struct dtss_agent_start start)
{
	const uint64_t at = start.task.v - DTSS_CELL_FIRST_ID(f->cell);

	MUST(at < f->task_count && w->end_ns == DTSS_NEVER);
	w->task = &f->tasks[at];
	MUST(!w->task->running); /* X6 */
	w->task->running = 1;
	w->fence = start.fence;
	w->end_ns = net.ns + (WORK_MS + random_below(WORK_MS)) * NS_PER_MS;
	MUST(dtss_agent_started(w->agent, net_now(&net), start.fence) == 0);
}

static void worker_turn(struct fleet *f, struct worker *w)
{
	struct dtss_agent_action action = { .size = sizeof action };

	if (w->end_ns <= net.ns) {
		w->end_ns = DTSS_NEVER;
		w->task->running = 0;
		w->task->completions++;
		MUST(dtss_agent_ended(w->agent, net_now(&net), w->fence,
				      &(struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT }) == 0);
	}
	(void)dtss_agent_tick(w->agent, net_now(&net));
	while (dtss_agent_next_action(w->agent, &action) == 1) {
		if (action.type == DTSS_AGENT_START)
			process_start(f, w, action.u.start);
		else if (action.type == DTSS_AGENT_SEND)
			fleet_post(f, action.u.message);
		else if (action.type != DTSS_AGENT_FORGET)
			ck_abort_msg("cell %u: a healthy worker lost its lease", (unsigned)f->cell);
		else if (action.u.forget.fence == w->fence)
			w->task = NULL;
	}
	w->due_ns = dtss_agent_next_ns(w->agent) < w->end_ns ? dtss_agent_next_ns(w->agent) : w->end_ns;
}

/* ---- one cell alone ---- */

static void leader_start(struct fleet *f)
{
	const struct dtss_config sched = { .size = sizeof sched, .cell = f->cell };
	struct dtss_node_config config = { .size = sizeof config, .sched = &sched, .transport = &f->transport };

	ck_assert_int_eq(forgetful_open(&net.cells[f->cell].store, 0, &config.store), 0);
	ck_assert_int_eq(dtss_node_open(&f->node, &config, net_now(&net)), 0);
}

static void leader_turn(struct fleet *f)
{
	while (f->mail_read < f->mail_len || dtss_node_next_ns(f->node) <= net.ns)
		MUST(dtss_node_step(f->node, net_now(&net)) == 0);
	f->mail_read = f->mail_len = 0;
}

static struct dtss_stats leader_stats(const struct fleet *f)
{
	struct dtss_stats stats = { .size = sizeof stats };

	if (f->node != NULL)
		dtss_sched_stats(dtss_node_sched(f->node), &stats);
	return stats;
}

static void submit_local(struct fleet *f, size_t count)
{
	struct dtss_task_spec specs[BATCH];
	struct dtss_request request = { .size = sizeof request,
					.type = DTSS_REQUEST_SUBMIT,
					.u.submit = { specs, BATCH } };
	struct dtss_answer answer;

	for (size_t i = 0; i < BATCH; i++)
		specs[i] = spec_of(NULL);
	for (size_t end = f->task_count + count; f->task_count < end; f->task_count += BATCH) {
		MUST(dtss_node_request(f->node, net_now(&net), &request) == 0);
		leader_turn(f);
		MUST(dtss_node_answer(f->node, &answer) == 1 && answer.result == 0);
		MUST(answer.u.submit.ids[0].v == DTSS_CELL_FIRST_ID(f->cell) + f->task_count);
	}
}

static void inject_faults(struct fleet *f, uint64_t ms)
{
	for (uint32_t i = 0; ms == WORKER_CRASH_MS && i < worker_count; i += 50) {
		worker_crash(&f->workers[i]);
		if (i % 100 != 0)
			worker_start(&f->workers[i], i, 2);
	}
	if (ms == LEADER_CRASH_MS) {
		dtss_node_close(f->node);
		f->node = NULL;
	}
	if (ms == LEADER_BACK_MS)
		leader_start(f);
}

static void fleet_run(struct fleet *f)
{
	for (uint64_t ms = 0; leader_stats(f).totals[DTSS_TASK_SUCCEEDED] < f->task_count; ms += TICK_MS) {
		MUST(ms < END_MS_MAX); /* L1 */
		inject_faults(f, ms);
		for (uint32_t i = 0; i < worker_count; i++)
			if (f->workers[i].due_ns <= net.ns)
				worker_turn(f, &f->workers[i]);
		if (f->node != NULL)
			leader_turn(f);
		net.ns += TICK_MS * NS_PER_MS;
		total.longest_ms = ms > total.longest_ms ? ms : total.longest_ms;
	}
}

static void fleet_check(const struct fleet *f)
{
	const struct dtss_stats stats = leader_stats(f);
	struct dtss_violation violation;

	ck_assert_uint_eq(stats.totals[0], f->task_count);
	ck_assert_uint_eq(stats.workers[DTSS_WORKER_ONLINE], worker_count - worker_count / 100);
	ck_assert_uint_le(stats.losses, worker_count / 50);
	ck_assert_uint_eq(dtss_sched_check(dtss_node_sched(f->node), &violation, 1), 0);
	for (size_t i = 0; i < f->task_count; i++) {
		MUST(f->tasks[i].completions == 1 || (f->tasks[i].completions == 2 && f->tasks[i].may_repeat));
		total.repeats += f->tasks[i].may_repeat;
	}
	total.tasks += f->task_count;
}

static void run_cell(uint32_t cell, size_t routed)
{
	struct fleet f = { .transport = { &fleet_ops }, .cell = cell, .task_count = routed };

	f.mail_cap = (size_t)worker_count * 1024;
	f.mail = malloc(f.mail_cap);
	f.workers = calloc(worker_count, sizeof *f.workers);
	f.tasks = calloc(routed + (size_t)worker_count * TASKS_PER_WORKER, sizeof *f.tasks);
	if (f.mail == NULL || f.workers == NULL || f.tasks == NULL)
		abort();
	leader_start(&f);
	submit_local(&f, (size_t)worker_count * TASKS_PER_WORKER);
	for (uint32_t i = 0; i < worker_count; i++)
		worker_start(&f.workers[i], i, 1);
	fleet_run(&f);
	fleet_check(&f);
	dtss_node_close(f.node);
	forgetful_fini(&net.cells[cell].store);
	for (uint32_t i = 0; i < worker_count; i++)
		dtss_agent_destroy(f.workers[i].agent);
	dtss_message_free(f.polled, dtss_mem_libc());
	free(f.tasks);
	free(f.workers);
	free(f.mail);
}

static void report(void)
{
	struct rusage usage;

	(void)getrusage(RUSAGE_SELF, &usage);
	printf("million cells=%u workers=%llu tasks=%llu keys=%u messages=%llu worker_crashes=%llu reruns=%llu "
	       "simulated_s=%llu cpu_s=%ld peak_mb=%ld violations=0\n",
	       (unsigned)cell_count, (unsigned long long)cell_count * worker_count, (unsigned long long)total.tasks,
	       (unsigned)cell_count * KEYS_PER_CELL, (unsigned long long)total.messages,
	       (unsigned long long)total.crashes, (unsigned long long)total.repeats,
	       (unsigned long long)total.longest_ms / 1000, (long)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec),
	       usage.ru_maxrss / 1024);
}

START_TEST(every_task_of_every_cell_runs_once)
{
	const int full = getenv("DTSS_MILLION") != NULL;
	size_t routed[NET_CELLS_MAX] = { 0 };

	cell_count = full ? 100 : 5;
	worker_count = full ? 10000 : 300;
	net_open(&net, cell_count);
	spread_the_queue();
	route_keys(routed);
	for (uint32_t cell = 0; cell < cell_count; cell++)
		net_kill(&net, cell);
	for (uint32_t cell = 0; cell < cell_count; cell++) {
		ck_assert_uint_gt(routed[cell], KEYS_PER_CELL / 2);
		run_cell(cell, routed[cell]);
	}
	if (full)
		report();
}
END_TEST

Suite *suite_torture_many_cells(void)
{
	Suite *s = suite_create("torture/many_cells");
	TCase *tc = tcase_create("many_cells");

	tcase_set_timeout(tc, getenv("DTSS_MILLION") != NULL ? 3600 : 120);
	tcase_add_test(tc, every_task_of_every_cell_runs_once);
	suite_add_tcase(s, tc);
	return s;
}
