/* SPDX-License-Identifier: MIT */
#ifndef AGENT_BOOT_H
#define AGENT_BOOT_H

#include <stdint.h>
#include "common/limits.h"
#include "dtss-agent/net/post.h"
#include "dtss-agent/net/transport.h"

/*
 * After the machine has started, what waits for that is told once: by the signal boot:NAME, where the name is that of the
 * host or of this worker. A file remembers for which start of the machine that was done.
 */
struct boot {
	struct post post;
	int wanted;
	uint64_t retry_ns;
	char name[DTSS_NAME_LEN_MAX + 1];
	char id[40]; /* of the running boot */
	char path[256];
	char key[256];
	char file[PATH_LEN_MAX];
};

/* base: of the files of this agent. */
void boot_init(struct boot *b, const char *name, const char *id, const char *base);
/* *ret_again_ns becomes less when it has to be called again by then. */
void boot_step(struct boot *b, const struct dtss_transport *transport, struct post_client *client, uint64_t now_ns,
	       uint64_t *ret_again_ns);
void boot_fini(struct boot *b, struct post_client *client);

#endif
