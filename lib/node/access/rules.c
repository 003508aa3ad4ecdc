/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include <dtss/token.h>
#include "codec/cut.h"
#include "codec/scope.h"
#include "node/access/access.h"

/* The roles that may make each type of request, and the texts of denials. */

enum access_roles {
	ACCESS_ADMIN = 1 << DTSS_ROLE_ADMIN,
	ACCESS_MANAGERS = ACCESS_ADMIN | 1 << DTSS_ROLE_OPERATOR,
	ACCESS_SUBMITTERS = ACCESS_MANAGERS | 1 << DTSS_ROLE_SUBMITTER,
	ACCESS_READERS = ACCESS_SUBMITTERS | 1 << DTSS_ROLE_READER,
	ACCESS_WORKER = 1 << DTSS_ROLE_WORKER,
	ACCESS_ALL = ACCESS_READERS | ACCESS_WORKER,
	ACCESS_NO_ATTEMPT = 1 << DTSS_ROLE_END /* An attempt does not get this right from its owner. */
};

struct access_rule {
	unsigned roles; /* enum access_roles */
	const char *expected;
};

/* The switch has no default, so a request type without a rule fails the build. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
static struct access_rule access_rule(enum dtss_request_type type)
{
	switch (type) {
	case DTSS_REQUEST_SUBMIT:
		return (struct access_rule){ ACCESS_SUBMITTERS, "admin, operator or submitter to submit tasks" };
	case DTSS_REQUEST_CANCEL:
	case DTSS_REQUEST_RETRY:
	case DTSS_REQUEST_HOLD:
	case DTSS_REQUEST_RELEASE:
	case DTSS_REQUEST_REMOVE:
	case DTSS_REQUEST_MANY:
		return (struct access_rule){ ACCESS_SUBMITTERS, "admin, operator or submitter to change tasks" };
	case DTSS_REQUEST_GET:
	case DTSS_REQUEST_LIST:
	case DTSS_REQUEST_EXPLAIN:
	case DTSS_REQUEST_WAIT_CHECK:
	case DTSS_REQUEST_LOG_READ:
	case DTSS_REQUEST_EVENTS:
	case DTSS_REQUEST_WORKERS:
	case DTSS_REQUEST_RELAY:    /* The server applies the rights. */
	case DTSS_REQUEST_SCHEDULE: /* schedules.c has a rule for each operation. */
		return (struct access_rule){ ACCESS_ALL,
					     "admin, operator, submitter, reader or worker for this request" };
	case DTSS_REQUEST_FIND:
	case DTSS_REQUEST_ETA:
	case DTSS_REQUEST_WHAT_IF:
	case DTSS_REQUEST_STATS:
	case DTSS_REQUEST_GROUP:
	case DTSS_REQUEST_GROUPS:
	case DTSS_REQUEST_RECENT_GROUPS:
	case DTSS_REQUEST_QUEUES:
	case DTSS_REQUEST_LIMITS:
	case DTSS_REQUEST_CELLS: /* cells/map_request.c has a rule for each operation. */
		return (struct access_rule){ ACCESS_READERS, "admin, operator, submitter or reader for this query" };
	case DTSS_REQUEST_LOG_APPEND:
		return (struct access_rule){ ACCESS_SUBMITTERS | ACCESS_WORKER,
					     "admin, operator, submitter or worker to write input or output" };
	case DTSS_REQUEST_HEARTBEAT:
		return (struct access_rule){ ACCESS_ADMIN | ACCESS_WORKER | ACCESS_NO_ATTEMPT,
					     "admin or worker to send heartbeats" };
	case DTSS_REQUEST_PLACE:
		return (struct access_rule){ ACCESS_MANAGERS, "admin or operator to reserve a worker" };
	case DTSS_REQUEST_DRAIN:
	case DTSS_REQUEST_CORDON:
	case DTSS_REQUEST_UNCORDON:
	case DTSS_REQUEST_FORGET:
		return (struct access_rule){ ACCESS_MANAGERS, "admin or operator to control workers" };
	case DTSS_REQUEST_QUEUE_SET:
	case DTSS_REQUEST_LIMIT_SET:
		return (struct access_rule){ ACCESS_MANAGERS, "admin or operator to change queues and limits" };
	case DTSS_REQUEST_TOKEN:
		return (struct access_rule){ ACCESS_ADMIN | ACCESS_NO_ATTEMPT, "admin to manage tokens" };
	case DTSS_REQUEST_AUDIT:
		return (struct access_rule){ ACCESS_MANAGERS, "admin or operator to read the audit log" };
	}
	return (struct access_rule){ 0, "admin for an unknown request" };
}
#pragma GCC diagnostic pop

/* Names are cut to 48 bytes, so that the end of each text fits into a response. */
void access_wrong_role(char *ret, size_t cap, const struct dtss_principal *p, const char *roles)
{
#define ACCESS_ROLE_NAME(name, value, text) [value] = (text),
	static const char *const names[] = { "none", DTSS_ROLES(ACCESS_ROLE_NAME) };
#undef ACCESS_ROLE_NAME
	char name[49];

	cut_text(name, sizeof name, p->name);
	if (p->task.v != 0)
		(void)snprintf(ret, cap, "you need the role %s, but this token belongs to a task of %s \"%s\"", roles,
			       names[p->role], name);
	else
		(void)snprintf(ret, cap, "you need the role %s, but \"%s\" has the role %s", roles, name,
			       names[p->role]);
}

void access_not_listed(char *ret, size_t cap, const struct dtss_principal *p, enum access_list list, const char *value)
{
	static const char *const verbs[] = { "use the queue", "run tasks as the user", "act as the worker" };
	const char *const *allowed = list == ACCESS_QUEUES ? p->queues : list == ACCESS_USERS ? p->users : &p->name;
	const size_t count = list == ACCESS_QUEUES ? p->queue_count : list == ACCESS_USERS ? p->user_count : 1;
	char name[49], given[49];

	cut_text(name, sizeof name, p->name);
	cut_text(given, sizeof given, value);
	(void)snprintf(ret, cap, "\"%s\" may not %s \"%s\"; its token allows %s", name, verbs[list], given,
		       count > 0 ? "only " : "none");
	for (size_t i = 0; i < count; i++) {
		const size_t len = strlen(ret);
		const int fits = len + strlen(allowed[i]) + sizeof ", , ..." <= cap;

		(void)snprintf(ret + len, cap - len, "%s%s", i > 0 ? ", " : "", fits ? allowed[i] : "...");
		if (!fits)
			return;
	}
}

int node_deny(struct dtss_node *n, struct node_request *r, const char *field, const char *reason, size_t index)
{
	const struct dtss_problem problem = { field, reason, index };

	node_answer_problem(n, r, DTSS_E_DENIED, &problem);
	return 1;
}

int node_deny_unlisted(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p, const char *field,
		       enum access_list list, const char *value, size_t index)
{
	char expected[sizeof r->expected];

	access_not_listed(expected, sizeof expected, p, list, value);
	return node_deny(n, r, field, expected, index);
}

int node_deny_role(struct dtss_node *n, struct node_request *r, const char *roles)
{
	char expected[sizeof r->expected];

	access_wrong_role(expected, sizeof expected, r->principal, roles);
	return node_deny(n, r, "role", expected, 0);
}

static int access_is_reserved(const struct dtss_principal *p)
{
	return strncmp(p->name, DTSS_TOKEN_RESERVED, strlen(DTSS_TOKEN_RESERVED)) == 0;
}

int node_access_role(struct dtss_node *n, struct node_request *r)
{
	const struct access_rule rule = access_rule((enum dtss_request_type)r->answer.type);
	const struct dtss_principal *p = r->principal;

	if (!(rule.roles & 1U << p->role))
		return node_deny_role(n, r, rule.expected);
	if (p->task.v != 0 && rule.roles & ACCESS_NO_ATTEMPT)
		return node_deny(n, r, "role", "the token of a task cannot manage tokens or send heartbeats", 0);
	/* Only the cell of an attempt knows whether it is live, and that cell has checked a forwarded request. */
	if (p->task.v != 0 && DTSS_TASK_CELL(p->task.v) != n->sched_cfg.cell && r->routable && r->origin == NULL)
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

int node_access_enter(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p)
{
	struct dtss_once *once = (struct dtss_once *)r->once; /* the request's own copy */

	/* A client session outlives its requests. The entry cell has scoped the key of a forwarded request. */
	r->principal = r->guest != NULL && r->origin == NULL ? p : access_keep(&r->keep, p);
	if (!r->keep.failed && r->origin == NULL && access_has_scope(p, once)) {
		once->key = access_scoped(r, once->key);
		once->client = access_scoped(r, once->client != NULL ? once->client : "");
	}
	if (!r->keep.failed)
		return 0;
	r->principal = NULL;
	node_answer(n, r, DTSS_E_NOMEM, 0);
	return 1;
}
