/* SPDX-License-Identifier: MIT */
#include "common/token_secret.h"
#include "dtss/base/cli.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/key.h"
#include "dtss/client/too_old.h"
#include "dtss/files/files.h"
#include "dtss/follow/unused_input.h"
#include "dtss/output/parting.h"
#include "dtss/output/warn.h"
#include "dtss/run/complete.h"
#include "dtss/run/dry_run.h"
#include "dtss/run/mistakes.h"
#include "dtss/select/indices.h"
#include "dtss/spec/affinity.h"
#include "dtss/spec/caller.h"
#include "dtss/spec/jobs.h"
#include "dtss/spec/needs.h"
#include "dtss/tasks/wait.h"
#include "dtss/view/view.h"
#include "dtss/workflow/workflow.h"

/* What a submit of many tasks has come to. */
struct progress {
	size_t taken;
	size_t refused;
	int full;    /* the scheduler takes no more for now */
	int resumes; /* The user gave the key, so it may have been used for another version of the file. */
	int changed; /* It was. */
};

/* An id, or with --json the whole. Who waits for a file at a terminal has no use for thousands of them. */
static void print_submitted(const struct cli *cli, const json_t *task)
{
	if (cli->json)
		print_json(task);
	else if (!cli->waited || !cli->terminal || submit_has_command(cli))
		printf("%lld\n", (long long)task_number(task, "id"));
	if (cli->waited)
		task_set_add(cli->waited, task_number(task, "id"), 0);
}

/* ---- a file, each task for itself ---- */

/* What holds for every further line too, is said once. */
static void take_refusal(const struct cli *cli, json_t *outcome, json_int_t line, struct progress *progress)
{
	int full = strcmp(task_text(outcome, "code"), "FULL") == 0;

	progress->refused++;
	if (progress->refused <= JOBS_TOLD_MAX && !progress->full) {
		too_old_explain(cli, 400, outcome); /* Each line has the body of an error, but no status. */
		say("line %lld: %s", (long long)line,
		    json_is_object(outcome) ? task_text(outcome, "error") :
					      "the scheduler sent no response for this task");
	}
	progress->full |= full;
}

static void take_outcome(const struct cli *cli, const struct jobs *jobs, size_t i, const char *text,
			 struct progress *progress)
{
	json_t *outcome = json_loads(text, 0, NULL);

	if (json_is_object(outcome) && !json_object_get(outcome, "error")) {
		print_submitted(cli, outcome);
		progress->taken++;
	} else {
		take_refusal(cli, outcome, (json_int_t)jobs_line(jobs, i), progress);
	}
	json_decref(outcome);
}

/* Tasks from i on, as lines of JSON or as an array; gives the first that is not among them, or 0: out of memory. */
static size_t slice(const struct jobs *jobs, size_t i, int as_array, char **ret_body)
{
	size_t len = 0, first = i;
	FILE *out = open_memstream(ret_body, &len);

	while (out && i < jobs->count && i - first < SLICE_TASKS_MAX && ftello(out) < SLICE_BYTES_MAX) {
		const int before = i == first ? '[' : ',';
		json_t *task = jobs_task(jobs, i++);

		if ((as_array && fputc(before, out) == EOF) || json_dumpf(task, out, JSON_COMPACT) != 0 ||
		    (!as_array && fputc('\n', out) == EOF))
			first = i = SIZE_MAX;
		json_decref(task);
	}
	if (out && as_array && fputc(']', out) == EOF)
		i = SIZE_MAX;
	return out && fclose(out) == 0 && i != SIZE_MAX ? i : 0;
}

/* Submits a slice in which each task is accepted or rejected by itself. Returns 0, or -1 after printing an error. */
static int submit_slice(struct cli *cli, struct call *call, const struct jobs *jobs, size_t *next,
			struct progress *progress)
{
	char *body = NULL, *rest, *line;
	size_t i = *next;
	int rc = -1;

	*next = slice(jobs, i, 0, &body);
	if (*next == 0)
		say("out of memory");
	else
		rc = call_persist_lines(cli, call, "POST", "/tasks", body);
	free(body);
	for (rest = call->text; rc == 0 && i < *next; i++) {
		line = strsep(&rest, "\n");
		take_outcome(cli, jobs, i, line ? line : "", progress);
	}
	return rc;
}

/* Returns 1 if the error is about a key that was derived from a task's position. */
static int report_changed_file(const struct jobs *jobs, size_t first, const struct call *call)
{
	const char *member = "";
	const size_t i = first + call_rejected_task(call, &member);
	char key[DTSS_NAME_LEN_MAX + 32];
	json_t *task;
	int derived;

	if (strcmp(task_text(call->json, "code"), "CONFLICT") != 0 || strcmp(member, "key") != 0 || i >= jobs->count)
		return 0;
	task = jobs_task(jobs, i);
	snprintf(key, sizeof key, "%s-%zu", jobs->key, i + 1);
	derived = strcmp(task_text(task, "key"), key) == 0;
	json_decref(task);
	if (!derived)
		return 0;
	say("line %zu: key: %s", jobs_line(jobs, i), call_field_message(call));
	say("the file or the options have changed since --key %s was first used, so this line and "
	    "the later ones were not submitted; add new tasks only at the end of the file, or use "
	    "another --key",
	    jobs->key);
	return 1;
}

/*
 * Submits a slice atomically. An inserted line shifts the keys, so the last old task would get a new key and run twice;
 * the conflict at an earlier line prevents that. Returns 0, -1 after printing an error, or 1 if submit_slice() must do it.
 */
static int resume_slice(struct cli *cli, struct call *call, const struct jobs *jobs, size_t *next,
			struct progress *progress)
{
	char *body = NULL;
	const size_t end = slice(jobs, *next, 1, &body);
	json_t *task;
	size_t i;
	int rc;

	call->quiet = 1;
	rc = end == 0 ? 1 : call_persist(cli, call, "POST", "/tasks", body);
	call->quiet = 0;
	free(body);
	if (rc < 0 && call->status != 0) {
		progress->changed = report_changed_file(jobs, *next, call);
		return progress->changed ? -1 : 1;
	}
	if (rc != 0)
		return rc;
	json_array_foreach (json_object_get(call->json, "tasks"), i, task)
		print_submitted(cli, task);
	progress->taken += i;
	*next = end;
	return 0;
}

static int submit_each(struct cli *cli, struct call *call, const struct jobs *jobs, struct progress *progress)
{
	size_t next = 0;

	while (next < jobs->count && !progress->full) {
		int rc = progress->resumes ? resume_slice(cli, call, jobs, &next, progress) : 1;

		if (rc > 0)
			rc = submit_slice(cli, call, jobs, &next, progress);
		if (rc != 0 || fflush(stdout) != 0) /* A failed flush is reported at the end. */
			return -1;
	}
	return 0;
}

/* ---- a file with an array, which is taken whole or not at all ---- */

static int submit_whole(struct cli *cli, struct call *call, const struct jobs *jobs, struct progress *progress)
{
	char *body = json_dumps(jobs->tasks, JSON_COMPACT);
	int rc = body ? call_persist(cli, call, "POST", "/tasks", body) : out_of_memory();
	json_t *task;
	size_t i;

	free(body);
	if (rc != 0)
		return -1;
	json_array_foreach (json_object_get(call->json, "tasks"), i, task)
		print_submitted(cli, task);
	progress->taken = i;
	return 0;
}

/* ---- a workflow ---- */

static int submit_workflow(struct cli *cli, struct call *call, char *text, size_t len)
{
	char *key = json_string_value(json_object_get(cli->task, "key")) ?
			    strdup(json_string_value(json_object_get(cli->task, "key"))) :
			    NULL;
	struct workflow w = { 0 };
	int rc;

	json_object_del(cli->task, "key");
	rc = caller_place(cli) != 0 || caller_env(cli) != 0 ? -1 : 0;
	if (rc == 0)
		rc = workflow_read(cli, strcmp(cli->file, "-") == 0 ? "stdin" : cli->file, text, len, &w);
	else
		free(text);
	if (rc == 0 && w.schedule)
		say("%s has a schedule, but dtss submit runs it only once; use dtss apply to schedule it", w.path);
	if (rc == 0)
		rc = workflow_submit(cli, call, &w, key);
	workflow_fini(&w);
	free(key);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

/* ---- a file ---- */

static int check_expired_keys(const struct cli *cli, const struct jobs *jobs)
{
	json_t *first = jobs_task(jobs, 0);
	long long earlier = 0;
	const int has_expired = !json_object_get(first, "unique") &&
				key_look_up(cli, task_text(first, "key"), &earlier) == KEY_EXPIRED;

	json_decref(first);
	if (!has_expired)
		return 0;
	return warn_request(cli->task, DTSS_WARNING_KEY_EXPIRED,
			    "the keys from the last use of --key %s have expired, so finished tasks such as "
			    "%lld run again; remove them from the file, or use a new --key to repeat them",
			    jobs->key, earlier);
}

static int submit_jobs(struct cli *cli, struct call *call, char *text, size_t len)
{
	const char *given = json_string_value(json_object_get(cli->task, "key"));
	struct progress progress = { .resumes = given != NULL };
	char key[DTSS_NAME_LEN_MAX + 1];
	struct jobs jobs = { 0 };
	size_t count;
	int rc;

	if (given)
		snprintf(key, sizeof key, "%s", given);
	else if (task_new_key(key) != 0)
		return CLI_FAILED;
	json_object_del(cli->task, "key"); /* each task has its own */
	rc = cli->lines && (caller_place(cli) != 0 || caller_env(cli) != 0) ? -1 : 0;
	if (rc == 0 && (rc = mistakes_check_programs(cli->task, cli->task, 0)) == 0)
		rc = jobs_read(cli, &jobs, text, len);
	if (rc == 0)
		rc = affinity_request_jobs(cli, &jobs);
	if (rc == 0 && (rc = needs_refuse(cli)) == 0)
		rc = uploads_resolve(cli, cli->task, NULL, UPLOADS_SEND);
	count = jobs.count;
	if (rc == 0 && (rc = jobs_give_keys(&jobs, key)) == 0 && progress.resumes)
		rc = check_expired_keys(cli, &jobs);
	if (rc == 0) {
		parting_words(
			"to resume, submit the same file with --key %s; tasks that were accepted are not duplicated",
			key);
		rc = (jobs.lines ? submit_each : submit_whole)(cli, call, &jobs, &progress);
	}
	if (progress.taken > 0 && progress.taken < count && !progress.changed)
		say("%zu of %zu tasks were submitted; to resume, submit the same file with --key %s, "
		    "which adds only the missing tasks",
		    progress.taken, count, key);
	parting_words("%s", ""); /* whoever stops waiting has lost nothing */
	jobs_fini(&jobs);
	return rc == 0 && progress.refused == 0 ? CLI_OK : CLI_FAILED;
}

static int submit_file(struct cli *cli, struct call *call)
{
	char *text = NULL;
	size_t len = 0;
	int rc;

	if (jobs_text(cli, &text, &len) != 0)
		return CLI_FAILED;
	if (cli->file && workflow_is(text))
		return submit_workflow(cli, call, text, len);
	rc = submit_check_set(cli) == 0 ? submit_jobs(cli, call, text, len) : CLI_FAILED;
	free(text);
	return rc;
}

/* ---- a command ---- */

/* With its key it may be said again and again, until there is an answer. */
static int submit_command(struct cli *cli, struct call *call)
{
	char *body = NULL;
	int rc = caller_place(cli);

	if (rc == 0)
		rc = caller_slot(cli);
	if (rc == 0)
		rc = caller_env(cli);
	if (rc == 0)
		rc = task_complete(cli, &body);

	call->quiet = 1;
	if (rc == 0)
		rc = call_persist(cli, call, "POST", "/tasks", body);
	if (rc == 0)
		print_submitted(cli, call->json);
	else if (call->status)
		call_tell(cli, call);
	free(body);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

static void print_range(const struct task_set *set)
{
	if (set->count == 1)
		printf("%lld\n", (long long)set->tasks[0].id);
	else
		printf("%zu tasks, %lld to %lld\n", set->count, (long long)set->tasks[0].id,
		       (long long)set->tasks[set->count - 1].id);
}

/* ---- a command, for each worker of a tag ---- */

static int worker_has(const json_t *worker, const char *tag, const char *queue)
{
	return json_lists(worker, "tags", tag) && worker_serves(worker, queue) &&
	       strcmp(task_text(worker, "kind"), "agent") == 0;
}

/* The workers depend on the queue, so the scheduler's choice of a default queue has to be made here. */
static int choose_queue(struct cli *cli)
{
	struct call who = { .quiet = 1 }, parent = { .quiet = 1 };
	const char *queue = "";
	char path[64];
	int rc;

	if (json_object_get(cli->task, "queue"))
		return 0;
	rc = call_ask(cli, &who, "GET", "/whoami", NULL); /* If this fails, the submit reports the cause. */
	if (rc == 0 && json_array_size(json_object_get(who.json, "queues")) == 1)
		queue = json_string_value(json_array_get(json_object_get(who.json, "queues"), 0));
	if (rc == 0 && strncmp(cli->token.text, TOKEN_ATTEMPT_PREFIX, strlen(TOKEN_ATTEMPT_PREFIX)) == 0) {
		snprintf(path, sizeof path, "/tasks/%llu",
			 strtoull(cli->token.text + strlen(TOKEN_ATTEMPT_PREFIX), NULL, 10));
		if (call_ask(cli, &parent, "GET", path, NULL) == 0 &&
		    worker_serves(who.json, task_text(parent.json, "queue")))
			queue = task_text(parent.json, "queue");
	}
	rc = queue && queue[0] ? json_object_set_new(cli->task, "queue", json_string(queue)) : 0;
	call_fini(&who);
	call_fini(&parent);
	return rc;
}

/* The task as it is, for that worker alone. NULL: no memory. */
static json_t *task_for(const struct cli *cli, const char *worker)
{
	json_t *task = json_copy(cli->task), *tags = json_copy(json_object_get(cli->task, "tags"));
	char on[DTSS_TAG_LEN_MAX + 1], own[2 * DTSS_NAME_LEN_MAX + 2];

	snprintf(on, sizeof on, DTSS_TAG_ON "%s", worker);
	snprintf(own, sizeof own, "%s-%s", task_text(cli->task, "key"), worker);
	if (!tags)
		tags = json_array();
	if (json_array_append_new(tags, json_string(on)) != 0 || json_object_set_new(task, "tags", tags) != 0 ||
	    json_object_set_new(task, "key", json_string(own)) != 0) {
		json_decref(task);
		return NULL;
	}
	return task;
}

/* Those that are there now, taken whole or not at all. */
static int submit_on_each(struct cli *cli, struct call *call)
{
	struct jobs jobs = { .tasks = json_array() };
	struct progress progress = { 0 };
	json_t *worker, *task;
	const char *queue;
	char *body = NULL;
	size_t i;
	int rc = caller_place(cli);

	if (rc == 0)
		rc = task_complete(cli, &body);
	free(body);
	if (rc == 0)
		rc = call_ask(cli, call, "GET", "/workers", NULL);
	if (rc == 0)
		rc = choose_queue(cli);
	queue = task_text(cli->task, "queue")[0] ? task_text(cli->task, "queue") : "default";
	json_array_foreach (rc == 0 ? json_object_get(call->json, "workers") : NULL, i, worker) {
		const char *name = task_text(worker, "name"), *status = task_text(worker, "status");

		if (!worker_has(worker, cli->on, queue))
			continue;
		if (strcmp(status, "online") != 0)
			rc |= warn_request(
				cli->task, DTSS_WARNING_NO_WORKER,
				"worker %s is %s and gets no task; to run it there later, use dtss submit --on %s",
				name, status, name);
		else if ((task = task_for(cli, name)))
			json_array_append_new(jobs.tasks, task);
	}
	if (rc == 0 && json_array_size(jobs.tasks) == 0) {
		say("no online worker has the tag \"%s\" and serves the queue \"%s\"", cli->on, queue);
		rc = -1;
	}
	if (rc == 0)
		rc = submit_whole(cli, call, &jobs, &progress);
	json_decref(jobs.tasks);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

int command_submit(struct cli *cli)
{
	size_t keys = (json_object_get(cli->task, "key") != NULL) + (json_object_get(cli->task, "env") != NULL) +
		      (json_object_get(cli->task, "strict") != NULL) + (json_object_get(cli->task, "allow") != NULL) +
		      (json_object_get(cli->task, "shared") != NULL);
	struct call call = { 0 };
	struct task_set set = { .since_ns = dtss_now().wall_ns };
	const int has_command = submit_has_command(cli);
	const int ignores_input = has_command && !cli->no_input;
	json_int_t first_of_file;
	int status;

	if (has_command + (cli->file != NULL) + (cli->lines != NULL) != 1)
		return options_refuse("dtss submit", "specify exactly one of a command, --file or --lines");
	if (cli->file && json_object_size(cli->task) > keys)
		return options_refuse(
			"dtss submit",
			"put task options in the file; --key, --env and --set are the only ones that --file accepts, besides --shared, --anywhere, --strict and --allow");
	if (cli->on && !has_command)
		return options_refuse("dtss submit", "--on-each requires a command, not --file or --lines");
	if (!cli->file && submit_check_set(cli) != 0)
		return CLI_USAGE;
	if (cli->dry_run)
		return submit_dry_run(cli);
	if (indices_after(cli) != 0 || (ignores_input && unused_input_refuse(cli) != 0))
		return CLI_FAILED;
	cli->waited = cli->wait ? &set : NULL;
	status = cli->on     ? submit_on_each(cli, &call) :
		 has_command ? submit_command(cli, &call) :
			       submit_file(cli, &call);
	call_fini(&call);
	if (status == CLI_OK && (cli->lines || json_object_get(cli->task, "after")) &&
	    json_object_get(cli->task, "artifacts") &&
	    !task_text(json_object_get(cli->task, "labels"), DTSS_LABEL_GROUP)[0])
		say("without --group, the artifacts of each task expire by themselves, even while the other tasks run");
	warn_accepted();
	if (status == CLI_OK)
		(void)needs_check(cli);
	if (set.count > 0 && cli->terminal && !has_command && !cli->json)
		print_range(&set);
	first_of_file = cli->file && set.count > 0 ? set.tasks[0].id : 0;
	if (set.count > 0 && wait_for(cli, &set) != CLI_OK)
		status = CLI_FAILED;
	if (status == CLI_OK && first_of_file > 0)
		status = wait_check_run_of(cli, first_of_file);
	if (status == CLI_OK && ignores_input && cli->wait && unused_input_check(cli) != 0)
		status = CLI_FAILED;
	return status;
}
