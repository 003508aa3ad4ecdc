/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_CELL_MAP_H
#define DTSS_CODEC_CELL_MAP_H

#include <dtss/node.h>
#include "codec/pass.h"

/* The bodies of DTSS_REQUEST_CELLS and of its response. See dtss_link(7). */

/* Checks only that the request can be encoded. The scheduler checks the values. */
int cell_check_request(const struct dtss_cell_request *request, struct dtss_problem *ret_problem);
void cell_put_request(struct wire_out *out, const struct dtss_cell_request *request);
const struct dtss_cell_request *cell_get_request(struct pass *p);
void cell_put_report(struct wire_out *out, const struct dtss_cell_report *report);
const struct dtss_cell_report *cell_get_report(struct pass *p);

#endif
