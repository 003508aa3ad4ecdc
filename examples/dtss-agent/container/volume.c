/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/saved.h"
#include "common/utf8.h"
#include "dtss-agent/container/init/protocol.h"

#define SHOWN_MAX 100 /* bytes of a path in a message */

const char *volume_roots_add(struct volume_roots *roots, const char *path)
{
	static char refusal[SHOWN_MAX + 64];
	char shown[SHOWN_MAX];

	if (roots->count == VOLUME_ROOTS_MAX)
		return "at most 64 paths can be allowed";
	roots->paths[roots->count] = realpath(path, NULL);
	if (roots->paths[roots->count]) {
		roots->count++;
		return NULL;
	}
	snprintf(refusal, sizeof refusal, "%s: %s", utf8_cut(shown, sizeof shown, path), strerror(errno));
	return refusal;
}

void volume_roots_fini(struct volume_roots *roots)
{
	while (roots->count > 0)
		free(roots->paths[--roots->count]);
}

int volume_path_is_plain(const char *path)
{
	return !strchr(path, ':') && saved_is_utf8(path);
}

static int is_within(const char *path, const char *dir)
{
	const size_t len = strcmp(dir, "/") == 0 ? 0 : strlen(dir);

	return strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

static int is_allowed(const char *path, const struct volume_roots *roots)
{
	for (size_t i = 0; i < roots->count; i++)
		if (is_within(path, roots->paths[i]))
			return 1;
	return 0;
}

/*
 * Replaces the source with its real path. Returns 0 or a positive errno. The path and the identity come from one descriptor,
 * so they belong to the same file. The user must be able to reach the real path too, because the links in /proc/self lead
 * to the agent's open directories without passing through their parents.
 */
static int volume_locate(void *ctx)
{
	struct volume *volume = ctx;
	const int fd = open(volume->source, O_PATH | O_CLOEXEC);
	char link[32], path[PATH_MAX + 1] = "";
	struct stat opened, named;
	int err = 0;

	if (fd < 0)
		return errno;
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	if (fstat(fd, &opened) < 0 || readlink(link, path, PATH_MAX) < 0 || stat(path, &named) < 0) {
		err = errno;
	} else if (named.st_dev != opened.st_dev || named.st_ino != opened.st_ino) {
		err = ENOENT;
	} else {
		volume->device = opened.st_dev;
		volume->inode = opened.st_ino;
		free(volume->source);
		err = (volume->source = strdup(path)) ? 0 : ENOMEM;
	}
	close(fd);
	return err;
}

static int volume_refuse(char detail[DTSS_DETAIL_LEN_MAX + 1], const char *path, int err, const char *why)
{
	char shown[SHOWN_MAX];

	snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "volume \"%s\": %s", utf8_cut(shown, sizeof shown, path), why);
	return err;
}

static int volume_check(struct volume *volume, const char *source, const struct volume_roots *roots,
			const struct account *account, char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	const int err = (volume->source = strdup(source)) ? account_call(account, volume_locate, volume) : ENOMEM;

	/* For a path outside the allowed ones, the missing permission matters more than a missing file. */
	if (err && is_allowed(source, roots) && !strstr(source, "/.."))
		return volume_refuse(detail, source, err,
				     err == EACCES ? "the task's user may not enter a directory in this host path" :
						     strerror(err));
	if (err || !volume->source || !is_allowed(volume->source, roots))
		return volume_refuse(
			detail, source, EPERM,
			"this host path may not be mounted; with symbolic links resolved, it must be below one "
			"of the agent's --allow-volume paths");
	if (!volume_path_is_plain(volume->source) || !volume_path_is_plain(volume->target))
		return volume_refuse(
			detail, source, EINVAL,
			"with symbolic links resolved, the volume's paths must be UTF-8 and contain no colon");
	if (is_within(volume->target + strspn(volume->target, "/") - 1, INIT_ROOT))
		return volume_refuse(detail, volume->target, EPERM,
				     INIT_ROOT " is reserved for the agent; choose another target");
	return 0;
}

/* The scheduler has validated the text: it is "SOURCE:TARGET", "SOURCE:TARGET:ro" or "SOURCE:TARGET:rw". */
static int volume_resolve(struct volume *volume, const char *text, const struct volume_roots *roots,
			  const struct account *account, char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	const char *colon = strchr(text, ':');
	char *source;
	size_t len;
	int err;

	if (text[0] != '/' || !colon || colon[1] != '/')
		return volume_refuse(detail, text, EINVAL, "expected SOURCE:TARGET with absolute paths");
	len = strcspn(colon + 1, ":");
	source = strndup(text, (size_t)(colon - text));
	volume->target = strndup(colon + 1, len);
	volume->read_only = strcmp(colon + 1 + len, ":ro") == 0;
	err = source && volume->target ? volume_check(volume, source, roots, account, detail) :
					 volume_refuse(detail, text, ENOMEM, strerror(ENOMEM));
	free(source);
	return err;
}

int volumes_resolve(struct volumes *volumes, const struct dtss_task_spec *spec, const struct volume_roots *roots,
		    const struct account *account, char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	int err = 0;

	volumes_fini(volumes);
	for (size_t i = 0; !err && i < spec->volume_count && i < DTSS_VOLUMES_MAX; i++)
		err = volume_resolve(&volumes->all[volumes->count++], spec->volumes[i], roots, account, detail);
	return err;
}

void volumes_fini(struct volumes *volumes)
{
	for (size_t i = 0; i < volumes->count; i++) {
		free(volumes->all[i].source);
		free(volumes->all[i].target);
	}
	*volumes = (struct volumes){ 0 };
}
