/* SPDX-License-Identifier: MIT */
#ifndef DTSS_UP_H
#define DTSS_UP_H

#include "dtss/base/cli.h"

/* The flags of an option that dtss up passes on. They share option_def.flags with enum command_flag. */
enum up_flag {
	UP_AGENT = 1 << 24, /* It goes to the agent instead of the scheduler. */
	UP_PATH = 1 << 25   /* Its value is a path, which is made absolute. */
};

/* These record an option to pass on: from the command line, and from any source. They return NULL, or an error message. */
const char *up_set(const struct option_arg *arg);
const char *up_add(struct cli *cli, const struct option_def *def, const char *value);
/*
 * Starts the scheduler of this profile, so that dtss down can stop it. If the state directory was that of a single machine's
 * dtss up, its agent starts too, and dtss up starts both from then on. Returns 0, or -1 after printing an error.
 */
struct profile;
int up_start_cluster(struct cli *cli, const struct profile *profile);
/*
 * Returns a free port at 127.0.0.1 for a scheduler: that of its previous URL, or one of PORT_COUNT from first on, or 0 for any
 * port. Unless first is 0, no other process gets the same port until this one exits or calls the function again.
 */
unsigned up_port(const char *before, unsigned first);

#endif
