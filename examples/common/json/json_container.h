/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_CONTAINER_H
#define COMMON_JSON_CONTAINER_H

#include "common/json/json.h"

/* The container fields of a task: image, entrypoint, pull, network and volumes. */

extern const struct json_words json_pulls, json_networks;

/* These read --image and --volume. A volume's source that starts with a dot is relative to the current directory. */
int json_image_take(struct problem *p, json_t *task, const struct json_field *field, const char *text);
int json_volume_take(struct problem *p, json_t *task, const struct json_field *field, const char *text);
/* Reads --user. It rejects the numeric IDs that docker run takes, because agents offer users by name. */
int json_user_take(struct problem *p, json_t *task, const struct json_field *field, const char *text);
/* Writes the entrypoint even if it is empty. */
void json_entrypoint_write(struct text *t, const struct json_field *field, const void *base);
/* Call this after wrapping a script in a shell. The image's ENTRYPOINT could ignore the shell, so the task gets an empty
 * entrypoint unless it has one already. Returns 0, or -1 if memory is short. */
int json_task_bypass_entrypoint(json_t *task);
/* Returns 1 if the task runs in a container. */
int json_task_has_image(const json_t *task);
/* Returns 1 if the task is for an agent: it has argv or an image. */
int json_task_is_command(const json_t *task);
/* Removes entrypoint, pull, network and volumes, which apply only with an image. */
void json_task_drop_container_options(json_t *task);

#endif
