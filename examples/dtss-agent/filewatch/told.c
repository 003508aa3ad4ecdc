/* SPDX-License-Identifier: MIT */
#include "dtss-agent/filewatch/told.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/limits.h"
#include "dtss-agent/base/limits.h"

#define SHORT_LINE 17 /* the ID */
#define LONG_LINE 43  /* the ID, the schedule and its runs */
#define LOST (-1)     /* in there: the line is about to be dropped */

static struct told_line *told_at(const struct told *t, uint64_t id)
{
	size_t at = (size_t)(id & (t->cap - 1));

	while (t->lines[at].id && t->lines[at].id != id)
		at = (at + 1) & (t->cap - 1);
	return &t->lines[at];
}

/* Another table, with all lines or those alone whose files are there. */
static int told_move(struct told *t, size_t cap, int all)
{
	struct told old = *t;

	t->lines = calloc(cap, sizeof *t->lines);
	if (!t->lines) {
		t->lines = old.lines;
		return -ENOMEM;
	}
	t->cap = cap;
	t->count = 0;
	for (size_t i = 0; i < old.cap; i++) {
		if (!old.lines[i].id || old.lines[i].there == LOST || (!all && !old.lines[i].there))
			continue;
		*told_at(t, old.lines[i].id) = old.lines[i];
		t->count++;
	}
	free(old.lines);
	return 0;
}

static int told_put(struct told *t, struct told_line entry)
{
	struct told_line *line;

	if (t->count * 2 >= t->cap && told_move(t, t->cap ? t->cap * 2 : 256, 1) < 0)
		return -ENOMEM;
	line = told_at(t, entry.id);
	t->count += line->id == 0;
	*line = entry;
	return 0;
}

/* Returns a line with the ID 0 if the text is damaged. */
static struct told_line told_parse(const char *text)
{
	const size_t len = strlen(text);
	struct told_line line = { 0 };

	if (len == SHORT_LINE || len == LONG_LINE)
		line.id = strtoull(text, NULL, 16);
	if (len == LONG_LINE) {
		line.schedule = strtoull(text + SHORT_LINE, NULL, 16);
		line.runs = (uint32_t)strtoul(text + SHORT_LINE + SHORT_LINE, NULL, 16);
	}
	return line;
}

int told_open(struct told *t, const char *path)
{
	char line[64];
	FILE *f;

	*t = (struct told){ .fd = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600),
			    .path = strdup(path) };
	if (t->fd < 0)
		return -errno;
	f = fopen(path, "re");
	if (!f || !t->path || told_move(t, 256, 1) < 0) {
		if (f)
			fclose(f);
		return -ENOMEM;
	}
	while (fgets(line, sizeof line, f))
		if (told_parse(line).id)
			(void)told_put(t, told_parse(line)); /* else it is told again, which the scheduler may notice */
	fclose(f);
	return 0;
}

void told_close(struct told *t)
{
	if (t->fd >= 0)
		close(t->fd);
	free(t->lines);
	free(t->path);
	*t = (struct told){ .fd = -1 };
}

int told_has(struct told *t, uint64_t id)
{
	struct told_line *line = told_at(t, id);

	if (line->there != LOST) /* Such a line remains only if memory ran out. */
		line->there = line->id != 0;
	return line->there == 1;
}

void told_gone(struct told *t, uint64_t id)
{
	told_at(t, id)->there = 0;
}

static int told_write(int fd, const struct told_line *line)
{
	const ssize_t len = line->schedule ? SHORT_LINE + LONG_LINE : SHORT_LINE;
	char text[SHORT_LINE + LONG_LINE + 1];

	snprintf(text, sizeof text, "%016" PRIx64 "\n%016" PRIx64 " %016" PRIx64 " %08" PRIx32 "\n", line->id, line->id,
		 line->schedule, line->runs);
	return write(fd, text, (size_t)len) == len ? 0 : -1;
}

/* A new file takes the place of the old one when it is whole. */
static void told_rewrite(struct told *t)
{
	char fresh[PATH_LEN_MAX + 64];
	int fd, failed = 0;

	snprintf(fresh, sizeof fresh, "%s.new", t->path);
	fd = open(fresh, O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
	for (size_t i = 0; fd >= 0 && i < t->cap; i++)
		failed |= t->lines[i].id && told_write(fd, &t->lines[i]) < 0;
	if (fd < 0)
		return; /* the old one is right, too, and only longer */
	/* Safe to overwrite: the journal's lock covers this file, and the synced replacement has all current entries. */
	if (failed || fdatasync(fd) < 0 || rename(fresh, t->path) < 0) {
		close(fd);
		(void)unlink(fresh);
		return;
	}
	close(t->fd);
	t->fd = fd;
}

int told_add_report(struct told *t, uint64_t id, struct told_progress progress)
{
	const struct told_line line = { id, progress.schedule, progress.runs, 1 };
	int rc = told_put(t, line);

	if (told_write(t->fd, &line) < 0)
		rc = -errno;
	if (t->count >= TOLD_MAX && told_move(t, t->cap, 0) == 0)
		told_rewrite(t);
	return rc;
}

int told_add(struct told *t, uint64_t id)
{
	return told_add_report(t, id, (struct told_progress){ 0 });
}

static int compare_schedules(const void *one, const void *other)
{
	const struct told_progress *a = one, *b = other;

	return (a->schedule > b->schedule) - (a->schedule < b->schedule);
}

size_t told_forget_lost(struct told *t, struct told_progress *schedules, size_t count)
{
	size_t lost = 0;

	qsort(schedules, count, sizeof *schedules, compare_schedules);
	for (struct told_line *line = t->lines; line < t->lines + t->cap; line++) {
		const struct told_progress key = { line->schedule, 0 }, *now = NULL;

		if (line->schedule)
			now = bsearch(&key, schedules, count, sizeof key, compare_schedules);
		if (now && now->runs - line->runs > INT32_MAX) {
			line->there = LOST;
			lost++;
		}
	}
	if (lost > 0 && told_move(t, t->cap, 1) == 0)
		told_rewrite(t);
	return lost;
}

/* The IDs of a file form a chain: first arrival, first departure, second arrival, and so on. */
static uint64_t told_successor(uint64_t id)
{
	id = (id ^ id >> 32) * UINT64_C(0x9e3779b97f4a7c15) + 1;
	return id ? id : 1;
}

void told_left(struct told *t, uint64_t id)
{
	const uint64_t departure = told_successor(id);

	if (!told_has(t, departure))
		(void)told_add(
			t,
			departure); /* If the write fails, the departure is still remembered until the agent exits. */
	told_gone(t, departure);
	told_gone(t, id);
}

uint64_t told_arrival(struct told *t, uint64_t id)
{
	while (told_has(t, told_successor(id)))
		id = told_successor(told_successor(id));
	return id;
}

void told_sync(const struct told *t)
{
	(void)fdatasync(t->fd); /* the scheduler knows the last ones, too */
}
