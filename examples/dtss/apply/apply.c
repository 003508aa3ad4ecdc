/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <stdlib.h>
#include <string.h>
#include "common/saved.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/runs.h"
#include "dtss/client/schedule_path.h"
#include "dtss/files/files.h"
#include "dtss/output/warn.h"
#include "dtss/schedule/moved.h"
#include "dtss/schedule/saved_parameters.h"
#include "dtss/schedule/schedules.h"
#include "dtss/spec/needs.h"
#include "dtss/view/schedule.h"
#include "dtss/view/view.h"

/* ---- requests ---- */

static int post(struct deployment *d, const char *path, const json_t *definition)
{
	char *body = definition ? json_dumps(definition, JSON_COMPACT) : NULL;
	int rc;

	d->call.status = 0;
	rc = path && (body || !definition) ? call_persist(d->cli, &d->call, "POST", path, body) : out_of_memory();
	free(body);
	return rc;
}

/* Returns 1 if the scheduler has certainly not executed the last request, and may accept others. */
static int is_refusal(const struct call *call)
{
	return call->status >= 400 && call->status < 500 && call->status != 401 && task_text(call->json, "error")[0];
}

static int report(const struct deployment *d, const char *name)
{
	const char *subject = json_object_get(d->paths, name) ? task_text(d->paths, name) : name;

	if (!is_refusal(&d->call))
		return call_tell_quiet(d->cli, &d->call);
	say("%s: %s", subject, task_text(d->call.json, "error"));
	return -1;
}

/* ---- checking ---- */

/* The commit is left out, because the same file in another commit is no change. */
static int copy_description(json_t *to, const json_t *from)
{
	static const char *const members[] = { "description", "project", "parameters", "source" };
	json_t *parameter;
	size_t i;

	json_array_foreach (json_object_get(from, "parameters"), i, parameter)
		if (json_is_false(json_object_get(parameter, "fixed"))) /* A response omits what is false or empty. */
			(void)json_object_del(parameter, "fixed");
	for (i = 0; i < LENGTH(members); i++) {
		json_t *value = json_object_get(from, members[i]);

		if (json_string_length(value) + json_array_size(value) > 0 &&
		    json_object_set(to, members[i], value) != 0)
			return out_of_memory();
	}
	return 0;
}

static int take_stored(void *ctx, const json_t *view)
{
	struct deployment *d = ctx;
	const char *name = task_text(view, "name");
	const int is_wanted = json_object_get(d->wanted, name) != NULL;
	const int may_prune = d->cli->prune && !json_is_true(json_object_get(view, "dynamic"));
	json_t *definition = schedule_definition(view);
	char *path;
	int rc;

	if (json_object_set_new(d->stored, name, definition) != 0)
		return out_of_memory();
	apply_put_hashes(definition, apply_take_hashes(definition));
	(void)json_object_set_new(d->views, name, json_deep_copy(view));
	(void)json_object_set(d->paused, name, json_object_get(view, "paused"));
	if (!is_wanted && !d->cli->prune && !apply_new_name(d->wanted, name))
		return 0;
	path = schedule_path(name, "/workflow");
	rc = path ? call_ask(d->cli, &d->call, "GET", path, NULL) : -1;
	free(path);
	if (rc != 0) /* Somebody may have just removed the schedule. */
		return cells_is_plain_404(&d->call) ? json_object_del(d->stored, name) : report(d, name);
	if (is_wanted || !may_prune || strcmp(task_text(d->call.json, "project"), d->project) != 0)
		return copy_description(definition, d->call.json);
	return json_object_set_new(d->gone, name, json_copy(definition)) == 0 ?
		       copy_description(definition, d->call.json) :
		       out_of_memory();
}

static int check_project(const struct deployment *d, const char *name)
{
	const json_t *stored = json_object_get(d->stored, name);
	const char *project = task_text(stored, "project"), *path = task_text(d->paths, name);

	if (!stored || d->cli->force || strcmp(project, d->project) == 0)
		return 0;
	if (project[0])
		say("%s: schedule %s belongs to project %s; specify that --project, or add --force to move it to project %s",
		    path, task_text(stored, "name"), project, d->project);
	else
		say("%s: schedule %s was not created by dtss apply; add --force to replace it, or choose another \"name:\"",
		    path, task_text(stored, "name"));
	return -1;
}

/* The response has the defaults, the owner and the order of a stored definition, so the two can be compared. */
static int check_request(struct deployment *d, const char *name, const json_t *wanted)
{
	if (post(d, "/schedules?dry_run=1", wanted) != 0) {
		if (d->call.status != 409 || strcmp(task_text(d->call.json, "field"), "name") != 0)
			return report(d, name);
		say("%s: the name %s belongs to a schedule of another owner; choose another \"name:\", or ask an admin to remove that schedule",
		    task_text(d->paths, name), name);
		return -1;
	}
	if (json_object_set_new(d->checked, name, schedule_definition(d->call.json)) != 0 ||
	    json_object_set_new(d->cells, name, json_integer(cells_response_cell())) != 0)
		return out_of_memory();
	return check_project(d, name) | copy_description(json_object_get(d->checked, name), wanted) |
	       saved_parameters_compare(d->cli, json_object_get(d->stored, name), wanted);
}

/* The scheduler would reject uploads that have not been sent, so it checks the definition without them. */
static int check_wanted(struct deployment *d, const char *name, json_t *wanted)
{
	const json_t *stored = json_object_get(d->stored, name);
	const int is_complete = schedule_state_removed(wanted, stored) == 0;
	json_t *request = json_deep_copy(wanted), *hashes = apply_hash_uploads(d, name, request);
	const int rc = hashes && is_complete ? check_request(d, name, request) : -1;

	apply_put_hashes(json_object_get(d->checked, name), hashes);
	if (!stored)
		apply_suggest_rename(d, name);
	json_decref(request);
	return rc;
}

/* A caller who may replace a schedule may also remove it. It does not matter whether the definition is still valid. */
static int check_gone(struct deployment *d, const char *name, json_t *stored)
{
	json_decref(apply_take_hashes(stored));
	if (post(d, "/schedules?dry_run=1", stored) == 0 || d->call.status == 400)
		return 0;
	if (d->call.status != 409)
		return report(d, name);
	say("cannot prune schedule %s, because it has another owner", name);
	return -1;
}

static int check(struct deployment *d)
{
	const char *name;
	json_t *definition;
	int rc = 0;

	if (schedules_each(d->cli, take_stored, d) != 0 || cells_missing_text()[0] || apply_take_renames(d) != 0)
		return -1;
	json_object_foreach (d->wanted, name, definition)
		if (rc == 0 || call_succeeded(&d->call) || is_refusal(&d->call))
			rc |= check_wanted(d, name, definition);
	json_object_foreach (d->gone, name, definition)
		if (rc == 0)
			rc = check_gone(d, name, definition);
	json_object_foreach (d->checked, name, definition)
		if (rc == 0)
			rc = schedule_warn(d->cli, definition, 0);
	return rc | apply_order(d);
}

/* ---- changing ---- */

static int is_unchanged(const struct deployment *d, const char *name)
{
	return json_equal(json_object_get(d->stored, name), json_object_get(d->checked, name));
}

/*
 * All uploads are sent before the first change, so that a full storage leaves no partial deployment.
 * Unchanged ones are included, because the storage may have lost them.
 */
static int complete_requests(struct deployment *d)
{
	const char *name;
	json_t *wanted;

	json_object_foreach (d->wanted, name, wanted) {
		json_t *tasks = json_object_get(wanted, "tasks");

		if (d->cli->dry_run)
			continue;
		if (!is_unchanged(d, name))
			(void)json_object_set_new(wanted, "commit", apply_commit(d, task_text(d->paths, name), tasks));
		if (uploads_resolve(d->cli, tasks, task_text(d->paths, name), UPLOADS_SEND) != 0)
			return -1;
	}
	return 0;
}

/* The output must be complete even if the process is killed during the next request. */
static void print_outcome(const struct deployment *d, const char *outcome, const char *name)
{
	char words[SENTENCE_MAX];

	schedule_words(json_object_get(json_object_get(d->gone, name) ? d->gone : d->checked, name), words,
		       sizeof words);
	output_printf(stdout, "%s\t%s\t%s%s\n", outcome, name, words,
		      json_is_true(json_object_get(d->paused, name)) ? " (paused)" : "");
	(void)fflush(stdout);
}

static int fail(const struct deployment *d, const char *name)
{
	print_outcome(d, is_refusal(&d->call) ? "failed" : "unknown", name);
	return report(d, name);
}

static int store(struct deployment *d, const char *name)
{
	json_t *wanted = json_object_get(d->wanted, name), *stored = json_object_get(d->stored, name);
	json_t *checked = json_object_get(d->checked, name);

	if (!d->cli->dry_run && post(d, stored ? "/schedules" : "/schedules?new=1", wanted) != 0)
		return fail(d, name);
	print_outcome(d, stored ? "changed" : "added", name);
	if (stored)
		apply_print_differences(stored, checked);
	apply_print_directories(checked);
	(void)fflush(stdout);
	schedule_note_queued(d->cli, stored, checked);
	schedule_note_moved(json_object_get(d->views, task_text(stored, "name")), checked, 1);
	(void)schedule_warn_unwatched(d->cli, checked, 0);
	return 0;
}

static int prune(struct deployment *d, const char *name)
{
	char *path = schedule_path(name, "/remove");
	const int rc = d->cli->dry_run ? 0 : post(d, path, NULL);

	free(path);
	if (rc != 0 && !cells_is_plain_404(&d->call))
		return fail(d, name);
	print_outcome(d, "removed", name);
	return 0;
}

/* Schedules are removed last and in reverse order, when nothing waits for them any more. */
static int change(struct deployment *d)
{
	const size_t count = json_array_size(d->order);
	int rc = 0;

	warn_accepted();
	for (size_t i = 0; i < 2 * count; i++) {
		const int removes = i >= count;
		const char *name = json_string_value(json_array_get(d->order, removes ? 2 * count - 1 - i : i));

		if (!json_object_get(removes ? d->gone : d->wanted, name))
			continue;
		if (is_unchanged(d, name))
			print_outcome(d, "unchanged", name);
		else if (rc != 0)
			print_outcome(d, "pending", name);
		else
			rc = removes ? prune(d, name) : store(d, name);
	}
	if (rc != 0)
		say("the deployment is incomplete: the schedules listed as pending were not changed; repeat the command to finish it");
	else
		needs_check(d->cli);
	if (d->cli->dry_run)
		say("dry run: nothing was changed");
	return rc;
}

int command_apply(struct cli *cli)
{
	const char *project = filter_value(cli, "project");
	struct deployment d = { .cli = cli, .call.quiet = 1, .project = project ? project : "default" };
	json_t **const objects[] = { &d.unused, &d.commits, &d.paths,   &d.wanted, &d.checked, &d.stored,
				     &d.paused, &d.gone,    &d.skipped, &d.cells,  &d.views };
	int rc = -1;

	if (cli->prune && !project)
		return options_refuse(cli->program, "--prune requires --project NAME");
	if (strlen(d.project) > DTSS_NAME_LEN_MAX || !saved_is_utf8(d.project))
		return options_refuse(cli->program, "--project: expected at most %d bytes of UTF-8", DTSS_NAME_LEN_MAX);
	for (size_t i = 0; i < LENGTH(objects); i++)
		*objects[i] = json_object();
	d.order = json_array();
	(void)json_object_update(d.unused, json_object_get(cli->set, "set"));
	if (apply_find(&d) == 0 && check(&d) == 0 && apply_guard(&d) == 0 && complete_requests(&d) == 0)
		rc = change(&d);
	else
		say("nothing was changed");
	for (size_t i = 0; i < LENGTH(objects); i++)
		json_decref(*objects[i]);
	json_decref(d.order);
	call_fini(&d.call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
