/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/kernel/node.h"

int node_store_submit(struct dtss_node *n, struct dtss_store_op *op, uint64_t *ret_serial)
{
	int rc;

	DTSS_ASSERT(n->store != NULL && op->type != 0);
	op->size = sizeof *op;
	rc = n->store->ops->submit(n->store, op, n->serial + 1);
	if (rc < 0)
		return rc;
	*ret_serial = ++n->serial;
	return 0;
}

int node_store_is_remote(const struct dtss_node *n)
{
	return (n->store_info.reserved & DTSS_STORE_HAS_REMOTE_READS) != 0;
}

int node_store_pauses_after_loss(const struct dtss_node *n)
{
	return (n->store_info.reserved & DTSS_STORE_PAUSES_AFTER_LOSS) != 0;
}

/* These requests read many tasks in sequence, and do not rely on the order in which other requests continue. */
static int node_read_may_overtake(const struct node_request *r, const struct dtss_store_op *op)
{
	const uint32_t type = r->answer.type;

	return (op->type == DTSS_STORE_GET || op->type == DTSS_STORE_LOG_READ) &&
	       (type == DTSS_REQUEST_GET || type == DTSS_REQUEST_LOG_READ || type == DTSS_REQUEST_VALUES ||
		type == DTSS_REQUEST_SUBMIT);
}

int node_store_try(struct dtss_node *n, struct node_request *r, struct dtss_store_op *op, node_resume *resume)
{
	int rc;

	if (node_store_is_remote(n) && node_read_may_overtake(r, op))
		op->flags = DTSS_STORE_MAY_OVERTAKE;
	rc = node_store_submit(n, op, &r->serial);
	if (rc < 0)
		return rc;
	r->resume = resume;
	node_queue_push(&n->asked, r);
	return 0;
}

void node_store_ask(struct dtss_node *n, struct node_request *r, struct dtss_store_op *op, node_resume *resume)
{
	const int rc = node_store_try(n, r, op, resume);

	if (rc < 0)
		node_answer(n, r, rc, 0);
}

/* A new identity may stand for a loss that was proven after the view was read. Only a later view can tell. */
static void node_store_identity_changed(struct dtss_node *n)
{
	struct node_cluster *c = n->cluster;
	const int may_have_lost = c != NULL && c->view.fork_epoch != 0 && c->view.lost == 0;

	node_dismiss_guests(n); /* They learn the new identity when they connect again. */
	if (may_have_lost && node_store_pauses_after_loss(n)) {
		c->standby.member_after = n->serial;
		c->due_ns = 0;
	}
}

void node_store_refresh(struct dtss_node *n)
{
	struct dtss_store_info info = { .size = sizeof info };

	if (n->store->ops->info(n->store, &info) != 0)
		return;
	if (memcmp(info.identity, n->store_info.identity, DTSS_IDENTITY_LEN) != 0)
		node_store_identity_changed(n);
	info.reserved = n->store_info.reserved; /* The features were checked when the store was opened. */
	n->store_info = info;
}

/* Completions usually come in the order of the operations, so it is the first, or one that was answered without the store. */
static struct node_request *node_store_find(struct dtss_node *n, uint64_t serial)
{
	struct node_request *r = n->asked.head;

	while (r != NULL && r->serial != serial)
		r = r->next;
	return r;
}

/* The next commit would show it too, but none comes while all workers wait for this store. A cluster learns it by renewing. */
static int node_store_has_failed(const struct dtss_node *n, const struct dtss_store_done *done)
{
	return n->cluster == NULL &&
	       (done->result == DTSS_E_IO || (done->result == DTSS_E_CORRUPT && done->type == DTSS_STORE_LOG_APPEND));
}

/* Returns 1 if the engine may hold a success whose result is lost. */
static int node_store_has_lost_result(const struct dtss_node *n, const struct node_request *r,
				      const struct dtss_store_done *done)
{
	return done->type == DTSS_STORE_LOG_APPEND && done->result < 0 && r->seq > n->stored &&
	       OP_LOG(r).chunk.stream == DTSS_LOG_RESULT;
}

static void node_store_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	struct node_request *r;

	if (n->lead_serial != 0 && done->token == n->lead_serial) {
		node_led(n, now, done);
		return;
	}
	if (n->commit_serial != 0 && done->token == n->commit_serial) {
		node_committed(n, now, done->result);
		return;
	}
	if (n->renew_serial != 0 && done->token == n->renew_serial) {
		node_renew_done(n, now, done);
		return;
	}
	if (done->token == n->resign_serial) {
		n->resign_serial = 0;
		return;
	}
	if (node_cluster_done(n, now, done))
		return;
	r = node_store_find(n, done->token);
	if (r == NULL) {
		n->hooks->completion(n, now, done);
		return;
	}
	if (node_store_has_lost_result(n, r, done) || node_store_has_failed(n, done)) {
		node_recover(n, now, done->result); /* This answers r. */
		return;
	}
	node_queue_remove(r);
	if (done->type == DTSS_STORE_LOG_APPEND && done->result == DTSS_E_EPOCH)
		node_answer(n, r, DTSS_E_NOT_LEADER, 0); /* The next renewal or commit deposes the node. */
	else if (done->result == DTSS_E_AGAIN && done->type != DTSS_STORE_EVENTS)
		node_answer(n, r, DTSS_E_UNKNOWN,
			    0); /* The connection was lost. Callers know to repeat after this error. */
	else
		node_request_resume(n, now, r, done);
}

int node_store_poll(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_store_done done;
	int count = 0;

	while (count < NODE_ROUND_MAX) {
		memset(&done, 0, sizeof done);
		done.size = sizeof done;
		if (n->store->ops->poll(n->store, &done) != 1)
			break;
		node_store_done(n, now, &done);
		count++;
	}
	if (count > 0 && n->store_info.bytes_max != 0)
		node_store_refresh(n);
	return count > 0;
}
