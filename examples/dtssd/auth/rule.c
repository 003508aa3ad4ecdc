/* SPDX-License-Identifier: MIT */
#include "dtssd/auth/auth.h"
#include "dtssd/http/server.h"

/* Access rules for the routes that serve data of the daemon itself. The node authorises all other requests. */

#define ROLE_NAME(name, value, text) [value] = (text),
static const char *const role_names[] = { DTSS_ROLES(ROLE_NAME) };
#undef ROLE_NAME

/* Returns NULL if the principal satisfies the rule, and otherwise what the rule requires. */
static const char *requirement(const struct exchange *x, enum route_rule rule)
{
	const struct dtss_principal *p = x->principal;
	const struct dtss_worker_view worker = { .name = x->segment };

	switch (rule) {
	case ROUTE_RULE_NODE:
	case ROUTE_RULE_ANY:
		return NULL;
	case ROUTE_RULE_WORKER:
		return dtss_principal_may_worker(p, DTSS_RIGHT_WORK, &worker) ?
			       NULL :
			       "the token of the worker that it names (a token may use the names TOKEN and TOKEN~suffix)";
	case ROUTE_RULE_WORKERS:
		if ((p->role == DTSS_ROLE_ADMIN || p->role == DTSS_ROLE_WORKER) && p->task.v == 0)
			return NULL;
		return "an admin or a worker";
	case ROUTE_RULE_ALL_QUEUES:
		if (p->role == DTSS_ROLE_ADMIN || p->role == DTSS_ROLE_OPERATOR ||
		    (p->role == DTSS_ROLE_READER && p->queue_count == 0 && !p->actor))
			return NULL;
		return "an admin, an operator or a reader of all queues";
	case ROUTE_RULE_WRITER:
		return p->role != DTSS_ROLE_READER ? NULL : "a role that can submit or run tasks";
	case ROUTE_RULE_ADMIN:
		break;
	}
	return p->role == DTSS_ROLE_ADMIN && p->task.v == 0 ? NULL : "an admin";
}

int rule_refuses(struct exchange *x, enum route_rule rule)
{
	const struct dtss_principal *principal = x->principal;
	const char *required = principal ? requirement(x, rule) : NULL;
	struct problem p = { 0 };

	if (!required)
		return 0;
	problem_set(&p, DTSS_E_DENIED, "permission denied: this request requires %s, but the caller is %s%s \"%s\"",
		    required, principal->task.v ? "a task of the " : "the ", role_names[principal->role],
		    auth_client_name(principal));
	reply_problem(x, &p);
	incidents_denied(x, p.sentence);
	return 1;
}
