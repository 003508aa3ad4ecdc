/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CREDENTIALS_H
#define AGENT_CREDENTIALS_H

#include "dtss-agent/daemon.h"

/* Both functions return 0, or an exit status after printing an error. The work directory must exist. */

/* Performs --join, or uses the saved join unless another scheduler is specified. It sets the server, name, token and CA. */
int credentials_join(struct settings *s, const char *host_name);
/* Sets the token and the TLS files from the options or the environment, once the server is known. */
int credentials_resolve(struct settings *s);

#endif
