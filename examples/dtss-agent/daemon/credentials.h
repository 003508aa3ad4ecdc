/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CREDENTIALS_H
#define AGENT_CREDENTIALS_H

#include "dtss-agent/daemon/daemon.h"

/* These two functions return 0, or an exit status after printing an error. The work directory must exist. */

/* Performs --join, or uses the saved join unless another scheduler is specified. It sets the server, name, token and CA. */
int credentials_join(struct settings *s, const char *host_name);
/* Sets the token and the TLS files from the options or the environment, once the server is known. */
int credentials_resolve(struct settings *s);

/* Reads the token again from --token-file or from the saved join. Returns 1, 0 if it has neither, or an error. */
int credentials_reread(const struct settings *s, struct token *ret_token, struct problem *p);

/* Asks the scheduler, and blocks. Returns TOKEN~HOST, which the caller frees, if the client is a worker that may not use the
 * name HOST. Otherwise returns NULL. */
char *credentials_required_name(struct post_client *client, const char *host);

/* A joined agent keeps the cluster's members across restarts, so that it can start while its first scheduler is down. */
void credentials_recall_members(const struct settings *s, struct addresses *set);
void credentials_remember_members(const struct settings *s, const struct addresses *set);

#endif
