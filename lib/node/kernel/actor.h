/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ACTOR_H
#define DTSS_NODE_ACTOR_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/store.h>

struct dtss_node;

/* Who caused which events of the open batch. */
struct node_act {
	uint64_t first; /* the event before */
	uint64_t last;
	uint32_t actor;
};

struct node_actors {
	struct node_act *acts;
	size_t act_count, act_cap;
	char *names;
	size_t name_len, name_cap;
	size_t *starts; /* where each name begins */
	size_t count, start_cap;
	const char **list; /* for the store */
	size_t list_cap;
	uint64_t before; /* the last event before the current step of a request; set by node_actor_reserve() */
};

int node_actor_reserve(struct dtss_node *n, const char *actor);               /* call first; DTSS_E_NOMEM */
void node_actor_did(struct dtss_node *n, const char *actor, uint64_t before); /* all events after that one */
void node_actors_name(struct dtss_node *n, struct dtss_batch *batch);         /* before it goes to the store */
void node_actors_forget(struct dtss_node *n);
void node_actors_fini(struct dtss_node *n);

#endif
