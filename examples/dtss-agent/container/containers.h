/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_CONTAINERS_H
#define AGENT_CONTAINER_CONTAINERS_H

#include "common/limits.h"
#include "dtss-agent/container/inventory.h"
#include "dtss-agent/container/volume.h"
#include "dtss-agent/exec/journal.h"

/* The agent's command-line options for containers. */
struct container_options {
	struct engine_sockets sockets; /* none: containers are off, unless automatic is set */
	int automatic;
	struct volume_roots volume_roots;
	int host_network;
	int image_user;
	uint64_t pull_ms;
};

/* What all containers of an agent share. */
struct containers {
	/* The caller sets these fields before containers_open(). */
	const struct container_options *options;
	struct dtss_agent *agent;
	struct journal *journal;
	uint64_t grace_ms;
	int allow_root;

	int enabled;
	int epoll_fd; /* watches the engine's client and the connections to dtss-init */
	struct container_engine engine;
	struct inventory inventory;
	int refused;                           /* the scheduler could not be told about the engine, which is logged */
	char store[2 * DTSS_IDENTITY_LEN + 1]; /* the store's identity in hexadecimal */
	char bin_dir[PATH_LEN_MAX + 8];
};

/* dir is the agent's own directory in work_dir. Returns 0, or an exit status after logging an error. */
int containers_open(struct containers *all, const char *name, const char *work_dir, const char *dir, int other_users);
/* Waits a limited time for the removal of the remaining containers. */
void containers_close(struct containers *all);
void containers_set_store(struct containers *all, const uint8_t identity[DTSS_IDENTITY_LEN]);
/* Returns a descriptor that is readable when there is work, or -1. */
int containers_fd(const struct containers *all);
/* Reads from the engine. Call it before the containers' own steps. */
void containers_receive(struct containers *all, struct dtss_time now);
/* Sends due requests, and tells the scheduler whether the engine works. Call it last before waiting. */
void containers_send(struct containers *all, struct dtss_time now, uint64_t *ret_again_ns);

#endif
