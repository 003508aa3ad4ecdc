/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_CONTAINER_H
#define DTSS_CODEC_CONTAINER_H

#include <dtss/agent.h>

#define CONTAINER_TAGS_MAX 3

/* Checks the image, entrypoint, pull, network and volumes of a specification. DTSS_E_INVALID, DTSS_E_TOO_BIG. */
int container_check(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem);
/* Returns the enum dtss_containers_flag bits that an agent needs for the task; 0: the task has no image. */
uint32_t container_needs(const struct dtss_task_spec *spec);
/* The same for an encoded specification whose checksum was verified. */
uint32_t container_needs_encoded(const void *spec, size_t len);
/* Writes the worker tags that stand for these flags, and returns their number: at most CONTAINER_TAGS_MAX. */
size_t container_tags(uint32_t flags, const char **ret_tags);

#endif
