/* SPDX-License-Identifier: MIT */
#include "dtss/spec/affinity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/json/json_container.h"
#include "common/json/json_schedule.h"
#include "dtss/client/address.h"
#include "dtss/client/again.h"
#include "dtss/client/refusal.h"
#include "dtss/files/files.h"
#include "dtss/spec/fresh_tasks.h"
#include "dtss/spec/relative.h"
#include "dtss/view/view.h"

#define LINES_EXAMINED_MAX 100

struct survey {
	const struct cli *cli;
	char host[DTSS_NAME_LEN_MAX + 1];
	char tag[DTSS_TAG_LEN_MAX + 1]; /* empty: the host has no name that fits a tag */
	struct call workers;
	int has_asked;
};

/* The agents that could run a task. */
struct agents {
	int is_here;
	int is_elsewhere;
	int is_online_elsewhere;
};

static void survey_init(struct survey *s, const struct cli *cli)
{
	*s = (struct survey){ .cli = cli, .workers = { .advisory = 1, .quiet = 1 } };
	if (gethostname(s->host, sizeof s->host - 1) != 0 || !s->host[0] ||
	    snprintf(s->tag, sizeof s->tag, DTSS_TAG_ON "%s", s->host) >= (int)sizeof s->tag)
		s->tag[0] = '\0';
}

static int agent_suits(const json_t *worker, const json_t *task)
{
	const char *queue = task_text(task, "queue"), *user = task_text(task, "user");

	return strcmp(task_text(worker, "kind"), "agent") == 0 &&
	       json_array_size(json_object_get(worker, "names")) > 0 && worker_serves(worker, queue) &&
	       (!user[0] || json_lists(worker, "users", user));
}

/* The workers are requested once. If that fails, none is known, and the submission itself reports the cause. */
static struct agents survey_agents(struct survey *s, const json_t *task)
{
	struct agents found = { 0 };
	const json_t *worker;
	size_t i;

	if (!s->has_asked)
		(void)call_round(s->cli, &s->workers, "GET", "/workers", CALL_JSON, NULL);
	s->has_asked = 1;
	json_array_foreach (s->tag[0] ? json_object_get(s->workers.json, "workers") : NULL, i, worker) {
		const int is_here = json_lists(worker, "names", s->host);

		if (!agent_suits(worker, task))
			continue;
		found.is_here |= is_here;
		found.is_elsewhere |= !is_here;
		found.is_online_elsewhere |= !is_here && strcmp(task_text(worker, "status"), "online") == 0;
	}
	return found;
}

/* Returns 1 for --anywhere or its variable, 0 without, or -1 after printing an error. */
static int is_anywhere(const struct cli *cli)
{
	const char *value = getenv(DTSS_ANYWHERE_VARIABLE);

	if (cli->anywhere || (value && strcmp(value, "1") == 0))
		return 1;
	if (!value || !value[0] || strcmp(value, "0") == 0)
		return 0;
	say(DTSS_ANYWHERE_VARIABLE ": expected 1 or 0, not \"%.64s\"", value);
	return -1;
}

/* Returns 1 if the task has our directory, and nothing that chooses a worker or another directory. */
static int is_unstated(const json_t *task)
{
	static const char *const lists[] = { "tags", "prefer_tags", "avoid_tags" };

	for (size_t i = 0; i < LENGTH(lists); i++)
		if (json_array_size(json_object_get(task, lists[i])) > 0)
			return 0;
	return json_object_get(task, "argv") && json_object_get(task, "here") && !json_object_get(task, "cwd") &&
	       !json_task_has_image(task) && json_object_size(json_object_get(task, "resources")) == 0;
}

/* fresh is from workflow_fresh_tasks(), or NULL. */
static int runs_in_our_directory(const json_t *task, const json_t *fresh)
{
	return is_unstated(task) && !task_has_files(task) && !json_object_get(fresh, task_text(task, "name"));
}

static int is_array(const json_t *task)
{
	const json_t *dependency;
	size_t i;

	json_array_foreach (json_object_get(task, "after"), i, dependency)
		if (strcmp(task_text(dependency, "when"), "items") == 0)
			return 1;
	return json_object_get(task, "array") || json_object_get(task, "items");
}

/* Many commands are meant to spread, so keeping them here silently would leave the other machines idle. */
static int check_spread(struct survey *s, const json_t *task, const char *subject)
{
	const struct agents agents = survey_agents(s, task);

	if (!agents.is_here || !agents.is_online_elsewhere)
		return 0;
	return refuse_request(
		task, REFUSE_ALWAYS,
		"%s would run only on this machine, because the other workers lack your directory; " AFFINITY_ADVICE
		"; to stay here, use --on %s",
		subject, s->host);
}

/* ---- submissions ---- */

static void request_host(struct cli *cli, const struct survey *s)
{
	snprintf(cli->affinity, sizeof cli->affinity, AFFINITY_HEADER ": %s %s",
		 cli->relative_path[0] ? "directory" : "host", s->host);
	address_add_affinity(cli);
}

/* Returns 1 if --anywhere has settled the matter, 0 if it is not in effect, or -1 after printing an error. */
static int request_anywhere(struct cli *cli)
{
	const int rc = is_anywhere(cli);

	if (rc > 0) {
		snprintf(cli->affinity, sizeof cli->affinity, AFFINITY_HEADER ": anywhere");
		address_add_affinity(cli);
	}
	return rc;
}

int affinity_request(struct cli *cli, const json_t *tasks)
{
	const size_t count = json_is_array(tasks) ? json_array_size(tasks) : 1;
	int rc = request_anywhere(cli), has_unstated = 0;
	struct survey s;
	json_t *fresh;

	if (rc != 0 || cli->on)
		return rc < 0 ? -1 : 0;
	survey_init(&s, cli);
	fresh = json_is_array(tasks) ? workflow_fresh_tasks(tasks) : NULL;
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const json_t *task = json_is_array(tasks) ? json_array_get(tasks, i) : tasks;

		has_unstated |= is_unstated(task);
		if (!runs_in_our_directory(task, fresh))
			continue;
		if (!cli->relative_path[0])
			(void)relative_find(task, cli->relative_path, sizeof cli->relative_path);
		if (is_array(task))
			rc = check_spread(&s, task, "the array");
	}
	if (rc == 0 && has_unstated)
		request_host(cli, &s);
	json_decref(fresh);
	call_fini(&s.workers);
	return rc;
}

int affinity_request_jobs(struct cli *cli, const struct jobs *jobs)
{
	int rc = request_anywhere(cli);
	json_t *first;
	struct survey s;

	if (rc != 0 || !cli->lines || jobs->count == 0)
		return rc < 0 ? -1 : 0;
	if (!(first = jobs_task(jobs, 0)))
		return out_of_memory();
	survey_init(&s, cli);
	if (runs_in_our_directory(first, NULL)) {
		for (size_t i = 0; i < jobs->count && i < LINES_EXAMINED_MAX && !cli->relative_path[0]; i++) {
			json_t *task = jobs_task(jobs, i);

			(void)relative_find(task, cli->relative_path, sizeof cli->relative_path);
			json_decref(task);
		}
		if (jobs->count > 1 || is_array(first))
			rc = check_spread(&s, first, "the commands of --lines");
	}
	/* The scheduler would refuse each line by itself. */
	if (rc == 0 && cli->relative_path[0] && !survey_agents(&s, first).is_here &&
	    survey_agents(&s, first).is_elsewhere)
		rc = refuse_request(first, REFUSE_ALWAYS, AFFINITY_PATH_REFUSAL, cli->relative_path);
	if (rc == 0 && is_unstated(first))
		request_host(cli, &s);
	json_decref(first);
	call_fini(&s.workers);
	return rc;
}

/* ---- schedules ---- */

/* The tasks of a workflow share their members, so these are replaced and not modified. */
static int export_anywhere(json_t *task)
{
	json_t *env = json_object_get(task, "env") ? json_copy(json_object_get(task, "env")) : json_object();

	if (json_object_set_new(task, "env", env) != 0 ||
	    json_object_set_new(env, DTSS_ANYWHERE_VARIABLE, json_string("1")) != 0)
		return out_of_memory();
	return 0;
}

/* The preference names the host of the task's directory, which its notification follows. */
static int bind_task(json_t *task, const char *tag, int is_required)
{
	if (json_object_set_new(task, "prefer_tags", json_pack("[s]", tag)) != 0 ||
	    (is_required && json_object_set_new(task, "tags", json_pack("[s]", tag)) != 0))
		return out_of_memory();
	return 0;
}

/* Returns the tag that bind_task() has given to the task, or NULL. */
static const char *binding_of(const json_t *task)
{
	const json_t *preferred = json_object_get(task, "prefer_tags");
	const char *tag = json_array_size(preferred) == 1 ? json_string_value(json_array_get(preferred, 0)) : NULL;

	return tag && strncmp(tag, DTSS_TAG_ON, strlen(DTSS_TAG_ON)) == 0 ? tag : NULL;
}

static int bind_new_task(struct survey *s, json_t *task, const json_t *fresh)
{
	const int is_required = runs_in_our_directory(task, fresh);
	char path[sizeof s->cli->relative_path];
	struct agents agents;

	if (!is_unstated(task) || !s->tag[0] || (!is_required && !task_notifies(task)))
		return 0;
	agents = survey_agents(s, task);
	if (is_required && is_array(task) && check_spread(s, task, "the array") != 0)
		return -1;
	if (agents.is_here)
		return bind_task(task, s->tag, is_required);
	if (!is_required || !relative_find(task, path, sizeof path))
		return 0;
	/* Without any agent, this machine's may be yet to start. */
	if (!agents.is_elsewhere)
		return bind_task(task, s->tag, 1);
	return refuse_request(task, REFUSE_ALWAYS, AFFINITY_PATH_REFUSAL, path);
}

static int export_anywhere_to_all(json_t *schedule)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < json_schedule_task_count(schedule); i++)
		if (json_object_get(json_schedule_task(schedule, i), "argv"))
			rc = export_anywhere(json_schedule_task(schedule, i));
	return rc;
}

int affinity_bind_schedule(const struct cli *cli, json_t *schedule)
{
	int rc = is_anywhere(cli);
	struct survey s;
	json_t *fresh;

	if (rc != 0)
		return rc < 0 ? -1 : export_anywhere_to_all(schedule);
	if (json_object_get(schedule, "each"))
		return 0;
	survey_init(&s, cli);
	fresh = workflow_fresh_tasks(json_object_get(schedule, "tasks"));
	for (size_t i = 0; rc == 0 && i < json_schedule_task_count(schedule); i++)
		rc = bind_new_task(&s, json_schedule_task(schedule, i), fresh);
	json_decref(fresh);
	call_fini(&s.workers);
	return rc;
}

static void unbind_task(json_t *task, const char *tag)
{
	json_t *tags = json_object_get(task, "tags");

	for (size_t i = json_array_size(tags); i-- > 0;)
		if (strcmp(json_string_value(json_array_get(tags, i)), tag) == 0)
			(void)json_array_remove(tags, i);
	if (json_lists(task, "prefer_tags", tag))
		(void)json_object_del(task, "prefer_tags");
}

int affinity_edit_schedule(const struct cli *cli, json_t *schedule, const json_t *old)
{
	const int is_replaced = cli->file || (json_object_get(old, "tasks") && json_object_get(schedule, "task"));
	const int is_released = cli->anywhere || json_object_get(cli->task, "shared_env") ||
				json_object_get(schedule, "each") || json_object_get(cli->unset, "cwd");
	json_t *fresh = workflow_fresh_tasks(json_object_get(schedule, "tasks"));
	const char *tag = NULL;
	int rc = 0;

	for (size_t i = 0; !tag && i < json_schedule_task_count(old); i++)
		tag = binding_of(json_schedule_task(old, i));
	for (size_t i = 0; rc == 0 && tag && i < json_schedule_task_count(schedule); i++) {
		json_t *task = json_schedule_task(schedule, i);
		const int has_directory = json_object_get(task, "here") || json_object_get(task, "cwd");

		if (is_replaced && !is_released && is_unstated(task))
			rc = bind_task(task, tag, runs_in_our_directory(task, fresh));
		else if (!is_replaced && (is_released || !has_directory) && binding_of(task) &&
			 !json_object_get(cli->given, "on"))
			unbind_task(task, tag);
	}
	json_decref(fresh);
	return rc == 0 && cli->anywhere ? export_anywhere_to_all(schedule) : rc;
}
