/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_SUBMITTER_H
#define DTSSD_API_SUBMITTER_H

#include "dtssd/http/server.h"

#define SUBMITTER_STEP_CAP (DTSS_NAME_LEN_MAX + 1)

/*
 * Reads the headers that name the attempt which submits tasks or sends a message. An attempt of another store counts as none, so
 * that a client need not know which store an address leads to. ret_submitter->step is NULL or ret_step. Returns 0, or -1 after it
 * has replied with an error.
 */
int submitter_read(struct exchange *x, struct dtss_submitter *ret_submitter, char ret_step[SUBMITTER_STEP_CAP]);

#endif
