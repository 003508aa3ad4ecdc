/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/import.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/os/libc.h"

/* A crontab is known by its path as typed, so that current/crontab stays the same file when a deployment switches the link. */

static int append_component(char path[PATH_MAX], const char *name)
{
	const size_t len = strlen(path);
	char real[PATH_MAX];

	if (strcmp(name, ".") == 0)
		return 0;
	if (snprintf(path + len, PATH_MAX - len, "/%s", name) >= (int)(PATH_MAX - len)) {
		errno = ENAMETOOLONG;
		return -1;
	}
	if (strcmp(name, "..") != 0)
		return 0;
	if (!realpath(path, real)) /* The parent of a link is the parent of its target. */
		return -1;
	memcpy(path, real, strlen(real) + 1);
	if (strcmp(path, "/") == 0)
		path[0] = '\0';
	return 0;
}

int import_typed_path(const char *file, char ret_path[PATH_MAX])
{
	char *dir = file[0] == '/' ? strdup("") : current_directory(), *whole = NULL, *rest;
	int rc = dir && asprintf(&whole, "%s/%s", dir, file) >= 0 ? 0 : -1;

	free(dir);
	if (rc != 0)
		return -1;
	ret_path[0] = '\0';
	for (char *name = strtok_r(whole, "/", &rest); name && rc == 0; name = strtok_r(NULL, "/", &rest))
		rc = append_component(ret_path, name);
	free(whole);
	return rc;
}

int import_is_source(const struct import *im, const char *source)
{
	const size_t host = strcspn(im->resolved, "/");
	char real[PATH_MAX];

	if (strcmp(source, im->source) == 0 || strcmp(source, im->resolved) == 0)
		return 1;
	return strncmp(source, im->resolved, host + 1) == 0 && realpath(source + host, real) &&
	       strcmp(real, im->resolved + host) == 0;
}

/* data 0.2: it stored the resolved path. Two deployments usually differ in one directory, such as releases/41 and releases/42. */
int import_may_be_old_target(const struct import *im, const char *source)
{
	const char *ours = im->resolved;
	size_t same = 0;

	if (strcmp(im->source, ours) == 0)
		return 0;
	while (source[same] && source[same] == ours[same])
		same++;
	return memchr(ours, '/', same) && strchr(source + same, '/') && strchr(ours + same, '/') &&
	       strcmp(strchr(source + same, '/'), strchr(ours + same, '/')) == 0;
}
