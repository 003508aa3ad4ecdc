/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_list.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/files.h"
#include "dtssd/base/file_owner.h"

size_t outbox_list_find(const struct outbox_list *list, const char *path)
{
	size_t at = 0;

	while (at < list->count && strcmp(list->paths[at], path) != 0)
		at++;
	return at;
}

void outbox_list_clear(struct outbox_list *list)
{
	while (list->count > 0)
		free(list->paths[--list->count]);
}

static int append(struct outbox_list *list, const char *file, const char *path, struct problem *p)
{
	if (list->count == OUTBOX_FILES_MAX)
		return problem_set(p, DTSS_E_TOO_BIG,
				   "%s: a store can have at most %d outboxes; remove one with dtss outbox --remove",
				   file, OUTBOX_FILES_MAX);
	list->paths[list->count] = strdup(path);
	if (!list->paths[list->count])
		return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	list->count++;
	return 0;
}

int outbox_list_read(struct outbox_list *ret_list, const char *file, struct problem *p)
{
	char line[PATH_LEN_MAX + 2];
	FILE *in = fopen(file, "re");
	int rc = 0;

	ret_list->count = 0;
	if (!in)
		return errno == ENOENT ? 0 : problem_set(p, DTSS_E_IO, "%s: %s", file, strerror(errno));
	while (rc == 0 && fgets(line, sizeof line, in)) {
		line[strcspn(line, "\r\n")] = '\0';
		if (line[0] && outbox_list_find(ret_list, line) == ret_list->count)
			rc = append(ret_list, file, line, p);
	}
	if (rc == 0 && ferror(in))
		rc = problem_set(p, DTSS_E_IO, "%s: %s", file, strerror(errno));
	(void)fclose(in);
	return rc;
}

/* Replaces the file atomically, and leaves out the path at position omit. */
static int list_write(const struct outbox_list *list, size_t omit, const char *file, struct problem *p)
{
	char temporary[PATH_LEN_MAX + 32];
	FILE *out;
	int ok;

	(void)snprintf(temporary, sizeof temporary, "%s.new", file);
	/*
	 * Safe to overwrite: the store's lock covers both names, and the new list is synced before it replaces the
	 * old.
	 */
	(void)unlink(temporary); /* It may be left from a crash, and a link there must not be followed. */
	file_owner_enter();
	out = fopen(temporary, "wxe");
	file_owner_leave();
	ok = out != NULL;
	for (size_t i = 0; ok && i < list->count; i++)
		ok = i == omit || fprintf(out, "%s\n", list->paths[i]) >= 0;
	ok = ok && fflush(out) == 0 && descriptor_sync(fileno(out)) == 0;
	if (out && fclose(out) != 0)
		ok = 0;
	if (!ok || rename(temporary, file) != 0 || file_sync(dirname(temporary)) != 0)
		return problem_set(p, DTSS_E_IO, "%s: %s", file, strerror(errno));
	return 0;
}

int outbox_list_add(const char *file, const char *path, struct problem *p)
{
	struct outbox_list list;
	int rc = outbox_list_read(&list, file, p);

	if (rc == 0 && outbox_list_find(&list, path) == list.count) {
		rc = append(&list, file, path, p);
		if (rc == 0)
			rc = list_write(&list, list.count, file, p);
	}
	outbox_list_clear(&list);
	return rc;
}

int outbox_list_remove(const char *file, const char *path, struct problem *p)
{
	struct outbox_list list;
	int rc = outbox_list_read(&list, file, p);
	size_t at = outbox_list_find(&list, path);

	if (rc == 0 && at == list.count)
		rc = problem_set(p, DTSS_E_NOT_FOUND, "%s is not a registered outbox; see dtss outbox --list", path);
	if (rc == 0)
		rc = list_write(&list, at, file, p);
	outbox_list_clear(&list);
	return rc;
}
