/* SPDX-License-Identifier: MIT */
#ifndef AGENT_INSTALL_H
#define AGENT_INSTALL_H

#include "common/options.h"
#include "dtss-agent/install/preflight.h"

/*
 * dtss-agent --install: checks the options, redeems the invitation into the service's work directory, configures and starts the
 * package's service, and waits until it is online. A running service is restarted only if its options or credentials have changed.
 * parser has filled s, and is used again for the options that are not on the command line. Returns the exit status.
 */
int install_service(struct settings *s, const struct options *parser, preflight_options_fn *check_options);

#endif
