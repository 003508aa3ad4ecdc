/* SPDX-License-Identifier: MIT */
#include "node/ops/schedule/schedule_rights.h"

#include <string.h>
#include "core/driver.h"

static const char capped_kind[] = "capped/";

static int schedule_is_marked(const struct dtss_node *n, const char *schedule)
{
	char name[SCHEDULE_NAME_MAX];
	const void *data;
	size_t len;

	schedule_value_name(name, capped_kind, schedule);
	return value_get(n->sched, name, &data, &len) == 0;
}

/* Returns 1 if a task that has no label for its rights gets those of the owner. */
static int schedule_keeps_rights(const struct dtss_node *n, const struct dtss_schedule *def)
{
	return def->task->owner != NULL && !schedule_is_marked(n, def->name) &&
	       rights_owner_manages(n, def->task->owner);
}

int schedule_rights_mark(struct dtss_node *n, struct dtss_time now, const struct dtss_schedule *def,
			 const struct dtss_schedule *old)
{
	const int stays_unmarked = old != NULL && access_same_owner(def->task, old->task) &&
				   !schedule_is_marked(n, old->name);
	char name[SCHEDULE_NAME_MAX];

	if (def->task->owner == NULL || stays_unmarked || schedule_is_marked(n, def->name))
		return 0;
	schedule_value_name(name, capped_kind, def->name);
	return node_engine_attach(n, now, name, "", 0);
}

/* A value that stays after a failure gives no schedule more rights. */
void schedule_rights_forget(struct dtss_node *n, struct dtss_time now, const char *name)
{
	char value[SCHEDULE_NAME_MAX];

	if (!schedule_is_marked(n, name))
		return;
	schedule_value_name(value, capped_kind, name);
	(void)node_engine_attach(n, now, value, NULL, 0);
}

void schedule_rights_apply(const struct dtss_node *n, const struct dtss_schedule *def, struct slot_task *task)
{
	struct dtss_task_spec *spec = &task->spec;

	if (!schedule_keeps_rights(n, def) || slot_label(spec, RIGHTS_LABEL) != NULL ||
	    spec->label_count == DTSS_LABELS_MAX)
		return;
	memmove(task->labels, spec->labels, spec->label_count * sizeof *task->labels);
	task->labels[spec->label_count++] = (struct dtss_pair){ RIGHTS_LABEL, RIGHTS_OF_OWNER };
	spec->labels = task->labels;
}

int schedule_is_privileged(const struct dtss_node *n, const struct dtss_schedule *def)
{
	const int keeps_rights = schedule_keeps_rights(n, def);

	for (size_t i = 0; i < plan_task_count(def); i++) {
		const struct dtss_task_spec *task = &def->task[i];

		if (rights_are_requested(task) || (keeps_rights && slot_label(task, RIGHTS_LABEL) == NULL))
			return 1;
	}
	return 0;
}
