/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/*
 * S65: the batch in which a schedule begins to skip, or becomes overdue, has a notification or a value that promises one. A
 * further notification of that kind needs a chance to have ended first: a run or a success, a pause, or an edit.
 */
enum { ALERT_SKIPPING, ALERT_OVERDUE, ALERT_KINDS };
#define ALERT_MANY 1000 /* chances, if a batch does not show how many there were */

/* Returns the kind of a notification about a schedule, or ALERT_KINDS for any other. */
static uint32_t alert_kind(struct sim *s, const struct dtss_task_spec *spec, struct judge_alert **ret_alert)
{
	const char *label = judge_label(spec, "notice_of"), *state = "";

	if (label == NULL || strncmp(label, "schedule:s", 10) != 0)
		return ALERT_KINDS;
	*ret_alert = &s->judge.alerts[label[10] - '0'];
	for (size_t i = 0; i < spec->env_count; i++) {
		if (strcmp(spec->env[i].name, "DTSS_ENDED_STATE") == 0)
			state = spec->env[i].value;
		if (strcmp(spec->env[i].name, "DTSS_ENDED_CAUSE") == 0 && strcmp(spec->env[i].value, "paused") == 0)
			sim_violate(s, "S65", "a pause caused a notification", (uint64_t)(label[10] - '0'), 0);
	}
	if (strcmp(spec->argv[2], "default") == 0 && (spec->owner != NULL || spec->user != NULL))
		sim_violate(s, "S65", "the default notification belongs to a user", (uint64_t)(label[10] - '0'), 0);
	if (strcmp(state, "skipped") == 0)
		return ALERT_SKIPPING;
	return strcmp(state, "overdue") == 0 ? ALERT_OVERDUE : ALERT_KINDS;
}

uint32_t judge_alert_is_overdue(struct sim *s, const struct dtss_task_spec *spec)
{
	struct judge_alert *alert;

	return alert_kind(s, spec, &alert) == ALERT_OVERDUE;
}

void judge_alert_task(struct sim *s, const struct dtss_task_spec *spec)
{
	struct judge_alert *alert;
	const uint32_t kind = alert_kind(s, spec, &alert);

	if (kind == ALERT_KINDS)
		return;
	alert->kinds[kind].made++;
	SOMETIMES(s, kind == ALERT_SKIPPING ? SIM_PROBE_NOTICE_SKIPPING : SIM_PROBE_NOTICE_OVERDUE);
}

/* A kept notification counts when it is written, so the task that replaces it does not count again. */
static void alert_kept(struct sim *s, const struct dtss_value_record *r, uint32_t flags)
{
	struct dtss_task_spec *spec;
	struct judge_alert *alert;
	uint32_t kind;

	if (flags & DTSS_RECORD_DELETE) {
		for (alert = s->judge.alerts; alert < s->judge.alerts + SIM_SCHEDULES; alert++)
			for (kind = 0; kind < ALERT_KINDS; kind++)
				if (strcmp(alert->kinds[kind].kept, r->name) == 0) {
					alert->kinds[kind].kept[0] = '\0';
					alert->kinds[kind].chances++;
					alert->kinds[kind].due = 1;
				}
	} else if (dtss_spec_decode(r->data, r->len, &s->arena.mem, &spec) == 0) {
		if ((kind = alert_kind(s, spec, &alert)) != ALERT_KINDS) {
			alert->kinds[kind].made++;
			alert->kinds[kind].chances += alert->kinds[kind].kept[0] != '\0';
			snprintf(alert->kinds[kind].kept, sizeof alert->kinds[kind].kept, "%.23s", r->name);
		}
		dtss_spec_free(spec, &s->arena.mem);
	}
}

static void alert_progress(struct judge_alert *alert, const struct dtss_value_record *r)
{
	struct wire_in in = wire_part((const uint8_t *)r->data + WIRE_HEADER + 16, r->len - WIRE_HEADER - 16);
	const uint32_t is_paused = wire_get8(&in), reason = wire_get8(&in);
	const int64_t last_ns = (int64_t)wire_get64(&in);
	uint64_t runs, skips;
	int64_t skipped_ns;

	(void)wire_get64(&in); /* the last task */
	skipped_ns = (int64_t)wire_get64(&in);
	runs = wire_get64(&in);
	skips = wire_get64(&in);
	if (runs > alert->runs)
		alert->kinds[ALERT_SKIPPING].chances += (uint32_t)(runs - alert->runs);
	if (is_paused != alert->is_paused || reason == DTSS_SLOT_PAUSED || last_ns > skipped_ns)
		alert->kinds[ALERT_SKIPPING].chances++;
	if (is_paused != alert->is_paused)
		alert->kinds[ALERT_OVERDUE].chances++;
	if (alert->skips == 0 && skips > 0 && reason != DTSS_SLOT_PAUSED && skipped_ns % 1000000000 == 0 &&
	    skipped_ns > 2 * SIM_PAST_SLOT_NS)
		alert->kinds[ALERT_SKIPPING].due = 1;
	alert->is_paused = is_paused;
	alert->runs = runs;
	alert->skips = skips;
}

void judge_alert_value(struct sim *s, const struct dtss_value_record *r, uint32_t flags)
{
	const int exists = !(flags & DTSS_RECORD_DELETE);
	struct judge_alert *alert;

	if (!client_schedules_notify(s))
		return;
	if (strncmp(r->name, "notice/", 7) == 0 && r->name[7] >= '8') {
		alert_kept(s, r, flags);
	} else if (strncmp(r->name, "schedule/s", 10) == 0) {
		alert = &s->judge.alerts[r->name[10] - '0'];
		alert->kinds[ALERT_SKIPPING].chances += ALERT_MANY;
		alert->kinds[ALERT_OVERDUE].chances += ALERT_MANY;
	} else if (strncmp(r->name, "slots/s", 7) == 0 && exists) {
		alert_progress(&s->judge.alerts[r->name[7] - '0'], r);
	} else if (strncmp(r->name, "expect/s", 8) == 0) {
		const uint32_t is_overdue = exists && ((const uint8_t *)r->data)[8];

		alert = &s->judge.alerts[r->name[8] - '0'];
		alert->kinds[ALERT_OVERDUE].due |= is_overdue > alert->is_overdue;
		alert->kinds[ALERT_OVERDUE].chances += is_overdue < alert->is_overdue;
		alert->is_overdue = is_overdue;
	}
}

void judge_alert_success(struct sim *s, uint32_t schedule)
{
	s->judge.alerts[schedule].kinds[ALERT_OVERDUE].chances++;
}

void judge_alert_event(struct sim *s, const struct dtss_event *e)
{
	const struct judge_task *t = judge_task(s, e->task);

	if (t->schedule && e->to == DTSS_TASK_SUCCEEDED)
		judge_alert_success(s, t->schedule - 1);
}

void judge_alert_settle(struct sim *s)
{
	for (uint32_t i = 0; i < SIM_SCHEDULES * ALERT_KINDS; i++) {
		struct judge_alert_kind *k = &s->judge.alerts[i / ALERT_KINDS].kinds[i % ALERT_KINDS];

		if (k->made < k->due)
			sim_violate(s, "S65", "a notification about a schedule is missing", i / ALERT_KINDS,
				    i % ALERT_KINDS);
		if (k->made > k->is_armed + k->chances)
			sim_violate(s, "S65", "a schedule notified twice", i / ALERT_KINDS, i % ALERT_KINDS);
		k->is_armed = k->made < k->is_armed + k->chances;
		k->made = k->due = k->chances = 0;
	}
}
