/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_AFFINITY_H
#define DTSS_CODEC_AFFINITY_H

#include <string.h>
#include <dtss/task.h>

/* The fields affinity and affinity_host exist only in a submission; see core/task/affinity.c. */

static inline int spec_has_affinity(const struct dtss_task_spec *spec)
{
	return spec->affinity != DTSS_AFFINITY_DEFAULT || spec->affinity_host != NULL;
}

static inline void spec_drop_affinity(struct dtss_task_spec *spec)
{
	spec->affinity = DTSS_AFFINITY_DEFAULT;
	spec->affinity_host = NULL;
}

/* Returns 1 if a stored task must run in its submitter's directory, as DTSS_AFFINITY_DIRECTORY asks. */
static inline int spec_requires_here(const struct dtss_task_spec *spec)
{
	return spec->cwd != NULL && spec->here != NULL && spec->shared_env_count == 0 &&
	       strcmp(spec->cwd, spec->here) == 0;
}

#endif
