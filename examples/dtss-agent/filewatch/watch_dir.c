/* SPDX-License-Identifier: MIT */
#include "dtss-agent/filewatch/watch_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include "common/limits.h"
#include "common/log.h"
#include "common/text.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/filewatch/watch_rights.h"

static uint64_t string_hash(uint64_t hash, const char *text)
{
	return text_hash(hash, text, strlen(text) + 1);
}

struct told_progress watch_progress(const char *to, uint32_t runs)
{
	return (struct told_progress){ string_hash(TEXT_HASH, to), runs };
}

/* ---- the table of a directory ---- */

static struct watch_file **file_place(const struct watch_dir *dir, const char *name)
{
	struct watch_file **at = &dir->files[string_hash(TEXT_HASH, name) & (dir->cap - 1)];

	while (*at && strcmp((*at)->name, name) != 0)
		at = &(*at)->next;
	return at;
}

static void dir_grow(struct watch_dir *dir)
{
	size_t cap = dir->cap * 2;
	struct watch_file **files = calloc(cap, sizeof(*files));

	if (!files)
		return; /* it only takes longer */
	for (size_t i = 0; i < dir->cap; i++) {
		for (struct watch_file *file = dir->files[i], *next; file; file = next) {
			struct watch_file **at = &files[string_hash(TEXT_HASH, file->name) & (cap - 1)];

			next = file->next;
			file->next = *at;
			*at = file;
		}
	}
	free(dir->files);
	dir->files = files;
	dir->cap = cap;
}

static struct watch_file *file_add(struct watch_files *all, struct watch_dir *dir, const char *name)
{
	struct watch_file *file = *file_place(dir, name);
	size_t len = strlen(name) + 1;

	if (file)
		return file;
	if (all->count == WATCH_FILES_MAX && !all->full)
		log_line(LOG_WARNING,
			 "%s%s: reached the limit of %d watched files; further files wait until some are removed",
			 dir->path, dir->pattern, WATCH_FILES_MAX);
	all->full = all->count == WATCH_FILES_MAX;
	file = all->full ? NULL : calloc(1, sizeof *file + len);
	if (!file)
		return NULL; /* the next look finds it again */
	memcpy(file->name, name, len);
	file->dir = dir;
	if (dir->count >= dir->cap)
		dir_grow(dir);
	*file_place(dir, name) = file;
	dir->count++;
	all->count++;
	return file;
}

/* One that stands in the queue is freed when its turn comes. */
static void file_remove(struct watch_files *all, struct watch_file **at)
{
	struct watch_file *file = *at;

	*at = file->next;
	file->dir->count--;
	all->count--;
	if (file->state == WATCH_WHOLE)
		file->state = WATCH_GONE;
	else
		free(file);
}

struct watch_dir *watch_dir_new(const struct watch *watch)
{
	const char *path = strchr(watch->signal, '/'), *name = path ? strrchr(path, '/') + 1 : NULL;
	struct watch_dir *dir = path ? calloc(1, sizeof *dir) : NULL;

	if (!dir)
		return NULL;
	*dir = (struct watch_dir){ .path = strndup(path, (size_t)(name - path)),
				   .pattern = strdup(name[0] ? name : "*"),
				   .cap = 64,
				   .files = calloc(64, sizeof(*dir->files)),
				   .wd = -1 };
	if (dir->path && dir->pattern && dir->files) {
		dir->watch = *watch;
		return dir;
	}
	free(dir->path);
	free(dir->pattern);
	free(dir->files);
	free(dir);
	return NULL;
}

/* Moves the held files to the front of the queue, where each is reported or held again. */
static void queue_release(struct watch_files *all)
{
	while (all->held) {
		struct watch_file *file = all->held;

		all->held = file->queue;
		if (!all->first)
			all->last = file;
		file->queue = all->first;
		all->first = file;
	}
}

static void queue_hold(struct watch_files *all, struct watch_file *file, uint64_t due_ns)
{
	if (!all->held || due_ns < all->held_ns)
		all->held_ns = due_ns;
	file->queue = all->held;
	all->held = file;
}

static void queue_drop(struct watch_files *all, const struct watch_dir *dir)
{
	struct watch_file **at = &all->first;

	queue_release(all);
	all->last = NULL;
	while (*at) {
		struct watch_file *file = *at;

		if (file->dir != dir) {
			all->last = file;
			at = &file->queue;
			continue;
		}
		*at = file->queue;
		if (file->state == WATCH_GONE)
			free(file);
		else
			file->state = WATCH_GROWING;
	}
}

void watch_dir_free(struct watch_files *all, struct watch_dir *dir)
{
	queue_drop(all, dir);
	for (size_t i = 0; i < dir->cap; i++)
		while (dir->files[i])
			file_remove(all, &dir->files[i]);
	free(dir->files);
	free(dir->watch.to);
	free(dir->watch.signal);
	free(dir->watch.groups);
	free(dir->path);
	free(dir->pattern);
	free(dir);
}

/* ---- a file ---- */

/* Its number as it is now, for its schedule: another one has not had it, though it may want the same. 0: there is no such
 * file. */
static uint64_t file_look(struct watch_files *all, const struct watch_dir *dir, const char *name, struct stat *ret_st)
{
	char path[PATH_LEN_MAX + 256];
	uint64_t facts[4], id;

	if (snprintf(path, sizeof path, "%s%s", dir->path, name) >= (int)sizeof path || watch_enter(&dir->watch) != 0 ||
	    stat(path, ret_st) < 0)
		ret_st->st_mode = 0;
	watch_leave(&dir->watch);
	if (!S_ISREG(ret_st->st_mode))
		return 0;
	facts[0] = ret_st->st_ino;
	facts[1] = (uint64_t)ret_st->st_size;
	facts[2] = (uint64_t)ret_st->st_mtim.tv_sec;
	facts[3] = (uint64_t)ret_st->st_mtim.tv_nsec;
	id = text_hash(string_hash(string_hash(TEXT_HASH, dir->watch.to), path), facts, sizeof facts);
	return told_arrival(&all->told, id ? id : 1);
}

static int file_wanted(const struct watch_dir *dir, const char *name)
{
	return fnmatch(dir->pattern, name, FNM_PERIOD) == 0;
}

static void file_changed(struct watch_files *all, struct watch_file *file, uint64_t id, uint64_t now_ns)
{
	if (file->state == WATCH_TOLD)
		told_gone(&all->told, file->id);
	file->state = WATCH_GROWING;
	file->id = id;
	file->since_ns = now_ns;
	file->retimed = 0;
}

static void file_whole(struct watch_files *all, struct watch_file *file)
{
	if (told_has(&all->told, file->id)) {
		file->state = WATCH_TOLD;
		return;
	}
	file->state = WATCH_WHOLE;
	file->closed_at = all->writers.looks;
	file->queue = NULL;
	*(all->first ? &all->last->queue : &all->first) = file;
	all->last = file;
}

/*
 * Inotify tells of each writer that closes a file, and merges equal events, so it cannot say which was the last. One look at
 * the processes serves all files that stand in the queue by then.
 */
static int file_has_writer(struct watch_files *all, const struct watch_file *file, const struct stat *st)
{
	if (file->closed_at == all->writers.looks)
		writers_forget(&all->writers);
	return writers_have(&all->writers, st->st_dev, st->st_ino);
}

/* Its writer may have written more and gone during the look at the processes, so the file is compared after that. */
static int file_still_whole(struct watch_files *all, const struct watch_file *file, const struct stat *st)
{
	return !file_has_writer(all, file, st) &&
	       file_look(all, file->dir, file->name, &(struct stat){ 0 }) == file->id;
}

static void file_report(struct watch_file *file, uint64_t now_ns)
{
	file->state = WATCH_TOLD;
	activity_reported(&file->activity, now_ns);
	if (file->activity.reports == WATCH_REPEATS_FREE)
		log_line(
			LOG_WARNING,
			"%s%s changed right after each of its last %d triggers, so further triggers are delayed by up to "
			"%d s; if the task modifies this file, make it write to a path that is not watched",
			file->dir->path, file->name, WATCH_REPEATS_FREE - 1, WATCH_BACKOFF_MS_MAX / 1000);
}

/* Decides on a whole file that has reached the head of the queue. Returns 1 if it is to be reported. */
static int file_take_turn(struct watch_files *all, struct watch_file *file, uint64_t now_ns)
{
	struct stat st;
	const uint64_t id = file_look(all, file->dir, file->name, &st);
	const int retimed = file->retimed && !file->activity.written;

	file->retimed = 0;
	if (id && id == file->id && told_has(&all->told, id)) {
		file->state = WATCH_TOLD; /* It fits another pattern of the same schedule, too. */
	} else if (!id || id != file->id || file->activity.writing || !file_still_whole(all, file, &st)) {
		file_changed(all, file, id, now_ns); /* or it has gone, which the next look finds */
	} else if (retimed) {
		file->state = WATCH_TOLD;
		/* If the write fails, the file is reported again after a restart. */
		(void)told_add_report(&all->told, id, watch_progress(file->dir->watch.to, file->dir->watch.runs));
	} else {
		file_report(file, now_ns);
		return 1;
	}
	return 0;
}

const struct watch_file *watch_files_next(struct watch_files *all, uint64_t now_ns)
{
	struct watch_file *file;

	if (now_ns >= all->held_ns)
		queue_release(all);
	while ((file = all->first) && now_ns >= file->since_ns + all->settle_ns) {
		const uint64_t due_ns = activity_due_ns(&file->activity);

		all->first = file->queue;
		if (file->state == WATCH_GONE)
			free(file);
		else if (now_ns < due_ns)
			queue_hold(all, file, due_ns);
		else if (file_take_turn(all, file, now_ns))
			return file;
	}
	return NULL;
}

uint64_t watch_files_due_ns(const struct watch_files *all)
{
	const uint64_t due_ns = all->first ? all->first->since_ns + all->settle_ns : UINT64_MAX;

	return all->held && all->held_ns < due_ns ? all->held_ns : due_ns;
}

void watch_dir_refused(struct watch_dir *dir, const char *name, uint64_t now_ns)
{
	struct watch_file *file = *file_place(dir, name);

	if (!file || file->state != WATCH_TOLD)
		return;
	file->state = WATCH_GROWING;
	file->since_ns = now_ns;
	file->activity.reports = 0;
}

/* The entry stays until the next scan, so that a file that keeps leaving and returning backs off. */
static void file_left(struct watch_files *all, struct watch_file *file)
{
	if (file->state == WATCH_TOLD) {
		told_left(&all->told, file->id);
		file->state = WATCH_GROWING;
	}
	file->id = 0;
}

/* A queued file keeps its place. It is reported in its new form only if that form is complete too. */
static void file_requeue(struct watch_files *all, struct watch_file *file, uint64_t id, int complete, uint64_t now_ns)
{
	const int backing_off = activity_due_ns(&file->activity) != 0;

	if (id != file->id)
		activity_changed(&file->activity, now_ns);
	if (backing_off && activity_due_ns(&file->activity) == 0)
		all->held_ns = 0;
	file->id = complete ? id : 0;
}

static void file_event(struct watch_files *all, struct watch_file *file, uint32_t mask, uint64_t id,
		       const struct stat *st, uint64_t now_ns)
{
	/* A created file is open and its writer will close it, but a link makes a file appear whole. */
	const int complete = (mask & (IN_CLOSE_WRITE | IN_MOVED_TO)) || ((mask & IN_CREATE) && st->st_nlink > 1);
	const int same_size = st->st_size == file->size;
	int retimed = 0;

	activity_event(&file->activity, mask, st->st_size > file->size);
	file->size = st->st_size;
	file->look = file->dir->look;
	file->closed_at = all->writers.looks;
	if (file->state == WATCH_WHOLE) {
		file_requeue(all, file, id, complete || (file->id && !(mask & IN_CREATE)), now_ns);
		return;
	}
	if (id != file->id) {
		retimed = file->state == WATCH_TOLD && (mask & IN_ATTRIB) && same_size &&
			  activity_just_reported(&file->activity, now_ns);
		activity_changed(&file->activity, now_ns);
		file_changed(all, file, id, now_ns);
		file->retimed = (uint8_t)retimed;
	}
	if (file->state == WATCH_GROWING && (complete || retimed)) {
		file->since_ns = now_ns;
		file_whole(all, file);
	}
}

void watch_dir_event(struct watch_files *all, struct watch_dir *dir, uint32_t mask, const char *name, uint64_t now_ns)
{
	struct watch_file *file;
	struct stat st;
	uint64_t id;

	if ((mask & IN_ISDIR) || !file_wanted(dir, name))
		return;
	file = *file_place(dir, name);
	if (mask & (IN_MOVED_FROM | IN_DELETE)) {
		if (file)
			file_left(all, file);
		return;
	}
	/* Further writes say nothing new, so a large upload costs no stat() for each block. */
	if ((mask & (IN_OPEN | IN_CLOSE_NOWRITE)) || ((mask & IN_MODIFY) && file && file->activity.writing))
		id = 0;
	else
		id = file_look(all, dir, name, &st);
	if (id && (file || (file = file_add(all, dir, name))))
		file_event(all, file, mask, id, &st, now_ns);
	else if (file)
		activity_event(&file->activity, mask, 0);
}

/* ---- all of a directory ---- */

static void dir_entry(struct watch_files *all, struct watch_dir *dir, const char *name, uint64_t now_ns)
{
	struct watch_file *file;
	uint64_t id, idle_ns;
	struct stat st;

	if (!file_wanted(dir, name) || !(id = file_look(all, dir, name, &st)) || !(file = file_add(all, dir, name)))
		return;
	file->look = dir->look;
	if (file->state == WATCH_WHOLE) {
		file_requeue(all, file, id, id == file->id, now_ns); /* Its turn decides the rest. */
		return;
	}
	file->size = st.st_size;
	file->modified_ns = (int64_t)((uint64_t)st.st_mtim.tv_sec * 1000 * NS_PER_MS + (uint64_t)st.st_mtim.tv_nsec);
	if (id != file->id) {
		activity_changed(&file->activity, now_ns);
		file_changed(all, file, id, now_ns);
	}
	idle_ns = now_ns - file->since_ns;
	if (file->state == WATCH_GROWING &&
	    (told_has(&all->told, id) || (idle_ns >= all->quiet_ns && !activity_busy(&file->activity, idle_ns) &&
					  !writers_have(&all->writers, st.st_dev, st.st_ino)))) {
		file->activity.writing = 0;
		file_whole(all, file);
	}
}

/*
 * A file has left only if its name is certainly missing from the same directory as before. A directory that was
 * unmounted or replaced, or a failed stat(), must not make old files trigger again.
 */
static void dir_forget_gone(struct watch_files *all, struct watch_dir *dir, int fd)
{
	struct stat st = { 0 };
	const int same = fstat(fd, &st) == 0 && st.st_dev == dir->dev && st.st_ino == dir->ino;

	dir->dev = st.st_dev;
	dir->ino = st.st_ino;
	for (size_t i = 0; i < dir->cap; i++) {
		struct watch_file **at = &dir->files[i];

		while (*at) {
			if ((*at)->look == dir->look) {
				at = &(*at)->next;
				continue;
			}
			if (same && fstatat(fd, (*at)->name, &st, AT_SYMLINK_NOFOLLOW) < 0 && errno == ENOENT)
				file_left(all, *at);
			else if ((*at)->state == WATCH_TOLD)
				told_gone(&all->told, (*at)->id);
			file_remove(all, at);
		}
	}
}

static int compare_ages(const void *one, const void *other)
{
	const struct watch_file *a = *(struct watch_file *const *)one, *b = *(struct watch_file *const *)other;

	return a->modified_ns != b->modified_ns ? (a->modified_ns > b->modified_ns ? 1 : -1) : strcmp(a->name, b->name);
}

/* Sorts the end of the queue, from *link on, oldest first. Without memory it keeps the order of the directory. */
static void queue_sort(struct watch_files *all, struct watch_file **link)
{
	struct watch_file **files;
	size_t count = 0;

	for (const struct watch_file *file = *link; file; file = file->queue)
		count++;
	files = count > 1 ? calloc(count, sizeof(*files)) : NULL;
	if (!files)
		return;
	for (size_t i = 0; i < count; i++)
		files[i] = i > 0 ? files[i - 1]->queue : *link;
	qsort(files, count, sizeof(*files), compare_ages);
	for (size_t i = 0; i < count; i++) {
		all->last = *link = files[i];
		link = &files[i]->queue;
	}
	*link = NULL;
	free(files);
}

int watch_dir_look(struct watch_files *all, struct watch_dir *dir, uint64_t now_ns)
{
	int err = watch_enter(&dir->watch);
	DIR *entries = err == 0 ? opendir(dir->path) : NULL;
	struct watch_file **found = all->first ? &all->last->queue : &all->first;
	struct dirent *entry;

	if (err == 0 && !entries)
		err = errno;
	watch_leave(&dir->watch);
	if (err != 0)
		return err;
	dir->look++;
	writers_forget(&all->writers);
	for (errno = 0; (entry = readdir(entries)); errno = 0)
		dir_entry(all, dir, entry->d_name, now_ns);
	err = errno;
	queue_sort(all, found);
	if (err == 0)
		dir_forget_gone(all, dir, dirfd(entries));
	closedir(entries);
	return err;
}

void watch_dir_lost(struct watch_dir *dir)
{
	for (size_t i = 0; i < dir->cap; i++)
		for (struct watch_file *file = dir->files[i]; file; file = file->next)
			activity_event(&file->activity, IN_Q_OVERFLOW, 0);
	dir->look_ns = 0;
}

void watch_dir_recheck(struct watch_files *all, struct watch_dir *dir)
{
	for (size_t i = 0; i < dir->cap; i++) {
		for (struct watch_file *file = dir->files[i]; file; file = file->next) {
			if (file->state != WATCH_TOLD || told_has(&all->told, file->id))
				continue;
			file->state = WATCH_GROWING;
			file->since_ns = 0; /* It was complete before, so it needs no quiet period. */
			file->activity.reports = 0;
			dir->look_ns = 0;
		}
	}
}
