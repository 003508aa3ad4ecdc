/* SPDX-License-Identifier: MIT */
#ifndef AGENT_KEPT_OPTIONS_H
#define AGENT_KEPT_OPTIONS_H

#include "common/options.h"
#include "dtss-agent/daemon/daemon.h"

/*
 * Adds the options of the last installation that the command line does not give, unless it has --defaults. parser has filled s.
 * Call it at most once. Returns 0, or an exit status after printing an error.
 */
int kept_options_apply(struct settings *s, const struct options *parser);

#endif
