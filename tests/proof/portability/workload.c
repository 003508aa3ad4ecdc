/* SPDX-License-Identifier: MIT */
/*
 * A scheduler and four agents run a seeded workload in virtual time, over a network that loses messages. The program prints a
 * digest of every batch, every message and the engine's state, which must be the same on every machine.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss-core.h>

#define CHECK(condition) ((condition) ? (void)0 : fail(__LINE__, #condition))
#define COUNT(array) (sizeof(array) / sizeof *(array))

#define SEED UINT64_C(0x9e3779b97f4a7c15)
#define STEP_MS 100
#define SUBMIT_UNTIL_MS 24000
#define LOSE_WORKER_MS 8000
#define RESTART_MS 22000
#define END_MS 300000
#define LEASE_MS 10000
#define HEARTBEAT_MS 1000
#define SLOTS 3

struct worker {
	struct dtss_agent *agent; /* NULL: it is lost */
	struct job {
		uint64_t fence; /* 0: the slot is free */
		uint64_t end_ms;
		int32_t exit_code;
	} jobs[SLOTS];
};

static const char *const names[] = { "ash", "birch", "cedar", "\xc3\xa9rable" }; /* char is signed on some machines */
static const char *const tags[] = { "gpu", "linux", "\xc3\xa9t\xc3\xa9" };
static struct worker workers[COUNT(names)];
static struct dtss_sched *sched;
static struct dtss_record records[1024]; /* The store. Each owns its data, and its key points into that. */
static size_t record_count;
static uint8_t bytes[65536];
static uint64_t digest = UINT64_C(0xcbf29ce484222325), random_state = SEED, ms, epoch;
static unsigned long batches, messages, loaded;

static void fail(int line, const char *condition)
{
	printf("workload.c:%d: check failed: %s\n", line, condition);
	exit(1);
}

/* FNV-1a, so that the digest does not depend on the hash functions under test. */
static void digest_bytes(size_t len)
{
	CHECK(len <= sizeof bytes);
	for (size_t i = 0; i < len; i++)
		digest = (digest ^ bytes[i]) * UINT64_C(0x100000001b3);
}

static void digest_number(uint64_t number)
{
	for (int i = 0; i < 8; i++)
		bytes[i] = (uint8_t)(number >> 8 * i);
	digest_bytes(8);
}

/* Call it at most once in an expression, because compilers differ in their order of evaluation. */
static uint32_t random_below(uint32_t limit)
{
	random_state = random_state * UINT64_C(6364136223846793005) + 1;
	return (uint32_t)(random_state >> 33) % limit;
}

static struct dtss_time now(void)
{
	return (struct dtss_time){ (5000 + ms) * 1000000, (INT64_C(1800000000000) + (int64_t)ms) * 1000000 };
}

/* ---- the store ---- */

static int record_replaces(const struct dtss_record *r, const struct dtss_record *old)
{
	if (r->flags & DTSS_RECORD_DONE) /* A finished task takes its specification and attempts along. */
		return old->id == r->id;
	return old->kind == r->kind && old->id == r->id && old->sub == r->sub && old->key_len == r->key_len &&
	       (r->key_len == 0 || memcmp(old->key, r->key, r->key_len) == 0);
}

static void store_record(const struct dtss_record *r)
{
	void *copy;

	for (size_t i = record_count; i-- > 0;)
		if (record_replaces(r, &records[i])) {
			free((void *)records[i].data);
			records[i] = records[--record_count];
		}
	if (r->flags != 0 || r->kind == DTSS_RECORD_ARCHIVE)
		return;
	copy = malloc(r->len);
	CHECK(copy != NULL && record_count < COUNT(records));
	records[record_count].data = memcpy(copy, r->data, r->len);
	CHECK(dtss_record_peek(copy, r->len, &records[record_count++]) == 0);
}

static void store_batches(void)
{
	struct dtss_batch batch = { .size = sizeof batch }, *copy;

	while (dtss_sched_batch(sched, &batch) == 1) {
		size_t len = dtss_batch_encode(&batch, bytes, sizeof bytes);

		digest_bytes(len);
		CHECK(dtss_batch_decode(bytes, len, dtss_mem_libc(), &copy) == 0);
		for (size_t i = 0; i < copy->record_count; i++)
			store_record(&copy->records[i]);
		dtss_sched_stored(sched, now(), copy->last_seq);
		dtss_batch_free(copy, dtss_mem_libc());
		batches++;
	}
}

/* Replaces the scheduler, if there is one, with one that has loaded the stored records. */
static void start_scheduler(void)
{
	const struct dtss_config cfg = { .size = sizeof cfg,
					 .seed = SEED,
					 .lease_ms = LEASE_MS,
					 .heartbeat_ms = HEARTBEAT_MS,
					 .suspicious_ms = 4000,
					 .offline_ms = 8000 };
	struct dtss_sched *old = sched;

	CHECK(dtss_sched_create(&sched, &cfg, dtss_mem_libc()) == 0);
	for (size_t i = 0; i < record_count; i++, loaded++)
		CHECK(dtss_sched_load(sched, records[i].data, records[i].len) == 0);
	CHECK(old == NULL || dtss_sched_digest(old) == dtss_sched_digest(sched));
	dtss_sched_destroy(old);
	CHECK(dtss_sched_lead(sched, now(), ++epoch) == 0);
}

/* ---- the network ---- */

/* Returns the message as its receiver decodes it, or NULL if it is lost. It is valid until the next use of bytes. */
static struct dtss_message *transmit(const struct dtss_message *message)
{
	struct dtss_message *copy;
	size_t len = dtss_message_encode(message, bytes, sizeof bytes);

	digest_bytes(len);
	messages++;
	if (random_below(16) == 0)
		return NULL;
	CHECK(dtss_message_decode(bytes, len, dtss_mem_libc(), &copy) == 0);
	return copy;
}

static void send_to_worker(struct worker *w, const struct dtss_message *message)
{
	struct dtss_message *copy = transmit(message);

	CHECK(copy == NULL || w->agent == NULL || dtss_agent_message(w->agent, now(), copy) >= 0);
	dtss_message_free(copy, dtss_mem_libc());
}

static void send_to_scheduler(struct worker *w, const struct dtss_message *message)
{
	struct dtss_message *copy = transmit(message),
			    response = { .size = sizeof response, .type = DTSS_MESSAGE_ANSWER };
	struct dtss_ack acks[DTSS_HEARTBEAT_REPORTS_MAX];
	const struct dtss_message_heartbeat *m;

	if (copy == NULL)
		return;
	m = &copy->u.heartbeat;
	for (size_t i = 0; i < m->report_count; i++) {
		const struct dtss_report *r = &m->reports[i];

		acks[i] = (struct dtss_ack){ r->task, r->fence, r->kind, dtss_sched_report(sched, now(), r) };
	}
	CHECK(dtss_sched_heartbeat(sched, now(), &m->heartbeat) == 0);
	response.u.answer = (struct dtss_message_answer){ .number = m->heartbeat.number,
							  .incarnation = m->heartbeat.incarnation,
							  .epoch = epoch,
							  .identity = "portability",
							  .lease_ms = LEASE_MS,
							  .heartbeat_ms = HEARTBEAT_MS,
							  .acks = acks,
							  .ack_count = m->report_count,
							  .release = DTSS_RELEASE };
	dtss_message_free(copy, dtss_mem_libc());
	store_batches();
	send_to_worker(w, &response);
}

static void run_scheduler(void)
{
	struct dtss_action action = { .size = sizeof action };

	CHECK(dtss_sched_tick(sched, now()) >= 0);
	store_batches();
	while (dtss_sched_next_action(sched, &action) == 1)
		for (size_t i = 0; i < COUNT(names); i++)
			if (action.type == DTSS_ACTION_SEND && strcmp(action.u.send.worker, names[i]) == 0)
				send_to_worker(&workers[i], action.u.send.message);
	digest_number(dtss_sched_digest(sched));
	digest_number(dtss_sched_digest_all(sched));
	digest_number(dtss_sched_next_ns(sched));
}

/* ---- the workers ---- */

static void start_worker(size_t i)
{
	const struct dtss_resource memory = { "memory", (uint64_t)(i + 2) << 32 };
	const struct dtss_agent_config cfg = { .size = sizeof cfg,
					       .name = names[i],
					       .incarnation = UINT64_C(1800000000000) + i,
					       .address = names[i],
					       .tags = tags + i % 2,
					       .tag_count = 2,
					       .resources = &memory,
					       .resource_count = 1,
					       .max_tasks = SLOTS - i % 2,
					       .kill_grace_ms = 500,
					       .release = DTSS_RELEASE };

	CHECK(dtss_agent_create(&workers[i].agent, &cfg, dtss_mem_libc()) == 0);
}

/* The payload is the run time in steps. A third of the attempts fail. */
static void start_job(struct worker *w, const struct dtss_agent_start *start)
{
	struct job *job = w->jobs;
	struct dtss_task_spec *spec;

	while (job->fence != 0)
		CHECK(++job < w->jobs + SLOTS);
	CHECK(dtss_spec_decode(start->spec, start->spec_len, dtss_mem_libc(), &spec) == 0 && spec->payload_len == 1);
	*job = (struct job){ start->fence, ms + (uint64_t)STEP_MS * *(const uint8_t *)spec->payload,
			     random_below(3) == 0 };
	dtss_spec_free(spec, dtss_mem_libc());
	CHECK(dtss_agent_started(w->agent, now(), job->fence) == 0);
}

static void run_worker(struct worker *w)
{
	struct dtss_agent_action action = { .size = sizeof action };

	for (struct job *job = w->jobs; job < w->jobs + SLOTS; job++)
		if (job->fence != 0 && job->end_ms <= ms) {
			const struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = job->exit_code };

			CHECK(dtss_agent_ended(w->agent, now(), job->fence, &outcome) == 0);
			job->fence = 0;
		}
	CHECK(dtss_agent_tick(w->agent, now()) == 0);
	while (dtss_agent_next_action(w->agent, &action) == 1)
		if (action.type == DTSS_AGENT_SEND)
			send_to_scheduler(w, action.u.message);
		else if (action.type == DTSS_AGENT_START)
			start_job(w, &action.u.start);
}

/* ---- the client ---- */

/* Submits a task and a dependent. Every eighth task is an array. */
static void submit_pair(void)
{
	const struct dtss_after first = { .task = { DTSS_TASK_SIBLING + 0 } };
	const struct dtss_resource memory = { "memory", (uint64_t)(1 + random_below(6)) << 30 };
	const uint8_t steps = (uint8_t)(5 + random_below(20));
	struct dtss_task_spec specs[2];
	dtss_task_id ids[2];

	specs[0] = (struct dtss_task_spec){ .size = sizeof *specs,
					    .name = "job",
					    .payload = &steps,
					    .payload_len = 1,
					    .tags = tags + random_below(COUNT(tags)),
					    .tag_count = 1,
					    .resources = &memory,
					    .resource_count = 1,
					    .retry = { .backoff_ms_min = 700, .jitter = DTSS_JITTER_ON } };
	specs[0].priority = (int32_t)random_below(5) - 2;
	specs[0].retry.attempts_max = 1 + random_below(3);
	specs[1] = specs[0];
	specs[1].after = &first;
	specs[1].after_count = 1;
	specs[0].array = ms % 4000 == 0 ? "0-9:3" : NULL;
	CHECK(dtss_sched_submit_many(sched, now(), specs, 2, ids, NULL) == 0);
}

static void place(void)
{
	struct dtss_placement placement;

	if (dtss_sched_place(sched, now(), &tags[1], 1, &placement) == 0)
		digest_number((uint8_t)placement.worker[0]);
}

static int has_live_tasks(struct dtss_stats *stats)
{
	uint64_t live = 0;

	dtss_sched_stats(sched, stats);
	for (size_t i = 0; i < DTSS_TASK_STATES; i++)
		live += stats->live[i];
	return live > 0;
}

int main(void)
{
	struct dtss_stats stats = { .size = sizeof stats };
	struct dtss_violation violation;

	start_scheduler();
	for (size_t i = 0; i < COUNT(workers); i++)
		start_worker(i);
	for (; ms < SUBMIT_UNTIL_MS || has_live_tasks(&stats); ms += STEP_MS) {
		CHECK(ms < END_MS);
		if (ms == RESTART_MS)
			start_scheduler();
		if (ms == LOSE_WORKER_MS) {
			dtss_agent_destroy(workers[0].agent);
			workers[0].agent = NULL;
		}
		if (ms < SUBMIT_UNTIL_MS && ms % 500 == 0)
			submit_pair();
		if (ms % 3000 == 100)
			place();
		for (size_t i = 0; i < COUNT(workers); i++)
			if (workers[i].agent != NULL)
				run_worker(&workers[i]);
		run_scheduler();
		CHECK(dtss_sched_check(sched, &violation, 1) == 0);
	}

	/* Equal digests would mean little if the workload had not reached these features. */
	CHECK(stats.retries > 0 && stats.losses > 0 && stats.placements > 0 && loaded > 0);
	CHECK(stats.totals[DTSS_TASK_SUCCEEDED] > 0 && stats.totals[DTSS_TASK_FAILED] > 0);
	CHECK(stats.totals[DTSS_TASK_SKIPPED] > 0 && stats.workers[DTSS_WORKER_OFFLINE] == 1);
	printf("digest=%08lx%08lx tasks=%lu retries=%lu losses=%lu loaded=%lu batches=%lu messages=%lu\n",
	       (unsigned long)(digest >> 32), (unsigned long)(digest & 0xffffffff), (unsigned long)stats.totals[0],
	       (unsigned long)stats.retries, (unsigned long)stats.losses, loaded, batches, messages);
	return 0;
}
