/* SPDX-License-Identifier: MIT */
#include "node/ops/task/admission.h"

#include <stdio.h>
#include <string.h>
#include "codec/cut.h"
#include "codec/affinity.h"
#include "codec/task/rejection.h"
#include "node/ops/task/attempt_rights.h"

#define ADMISSION_LOST "lost-caps/" /* An empty value for each marked queue. */

static const char *admission_lost_name(char ret_name[DTSS_VALUE_NAME_LEN_MAX + 1], const char *queue)
{
	(void)snprintf(ret_name, DTSS_VALUE_NAME_LEN_MAX + 1, ADMISSION_LOST "%s",
		       queue != NULL && queue[0] != '\0' ? queue : "default");
	return ret_name;
}

int node_caps_mark_lost(struct dtss_node *n, struct dtss_time now, const char *queue, int is_lost)
{
	char name[DTSS_VALUE_NAME_LEN_MAX + 1];
	const void *data;
	size_t len;

	if ((value_get(n->sched, admission_lost_name(name, queue), &data, &len) == 0) == is_lost)
		return 0;
	return node_engine_put(n, now, name, is_lost ? "" : NULL, 0);
}

int node_caps_are_lost(const struct dtss_node *n, const char *queue)
{
	if (n->cells == NULL)
		return 0;
	struct dtss_queue_view view = { .size = sizeof view };
	char name[DTSS_VALUE_NAME_LEN_MAX + 1];
	const void *data;
	size_t len;

	return value_get(n->sched, admission_lost_name(name, queue), &data, &len) == 0 &&
	       dtss_sched_queue_get(n->sched, name + strlen(ADMISSION_LOST), &view) == 0 && view.paused;
}

static int admission_refuse(struct admission_problem *problem, int error, const char *field, const char *expected)
{
	problem->field = field;
	cut_text(problem->expected, sizeof problem->expected, expected);
	return error;
}

int node_is_displaced_rejection(const struct dtss_task_spec *spec)
{
	return spec_rejection(spec) != NULL && spec->queue != NULL && strcmp(spec->queue, DTSS_TOKEN_OUTBOX) == 0;
}

/* A row that names a forbidden queue is still reported, in a queue that is nobody else's. */
static int admission_allows_queue(const struct dtss_principal *p, const struct dtss_task_spec *spec)
{
	if (dtss_principal_may_queue(p, DTSS_RIGHT_CONTROL, spec->queue))
		return 1;
	return node_is_displaced_rejection(spec) && strcmp(p->name, DTSS_TOKEN_OUTBOX) == 0;
}

static int admission_check_rights(const struct dtss_principal *p, const struct dtss_task_spec *spec,
				  struct admission_problem *problem)
{
	if (p->role != DTSS_ROLE_SUBMITTER) {
		problem->field = "role";
		access_wrong_role(problem->expected, sizeof problem->expected, p,
				  "admin, operator or submitter to start tasks");
	} else if (!access_owns(p, spec)) {
		return admission_refuse(
			problem, DTSS_E_DENIED, "owner",
			"this would also run a task of another owner; ask an admin or operator to do it");
	} else if (!admission_allows_queue(p, spec)) {
		problem->field = "queue";
		access_not_listed(problem->expected, sizeof problem->expected, p, ACCESS_QUEUES, access_queue(spec));
	} else if (!access_has_user(p, spec->user)) {
		problem->field = "user";
		access_not_listed(problem->expected, sizeof problem->expected, p, ACCESS_USERS, spec->user);
	} else {
		return 0;
	}
	return DTSS_E_DENIED;
}

/* The next run of a workflow schedule has a predictable name, which nobody may take first. */
static int admission_names_run(const char *group)
{
	const char *mark = strrchr(group, DTSS_SCHEDULE_RUN_MARK[0]);

	return mark != NULL && mark[1] != '\0' && mark[1 + strspn(mark + 1, "0123456789")] == '\0';
}

static int admission_check_groups(const struct dtss_node *n, const struct dtss_principal *p,
				  const struct dtss_task_spec *spec, unsigned flags, struct admission_problem *problem)
{
	const char *name = group_of(spec);
	struct group_origin origin;
	const int exists = group_origin(n->sched, name, &origin) == 0;

	if (exists && !node_access_sees_group(n, p, name))
		return admission_refuse(problem, DTSS_E_DENIED, "group",
					"this group belongs to another owner; choose a different name");
	if (!exists && name != NULL && admission_names_run(name) && !(flags & ADMISSION_REPLACES))
		return admission_refuse(problem, DTSS_E_DENIED, "group",
					"group names that end in @NUMBER are reserved for schedules");
	if (group_origin(n->sched, spec->after_group, &origin) == 0 && !node_access_sees_group(n, p, spec->after_group))
		return admission_refuse(problem, DTSS_E_NOT_FOUND, "after_group", "the name of an existing group");
	return 0;
}

int node_admit(struct dtss_node *n, const struct dtss_principal *p, const struct dtss_task_spec *spec, unsigned flags,
	       struct admission_problem *ret_problem)
{
	const int is_restricted = p != NULL && !access_manages(p);
	int rc = is_restricted ? admission_check_rights(p, spec, ret_problem) : 0;
	struct dtss_problem cap;

	if (rc == 0 && is_restricted && rights_are_capped(n, p) && rights_are_owners(n, UINT64_MAX, spec)) {
		ret_problem->field = "owner_rights";
		rights_denial(ret_problem->expected, sizeof ret_problem->expected,
			      "start a task that has its owner's rights");
		return DTSS_E_DENIED;
	}
	if (rc == 0 && is_restricted && !(flags & ADMISSION_UNGROUPED))
		rc = admission_check_groups(n, p, spec, flags, ret_problem);
	if (rc == 0 && !(flags & ADMISSION_UNCAPPED) && node_caps_are_lost(n, spec->queue))
		return admission_refuse(ret_problem, DTSS_E_INVALID, "queue",
					"a queue that accepts tasks, but this one has lost its caps with its cell; "
					"ask an operator to restore them and to run dtss queue resume");
	if (rc < 0 || flags & ADMISSION_UNCAPPED || caps_check(n->sched, spec, 0) == 0)
		return rc;
	dtss_sched_problem(n->sched, &cap);
	return admission_refuse(ret_problem, DTSS_E_INVALID, cap.field, cap.expected);
}

int node_admits_all(const struct dtss_node *n, const struct dtss_principal *p)
{
	return access_manages(p) && !caps_in_use(n->sched);
}

int node_admit_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
		      const struct dtss_task_spec *spec, unsigned flags, size_t index)
{
	struct admission_problem problem;
	const int rc = node_admit(n, p, spec, flags, &problem);

	if (rc < 0)
		node_answer_problem(n, r, rc, &(struct dtss_problem){ problem.field, problem.expected, index });
	return rc < 0;
}

int node_admit_refuse_run(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
			  const struct dtss_schedule *def, unsigned flags)
{
	for (size_t i = 0; i < plan_task_count(def); i++)
		if (node_admit_refuse(n, r, p, &def->task[i], flags | ADMISSION_UNGROUPED, i))
			return 1;
	return 0;
}

int node_admit_refuse_newer(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_task_spec spec;

	if (DTSS_SPEC_RELEASE <= GATE_LAST_RELEASE)
		return 0; /* The last release knows every field. */
	for (size_t i = 0; i < count; i++) {
		const int is_valid = size_import(&spec, sizeof spec, (const char *)specs + i * specs->size) == 0 &&
				     dtss_spec_check(&spec, NULL) == 0;

		if (r->answer.type == DTSS_REQUEST_SUBMIT)
			spec_drop_affinity(&spec); /* It is not stored. */
		if (is_valid && node_gate_refuse(n, now, r, spec_release(&spec), "tasks"))
			return 1;
	}
	return 0;
}

/* Returns the explicit zeros of the task without which its queue would give it another value. */
static uint64_t admission_needed_zeros(const struct dtss_node *n, const struct dtss_task_spec *spec)
{
	const char *queue = spec->queue != NULL && spec->queue[0] != '\0' ? spec->queue : "default";
	struct dtss_queue_view view = { .size = sizeof view };
	const int64_t *rules = view.policy.values;
	uint64_t zeros = 0;

	if (spec->explicit_zeros == 0 || dtss_sched_queue_get(n->sched, queue, &view) != 0)
		return 0;
	if (rules[DTSS_QUEUE_DEFAULT_RETRIES] != 0)
		zeros |= DTSS_ZERO_RETRIES;
	if (rules[DTSS_QUEUE_DEFAULT_PRIORITY] != 0 || rules[DTSS_QUEUE_MAX_PRIORITY] < 0)
		zeros |= DTSS_ZERO_PRIORITY;
	if (rules[DTSS_QUEUE_DEFAULT_TIMEOUT] != 0 || rules[DTSS_QUEUE_MAX_TIMEOUT] != 0)
		zeros |= DTSS_ZERO_TIMEOUT;
	if (rules[DTSS_QUEUE_DEFAULT_GPU] != 0)
		zeros |= DTSS_ZERO_GPUS;
	return spec->explicit_zeros & zeros;
}

int node_must_drop_fields(const struct dtss_node *n, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_task_spec spec;

	if (dtss_node_cluster_release(n) != GATE_LAST_RELEASE)
		return 0;
	for (size_t i = 0; i < count; i++)
		if (size_import(&spec, sizeof spec, (const char *)specs + i * specs->size) == 0 &&
		    (spec.checked_shell != 0 || spec.explicit_zeros != admission_needed_zeros(n, &spec)))
			return 1;
	return 0;
}

void node_drop_fields(const struct dtss_node *n, struct dtss_task_spec *spec)
{
	spec->checked_shell = 0;
	spec->explicit_zeros = admission_needed_zeros(n, spec);
}

int node_owner_rights(const struct dtss_node *n, const char *owner, struct keep *k,
		      const struct dtss_principal **ret_rights)
{
	*ret_rights = NULL;
	return owner != NULL && n->ops->access != NULL ? n->ops->access->rights(n->sched, owner, k, ret_rights) : 0;
}

int node_admit_for_owner(struct dtss_node *n, const struct dtss_task_spec *specs, size_t count, unsigned flags,
			 struct admission_problem *ret_problem)
{
	const struct dtss_principal *owner;
	struct keep keep;
	int rc;

	keep_init(&keep, &n->mem);
	rc = node_owner_rights(n, specs->owner, &keep, &owner);
	if (rc < 0)
		(void)admission_refuse(ret_problem, rc, "owner", "a token that the scheduler can read");
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = node_admit(n, owner, &specs[i], flags, ret_problem);
	keep_fini(&keep);
	return rc;
}
