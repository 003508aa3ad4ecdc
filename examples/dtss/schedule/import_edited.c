/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/import.h"

#include <stdlib.h>
#include <string.h>
#include "dtss/view/view.h"

/*
 * A crontab line has no identity, so a line whose command was edited is recognized by resemblance. It must have the same
 * host and user as the old schedule, and two of these: the same times, the same program, and mostly the same text.
 */
#define PAIRS_MAX 250000

struct line {
	json_t *schedule;
	struct import_job *job; /* NULL for an old schedule */
	const char *command;
	size_t len;
	struct crontab_command facts;
	int paired;
};

struct pair {
	struct line *new_line, *old_line;
	size_t score;
};

static void line_init(struct line *line, json_t *schedule, struct import_job *job)
{
	const json_t *argv = json_object_get(json_object_get(schedule, "task"), "argv");
	const char *command = json_string_value(json_array_get(argv, json_array_size(argv) - 1));

	*line = (struct line){ .schedule = schedule, .job = job, .command = command ? command : "" };
	line->len = strlen(line->command);
	crontab_command_inspect(line->command, &line->facts);
}

static int same_member(const json_t *a, const json_t *b, const char *name)
{
	return json_object_get(a, name) == json_object_get(b, name) ||
	       json_equal(json_object_get(a, name), json_object_get(b, name));
}

/* Returns the share of the longer command, in thousandths, that both have at their beginning and end. */
static size_t common_text(const struct line *a, const struct line *b)
{
	const size_t shorter = a->len < b->len ? a->len : b->len;
	size_t head = 0, tail = 0;

	while (head < shorter && a->command[head] == b->command[head])
		head++;
	while (head + tail < shorter && a->command[a->len - 1 - tail] == b->command[b->len - 1 - tail])
		tail++;
	return shorter > 0 ? 1000 * (head + tail) / (a->len + b->len - shorter) : 0;
}

/* Returns 0 for unrelated lines. */
static size_t resemblance(const struct line *a, const struct line *b)
{
	const json_t *one = json_object_get(a->schedule, "task"), *other = json_object_get(b->schedule, "task");
	const size_t times = same_member(a->schedule, b->schedule, "cron") &&
			     same_member(a->schedule, b->schedule, "signal");
	const size_t program = strcmp(a->facts.program, b->facts.program) == 0, text = common_text(a, b);

	if (times + program + (text >= 500) < 2 || !same_member(one, other, "user") || !same_member(one, other, "tags"))
		return 0;
	return 1000 * (times + program) + text;
}

static int compare_pairs(const void *one, const void *other)
{
	const struct pair *a = one, *b = other;

	if (a->score != b->score)
		return a->score > b->score ? -1 : 1;
	if (a->new_line != b->new_line)
		return a->new_line < b->new_line ? -1 : 1;
	return (a->old_line > b->old_line) - (a->old_line < b->old_line);
}

/* lines has the old schedules first, then the new jobs. The closest pairs are made first. */
static void pair_lines(struct line *lines, size_t old_count, size_t count, struct pair *pairs)
{
	struct pair *end = pairs;

	for (size_t i = old_count; i < count; i++) {
		for (size_t j = 0; j < old_count; j++) {
			*end = (struct pair){ &lines[i], &lines[j], resemblance(&lines[i], &lines[j]) };
			end += end->score > 0;
		}
	}
	qsort(pairs, (size_t)(end - pairs), sizeof *pairs, compare_pairs);
	for (; pairs < end; pairs++) {
		if (pairs->new_line->paired || pairs->old_line->paired)
			continue;
		pairs->new_line->paired = pairs->old_line->paired = 1;
		pairs->new_line->job->former = json_incref(pairs->old_line->schedule);
	}
}

void import_pair_edited(struct import *im, json_t *schedules)
{
	const size_t old_count = json_object_size(schedules);
	size_t new_count = 0, count = 0;
	struct line *lines;
	struct pair *pairs;
	const char *name;
	json_t *schedule;

	for (size_t i = 0; i < im->count; i++)
		new_count += !im->jobs[i].existing;
	if (old_count == 0 || new_count == 0)
		return;
	lines = calloc(old_count + new_count, sizeof *lines);
	pairs = new_count <= PAIRS_MAX / old_count ? calloc(old_count * new_count, sizeof *pairs) : NULL;
	if (lines && pairs) {
		json_object_foreach (schedules, name, schedule)
			line_init(&lines[count++], schedule, NULL);
		for (size_t i = 0; i < im->count; i++)
			if (!im->jobs[i].existing)
				line_init(&lines[count++], im->jobs[i].schedule, &im->jobs[i]);
		pair_lines(lines, old_count, count, pairs);
	} else {
		say("too many crontab lines have changed since the last import, so the changed lines "
		    "are imported as new schedules; earlier pauses and edits do not carry over");
	}
	free(lines);
	free(pairs);
}
