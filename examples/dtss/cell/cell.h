/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLI_CELL_H
#define DTSS_CLI_CELL_H

#include "dtss/base/cli.h"

/* dtss cell, and the option --cells of dtss queue set. */
int command_cell_add(struct cli *cli);
int command_cell_ls(struct cli *cli);
int command_cell_rm(struct cli *cli);
/* Sends cli->cell.numbers to a path such as /queues/NAME/cells. Returns the exit status. */
int cell_place_queue(struct cli *cli, const char *path, int prints);

#endif
