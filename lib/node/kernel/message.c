/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/outcome.h"
#include "codec/spec_flow.h"
#include "core/driver.h"
#include "node/kernel/cluster/gate.h"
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

/* Returns 1 for a snooze whose steps and log the next run should continue, which it can only behind the release gate. */
static int message_snoozes_with_data(const struct dtss_node *n, const struct dtss_report *report)
{
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;
	struct streams_view view;

	if (report->kind != DTSS_REPORT_ENDED || report->outcome.cause != DTSS_CAUSE_RELEASED)
		return 0;
	(void)outcome_unpack(&(struct dtss_outcome){ .cause = DTSS_CAUSE_RELEASED, .err = report->outcome.err }, &o,
			     text);
	return o.has_stored && streams_get(n->sched, report->task, report->fence, &view) && view.has_job_log &&
	       !view.counts_snoozes;
}

/*
 * A provisional success is tied to the write of its result: if either fails, so does the other. Once the worker has the response
 * to the result, it replaces an unacknowledged report by an ordinary one.
 */
static int node_message_report(void *node, struct dtss_time now, const struct dtss_report *report)
{
	struct dtss_node *n = node;
	struct node_request *r = n->asked.head;
	struct dtss_report success;
	int rc;

	if (n->state == DTSS_NODE_RECOVERING)
		return DTSS_E_AGAIN;
	if (message_snoozes_with_data(n, report) && node_gate_open_unshared(n, now) < 0)
		return DTSS_E_NOMEM;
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

static int node_message_apply_heartbeat(void *node, struct dtss_time now, const struct dtss_heartbeat *hb)
{
	return node_engine_heartbeat(node, now, hb);
}

/* The engine builds the response, which then gets back the fields from node_reply_new(). */
static void node_message_answer(struct dtss_node *n, struct dtss_time now, const struct dtss_message *message,
				struct node_reply *reply)
{
	const struct dtss_answer_config cfg = { .size = sizeof cfg,
						.acks = reply->acks,
						.ack_cap = message->u.heartbeat.report_count + 1,
						.identity = n->store_info.identity,
						.report = node_message_report,
						.heartbeat = node_message_apply_heartbeat,
						.ctx = n };
	struct dtss_message_answer *answer = &reply->message.u.answer;
	const struct dtss_message_answer own = *answer;
	uint64_t seq = 0;

	(void)dtss_sched_answer(n->sched, now, message, &cfg, &reply->message, &seq); /* The arguments are valid. */
	if (reply->seq < seq)
		reply->seq = seq;
	answer->epoch = n->epoch;
	answer->away_ms = own.away_ms;
	answer->watched = own.watched;
	answer->members = own.members;
	answer->members_version = own.members_version;
	answer->grace_ms = own.grace_ms;
	answer->terms = own.terms;
	if (n->store_info.shared)
		answer->orphan_ms = 0; /* One address that refuses proves nothing there. */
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
	int renew_only = n->state == DTSS_NODE_RECOVERING;

	DTSS_ASSERT(n->sched != NULL);
	node_message_answer(n, now, message, reply);
	if (!answer_identity_ok(n->store_info.identity, m->identity)) {
		node_pause_stranger(n, now);
		return;
	}
	if (renew_only && n->error == DTSS_E_NOSPC && answer->result == 0 && answer->ack_count == 0)
		reply->acks[answer->ack_count++] =
			(struct dtss_ack){ .kind = DTSS_REPORT_ENDED, .result = DTSS_E_NOSPC };
	if (answer->away_ms > 0 && absence_is_unreached(n->sched, m->heartbeat.name))
		answer->away_ms =
			0; /* The engine has ignored a repeated heartbeat, and may store that it granted nothing. */
	if (renew_only)
		reply->seq = 0;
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
