/* SPDX-License-Identifier: MIT */
#include "common/bundle/scan.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/bundle/courier.h"
#include "common/bundle/libarchive.h"
#include "common/bundle/pattern.h"
#include "common/bundle/resolve.h"
#include "common/os/libc.h"
#include "common/step.h"

#define DEEP_WILDCARDS_MAX 3 /* Each "**" multiplies the work by the depth of the tree. */

/* glob(3) is not used, because it follows links out of the tree and does not know "**". */
struct walk {
	struct tree_scan *scan;
	struct courier *courier;
	unsigned flags;
	size_t matches;
	char path[PATH_LEN_MAX]; /* starts with "." */
	struct tree_roots roots; /* the directory as a task sees it, and without links */
	int is_matching;         /* 1: path is the match of a pattern, and not an entry below one. */
	const char *alias;       /* the name under which path is added, or NULL */
};

/* Which links a pattern may follow. After a wildcard, a link that is itself the match must not lead out of the tree. */
enum follow { FOLLOW_NONE, FOLLOW_WILD, FOLLOW_ANY };

static const char *shown(const char *path)
{
	return strncmp(path, "./", 2) == 0 ? path + 2 : path;
}

/* err is an errno or 0. If why is NULL, err is the reason. */
static int unreadable(struct walk *w, const char *path, int err, const char *why)
{
	if (w->flags & BUNDLE_PARTIAL)
		return 0;
	return problem_set(&w->courier->problem, bundle_read_error(err), "cannot send \"%.200s\": %s", shown(path),
			   why ? why : strerror(err));
}

static int compare(const void *a, const void *b)
{
	return strcmp(((const struct manifest_record *)a)->name, ((const struct manifest_record *)b)->name);
}

/* Patterns may overlap. A link that one of them has followed gives way to its target. */
static int deduplicate(struct walk *w)
{
	struct tree_scan *s = w->scan;
	size_t kept = 0;

	if (s->count > 1)
		qsort(s->entries, s->count, sizeof *s->entries, compare);
	for (size_t i = 0; i < s->count; i++) {
		struct scanned *last = kept > 0 ? &s->entries[kept - 1] : NULL;

		if (!last || compare(last, &s->entries[i]) != 0)
			s->entries[kept++] = s->entries[i];
		else if (last->record.type == RECORD_LINK && s->entries[i].record.type == RECORD_LINK)
			last->is_named |= s->entries[i].is_named;
		else if (last->record.type == RECORD_LINK)
			*last = s->entries[i];
	}
	s->count = kept;
	s->bytes = 0;
	for (size_t i = 0; i < kept && s->bytes <= BUNDLE_BYTES_MAX; i++)
		s->bytes += s->entries[i].record.size;
	if (kept > BUNDLE_ENTRIES_MAX)
		return problem_set(&w->courier->problem, DTSS_E_TOO_BIG,
				   "there are more than %d files; pack them into an archive", BUNDLE_ENTRIES_MAX);
	return s->bytes > BUNDLE_BYTES_MAX ?
		       problem_set(&w->courier->problem, DTSS_E_TOO_BIG, "the files exceed the limit of 64 GiB") :
		       0;
}

static const char *keep(struct tree_scan *s, const char *text)
{
	char *copy = arena_take(&s->names, strlen(text) + 1);

	return copy ? memcpy(copy, text, strlen(text) + 1) : NULL;
}

/* The task's directory is deleted, so an absolute link into it would dangle. */
static const char *keep_target(struct walk *w, const char *path, const char *target)
{
	const char *below = w->flags & BUNDLE_FOLLOW ? NULL : resolve_below(&w->roots, target);
	char relative[2 * PATH_LEN_MAX], *end = relative;

	if (!below)
		return keep(w->scan, target);
	for (; (path = strchr(path, '/')); path++)
		end = stpcpy(end, "../");
	snprintf(end, PATH_LEN_MAX, "%s", below[0] ? below : ".");
	return keep(w->scan, relative);
}

static int add_entry(struct walk *w, const char *path, const struct stat *st, const char *target)
{
	struct manifest_record r = { .type = target ? RECORD_LINK : RECORD_DIRECTORY };
	struct tree_scan *s = w->scan;
	char name[BUNDLE_PATH_LEN_MAX + 1];
	const char *source;

	if (strcmp(path, ".") == 0)
		return 0;
	if (snprintf(name, sizeof name, "%s%s", w->alias ? w->alias : "",
		     w->alias ? path + strlen(w->path) : shown(path)) > BUNDLE_PATH_LEN_MAX)
		return unreadable(w, path, 0, "the path is longer than 1024 bytes");
	if (S_ISREG(st->st_mode)) {
		if (faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) != 0)
			return unreadable(w, path, errno, NULL);
		r.type = st->st_mode & S_IXUSR ? RECORD_EXECUTABLE : RECORD_FILE;
		r.size = (uint64_t)st->st_size;
	} else if (!target && !S_ISDIR(st->st_mode)) {
		return unreadable(w, path, 0, "it is not a regular file, directory or link");
	}
	r.name = keep(s, name);
	r.target = target ? keep_target(w, name, target) : NULL;
	source = w->alias ? keep(s, path) : r.name;
	if (!r.name || !source || (target && !r.target) ||
	    grow_array(&s->entries, &s->cap, s->count + 1, sizeof *s->entries) != 0)
		return problem_set(&w->courier->problem, DTSS_E_NOMEM, "out of memory");
	s->entries[s->count++] = (struct scanned){ r,
						   source,
						   0,
						   target && w->is_matching,
						   st->st_dev,
						   st->st_ino,
						   stat_modified(st),
						   target ? 0777 : st->st_mode };
	return s->count > BUNDLE_ENTRIES_MAX * 3 / 2 ? deduplicate(w) : courier_tick(w->courier);
}

/*
 * The entry's own status is not used, because libarchive may drop inode numbers from 2^63. A directory without search
 * permission is not entered, because libarchive could not leave it again.
 */
static int add_found(struct walk *w, struct archive *disk, struct archive_entry *entry)
{
	const char *path = libarchive.entry_pathname(entry), *target = libarchive.entry_symlink(entry);
	struct stat st;

	if (fstatat(AT_FDCWD, path, &st, w->flags & BUNDLE_FOLLOW && !target ? 0 : AT_SYMLINK_NOFOLLOW) != 0 ||
	    (S_ISDIR(st.st_mode) && faccessat(AT_FDCWD, path, R_OK | X_OK, AT_EACCESS) != 0))
		return unreadable(w, path, errno, NULL);
	libarchive.read_disk_descend(disk);
	return add_entry(w, path, &st, S_ISLNK(st.st_mode) ? target : NULL);
}

/* Adds the directory at w->path with everything in it. Only that path itself may be a link that is followed. */
static int add_tree(struct walk *w)
{
	struct archive *disk = libarchive.read_disk_new();
	struct archive_entry *entry;
	int rc = 0, status;

	if (!disk)
		return problem_set(&w->courier->problem, DTSS_E_NOMEM, "out of memory");
	libarchive.read_disk_set_behavior(disk, ARCHIVE_READDISK_NO_XATTR | ARCHIVE_READDISK_NO_ACL |
							ARCHIVE_READDISK_NO_FFLAGS | ARCHIVE_READDISK_NO_SPARSE);
	if (w->flags & BUNDLE_FOLLOW)
		libarchive.read_disk_set_symlink_hybrid(disk);
	status = libarchive.read_disk_open(disk, w->path);
	while (rc == 0 && status != ARCHIVE_EOF) {
		status = libarchive.read_next_header(disk, &entry);
		if (status == ARCHIVE_OK || status == ARCHIVE_WARN) { /* It warns if another file has disappeared. */
			rc = add_found(w, disk, entry);
		} else if (status != ARCHIVE_EOF) {
			rc = unreadable(w, w->path, libarchive.error_number(disk), libarchive.error_string(disk));
			status = status == ARCHIVE_FATAL ? ARCHIVE_EOF : status;
		}
	}
	libarchive.free(disk);
	return rc;
}

static int match(struct walk *w, const char *pattern, enum follow follow);

static int may_leave_directory(const char *link_target)
{
	return link_target[0] == '/' || strstr(link_target, "..");
}

/* Continues at w->path. rest is "" at the end of the pattern, and otherwise starts with a slash. */
static int visit(struct walk *w, const char *rest, enum follow follow)
{
	char target[PATH_LEN_MAX] = "", real[PATH_LEN_MAX];
	const size_t before = w->matches;
	struct stat st;
	int rc, leaves;

	if (lstat(w->path, &st) != 0 || (S_ISLNK(st.st_mode) && readlink(w->path, target, sizeof target - 1) < 0))
		return errno == ENOENT ? 0 : unreadable(w, w->path, errno, NULL);
	leaves = target[0] && follow == FOLLOW_WILD && resolve_path(&w->roots, w->path, real) != 0;
	if (target[0] && follow != FOLLOW_NONE && (rest[0] || (!leaves && may_leave_directory(target))))
		(void)stat(w->path, &st); /* A dangling link stays a link. */
	if (rest[0] && !S_ISDIR(st.st_mode))
		return 0;
	if (rest[strspn(rest, "/")]) {
		rc = match(w, rest + strspn(rest, "/"), follow);
		rc = rc == 0 && target[0] && w->matches > before ? add_entry(w, w->path, &st, NULL) : rc;
	} else {
		w->matches++;
		w->is_matching = !S_ISDIR(st.st_mode);
		if (S_ISDIR(st.st_mode))
			rc = add_tree(w);
		else
			rc = add_entry(w, w->path, &st, S_ISLNK(st.st_mode) ? target : NULL);
	}
	if (leaves && rest[0] && w->matches > before && w->courier->left_tree)
		w->courier->left_tree(w->courier->ctx, shown(w->path));
	return rc;
}

static int visit_child(struct walk *w, const char *name, const char *rest, enum follow follow)
{
	const size_t len = strlen(w->path);
	int rc;

	if (len > BUNDLE_PATH_LEN_MAX)
		return unreadable(w, w->path, 0, "the path is longer than 1024 bytes");
	snprintf(w->path + len, sizeof w->path - len, "/%s", name);
	rc = visit(w, rest, follow);
	w->path[len] = '\0';
	return rc != 0 ? rc : courier_tick(w->courier);
}

/* Matches a pattern below the directory w->path. A slash precedes the pattern in memory. */
static int match(struct walk *w, const char *pattern, enum follow follow)
{
	const char *rest = pattern + strcspn(pattern, "/");
	const enum follow wild = w->flags & BUNDLE_FOLLOW ? FOLLOW_WILD : FOLLOW_NONE;
	const size_t before = w->matches;
	char part[BUNDLE_PATH_LEN_MAX + 1];
	const struct dirent *child;
	DIR *dir;
	int rc;

	snprintf(part, sizeof part, "%.*s", (int)(rest - pattern), pattern);
	follow = follow == FOLLOW_ANY && !strpbrk(part, "*?") ? FOLLOW_ANY : wild;
	/* The name of an existing file stands for itself, even if it has brackets. */
	rc = pattern_skip(pattern) ? visit(w, rest, follow) : visit_child(w, part, rest, follow);
	if (rc != 0 || !strpbrk(part, w->matches > before ? "*?" : "*?[\\"))
		return rc;
	dir = opendir(w->path);
	if (!dir)
		return unreadable(w, w->path, errno, NULL);
	while (rc == 0 && (child = readdir(dir))) {
		const char *name = child->d_name, *below = pattern_step(pattern, name);
		char narrow[NAME_MAX + 1];

		if (!below && w->flags & BUNDLE_FOLLOW) /* The scheduler matches an artifact's pattern byte by byte. */
			below = pattern_step(pattern, pattern_narrow(narrow, sizeof narrow, name));
		if (below == pattern)
			rc = visit_child(w, name, pattern - 1, FOLLOW_NONE);
		else if (below && strcmp(name, part) != 0 && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
			rc = visit_child(w, name, rest, wild);
	}
	closedir(dir);
	return rc;
}

static int scan_pattern(struct walk *w, const char *pattern)
{
	char slashed[BUNDLE_PATH_LEN_MAX + 3];
	const size_t len = (size_t)snprintf(slashed, sizeof slashed, "/%s/", pattern);
	int rc, deep = 0;

	if (slashed[1] == '/' || strstr(slashed, "/../") || len >= sizeof slashed)
		return problem_set(
			&w->courier->problem, DTSS_E_INVALID,
			"cannot send \"%.200s\": expected a relative path of at most 1024 bytes, without \"..\"",
			pattern);
	for (const char *at = slashed; (at = strstr(at, "/**/")); at++)
		if (++deep > DEEP_WILDCARDS_MAX)
			return problem_set(&w->courier->problem, DTSS_E_INVALID,
					   "cannot send \"%.200s\": use ** at most %d times in a pattern", pattern,
					   DEEP_WILDCARDS_MAX);
	slashed[len - 1] = '\0';
	w->matches = 0;
	rc = match(w, slashed + 1, w->flags & BUNDLE_FOLLOW ? FOLLOW_ANY : FOLLOW_NONE);
	if (rc == 0 && w->matches == 0 && !(w->flags & BUNDLE_PARTIAL))
		return problem_set(&w->courier->problem, DTSS_E_INVALID, "no file matches \"%s\"", pattern);
	return rc;
}

/* Returns 1 if the link leads to real (NULL: anywhere) after a download: its target is its parent directory or an entry. */
static int is_intact(const struct walk *w, const struct scanned *link, const char *real, size_t sorted)
{
	char path[2 * PATH_LEN_MAX], found[PATH_LEN_MAX];
	const char *target = link->record.target;
	const struct scanned *entry;
	size_t len = (size_t)(path_last_part(link->record.name) - link->record.name);

	for (size_t dots; (dots = strspn(target, ".")) > 0 && dots == strcspn(target, "/");
	     target += dots + strspn(target + dots, "/")) {
		if (dots > 2)
			break;
		if (dots == 2 && len == 0)
			return 0;
		for (len -= dots == 2; len > 0 && link->record.name[len - 1] != '/';)
			len--;
	}
	len = (size_t)snprintf(path, sizeof path, "%.*s%s", (int)len, link->record.name, target);
	while (len > 0 && path[len - 1] == '/')
		path[--len] = '\0';
	entry = bsearch(&(struct scanned){ .record.name = path }, w->scan->entries, sorted, sizeof *entry, compare);
	if (!entry && target[0])
		return 0;
	if (!real)
		return 1;
	return resolve_path(&w->roots, entry ? entry->source : path, found) == 0 && strcmp(found, real) == 0;
}

/*
 * The task's directory is deleted, so a link to something in it that is not an artifact is replaced by a copy of that target. The
 * copy has the link's name, and therefore matches the task's patterns. A copied directory may bring further links.
 */
static int settle_links(struct walk *w)
{
	struct tree_scan *s = w->scan;
	int rc = 0;

	for (int has_links = 1; rc == 0 && has_links;) {
		const size_t sorted = s->count;

		has_links = 0;
		for (size_t i = 0; rc == 0 && i < sorted; i++) {
			if (s->entries[i].record.type != RECORD_LINK || s->entries[i].is_checked)
				continue;
			has_links = s->entries[i].is_checked = 1;
			w->alias = s->entries[i].record.name;
			if (resolve_path(&w->roots, s->entries[i].source, w->path) == 0 &&
			    !is_intact(w, &s->entries[i], w->path, sorted))
				rc = visit(w, "", FOLLOW_NONE);
		}
		rc = rc != 0 || !has_links ? rc : deduplicate(w);
	}
	return rc;
}

/* A relative link may also reach an entry through other links. An uploaded directory may have a link that dangles already. */
static int is_loose(struct walk *w, const struct scanned *e)
{
	if (!e->record.target)
		return 0;
	if ((w->flags & BUNDLE_FOLLOW) && !e->is_named && access(e->source, F_OK) != 0)
		return 0;
	if (is_intact(w, e, NULL, w->scan->count))
		return 0;
	if (e->record.target[0] == '/' || resolve_path(&w->roots, e->source, w->path) != 0)
		return 1;
	return !bsearch(&(struct scanned){ .record.name = shown(w->path) }, w->scan->entries, w->scan->count, sizeof *e,
			compare);
}

/*
 * A directory is preserved with its links, even if they dangle or lead out of the tree. But a link that a pattern names must
 * provide a file, and a link that works inside the tree must not break.
 */
static int lacks_file(struct walk *w, const struct scanned *loose)
{
	return loose->is_named || resolve_path(&w->roots, loose->source, w->path) == 0;
}

static int scan_all(struct tree_scan *scan, struct courier *c, const struct bundle_source *source, int copies_targets)
{
	char cwd[PATH_LEN_MAX];
	struct walk w = { .scan = scan,
			  .courier = c,
			  .flags = source->flags,
			  .path = ".",
			  .roots = { { source->task_dir, getcwd(cwd, sizeof cwd) } } };
	int rc = 0;

	*scan = (struct tree_scan){ 0 };
	for (size_t i = 0; rc == 0 && i < source->count; i++)
		rc = source->flags & BUNDLE_UNDECLARED ? visit_child(&w, source->patterns[i], "", FOLLOW_NONE) :
							 scan_pattern(&w, source->patterns[i]);
	rc = rc != 0 ? rc : deduplicate(&w);
	rc = rc != 0 || !copies_targets ? rc : settle_links(&w);
	c->loose_link[0] = '\0';
	c->lacks_file = 0;
	for (size_t i = 0; rc == 0 && !c->lacks_file && i < scan->count; i++) {
		if (!is_loose(&w, &scan->entries[i]))
			continue;
		c->lacks_file = lacks_file(&w, &scan->entries[i]);
		if (c->lacks_file || !c->loose_link[0])
			snprintf(c->loose_link, sizeof c->loose_link, "%s", scan->entries[i].record.name);
	}
	return rc;
}

int tree_scan(struct tree_scan *scan, struct courier *c, const struct bundle_source *source)
{
	const int copies_targets = !(source->flags & (BUNDLE_FOLLOW | BUNDLE_UNDECLARED));
	const int rc = scan_all(scan, c, source, copies_targets);

	if (!copies_targets || (rc != DTSS_E_INVALID && rc != DTSS_E_TOO_BIG))
		return rc;
	tree_scan_fini(scan); /* The target of a link may be at fault, and must not fail the task. */
	c->problem = (struct problem){ 0 };
	return scan_all(scan, c, source, 0);
}

void tree_scan_fini(struct tree_scan *scan)
{
	free(scan->entries);
	arena_clear(&scan->names);
}

/* Safe to delete: the agent confirms that the file is as it was received, so the file storage has a copy. */
int bundle_prune(struct courier *c, const struct bundle_source *source, const struct manifest *m)
{
	struct tree_scan s;
	struct stat st;
	size_t count = 0;
	int rc = courier_enter(c, source->dir);

	if (rc != 0)
		return rc;
	rc = tree_scan(&s, c, source);
	for (size_t i = 0; rc == 0 && i < s.count; i++) {
		const char *name = s.entries[i].record.name;
		char response = '!';

		if (bsearch(&s.entries[i], m->entries, m->entry_count, sizeof *m->entries, compare) ||
		    lstat(name, &st) != 0)
			continue;
		for (int is_upload = 1; is_upload >= 0 && response == '!'; is_upload--)
			response = step_checkpoint_request('^', &(uint64_t){ received_hash(name, &st, is_upload) }, 8);
		if (response == '=')
			s.entries[count++] = s.entries[i];
		rc = response ? 0 : problem_set(&c->problem, DTSS_E_AGAIN, "lost the connection to the agent");
	}
	while (rc == 0 && count-- > 0)
		if (remove(s.entries[count].record.name) != 0 && errno != ENOTEMPTY)
			rc = problem_set(&c->problem, DTSS_E_IO, "cannot remove \"%.200s\": %s",
					 s.entries[count].record.name, strerror(errno));
	courier_leave(c);
	tree_scan_fini(&s);
	return rc;
}
