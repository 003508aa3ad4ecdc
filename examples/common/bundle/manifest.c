/* SPDX-License-Identifier: MIT */
#include "common/bundle/manifest.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/bundle/pattern.h"
#include "common/clock.h"
#include "common/memory.h"

void manifest_add(struct text *t, const struct manifest_record *record)
{
	char head[32];

	if (t->len == 0)
		text_add(t, MANIFEST_HEADER, sizeof MANIFEST_HEADER);
	if (!record)
		return;
	text_add(t, head,
		 (size_t)snprintf(head, sizeof head, "%c %llu ", record->type, (unsigned long long)record->size));
	text_add(t, record->name, strlen(record->name) + 1);
	if (record->target)
		text_add(t, record->target, strlen(record->target) + 1);
}

void manifest_add_time(struct text *t, size_t i, struct timespec modified)
{
	const uint64_t ns = modified.tv_sec < 0 ? 0 : (uint64_t)modified.tv_sec * NS_PER_S + (uint64_t)modified.tv_nsec;
	char text[32];

	text_add(t, text, (size_t)snprintf(text, sizeof text, "%s %016llx", i ? "" : "t 0", (unsigned long long)ns));
}

struct timespec manifest_time(const struct manifest *m, size_t i)
{
	char digits[TIME_LEN + 1] = "";
	const uint64_t ns = strtoull(memcpy(digits, m->times + strlen("t 0") + i * TIME_LEN, TIME_LEN), NULL, 16);

	return (struct timespec){ (time_t)(ns / NS_PER_S), (long)(ns % NS_PER_S) };
}

void manifest_add_mode(struct text *t, size_t i, mode_t mode)
{
	char text[16];

	text_add(t, text, (size_t)snprintf(text, sizeof text, "%s%03o", i ? "" : "m 0 ", (unsigned)mode & 0777));
}

mode_t manifest_mode(const struct manifest *m, size_t i)
{
	char digits[MODE_LEN + 1] = "";

	if (!m->modes)
		return 0777;
	return (mode_t)strtoul(memcpy(digits, m->modes + strlen("m 0 ") + i * MODE_LEN, MODE_LEN), NULL, 8);
}

/* Returns 1 if the rest of the text is a record with a mode for each entry. */
static int modes_are_valid(const struct manifest *m, const char *record)
{
	const size_t len = strlen("m 0 "), digits = m->entry_count * MODE_LEN;

	return strncmp(record, "m 0 ", len) == 0 && strspn(record + len, "01234567") == digits &&
	       record + len + digits + 1 == m->text + m->len;
}

/* Returns 1 if the rest of the text is a record with a time for each entry, and perhaps one with their modes. */
static int times_read(struct manifest *m, const char *record)
{
	const char *at = record + strlen("t 0");
	size_t count = 0;

	for (; at[0] == ' ' && strspn(at + 1, "0123456789abcdef") == TIME_LEN - 1; at += TIME_LEN)
		count++;
	if (count != m->entry_count || at[0] != '\0')
		return 0;
	if (++at < m->text + m->len) {
		if (!modes_are_valid(m, at))
			return 0;
		m->modes = at;
	}
	m->times = record;
	m->len = (size_t)(record - m->text);
	return 1;
}

int manifest_path_is_valid(const char *path)
{
	if (strlen(path) > BUNDLE_PATH_LEN_MAX)
		return 0;
	do {
		const size_t len = strcspn(path, "/");

		if (len <= 2 && strspn(path, ".") == len)
			return 0;
		path += len;
	} while (*path++);
	return 1;
}

/* Returns the start of the next record, or NULL if this one is malformed. */
static const char *record_read(struct manifest_record *r, const char *at, const char *end)
{
	char *after;

	if (!at[0] || !strchr("fxdlb", at[0]) || at[1] != ' ' || at[2] < '0' || at[2] > '9')
		return NULL;
	*r = (struct manifest_record){ (enum record_type)at[0], strtoull(at + 2, &after, 10), NULL, NULL };
	if (*after != ' ')
		return NULL;
	r->name = after + 1;
	at += strlen(at) + 1;
	if (r->type != RECORD_LINK)
		return at;
	r->target = at;
	return at < end && at[0] && strlen(at) < PATH_LEN_MAX ? at + strlen(at) + 1 : NULL;
}

/* Counts the record, or returns what was expected instead. */
static const char *record_count(struct manifest *m, const struct manifest_record *r)
{
	if (r->type == RECORD_BLOCK) {
		if (!digest_is_valid(r->name) || r->size == 0 || r->size > BLOCK_BYTES_MAX)
			return "a block of 1 byte to 2 MiB with its SHA-256";
		m->block_count++;
		return NULL;
	}
	if (!manifest_path_is_valid(r->name))
		return "a relative path of at most 1024 bytes, without \".\", \"..\" or empty parts";
	if (m->block_count > 0 || (m->entry_count > 0 && strcmp(r[-1].name, r->name) >= 0))
		return "unique paths in byte order, before the blocks";
	if (r->size > 0 && r->type != RECORD_FILE && r->type != RECORD_EXECUTABLE)
		return "size 0 for a directory or link";
	if (m->entry_count == BUNDLE_ENTRIES_MAX || r->size > BUNDLE_BYTES_MAX - m->bytes)
		return "at most 100000 entries and 64 GiB";
	m->entry_count++;
	m->bytes += r->size;
	return NULL;
}

static int records_read(struct manifest *m, struct problem *p)
{
	const char *at = m->text + sizeof MANIFEST_HEADER, *end = m->text + m->len;
	uint64_t block_bytes = 0;
	size_t cap = 0;

	for (size_t i = 0; at < end; i++) {
		const char *expected = "\"TYPE SIZE NAME\", and a target after a link";

		if (strncmp(at, "t 0", strlen("t 0")) == 0 && times_read(m, at))
			break;
		if (at[0] == 't')
			return problem_set(
				p, DTSS_E_INVALID,
				"record %zu of the manifest: expected a last record with a time for each entry, followed at most by their modes",
				i + 1);
		if (grow_array(&m->entries, &cap, i + 1, sizeof *m->entries) != 0)
			return problem_set(p, DTSS_E_NOMEM, "out of memory");
		at = record_read(&m->entries[i], at, end);
		if (at)
			expected = record_count(m, &m->entries[i]);
		if (expected)
			return problem_set(p, DTSS_E_INVALID, "record %zu of the manifest: expected %s", i + 1,
					   expected);
		m->blocks = m->entries + m->entry_count;
		block_bytes += m->block_count > 0 ? m->entries[i].size : 0;
	}
	return block_bytes == m->bytes ?
		       0 :
		       problem_set(p, DTSS_E_INVALID, "the manifest's files and blocks differ in total size");
}

int manifest_parse(struct manifest *m, char *text, size_t len, struct problem *p)
{
	int rc;

	*m = (struct manifest){ .len = len };
	m->text = text;
	if (len == 0 || text[len - 1] || strcmp(text, MANIFEST_HEADER) != 0)
		rc = problem_set(p, DTSS_E_INVALID,
				 "expected a manifest that starts with \"" MANIFEST_HEADER
				 "\" and ends with a NUL; see dtss_files(7)");
	else
		rc = records_read(m, p);
	if (m->len > MANIFEST_BYTES_MAX)
		rc = problem_set(p, DTSS_E_TOO_BIG, "the manifest exceeds the limit of 6 MiB");
	if (rc != 0)
		manifest_fini(m);
	return rc;
}

int manifest_check(const struct manifest *m, const char *const *patterns, size_t count, struct problem *p)
{
	for (size_t i = 0; i < m->entry_count; i++) {
		const char *path = m->entries[i].name;
		size_t k = 0;

		for (const char *name = path; *name; name += *name == '/') {
			if (strcspn(name, "/") > NAME_MAX)
				return problem_set(
					p, DTSS_E_INVALID,
					"record %zu of the manifest: expected file names of at most %d bytes", i + 1,
					NAME_MAX);
			name += strcspn(name, "/");
		}
		while (k < count && !pattern_covers(patterns[k], path))
			k++;
		if (count > 0 && k == count)
			return problem_set(
				p, DTSS_E_INVALID,
				"the worker sent \"%.200s\", which matches none of the task's artifact patterns", path);
	}
	return 0;
}

int manifest_path_is_hidden(const char *path)
{
	return path[0] == '.' || strstr(path, "/.") != NULL;
}

/* No pattern limits these files, and a download must not bring a file such as .git/hooks/pre-commit. */
int manifest_check_undeclared(const struct manifest *m, struct problem *p)
{
	if (m->bytes > UNDECLARED_BYTES_MAX)
		return problem_set(p, DTSS_E_INVALID, "the worker sent more than 64 MiB of undeclared files");
	for (size_t i = 0; i < m->entry_count; i++)
		if (manifest_path_is_hidden(m->entries[i].name))
			return problem_set(p, DTSS_E_INVALID,
					   "the worker sent the dot file \"%.200s\", which the task has not declared",
					   m->entries[i].name);
	return manifest_check(m, NULL, 0, p);
}

void manifest_fini(struct manifest *m)
{
	free(m->text);
	free(m->entries);
	*m = (struct manifest){ 0 };
}
