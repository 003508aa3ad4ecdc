/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SETUP_H
#define DTSS_SETUP_H

#include "dtss/cli.h"

/* Takes an option of dtss cluster init. Returns NULL, or the rule that the value breaks. */
const char *cluster_init_set(const char *name, const char *value);
int command_cluster_init(struct cli *cli);
int command_cluster_invite(struct cli *cli);
int command_cluster_remove(struct cli *cli);
int command_cluster_recover(struct cli *cli);

#endif
