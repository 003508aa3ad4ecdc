/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_IMAGE_H
#define AGENT_CONTAINER_IMAGE_H

#include <jansson.h>
#include <dtss.h>

/* These functions read the engine's description of an image, from GET /images/NAME/json. */

/* Returns the image's digest in the repository that name refers to, or the image's ID if it has none. NULL: neither exists. */
const char *image_digest(const json_t *image, const char *name);
/*
 * Returns the image's entrypoint, followed by the task's command or else by the image's, as "docker run" does. The task's
 * entrypoint replaces both the image's entrypoint and its command. words is the task's command, ending with NULL.
 * The array ends with NULL and borrows its strings. Returns NULL if memory is short.
 */
char **image_command(const json_t *image, const struct dtss_task_spec *spec, char *const *words);
const char *image_user_text(const json_t *image); /* "": it has no USER */
/* Returns 1 if the image's environment has the variable. The prefix is "NAME=". */
int image_sets_variable(const json_t *image, const char *prefix);

#endif
