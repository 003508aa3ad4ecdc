/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SETUP_H
#define DTSS_SETUP_H

#include "dtss/base/cli.h"

const char *cluster_init_set_host(const struct option_arg *arg);
int command_cluster_init(struct cli *cli);
int command_cluster_renew(struct cli *cli);
int command_cluster_invite(struct cli *cli);
int command_cluster_resume(struct cli *cli);
int command_cluster_remove(struct cli *cli);
int command_cluster_recover(struct cli *cli);

#endif
