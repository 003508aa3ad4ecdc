/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_ENGINE_H
#define AGENT_CONTAINER_ENGINE_H

#include "common/unix_path.h"
#include "dtss-agent/container/client.h"

#define ENGINE_SOCKETS_MAX 4

/* The sockets at which an engine may listen, in order of preference. */
struct engine_sockets {
	char paths[ENGINE_SOCKETS_MAX][UNIX_PATH_CAP];
	size_t count;
};

/* Takes a unix:// URL or an absolute path. Returns NULL, or an error message. */
const char *engine_sockets_parse(struct engine_sockets *sockets, const char *url);
/* Lists the usual sockets of Docker and Podman. runtime_dir is $XDG_RUNTIME_DIR, or NULL. */
void engine_sockets_usual(struct engine_sockets *sockets, const char *runtime_dir);

/* How this engine differs from others. */
struct engine_traits {
	int podman;
	int rootless;        /* root in a container is the agent's user on the host */
	int device_requests; /* Podman before 5.4 accepts them and ignores them */
};

/*
 * Finds the engine and watches its health:
 *
 *	VERSION ──► INFO ──► PING, repeatedly: the engine is up
 *	   ▲──────────┴────────┘ any failure
 */
enum engine_probe { ENGINE_PROBE_VERSION, ENGINE_PROBE_INFO, ENGINE_PROBE_PING };

struct container_engine {
	struct engine_client client;
	struct engine_sockets sockets;
	size_t current; /* the socket that the client uses */
	struct engine_traits traits;
	int other_users; /* tasks may run as users other than the agent's */
	enum engine_probe probe;
	struct engine_request request;
	uint64_t probe_ns;         /* when the next probe is due */
	int quiet;                 /* a missing socket is normal, because the user has asked for "auto" */
	char product[64];          /* "Podman 4.3.1" */
	char why[CURL_ERROR_SIZE]; /* why the engine is down */
	unsigned logged;           /* one bit for each socket whose current outage has been logged */
};

/* Returns 0, or -1 if memory or descriptors are short. */
int container_engine_init(struct container_engine *e, const struct engine_sockets *sockets, int quiet, int other_users);
void container_engine_fini(struct container_engine *e);
/* Steps the client and the probes. */
void container_engine_step(struct container_engine *e, uint64_t now_ns);
/* Lowers *ret_again_ns to the time of the next step. Any new request can change that time. */
void container_engine_deadline(const struct container_engine *e, uint64_t *ret_again_ns);
int container_engine_is_up(const struct container_engine *e);
/* Reports that a request got no response. The engine counts as down until a new probe succeeds. */
void container_engine_lost(struct container_engine *e, const char *why, uint64_t now_ns);

#endif
