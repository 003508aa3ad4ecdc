/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WARNING_H
#define DTSS_WARNING_H

/* Warnings about requests, tasks, runs and schedules. See dtss_warnings(7) and dtss_task_warnings(3). */
#include <dtss/reason.h>

#define DTSS_WARNINGS_MAX 16     /* of one task or one response */
#define DTSS_WARNING_LEN_MAX 399 /* bytes of a message */
#define DTSS_STRICT_EXIT_CODE 65 /* of an attempt that fails because its task is strict and it has a warning */

/* A set of warnings, such as the allow field of a task, has this bit for each. */
#define DTSS_WARNING_FIRST 300
#define DTSS_WARNING_BIT(reason) (UINT64_C(1) << ((reason)-DTSS_WARNING_FIRST))

/* What a warning is about. X(enumerator, value, name) */
#define DTSS_SUBJECT_MAP(X)                                                                                            \
	X(DTSS_SUBJECT_SUBMISSION, 1, "submission") /* the request; such a warning is only in the response */          \
	X(DTSS_SUBJECT_ATTEMPT, 2, "attempt")                                                                          \
	X(DTSS_SUBJECT_TASK, 3, "task")                                                                                \
	X(DTSS_SUBJECT_RUN, 4, "run")                                                                                  \
	X(DTSS_SUBJECT_SCHEDULE, 5, "schedule")

enum dtss_subject {
#define DTSS_SUBJECT_ENUM(name, value, text) name = (value),
	DTSS_SUBJECT_MAP(DTSS_SUBJECT_ENUM)
#undef DTSS_SUBJECT_ENUM
		DTSS_SUBJECT_ENUM_END = 16
};

/* This struct never grows. */
struct dtss_warning {
	uint32_t reason;  /* enum dtss_reason */
	uint32_t subject; /* enum dtss_subject */
	uint32_t attempt; /* ATTEMPT: the number of the latest attempt that has it; otherwise 0 */
	uint32_t index;   /* SUBMISSION: the position of the first task of the request that has it */
	uint64_t count;   /* how many attempts, or tasks of the request, have it; at least 1 */
	char message[DTSS_WARNING_LEN_MAX + 1]; /* It names the subject and the fix. */
};

#ifdef __cplusplus
extern "C" {
#endif

/* Returns DTSS_WARNING_BIT(reason), or 0 if the reason is not a warning that this library knows. */
DTSS_API uint64_t dtss_warning_bit(uint32_t reason);
/*
 * Writes the first cap warnings of a task, each reason once, and returns how many it wrote. links comes from
 * dtss_node_answer_links(); if it is NULL, only the warnings of the task's attempts are found.
 */
DTSS_API size_t dtss_task_warnings(const struct dtss_task_view *task, const struct dtss_task_links *links,
				   struct dtss_warning *ret_warnings, size_t cap);
/* Returns the i-th warning of the last response of dtss_node_answer(), or NULL. It is valid as long as that response. */
DTSS_API const struct dtss_warning *dtss_node_answer_warning(struct dtss_node *node, size_t i);

#ifdef __cplusplus
}
#endif
#endif
