/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/text.h"
#include "codec/scope.h"
#include "codec/schedule_record.h"
#include "codec/spec.h"
#include "node/kernel/node.h"

/* The rights of a principal on one object. These functions do not depend on the state of a node. */

static int access_is_name(const char *text, size_t max)
{
	return text != NULL && text[0] != '\0' && strlen(text) <= max;
}

static int access_are_names(const char *const *names, size_t count, size_t count_max)
{
	if (count > count_max || (count > 0 && names == NULL))
		return 0;
	for (size_t i = 0; i < count; i++)
		if (!access_is_name(names[i], DTSS_NAME_LEN_MAX))
			return 0;
	return 1;
}

int access_is_valid(const struct dtss_principal *p)
{
	struct dtss_principal known;

	if (p->size < offsetof(struct dtss_principal, actor) || size_import(&known, sizeof known, p) != 0)
		return 0;
	if (p->role >= DTSS_ROLE_END)
		return 0;
	if (known.actor != NULL && !access_is_name(known.actor, DTSS_OWNER_LEN_MAX))
		return 0;
	if (known.actor != NULL && p->role != DTSS_ROLE_SUBMITTER && p->role != DTSS_ROLE_READER)
		return 0;
	return access_is_name(p->name, DTSS_OWNER_LEN_MAX) &&
	       access_are_names(p->queues, p->queue_count, DTSS_PRINCIPAL_QUEUES_MAX) &&
	       access_are_names(p->users, p->user_count, DTSS_PRINCIPAL_USERS_MAX);
}

const struct dtss_principal *access_keep(struct keep *k, const struct dtss_principal *p)
{
	struct dtss_principal *copy = p != NULL ? keep_take(k, sizeof *p) : NULL;

	if (copy == NULL)
		return NULL;
	(void)size_import(copy, sizeof *copy, p);
	copy->actor = keep_string(k, copy->actor);
	copy->name = keep_string(k, p->name);
	copy->queues = keep_strings(k, p->queues, p->queue_count);
	copy->users = keep_strings(k, p->users, p->user_count);
	return copy;
}

int access_manages(const struct dtss_principal *p)
{
	return p == NULL || p->role == DTSS_ROLE_ADMIN || p->role == DTSS_ROLE_OPERATOR;
}

int access_reads_all(const struct dtss_principal *p)
{
	return access_manages(p) || (p->role == DTSS_ROLE_READER && p->queue_count == 0 && principal_actor(p) == NULL);
}

int access_reads_owner(const struct dtss_principal *p)
{
	return principal_actor(p) != NULL && p->role == DTSS_ROLE_READER;
}

int access_excludes(const struct dtss_principal *p, const char *owner)
{
	return principal_actor(p) != NULL && (owner == NULL || strcmp(owner, p->name) != 0);
}

/* An admin or operator has every right, except that only an admin's own token can act as a worker. */
static int access_manager_may(const struct dtss_principal *p, uint32_t right)
{
	if (p == NULL)
		return 1;
	if (right == DTSS_RIGHT_WORK)
		return p->role == DTSS_ROLE_ADMIN && p->task.v == 0;
	return right == DTSS_RIGHT_READ || right == DTSS_RIGHT_CONTROL;
}

int access_owns(const struct dtss_principal *p, const struct dtss_task_spec *spec)
{
	return spec->owner != NULL && strcmp(spec->owner, p->name) == 0;
}

int access_same_owner(const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	return text_same(a->owner, b->owner);
}

int access_has_name(const struct dtss_principal *p, const char *worker, size_t len)
{
	const size_t own = strlen(p->name);

	return len >= own && memcmp(worker, p->name, own) == 0 &&
	       (len == own || worker[own] == DTSS_WORKER_SUFFIX_MARK);
}

int access_has_user(const struct dtss_principal *p, const char *user)
{
	return user == NULL || user[0] == '\0' || text_listed(p->users, p->user_count, user);
}

int access_has_queue_hash(const struct dtss_principal *p, uint64_t hash)
{
	for (size_t i = 0; i < p->queue_count; i++)
		if (scope_hash(p->queues[i]) == hash)
			return 1;
	return p->queue_count == 0;
}

const char *access_queue(const struct dtss_task_spec *spec)
{
	return spec->queue != NULL ? spec->queue : "default";
}

int dtss_principal_may_queue(const struct dtss_principal *p, uint32_t right, const char *queue)
{
	if (access_manages(p))
		return access_manager_may(p, right);
	if (p->queue_count > 0 && !text_listed(p->queues, p->queue_count, queue != NULL ? queue : "default"))
		return 0;
	if (p->role == DTSS_ROLE_SUBMITTER)
		return right == DTSS_RIGHT_READ || right == DTSS_RIGHT_CONTROL;
	if (p->role == DTSS_ROLE_WORKER)
		return right == DTSS_RIGHT_READ || (right == DTSS_RIGHT_WORK && p->task.v == 0);
	return p->role == DTSS_ROLE_READER && right == DTSS_RIGHT_READ;
}

int dtss_principal_may_task(const struct dtss_principal *p, uint32_t right, const struct dtss_task_view *task)
{
	if (access_manages(p))
		return access_manager_may(p, right);
	if (p->role == DTSS_ROLE_SUBMITTER)
		return (right == DTSS_RIGHT_READ || right == DTSS_RIGHT_CONTROL) && access_owns(p, task->spec);
	if (p->role != DTSS_ROLE_WORKER)
		return dtss_principal_may_queue(p, right, task->spec->queue) && !access_excludes(p, task->spec->owner);
	for (size_t i = 0; i < task->attempt_count; i++)
		if (access_has_name(p, task->attempts[i].worker, strlen(task->attempts[i].worker)))
			return right == DTSS_RIGHT_READ || right == DTSS_RIGHT_WORK;
	return 0;
}

int dtss_principal_may_worker(const struct dtss_principal *p, uint32_t right, const struct dtss_worker_view *worker)
{
	if (access_manages(p))
		return access_manager_may(p, right);
	if (p->role == DTSS_ROLE_WORKER)
		return (right == DTSS_RIGHT_READ || (right == DTSS_RIGHT_WORK && p->task.v == 0)) &&
		       worker->name != NULL && access_has_name(p, worker->name, strlen(worker->name));
	if (right != DTSS_RIGHT_READ || (p->role != DTSS_ROLE_SUBMITTER && p->role != DTSS_ROLE_READER))
		return 0;
	for (size_t i = 0; i < p->queue_count; i++)
		if (dtss_tags_serve(worker->tags, worker->tag_count, p->queues[i]))
			return 1;
	return p->queue_count == 0;
}

int dtss_principal_may_event(const struct dtss_principal *p, const struct dtss_event_info *info)
{
	if (access_reads_all(p))
		return 1;
	if (p->role == DTSS_ROLE_WORKER)
		return access_has_name(p, info->worker, strlen(info->worker));
	if (p->role == DTSS_ROLE_READER)
		return (p->queue_count == 0 || text_listed(p->queues, p->queue_count, info->queue)) &&
		       !access_excludes(p, info->owner);
	return p->role == DTSS_ROLE_SUBMITTER && strcmp(info->owner, p->name) == 0;
}

/* The signal of a file trigger starts with "file:WORKER:". */
static int access_watches(const struct dtss_principal *p, const char *signal)
{
	const char *worker = signal_is_file(signal) ? signal + strlen(DTSS_SIGNAL_FILE) : "";
	const char *end = strlen(worker) > strlen(p->name) ? strchr(worker + strlen(p->name), ':') : NULL;

	return end != NULL && access_has_name(p, worker, (size_t)(end - worker));
}

int dtss_principal_may_schedule(const struct dtss_principal *p, uint32_t right, const struct dtss_schedule *schedule)
{
	if (access_manages(p))
		return access_manager_may(p, right);
	if (p->role == DTSS_ROLE_SUBMITTER)
		return (right == DTSS_RIGHT_READ || right == DTSS_RIGHT_CONTROL) && access_owns(p, schedule->task);
	if ((p->role == DTSS_ROLE_WORKER && !access_watches(p, schedule->signal)) ||
	    (access_reads_owner(p) && !access_owns(p, schedule->task)))
		return 0;
	for (size_t i = 0; i < plan_task_count(schedule); i++)
		if (!dtss_principal_may_queue(p, right, plan_task(schedule, i)->queue))
			return 0;
	return 1;
}

void dtss_principal_redact(const struct dtss_principal *p, struct dtss_task_spec *spec, struct dtss_pair *env)
{
	if (p == NULL || (access_owns(p, spec) && (access_manages(p) || p->role == DTSS_ROLE_SUBMITTER)))
		return;
	if (access_manages(p))
		spec_redact(spec, SPEC_ACCESS_PRIVATE, env);
	else
		spec_redact(spec, p->role == DTSS_ROLE_READER ? SPEC_ACCESS_COMMAND : SPEC_ACCESS_PUBLIC, env);
}

int node_access_lists(const struct node_request *r, const struct dtss_task_view *task)
{
	const struct dtss_principal *p = r->principal;

	if (dtss_principal_may_task(p, DTSS_RIGHT_READ, task))
		return 1;
	/* An application worker looks at its queues to learn which tags it needs, and whether any work is left. */
	return p->role == DTSS_ROLE_WORKER && task->state >= DTSS_TASK_DELAYED && task->state <= DTSS_TASK_RUNNING &&
	       dtss_principal_may_queue(p, DTSS_RIGHT_WORK, task->spec->queue);
}
