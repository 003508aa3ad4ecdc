/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/jobs.h"

#include <stdlib.h>

static const struct slurm_option options[] = {
	{ "account", 'A', VALUE, MAPPED, NULL, NULL },
	{ "clusters", 'M', VALUE, MAPPED, NULL, NULL },
	{ "jobname", 0, VALUE, MAPPED, NULL, NULL },
	{ "me", 0, FLAG, MAPPED, NULL, NULL },
	{ "name", 'n', VALUE, MAPPED, NULL, NULL },
	{ "nodelist", 'w', VALUE, MAPPED, NULL, NULL },
	{ "partition", 'p', VALUE, MAPPED, NULL, NULL },
	{ "qos", 'q', VALUE, MAPPED, NULL, NULL },
	{ "state", 't', VALUE, MAPPED, NULL, NULL },
	{ "user", 'u', VALUE, MAPPED, NULL, NULL },
	{ "batch", 'b', FLAG, NO_EFFECT, NULL, NULL },
	{ "full", 'f', FLAG, NO_EFFECT, NULL, NULL },
	{ "quiet", 'Q', FLAG, NO_EFFECT, NULL, NULL },
	{ "verbose", 'v', FLAG, NO_EFFECT, NULL, NULL },
	{ "interactive", 'i', FLAG, REFUSED, NULL, NULL },
	{ "signal", 's', VALUE, REFUSED, NULL, NULL },
	{ 0 },
};

/* The IDs for one request. */
struct batch {
	const char *ids; /* Each follows a comma. */
	size_t count;
	const struct job *last_uncreated; /* NULL: all IDs are those of tasks. */
	const char *states;
	int status;
};

/* The cancel of an index that has no task makes the scheduler create those before it. Returns 1 if that has worked. */
static int cancel_uncreated(const struct job *job)
{
	static struct call call = { .quiet = 1 };

	if (call_ask(scheduler(), &call, "POST", text_of("/tasks/%lld/cancel", (long long)job->raw_id), "") == 0 ||
	    call_reason(&call) == DTSS_REASON_TASK_FINISHED)
		return 1;
	if (call.status != 404 && call.status != 409) {
		call_tell(scheduler(), &call);
		exit(CLI_FAILED);
	}
	complain("job %lld_%s cannot be cancelled alone yet; try again when its array has come closer, or spare the "
		 "running jobs with: scancel -t PENDING %lld",
		 (long long)job->array, job->indices, (long long)job->array);
	return 0;
}

/* The scheduler returns after a second, and the tasks that it has cancelled do not match again. */
static void batch_send(struct batch *b)
{
	static struct call call;

	if (b->last_uncreated && !cancel_uncreated(b->last_uncreated))
		b->status = CLI_FAILED;
	while (b->count > 0) {
		if (call_ask(scheduler(), &call, "POST", text_of("/tasks/cancel?ids=%s%s", b->ids + 1, b->states),
			     "") != 0)
			exit(CLI_FAILED);
		if (task_number(call.json, "done") <= 0 || json_is_null(json_object_get(call.json, "next")))
			break;
	}
	*b = (struct batch){ .ids = "", .states = b->states, .status = b->status };
}

static void batch_add(struct batch *b, json_int_t id)
{
	b->ids = text_of("%s,%lld", b->ids, (long long)id);
	if (++b->count == IDS_PER_REQUEST)
		batch_send(b);
}

/* Returns the ID of the task to cancel, or 0 if the job is an index that has no task yet. */
static json_int_t target_of(const struct job *job, const struct job_query *query)
{
	const int is_whole = job->array && !given("state") && !query->nodes &&
			     list_has(query->ids, text_of("%lld", (long long)job->array));

	if (is_whole)
		return job->array;
	return json_object_get(job->task, "indices") ? 0 : job->raw_id;
}

/* Returns 1 if the jobs are all unfinished indices of the array, so that the array itself can be cancelled. */
static int is_rest_of_array(const struct jobs *jobs, const struct job *job)
{
	const json_t *counts = json_object_get(job->task, "indices");
	json_int_t left = task_number(counts, "count") - task_number(counts, "succeeded") -
			  task_number(counts, "failed") - task_number(counts, "cancelled") -
			  task_number(counts, "skipped");

	for (size_t i = 0; i < jobs->count; i++)
		left -= jobs->at[i].array == job->array;
	return left <= 0;
}

static const char *given_ids(int count, char **operands)
{
	const char *ids = count > 0 ? operands[0] : NULL;

	for (int i = 1; i < count; i++)
		ids = text_of("%s,%s", ids, operands[i]);
	return ids;
}

static int has_selection(const struct job_query *q)
{
	return q->ids || q->users || q->names || q->partitions || q->accounts || q->qos || q->nodes || given("state");
}

/* An empty value, as from an unset variable, would match every job that has no account, QOS or node. */
static void refuse_empty(const char *option)
{
	if (given(option) && !given(option)[0])
		fail("--%s: the value must not be empty", option);
}

int scancel_main(int argc, char **argv)
{
	const int at = given_read(options, argc, argv, 0);
	const struct job_query query = {
		.ids = given_ids(argc - at, argv + at),
		.users = given("user") && !given("user")[0] ? "" : jobs_given_users(),
		.names = given_or("name", given("jobname")),
		.partitions = given("partition"),
		.accounts = given("account"),
		.qos = given("qos"),
		.nodes = given("nodelist") ? hosts_expand(given("nodelist")) : NULL,
		.states = (STATE_BIT(PENDING) | STATE_BIT(RUNNING)) & job_states_read(given_or("state", "all")),
		.expands = 1,
	};
	/* An index that starts while the others are being cancelled is no longer pending. */
	const char *states = query.states == STATE_BIT(PENDING) ? "&state=blocked,held,delayed,ready" : "";
	struct batch tasks = { .ids = "", .states = "" }, uncreated = { .ids = "", .states = states };
	json_int_t whole_array = 0, partial_array = 0;
	struct jobs jobs;

	if (!has_selection(&query))
		fail("No job identification provided");
	refuse_empty("account");
	refuse_empty("qos");
	refuse_empty("nodelist");
	jobs = jobs_find(&query);
	for (const struct job *job = jobs.at; job && job < jobs.at + jobs.count; job++) {
		json_int_t id = target_of(job, &query);

		if (job->array && job->array == whole_array)
			continue;
		if (id == 0 && job->array != partial_array && is_rest_of_array(&jobs, job))
			id = job->array;
		if (id != 0) {
			whole_array = id == job->array ? id : whole_array;
			batch_add(&tasks, id);
			continue;
		}
		if (job->array != partial_array)
			batch_send(&uncreated);
		partial_array = job->array;
		uncreated.last_uncreated = job;
		batch_add(&uncreated, job->raw_id);
	}
	batch_send(&uncreated);
	batch_send(&tasks);
	return uncreated.status;
}
