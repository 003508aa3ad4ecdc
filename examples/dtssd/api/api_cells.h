/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_CELLS_H
#define DTSSD_API_CELLS_H

#include "dtssd/http/server.h"

/* The routes that list and change the cell map. */

void api_cells_list(struct exchange *x);
void api_cell_add(struct exchange *x);
void api_cell_remove(struct exchange *x);
void api_queue_cells(struct exchange *x);
void api_queue_cells_get(struct exchange *x);

extern const struct json_shape api_cell_map, api_cell_new, api_cell_removal, api_queue_placement;

#endif
