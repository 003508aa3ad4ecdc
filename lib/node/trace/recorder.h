/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RECORDER_H
#define DTSS_NODE_RECORDER_H

#include "node/kernel/node.h"

/*
 * Writes the calls of the engine to n->cfg.trace. A segment begins where a snapshot can be taken: when the engine was loaded,
 * or when nothing is under way.
 *
 *      due ── quiet ──► on ── long enough ──► on, full ── quiet ──► on, with a new segment
 *       ▲                └────────────┬─────────┘
 *       └── in a while ── an error ◄──┘ or too many tasks for a snapshot
 */
struct node_recorder {
	uint32_t full;     /* 1: a new segment is to begin */
	uint64_t again_ns; /* after an error */
	uint64_t again_ms;
	uint64_t snapshot_bytes; /* of this segment */
	uint64_t bytes;          /* what came after it */
	uint64_t target_bytes;   /* the size at which the trace asks for a new segment; 0: not known yet */
	uint64_t broken;         /* the engine's calls that cannot be repeated */
	struct dtss_snapshot snapshot;
	uint8_t *buf;
	size_t cap;
};

void node_trace_attach(struct dtss_node *n);

#endif
