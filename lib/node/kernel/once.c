/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/kernel/node.h"

/*
 * A request that is to be done once: the engine remembers it in the batch that holds what it did.
 *
 *      node_once_begin() ──► the verb, whichever it is ──► node_answer_engine() ──► node_once_end()
 *             └── it was done: the answer of then
 *
 * A request that has to ask the store first begins again when it goes on: the same may have come, and been done, meanwhile.
 */
const struct dtss_once *node_once_keep(struct keep *k, const struct dtss_once *once)
{
	struct dtss_once known, *copy;

	if (once == NULL)
		return NULL;
	if (size_import(&known, sizeof known, once) != 0)
		memset(&known, 0, sizeof known); /* which the engine refuses */
	copy = keep_take(k, sizeof *copy);
	if (copy == NULL)
		return NULL;
	*copy = known;
	copy->key = keep_string(k, known.key);
	copy->client = keep_string(k, known.client);
	return copy;
}

/* What the engine remembered, as the answer to such a request. */
static void once_known(struct node_request *r, const dtss_task_id *ids, const uint8_t *flags, size_t count)
{
	switch (r->answer.type) {
	case DTSS_REQUEST_SUBMIT:
		r->answer.u.submit.ids = ids;
		r->answer.u.submit.known = flags;
		r->answer.u.submit.count = count;
		break;
	case DTSS_REQUEST_CANCEL:
		r->answer.u.cancel.stopping = flags[0];
		break;
	case DTSS_REQUEST_SEND:
		r->answer.u.send = (struct dtss_send_result){ ids[0], flags[0] };
		break;
	case DTSS_REQUEST_RETRY:
		r->answer.u.retry = ids[0];
		OP_RETRY(r).known = flags[0];
		break;
	case DTSS_REQUEST_SCHEDULE: /* a signal, if there is nothing to show */
		if (r->answer.u.schedules.views == NULL)
			r->answer.u.schedules.count = (size_t)ids[0].v;
		else if (ids[0].v != 0) /* The view is in the request's arena. */
			((struct dtss_schedule_view *)r->answer.u.schedules.views)->last_task = ids[0];
		break;
	default:
		break;
	}
}

int node_once_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t count)
{
	dtss_task_id *ids;
	uint8_t *flags;
	int rc;

	if (r->keep.failed) { /* Its key could not be copied, which must not pass for a wrong key or for none. */
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	if (r->once == NULL)
		return 0;
	if (r->once->part == ONCE_RECEIPT)
		return node_receipt_begin(n, now, r);
	ids = keep_array(&r->keep, count, sizeof *ids);
	flags = keep_array(&r->keep, count, sizeof *flags);
	r->begun = now;
	rc = r->keep.failed ? DTSS_E_NOMEM : node_engine_once(n, now, r->once, ids, flags, count);
	if (rc == 0 && r->refusal == 0)
		return 0;
	if (rc == 0) {
		r->once = NULL;
		node_answer(n, r, r->refusal, node_engine_seq(n));
		return 1;
	}
	if (rc > 0)
		once_known(r, ids, flags, count);
	r->once = NULL;
	node_answer_engine(n, r, rc, rc == DTSS_E_NOMEM ? 0 : dtss_sched_seq(n->sched));
	return 1;
}

void node_once_end(struct dtss_node *n, struct node_request *r)
{
	dtss_task_id id = { 0 };
	uint8_t flag = 0;

	switch (r->answer.type) {
	case DTSS_REQUEST_SUBMIT:
		node_engine_once_done(n, r->begun, r->once, r->answer.u.submit.ids, r->answer.u.submit.known,
				      r->answer.u.submit.count);
		return;
	case DTSS_REQUEST_CANCEL:
		flag = r->answer.u.cancel.stopping != 0;
		break;
	case DTSS_REQUEST_SEND:
		id = r->answer.u.send.task;
		flag = r->answer.u.send.is_repeat != 0;
		break;
	case DTSS_REQUEST_RETRY:
		id = r->answer.u.retry;
		flag = OP_RETRY(r).known;
		break;
	case DTSS_REQUEST_SCHEDULE:
		if (r->answer.u.schedules.views == NULL)
			id.v = r->answer.u.schedules.count;
		else if (OP_FIRE(r) != NULL)
			id = r->answer.u.schedules.views->last_task;
		break;
	default:
		break;
	}
	node_engine_once_done(n, r->begun, r->once, &id, &flag, 1);
}

static void once_refuse_duplicates(const struct node_queue *queue, const struct node_request *r, int error)
{
	for (struct node_request *other = queue->head; other != NULL; other = other->next) {
		const struct dtss_once *once = other->resume != NULL ? other->once : NULL;

		if (once == NULL || once->hash != r->once->hash || once->part != r->once->part || once->key == NULL ||
		    strcmp(once->key, r->once->key) != 0)
			continue;
		other->refusal = error;
		node_answer_words(other, &r->answer.problem);
		other->reason = r->reason;
	}
}

/*
 * A client that reconnects sends its request again while the first copy may still wait for the store. The engine does not
 * remember refusals, so that copy could take effect after the client has been told that nothing was done.
 */
void node_once_refused(struct dtss_node *n, const struct node_request *r, int error)
{
	if (r->begun.wall_ns == 0 || r->once->key == NULL || error == DTSS_E_UNKNOWN || error == DTSS_E_IO ||
	    error == DTSS_E_NOT_LEADER || error == DTSS_E_NOSPC || error == DTSS_E_DENIED)
		return;
	once_refuse_duplicates(&n->asked, r, error);
	once_refuse_duplicates(&n->later, r, error);
	once_refuse_duplicates(&n->parked, r, error);
	once_refuse_duplicates(&n->recalling, r, error);
	once_refuse_duplicates(&n->catching_up, r, error);
	if (r->resume != NULL) /* This queue holds all unsent responses, too many to search for every full queue. */
		once_refuse_duplicates(&n->held, r, error);
}
