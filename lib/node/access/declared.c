/* SPDX-License-Identifier: MIT */
#include "node/access/declared.h"
#include <string.h>
#include "base/size.h"

/* Returns 1 if the definition, which has a single task, would be stored as these bytes if it had their owner. */
static int declared_is_stored(struct dtss_node *n, struct dtss_schedule def, const struct plan *stored)
{
	struct dtss_task_spec task;
	uint8_t *bytes;
	int is_same;

	(void)size_import(&task, sizeof task, def.task);
	task.owner = stored->def.task->owner;
	def.task = &task;
	if (plan_encode(&def, NULL, 0) != stored->len)
		return 0;
	bytes = n->mem.alloc(n->mem.ctx, stored->len);
	if (bytes == NULL)
		return 0;
	(void)plan_encode(&def, bytes, stored->len);
	is_same = memcmp(bytes, stored->bytes, stored->len) == 0;
	n->mem.release(n->mem.ctx, bytes, stored->len);
	return is_same;
}

const struct node_schedule *node_access_find_declared(struct dtss_node *n, struct node_request *r,
						      const struct dtss_schedule_request *request)
{
	const struct node_schedule *one;
	struct dtss_problem problem;
	struct dtss_schedule def;
	size_t at;

	if (r->principal->role != DTSS_ROLE_WORKER || request->what != DTSS_SCHEDULE_PUT || request->schedule == NULL)
		return NULL;
	if (plan_import(&def, request->schedule, &problem) != 0 || def.task_count > 0)
		return NULL;
	one = schedule_find(n, def.name, &at);
	if (one == NULL || !dtss_principal_may_queue(r->principal, DTSS_RIGHT_WORK, one->plan.def.task->queue))
		return NULL;
	return declared_is_stored(n, def, &one->plan) ? one : NULL;
}
