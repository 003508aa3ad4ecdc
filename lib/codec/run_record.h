/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_RUN_RECORD_H
#define DTSS_CODEC_RUN_RECORD_H

#include <dtss/message.h>
#include <dtss/run.h>
#include "codec/pass.h"

/* Runs and workflow descriptions as bytes, for a store and for a link. */

#define RUN_LOCAL_TIME_MAX 31

struct run_record {
	struct dtss_run run;
	uint64_t turn; /* orders the active runs of a schedule */
};

/* The description of a schedule's workflow. It applies only while the schedule's tasks have this version. */
struct workflow_record {
	struct dtss_workflow workflow;
	uint64_t version;
};

void run_put(struct wire_out *out, const struct dtss_run *from);
void run_get(struct pass *p, struct dtss_run *to);
size_t run_record_encode(const struct run_record *record, void *buf, size_t cap);
/* Strings point into data. Free the result with block_free(). DTSS_E_CORRUPT, DTSS_E_VERSION, DTSS_E_NOMEM. */
int run_record_decode(const void *data, size_t len, const struct dtss_mem *mem, struct run_record **ret_record);

/* Copies and checks a caller's description. DTSS_E_INVALID, DTSS_E_TOO_BIG. */
int workflow_import(struct dtss_workflow *ret, const struct dtss_workflow *theirs, struct dtss_problem *ret_problem);
void workflow_put(struct wire_out *out, const struct dtss_workflow *from);
const struct dtss_workflow *pass_workflow_description(struct pass *p);
size_t workflow_record_encode(const struct workflow_record *record, void *buf, size_t cap);
int workflow_record_decode(const void *data, size_t len, const struct dtss_mem *mem,
			   struct workflow_record **ret_record);

#endif
