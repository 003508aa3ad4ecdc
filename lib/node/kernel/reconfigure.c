/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/kernel/node.h"

/* The structure has padding, so it is compared field by field. */
static int reconfigure_equal(const struct dtss_config *a, const struct dtss_config *b)
{
	const size_t narrow = offsetof(struct dtss_config, requirements_max) + sizeof a->requirements_max;
	const size_t first = offsetof(struct dtss_config, placement), wide = offsetof(struct dtss_config, lease_ms);

	return a->seed == b->seed && memcmp((const char *)a + first, (const char *)b + first, narrow - first) == 0 &&
	       memcmp((const char *)a + wide, (const char *)b + wide, sizeof *a - wide) == 0;
}

int dtss_node_reconfigure(struct dtss_node *node, struct dtss_time now, const struct dtss_config *sched)
{
	struct dtss_config given, wanted, current;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	memset(&given, 0, sizeof given);
	given.size = sizeof given;
	if (sched != NULL && size_import(&given, sizeof given, sched) != 0)
		return DTSS_E_INVALID;
	wanted = given;
	current = node->sched_cfg;
	config_defaults(&wanted);
	config_defaults(&current);
	if (!config_valid(&wanted))
		return DTSS_E_INVALID;
	if (reconfigure_equal(&wanted, &current))
		return 0;
	node_enter(node);
	if (node->sched != NULL)
		node_recover(node, now, DTSS_E_UNKNOWN); /* A commit may be in flight. */
	else if (node->cluster != NULL)
		node_standby_reset(node);
	node->sched_cfg = given;
	node->dirty = 1;
	return 0;
}
