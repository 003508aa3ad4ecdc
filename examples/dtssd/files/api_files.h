/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_API_FILES_H
#define DTSSD_FILES_API_FILES_H

#include "dtssd/http/server.h"

extern const struct json_shape api_files_query, api_files_usage, api_files_id, api_files_gc_query, api_files_cleaned;
extern const struct json_shape api_artifacts_query, api_artifact_list, api_task_files_query, api_worker_files_query;
extern const struct json_shape api_worker_artifacts_query;

void api_files_get(struct exchange *x);
void api_files_block(struct exchange *x);
void api_files_upload(struct exchange *x);
void api_files_gc(struct exchange *x);
void api_task_files(struct exchange *x);
void api_worker_files(struct exchange *x);
void api_worker_artifacts(struct exchange *x);

/* For a route with ROUTE_FILES, before the body is read: reserves memory for it, or responds. */
void api_files_admit(struct exchange *x);

/* Responds with the problem of a transfer. Logs a failure of the storage, with its location, at most every ten seconds. */
void reply_transfer_problem(struct exchange *x, const struct problem *p);

/* These respond with the manifest if block is 0, and otherwise with that block. They replace x->state. */
void reply_uploads(struct exchange *x, const struct dtss_task_spec *spec, uint64_t block);
void reply_artifacts(struct exchange *x, const struct dtss_task_view *task, uint64_t block);

#endif
