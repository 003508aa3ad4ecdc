/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_PERMANENT_H
#define DTSS_BASE_PERMANENT_H

/*
 * A value for the err field of a failed outcome: another attempt would fail in the same way, so the task is not retried.
 * It is greater than every errno value. Schedulers before 0.3 treat such an outcome as an ordinary failure.
 */
#define OUTCOME_PERMANENT 65536

/*
 * A worker declines a task for which it has no handler by releasing the attempt with this value in the outcome's err field.
 * It is greater than every errno value. Schedulers before 0.3 treat such an outcome as an ordinary release.
 */
#define OUTCOME_DECLINED 65537 /* DTSS_ERR_SILENT_CHECK has the next value. */

#endif
