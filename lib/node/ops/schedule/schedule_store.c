/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/ops/schedule/schedule_notify.h"

/* Schedules as values of the engine: how their progress is saved, and how a new leader loads them. */
static const char definition[] = "schedule/", progress[] = "slots/", zone_of[] = "zone/";

void schedule_value_name(char name[SCHEDULE_NAME_MAX], const char *kind, const char *rest)
{
	size_t len = strlen(kind);

	DTSS_ASSERT(len + strlen(rest) < SCHEDULE_NAME_MAX);
	memcpy(name, kind, len);
	memcpy(name + len, rest, strlen(rest) + 1);
}

int schedule_save_prepare(struct dtss_node *n, const struct node_schedule *one)
{
	char name[SCHEDULE_NAME_MAX];

	schedule_value_name(name, progress, one->plan.def.name);
	return value_prepare(n->sched, name, SLOTS_BYTES_MAX, one->plan.len);
}

int schedule_save_prepare_many(struct dtss_node *n, const struct node_schedule *one, size_t count, size_t bytes)
{
	char name[SCHEDULE_NAME_MAX];

	schedule_value_name(name, progress, one->plan.def.name);
	return value_prepare_many(n->sched, name, SLOTS_BYTES_MAX, count, bytes);
}

int schedule_save(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one)
{
	char name[SCHEDULE_NAME_MAX];
	uint8_t bytes[SLOTS_BYTES_MAX];

	schedule_value_name(name, progress, one->plan.def.name);
	return node_engine_put(n, now, name, bytes, slots_encode(&one->slots, bytes, sizeof bytes));
}

/* A value that was stored without spans does not say which slots ran, so all up to the last run are taken to have. */
static void slots_upgrade(struct slots *slots)
{
	if (slots->clock_ns != 0 || slots->ran.count > 0)
		return;
	slots->clock_ns = slots->decided_ns;
	slots->ran.count = slots->runs > 0;
	slots->ran.at[0].first_ns = slots->created_ns < slots->last_ns ? slots->created_ns : slots->last_ns;
	slots->ran.at[0].last_ns = slots->last_ns;
}

static int load_one(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len)
{
	struct node_schedule *one = n->mem.alloc(n->mem.ctx, sizeof *one);
	char other[SCHEDULE_NAME_MAX];
	int rc;

	if (one == NULL)
		return DTSS_E_NOMEM;
	memset(one, 0, sizeof *one);
	rc = plan_decode(&one->plan, data, len, &n->mem);
	schedule_value_name(other, progress, name);
	if (rc == 0)
		rc = value_get(n->sched, other, &data, &len);
	if (rc == 0)
		rc = slots_decode(&one->slots, data, len);
	if (rc == 0)
		slots_upgrade(&one->slots);
	if (rc == 0)
		rc = schedule_zone(n, now, one->plan.def.zone, &one->zone);
	if (rc == 0)
		rc = schedule_each_load(n, one);
	one->due_ns = now.wall_ns;
	one->awaits_watcher = rc == 0 && signal_is_file(one->plan.def.signal);
	if (rc == 0)
		rc = schedule_reserve(n);
	if (rc == 0)
		schedule_expect_load(n, one);
	if (rc == 0)
		schedule_add(n, one);
	else
		schedule_free(n, one);
	return rc == DTSS_E_NOT_FOUND ? DTSS_E_CORRUPT : rc;
}

/* Zones first: schedules point to them. */
static int load_kind(struct dtss_node *n, struct dtss_time now, const char *kind)
{
	const char *name = NULL;
	size_t prefix = strlen(kind), len;
	const void *data;
	int rc = 0;

	while (rc == 0 && value_after(n->sched, name, &name, &data, &len) == 0) {
		if (strncmp(name, kind, prefix) != 0)
			continue;
		rc = kind == zone_of ? schedule_zone_put(n, name + prefix, data, len) :
				       load_one(n, now, name + prefix, data, len);
	}
	return rc;
}

int node_schedules_load(struct dtss_node *n, struct dtss_time now)
{
	int rc;

	DTSS_ASSERT(n->ops->schedules.count == 0);
	schedule_fires_outdate(n, 0); /* Another node may have led since they began. */
	n->ops->schedules.looked_ns = now.wall_ns;
	n->ops->schedules.is_restored = 0;
	n->ops->schedules.task = n->mem.alloc(n->mem.ctx, sizeof *n->ops->schedules.task);
	if (n->ops->schedules.task == NULL)
		return DTSS_E_NOMEM;
	rc = load_kind(n, now, zone_of);
	if (rc == 0)
		rc = load_kind(n, now, definition);
	if (rc == 0)
		rc = schedule_signals_load(n);
	if (rc != 0)
		node_schedules_drop(n);
	return rc;
}
