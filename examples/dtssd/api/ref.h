/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_REF_H
#define DTSSD_API_REF_H

#include "dtssd/http/server.h"

/*
 * Finds the task of the outbox row with this ref, which is hexadecimal or a UUID, and calls then(). It waits up to 5 seconds for a
 * row that has not been read yet, so then() may run after the handler has returned. If there is no such task, it replies with the
 * error instead. The ref is copied into x->state, which must be unused.
 */
void ref_resolve(struct exchange *x, const char *ref, void (*then)(struct exchange *x, dtss_task_id task));

#endif
