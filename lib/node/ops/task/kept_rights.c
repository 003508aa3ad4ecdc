/* SPDX-License-Identifier: MIT */
#include "node/ops/task/kept_rights.h"

#include <stdlib.h>
#include <string.h>
#include "codec/spare.h"
#include "codec/wire.h"
#include "core/driver.h"
#include "node/ops/schedule/schedule_rename.h"

#define KEPT_END_VALUE "capped-from"
#define KEPT_SCHEDULE_KIND "capped/"

/* Returns 0 if the store has no such value. */
static uint64_t kept_first_capped_task(const struct dtss_node *n)
{
	const void *data;
	size_t len;

	return value_get(n->sched, KEPT_END_VALUE, &data, &len) == 0 && len == sizeof(uint64_t) ? wire_load64(data) : 0;
}

int kept_rights_end(struct dtss_node *n, struct dtss_time now)
{
	uint8_t bytes[sizeof(uint64_t)];

	if (kept_first_capped_task(n) != 0)
		return 0;
	(void)wire_add64(bytes, snapshot_next_task(n->sched));
	return node_engine_attach(n, now, KEPT_END_VALUE, bytes, sizeof bytes);
}

static int kept_schedule_is_capped(const struct dtss_node *n, const char *schedule)
{
	char name[SCHEDULE_NAME_MAX];
	const void *data;
	size_t len;

	schedule_value_name(name, KEPT_SCHEDULE_KIND, schedule);
	return value_get(n->sched, name, &data, &len) == 0;
}

int kept_rights_of_schedule(const struct dtss_node *n, const struct dtss_schedule *def)
{
	return def->task->owner != NULL && !kept_schedule_is_capped(n, def->name);
}

int kept_rights_put_schedule(struct dtss_node *n, struct dtss_time now, const struct dtss_schedule *def,
			     const struct dtss_schedule *old)
{
	const int keeps = old != NULL && access_same_owner(def->task, old->task) && kept_rights_of_schedule(n, old);
	char name[SCHEDULE_NAME_MAX];

	if (keeps || !kept_rights_of_schedule(n, def))
		return 0;
	schedule_value_name(name, KEPT_SCHEDULE_KIND, def->name);
	return node_engine_attach(n, now, name, "", 0);
}

/* A value that stays after a failure gives no schedule more rights. */
void kept_rights_forget_schedule(struct dtss_node *n, struct dtss_time now, const char *name)
{
	char value[SCHEDULE_NAME_MAX];

	if (!kept_schedule_is_capped(n, name))
		return;
	schedule_value_name(value, KEPT_SCHEDULE_KIND, name);
	(void)node_engine_attach(n, now, value, NULL, 0);
}

/* Returns the schedule that a notification is about, or NULL. */
static const char *kept_notified_schedule(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, "DTSS_ENDED_SCHEDULE") == 0)
			return spec->env[i].value;
	return NULL;
}

/* Submitters, and therefore capped attempts, cannot set the labels that this relies on. */
int kept_rights_of_task(const struct dtss_node *n, uint64_t id, const struct dtss_task_spec *spec)
{
	const char *notice_of = slot_label(spec, NOTICE_LABEL);
	const char *name = notice_of != NULL ? kept_notified_schedule(spec) : slot_label(spec, SLOT_LABEL_SCHEDULE);
	const uint64_t notified = notice_of != NULL ? strtoull(notice_of, NULL, 10) : 0;
	const struct node_schedule *one;
	size_t at;

	if ((notified != 0 ? notified : id) < kept_first_capped_task(n))
		return 1;
	one = name != NULL ? schedule_find(n, schedule_name_now(n, name, id), &at) : NULL;
	return one != NULL && access_same_owner(spec, one->plan.def.task) && kept_rights_of_schedule(n, &one->plan.def);
}
