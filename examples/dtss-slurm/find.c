/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/jobs.h"

#include <stdlib.h>
#include <string.h>
#include "common/array_list.h"
#include "common/rfc3339.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"

/* Lists the tasks of a query, and turns them into jobs. The scheduler applies each filter that has one value. */

#define WAITING_TASKS "blocked,held,delayed,ready"
#define RUNNING_TASKS "leased,running"
#define KEY_LEN 24
/* The members of a task that this file and squeue's common columns read. Accounts and QOS are in argv. */
#define BRIEF_MEMBERS                                                                                                  \
	"id,state,cause,stopping,name,queue,labels,owner,priority,timeout_ms,due_at,finished_at,attempts,retry_of,"    \
	"array,array_of,indices,max_active"

struct search {
	const struct job_query *query;
	json_t *tasks; /* by ID */
	json_t *wanted; /* the task IDs that the query names; each is the ID of its array, or 0 if it was named by itself */
	struct jobs jobs;
	size_t cap;
};

static const char *key_of(json_int_t id, char key[KEY_LEN])
{
	(void)snprintf(key, KEY_LEN, "%lld", (long long)id);
	return key;
}

/* Reads the number before "_", and returns what follows that, or NULL. */
static const char *id_split(const char *text, json_int_t *ret_id)
{
	const size_t len = strcspn(text, "_");
	const char *indices = text[len] && strcmp(text + len, "_*") != 0 ? text + len + 1 : NULL;
	int64_t id;

	if (option_number(text_of("%.*s", (int)len, text), 1, DTSS_TASK_ID_MAX, &id) != 0)
		fail("Invalid job id: %s", text);
	*ret_id = id;
	return indices && indices[0] == '[' ? indices + 1 : indices;
}

json_int_t job_raw_id(const char *text)
{
	json_int_t id;
	const char *index = id_split(text, &id);
	const json_t *array = index ? scheduler_get(text_of("/tasks/%lld", (long long)id)) : NULL;

	if (!index)
		return id;
	if (!json_object_get(array, "indices") || indices_read(index).count != 1 ||
	    !array_starts_with(task_text(array, "array"), UINT64_MAX, indices_read(index).at[0]))
		fail("Invalid job id: %s", text);
	return DTSS_ARRAY_TASK(id, indices_read(index).at[0]);
}

/* A task that changes between two lists counts with its later state. */
static int take_task(void *tasks, json_t *task)
{
	char key[KEY_LEN];

	return json_object_set(tasks, key_of(task_number(task, "id"), key), task);
}

static void filter_add(const char *name, const char *value)
{
	if (value && value[0])
		(void)filter_set(scheduler(), name, value);
}

static void fetch(struct search *s)
{
	if (pages_each(scheduler(), PAGES_OLDEST, take_task, s->tasks) != 0)
		exit(CLI_FAILED);
	scheduler()->filter_count = 0;
}

static const char *only_item(const char *list)
{
	return list && !strchr(list, ',') ? list : NULL;
}

static void fetch_labelled(struct search *s, const char *states, int64_t since_s)
{
	const struct job_query *q = s->query;
	char since[RFC3339_LEN];

	rfc3339_format(since, since_s * NS_PER_S, 0);
	filter_add("label", only_item(q->users) ? text_of(JOB_LABEL "=%s", q->users) : JOB_LABEL);
	filter_add("name", only_item(q->names));
	filter_add("queue", only_item(q->partitions));
	filter_add("state", states);
	filter_add("since", since_s > 0 ? since : NULL);
	filter_add("fields", q->is_brief && !q->accounts && !q->qos ? BRIEF_MEMBERS : NULL);
	fetch(s);
}

/* The unfinished tasks come first, so that one that finishes meanwhile is in the second list. */
static void fetch_all(struct search *s)
{
	const struct job_query *q = s->query;

	fetch_labelled(s, q->states & STATE_BIT(PENDING) ? WAITING_TASKS "," RUNNING_TASKS : RUNNING_TASKS, 0);
	if (q->states & ~ACTIVE_STATES)
		fetch_labelled(s, NULL, q->since_s > 0 ? q->since_s : 1);
	else if (q->states & STATE_BIT(COMPLETING))
		fetch_labelled(s, "cancelled", time(NULL) - RECENT_S);
}

static void fetch_by_id(struct search *s)
{
	json_t *ids = lasting_json(json_object()), *value;
	const char *list = s->query->ids, *id, *some = "";
	char key[KEY_LEN];
	size_t count = 0;

	for (json_int_t number; (id = list_next(&list));) {
		const char *text = id_split(id, &number);
		const struct indices indices = text ? indices_read(text) : (struct indices){ 0 };

		json_object_set_new(ids, key_of(number, key), json_true());
		if (!text)
			json_object_set_new(s->wanted, key, json_integer(0));
		for (size_t i = 0; i < indices.count; i++)
			json_object_set_new(s->wanted, key_of(DTSS_ARRAY_TASK(number, indices.at[i]), key),
					    json_integer(number));
	}
	(void)json_object_update(ids, s->wanted);
	json_object_foreach (ids, id, value) {
		some = text_of("%s,%s", some, id);
		if (++count % IDS_PER_REQUEST != 0 && count < json_object_size(ids))
			continue;
		filter_add("ids", some + 1);
		fetch(s);
		some = "";
	}
	json_object_foreach (s->wanted, id, value) {
		if (!json_object_get(json_object_get(s->tasks, id), "indices"))
			continue;
		filter_add("array", id);
		filter_add("state",
			   s->query->states & ~ACTIVE_STATES ? NULL : WAITING_TASKS "," RUNNING_TASKS ",cancelled");
		fetch(s);
	}
}

/* Returns 1 if the query names the task or its array. 12_3 does not name task 16 unless 12 is its array. */
static int is_wanted(const struct search *s, json_int_t id, json_int_t array)
{
	char key[KEY_LEN];
	const json_t *named = json_object_get(s->wanted, key_of(id, key));

	if (!s->query->ids || (named && (json_integer_value(named) == 0 || json_integer_value(named) == array)))
		return 1;
	return array > 0 && json_object_get(s->wanted, key_of(array, key));
}

static int is_too_old(const struct search *s, const json_t *task)
{
	const int64_t finished_ns = task_time(task, "finished_at");

	return finished_ns > 0 && finished_ns / NS_PER_S < s->query->since_s;
}

static void add(struct search *s, struct job job)
{
	const struct job_query *q = s->query;

	if (job.state != COMPLETING && is_too_old(s, job.task))
		return;
	s->jobs.is_known = 1;
	if (!(q->states & STATE_BIT(job.state)) || !list_has(q->users, job_user(&job)) ||
	    !list_has(q->names, task_text(job.task, "name")) || !list_has(q->partitions, job_partition(&job)) ||
	    !list_has(q->accounts, job_option(&job, "account", "")) || !list_has(q->qos, job_option(&job, "qos", "")) ||
	    !list_has(q->nodes, task_text(job_attempt(&job), "worker")))
		return;
	if (s->jobs.count == s->cap) {
		s->cap = 2 * s->cap + 16;
		s->jobs.at = memcpy(lasting(s->cap * sizeof job), s->jobs.at ? s->jobs.at : &job,
				    s->jobs.count * sizeof job);
	}
	s->jobs.at[s->jobs.count++] = job;
}

/* Returns 1 if an index is listed together with those that have no task yet. */
static int joins_group(const struct search *s, const json_t *task)
{
	char key[KEY_LEN];
	const json_t *array = json_object_get(s->tasks, key_of(task_number(task, "array_of"), key));
	const int is_untouched = strcmp(task_text(task, "state"), "held") != 0 && task_number(task, "retry_of") <= 0 &&
				 json_array_size(json_object_get(task, "attempts")) == 0;

	return array && is_untouched && !s->query->expands &&
	       job_state_of(task) == (task_is_final(array) ? CANCELLED : PENDING);
}

/* The scheduler creates the tasks of an array in order, and only a few at a time. */
static void add_group(struct search *s, const json_t *array)
{
	const json_int_t id = task_number(array, "id"), limit = task_number(array, "max_active");
	const size_t begun = (size_t)task_number(json_object_get(array, "indices"), "begun");
	struct indices all = indices_read(task_text(array, "array")), rest = { all.at, 0 };
	struct job job = { array, task_is_final(array) ? CANCELLED : PENDING, id, id, NULL, 0, 0 };
	char key[KEY_LEN];

	s->jobs.is_known |= is_wanted(s, id, 0) && !is_too_old(s, array); /* Its finished indices may not be listed. */
	for (size_t i = 0; i < all.count; i++) {
		const json_t *task = json_object_get(s->tasks, key_of(DTSS_ARRAY_TASK(id, all.at[i]), key));

		if ((task ? joins_group(s, task) : i >= begun) && is_wanted(s, DTSS_ARRAY_TASK(id, all.at[i]), id))
			rest.at[rest.count++] = all.at[i];
	}
	job.is_group = !s->query->expands && (rest.count > 1 || is_wanted(s, id, 0));
	for (size_t i = 0; !job.is_group && i < rest.count; i++) {
		job.raw_id = DTSS_ARRAY_TASK(id, rest.at[i]);
		job.indices = text_of("%u", rest.at[i]);
		add(s, job);
	}
	if (!job.is_group || rest.count == 0)
		return;
	job.indices = limit > 0 && job.state == PENDING ? text_of("%s%%%lld", indices_text(&rest), (long long)limit) :
							  indices_text(&rest);
	add(s, job);
}

/* The indices of an array come before its group. */
static int by_id(const void *left, const void *right)
{
	const struct job *a = left, *b = right;
	const json_int_t first = a->array ? a->array : a->raw_id, second = b->array ? b->array : b->raw_id;

	if (first != second)
		return first < second ? -1 : 1;
	return a->is_group != b->is_group ? a->is_group - b->is_group :
					    (a->raw_id > b->raw_id) - (a->raw_id < b->raw_id);
}

struct jobs jobs_find(const struct job_query *query)
{
	struct search s = { .query = query,
			    .tasks = lasting_json(json_object()),
			    .wanted = lasting_json(json_object()) };
	const char *key;
	json_t *task;

	(query->ids ? fetch_by_id : fetch_all)(&s);
	json_object_foreach (s.tasks, key, task) {
		const json_int_t id = task_number(task, "id"),
				 array = json_integer_value(json_object_get(task, "array_of"));

		if (json_object_get(task, "indices"))
			add_group(&s, task);
		else if (is_wanted(&s, id, array) && !joins_group(&s, task))
			add(&s, (struct job){ task, job_state_of(task), id, array,
					      array ? task_text(task, "array") : NULL, 0, 0 });
	}
	if (s.jobs.count > 1)
		qsort(s.jobs.at, s.jobs.count, sizeof *s.jobs.at, by_id);
	return s.jobs;
}

const char *jobs_given_users(void)
{
	const char *list = given("me") ? login_name(NULL) : given("user"), *names = NULL;

	for (const char *user; (user = list_next(&list));)
		names = names ? text_of("%s,%s", names, login_name(user)) : login_name(user);
	return names;
}
