/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_CELLS_H
#define DTSSD_FILES_CELLS_H

#include "dtssd/files/pool.h"

struct server;

/* The other cells of the deployment, and their subdirectories. */
struct other_cells {
	size_t count;
	uint8_t numbers[DTSS_CELLS_MAX];
	char stores[DTSS_CELLS_MAX][STORE_NAME_CAP];
};

/* Warns unless every other cell has written to this storage. Without that, files still work within each cell. */
struct cell_check {
	struct file_job job;
	struct file_service *files;
	struct other_cells cells;
	int is_running;
	uint64_t due_ns;
	uint64_t doubt_ns; /* until when a cell may still write its record; 0: there has been no other cell */
	char expected[PROBLEM_EXPECTED_MAX]; /* what is wrong; "": nothing */
};

/* Call on the loop of a leader. Returns 1 if *cells has changed. */
int other_cells_update(struct other_cells *cells, const struct server *s);
/* Returns ret_key: that of the object which lists the uploads that are kept for a removed cell. */
char *removed_cell_key(char ret_key[STORAGE_KEY_CAP], const char *store, unsigned cell);
/* Call once per round. */
void cell_check_step(struct cell_check *c);

#endif
