/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_UNDECLARED_H
#define DTSSD_FILES_UNDECLARED_H

#include "dtssd/files/files.h"

/*
 * The files that a task without artifact patterns has left in its temporary directory. They are stored under the attempt's ref,
 * as artifacts are, but they never compete with uploads and artifacts for room. See dtss_files(7).
 */

/* Returns 1 if the attempts of this task may store undeclared files. */
int undeclared_applies(const struct dtss_task_spec *spec);
/* Returns 0 if there is no storage, or if it has never been written to. */
int undeclared_may_exist(const struct file_service *f);
/* Returns 1 if the principal, which is NULL on a scheduler without tokens, may fetch the task's undeclared files. */
int undeclared_is_owner(const struct dtss_principal *principal, const struct dtss_task_spec *spec);
/* Responds and returns 1 unless this many bytes of undeclared files can be stored now. */
int undeclared_refuses(struct exchange *x, uint64_t bytes);
/*
 * On the thread of a cleanup: adds the oldest of the candidate refs to evicted, until they make up half of the stored bytes.
 * Returns 0, or an error with the session's problem.
 */
int undeclared_evict(struct file_session *s, const struct name_set *candidates, struct name_set *evicted);

#endif
