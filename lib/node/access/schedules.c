/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "base/text.h"
#include "codec/cut.h"
#include "codec/scope.h"
#include "node/access/access.h"
#include "node/access/capped.h"
#include "node/access/declared.h"
#include "node/ops/schedule/schedule_preview.h"
#include "node/ops/schedule/schedule_rename.h"

/* Schedules and signals. A schedule's owner is the owner of its tasks. Only an admin can change it. */
#define ACCESS_BOOT_SIGNAL "boot:"

/* Finds USER in "file:WORKER:USER:/PATH", or "" if there is none. Returns 0 if the signal has a different form. */
static int schedules_file_user(const char *signal, char ret[DTSS_NAME_LEN_MAX + 1])
{
	const char *path = signal_is_file(signal) ? strchr(signal, '/') : NULL, *user = path;

	ret[0] = '\0';
	if (path == NULL || path[-1] != ':')
		return path == NULL;
	for (user--; user > signal && user[-1] != ':'; user--)
		;
	if (user > signal + strlen(DTSS_SIGNAL_FILE)) {
		memcpy(ret, user, (size_t)(path - 1 - user));
		ret[path - 1 - user] = '\0';
	}
	return 1;
}

/* The agent reads the directory of a file trigger with the rights of the user that the signal names. */
static int schedules_check_trigger(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
				   const char *signal)
{
	char user[DTSS_NAME_LEN_MAX + 1];

	if (access_manages(p))
		return 0;
	if (!schedules_file_user(signal, user))
		return node_deny(n, r, "signal",
				 "a file trigger must have the form file:WORKER:/PATH or file:WORKER:USER:/PATH", 0);
	return !access_has_user(p, user) && node_deny_unlisted(n, r, p, "signal", ACCESS_USERS, user, 0);
}

static int schedules_check_rights(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
				  const struct dtss_schedule *def)
{
	return node_admit_refuse_run(n, r, p, def, ADMISSION_RIGHTS_ONLY) ||
	       schedules_check_trigger(n, r, p, def->signal);
}

/* Returns 1 if the schedule already runs a task in that queue as that user. */
static int schedules_uses(const struct dtss_schedule *def, const char *queue, const char *user)
{
	for (size_t i = 0; i < plan_task_count(def); i++) {
		const struct dtss_task_spec *task = &def->task[i];

		if (queue != NULL && strcmp(access_queue(task), queue) != 0)
			continue;
		if (user == NULL || user[0] == '\0' || (task->user != NULL && strcmp(task->user, user) == 0))
			return 1;
	}
	return 0;
}

/* The owner gets the output of every run, so another editor may not lend it a queue or a user. */
static int schedules_check_loan(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def,
				const struct dtss_schedule *old)
{
	char user[DTSS_NAME_LEN_MAX + 1], old_user[DTSS_NAME_LEN_MAX + 1];

	for (size_t i = 0; i < plan_task_count(def); i++) {
		if (!schedules_uses(old, access_queue(&def->task[i]), NULL))
			return node_deny(n, r, "task.queue", "only its owner may move a schedule to another queue", i);
		if (!schedules_uses(old, NULL, def->task[i].user))
			return node_deny(n, r, "task.user", "only its owner may make a schedule run as another user",
					 i);
	}
	(void)schedules_file_user(old->signal, old_user);
	if (!schedules_file_user(def->signal, user) ||
	    (strcmp(user, old_user) != 0 && !schedules_uses(old, NULL, user)))
		return node_deny(n, r, "signal", "only its owner may make a schedule read files as another user", 0);
	return 0;
}

/* Returns 1 if the task has the shared environment of old, as another editor has read it. */
static int schedules_has_hidden_env(const struct dtss_task_spec *task, const struct dtss_task_spec *old)
{
	if (task->shared_env == NULL || task->shared_env_count != old->shared_env_count)
		return 0;
	for (size_t i = 0; i < old->shared_env_count; i++) {
		struct dtss_pair shown = old->shared_env[i];

		node_access_hide_shared(&shown);
		if (!text_same(task->shared_env[i].name, shown.name) ||
		    !text_same(task->shared_env[i].value, shown.value))
			return 0;
	}
	return 1;
}

/* Another editor has read the definition without the owner's environment, and must not lose it by sending it back. */
static void schedules_restore(struct dtss_task_spec *task, const struct dtss_schedule *old)
{
	for (size_t i = 0; i < plan_task_count(old); i++) {
		const int is_same_task = old->task_count == 0 || text_same(task->name, old->task[i].name);

		if (is_same_task && schedules_has_hidden_env(task, &old->task[i]))
			task->shared_env = old->task[i].shared_env;
	}
	for (size_t i = 0; i < plan_task_count(old) && task->here_env == 0 && task->here != NULL; i++)
		if (old->task[i].here != NULL && strcmp(old->task[i].here, task->here) == 0 &&
		    old->task[i].here_host == task->here_host)
			task->here_env = old->task[i].here_env;
}

/* Each run of a workflow has a new group, so this concerns only single tasks. */
static int schedules_check_groups(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def)
{
	return def->task_count == 0 && node_access_intrudes(n, def->task) &&
	       node_deny(n, r, "task.group", "a schedule may use only the groups of its owner", 0);
}

/* old is NULL for a new schedule. The name of owner is NULL for one that stays without an owner. */
static int schedules_stamp(struct dtss_node *n, struct node_request *r, struct dtss_schedule *def,
			   const struct dtss_schedule *old, const struct dtss_principal *owner)
{
	struct dtss_task_spec *tasks = keep_array(&r->keep, plan_task_count(def), sizeof *tasks);

	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	for (size_t i = 0; i < plan_task_count(def); i++) {
		(void)size_import(&tasks[i], sizeof tasks[i], plan_task(def, i));
		if (node_access_default_queue(n, r, owner, &tasks[i]) ||
		    node_access_stamp(n, r, &tasks[i], owner->name, i))
			return 1;
		if (old != NULL && !access_owns(r->principal, old->task))
			schedules_restore(&tasks[i], old);
	}
	if (node_access_default_user(n, r, owner, tasks, plan_task_count(def)))
		return 1;
	def->task = tasks;
	return (def->task_count == 0 && node_admit_refuse(n, r, r->principal, tasks, ADMISSION_UNCAPPED, 0)) ||
	       schedules_check_groups(n, r, def) || schedules_check_trigger(n, r, r->principal, def->signal);
}

/* A task that has the old owner's default user gets the new owner's, unless the new token lists the old user too. */
static void schedules_pass_user(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def,
				const struct dtss_schedule *old, const struct dtss_token *to)
{
	struct dtss_task_spec *tasks = (struct dtss_task_spec *)def->task; /* the copy of schedules_stamp() */
	const struct dtss_token *from;

	if (old->task->owner == NULL || token_get(n->sched, old->task->owner, &r->keep, &from) != 0 ||
	    !(from->flags & to->flags & DTSS_TOKEN_DEFAULT_USER) ||
	    access_has_user(to->principal, from->principal->users[0]))
		return;
	for (size_t i = 0; i < plan_task_count(def); i++)
		if (tasks[i].user != NULL && strcmp(tasks[i].user, from->principal->users[0]) == 0)
			tasks[i].user = to->principal->users[0];
}

/* Returns the reason why the token cannot own a schedule, or NULL if it can. */
static const char *schedules_owner_problem(const struct dtss_token *token, struct dtss_time now)
{
	if (token_is_dead(token, now))
		return "is revoked or expired";
	if (token->owner != NULL)
		return "acts for another owner";
	if (token->principal->role > DTSS_ROLE_SUBMITTER)
		return "has another role";
	return NULL;
}

/* A submitter's owner_rights has no effect, so it must not come to life when a manager takes the schedule over. */
static int schedules_gain_rights(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def,
				 const struct dtss_schedule *old, const struct dtss_principal *heir)
{
	const struct dtss_token *former;
	int has_option = 0;

	for (size_t i = 0; i < plan_task_count(def); i++)
		has_option |= def->task[i].owner_rights != 0;
	return has_option && access_manages(heir) && old->task->owner != NULL &&
	       token_get(n->sched, old->task->owner, &r->keep, &former) == 0 && !access_manages(former->principal);
}

/* The new owner gets the output of every run, so it needs the rights to create this schedule itself. */
static int schedules_hand_over(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       struct dtss_schedule *def, const struct dtss_schedule *old, const char *name)
{
	char expected[sizeof r->expected], given[49];
	const struct dtss_token *token = NULL;
	const int rc = token_get(n->sched, name, &r->keep, &token);
	const char *problem;

	if (rc < 0 && rc != DTSS_E_NOT_FOUND) {
		node_answer(n, r, rc, 0);
		return 1;
	}
	problem = rc < 0 ? "does not exist" : schedules_owner_problem(token, now);
	if (problem != NULL) {
		cut_text(given, sizeof given, name);
		(void)snprintf(expected, sizeof expected,
			       "the name of an active admin, operator or submitter token, but \"%s\" %s", given,
			       problem);
		node_answer_invalid(n, r, "owner", expected);
		return 1;
	}
	if (schedules_stamp(n, r, def, old, token->principal))
		return 1;
	if (schedules_gain_rights(n, r, def, old, token->principal)) {
		node_answer_invalid(n, r, "owner",
				    "a submitter, because a submitter has given this schedule owner_rights");
		return 1;
	}
	schedules_pass_user(n, r, def, old, token);
	return schedules_check_rights(n, r, token->principal, def);
}

static int schedules_edit(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct dtss_schedule *def,
			  const struct dtss_schedule *old)
{
	const struct dtss_principal *p = r->principal;
	struct dtss_principal owner = { .size = sizeof owner, .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_token *token;
	struct dtss_task_spec first;

	(void)size_import(&first, sizeof first, def->task);
	if (p->role == DTSS_ROLE_ADMIN && p->task.v == 0 && first.owner != NULL && first.owner[0] != '\0' &&
	    !access_same_owner(&first, old->task))
		return schedules_hand_over(n, now, r, def, old, first.owner);
	if (access_owns(p, old->task))
		return schedules_stamp(n, r, def, old, p);
	owner.name = keep_string(&r->keep, old->task->owner);
	if (owner.name != NULL && token_get(n->sched, owner.name, &r->keep, &token) == 0)
		owner = *token->principal; /* A task without a queue gets the same one as in the owner's own edit. */
	return schedules_stamp(n, r, def, old, &owner) || (owner.name != NULL && schedules_check_loan(n, r, def, old));
}

static int schedules_put(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 struct dtss_schedule_request *request, struct dtss_schedule *def)
{
	struct dtss_problem problem = { "schedule", "a schedule definition", 0 };
	int rc = request->schedule != NULL ? plan_import(def, request->schedule, &problem) : DTSS_E_INVALID;
	const struct node_schedule *old = NULL;
	size_t at;

	if (rc == 0)
		old = schedule_find_replaced(n, def, &at);
	if (old != NULL && !dtss_principal_may_schedule(r->principal, DTSS_RIGHT_CONTROL, &old->plan.def)) {
		problem = (struct dtss_problem){ "name", "a name that no other schedule uses", 0 };
		if (strcmp(old->plan.def.name, def->name) != 0)
			problem = (struct dtss_problem){ "renamed_from", "a schedule that you may change", 0 };
		rc = DTSS_E_CONFLICT;
	}
	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return 1;
	}
	request->schedule = def;
	if (old == NULL || (request->what == DTSS_SCHEDULE_ADD && strcmp(old->plan.def.name, def->name) == 0))
		return schedules_stamp(n, r, def, NULL, r->principal);
	return node_capped_schedule(n, r, &old->plan.def) || schedules_edit(n, now, r, def, &old->plan.def);
}

int node_access_schedule_op(struct dtss_node *n, struct node_request *r, uint32_t what, const struct dtss_schedule *def)
{
	const struct dtss_principal *p = r->principal;
	const int starts = schedule_verb_fires(what) || what == DTSS_SCHEDULE_RESUME || what == DTSS_SCHEDULE_FILE;

	if (!dtss_principal_may_schedule(p, DTSS_RIGHT_READ, def)) {
		schedule_missing(n, r);
		return 1;
	}
	if (what != DTSS_SCHEDULE_GET && node_capped_schedule(n, r, def))
		return 1;
	if (starts && what != DTSS_SCHEDULE_RESUME && schedules_check_groups(n, r, def))
		return 1;
	if (!starts)
		return 0;
	if (!schedule_verb_fires(what)) { /* The runs that these start have the owner's rights. */
		const struct dtss_principal *owner;
		const int rc = node_owner_rights(n, def->task->owner, &r->keep, &owner);

		if (rc < 0)
			node_answer(n, r, rc, 0);
		if (rc < 0 || schedules_check_rights(n, r, owner, def))
			return 1;
	}
	return p != NULL && p->role == DTSS_ROLE_SUBMITTER && schedules_check_rights(n, r, p, def);
}

static int schedules_is_own_boot(const struct dtss_principal *p, const char *signal)
{
	const size_t len = strlen(ACCESS_BOOT_SIGNAL);

	return strncmp(signal, ACCESS_BOOT_SIGNAL, len) == 0 && access_has_name(p, signal + len, strlen(signal + len));
}

static int schedules_signal(struct dtss_node *n, struct node_request *r, struct dtss_schedule_request *request,
			    char scoped[DTSS_NAME_LEN_MAX + 1])
{
	const struct dtss_principal *p = r->principal;

	if (access_manages(p) || request->name == NULL || request->name[0] == '\0')
		return 0;
	if (p->role == DTSS_ROLE_WORKER) {
		/* With a payload or a scope, it would be more than the report of a reboot. */
		return (!schedules_is_own_boot(p, request->name) || strchr(request->name, '\n') != NULL ||
			(request->payload != NULL && request->payload[0] != '\0')) &&
		       node_deny_role(
			       n, r,
			       "admin, operator or submitter to send this signal; a worker may only report its own reboot");
	}
	if (strlen(request->name) > SCOPE_NAME_LEN_MAX) {
		node_answer_invalid(n, r, "name", "at most 238 bytes in a submitter's signal");
		return 1;
	}
	scope_name(scoped, request->name, p->name);
	if (node_capped_signal(n, r, request->name, scoped))
		return 1;
	request->name = scoped;
	for (size_t i = 0; i < n->ops->schedules.count; i++) {
		const struct node_schedule *one = n->ops->schedules.names[i];

		if (!one->slots.paused && schedule_has_signal(one, scoped) &&
		    schedules_check_rights(n, r, p, &one->plan.def))
			return 1;
	}
	return 0;
}

static int schedules_check_role(struct dtss_node *n, struct node_request *r, uint32_t what)
{
	const uint32_t role = r->principal->role;

	if (role == DTSS_ROLE_READER && what != DTSS_SCHEDULE_GET && what != DTSS_SCHEDULE_LIST)
		return node_deny_role(n, r, "admin, operator or submitter to change schedules or send signals");
	if (role == DTSS_ROLE_WORKER && what != DTSS_SCHEDULE_LIST && what != DTSS_SCHEDULE_FILE &&
	    what != DTSS_SCHEDULE_SIGNAL)
		return node_deny_role(n, r,
				      what == DTSS_SCHEDULE_GET ?
					      "admin, operator, submitter or reader for this query" :
					      "admin, operator or submitter to change schedules");
	return 0;
}

void node_access_schedule(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_schedule_request *theirs)
{
	char scoped[DTSS_NAME_LEN_MAX + 1];
	struct dtss_schedule_request request;
	const struct node_schedule *one;
	struct dtss_schedule def;
	int answered = 0;
	size_t at;

	if (theirs == NULL || size_import(&request, sizeof request, theirs) != 0) {
		node_answer_invalid(n, r, "schedule", "a request that this library version supports");
		return;
	}
	one = node_access_find_declared(n, r, &request);
	if (one != NULL) { /* There is nothing to change, so the request only reads. */
		request.what = DTSS_SCHEDULE_GET;
		request.name = one->plan.def.name;
		request.schedule = NULL;
		node_schedule_request(n, now, r, &request);
		return;
	}
	if (schedules_check_role(n, r, request.what))
		return;
	if (schedule_verb_defines(request.what)) {
		answered = schedules_put(n, now, r, &request, &def);
	} else {
		request.schedule = NULL; /* A repeated request would be answered with the schedule of this name. */
		one = request.name != NULL ? schedule_find(n, request.name, &at) : NULL;
		if (request.what == DTSS_SCHEDULE_SIGNAL)
			answered = schedules_signal(n, r, &request, scoped);
		else if (request.what == DTSS_SCHEDULE_LIST)
			answered = node_capped_schedule_list(n, r);
		else if (one != NULL)
			answered = node_access_schedule_op(n, r, request.what, &one->plan.def);
	}
	if (!answered)
		node_schedule_request(n, now, r, &request);
}
