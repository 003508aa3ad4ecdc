/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_REJECTION_H
#define DTSS_CODEC_REJECTION_H

#include <dtss/task.h>

/*
 * No client waits for the rejection of an outbox row, so dtssd reports it by submitting a stand-in: a held task with the reason
 * in this label. The scheduler fails a stand-in as it creates it, and does not retry it. Release 0.9 reads it as a task that could
 * not start, and would hold its retry.
 */
#define SPEC_LABEL_REFUSED "dtss:refused"

/* Returns the reason if the specification, which must be valid, is that of a stand-in. Otherwise it returns NULL. */
const char *spec_rejection(const struct dtss_task_spec *spec);

#endif
