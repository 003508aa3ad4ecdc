/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/cut.h"
#include "node/kernel/node.h"

/* Names are cut to 48 bytes, so that the end of each text fits into a response. */
void access_wrong_role(char *ret, size_t cap, const struct dtss_principal *p, const char *roles)
{
#define ACCESS_ROLE_NAME(name, value, text) [value] = (text),
	static const char *const names[] = { "none", DTSS_ROLES(ACCESS_ROLE_NAME) };
#undef ACCESS_ROLE_NAME
	char name[49];

	cut_text(name, sizeof name, principal_client(p));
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
	const char *const *allowed;
	size_t count;
	char name[49], given[49];

	if (list == ACCESS_QUEUES) {
		allowed = p->queues;
		count = p->queue_count;
	} else if (list == ACCESS_USERS) {
		allowed = p->users;
		count = p->user_count;
	} else {
		allowed = &p->name;
		count = 1;
	}
	cut_text(name, sizeof name, principal_client(p));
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
	if (list == ACCESS_NAMES)
		(void)snprintf(ret + strlen(ret), cap - strlen(ret), " and %s~suffix", name);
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
