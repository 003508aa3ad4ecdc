/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <dtss/session.h>
#include "sim/sim.h"

/*
 * In some runs all jobs belong to one submitter, and the audit log is on. The first client then also makes the requests of
 * enum sim_access. The choice of these runs is not drawn, so that recorded choices keep their meaning. They have no link,
 * because a link has a single principal, and no receipts, because only an outbox may ask for those.
 */
int client_access(const struct sim *s)
{
	return client_uses(s, USE_LIST) && client_uses(s, USE_CONFLICT) && !link_used(s) && !client_receipts(s);
}

const struct dtss_principal *client_owner(const struct sim *s, uint32_t ask)
{
	static const char *const users[] = { "u" };
	static const struct dtss_principal owner = {
		.size = sizeof owner, .name = SIM_OWNER, .role = DTSS_ROLE_SUBMITTER, .users = users, .user_count = 1
	};

	return client_access(s) && ask < ASK_DRAIN && ask != ASK_LOG_APPEND ? &owner : NULL;
}

/*
 * call.index is a job, and call.more the acknowledged token changes. call.arg is the fencing token last seen for the job or, in a
 * request for the tokens, the number of acknowledged sign-outs. Every such request also begins the next sign-out.
 */
void client_access_turn(struct sim *s)
{
	struct sim_client *c = &s->clients[0];
	uint32_t kind = (uint32_t)sim_choose(s, SIM_ACCESS_KINDS);
	uint32_t job = (uint32_t)sim_choose(s, c->job_count);

	if (!c->jobs[job].id)
		kind = ACCESS_CHANGE_TOKEN;
	c->access_ns = 0;
	if (!s->faults_on)
		return;
	if (kind == ACCESS_LIST_TOKENS) {
		c->is_signing_out = 1;
		client_ask(s, 0, ASK_ACCESS, job, c->sessions_ended, c->token_changes, kind);
	} else {
		client_ask(s, 0, ASK_ACCESS, job, c->jobs[job].fence, c->token_changes, kind);
	}
}

void client_sign_out(struct sim *s, struct dtss_node *node, struct dtss_time now)
{
	struct sim_client *c = &s->clients[0];

	if (c->is_signing_out && s->faults_on &&
	    dtss_node_end_session(node, now, c->sessions_ended, SIM_SESSION_EXPIRY_NS) == 0) {
		c->is_signing_out = 0;
		c->sessions_ended++;
	}
}

void client_access_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply)
{
	struct sim_client *c = &s->clients[0];

	/* A conflict means that an earlier request, whose response was lost, has created the token. */
	if (call->kind == ACCESS_CHANGE_TOKEN && reply && (reply->result == 0 || reply->result == DTSS_E_CONFLICT))
		c->token_changes++;
	c->access_ns = s->true_ns + (100 + sim_choose(s, 2000)) * SIM_MS;
}

void client_token_name(uint32_t token, char *ret_name)
{
	snprintf(ret_name, SIM_NAME_MAX, "t%u", (unsigned)(uint16_t)token);
}

/* Change 2n creates token n, and change 2n + 1 revokes it. */
static int deliver_token(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request r)
{
	static const uint8_t key[DTSS_TOKEN_KEY_LEN] = { 1 };
	char name[SIM_NAME_MAX];
	const struct dtss_principal who = { .size = sizeof who, .name = name, .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_token token = { .size = sizeof token, .principal = &who, .hash = { 1, (uint8_t)call->more } };
	struct dtss_token_request request = { sizeof request, DTSS_TOKEN_LIST, 0, &token, name, key, NULL };

	if (call->kind == ACCESS_CHANGE_TOKEN) {
		/* An admin may create a revoked name again, so the network must not replay an old change. */
		if (call->more != s->clients[0].token_changes)
			return DTSS_E_AGAIN;
		request.op = call->more % 2 ? DTSS_TOKEN_REVOKE : DTSS_TOKEN_CREATE;
	}
	client_token_name(call->more / 2, name);
	r.type = DTSS_REQUEST_TOKEN;
	r.u.tokens = &request;
	return link_request(s, scheduler, &r);
}

static int deliver_audit(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request r)
{
	char object[24];
	struct dtss_audit_query query = { .size = sizeof query, .limit = DTSS_LIST_MAX, .action = "token.create" };

	if (call->kind == ACCESS_AUDIT_JOB) {
		snprintf(object, sizeof object, "%llu", (unsigned long long)s->clients[0].jobs[call->index].id);
		query.action = "task.submit";
		query.object = object;
	}
	r.type = DTSS_REQUEST_AUDIT;
	r.u.audit = &query;
	return link_request(s, scheduler, &r);
}

static int deliver_as(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request r)
{
	static const uint32_t types[] = { DTSS_REQUEST_GET,     DTSS_REQUEST_CANCEL, DTSS_REQUEST_HOLD,
					  DTSS_REQUEST_EXPLAIN, DTSS_REQUEST_RETRY,  DTSS_REQUEST_REMOVE };
	struct dtss_principal who = { .size = sizeof who, .name = "stranger", .role = DTSS_ROLE_SUBMITTER };

	r.type = types[call->serial / SIM_OPEN_CALLS_MAX % (sizeof types / sizeof *types)];
	r.u.task.v = s->clients[0].jobs[call->index].id;
	r.principal = &who;
	if (call->kind == ACCESS_AS_ATTEMPT) {
		r.type = DTSS_REQUEST_GET;
		who.name = SIM_OWNER;
		who.task = r.u.task;
		who.fence = call->arg;
	}
	return link_request(s, scheduler, &r);
}

int client_access_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_request *r)
{
	if (call->kind == ACCESS_CHANGE_TOKEN || call->kind == ACCESS_LIST_TOKENS)
		return deliver_token(s, scheduler, call, *r);
	if (call->kind == ACCESS_AUDIT_TOKENS || call->kind == ACCESS_AUDIT_JOB)
		return deliver_audit(s, scheduler, call, *r);
	return deliver_as(s, scheduler, call, *r);
}
