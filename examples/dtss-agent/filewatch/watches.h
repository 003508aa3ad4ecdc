/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WATCHES_H
#define AGENT_WATCHES_H

#include <stdint.h>
#include "common/limits.h"
#include "dtss-agent/exec/account.h"
#include "dtss-agent/net/post.h"
#include "dtss-agent/net/transport.h"
#include "dtss-agent/filewatch/watcher.h"

/*
 * Files that schedules wait for: which, the scheduler is asked whenever its answers to heartbeats say another number; and
 * each that comes is told to each schedule whose signal names it.
 *
 *	file:WORKER:/in/a*.csv          by an agent of that name, or on a host of that name
 *	file:WORKER:USER:/in/a*.csv     with the rights of that user
 */
struct watches {
	const struct accounts *accounts;
	struct watcher *watcher;             /* NULL: nothing was ever waited for */
	char *prefixes[2];                   /* "file:NAME:", of the worker and of the host; NULL: there is no other */
	uint64_t quiet_ms;                   /* a file that has not changed for so long is whole */
	uint64_t have;                       /* the number that goes with the list */
	uint64_t asked;                      /* and with the one that is being made */
	uint8_t identity[DTSS_IDENTITY_LEN]; /* of the scheduler's store */
	uint8_t asked_identity[DTSS_IDENTITY_LEN];
	int new_store; /* 1: the store has changed since the list was requested */
	struct post ask;
	int part;                /* of which prefix it is asked for */
	struct watch_list *list; /* so far */
	size_t room;
	struct post tell;
	struct found found;
	char key[64];
	uint64_t ask_ns, tell_ns; /* not before */
	char told[PATH_LEN_MAX + 16];
};

/* base: of the files of this agent. 0, or -1: no memory. */
int watches_init(struct watches *w, const struct accounts *accounts, const char *name, const char *base,
		 uint64_t quiet_ms);
/* watched: as the answers to heartbeats say. *ret_again_ns becomes less when it has to be called again by then. */
void watches_step(struct watches *w, uint64_t watched, const struct dtss_transport *transport,
		  struct post_client *client, uint64_t now_ns, uint64_t *ret_again_ns);
/* Call it for each response to a heartbeat. A new identity may mean that the tasks of reported files are lost. */
void watches_identity(struct watches *w, const uint8_t identity[DTSS_IDENTITY_LEN]);
int watches_fd(const struct watches *w); /* to be waited for; -1: none */
void watches_fini(struct watches *w, struct post_client *client);

#endif
