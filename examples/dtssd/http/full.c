/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdio.h>
#include <string.h>
#include "dtssd/member/membership.h"

static uint64_t or_default(uint64_t set, uint64_t otherwise)
{
	return set ? set : otherwise;
}

/* The node prunes finished tasks and idempotency keys, so only unfinished tasks can keep the store full. */
static void explain_store_size(struct problem *p, const struct server *s)
{
	const struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_store *store = s->membership->store;
	struct dtss_store_info info = { .size = sizeof info };
	struct dtss_stats stats = { .size = sizeof stats };
	unsigned long long unfinished = 0;
	char cause[160] = "; try again when the scheduler has removed finished tasks and old keys, or";

	(void)store->ops->info(store, &info);
	if (sched)
		dtss_sched_stats(sched, &stats);
	for (uint32_t state = 1; state < DTSS_TASK_SUCCEEDED; state++)
		unfinished += stats.live[state];
	if (unfinished > 0)
		snprintf(
			cause, sizeof cause,
			" with unfinished tasks (%llu) and the results that they need; wait for tasks to finish, cancel some, or",
			unfinished);
	snprintf(p->sentence, sizeof p->sentence,
		 "the store has reached its size limit of %llu bytes%s raise %s; see dtss_stores(7)",
		 (unsigned long long)info.bytes_max, cause, store_limit_name(s->node, &info));
}

/* The server of a shared store is full, not this machine's disk. Nothing was written, and the code makes clients retry. */
static void explain_no_space(struct problem *p, struct dtss_store *store)
{
	struct dtss_store_info info = { .size = sizeof info };

	if (store->ops->info(store, &info) != 0 || !info.problem[0])
		return;
	problem_set(p, DTSS_E_AGAIN, "the store is unavailable: %s", info.problem);
	p->reason = DTSS_REASON_STORE_UNAVAILABLE;
}

/* The engine knows that there is no room, and dtssd knows the setting. */
static void explain_setting(struct problem *p, const char *setting, uint64_t allowed)
{
	const size_t len = strlen(p->sentence);

	snprintf(p->sentence + len, sizeof p->sentence - len, ": the setting %s allows %llu, see dtssd.conf(5)",
		 setting, (unsigned long long)allowed);
}

static void explain_max_waiting(struct problem *p)
{
	snprintf(
		p->sentence, sizeof p->sentence,
		"%s: %s, or ask an operator to raise the queue's max_waiting; dtss queue ls shows the limit, which counts each index of an array",
		p->field,
		p->code == DTSS_E_FULL ? "the queue is full; try again later" :
					 "the queue cannot hold this many waiting tasks; submit fewer at once");
}

int problem_is_about_run(const struct dtss_answer *answer)
{
	const char *field = answer->problem.field;

	if (!field || !answer->problem.expected || !answer->problem.expected[0] || answer->result == DTSS_E_DENIED)
		return 0;
	return strcmp(field, "run") == 0 || strcmp(field, "parameters") == 0 ||
	       (answer->type == DTSS_REQUEST_RUNS && strcmp(field, "task") == 0);
}

void problem_of_answer(struct problem *p, const struct server *s, const struct dtss_answer *answer, long element)
{
	const struct dtss_config *c = s->sched;
	const uint64_t tasks = or_default(c->tasks_max, DTSS_TASKS_MAX_DEFAULT);

	problem_of(p, answer->result, &answer->problem, element);
	p->reason = dtss_node_answer_reason(s->node, answer);
	if (problem_is_about_run(answer))
		snprintf(p->sentence, sizeof p->sentence, "%s", answer->problem.expected);
	if (dtss_warning_bit(p->reason) != 0) /* The message can be longer than p->expected. */
		snprintf(p->sentence, sizeof p->sentence, "%.32s: expected %.468s", p->field, answer->problem.expected);
	if (answer->result == DTSS_E_REUSED)
		problem_field(p, DTSS_E_REUSED, ONCE_HEADER, "a key that has not been used for a different request");
	if (p->reason == DTSS_REASON_STORE_FULL && answer->problem.field && strcmp(answer->problem.field, "tasks") == 0)
		snprintf(
			p->sentence, sizeof p->sentence,
			"the unfinished tasks fill the scheduler's memory: the setting tasks_bytes_max allows %llu bytes; "
			"wait for tasks to finish, or cancel some",
			(unsigned long long)s->tasks_bytes_max);
	else if (s->membership && p->reason == DTSS_REASON_STORE_FULL)
		explain_store_size(p, s);
	if (s->membership && answer->result == DTSS_E_NOSPC)
		explain_no_space(p, s->membership->store);
	if (p->reason == DTSS_REASON_QUEUE_FULL)
		explain_max_waiting(p);
	else if (p->reason == DTSS_REASON_TOO_MANY_TASKS)
		explain_setting(p, "tasks_max", tasks);
	else if (p->reason == DTSS_REASON_TOO_MANY_WAITING)
		explain_setting(p, "queue_tasks_max", or_default(c->queue_tasks_max, tasks));
	else if (p->reason == DTSS_REASON_TOO_MANY_QUEUES)
		explain_setting(p, "queues_max", or_default(c->queues_max, DTSS_QUEUES_MAX_DEFAULT));
	else if (p->reason == DTSS_REASON_TOO_MANY_WORKERS)
		explain_setting(p, "workers_max", or_default(c->workers_max, DTSS_WORKERS_MAX_DEFAULT));
}
