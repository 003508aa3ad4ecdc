/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_QUEUE_H
#define DTSS_NODE_QUEUE_H

struct node_request;

/* Requests, each in one queue at most. */
struct node_queue {
	struct node_request *head;
	struct node_request *tail;
};

#endif
