/* SPDX-License-Identifier: MIT */
#include "dtss-agent/filewatch/writers.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include "common/memory.h"

static int file_order(const void *a, const void *b)
{
	const struct writers_file *x = a, *y = b;

	return x->dev != y->dev ? (x->dev > y->dev) - (x->dev < y->dev) : (x->ino > y->ino) - (x->ino < y->ino);
}

static void writers_add(struct writers *w, const struct stat *st)
{
	if (grow_array(&w->files, &w->cap, w->count + 1, sizeof *w->files) != 0)
		return; /* then it has only to be quiet */
	w->files[w->count++] = (struct writers_file){ st->st_dev, st->st_ino };
}

/* The links there have the rights with which a file was opened. */
static void process_look(struct writers *w, const char *pid)
{
	char path[64];
	struct dirent *entry;
	struct stat st;
	DIR *fds;

	snprintf(path, sizeof path, "/proc/%.20s/fd", pid);
	fds = opendir(path);
	if (!fds)
		return; /* it has ended, or is somebody else's */
	while ((entry = readdir(fds)))
		if (isdigit((unsigned char)entry->d_name[0]) &&
		    fstatat(dirfd(fds), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && (st.st_mode & S_IWUSR) &&
		    fstatat(dirfd(fds), entry->d_name, &st, 0) == 0 && S_ISREG(st.st_mode))
			writers_add(w, &st);
	closedir(fds);
}

static void writers_look(struct writers *w)
{
	DIR *processes = opendir("/proc");
	struct dirent *entry;

	w->looked = 1;
	w->looks++;
	w->count = 0;
	while (processes && (entry = readdir(processes)))
		if (isdigit((unsigned char)entry->d_name[0]))
			process_look(w, entry->d_name);
	if (processes)
		closedir(processes);
	if (w->count > 0)
		qsort(w->files, w->count, sizeof *w->files, file_order);
}

void writers_forget(struct writers *w)
{
	w->looked = 0;
}

int writers_have(struct writers *w, dev_t dev, ino_t ino)
{
	const struct writers_file file = { dev, ino };

	if (!w->looked)
		writers_look(w);
	return w->count > 0 && bsearch(&file, w->files, w->count, sizeof file, file_order) != NULL;
}

void writers_free(struct writers *w)
{
	free(w->files);
	*w = (struct writers){ 0 };
}
