/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/outcome.h"
#include "codec/spec_flow.h"
#include "core/driver.h"
#include "node/kernel/node.h"
#include "node/kernel/older.h"
#include "store/contract.h"

#define THROTTLE_ATTEMPTS 4       /* Earlier attempts keep their backoff. */
#define THROTTLE_MS UINT64_C(500) /* The delay starts here, and doubles ... */
#define THROTTLE_PARTS 32         /* ... with each such part of the limit that the store exceeds it by, ... */
#define THROTTLE_STEPS_MAX 17     /* ... up to 18 hours. */

static struct dtss_transport *message_transport(struct dtss_node *n, int local)
{
	return local ? n->loop : n->transport;
}

void node_send(struct dtss_node *n, const char *peer, int local, const struct dtss_message *message)
{
	struct dtss_transport *transport = message_transport(n, local);

	if (message->type == DTSS_MESSAGE_ASSIGN && node_older_assign(n, peer, local, message))
		return;
	if (!local && n->server != NULL && n->server->send(n, peer, message))
		return;
	if (transport != NULL)
		(void)transport->ops->send(transport, peer, message);
}

/* Pruning cannot remove the attempts of unfinished tasks, so repeated failures slow down before they fill a small disk. */
static int message_report_throttled(struct dtss_node *n, struct dtss_time now, struct dtss_report report)
{
	const struct dtss_store_info *store = &n->store_info;
	char text[OUTCOME_TEXT_SIZE], message[OUTCOME_TEXT_SIZE], packed[OUTCOME_TEXT_SIZE];
	struct dtss_task_view view = { 0 };
	struct dtss_typed_outcome o;

	if (!(store->reserved & STORE_IS_BOUNDED) || store->bytes <= store->bytes_max ||
	    report.kind != DTSS_REPORT_ENDED || report.attempt < THROTTLE_ATTEMPTS ||
	    report.outcome.cause != DTSS_CAUSE_EXIT || report.outcome.exit_code == 0 ||
	    dtss_sched_task_get(n->sched, report.task, &view) != 0)
		return node_engine_report(n, now, &report);
	/* The status of a check is its verdict, which a delay would turn into a failure. */
	if (view.spec->check_every_ms != 0 || (spec_has_condition(view.spec) && report.outcome.exit_code == 1))
		return node_engine_report(n, now, &report);
	const uint64_t steps = (store->bytes - store->bytes_max) * THROTTLE_PARTS / store->bytes_max;
	const uint64_t delay_ms = THROTTLE_MS << (steps < THROTTLE_STEPS_MAX ? steps : THROTTLE_STEPS_MAX);
	uint64_t own_ms = view.spec->retry.backoff_ms_max ? view.spec->retry.backoff_ms_max :
							    DTSS_BACKOFF_MS_MAX_DEFAULT;

	(void)outcome_unpack(&report.outcome, &o, text);
	if ((outcome_is_plain(&o) || outcome_control(&o, &own_ms) == DTSS_CONTROL_RETRY) && own_ms < delay_ms) {
		(void)snprintf(message, sizeof message, "%s (store_bytes_max delays retries)",
			       o.message != NULL ? o.message : "failed");
		o.message = strlen(message) < DTSS_DETAIL_LEN_MAX ? message : o.message;
		report.outcome = outcome_pack(&o, packed);
		(void)dtss_outcome_set_control(&report.outcome, DTSS_CONTROL_RETRY, delay_ms);
	}
	return node_engine_report(n, now, &report);
}

/*
 * A provisional success is tied to the write of its result: if either fails, so does the other. Once the worker has the response
 * to the result, it replaces an unacknowledged report by an ordinary one.
 */
static int node_message_report(struct dtss_node *n, struct dtss_time now, const struct dtss_report *report)
{
	struct node_request *r = n->asked.head;
	struct dtss_report success;
	int rc;

	if (report->kind != DTSS_REPORT_ENDED ||
	    outcome_circumstance(report->outcome.err) != DTSS_CIRCUMSTANCE_PROVISIONAL)
		return message_report_throttled(n, now, *report);
	while (r != NULL && (r->answer.type != DTSS_REQUEST_LOG_APPEND || OP_LOG(r).chunk.stream != DTSS_LOG_RESULT ||
			     OP_LOG(r).chunk.fence != report->fence))
		r = r->next;
	if (r == NULL || !(n->store_info.reserved & STORE_CHAINS_RESULTS))
		return DTSS_E_AGAIN;
	success = *report;
	success.outcome.err = 0;
	rc = node_engine_report(n, now, &success);
	if (rc == 0)
		r->seq = node_engine_seq(n);
	return rc;
}

static void node_message_reports(struct dtss_node *n, struct dtss_time now, const struct dtss_message_heartbeat *m,
				 struct node_reply *reply)
{
	struct dtss_message_answer *answer = &reply->message.u.answer;
	size_t i;

	for (i = 0; i < m->report_count && i < DTSS_HEARTBEAT_REPORTS_MAX; i++) {
		int rc = node_message_report(n, now, &m->reports[i]);
		struct dtss_ack *ack = &reply->acks[answer->ack_count];

		if (rc == DTSS_E_NOMEM && m->reports[i].kind == DTSS_REPORT_STARTED)
			break; /* S71: a release must not overtake its start. */
		if (rc != 0 && rc != DTSS_E_FENCED)
			continue; /* not now: it is reported again */
		if (dtss_sched_seq(n->sched) > reply->seq)
			reply->seq = dtss_sched_seq(n->sched);
		ack->task = m->reports[i].task;
		ack->fence = m->reports[i].fence;
		ack->kind = m->reports[i].kind;
		ack->result = rc;
		answer->ack_count++;
	}
}

int node_message_identity_ok(const struct dtss_node *n, const uint8_t *identity)
{
	static const uint8_t none[DTSS_IDENTITY_LEN];

	return memcmp(identity, none, sizeof none) == 0 ||
	       memcmp(identity, n->store_info.identity, DTSS_IDENTITY_LEN) == 0;
}

/*
 * While the disk is full, what the worker reports is left with it, and what its heartbeat changes waits like everything
 * else; but its leases are renewed at once, which no disk has to know.
 */
static void node_message_heartbeat(struct dtss_node *n, struct dtss_time now, const struct dtss_message *message,
				   struct node_reply *reply)
{
	const struct dtss_message_heartbeat *m = &message->u.heartbeat;
	struct dtss_message_answer *answer = &reply->message.u.answer;
	int renew_only = n->state == DTSS_NODE_RECOVERING, conflict;

	DTSS_ASSERT(n->sched != NULL);
	if (!node_message_identity_ok(n, m->identity)) {
		answer->result = DTSS_E_STATE; /* another store's fences mean nothing here: it begins anew */
		node_pause_stranger(n, now);
		return;
	}
	if (!renew_only)
		node_message_reports(n, now, m, reply);
	conflict = m->heartbeat.fence_seen == 0 && worker_conflicts(n->sched, &m->heartbeat);
	answer->result = node_engine_heartbeat(n, now, &m->heartbeat);
	/* Agents of every release ignore an acknowledgement without a task, but they would reject a new field. */
	if (conflict && answer->result == 0 && answer->ack_count < DTSS_HEARTBEAT_REPORTS_MAX)
		reply->acks[answer->ack_count++] =
			(struct dtss_ack){ .kind = DTSS_REPORT_ENDED, .result = DTSS_E_STALE };
	else if (renew_only && n->error == DTSS_E_NOSPC && answer->result == 0)
		reply->acks[answer->ack_count++] =
			(struct dtss_ack){ .kind = DTSS_REPORT_ENDED, .result = DTSS_E_NOSPC };
	if (answer->away_ms > 0 && absence_is_unreached(n->sched, m->heartbeat.name))
		answer->away_ms =
			0; /* The engine has ignored a repeated heartbeat, and may store that it granted nothing. */
	if (renew_only)
		reply->seq = 0;
	else if (dtss_sched_seq(n->sched) > reply->seq)
		reply->seq = dtss_sched_seq(n->sched);
	if (answer->away_ms > 0 && reply->seq < n->leave_seq)
		reply->seq = n->leave_seq;
	if (answer->result == 0)
		node_terms_heartbeat(n, now, message, reply);
}

void node_message(struct dtss_node *n, struct dtss_time now, const struct dtss_message *message, const char *peer,
		  int local)
{
	const struct dtss_message_heartbeat *m = &message->u.heartbeat;
	struct node_reply *reply;

	/* a worker speaks for itself alone, and says nothing but this to a scheduler */
	if (message->type != DTSS_MESSAGE_HEARTBEAT || peer == NULL || m->heartbeat.name == NULL ||
	    strcmp(peer, m->heartbeat.name) != 0)
		return;
	if (n->server != NULL)
		n->server->heard(n, &m->heartbeat);
	reply = node_reply_new(n, m, peer);
	if (reply == NULL) {
		if (n->reply_count < DTSS_NODE_REQUESTS_MAX)
			node_starve(n, now);
		return; /* lost; the next one repairs it */
	}
	reply->local = local != 0;
	node_message_heartbeat(n, now, message, reply);
	node_reply_give(n, reply);
}

static int node_messages_of(struct dtss_node *n, struct dtss_time now, int local)
{
	struct dtss_transport *transport = message_transport(n, local);
	const struct dtss_message *message;
	const char *peer;
	int count = 0, rc = 0;

	while (transport != NULL && count < NODE_ROUND_MAX &&
	       (rc = transport->ops->poll(transport, &message, &peer)) == 1) {
		count++;
		if (n->sched != NULL)
			node_message(n, now, message, peer, local);
	}
	if (rc == DTSS_E_NOMEM)
		node_starve(n, now); /* it is still there */
	return count > 0;
}

int node_messages(struct dtss_node *n, struct dtss_time now)
{
	int more = node_messages_of(n, now, 1);

	more |= node_messages_of(n, now, 0);
	node_terms_flush(n, now);
	return more;
}
