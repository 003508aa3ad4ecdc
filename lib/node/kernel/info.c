/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/kernel/node.h"

void dtss_node_info(const struct dtss_node *node, struct dtss_node_info *ret_info)
{
	DTSS_ASSERT(node != NULL && ret_info != NULL);
	memset(ret_info, 0, sizeof *ret_info);
	ret_info->size = sizeof *ret_info;
	ret_info->state = node->state;
	ret_info->durability = node->store_info.durability;
	ret_info->error = node->error == 0 && node->starved ? DTSS_E_NOMEM : node->error;
	ret_info->epoch = node->epoch;
	memcpy(ret_info->identity, node->store_info.identity, DTSS_IDENTITY_LEN);
	ret_info->store = node->store != NULL ? node->store->ops->name : node->store_name;
	ret_info->tracing = node->trace.on && node->sched != NULL;
	ret_info->trace_error = node->trace.error;
	if (node_is_own(node))
		return;
	ret_info->state = DTSS_NODE_FAILED;
	ret_info->error = DTSS_E_FORKED;
}

const char *dtss_node_failure(const struct dtss_node *node)
{
	DTSS_ASSERT(node != NULL);
	return node->problem;
}

struct dtss_sched *dtss_node_sched(struct dtss_node *node)
{
	DTSS_ASSERT(node != NULL);
	return node_is_own(node) ? node->sched : NULL;
}

uint64_t dtss_node_stored(const struct dtss_node *node)
{
	DTSS_ASSERT(node != NULL);
	return node->stored;
}

uint32_t dtss_node_store_cell(const struct dtss_node *node)
{
	DTSS_ASSERT(node != NULL);
	return node->error == DTSS_E_CELL ? node->store_cell : (uint32_t)node->sched_cfg.cell;
}
