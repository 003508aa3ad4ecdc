/* SPDX-License-Identifier: MIT */
#ifndef DTSS_MISTAKES_H
#define DTSS_MISTAKES_H

#include "dtss/cli.h"

/* Warns if these words, at least one, are probably not the command that was meant. Returns as warn_request() does. */
int mistakes_check(const struct cli *cli, char **words, int count);

#endif
