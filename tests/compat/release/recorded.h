/* SPDX-License-Identifier: MIT */
#ifndef TESTS_RELEASE_RECORDED_H
#define TESTS_RELEASE_RECORDED_H

/*
 * Loads the recordings of a release and compares them with the current output.
 *
 * In a recording, RECORDED_ANY stands for a value that must be present but is not pinned, such as an error message or
 * a random number. Inside a string it matches one or more characters other than tab and newline.
 */
#include <check.h>
#include <glob.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RECORDED_ANY "<*>"

static int recorded_legacy;      /* The recording is that of 0.1.0, which does not use RECORDED_ANY. */
static int recorded_other_store; /* The scheduler does not run on the recorded store, so timestamps differ. */

/* Returns a string member, or "" if there is none. */
static inline const char *recorded_text(const json_t *line, const char *member)
{
	const char *text = json_string_value(json_object_get(line, member));

	return text ? text : "";
}

static inline int recorded_matches(const char *pattern, const char *text)
{
	const char *any = strstr(pattern, RECORDED_ANY);

	if (!any)
		return strcmp(pattern, text) == 0;
	if (strncmp(pattern, text, (size_t)(any - pattern)) != 0)
		return 0;
	for (text += any - pattern; *text && *text != '\t' && *text != '\n'; text++)
		if (recorded_matches(any + strlen(RECORDED_ANY), text + 1))
			return 1;
	return 0;
}

static inline int recorded_is_time(const json_t *value)
{
	const char *text = json_string_value(value);
	size_t len = text ? strlen(text) : 0;

	return len >= strlen("2026-01-01T00:00:00Z") && text[10] == 'T' &&
	       (text[len - 1] == 'Z' || text[len - strlen("+00:00")] == '+');
}

static inline int recorded_is_unpinned(const char *name, const json_t *was, const json_t *is)
{
	static const char *const names[] = { "error",   "expected", "text", "identity", "lease_ms",
					     "skew_ms", "count",    "seq",  "version",  NULL };

	if (json_is_string(was) && strcmp(json_string_value(was), RECORDED_ANY) == 0)
		return 1;
	for (size_t i = 0; recorded_legacy && names[i]; i++)
		if (strcmp(name, names[i]) == 0)
			return json_typeof(was) == json_typeof(is);
	return recorded_other_store && recorded_is_time(was) && recorded_is_time(is);
}

static inline int recorded_same(const char *name, const json_t *was, const json_t *is);

/* Arrays must have the same elements in the same order. For 0.1.0, each recorded element must occur somewhere. */
static inline int recorded_same_array(const char *name, const json_t *was, const json_t *is)
{
	size_t i, found = 0;
	const json_t *one;

	json_array_foreach (was, i, one) {
		size_t k = recorded_legacy ? 0 : i, end = recorded_legacy ? json_array_size(is) : i + 1;

		while (k < end && !recorded_same(name, one, json_array_get(is, k)))
			k++;
		found += k < end;
	}
	return found == json_array_size(was) && (recorded_legacy || found == json_array_size(is));
}

/* Returns 1 if the current value has everything that was recorded. An object may have additional members. */
static inline int recorded_same(const char *name, const json_t *was, const json_t *is)
{
	const char *member;
	json_t *one;

	if (!was || !is)
		return 0;
	if (recorded_is_unpinned(name, was, is))
		return json_is_number(is) || json_string_length(is) > 0;
	if (json_typeof(was) != json_typeof(is))
		return 0;
	if (json_is_string(was))
		return recorded_matches(json_string_value(was), json_string_value(is));
	if (json_is_array(was))
		return recorded_same_array(name, was, is);
	if (!json_is_object(was))
		return json_equal(was, is);
	json_object_foreach ((json_t *)was, member, one)
		if (!recorded_same(member, one, json_object_get(is, member)))
			return 0;
	return 1;
}

/* Parses one JSON value per line into an array. A line that is not JSON becomes null. */
static inline json_t *recorded_json_lines(const char *text)
{
	json_t *all = json_array();

	while (*text) {
		size_t len = strcspn(text, "\n");
		json_t *one = json_loadb(text, len, 0, NULL);

		json_array_append_new(all, one ? one : json_null());
		text += len + (text[len] == '\n');
	}
	return all;
}

static inline json_t *recorded_load(const char *directory, const char *name)
{
	char path[512], *text = NULL;
	size_t cap = 0;
	json_t *lines;
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/%s", directory, name);
	file = fopen(path, "re");
	ck_assert_msg(file && getdelim(&text, &cap, '\0', file) > 0, "cannot read %s", path);
	(void)fclose(file);
	lines = recorded_json_lines(text);
	free(text);
	return lines;
}

/* Returns the path of tests/compat/NAME in a static buffer, which the next call overwrites. */
static inline const char *recorded_path(const char *name)
{
	static char path[512];
	const char *source = getenv("DTSS_SOURCE");

	(void)snprintf(path, sizeof path, "%s/tests/compat/%s", source ? source : ".", name);
	return path;
}

static inline int recorded_compare_versions(const void *a, const void *b)
{
	return strverscmp(*(char *const *)a, *(char *const *)b);
}

/* Lists the directories of tests/compat/data, the oldest release first. The caller calls globfree(). */
static inline void recorded_releases(glob_t *ret)
{
	ck_assert_msg(glob(recorded_path("data/*"), 0, NULL, ret) == 0, "tests/compat/data is empty");
	qsort(ret->gl_pathv, ret->gl_pathc, sizeof ret->gl_pathv[0], recorded_compare_versions);
}

#endif
