/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/import.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/schedule/schedules.h"
#include "dtss/tasks/view.h"

static int same_members(const json_t *a, const json_t *b, const char *const *names)
{
	for (; *names; names++) {
		const json_t *one = json_object_get(a, *names), *other = json_object_get(b, *names);

		if (!one != !other || (one && !json_equal((json_t *)one, (json_t *)other)))
			return 0;
	}
	return 1;
}

static const char *const times[] = { "cron", "signal", "tz", NULL };

static int same_command(const json_t *a, const json_t *b)
{
	static const char *const names[] = { "argv", "tags", "user", NULL };

	return same_members(json_object_get(a, "task"), json_object_get(b, "task"), names);
}

/* The same command at the same time in the same place. */
static int does_the_same(const json_t *a, const json_t *b)
{
	static const char *const names[] = { "env", "cwd", NULL };

	return same_members(a, b, times) && same_command(a, b) &&
	       same_members(json_object_get(a, "task"), json_object_get(b, "task"), names);
}

static const char *source_of(const json_t *schedule)
{
	return task_text(json_object_get(json_object_get(schedule, "task"), "labels"), "crontab");
}

static int take_there(void *ctx, const json_t *schedule)
{
	struct import *im = ctx;
	const char *key;
	json_t *wanted;

	if (strcmp(source_of(schedule), im->source) == 0)
		json_object_set_new(im->there, task_text(schedule, "name"), schedule_definition(schedule));
	else if (source_of(schedule)[0])
		json_object_foreach (im->wanted, key, wanted)
			if (same_command(wanted, schedule) &&
			    !does_the_same(wanted, json_object_get(im->elsewhere, key)))
				json_object_set_new(im->elsewhere, key, schedule_definition(schedule));
	return 0;
}

/* Returns the line that has this name by now, or NULL. */
static json_t *line_named(const struct import *im, const char *name)
{
	const char *key;
	json_t *line;

	json_object_foreach (im->wanted, key, line)
		if (strcmp(task_text(line, "name"), name) == 0)
			return line;
	return NULL;
}

/*
 * Lines with the same command are named in their order, so one that comes or goes shifts the names of the others. A line takes
 * the name of the schedule that does its work already, and gives its own to the line that had that.
 */
static void keep_name(const struct import *im, json_t *line)
{
	const char *name;
	json_t *there, *holder;

	if (does_the_same(line, json_object_get(im->there, task_text(line, "name"))))
		return;
	json_object_foreach (im->there, name, there) {
		if (!does_the_same(line, there))
			continue;
		holder = line_named(im, name);
		if (holder && does_the_same(holder, there))
			continue;
		if (holder)
			json_object_set(holder, "name", json_object_get(line, "name"));
		json_object_set_new(line, "name", json_string(name));
		return;
	}
}

/* A line that has changed, and whose name has shifted, takes a schedule of its command that no other line has. */
static void adopt_name(const struct import *im, json_t *line)
{
	const char *name;
	json_t *there;

	if (json_object_get(im->there, task_text(line, "name")))
		return;
	json_object_foreach (im->there, name, there) {
		if (same_command(line, there) && !line_named(im, name)) {
			json_object_set_new(line, "name", json_string(name));
			return;
		}
	}
}

/* A crontab has no words for these, so what an edit has made of them stays. */
static void keep_edits(json_t *whole, const json_t *there)
{
	json_object_set(whole, "missed", json_object_get(there, "missed"));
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

/* other is a schedule of another crontab with the same command, or NULL. */
static int put_line(struct import *im, struct call *call, json_t *line, long long number, const json_t *other)
{
	const char *name = task_text(line, "name");
	const json_t *there = json_object_get(im->there, name);
	const char *unchanged = im->cli->terminal ? "unchanged" : "as it was"; /* Scripts match the second form. */
	char words[SENTENCE_MAX];
	json_t *whole;
	int rc, same;

	if (!there && other && does_the_same(line, other)) {
		printf("%lld\tleft out\t%s already runs this job (imported from %s)\n", number,
		       task_text(other, "name"), source_of(other));
		return 0;
	}
	if (!there && other)
		say("line %lld: schedule %s (from %s) runs the same command; "
		    "if this line replaces it, remove it with dtss schedule rm",
		    number, task_text(other, "name"), source_of(other));
	whole = there ? merged(line, there) : json_incref(line);
	same = json_equal(whole, there);
	rc = same || im->cli->dry_run ? 0 : schedule_put(im->cli, call, whole, 0);
	json_decref(whole);
	if (rc != 0)
		return -1;
	im->taken += !same;
	schedule_words(line, words, sizeof words);
	printf("%lld\t%s\t%s\t%s\n", number, same ? unchanged : there ? "changed" : "added", name, words);
	json_object_del(im->there, name); /* What stays there has gone from the file. */
	return 0;
}

static int put_all(struct import *im, struct call *call)
{
	const char *key;
	json_t *line;

	json_object_foreach (im->wanted, key, line)
		keep_name(im, line);
	json_object_foreach (im->wanted, key, line)
		adopt_name(im, line);
	json_object_foreach (im->wanted, key, line)
		if (put_line(im, call, line, task_number(im->numbers, key), json_object_get(im->elsewhere, key)) != 0)
			return -1;
	return 0;
}

static int remove_gone(struct import *im, struct call *call)
{
	const char *name;
	json_t *schedule;
	size_t gone = json_object_size(im->there);

	json_object_foreach (im->cli->prune ? im->there : NULL, name, schedule) {
		char *path;
		int rc;

		path = schedule_path(name, "/remove");
		rc = !path ? -1 : im->cli->dry_run ? 0 : call_persist(im->cli, call, "POST", path, NULL);
		free(path);
		if (rc != 0)
			return -1;
		printf("-\tremoved\t%s\n", name);
	}
	if (gone > 0 && !im->cli->prune)
		say("%zu previously imported %s no longer in this file; use --prune to remove %s", gone,
		    gone > 1 ? "schedules are" : "schedule is", gone > 1 ? "them" : "it");
	return 0;
}

int import_apply(struct import *im)
{
	struct call call = { 0 };
	int rc = schedules_each(im->cli, take_there, im);

	if (rc == 0)
		rc = put_all(im, &call);
	if (rc == 0)
		rc = remove_gone(im, &call);
	if (rc == 0 && im->cli->dry_run)
		say("dry run: nothing was changed");
	else if (rc == 0 && im->taken > 0) /* else each of them runs twice, and nobody knows why */
		say("cron still runs these jobs too; remove them from the crontab so that they do not run twice");
	call_fini(&call);
	return rc;
}
