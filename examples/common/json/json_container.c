/* SPDX-License-Identifier: MIT */
#include "common/json/json_container.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/os/libc.h"

static const char *const pull_names[] = { "missing", "always", "never" };
static const char *const network_names[] = { NULL, "none", "bridge", "host" };
const struct json_words json_pulls = { pull_names, DTSS_PULL_MISSING, DTSS_PULL_NEVER + 1 };
const struct json_words json_networks = { network_names, DTSS_NETWORK_NONE, DTSS_NETWORK_HOST + 1 };

/* The library has the rules. Applying them to each option lets the error name the option and its value. */
static int check(struct problem *p, const char *image, const char *volume)
{
	const struct dtss_task_spec spec = {
		.size = sizeof spec, .image = image, .volumes = &volume, .volume_count = volume != NULL
	};
	struct dtss_problem found;
	int rc = dtss_spec_check(&spec, &found);

	return rc == 0 ? 0 : problem_set(p, rc, "expected %s", found.expected);
}

int json_image_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int rc = check(p, text, NULL);

	return rc == 0 ? kind_text.take(p, task, field, text) : rc;
}

/* Returns the volume with the current directory before its source, or NULL and sets errno. */
static char *from_here(const char *volume)
{
	char *here = current_directory(), *absolute = NULL;

	while (strncmp(volume, "./", 2) == 0)
		volume += 2 + strspn(volume + 2, "/");
	volume += strncmp(volume, ".:", 2) == 0;
	if (here && strchr(here, ':'))
		errno = EINVAL;
	else if (here && asprintf(&absolute, "%s%s%s", here, volume[0] == ':' || !here[1] ? "" : "/", volume) < 0)
		absolute = NULL;
	free(here);
	return absolute;
}

int json_volume_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	char *absolute = text[0] == '.' ? from_here(text) : NULL;
	int rc;

	if (text[0] == '.' && !absolute)
		return problem_set(p, DTSS_E_INVALID, "cannot use the current directory in a volume: %s",
				   errno == EINVAL ? "its path contains a colon" : strerror(errno));
	if (text[0] != '.' && text[0] != '/' && strchr(text, ':'))
		return problem_set(p, DTSS_E_INVALID,
				   "expected a host path that starts with / or ./ (named volumes are not supported)");
	rc = check(p, "any", absolute ? absolute : text);
	if (rc == 0)
		rc = kind_texts.take(p, task, field, absolute ? absolute : text);
	free(absolute);
	return rc;
}

int json_user_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	if (strchr(text, ':') || (text[0] && !text[strspn(text, "0123456789")]))
		return problem_set(
			p, DTSS_E_INVALID,
			"expected the name of a user on the worker, such as nobody (IDs and groups are not supported)");
	return kind_text.take(p, task, field, text);
}

void json_entrypoint_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_spec *spec = base;

	if (spec->entrypoint)
		text_put_string(t, field->name, spec->entrypoint);
}

int json_task_bypass_entrypoint(json_t *task)
{
	if (!json_task_has_image(task) || json_object_get(task, "entrypoint"))
		return 0;
	return json_object_set_new(task, "entrypoint", json_string(""));
}

int json_task_has_image(const json_t *task)
{
	return json_is_string(json_object_get(task, "image"));
}

int json_task_is_command(const json_t *task)
{
	return json_object_get(task, "argv") || json_object_get(task, "image");
}

void json_task_drop_container_options(json_t *task)
{
	(void)json_object_del(task, "entrypoint");
	(void)json_object_del(task, "pull");
	(void)json_object_del(task, "network");
	(void)json_object_del(task, "volumes");
}
