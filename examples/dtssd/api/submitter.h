/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_SUBMITTER_H
#define DTSSD_API_SUBMITTER_H

#include "dtssd/http/server.h"

/*
 * Reads the headers that name the attempt which makes a submission. An attempt of another store counts as none, so that a client
 * need not know which store an address leads to. Returns 0, or -1 after it has replied with an error.
 */
int submitter_read(struct exchange *x, struct dtss_submitter *ret_submitter);

#endif
