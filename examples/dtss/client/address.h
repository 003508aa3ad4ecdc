/* SPDX-License-Identifier: MIT */
#ifndef DTSS_ADDRESS_H
#define DTSS_ADDRESS_H

#include "dtss/base/cli.h"

/* Whom to ask, and what to show there: what the command line says, the environment, the scheduler that dtss up started, or
 * whoever is at the usual address. 0, or -1: told. May be called again after a change of cli->url. */
int address_find(struct cli *cli);
/* Adds the header in cli->affinity to all further requests. Call it at most once. */
void address_add_affinity(struct cli *cli);

/* The ways to run a command on other machines, and the refusal of a relative path that only they could get. */
#define AFFINITY_ADVICE                                                                                                \
	"use --shared on a shared file system, --upload to send files, or --anywhere if it needs nothing from here"
#define AFFINITY_PATH_REFUSAL                                                                                          \
	"\"%s\" is a path in your directory, but no agent on this machine can run the command; " AFFINITY_ADVICE

#endif
