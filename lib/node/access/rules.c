/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/token.h>
#include "codec/scope.h"
#include "node/access/access.h"
#include "node/ops/task/attempt_rights.h"

/* The roles that may make each type of request, and the scope of idempotency keys. */

enum access_roles {
	ACCESS_NO_ATTEMPT = 1 << DTSS_ROLE_END, /* An attempt does not get this right from its owner. */
	ACCESS_ADMINS = 1 << DTSS_ROLE_ADMIN | ACCESS_NO_ATTEMPT,
	ACCESS_WORKERS = ACCESS_ADMINS | 1 << DTSS_ROLE_WORKER,
	ACCESS_MANAGERS = 1 << DTSS_ROLE_ADMIN | 1 << DTSS_ROLE_OPERATOR,
	ACCESS_SUBMITTERS = ACCESS_MANAGERS | 1 << DTSS_ROLE_SUBMITTER,
	ACCESS_WRITERS = ACCESS_SUBMITTERS | 1 << DTSS_ROLE_WORKER,
	ACCESS_READERS = ACCESS_SUBMITTERS | 1 << DTSS_ROLE_READER,
	ACCESS_EVERYONE = ACCESS_READERS | 1 << DTSS_ROLE_WORKER
};

#define ACCESS_ADMINS_TEXT "admin"
#define ACCESS_WORKERS_TEXT "admin or worker"
#define ACCESS_MANAGERS_TEXT "admin or operator"
#define ACCESS_SUBMITTERS_TEXT "admin, operator or submitter"
#define ACCESS_WRITERS_TEXT "admin, operator, submitter or worker"
#define ACCESS_READERS_TEXT "admin, operator, submitter or reader"
#define ACCESS_EVERYONE_TEXT "admin, operator, submitter, reader or worker"

/* Schedules, cells and relayed requests have further rules for their operations. */
static const struct access_rule {
	unsigned roles; /* enum access_roles */
	const char *expected;
} access_rules[] = {
#define ACCESS(roles, purpose, admit, show) ACCESS_##roles, ACCESS_##roles##_TEXT " " purpose
#define X(name, flags, encoding, access, audit, route, handler) [DTSS_REQUEST_##name] = { access },
	REQUEST_TYPES(X)
#undef X
#undef ACCESS
};

static int access_owner_rights(const struct dtss_sched *s, const char *owner, struct keep *k,
			       const struct dtss_principal **ret_rights)
{
	static const struct dtss_principal outbox = { .size = sizeof outbox,
						      .name = DTSS_TOKEN_OUTBOX,
						      .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_token *token;
	const int rc = token_get(s, owner, k, &token);

	if (rc == 0)
		*ret_rights = token->principal;
	else if (strcmp(owner, DTSS_TOKEN_OUTBOX) == 0) /* The server gives the outboxes these rights by default. */
		*ret_rights = &outbox;
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

void node_access_attach(struct dtss_node *n)
{
	static const struct access_hooks hooks = {
		node_access_schedule_op,       node_audit_change, node_access_role,
		dtss_node_authorize_heartbeat, node_audit_denied, access_owner_rights
	};

	n->ops->access = &hooks;
}

static int access_is_reserved(const struct dtss_principal *p)
{
	return strncmp(p->name, DTSS_TOKEN_RESERVED, strlen(DTSS_TOKEN_RESERVED)) == 0;
}

int node_access_role(struct dtss_node *n, struct node_request *r)
{
	const struct access_rule rule = access_rules[r->answer.type];
	const struct dtss_principal *p = r->principal;

	if (rule.roles == ACCESS_MANAGERS && rights_are_capped(n, p))
		return rights_deny(n, r, "act as an admin or operator");
	if (!(rule.roles & 1U << p->role))
		return node_deny_role(n, r, rule.expected);
	if (p->task.v != 0 && rule.roles & ACCESS_NO_ATTEMPT)
		return node_deny(n, r, "role", "the token of a task cannot manage tokens or send heartbeats", 0);
	/* Only the cell of an attempt knows whether it is live, and that cell has checked a forwarded request. */
	if (p->task.v != 0 && DTSS_TASK_CELL(p->task.v) != n->sched_cfg.cell && r->cell.routable &&
	    r->sender.origin == NULL)
		return node_deny(n, r, "token", "the token of a task is valid only at the cell that runs the task", 0);
	if (p->task.v != 0 && DTSS_TASK_CELL(p->task.v) == n->sched_cfg.cell && n->sched != NULL &&
	    !dtss_sched_fence_live(n->sched, p->task, p->fence))
		return node_deny(n, r, "token", "this token belongs to an attempt that has ended", 0);
	/* A receipt never expires and has no scope. */
	if (r->once != NULL && r->once->part == ONCE_RECEIPT && !access_manages(p) && !access_is_reserved(p))
		return node_deny_role(n, r, "admin or operator to store a receipt");
	return 0;
}

static const char *access_scoped(struct node_request *r, const char *name)
{
	char scoped[DTSS_NAME_LEN_MAX + 1];

	if (strlen(name) > DTSS_NAME_LEN_MAX)
		return name; /* The engine rejects it. */
	scope_name(scoped, name, r->principal->name);
	return keep_string(&r->keep, scoped);
}

/* The server's own admins had no principal before the first token, and repeat their requests across that change. */
static int access_has_scope(const struct dtss_principal *p, const struct dtss_once *once)
{
	return once != NULL && once->part != ONCE_RECEIPT && once->key != NULL && once->key[0] != '\0' &&
	       !(p->role == DTSS_ROLE_ADMIN && access_is_reserved(p));
}

/* Checking a schedule changes nothing, so a reader of an owner may do it with the rights of a submitter. */
static int access_is_dry_run(const struct dtss_request *request)
{
	struct dtss_schedule_request known;

	return request->type == DTSS_REQUEST_SCHEDULE && access_reads_owner(request->principal) &&
	       request->u.schedule != NULL && size_import(&known, sizeof known, request->u.schedule) == 0 &&
	       known.what == DTSS_SCHEDULE_CHECK;
}

int node_access_enter(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	const struct dtss_principal *p = request->principal;
	const int is_dry_run = access_is_dry_run(request);
	struct dtss_once *once = (struct dtss_once *)r->once; /* the request's own copy */

	/* A client session outlives its requests. The entry cell has scoped the key of a forwarded request. */
	r->principal = r->sender.guest != NULL && r->sender.origin == NULL && !is_dry_run ? p :
											    access_keep(&r->keep, p);
	if (!r->keep.failed && is_dry_run)
		((struct dtss_principal *)r->principal)->role = DTSS_ROLE_SUBMITTER;
	if (!r->keep.failed && r->sender.origin == NULL && access_has_scope(p, once)) {
		once->key = access_scoped(r, once->key);
		once->client = access_scoped(r, once->client != NULL ? once->client : "");
	}
	if (!r->keep.failed)
		return 0;
	r->principal = NULL;
	node_answer(n, r, DTSS_E_NOMEM, 0);
	return 1;
}
