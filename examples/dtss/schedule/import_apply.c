/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/import.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/refusal.h"
#include "dtss/client/schedule_path.h"
#include "dtss/schedule/schedules.h"
#include "dtss/view/schedule.h"
#include "dtss/view/view.h"

/*
 * A line is matched with the schedule of an earlier import by its contents, not by its name: names shift when one of
 * several lines with the same command is removed, and release 0.2 chose other names. Every lookup uses a hash table.
 */
#define KEY_MAX 20

struct apply {
	struct import *im;
	struct call call;
	json_t *names;     /* every name that is in use */
	json_t *unmatched; /* by name: the definitions from this crontab that no line has matched yet */
	json_t *own;       /* by job key and by command key: a stack of names from this crontab */
	json_t *others;    /* by job key and by command key: the name and source of a schedule from another crontab */
	json_t *sources;   /* by source: whether it is this crontab */
	json_t *paused;    /* the names of this crontab's paused schedules */
	json_t *unnamed;   /* with --source, by job key: the definitions from unnamed standard input */
	size_t changes, additions;
};

static const char *const times[] = { "cron", "signal", "tz", NULL };

static uint64_t hash_members(uint64_t hash, const json_t *object, const char *const *names)
{
	for (; *names; names++) {
		const json_t *member = json_object_get(object, *names);
		char *text = member ? json_dumps(member, JSON_ENCODE_ANY | JSON_SORT_KEYS) : NULL;

		hash = crontab_hash(hash, text ? text : "");
		free(text);
	}
	return hash;
}

/* Equal for the same command at the same time in the same place. */
static const char *job_key(const json_t *schedule, char key[KEY_MAX])
{
	static const char *const names[] = { "argv", "tags", "user", "env", "cwd", NULL };
	uint64_t hash = hash_members(CRONTAB_HASH_START, schedule, times);

	snprintf(key, KEY_MAX, "j%llx",
		 (unsigned long long)hash_members(hash, json_object_get(schedule, "task"), names));
	return key;
}

/* Equal for the same command, host and user. Release 0.2 stored the flags and the final & as part of the command. */
static const char *command_key(const json_t *schedule, char key[KEY_MAX])
{
	static const char *const names[] = { "tags", "user", NULL };
	const json_t *task = json_object_get(schedule, "task"), *argv = json_object_get(task, "argv");
	uint64_t hash = hash_members(CRONTAB_HASH_START, task, names);
	const char *word = "";
	char *command;
	int single;

	for (size_t i = 0; json_is_string(json_array_get(argv, i)); i++) {
		hash = crontab_hash(hash, word);
		word = json_string_value(json_array_get(argv, i));
	}
	word = crontab_command_skip_flags(word, &single);
	command = strndup(word, crontab_command_foreground(word));
	snprintf(key, KEY_MAX, "c%llx", (unsigned long long)crontab_hash(hash, command ? command : word));
	free(command);
	return key;
}

static int is_own(struct apply *a, const char *source)
{
	int own;

	if (json_object_get(a->sources, source))
		return json_is_true(json_object_get(a->sources, source));
	own = import_is_source(a->im, source);
	if (!own && import_may_be_old_target(a->im, source))
		say("the schedules from an earlier import of %s are kept, because this import has a different path; "
		    "if you have moved the file, remove the old schedules with dtss schedule rm",
		    source);
	json_object_set_new(a->sources, source, json_boolean(own));
	return own;
}

static int index_schedule(struct apply *a, const char *key, const char *name, const char *source)
{
	if (!is_own(a, source))
		return json_object_set_new(a->others, key, json_pack("{s:s, s:s}", "name", name, "source", source));
	if (!json_object_get(a->own, key))
		json_object_set_new(a->own, key, json_array());
	return json_array_append_new(json_object_get(a->own, key), json_string(name));
}

static int take_existing(void *ctx, const json_t *schedule)
{
	const char *source = task_text(json_object_get(json_object_get(schedule, "task"), "labels"), "crontab");
	const char *name = task_text(schedule, "name");
	struct apply *a = ctx;
	char key[KEY_MAX];
	int rc = json_object_set_new(a->names, name, json_true());

	if (rc == 0 && source[0])
		rc = index_schedule(a, job_key(schedule, key), name, source);
	if (rc == 0 && source[0])
		rc = index_schedule(a, command_key(schedule, key), name, source);
	if (rc == 0 && a->im->cli->source && strcmp(source, a->im->unnamed) == 0)
		rc = json_object_set_new(a->unnamed, job_key(schedule, key), schedule_definition(schedule));
	if (rc == 0 && is_own(a, source))
		rc = json_object_set_new(a->unmatched, name, schedule_definition(schedule));
	if (rc == 0 && is_own(a, source) && json_is_true(json_object_get(schedule, "paused")))
		rc = json_object_set_new(a->paused, name, json_true());
	if (rc != 0)
		say("out of memory");
	return rc;
}

typedef const char *key_function(const json_t *schedule, char key[KEY_MAX]);

/* Matches the job with the schedule of this name, provided that their keys are equal. key_of may be NULL. */
static void match(struct apply *a, struct import_job *job, const char *name, key_function *key_of)
{
	json_t *existing = job->existing ? NULL : json_object_get(a->unmatched, name);
	char one[KEY_MAX], other[KEY_MAX];

	if (!existing || (key_of && strcmp(key_of(job->schedule, one), key_of(existing, other)) != 0))
		return;
	job->existing = json_incref(existing);
	json_object_del(a->unmatched, name);
}

/* Among schedules with equal keys, a job prefers the one that has its name. */
static void match_all(struct apply *a, key_function *key_of)
{
	struct import_job *end = a->im->jobs + a->im->count;
	char key[KEY_MAX];

	for (struct import_job *job = a->im->jobs; job < end; job++) {
		match(a, job, task_text(job->schedule, "name"), key_of);
		match(a, job, job->old_name, key_of);
	}
	for (struct import_job *job = a->im->jobs; key_of && job < end; job++) {
		json_t *stack = job->existing ? NULL : json_object_get(a->own, key_of(job->schedule, key));

		for (size_t size = json_array_size(stack); size > 0 && !job->existing; size--) {
			match(a, job, json_string_value(json_array_get(stack, size - 1)), NULL);
			json_array_remove(stack, size - 1);
		}
	}
}

/* A crontab that is given a name takes its jobs along, so that the next unnamed import cannot prune them. */
static void adopt_unnamed(struct apply *a)
{
	char key[KEY_MAX];

	for (struct import_job *job = a->im->jobs; job < a->im->jobs + a->im->count; job++) {
		if (job->existing)
			continue;
		job->existing = json_incref(json_object_get(a->unnamed, job_key(job->schedule, key)));
		json_object_del(a->unnamed, key);
	}
}

/* Without --prune, the old version of an edited line would run beside the new one. Returns 0, or -1 after printing an error. */
static int refuse_missing(const struct apply *a)
{
	const size_t count = json_object_size(a->unmatched);
	const int is_unnamed = strcmp(a->im->source, a->im->unnamed) == 0;

	if (count > 0 && a->im->cli->prune && is_unnamed)
		say("warning: all your imports from standard input count as one crontab, so --prune removes the jobs "
		    "of the others; name each crontab with --source NAME");
	if (count == 0 || a->im->cli->prune)
		return 0;
	say("%zu previously imported %s missing from this crontab, such as %s; add --prune to remove or replace %s, "
	    "or --source NAME if this is a different crontab",
	    count, count > 1 ? "schedules are" : "schedule is", json_object_iter_key(json_object_iter(a->unmatched)),
	    count > 1 ? "them" : "it");
	say("nothing was imported");
	return -1;
}

/* A line whose command was edited changes its schedule. */
static void match_edited(struct apply *a)
{
	import_pair_edited(a->im, a->unmatched);
	for (struct import_job *job = a->im->jobs; job < a->im->jobs + a->im->count; job++)
		if (job->former)
			match(a, job, task_text(job->former, "name"), NULL);
}

/* A new schedule must not replace another one whose name happens to be the same. */
static void choose_name(struct apply *a, const struct import_job *job)
{
	char name[IMPORT_NAME_MAX];
	uint64_t hash = CRONTAB_HASH_START + job->line;

	snprintf(name, sizeof name, "%s", task_text(job->schedule, "name"));
	while (json_object_get(a->names, name)) {
		hash = crontab_hash(hash, name);
		snprintf(strrchr(name, '-'), sizeof "-123456", "-%06x", (unsigned)(hash >> 40));
	}
	json_object_set_new(job->schedule, "name", json_string(name));
	json_object_set_new(a->names, name, json_true());
}

/* A crontab has no words for these, so what an edit has made of them stays. */
static void keep_edits(json_t *whole, const json_t *there)
{
	json_object_set(whole, "missed", json_object_get(there, "missed"));
	json_object_set(whole, "name", json_object_get(there, "name"));
	if (strcmp(task_text(whole, "overlap"), "skip") != 0) /* The line has no -s. */
		json_object_set(whole, "overlap", json_object_get(there, "overlap"));
	json_object_set(json_object_get(whole, "task"), "labels",
			json_object_get(json_object_get(there, "task"), "labels"));
}

/* What the file says, over what else somebody has made of it since. */
static json_t *merged(const json_t *line, const json_t *there)
{
	json_t *whole = json_copy((json_t *)there), *task = json_copy(json_object_get(there, "task"));

	for (const char *const *name = times; *name; name++)
		json_object_del(whole, *name);
	json_object_update(task, json_object_get(line, "task"));
	json_object_update(whole, (json_t *)line);
	json_object_set_new(whole, "task", task);
	keep_edits(whole, there);
	return whole;
}

/* Returns the definition to store. A path with a symbolic link replaces the old source, since it survives a switch. */
static json_t *definition_of(const struct import *im, const struct import_job *job)
{
	const json_t *there = job->existing;
	json_t *whole = there ? merged(job->schedule, there) : json_incref(job->schedule);
	json_t *task = json_object_get(whole, "task"), *labels;

	if (there && (im->cli->source || strcmp(im->source, im->resolved) != 0)) {
		labels = json_copy(json_object_get(task, "labels"));
		json_object_set_new(labels, "crontab", json_string(im->source));
		json_object_set_new(task, "labels", labels);
	}
	return whole;
}

static int post_verb(struct apply *a, const char *name, const char *verb)
{
	char *path = schedule_path(name, verb);
	int rc = !path ? -1 : a->im->cli->dry_run ? 0 : call_persist(a->im->cli, &a->call, "POST", path, NULL);

	free(path);
	return rc;
}

/* Reports that an edited line has kept the settings of its schedule. */
static void report_edited(const struct apply *a, const struct import_job *job, const char *name)
{
	say("line %zu: schedule %s takes its settings from the similar schedule %s%s", job->line, name,
	    task_text(job->former, "name"),
	    json_object_get(a->paused, name) ? "; it is paused until you use dtss schedule resume" : "");
}

/* Returns 1 if a schedule from another crontab already runs this job. */
static int is_duplicate(const struct apply *a, const struct import_job *job)
{
	char key[KEY_MAX];
	const json_t *other = json_object_get(a->others, job_key(job->schedule, key));

	if (other) {
		output_printf(stdout, "%zu\tleft out\t%s already runs this job (imported from %s)\n", job->line,
			      task_text(other, "name"), task_text(other, "source"));
		return 1;
	}
	other = json_object_get(a->others, command_key(job->schedule, key));
	if (other)
		say("line %zu: schedule %s (from %s) runs the same command; "
		    "if you no longer need that schedule, remove it with dtss schedule rm",
		    job->line, task_text(other, "name"), task_text(other, "source"));
	return 0;
}

/* The new times of a line may not fit the --expect of its schedule. Returns 0, or -1 after printing an error. */
static int check_expectation(struct apply *a, const struct import_job *job)
{
	json_t *whole = definition_of(a->im, job);
	int rc = 0;

	if (json_object_get(whole, "expect_ms") && !json_equal(whole, job->existing)) {
		char *body = json_dumps(whole, JSON_COMPACT);

		rc = body ? call_persist(a->im->cli, &a->call, "POST", "/schedules?dry_run=1", body) : -1;
		free(body);
	}
	if (rc != 0)
		say("%s:%zu: nothing was imported; change this line, or the --expect of schedule %s with dtss schedule edit",
		    a->im->file, job->line, task_text(job->existing, "name"));
	json_decref(whole);
	return rc;
}

/*
 * A value that the crontab does not set may come from dtss schedule edit or from an earlier crontab, and nothing records which.
 * Returns 0, or -1 after printing an error.
 */
static int refuse_overwritten(const struct import *im, const struct import_job *job)
{
	const json_t *old = json_object_get(job->existing, "task"), *task = json_object_get(job->schedule, "task");
	const char *name = task_text(job->existing, "name"), *cwd = task_text(old, "cwd"), *variable;
	json_t *env = json_object_get(task, "env"), *value;
	int rc = 0;

	json_object_foreach (json_object_get(old, "env"), variable, value) {
		const json_t *wanted = json_object_get(env, variable);
		const int is_set_by_crontab = wanted && import_variable(im, variable, NULL);

		if (!json_equal(value, wanted) && !is_set_by_crontab)
			rc |= refuse_request(
				im->cli->task, DTSS_WARNING_REPLACED_LIST,
				"line %zu: the import would %s the variable %s of schedule %s; to keep its value, set it in the crontab",
				job->line, wanted ? "reset" : "remove", variable, name);
	}
	if (cwd[0] && strcmp(cwd, task_text(task, "cwd")) != 0 && !import_variable(im, "HOME", NULL))
		rc |= refuse_request(
			im->cli->task, DTSS_WARNING_REPLACED_LIST,
			"line %zu: the import would reset the directory of schedule %s; to keep it, set HOME=%s in the crontab",
			job->line, name, cwd);
	return rc;
}

static int put_job(struct apply *a, const struct import_job *job)
{
	struct cli *cli = a->im->cli;
	const char *unchanged = cli->terminal ? "unchanged" : "as it was"; /* Scripts match the second form. */
	char words[SENTENCE_MAX];
	json_t *whole;
	int rc, same;

	if (!job->existing && is_duplicate(a, job))
		return 0;
	if (!job->existing)
		choose_name(a, job);
	whole = definition_of(a->im, job);
	same = json_equal(whole, job->existing);
	rc = same || cli->dry_run ? 0 : schedule_put(cli, &a->call, whole, 0);
	if (rc == 0 && !same && !cli->dry_run)
		(void)schedule_warn_unwatched(cli, a->call.json, 0);
	if (rc == 0 && job->former)
		report_edited(a, job, task_text(whole, "name"));
	if (rc == 0) {
		a->changes += !same;
		a->additions += !job->existing;
		schedule_words(job->schedule, words, sizeof words);
		output_printf(stdout, "%zu\t%s\t%s\t%s\n", job->line,
			      same          ? unchanged :
			      job->existing ? "changed" :
					      "added",
			      task_text(whole, "name"), words);
	}
	json_decref(whole);
	return rc;
}

static int remove_gone(struct apply *a)
{
	const char *name;
	json_t *schedule;

	json_object_foreach (a->unmatched, name, schedule) {
		if (post_verb(a, name, "/remove") != 0)
			return -1;
		if (a->additions > 0 && json_object_get(a->paused, name))
			say("warning: the removed schedule %s was paused, but the added schedules are not; if one of "
			    "them is its replacement, pause that one with dtss schedule pause",
			    name);
		output_printf(stdout, "-\tremoved\t%s\n", name);
	}
	return 0;
}

int import_apply(struct import *im)
{
	struct apply a = { .im = im,
			   .names = json_object(),
			   .unmatched = json_object(),
			   .own = json_object(),
			   .others = json_object(),
			   .sources = json_object(),
			   .unnamed = json_object(),
			   .paused = json_object() };
	int rc = schedules_each(im->cli, take_existing, &a);

	match_all(&a, job_key);
	match_all(&a, command_key);
	match_all(&a, NULL); /* The command or the tags were changed with dtss schedule edit. */
	adopt_unnamed(&a);
	if (rc == 0)
		rc = refuse_missing(&a);
	if (rc == 0)
		match_edited(&a);
	for (size_t i = 0; rc == 0 && i < im->count; i++)
		rc = refuse_overwritten(im, &im->jobs[i]) != 0 ? -1 : check_expectation(&a, &im->jobs[i]);
	for (size_t i = 0; i < im->count; i++) {
		if (rc == 0)
			rc = put_job(&a, &im->jobs[i]);
		json_decref(im->jobs[i].existing);
		json_decref(im->jobs[i].former);
	}
	if (rc == 0)
		rc = remove_gone(&a);
	if (rc == 0 && im->cli->dry_run)
		say("dry run: nothing was changed");
	else if (rc == 0 && a.changes > 0)
		say("cron still runs these jobs too; remove them from the crontab so that they do not run twice");
	if (rc == 0 && !im->cli->dry_run && a.additions > 0) {
		say("a job that hangs can take all slots and block the others; set --timeout with dtss schedule edit");
		say("as under cron, runs that are due during downtime are skipped; --missed run_once catches up");
	}
	call_fini(&a.call);
	json_decref(a.names);
	json_decref(a.unmatched);
	json_decref(a.own);
	json_decref(a.others);
	json_decref(a.sources);
	json_decref(a.unnamed);
	json_decref(a.paused);
	return rc;
}
