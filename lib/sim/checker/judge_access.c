/* SPDX-License-Identifier: MIT */
#include <dtss/session.h>
#include "sim/checker/judge_impl.h"

/* S39 to S41: owners, tokens and the audit log. client_access.c makes the requests. */

static void access_tokens(struct sim *s, uint32_t changes, const struct dtss_answer *a)
{
	char name[SIM_NAME_MAX];

	for (uint32_t token = 0; 2 * token < changes; token++) {
		const struct dtss_token *found = NULL;

		client_token_name(token, name);
		for (size_t i = 0; i < a->u.tokens.count; i++)
			if (strcmp(a->u.tokens.tokens[i]->principal->name, name) == 0)
				found = a->u.tokens.tokens[i];
		if (!found)
			sim_violate(s, "S40", "an acknowledged token is missing", token, changes);
		else if (2 * token + 1 < changes && !(found->flags & DTSS_TOKEN_REVOKED))
			sim_violate(s, "S40", "a revoked token is valid again", token, changes);
	}
	if (changes > 1)
		SOMETIMES(s, SIM_PROBE_TOKEN_REVOKED);
}

static void access_sessions(struct sim *s, uint32_t scheduler, uint64_t ended)
{
	struct dtss_node *node = s->schedulers[scheduler].node;

	for (uint64_t id = 0; id < ended; id++)
		if (dtss_node_session_ended(node, id, SIM_SESSION_EXPIRY_NS) == 0)
			sim_violate(s, "S40", "a session that was signed out is valid again", id, ended);
	if (ended > 0)
		SOMETIMES(s, SIM_PROBE_SESSION_ENDED);
}

/* Tokens are created in order, so entry n is that of token n. */
static void access_token_entries(struct sim *s, uint32_t changes, const struct dtss_audit_page *page)
{
	char name[SIM_NAME_MAX];

	for (size_t i = 0; i < page->count; i++) {
		client_token_name((uint32_t)i, name);
		if (strcmp(page->entries[i].object, name) != 0)
			sim_violate(s, "S41", "an audit entry is missing or repeated", i, changes);
	}
	if (page->next == 0 && 2 * page->count < changes)
		sim_violate(s, "S41", "an acknowledged token has no audit entry", page->count, changes);
}

static void access_job_entries(struct sim *s, uint64_t id, const struct dtss_audit_page *page)
{
	if (judge_task(s, id)->retry_of) { /* A repeated submit can return a retry, which nobody has submitted. */
		if (page->count > 0)
			sim_violate(s, "S41", "a repeated submission has its own audit entry", id, page->count);
		return;
	}
	if (page->count == 0 ? page->next == 0 : page->count > 1 || strcmp(page->entries[0].actor, SIM_OWNER) != 0)
		sim_violate(s, "S41", "a task does not have exactly one audit entry, with its owner", id, page->count);
	SOMETIMES(s, SIM_PROBE_AUDIT_READ);
}

void judge_access_replied(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_answer *a,
			  const struct judge_asked *asked)
{
	const uint64_t id = s->clients[0].jobs[call->index].id;

	if (call->kind == ACCESS_AS_STRANGER) {
		if (a->result == 0 || a->result == DTSS_E_STATE || a->result == DTSS_E_DENIED)
			sim_violate(s, "S39", "a submitter learned of another owner's task", id, a->type);
		if (a->result == DTSS_E_NOT_FOUND)
			SOMETIMES(s, SIM_PROBE_STRANGER_REFUSED);
	}
	if (call->kind == ACCESS_AS_ATTEMPT && a->result == DTSS_E_DENIED)
		SOMETIMES(s, SIM_PROBE_ATTEMPT_DENIED);
	/* With a wrong clock, a deposed leader can still respond from its old state. */
	if (a->result != 0 || s->wild)
		return;
	if (call->kind == ACCESS_AS_ATTEMPT && asked->dead)
		sim_violate(s, "S39", "an attempt acted for its owner without a lease", id, call->arg);
	if (call->kind == ACCESS_LIST_TOKENS) {
		access_tokens(s, call->more, a);
		access_sessions(s, scheduler, call->arg);
	}
	if (call->kind == ACCESS_AUDIT_TOKENS)
		access_token_entries(s, call->more, a->u.audit);
	if (call->kind == ACCESS_AUDIT_JOB)
		access_job_entries(s, id, a->u.audit);
}
