/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ADDRESSES_H
#define AGENT_ADDRESSES_H

#include "dtss-agent/net/post.h"

/* The URLs at which the agent may find its scheduler: those that it was given, and the members that these have named. */

struct address {
	struct address *next;
	struct post probe;
	uint64_t probed_ns; /* when the last probe ended; 0: there was none */
	uint64_t heard_ns;  /* when the last probe began that got a response, or a refusal that counts */
	int is_tls;         /* an https:// URL */
	int given;          /* by --server */
	int listed;         /* in the leader's member list */
	int logged;         /* 1: the log says that this member is reachable; -1: that it is not */
	int direct;         /* the last response to a probe came from a scheduler itself, and not through a proxy */
	int tls_failed;     /* the last probe failed in a way that repeating cannot fix */
	int unready;        /* the last probe found no leader here */
	char url[];         /* without a slash at the end */
};

struct addresses {
	struct address *first;
	size_t count;
	int plain; /* one of the given URLs has no TLS */
};

/* Returns NULL if the text is a list of URLs separated by commas, or else what was expected. */
const char *addresses_check(const char *list);
size_t addresses_count(const char *list);
size_t addresses_tls_count(const char *list);
/* Returns 1 if every URL of the list is also in all. */
int addresses_within(const char *list, const char *all);
/* Adds members as far as there is room. */
void addresses_add_all(struct addresses *set, const char *list);
int addresses_open(struct addresses *set, const char *list); /* a checked list; 0, or -1: no memory */
void addresses_close(struct addresses *set, struct post_client *client);
int address_is(const struct address *a, const char *url);
struct address *addresses_find(const struct addresses *set, const char *url);
/* Finds or adds a member. NULL: the URL is not an HTTP one, or there is no room or no memory. */
struct address *addresses_add(struct addresses *set, const char *url);
/* Removes those that are neither given nor listed, except one. */
void addresses_prune(struct addresses *set, struct post_client *client, const struct address *keep);
/* Returns 1 if the token may go there. An agent that was given only TLS addresses never sends it in the clear. */
int addresses_trust(const struct addresses *set, const struct address *a);

#endif
