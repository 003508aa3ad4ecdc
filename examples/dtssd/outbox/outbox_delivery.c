/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_delivery.h"

#include <stdio.h>
#include <string.h>
#include "common/clock.h"
#include "common/log.h"

#define ADDRESS_CAP (2 * DTSS_NAME_LEN_MAX + 32)
#define LOG_EVERY_NS (60 * NS_PER_S)

/* ---- blocked recipients ---- */

static const char *queue_of(const struct dtss_send *send)
{
	return send->queue && send->queue[0] ? send->queue : "default";
}

/* Names the recipient as the row does. */
static const char *write_address(const struct outbox_message *message, char text[ADDRESS_CAP])
{
	const struct dtss_send *send = &message->send;

	if (send->task.v != 0)
		(void)snprintf(text, ADDRESS_CAP, "task %llu", (unsigned long long)send->task.v);
	else if (send->task_key)
		(void)snprintf(text, ADDRESS_CAP, "the key \"%s\" in queue \"%s\"", send->task_key, queue_of(send));
	else
		(void)snprintf(text, ADDRESS_CAP, "the ref %s", message->ref);
	return text;
}

int outbox_blocked_has(const struct outbox_blocked *blocked, const struct outbox_message *message)
{
	char address[ADDRESS_CAP];

	return blocked->is_everyone || json_object_get(blocked->addresses, write_address(message, address)) != NULL;
}

int outbox_blocked_any(const struct outbox_blocked *blocked)
{
	return blocked->is_everyone || blocked->addresses != NULL;
}

void outbox_blocked_clear(struct outbox_blocked *blocked)
{
	json_decref(blocked->addresses);
	blocked->addresses = NULL;
	blocked->is_everyone = 0;
}

static void block(struct outbox_blocked *blocked, const struct outbox_message *message)
{
	char address[ADDRESS_CAP];

	if (!blocked->addresses)
		blocked->addresses = json_object();
	if (json_object_set_new_nocheck(blocked->addresses, write_address(message, address), json_true()) != 0)
		blocked->is_everyone = 1;
}

/* A smaller message would fit into the full mailbox, and overtake, if its row names the job in the other way. */
static void block_other_address(const struct outbox_courier *courier, const struct dtss_send *send)
{
	const struct dtss_task_query query = { .size = sizeof query,
					       .states = (1U << DTSS_TASK_SUCCEEDED) - 1 - (1U << DTSS_TASK_NEW),
					       .limit = 1,
					       .queue = queue_of(send),
					       .key = send->task_key };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_GET, .u.task = send->task };
	struct outbox_reply reply = { .task.v = 0 };

	if (send->task_key) {
		request.type = DTSS_REQUEST_FIND;
		request.u.find = &query;
	}
	if (courier->ask(courier->refs.ctx, &request, &reply) != 0 || reply.task.v == 0)
		return;
	block(courier->blocked, &(struct outbox_message){ .send.task = reply.task });
	if (reply.key[0])
		block(courier->blocked,
		      &(struct outbox_message){ .send = { .task_key = reply.key, .queue = reply.queue } });
}

/* ---- one message ---- */

void outbox_reply_keep(struct outbox_reply *reply, const struct dtss_answer *answer)
{
	const struct dtss_task_view *task = NULL;

	if (answer->result != 0) {
		reply->is_about_cell = answer->problem.field && strcmp(answer->problem.field, DTSS_CELL_FIELD) == 0;
		return;
	}
	if (answer->type == DTSS_REQUEST_SEND)
		reply->task = answer->u.send.task;
	else if (answer->type == DTSS_REQUEST_GET)
		task = answer->u.task;
	else if (answer->type == DTSS_REQUEST_FIND && answer->u.list.count > 0)
		task = answer->u.list.tasks[0];
	if (!task)
		return;
	reply->task = task->id;
	(void)snprintf(reply->queue, sizeof reply->queue, "%s", task->spec->queue);
	(void)snprintf(reply->key, sizeof reply->key, "%s", task->spec->key ? task->spec->key : "");
}

static int is_final_refusal(const struct outbox_reply *reply)
{
	switch (reply->problem.code) {
	case DTSS_E_INVALID:
	case DTSS_E_TOO_BIG:
	case DTSS_E_NOT_FOUND:
	case DTSS_E_DENIED:
	case DTSS_E_CONFLICT:
		return 1;
	case DTSS_E_STATE:
		return !reply->is_about_cell; /* A restored cell can recover. */
	default:
		return 0;
	}
}

/* The recipient has an ID or a key. Returns as outbox_deliver() does, but blocks only the recipient's other address. */
static int send_message(const struct outbox_courier *courier, const struct dtss_send *send, struct outbox_reply *reply)
{
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SEND, .u.send = send };
	const int rc = courier->ask(courier->refs.ctx, &request, reply);
	const int lacks_job = rc == DTSS_E_NOT_FOUND || rc == DTSS_E_STATE;

	if (rc == 0)
		return 0;
	if (send->task_key && lacks_job && courier->may_submit(courier->refs.ctx, queue_of(send), send->task_key))
		return problem_set(&reply->problem, DTSS_E_AGAIN, "an earlier row that may submit the job is waiting");
	if (rc == DTSS_E_NOT_FOUND && !reply->is_about_cell)
		return problem_set(&reply->problem, rc,
				   "there is no such job, or the outbox has no right to control it");
	if (is_final_refusal(reply))
		return rc;
	if (rc == DTSS_E_FULL)
		block_other_address(courier, send);
	return DTSS_E_AGAIN;
}

static int find_recipient(const struct outbox_courier *courier, struct outbox_message *message, struct problem *p)
{
	const int rc = courier->refs.find(courier->refs.ctx, message->ref, &message->send.task.v);

	if (rc == DTSS_E_NOT_FOUND)
		return problem_set(p, rc, "the row with that ref was rejected or does not exist");
	return rc == 0 ? 0 : problem_set(p, DTSS_E_AGAIN, "the row with that ref is waiting");
}

static void log_wait(struct outbox_blocked *blocked, const struct problem *p)
{
	const uint64_t now_ns = dtss_now().mono_ns;

	if (now_ns < blocked->quiet_until_ns)
		return;
	blocked->quiet_until_ns = now_ns + LOG_EVERY_NS;
	log_line(LOG_WARNING, "an outbox row is waiting: %s", p->sentence);
}

int outbox_deliver(const struct outbox_courier *courier, const struct outbox_message *message, const char *row_ref,
		   dtss_task_id *ret_task, struct problem *p)
{
	char key[sizeof "outbox-" + OUTBOX_REF_CAP], address[ADDRESS_CAP];
	struct outbox_message resolved = *message;
	struct outbox_reply reply = { .task.v = 0 };
	int rc = message->ref[0] ? find_recipient(courier, &resolved, &reply.problem) : 0;

	(void)snprintf(key, sizeof key, "outbox-%s", row_ref);
	if (!resolved.send.key)
		resolved.send.key = key;
	if (rc == 0 &&
	    (outbox_blocked_has(courier->blocked, message) || outbox_blocked_has(courier->blocked, &resolved)))
		rc = problem_set(&reply.problem, DTSS_E_AGAIN, "an earlier message for that job is waiting");
	if (rc == 0)
		rc = send_message(courier, &resolved.send, &reply);
	*ret_task = reply.task;
	if (rc == 0)
		return 0;
	problem_set(p, rc, "cannot send \"%.64s\" to %s: %s", message->send.name, write_address(message, address),
		    reply.problem.sentence);
	if (rc == DTSS_E_AGAIN) {
		block(courier->blocked, message);
		block(courier->blocked, &resolved);
		log_wait(courier->blocked, p);
	}
	return rc;
}
