/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/codec/link_same.h"
#include "support/codec/link_samples.h"

static void same_verdict(const struct dtss_wait_result *sample, const struct dtss_wait_result *got)
{
	struct dtss_wait_result copy;

	BEGIN(got);
	ck_assert_mem_eq(got->value, sample->value, sample->value_len);
	SEEN(value);
	END();
}

static void same_pending_wait(const struct dtss_pending_wait *sample, const struct dtss_pending_wait *got)
{
	struct dtss_pending_wait copy;

	BEGIN(got);
	TEXT(step);
	TEXT(message_name);
	for (size_t i = 0; i < sample->job_count; i++)
		ck_assert_uint_eq(got->jobs[i].v, sample->jobs[i].v);
	SEEN(jobs);
	END();
}

static void same_unread(const struct dtss_unread_message *sample, const struct dtss_unread_message *got)
{
	struct dtss_unread_message copy;

	BEGIN(got);
	TEXT(name);
	if (sample->value != NULL) {
		ck_assert_mem_eq(got->value, sample->value, sample->value_len);
		SEEN(value);
	}
	END();
}

static void same_mailbox(const struct dtss_mailbox *sample, const struct dtss_mailbox *got)
{
	struct dtss_mailbox copy;

	BEGIN(got);
	for (size_t i = 0; i < sample->wait_count; i++)
		same_pending_wait(&sample->waits[i], &got->waits[i]);
	for (size_t i = 0; i < sample->message_count; i++)
		same_unread(&sample->messages[i], &got->messages[i]);
	SEEN(waits);
	SEEN(messages);
	END();
}

static void same_values(const struct dtss_values_page *sample, const struct dtss_values_page *got)
{
	struct dtss_values_page copy;

	BEGIN(got);
	ck_assert_mem_eq(got->data, sample->data, sample->len);
	SEEN(data);
	END();
}

static void same_attempts(const struct dtss_attempt_view *sample, const struct dtss_attempt_view *got, size_t count)
{
	struct dtss_attempt_view copy;

	for (; count > 0; count--, sample++, got++) {
		BEGIN(got);
		TEXT(worker);
		TEXT(outcome.detail);
		END();
	}
}

static void same_task(const struct dtss_task_view *sample, const struct dtss_task_view *got)
{
	struct dtss_task_view copy;

	BEGIN(got);
	link_same_spec(sample->spec, got->spec);
	SEEN(spec);
	ck_assert_uint_eq(got->attempt_count, sample->attempt_count);
	same_attempts(sample->attempts, got->attempts, sample->attempt_count);
	SEEN(attempts);
	END();
}

static void same_explanation(const struct dtss_explanation *sample, const struct dtss_explanation *got)
{
	struct dtss_explanation copy;

	BEGIN(got);
	TEXT(subject);
	TEXT(near);
	TEXT(text);
	END();
}

static void same_eta(const struct dtss_eta *sample, const struct dtss_eta *got)
{
	struct dtss_eta copy;

	BEGIN(got);
	TEXT(text);
	END();
}

static void same_health(const struct dtss_answer *sample, const struct dtss_answer *got)
{
	static const struct dtss_worker_health none;

	for (size_t i = 0; i < sample->u.workers.count && i < got->u.workers.count; i++) {
		const struct dtss_worker_health *a = sample->u.workers.health ? &sample->u.workers.health[i] : &none;
		const struct dtss_worker_health *b = got->u.workers.health ? &got->u.workers.health[i] : &none;

		ck_assert(a->pauses == b->pauses && a->trial_ns == b->trial_ns && a->task.v == b->task.v);
		ck_assert_pstr_eq(a->reason, b->reason);
	}
}

static void same_processes(const struct dtss_answer *sample, const struct dtss_answer *got)
{
	static const struct dtss_worker_process none;

	for (size_t i = 0; i < sample->u.workers.count && i < got->u.workers.count; i++) {
		const struct dtss_worker_process *a = sample->u.workers.processes ? &sample->u.workers.processes[i] :
										    &none;
		const struct dtss_worker_process *b = got->u.workers.processes ? &got->u.workers.processes[i] : &none;

		ck_assert(a->pid == b->pid && a->started_ns == b->started_ns);
		ck_assert_pstr_eq(a->host, b->host);
	}
}

static void same_worker(const struct dtss_worker_view *sample, const struct dtss_worker_view *got)
{
	struct dtss_worker_view copy;

	BEGIN(got);
	TEXT(name);
	TEXT(address);
	ck_assert_uint_eq(got->tag_count, sample->tag_count);
	link_same_texts(sample->tags, got->tags, sample->tag_count);
	SEEN(tags);
	ck_assert_uint_eq(got->resource_count, sample->resource_count);
	link_same_resources(sample->resources, got->resources, sample->resource_count);
	SEEN(resources);
	END();
}

static void same_schedule_view(const struct dtss_schedule_view *sample, const struct dtss_schedule_view *got)
{
	struct dtss_schedule_view copy;

	BEGIN(got);
	link_same_schedule(sample->schedule, got->schedule);
	SEEN(schedule);
	END();
}

static void same_group(const struct dtss_group *sample, const struct dtss_group *got)
{
	struct dtss_group copy;

	BEGIN(got);
	TEXT(name);
	END();
}

static void same_queue_view(const struct dtss_queue_view *sample, const struct dtss_queue_view *got)
{
	struct dtss_queue_view copy;

	BEGIN(got);
	TEXT(queue);
	END();
}

static void same_limit_view(const struct dtss_limit_view *sample, const struct dtss_limit_view *got)
{
	struct dtss_limit_view copy;

	BEGIN(got);
	TEXT(key);
	TEXT(owner);
	END();
}

static void same_queue_counts(const struct dtss_queue_counts *sample, const struct dtss_queue_counts *got)
{
	struct dtss_queue_counts copy;

	BEGIN(got);
	TEXT(name);
	same_queue_view(sample->view, got->view);
	SEEN(view);
	END();
}

static void same_repair(const struct dtss_repair *sample, const struct dtss_repair *got)
{
	struct dtss_repair copy;

	BEGIN(got);
	TEXT(run);
	TEXT(task);
	TEXT(indices);
	TEXT(subject);
	END();
}

static void same_run(const struct dtss_run *sample, const struct dtss_run *got)
{
	struct dtss_run copy;

	BEGIN(got);
	TEXT(name);
	TEXT(workflow);
	TEXT(schedule);
	TEXT(owner);
	TEXT(queue);
	TEXT(local_time);
	TEXT(commit);
	link_same_parameters(sample->parameters, got->parameters, sample->parameter_count);
	SEEN(parameters);
	link_same_texts(sample->selected, got->selected, sample->selected_count);
	SEEN(selected);
	for (size_t i = 0; i < sample->stale_count && i < got->stale_count; i++)
		same_repair(&sample->stale[i], &got->stale[i]);
	SEEN(stale);
	END();
}

static void same_run_page(const struct dtss_run_page *sample, const struct dtss_run_page *got)
{
	struct dtss_run_page copy;

	BEGIN(got);
	for (size_t i = 0; i < sample->count && i < got->count; i++)
		same_run(sample->runs[i], got->runs[i]);
	SEEN(runs);
	for (size_t i = 0; i < sample->plan_count && i < got->plan_count; i++)
		same_repair(&sample->plan[i], &got->plan[i]);
	SEEN(plan);
	link_same_workflow(sample->workflow, got->workflow);
	SEEN(workflow);
	END();
}

/* With arrays, whose counts are compared with all else. */
static void same_lists(const struct dtss_answer *sample, const struct dtss_answer *got, struct dtss_answer *ret_copy)
{
	size_t i;

	if (sample->type == DTSS_REQUEST_LIST || sample->type == DTSS_REQUEST_FIND) {
		for (i = 0; i < sample->u.list.count && i < got->u.list.count; i++)
			same_task(sample->u.list.tasks[i], got->u.list.tasks[i]);
		ret_copy->u.list.tasks = sample->u.list.tasks;
	} else if (sample->type == DTSS_REQUEST_WORKERS) {
		for (i = 0; i < sample->u.workers.count && i < got->u.workers.count; i++)
			same_worker(&sample->u.workers.workers[i], &got->u.workers.workers[i]);
		same_health(sample, got);
		same_processes(sample, got);
		ret_copy->u.workers.processes = sample->u.workers.processes;
		ret_copy->u.workers.health = sample->u.workers.health;
		ret_copy->u.workers.workers = sample->u.workers.workers;
	} else if (sample->type == DTSS_REQUEST_EVENTS) {
		ck_assert_uint_eq(got->u.events.count, sample->u.events.count);
		if (sample->u.events.count > 0)
			ck_assert_mem_eq(got->u.events.events, sample->u.events.events,
					 sample->u.events.count * sizeof *sample->u.events.events);
		link_same_texts(sample->u.events.actors, got->u.events.actors, sample->u.events.count);
		ret_copy->u.events.events = sample->u.events.events;
		ret_copy->u.events.actors = sample->u.events.actors;
	} else if (sample->type == DTSS_REQUEST_SCHEDULE && sample->u.schedules.views != NULL) {
		for (i = 0; i < sample->u.schedules.count && i < got->u.schedules.count; i++)
			same_schedule_view(&sample->u.schedules.views[i], &got->u.schedules.views[i]);
		ret_copy->u.schedules.views = sample->u.schedules.views;
	} else if (sample->type == DTSS_REQUEST_GROUP || sample->type == DTSS_REQUEST_GROUPS) {
		for (i = 0; i < sample->u.groups.count && i < got->u.groups.count; i++)
			same_group(&sample->u.groups.groups[i], &got->u.groups.groups[i]);
		ret_copy->u.groups.groups = sample->u.groups.groups;
	} else if (sample->type == DTSS_REQUEST_QUEUES) {
		for (i = 0; i < sample->u.queues.count && i < got->u.queues.count; i++)
			same_queue_counts(&sample->u.queues.queues[i], &got->u.queues.queues[i]);
		ret_copy->u.queues.queues = sample->u.queues.queues;
	} else if (sample->type == DTSS_REQUEST_LIMITS || sample->type == DTSS_REQUEST_LIMIT_SET) {
		for (i = 0; i < sample->u.limits.count && i < got->u.limits.count; i++)
			same_limit_view(sample->u.limits.views[i], got->u.limits.views[i]);
		ret_copy->u.limits.views = sample->u.limits.views;
	}
}

static void same_answer(const struct dtss_answer *sample, const struct dtss_answer *got)
{
	struct dtss_answer copy;

	BEGIN(got);
	TEXT(problem.field);
	TEXT(problem.expected);
	if (sample->result == 0)
		same_lists(sample, got, &copy);
	if (sample->result < 0) {
		END();
		return;
	}
	if (sample->type == DTSS_REQUEST_SUBMIT) {
		ck_assert_uint_eq(got->u.submit.count, sample->u.submit.count);
		ck_assert_mem_eq(got->u.submit.ids, sample->u.submit.ids,
				 sample->u.submit.count * sizeof(dtss_task_id));
		SEEN(u.submit.ids);
		ck_assert_mem_eq(got->u.submit.known, sample->u.submit.known, sample->u.submit.count);
		SEEN(u.submit.known);
	} else if (sample->type == DTSS_REQUEST_GET) {
		same_task(sample->u.task, got->u.task);
		SEEN(u.task);
	} else if (sample->type == DTSS_REQUEST_EXPLAIN) {
		same_explanation(sample->u.explanation, got->u.explanation);
		SEEN(u.explanation);
	} else if (sample->type == DTSS_REQUEST_ETA) {
		same_eta(sample->u.eta, got->u.eta);
		SEEN(u.eta);
	} else if (sample->type == DTSS_REQUEST_QUEUE_SET) {
		same_queue_view(sample->u.queue, got->u.queue);
		SEEN(u.queue);
	} else if (sample->type == DTSS_REQUEST_RUNS) {
		same_run_page(sample->u.runs, got->u.runs);
		SEEN(u.runs);
	} else if (sample->type == DTSS_REQUEST_WAIT) {
		same_verdict(sample->u.wait, got->u.wait);
		SEEN(u.wait);
	} else if (sample->type == DTSS_REQUEST_MAILBOX) {
		same_mailbox(sample->u.mailbox, got->u.mailbox);
		SEEN(u.mailbox);
	} else if (sample->type == DTSS_REQUEST_VALUES) {
		same_values(sample->u.values, got->u.values);
		SEEN(u.values);
	} else if (sample->type == DTSS_REQUEST_WAIT_CHECK) {
		TEXT(u.wait_check.conflict);
	} else if (sample->type == DTSS_REQUEST_PLACE) {
		TEXT(u.placement.worker);
		TEXT(u.placement.address);
	} else if (sample->type == DTSS_REQUEST_STATS) {
		ck_assert_mem_eq(got->u.stats, sample->u.stats, sizeof *sample->u.stats);
		SEEN(u.stats);
	} else if (sample->type == DTSS_REQUEST_MANY) {
		ck_assert_mem_eq(got->u.many, sample->u.many, sizeof *sample->u.many);
		SEEN(u.many);
	} else if (sample->type == DTSS_REQUEST_LOG_READ) {
		ck_assert_uint_eq(got->u.log.len, sample->u.log.len);
		if (sample->u.log.len > 0)
			ck_assert_mem_eq(got->u.log.data, sample->u.log.data, sample->u.log.len);
		SEEN(u.log.data);
	} else if (sample->type == DTSS_REQUEST_LOG_APPEND) {
		SEEN(u.log.data); /* none */
	}
	END();
}

void link_same_answer(const struct answer_held *sample, const struct answer_held *got)
{
	same_answer(&sample->answer, &got->answer);
	ck_assert_uint_eq(got->link_count, sample->link_count);
	if (sample->link_count > 0)
		ck_assert_mem_eq(got->links, sample->links, sample->link_count * sizeof *sample->links);
}
