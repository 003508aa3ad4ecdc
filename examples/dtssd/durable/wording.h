/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_DURABLE_WORDING_H
#define DTSSD_DURABLE_WORDING_H

#include <dtss.h>

/*
 * Describes step records and pending waits for people. The packages name their own records "#KIND/SUBJECT#NUMBER" or similar.
 * Only this module reads those names, so that no client has to.
 */

#define WORDING_CAP (DTSS_NAME_LEN_MAX + 64)
#define WORDING_PREVIEW_CAP 201 /* for the start of a value */

/* Writes what the job did, such as "received review". The text has no task IDs, values or error messages. */
void wording_of_record(const struct dtss_step_record *record, char ret_text[WORDING_CAP]);
/* Writes what the job is doing, such as "waiting for message review". */
void wording_of_wait(const struct dtss_pending_wait *wait, char ret_text[WORDING_CAP]);
/* Returns the ID of the awaited job whose result or error the record holds, or 0 for any other record. */
uint64_t wording_awaited_job(const struct dtss_step_record *record);

#endif
