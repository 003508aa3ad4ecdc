/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SPEC_FILES_H
#define DTSS_CODEC_SPEC_FILES_H

#include "codec/spec_flow.h"

/* The uploads and artifacts of a specification. See dtss_files(7). */

/* A private flag in dtss_after.outcome, beside SPEC_OUTCOME_SAME_GROUP: the dependency declares artifacts. */
#define SPEC_OUTCOME_ARTIFACTS UINT32_C(256)

static inline int spec_has_files(const struct dtss_task_spec *spec)
{
	return spec_has_text(spec->uploads) || spec->artifact_count > 0;
}

/* The ID of an upload is "SHA256" or "SHA256:SENDER". Returns the sender, which may be "", or NULL if the ID is malformed. */
const char *spec_upload_sender(const char *uploads);
/* The part of spec_check_fields() for files. */
int spec_check_files(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem);

#endif
