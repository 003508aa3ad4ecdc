/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <dtss/token.h>
#include "codec/body/body.h"
#include "node/kernel/catch_up.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/mail/mail.h"
#include "node/ops/ops.h"

/*
 * SEND. The mailbox of a job that has succeeded is deleted with its keys, but the response to the send that let it finish may have
 * been lost. A send with a key is therefore also remembered like a request with an idempotency key, in place of the request's own.
 */
#define SEND_CLIENT_BYTES sizeof "dtss:send/18446744073709551615"

struct send_memory {
	struct dtss_once once;
	char client[SEND_CLIENT_BYTES];
	char key[SEND_CLIENT_BYTES + 1 + (size_t)2 * MAIL_DIGEST_LEN];
};

/* Returns 1 if the job has got a message with this key, 0 after preparing to remember it, or an error. */
static int send_recall(struct dtss_node *n, struct dtss_time now, const struct node_request *r,
		       struct send_memory *memory)
{
	uint8_t digest[MAIL_DIGEST_LEN], flag;
	dtss_task_id id;

	if (mail_has_key(n->sched, OP_MAIL(r).first, OP_MAIL(r).send->key))
		return 1;
	mail_key_digest(OP_MAIL(r).send->key, digest);
	(void)snprintf(memory->client, sizeof memory->client, "dtss:send/%llu", (unsigned long long)OP_MAIL(r).first);
	(void)snprintf(memory->key, sizeof memory->key, "%s/%016llx%016llx", memory->client,
		       (unsigned long long)wire_load64(digest), (unsigned long long)wire_load64(digest + 8));
	memory->once = (struct dtss_once){ .size = sizeof memory->once, .key = memory->key, .client = memory->client };
	return node_engine_once(n, now, &memory->once, &id, &flag, 1);
}

/*
 * A job needs room in the store to record a message, so unread ones must not take all of it. Only a message that resumes its job
 * may use the store's allowance.
 */
static int send_lacks_room(const struct dtss_node *n, const struct node_request *r)
{
	if (mail_is_expected(n->sched, r->task, OP_MAIL(r).send->name))
		return node_store_lacks_room(n, 1);
	return node_store_lacks_room(n, 0) ||
	       mail_unread_bytes(n->sched) + OP_MAIL(r).send->value_len > node_store_share(n);
}

/* Messages let a full backlog finish, so they may use the allowance of follow-ups. Returns 1 if it has answered r. */
static int send_refuse(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	if (!retry_unfinished(n->sched, r->task))
		return 0; /* The engine says so. */
	if (node_backlog_is_full(n, 1) || send_lacks_room(n, r)) {
		node_answer_full(n, r, DTSS_E_FULL);
		return 1;
	}
	return node_gate_refuse(n, now, r, DTSS_RELEASE, "messages");
}

static void send_apply(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_store_done *done)
{
	struct dtss_send *send = OP_MAIL(r).send;
	struct send_memory memory;
	int rc = send->key != NULL ? send_recall(n, now, r, &memory) : 0;

	(void)done;
	send->task = r->task;
	if (rc == 0 && send_refuse(n, now, r))
		return;
	if (rc == 0)
		rc = node_engine_send(n, now, send);
	if (rc == 0 && send->key != NULL)
		node_engine_once_done(n, now, &memory.once, &r->task, &(uint8_t){ 0 }, 1);
	r->answer.u.send = (struct dtss_send_result){ r->task, rc == 1 };
	if (rc == 1)
		r->audit = NULL;
	node_answer_engine(n, r, rc, node_engine_seq(n));
}

static int send_check_address(const struct dtss_send *send, struct dtss_problem *ret_problem)
{
	if ((send->task.v != 0) == (send->task_key != NULL))
		return problem_say(ret_problem, DTSS_E_INVALID, "task", "either the ID or the key of the recipient", 0);
	if (send->queue != NULL && send->task_key == NULL)
		return problem_say(ret_problem, DTSS_E_INVALID, "queue",
				   "none, unless the recipient is given by its key", 0);
	if (send->task_key != NULL && (send->task_key[0] == '\0' || strlen(send->task_key) > DTSS_NAME_LEN_MAX))
		return problem_say(ret_problem, DTSS_E_INVALID, "task_key", "1 to 255 bytes", 0);
	return 0;
}

/* Creates the recipient if it is a future index of the principal's array. Returns 1 if it has answered r. */
static int send_reach_index(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const dtss_task_id id = array_of_uncreated(n->sched, r->task);
	struct dtss_task_view array = { 0 };
	const int rc = id.v != 0 ? dtss_sched_task_get(n->sched, id, &array) : DTSS_E_NOT_FOUND;

	if (rc == DTSS_E_NOMEM) {
		node_answer(n, r, rc, 0);
		return 1;
	}
	return rc == 0 && dtss_principal_may_task(r->principal, DTSS_RIGHT_CONTROL, &array) &&
	       node_array_reach(n, now, r, r->task);
}

/* Only the owner of the outboxes finds their tasks by a key. */
static const char *send_expected_key(const struct node_request *r)
{
	if (r->principal == NULL || strcmp(r->principal->name, DTSS_TOKEN_OUTBOX) == 0)
		return "the key of one of your tasks in that queue";
	return "the key of one of your tasks in that queue; a task from a transaction belongs to " DTSS_TOKEN_OUTBOX
	       ", so send with that token, or to its ref in a transaction";
}

static void send_to_key(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done)
{
	const int rc = node_mail_find_key(n, r, OP_MAIL(r).send, &r->task);

	(void)done;
	if (rc == DTSS_E_CONFLICT)
		node_answer_error(n, r, rc, "task_key",
				  "the key of one task, but several unique tasks have it; send to an ID");
	else if (rc < 0)
		node_answer_error(n, r, rc, "task_key", send_expected_key(r));
	else
		node_mail_find(n, now, r, DTSS_RIGHT_CONTROL, send_apply);
}

/* Returns 1 if the recipient may be a committed row of an outbox. An outbox cannot wait for itself. */
static int send_may_be_early(const struct dtss_node *n, struct dtss_time now, const struct node_request *r)
{
	dtss_task_id id;
	int rc;

	if (OP_MAIL(r).send->written_ns != 0 || !node_outboxes_lag(n, now, now.mono_ns))
		return 0;
	rc = node_mail_find_key(n, r, OP_MAIL(r).send, &id);
	return rc == DTSS_E_NOT_FOUND || (rc == 0 && !retry_unfinished(n->sched, retry_newest(n->sched, id)));
}

static void send_resolve(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	if (OP_MAIL(r).send->task_key == NULL) {
		if (!send_reach_index(n, now, r))
			node_mail_find(n, now, r, DTSS_RIGHT_CONTROL, send_apply);
	} else if (send_may_be_early(n, now, r)) {
		node_catch_up_then(n, now, r, now.mono_ns, send_to_key);
	} else {
		send_to_key(n, now, r, NULL);
	}
}

/* The request may have to wait for the store or the outboxes. */
static struct dtss_send *send_keep(struct keep *k, const struct dtss_send *send)
{
	struct dtss_send *copy = keep_take(k, sizeof *copy);

	if (copy == NULL)
		return NULL;
	*copy = (struct dtss_send){ .size = sizeof *copy,
				    .value_len = send->value_len,
				    .written_ns = send->written_ns };
	copy->task_key = keep_string(k, send->task_key);
	copy->queue = keep_string(k, send->queue);
	copy->name = keep_string(k, send->name);
	copy->key = keep_string(k, send->key);
	copy->value = send->value_len > 0 ? keep_bytes(k, send->value, send->value_len) : NULL;
	return copy;
}

void node_op_send(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_problem problem;
	struct dtss_send send = { 0 };
	int rc = request_check_send(request, &problem);

	if (rc == 0) {
		(void)size_import(&send, sizeof send, request->u.send);
		rc = send_check_address(&send, &problem);
	}
	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return;
	}
	rc = mail_send_check(n->sched, &send);
	if (rc < 0) {
		node_answer_engine(n, r, rc, 0);
		return;
	}
	r->task = send.task;
	OP_MAIL(r).send = send_keep(&r->keep, &send);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		send_resolve(n, now, r);
}
