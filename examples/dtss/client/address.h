/* SPDX-License-Identifier: MIT */
#ifndef DTSS_ADDRESS_H
#define DTSS_ADDRESS_H

#include "dtss/base/cli.h"

/* Whom to ask, and what to show there: what the command line says, the environment, the scheduler that dtss up started, or
 * whoever is at the usual address. 0, or -1: told. May be called again after a change of cli->url. */
int address_find(struct cli *cli);

#endif
