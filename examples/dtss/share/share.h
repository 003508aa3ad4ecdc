/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLI_SHARE_H
#define DTSS_CLI_SHARE_H

#include "dtss/base/cli.h"

/* dtss queue and dtss limit. The options of the two set commands are collected in cli->task. */
int command_queue_ls(struct cli *cli);
int command_queue_verb(struct cli *cli); /* pause, resume */
int command_queue_set(struct cli *cli);
int command_limit_ls(struct cli *cli);
int command_limit_set(struct cli *cli);

#endif
