/* SPDX-License-Identifier: MIT */
#include "dtssd/http/cell_members.h"

#include <string.h>
#include "dtssd/http/relay.h"

static void members_get(const struct server *s, struct members *ret)
{
	ret->count = dtss_node_cell_numbers(s->node, ret->cells);
}

void members_asked(const struct exchange *x, struct members *ret)
{
	if (x->cell_flags & DTSS_CELLS_ONE)
		*ret = (struct members){ .count = 1, .cells = { (uint8_t)x->cell } };
	else
		members_get(x->server, ret);
}

uint32_t members_store(const struct server *s, uint32_t cell)
{
	struct dtss_node_info info = { .size = sizeof info };
	const uint8_t *identity = cell == s->sched->cell ? info.identity : dtss_node_cell_identity(s->node, cell);
	uint32_t store = 0;

	dtss_node_info(s->node, &info);
	for (size_t i = 0; identity && i < sizeof store; i++)
		store = store << 8 | identity[i];
	return store;
}

int members_never_had(const struct server *s, uint32_t cell)
{
	return cell != s->sched->cell && dtss_node_sched(s->node) &&
	       dtss_node_cell_reachable(s->node, cell) == DTSS_E_NOT_FOUND;
}

int members_are_many(const struct server *s)
{
	struct members members;

	members_get(s, &members);
	return members.count > 1;
}

int members_span_cells(const struct exchange *x)
{
	return !(x->cell_flags & DTSS_CELLS_ONE) && !(x->relay && x->relay->from_cell) && members_are_many(x->server);
}

int members_is_remote(const struct server *s, uint64_t task)
{
	struct members members;

	if (task > DTSS_TASK_ID_MAX || DTSS_TASK_CELL(task) == s->sched->cell)
		return 0;
	members_get(s, &members);
	return memchr(members.cells, (int)DTSS_TASK_CELL(task), members.count) != NULL;
}
