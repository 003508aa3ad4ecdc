/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_GROUP_H
#define DTSS_NODE_GROUP_H

#include <dtss/node.h>

struct node_request;

void node_group(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
/* engine_put.c */
int node_engine_close(struct dtss_node *n, struct dtss_time now, const char *group);

#endif
