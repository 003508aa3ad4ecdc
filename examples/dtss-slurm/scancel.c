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

/* The scheduler returns after a second, and the tasks that it has cancelled do not match again. */
static void cancel(const char *ids)
{
	static struct call call;

	do {
		if (call_ask(scheduler(), &call, "POST", text_of("/tasks/cancel?ids=%s", ids), "") != 0)
			exit(CLI_FAILED);
	} while (task_number(call.json, "done") > 0 && !json_is_null(json_object_get(call.json, "next")));
}

/* Returns the ID of the task to cancel, or 0 if the job is an index that has no task yet. */
static json_int_t target_of(const struct job *job, const struct job_query *query)
{
	const int is_whole = job->array && !given("state") && !query->nodes &&
			     list_has(query->ids, text_of("%lld", (long long)job->array));

	return is_whole ? job->array : json_object_get(job->task, "indices") ? 0 : job->raw_id;
}

/* Indices without a task can be cancelled only with their array, which must then have no other unfinished index. */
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
	json_int_t last_array = 0;
	const char *ids = "";
	int status = CLI_OK;
	struct jobs jobs;
	size_t count = 0;

	if (!has_selection(&query))
		fail("No job identification provided");
	jobs = jobs_find(&query);
	for (const struct job *job = jobs.at; job && job < jobs.at + jobs.count; job++) {
		json_int_t id = target_of(job, &query);

		if (job->array && job->array == last_array)
			continue;
		if (id == 0 && is_rest_of_array(&jobs, job))
			id = job->array;
		if (id == 0 || id == job->array)
			last_array = job->array;
		if (id == 0) {
			complain(
				"job %lld_%s and the later indices have no task yet, so they can be cancelled only with "
				"their array: scancel %lld",
				(long long)job->array, job->indices, (long long)job->array);
			status = CLI_FAILED;
			continue;
		}
		ids = text_of("%s,%lld", ids, (long long)id);
		if (++count % IDS_PER_REQUEST == 0) {
			cancel(ids + 1);
			ids = "";
		}
	}
	if (ids[0])
		cancel(ids + 1);
	return status;
}
