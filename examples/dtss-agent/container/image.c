/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/image.h"

#include <stdlib.h>
#include <string.h>

/* Returns the length of the repository in "REPOSITORY[:TAG][@DIGEST]". A colon before a slash belongs to a port. */
static size_t repository_len(const char *name)
{
	const size_t len = strcspn(name, "@");
	const char *slash = memrchr(name, '/', len), *last = slash ? slash + 1 : name;

	return (size_t)(last - name) + strcspn(last, ":@");
}

/* Podman completes short names, as in docker.io/library/alpine, and Docker shortens long ones. */
static int same_repository(const char *one, const char *other)
{
	const size_t one_len = repository_len(one), other_len = repository_len(other);
	const size_t len = one_len < other_len ? one_len : other_len;
	const char *one_end = one + one_len - len, *other_end = other + other_len - len;

	return memcmp(one_end, other_end, len) == 0 && (one_end == one || one_end[-1] == '/') &&
	       (other_end == other || other_end[-1] == '/');
}

const char *image_digest(const json_t *image, const char *name)
{
	const json_t *value;
	size_t i;

	if (strchr(name, '@'))
		return strchr(name, '@') + 1;
	json_array_foreach (json_object_get(image, "RepoDigests"), i, value) {
		const char *reference = json_string_value(value);

		if (reference && strchr(reference, '@') && same_repository(reference, name))
			return strchr(reference, '@') + 1;
	}
	return json_string_value(json_object_get(image, "Id"));
}

const char *image_user_text(const json_t *image)
{
	const char *user = json_string_value(json_object_get(json_object_get(image, "Config"), "User"));

	return user ? user : "";
}

int image_sets_variable(const json_t *image, const char *prefix)
{
	const json_t *value;
	size_t i;

	json_array_foreach (json_object_get(json_object_get(image, "Config"), "Env"), i, value)
		if (json_is_string(value) && strncmp(json_string_value(value), prefix, strlen(prefix)) == 0)
			return 1;
	return 0;
}

static size_t append_words(char **argv, size_t count, const json_t *words)
{
	const json_t *word;
	size_t i;

	json_array_foreach (words, i, word)
		if (json_is_string(word))
			argv[count++] = (char *)json_string_value(word);
	return count;
}

static size_t count_words(char *const *words)
{
	size_t count = 0;

	while (words[count])
		count++;
	return count;
}

char **image_command(const json_t *image, const struct dtss_task_spec *spec, char *const *words)
{
	const size_t argc = count_words(words);
	const json_t *config = json_object_get(image, "Config");
	const json_t *entrypoint = json_object_get(config, "Entrypoint"), *command = json_object_get(config, "Cmd");
	char **argv = calloc(json_array_size(entrypoint) + json_array_size(command) + argc + 2, sizeof *argv);
	size_t count;

	if (!argv)
		return NULL;
	argv[0] = (char *)spec->entrypoint;
	count = spec->entrypoint ? 1 : append_words(argv, 0, entrypoint);
	if (count == 1 && !argv[0][0])
		count = 0; /* ENTRYPOINT [""] clears the entrypoint of the base image. */
	if (argc == 0 && !spec->entrypoint)
		count = append_words(argv, count, command);
	for (size_t i = 0; i < argc; i++)
		argv[count++] = words[i];
	argv[count] = NULL;
	return argv;
}
