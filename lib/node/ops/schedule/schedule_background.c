/* SPDX-License-Identifier: MIT */
#include "node/ops/schedule/schedule_background.h"

#include <string.h>
#include "codec/spec.h"
#include "core/driver.h"
#include "node/ops/schedule/schedule_rename.h"

#define BACKGROUND_KIND "waits/"

static int background_is_command(const struct dtss_task_spec *spec)
{
	return spec->argc > 0 || spec->image != NULL;
}

static int background_has_value(const struct dtss_node *n, const char *schedule)
{
	char name[SCHEDULE_NAME_MAX];
	const void *data;
	size_t len;

	schedule_value_name(name, BACKGROUND_KIND, schedule);
	return value_get(n->sched, name, &data, &len) == 0;
}

/* Returns 1 if the decoded definition has a command, and its schedule lacks the value. */
static int background_is_unmarked(const struct dtss_node *n, const struct dtss_schedule *def)
{
	for (size_t i = 0; i < plan_task_count(def); i++)
		if (background_is_command(&def->task[i]))
			return !background_has_value(n, def->name);
	return 0;
}

void schedule_background_load(struct dtss_node *n)
{
	struct node_schedules *all = &n->ops->schedules;

	all->may_kill_background = 0;
	for (size_t i = 0; i < all->count && !all->may_kill_background; i++)
		all->may_kill_background = background_is_unmarked(n, &all->names[i]->plan.def);
}

static int background_same_commands(const struct dtss_schedule *a, const struct dtss_schedule *b)
{
	if (plan_task_count(a) != plan_task_count(b))
		return 0;
	for (size_t i = 0; i < plan_task_count(a); i++) {
		if (a->task[i].argc != b->task[i].argc)
			return 0;
		for (size_t k = 0; k < a->task[i].argc; k++)
			if (strcmp(a->task[i].argv[k], b->task[i].argv[k]) != 0)
				return 0;
	}
	return 1;
}

int schedule_background_put(struct dtss_node *n, struct dtss_time now, const struct dtss_schedule *def,
			    const struct dtss_schedule *old)
{
	const int keeps = old != NULL && background_is_unmarked(n, old) && background_same_commands(def, old);
	char name[SCHEDULE_NAME_MAX];

	if (keeps || !background_is_unmarked(n, def))
		return 0;
	schedule_value_name(name, BACKGROUND_KIND, def->name);
	return node_engine_attach(n, now, name, "", 0);
}

/* A value that stays after a failure is the one that a later schedule of this name needs. */
void schedule_background_forget(struct dtss_node *n, struct dtss_time now, const char *name)
{
	char value[SCHEDULE_NAME_MAX];

	if (!background_has_value(n, name))
		return;
	schedule_value_name(value, BACKGROUND_KIND, name);
	(void)node_engine_attach(n, now, value, NULL, 0);
}

static int background_is_killed(struct dtss_node *n, dtss_task_id task)
{
	struct dtss_task_view view;
	const struct node_schedule *one;
	const char *name;
	size_t at;

	if (!n->ops->schedules.may_kill_background || dtss_sched_task_get(n->sched, task, &view) != 0 ||
	    !background_is_command(view.spec))
		return 0;
	name = slot_label(view.spec, SLOT_LABEL_SCHEDULE);
	one = name != NULL ? schedule_find(n, schedule_name_now(n, name, task.v), &at) : NULL;
	return one != NULL && background_is_unmarked(n, &one->plan.def);
}

int schedule_background_assign(struct dtss_node *n, const char *worker, int local, const struct dtss_message *message)
{
	const struct dtss_message_assign *assign = &message->u.assign;
	struct dtss_message changed = *message;
	struct dtss_task_spec *spec;
	void *bytes;
	size_t len;

	if (!background_is_killed(n, assign->task))
		return 0;
	if (spec_decode(assign->spec, assign->spec_len, &n->mem, &spec) != 0)
		return 1; /* Without memory the assignment is lost, and the next heartbeat repeats it. */
	spec->kills_background = 1;
	len = spec_encode(spec, NULL, 0);
	bytes = n->mem.alloc(n->mem.ctx, len);
	if (bytes != NULL) {
		changed.u.assign.spec = bytes;
		changed.u.assign.spec_len = spec_encode(spec, bytes, len);
		node_send(n, worker, local, &changed);
		n->mem.release(n->mem.ctx, bytes, len);
	}
	dtss_spec_free(spec, &n->mem);
	return 1;
}
