/* SPDX-License-Identifier: MIT */
#ifndef AGENT_PREFLIGHT_H
#define AGENT_PREFLIGHT_H

#include "dtss-agent/daemon/daemon.h"

/* The checks of a normal start that need neither the work directory nor the credentials. Returns 0 or an exit status. */
typedef int preflight_options_fn(struct settings *s);

/*
 * Checks, in a child process, that the service could start with these settings. It leaves a running service alone. The work
 * directory must exist. Returns 0, or an exit status after printing an error.
 */
int preflight_run(struct settings *s, preflight_options_fn *check_options);

#endif
