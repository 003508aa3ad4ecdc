/* SPDX-License-Identifier: MIT */
#include "codec/container.h"
#include "codec/image.h"
#include "codec/problem.h"
#include "codec/spec.h"

#define TEXT_OF(x) #x
#define TEXT(x) TEXT_OF(x)

/* Moves to the next component of a path that ends at a colon or NUL. Returns its length, or 0 after the last one. */
static size_t path_component(const char **at)
{
	size_t len = 0;

	while (**at == '/')
		++*at;
	while ((*at)[len] != '\0' && (*at)[len] != ':' && (*at)[len] != '/')
		len++;
	return len;
}

/* Returns 1 if the path is not the root directory and has no component "." or "..". */
static int path_is_plain(const char *path)
{
	size_t len, count = 0;

	for (; (len = path_component(&path)) > 0; path += len, count++)
		if (len <= 2 && memcmp(path, "..", len) == 0)
			return 0;
	return count > 0;
}

static int path_is_reserved(const char *path)
{
	return path_component(&path) == strlen(".dtss") && memcmp(path, ".dtss", strlen(".dtss")) == 0;
}

static int path_equal(const char *a, const char *b)
{
	size_t len;

	for (; (len = path_component(&a)) == path_component(&b) && memcmp(a, b, len) == 0; a += len, b += len)
		if (len == 0)
			return 1;
	return 0;
}

/* Returns what was expected instead, or NULL. The volumes before this one are valid. */
static const char *volume_problem(const char *const *volumes, size_t index)
{
	const char *source = volumes[index], *colon = source != NULL ? strchr(source, ':') : NULL;
	const char *mode = colon != NULL ? strchr(colon + 1, ':') : NULL;

	if (mode != NULL && (strchr(mode, 'z') != NULL || strchr(mode, 'Z') != NULL))
		return "SOURCE:TARGET or SOURCE:TARGET:ro (z and Z are not needed, because containers run without SELinux labels)";
	if (colon == NULL || (mode != NULL && strcmp(mode, ":ro") != 0 && strcmp(mode, ":rw") != 0))
		return "SOURCE:TARGET or SOURCE:TARGET:ro, such as /srv/data:/data:ro";
	if (source[0] != '/')
		return "an absolute host path before the colon (named volumes are not supported)";
	if (colon[1] != '/')
		return "an absolute container path after the colon, such as /data";
	if (!path_is_plain(colon + 1))
		return "a container path other than /, without . or .. components";
	if (path_is_reserved(colon + 1))
		return "a container path outside /.dtss (/.dtss is reserved for the agent)";
	for (size_t i = 0; i < index; i++)
		if (path_equal(strchr(volumes[i], ':') + 1, colon + 1))
			return "a container path that no other volume uses";
	return NULL;
}

static int container_check_volumes(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	if (spec->volume_count > DTSS_VOLUMES_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "volumes", "at most " TEXT(DTSS_VOLUMES_MAX), DTSS_VOLUMES_MAX);
	if (spec->volume_count > 0 && spec->volumes == NULL)
		return problem_say(ret, DTSS_E_INVALID, "volumes", "a non-NULL array", 0);
	for (size_t i = 0; i < spec->volume_count; i++) {
		const char *expected = volume_problem(spec->volumes, i);

		if (expected != NULL)
			return problem_say(ret, DTSS_E_INVALID, "volumes", expected, i);
		if (strlen(spec->volumes[i]) > DTSS_VOLUME_LEN_MAX)
			return problem_say(ret, DTSS_E_TOO_BIG, "volumes",
					   "at most " TEXT(DTSS_VOLUME_LEN_MAX) " bytes", i);
	}
	return DTSS_OK;
}

static int container_check_absent(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const char *field;

	if (spec->entrypoint != NULL)
		field = "entrypoint";
	else if (spec->volume_count > 0)
		field = "volumes";
	else if (spec->network != 0)
		field = "network";
	else if (spec->pull != 0)
		field = "pull";
	else
		return DTSS_OK;
	return problem_say(ret, DTSS_E_INVALID, field,
			   "a task with an image, because this field applies only to containers", 0);
}

int container_check(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	if (spec->image == NULL)
		return container_check_absent(spec, ret_problem);
	if (strlen(spec->image) > DTSS_IMAGE_LEN_MAX)
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "image", "at most " TEXT(DTSS_IMAGE_LEN_MAX) " bytes",
				   0);
	if (!image_is_reference(spec->image))
		return problem_say(ret_problem, DTSS_E_INVALID, "image",
				   "[REGISTRY/]NAME[:TAG][@DIGEST] with a lowercase NAME, such as debian:12", 0);
	if (spec->entrypoint != NULL && strlen(spec->entrypoint) > DTSS_VOLUME_LEN_MAX)
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "entrypoint",
				   "at most " TEXT(DTSS_VOLUME_LEN_MAX) " bytes", 0);
	if (spec->entrypoint != NULL && spec->entrypoint[0] == '\0' && spec->argc == 0)
		return problem_say(ret_problem, DTSS_E_INVALID, "entrypoint",
				   "a program, because the task has no command", 0);
	if (spec->pull > DTSS_PULL_NEVER)
		return problem_say(ret_problem, DTSS_E_INVALID, "pull", "missing, always or never", 0);
	if (spec->network > DTSS_NETWORK_HOST)
		return problem_say(ret_problem, DTSS_E_INVALID, "network", "none, bridge or host", 0);
	if (spec->cwd != NULL && spec->cwd[0] != '/')
		return problem_say(ret_problem, DTSS_E_INVALID, "cwd", "an absolute path inside the container", 0);
	return container_check_volumes(spec, ret_problem);
}

uint32_t container_needs(const struct dtss_task_spec *spec)
{
	uint32_t flags = DTSS_CONTAINERS_RUN;

	if (spec->image == NULL)
		return 0;
	if (spec->network == DTSS_NETWORK_HOST)
		flags |= DTSS_CONTAINERS_HOST_NETWORK;
	if (spec->volume_count > 0)
		flags |= DTSS_CONTAINERS_VOLUMES;
	return flags;
}

uint32_t container_needs_encoded(const void *spec, size_t len)
{
	if (((const uint8_t *)spec)[4] == WIRE_FORMAT_FIRST)
		return 0;
	struct dtss_task_spec fixed;
	struct wire_in in;

	return spec_enter(&in, spec, len, &fixed) == DTSS_OK ? container_needs(&fixed) : 0;
}

size_t container_tags(uint32_t flags, const char **ret_tags)
{
	size_t count = 0;

	if (flags & DTSS_CONTAINERS_RUN)
		ret_tags[count++] = DTSS_TAG_CONTAINERS;
	if (flags & DTSS_CONTAINERS_HOST_NETWORK)
		ret_tags[count++] = DTSS_TAG_HOST_NETWORK;
	if (flags & DTSS_CONTAINERS_VOLUMES)
		ret_tags[count++] = DTSS_TAG_VOLUMES;
	return count;
}
