/* SPDX-License-Identifier: MIT */
#ifndef DTSS_UP_H
#define DTSS_UP_H

#include "dtss/cli.h"

/* Takes an option that dtss up hands on to what it starts. NULL, or what is wrong. */
const char *up_set(struct cli *cli, const char *name, const char *value);
/* "--slots" for "slots"; NULL: it hands on no such option. */
const char *up_option(const char *name);
/* Starts dtssd with this configuration file and no agent, so that dtss down can stop it. Returns 0, or -1 after printing an
 * error. */
int up_start_configured(const char *config);
/* A free port at 127.0.0.1 for a scheduler: that of the URL where it was before, or one of PORT_COUNT from first on. 0: any. */
unsigned up_port(const char *before, unsigned first);

#endif
