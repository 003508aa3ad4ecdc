/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CELLS_PEER_H
#define DTSSD_CELLS_PEER_H

#include "dtssd/http/server.h"

/* Another cell opens a link with the cell secret as its bearer token. No other route accepts that secret. */

int cell_peer_claimed(const struct exchange *x); /* 1: The bearer token has the form of a cell secret. */
void cell_peer_admit(struct exchange *x);        /* Sets x->from_cell, or replies. */

#endif
