/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "support/codec/link_same.h"
#include "support/codec/link_samples.h"

void link_is_full(const void *object, size_t size)
{
	uint64_t word;
	size_t at;

	for (at = 0; at + sizeof word <= size; at += sizeof word) {
		memcpy(&word, (const char *)object + at, sizeof word);
		ck_assert_msg(word != 0, "nothing stands at %zu", at);
	}
}

void link_same_texts(const char *const *sample, const char *const *got, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		ck_assert_pstr_eq(got[i], sample[i]);
}

void link_same_resources(const struct dtss_resource *sample, const struct dtss_resource *got, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		ck_assert_str_eq(got[i].name, sample[i].name);
		ck_assert_uint_eq(got[i].amount, sample[i].amount);
	}
}

/* Their encoding has tests of its own. */
void link_same_spec(const struct dtss_task_spec *sample, const struct dtss_task_spec *got)
{
	size_t len = dtss_spec_encode(sample, NULL, 0);
	uint8_t *a = malloc(2 * len), *b = a + len;

	ck_assert_ptr_nonnull(a);
	(void)dtss_spec_encode(sample, a, len);
	ck_assert_uint_eq(dtss_spec_encode(got, b, len), len);
	ck_assert_mem_eq(b, a, len);
	free(a);
}

static void same_status(const struct dtss_schedule_status *sample, const struct dtss_schedule_status *got)
{
	ck_assert_int_eq(got == NULL, sample == NULL);
	if (got == NULL || sample == NULL)
		return;
	ck_assert_uint_eq(got->unlisted, sample->unlisted);
	ck_assert_uint_eq(got->skip_count, sample->skip_count);
	for (size_t i = 0; i < sample->skip_count; i++)
		ck_assert_mem_eq(&got->skips[i], &sample->skips[i], sizeof *got->skips);
	ck_assert_uint_eq(got->warning_count, sample->warning_count);
	for (size_t i = 0; i < sample->warning_count; i++) {
		ck_assert_mem_eq(&got->warnings[i], &sample->warnings[i], offsetof(struct dtss_warning, message));
		ck_assert_str_eq(got->warnings[i].message, sample->warnings[i].message);
	}
}

void link_same_schedule(const struct dtss_schedule *sample, const struct dtss_schedule *got)
{
	struct dtss_schedule copy;

	BEGIN(got);
	TEXT(name);
	TEXT(when);
	TEXT(signal);
	TEXT(zone);
	TEXT(except);
	TEXT(each);
	TEXT(renamed_from);
	ck_assert_uint_eq(got->task_count, sample->task_count);
	SEEN(task_count);
	ck_assert_ptr_null(got->zone_data); /* The leader keeps the time zone file to itself. */
	ck_assert_uint_eq(got->zone_len, 0);
	SEEN(zone_data);
	SEEN(zone_len);
	same_status(sample->status, got->status);
	SEEN(status);
	for (size_t i = 0; i == 0 || i < sample->task_count; i++)
		link_same_spec(&sample->task[i], &got->task[i]);
	SEEN(task);
	END();
}

void link_same_parameters(const struct dtss_parameter *sample, const struct dtss_parameter *got, size_t count)
{
	struct dtss_parameter copy;

	for (; count > 0; count--, sample++, got++) {
		BEGIN(got);
		TEXT(name);
		TEXT(value);
		END();
	}
}

void link_same_workflow(const struct dtss_workflow *sample, const struct dtss_workflow *got)
{
	struct dtss_workflow copy;

	ck_assert_int_eq(got == NULL, sample == NULL);
	if (sample == NULL)
		return;
	BEGIN(got);
	TEXT(name);
	TEXT(source);
	TEXT(description);
	TEXT(project);
	TEXT(commit);
	link_same_parameters(sample->parameters, got->parameters, sample->parameter_count);
	SEEN(parameters);
	END();
}

/* ---- requests ---- */

static void same_run_request(const struct dtss_run_request *sample, const struct dtss_run_request *got)
{
	struct dtss_run_request copy;

	BEGIN(got);
	TEXT(name);
	TEXT(schedule);
	TEXT(task);
	END();
}

static void same_once(const struct dtss_once *sample, const struct dtss_once *got)
{
	struct dtss_once copy;

	BEGIN(got);
	TEXT(key);
	TEXT(client);
	END();
}

static void same_query(const struct dtss_task_query *sample, const struct dtss_task_query *got)
{
	struct dtss_task_query copy;

	BEGIN(got);
	TEXT(queue);
	TEXT(name);
	TEXT(label_name);
	TEXT(label_value);
	TEXT(worker);
	TEXT(group);
	END();
}

static void same_filter(const struct dtss_task_filter *sample, const struct dtss_task_filter *got)
{
	struct dtss_task_filter copy;

	BEGIN(got);
	TEXT(queue);
	TEXT(name);
	TEXT(label_name);
	TEXT(label_value);
	END();
}

static void same_many(const struct dtss_many *sample, const struct dtss_many *got)
{
	struct dtss_many copy;

	BEGIN(got);
	same_query(sample->query, got->query);
	SEEN(query);
	END();
}

static void same_description(const struct dtss_worker_description *sample, const struct dtss_worker_description *got)
{
	struct dtss_worker_description copy;

	BEGIN(got);
	TEXT(worker);
	TEXT(process.host);
	END();
}

static void same_wait(const struct dtss_wait *sample, const struct dtss_wait *got)
{
	struct dtss_wait copy;

	BEGIN(got);
	TEXT(step);
	TEXT(message_name);
	ck_assert_mem_eq(got->jobs, sample->jobs, sample->job_count * sizeof *sample->jobs);
	SEEN(jobs);
	END();
}

static void same_send(const struct dtss_send *sample, const struct dtss_send *got)
{
	struct dtss_send copy;

	BEGIN(got);
	TEXT(task_key);
	TEXT(queue);
	TEXT(name);
	TEXT(key);
	ck_assert_mem_eq(got->value, sample->value, sample->value_len);
	SEEN(value);
	END();
}

static void same_heartbeat(const struct dtss_heartbeat *sample, const struct dtss_heartbeat *got)
{
	struct dtss_heartbeat copy;

	BEGIN(got);
	TEXT(name);
	TEXT(address);
	link_same_texts(sample->tags, got->tags, sample->tag_count);
	SEEN(tags);
	link_same_resources(sample->resources, got->resources, sample->resource_count);
	SEEN(resources);
	ck_assert_mem_eq(got->held, sample->held, sample->held_count * sizeof *sample->held);
	SEEN(held);
	END();
}

static void same_schedule_request(const struct dtss_schedule_request *sample, const struct dtss_schedule_request *got)
{
	struct dtss_schedule_request copy;

	BEGIN(got);
	TEXT(name);
	TEXT(payload);
	TEXT(signal);
	link_same_schedule(sample->schedule, got->schedule);
	SEEN(schedule);
	END();
}

static void same_queue_settings(const struct dtss_queue_settings *sample, const struct dtss_queue_settings *got)
{
	struct dtss_queue_settings copy;

	BEGIN(got);
	TEXT(queue);
	END();
}

static void same_limit_settings(const struct dtss_limit_settings *sample, const struct dtss_limit_settings *got)
{
	struct dtss_limit_settings copy;

	BEGIN(got);
	TEXT(key);
	TEXT(owner);
	END();
}

static void same_limit_query(const struct dtss_limit_query *sample, const struct dtss_limit_query *got)
{
	struct dtss_limit_query copy;

	BEGIN(got);
	TEXT(key);
	TEXT(owner);
	TEXT(after_key);
	TEXT(after_owner);
	END();
}

static void same_submit(const struct dtss_request *sample, const struct dtss_request *got)
{
	size_t i;

	ck_assert_uint_eq(got->u.submit.count, sample->u.submit.count);
	for (i = 0; i < sample->u.submit.count; i++)
		link_same_spec(&sample->u.submit.specs[i], &got->u.submit.specs[i]);
}

void link_same_request(const struct dtss_request *sample, const struct dtss_request *got)
{
	struct dtss_request copy;

	BEGIN(got);
	TEXT(actor);
	same_once(sample->once, got->once);
	SEEN(once);
	if (sample->type == DTSS_REQUEST_SUBMIT || sample->type == DTSS_REQUEST_CHECK) {
		same_submit(sample, got);
		SEEN(u.submit.specs);
	} else if (sample->type == DTSS_REQUEST_LIST) {
		same_filter(&sample->u.list, &got->u.list);
		SEEN(u.list);
	} else if (sample->type == DTSS_REQUEST_FIND) {
		same_query(sample->u.find, got->u.find);
		SEEN(u.find);
	} else if (sample->type == DTSS_REQUEST_MANY) {
		same_many(sample->u.many, got->u.many);
		SEEN(u.many);
	} else if (sample->type == DTSS_REQUEST_HEARTBEAT) {
		same_heartbeat(sample->u.heartbeat, got->u.heartbeat);
		SEEN(u.heartbeat);
	} else if (sample->type == DTSS_REQUEST_DESCRIBE_WORKER) {
		same_description(sample->u.description, got->u.description);
		SEEN(u.description);
	} else if (sample->type == DTSS_REQUEST_WAIT) {
		same_wait(sample->u.wait, got->u.wait);
		SEEN(u.wait);
	} else if (sample->type == DTSS_REQUEST_SEND) {
		same_send(sample->u.send, got->u.send);
		SEEN(u.send);
	} else if (sample->type == DTSS_REQUEST_VALUES) {
		ck_assert_mem_eq(got->u.values, sample->u.values, sizeof *got->u.values);
		SEEN(u.values);
	} else if (sample->type == DTSS_REQUEST_PLACE) {
		link_same_texts(sample->u.place.tags, got->u.place.tags, sample->u.place.tag_count);
		SEEN(u.place.tags);
	} else if ((sample->type >= DTSS_REQUEST_DRAIN && sample->type <= DTSS_REQUEST_UNCORDON) ||
		   sample->type == DTSS_REQUEST_FORGET) {
		TEXT(u.worker);
	} else if (sample->type == DTSS_REQUEST_LOG_APPEND) {
		ck_assert_mem_eq(got->u.log_append.chunk.data, sample->u.log_append.chunk.data,
				 sample->u.log_append.chunk.len);
		SEEN(u.log_append.chunk.data);
	} else if (sample->type == DTSS_REQUEST_GROUP) {
		TEXT(u.group.name);
	} else if (sample->type == DTSS_REQUEST_GROUPS) {
		TEXT(u.groups.after);
	} else if (sample->type == DTSS_REQUEST_QUEUES) {
		TEXT(u.queues.after);
	} else if (sample->type == DTSS_REQUEST_QUEUE_SET) {
		same_queue_settings(sample->u.queue_settings, got->u.queue_settings);
		SEEN(u.queue_settings);
	} else if (sample->type == DTSS_REQUEST_LIMIT_SET) {
		same_limit_settings(sample->u.limit_settings, got->u.limit_settings);
		SEEN(u.limit_settings);
	} else if (sample->type == DTSS_REQUEST_LIMITS) {
		same_limit_query(sample->u.limit_query, got->u.limit_query);
		SEEN(u.limit_query);
	} else if (sample->type == DTSS_REQUEST_SCHEDULE) {
		same_schedule_request(sample->u.schedule, got->u.schedule);
		SEEN(u.schedule);
	} else if (sample->type == DTSS_REQUEST_RUNS) {
		same_run_request(sample->u.runs, got->u.runs);
		SEEN(u.runs);
		link_same_workflow(sample->workflow, got->workflow);
		SEEN(workflow);
	}
	END();
}
