/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/leftover.h"

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/bundle/pattern.h"
#include "common/bundle/scan.h"
#include "common/memory.h"
#include "dtss-agent/base/limits.h"

_Static_assert(DTSS_ARTIFACTS_MAX <= 64, "a set of patterns must fit into 64 bits");

static struct search {
	const struct bundle_source *kept;
	struct leftovers *found;
	uint64_t *hashes;
	size_t count, cap, entries_left;
	uint64_t uploads, others; /* the patterns that match an unchanged upload, and those that match another file */
	char suffixes[512];       /* those of the patterns and artifacts, as far as they fit, such as ".csv/.txt/" */
	time_t received_s;        /* when the task received its files; 0: it has received none */
	int is_checkout;          /* The task has cloned a repository into its directory. */
	int has_link; /* An artifact is a link, so a file that matches no pattern may be kept as its target. */
} search;

void leftover_exclude(FILE *received, const struct manifest *m, const char *dir, const char *subdir, int is_upload)
{
	char full[PATH_LEN_MAX];
	struct stat st;

	for (size_t i = 0; received && i < m->entry_count; i++) {
		snprintf(full, sizeof full, "%s/%s%s%s", dir, subdir ? subdir : "", subdir ? "/" : "",
			 m->entries[i].name);
		if (lstat(full, &st) == 0)
			(void)fwrite(&(uint64_t){ received_hash(full + strlen(dir) + 1, &st, is_upload) },
				     sizeof(uint64_t), 1, received);
	}
}

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

static int was_received(uint64_t hash)
{
	return search.count && bsearch(&hash, search.hashes, search.count, sizeof hash, compare);
}

static uint64_t matching_patterns(const char *path)
{
	uint64_t set = 0;

	for (size_t i = 0; i < search.kept->count; i++)
		set |= (uint64_t)pattern_covers(search.kept->patterns[i], path) << i;
	return set;
}

/* Returns 1 for caches and other files that nobody misses. A directory may also have a marker that identifies it. */
static int is_scratch(const char *full, const char *name, int is_directory)
{
	static const char *const names[] = { ".*",    "__pycache__", "node_modules", "*.egg-info", "tmp", "tmp[._-]*",
					     "*.tmp", "*.lock",      "*.pid",        "*.pyc",      "*.o" };
	static const char *const markers[] = { ".git", "pyvenv.cfg", "CACHEDIR.TAG" };
	char path[PATH_LEN_MAX];
	int found = 0;

	for (size_t i = 0; !found && i < sizeof names / sizeof names[0]; i++)
		found = fnmatch(names[i], name, 0) == 0;
	for (size_t i = 0; !found && is_directory && i < sizeof markers / sizeof markers[0]; i++)
		found = snprintf(path, sizeof path, "%s/%s", full, markers[i]) < PATH_LEN_MAX &&
			access(path, F_OK) == 0;
	return found;
}

/* A file that is older than the task was unpacked or copied, unless a compressor has given it the time of its input. */
static int is_copy(const char *name, const struct stat *st)
{
	static const char *const compressed[] = { "*.gz", "*.bz2", "*.xz", "*.zst", "*.lz4" };
	int is_old = st->st_mtime < search.received_s;

	for (size_t i = 0; is_old && i < sizeof compressed / sizeof compressed[0]; i++)
		is_old = fnmatch(compressed[i], name, 0) != 0;
	return is_old || search.is_checkout;
}

/* Returns 1 if the path has one of the collected suffixes. Otherwise, it collects the suffix of a path that is kept. */
static int match_suffix(const char *path, int is_kept)
{
	const char *name = basename(path), *dot = strrchr(name, '.');
	const size_t len = strlen(search.suffixes);
	char suffix[16];

	if (!dot || dot == name || snprintf(suffix, sizeof suffix, "%s/", dot) >= (int)sizeof suffix)
		return 0;
	if (strstr(search.suffixes, suffix))
		return 1;
	if (is_kept && len + sizeof suffix <= sizeof search.suffixes)
		memcpy(search.suffixes + len, suffix, strlen(suffix) + 1);
	return 0;
}

/* Near misses rank highest, then the task's own files by size, and copies lowest. */
static uint64_t leftover_rank(const struct stat *st, int is_near_miss, int is_original)
{
	if (is_near_miss)
		return UINT64_MAX;
	return is_original ? (uint64_t)st->st_size + 1 : 0;
}

/* Equal ranks are ordered by name, so that the message does not depend on the order of the directory. */
static void add_leftover(struct leftovers *found, const char *path, uint64_t rank)
{
	struct leftover *named = found->named;
	size_t at = found->count < LEFTOVERS_NAMED ? found->count : LEFTOVERS_NAMED;

	found->count++;
	while (at > 0 &&
	       (rank != named[at - 1].rank ? rank > named[at - 1].rank : strcmp(path, named[at - 1].path) < 0))
		at--;
	if (at == LEFTOVERS_NAMED)
		return;
	memmove(named + at + 1, named + at, (LEFTOVERS_NAMED - 1 - at) * sizeof *named);
	named[at].rank = rank;
	snprintf(named[at].path, sizeof named[at].path, "%s", path);
}

/* Returns 1 for a directory that is to be searched. base is the last component of full. */
static int visit(const char *full, const char *base, const struct stat *st)
{
	const char *path = full + strlen(search.kept->dir) + 1;
	char plain[BUNDLE_PATH_LEN_MAX + 1], *name;
	uint64_t patterns;
	int is_upload, is_near_miss, is_similar, is_original;

	if (strlen(path) > BUNDLE_PATH_LEN_MAX || (S_ISDIR(st->st_mode) && is_scratch(full, base, 1))) {
		if (strcmp(base, "__pycache__") != 0)
			search.others |= matching_patterns(path);
		return 0;
	}
	search.has_link |= S_ISLNK(st->st_mode) && matching_patterns(path);
	if (!S_ISREG(st->st_mode))
		return S_ISDIR(st->st_mode);
	patterns = matching_patterns(path);
	is_upload = was_received(received_hash(path, st, 1));
	*(is_upload ? &search.uploads : &search.others) |= patterns;
	is_similar = match_suffix(path, patterns && !is_upload) && !search.has_link;
	/* data 0.4: the list of received files has only their paths. */
	if (patterns || is_upload || was_received(received_hash(path, st, 0)) ||
	    was_received(text_hash(TEXT_HASH, path, strlen(path))))
		return 0;
	name = basename(pattern_narrow(plain, sizeof plain, path));
	if (name[0] == '.')
		name[0] = '_';
	is_original = !is_copy(base, st);
	is_near_miss = matching_patterns(plain) != 0 || (is_similar && is_original && !is_scratch(full, base, 0));
	if (!is_near_miss && is_scratch(full, base, 0))
		return 0;
	search.found->near_misses += (size_t)is_near_miss;
	search.found->copies += (size_t)(!is_near_miss && !is_original);
	add_leftover(search.found, path, leftover_rank(st, is_near_miss, is_original));
	return 0;
}

/* Searches the directory full, which has PATH_MAX bytes. Returns 1 if a limit has ended the search or a part of it. */
static int walk(char *full, int depth)
{
	const size_t len = strlen(full);
	DIR *dir = depth < TREE_DEPTH_MAX ? opendir(full) : NULL;
	int is_incomplete = depth == TREE_DEPTH_MAX;
	const struct dirent *entry;
	struct stat st;

	while (dir && (entry = readdir(dir))) {
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		if (search.entries_left == 0 ||
		    snprintf(full + len, PATH_MAX - len, "/%s", entry->d_name) >= (int)(PATH_MAX - len)) {
			is_incomplete = 1;
			break;
		}
		search.entries_left--;
		if (lstat(full, &st) == 0 && visit(full, full + len + 1, &st))
			is_incomplete |= walk(full, depth + 1);
	}
	if (dir)
		(void)closedir(dir);
	full[len] = '\0';
	return is_incomplete;
}

void leftover_find(FILE *received, const struct bundle_source *kept, size_t entries_max, struct leftovers *ret)
{
	char full[PATH_MAX];
	struct stat st;
	size_t known;

	search = (struct search){ .kept = kept, .found = ret };
	for (size_t i = 0; i < kept->count; i++)
		(void)match_suffix(kept->patterns[i], 1);
	while (received && grow_array(&search.hashes, &search.cap, search.count + 1, sizeof(uint64_t)) == 0 &&
	       fread(search.hashes + search.count, sizeof(uint64_t), 1, received) == 1)
		search.count++;
	if (search.count)
		qsort(search.hashes, search.count, sizeof(uint64_t), compare);
	if (search.count && fstat(fileno(received), &st) == 0)
		search.received_s = st.st_mtime;
	search.is_checkout = !search.count && snprintf(full, sizeof full, "%s/.git", kept->dir) < (int)sizeof full &&
			     access(full, F_OK) == 0;
	do { /* A second pass is needed if a leftover may have come before the artifact that decides about it. */
		known = strlen(search.suffixes) + (size_t)search.has_link;
		search.entries_left = entries_max;
		ret->count = ret->copies = ret->near_misses = 0;
		if (snprintf(full, sizeof full, "%s", kept->dir) >= (int)sizeof full || walk(full, 0))
			search.uploads = 0; /* An incomplete search may have missed a new file. */
	} while (ret->count > 0 && strlen(search.suffixes) + (size_t)search.has_link > known);
	ret->unchanged = ffsll((long long)(search.uploads & ~search.others));
	free(search.hashes);
}

const struct leftovers *leftover_list(const char *dir)
{
	static struct leftovers found;

	leftover_find(NULL, &(struct bundle_source){ .dir = dir }, LEFTOVER_LOOK_MAX, &found);
	return &found;
}
