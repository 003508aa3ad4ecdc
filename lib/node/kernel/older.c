/* SPDX-License-Identifier: MIT */
#include "node/kernel/older.h"
#include "codec/forward.h"
#include "codec/spec.h"
#include "core/driver.h"
#include "node/cells/call.h"

int node_older_assign(struct dtss_node *n, const char *peer, int local, const struct dtss_message *message)
{
	const struct dtss_message_assign *assign = &message->u.assign;
	struct dtss_task_spec *spec;
	struct dtss_message older;
	void *bytes;

	DTSS_ASSERT(message->type == DTSS_MESSAGE_ASSIGN && n->sched != NULL);
	if ((assign->token == NULL && !spec_is_beyond_release_2(assign->spec, assign->spec_len)) ||
	    worker_tagged(n->sched, peer, DTSS_TAG_RELEASE_3))
		return 0;
	if (spec_decode(assign->spec, assign->spec_len, &n->mem, &spec) != 0)
		return 1; /* Without memory the assignment is lost, and the next heartbeat repeats it. */
	bytes = n->mem.alloc(n->mem.ctx, assign->spec_len);
	if (bytes != NULL) {
		spec_strip_for_release_2(spec);
		older = *message;
		older.u.assign.token = NULL;
		older.u.assign.spec = bytes;
		older.u.assign.spec_len = spec_encode(spec, bytes, assign->spec_len);
		node_send(n, peer, local, &older);
		n->mem.release(n->mem.ctx, bytes, assign->spec_len);
	}
	dtss_spec_free(spec, &n->mem);
	return 1;
}

int node_older_client(const struct node_request *r)
{
	while (r != NULL && r->part != NULL)
		r = r->part->whole;
	if (r != NULL && r->origin != NULL)
		return (r->origin->flags & FORWARD_RELEASE_2) != 0;
	return r != NULL && r->guest != NULL && r->guest->release < 3;
}

int node_older_drops(const struct node_request *r, const struct dtss_schedule *old)
{
	struct dtss_task_spec task = *old->task;

	if (r->principal != NULL) /* The access check has kept the owner. */
		task.owner = NULL;
	return node_older_client(r) && (old->task_count > 0 || spec_news(&task, 0) >> SPEC_NEWS_OF_RELEASE_2 != 0);
}
