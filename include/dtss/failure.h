/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FAILURE_H
#define DTSS_FAILURE_H

#include <dtss/limits.h>
#include <dtss/task.h>

/* The error of a task, and the fingerprint by which similar errors are grouped; see dtss_task_failure(3). */

#define DTSS_FAILURE_LEN_MAX 639
#define DTSS_FINGERPRINT_MAX UINT64_C(0xffffffffffff) /* 12 hexadecimal digits */

struct dtss_failure {
	size_t size;
	uint64_t fingerprint; /* 1 to DTSS_FINGERPRINT_MAX */
	uint32_t reason;      /* enum dtss_reason */
	uint32_t status_len;  /* for a command, the length of the status that starts the message; otherwise 0 */
	char message[DTSS_FAILURE_LEN_MAX + 1];
};

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Returns 1 and the error if the task has failed, expired or been quarantined, or if its last attempt has failed. Returns 0 if
 * the task has no error, and DTSS_E_INVALID if ret_failure->size is too small.
 */
DTSS_API int dtss_task_failure(const struct dtss_task_view *task, struct dtss_failure *ret_failure);
/* Masks the values in group->message that other does not share. Both must have the same fingerprint. */
DTSS_API void dtss_failure_merge(struct dtss_failure *group, const struct dtss_failure *other);

#ifdef __cplusplus
}
#endif
#endif
