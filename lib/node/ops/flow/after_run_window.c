/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "cron/cron.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/schedule/schedule_rename.h"

/* Finds the day or the time whose runs a task waits for. cron/cron.h explains local seconds. */

#define WINDOW_LABEL "dtss:submitted"
#define WINDOW_LOCAL_MAX INT64_C(8800000000) /* Nanoseconds overflow 13 years later. */

/* A task's own scheduled time, and the clock by which its days are counted. */
struct window_clock {
	int64_t ns;
	const struct dtss_zone *zone; /* NULL: the offset from UTC is always fixed_s. */
	int64_t fixed_s;
};

const struct node_schedule *after_run_target(const struct dtss_node *n, const struct dtss_principal *p,
					     const char *name)
{
	size_t at;
	const struct node_schedule *one = schedule_find(n, schedule_name_awaited(n, name, UINT64_MAX), &at);

	return one != NULL && dtss_principal_may_schedule(p, DTSS_RIGHT_READ, &one->plan.def) ? one : NULL;
}

/* All tries of a run mean the same schedule, even if another has taken its name since. */
static const char *window_name(const struct dtss_node *n, const struct dtss_task_view *task, const char *name)
{
	const char *group = run_of_spec(n, task->spec);
	const struct node_run *entry = group != NULL ? run_find(n, group) : NULL;
	uint64_t id = entry != NULL ? entry->record.run.id : workflow_run_of_label(task->spec);

	if (id == 0)
		id = task->id.v != 0 ? task->id.v : UINT64_MAX;
	return name != NULL ? schedule_name_awaited(n, name, id) : NULL;
}

const char *after_run_name(const struct dtss_node *n, const struct dtss_task_view *task)
{
	return window_name(n, task, task->spec->after_run);
}

static int64_t window_local(const struct window_clock *clock)
{
	return cron_floor(clock->ns, CRON_SECOND_NS) + dtss_zone_offset(clock->zone, clock->ns) + clock->fixed_s;
}

/* Returns the first instant at which the clock has reached a local second, which it may skip or show twice. */
static int64_t window_instant(const struct window_clock *clock, int64_t local)
{
	struct zone_span span = { .end = local - INT64_C(2) * CRON_DAY_S };
	struct zone zone;
	int64_t utc;

	zone_unpack(&zone, clock->zone);
	do {
		zone_span(&zone, span.end, &span);
		utc = local - span.offset_s - clock->fixed_s;
	} while (utc >= span.end);
	return (utc > span.begin ? utc : span.begin) * CRON_SECOND_NS;
}

/* Reads "Z" or "+02:00". */
static int window_parse_offset(const char *text, int64_t *ret_s)
{
	char date[] = "1970-01-01T00:00";
	const char *end;

	if (strlen(text) == strlen("+00:00") && (text[0] == '+' || text[0] == '-'))
		memcpy(strchr(date, 'T') + 1, text + 1, sizeof "00:00");
	else if (strcmp(text, "Z") != 0)
		return 0;
	if (cron_read_date(date, &end, ret_s) != 0 || *end != '\0')
		return 0;
	*ret_s *= text[0] == '-' ? -1 : 1;
	return 1;
}

/* An offset that contradicts the zone wins, so a task keeps its day when its schedule moves to another zone. */
static int window_parse(struct window_clock *clock, const char *text)
{
	int64_t local, offset_s;

	if (cron_read_date(text, &text, &local) != 0 || local < 0 || local > WINDOW_LOCAL_MAX)
		return 0;
	if (*text == '.')
		for (text++; *text >= '0' && *text <= '9';)
			text++;
	if (*text == '\0') {
		clock->ns = window_instant(clock, local);
		return 1;
	}
	if (!window_parse_offset(text, &offset_s))
		return 0;
	clock->ns = (local - offset_s) * CRON_SECOND_NS;
	if (window_local(clock) != local)
		*clock = (struct window_clock){ clock->ns, NULL, offset_s };
	return 1;
}

static void window_select(struct window_clock clock, const struct dtss_task_spec *spec, struct run_window *window)
{
	const int64_t days_ms = spec->after_run_offset_ms % AFTER_RUN_DAY_MS == 0 ? spec->after_run_offset_ms : 0;
	int64_t local;

	clock.ns += (spec->after_run_offset_ms - days_ms) * (int64_t)NS_PER_MS;
	local = window_local(&clock) + days_ms / 1000;
	window->day = cron_floor(local, CRON_DAY_S);
	if (spec->after_run_same_time) {
		window->times.first_ns = window->times.last_ns = days_ms != 0 ? window_instant(&clock, local) :
										clock.ns;
	} else {
		window->times.first_ns = window_instant(&clock, window->day * CRON_DAY_S);
		window->times.last_ns = window_instant(&clock, (window->day + 1) * CRON_DAY_S) - 1;
	}
}

static int window_is_scheduled(const struct node_schedule *one, int64_t ns)
{
	const struct timetable t = schedule_timetable(one);

	return timetable_count(&t, (struct span){ ns, ns }, 1, &ns) > 0;
}

int after_run_is_abandoned(const struct node_schedule *one, const struct dtss_run *run)
{
	return one != NULL && run->state == DTSS_RUN_CANCELLED && run->local_time != NULL &&
	       run->scheduled_ns % CRON_SECOND_NS == 0 && !window_is_scheduled(one, run->scheduled_ns);
}

int after_run_is_replaced(const struct node_schedule *one, const struct dtss_run_page *page, size_t i)
{
	const struct dtss_run *run = page->runs[i], *other;

	for (size_t at = after_run_is_abandoned(one, run) ? page->count : 0; at-- > 0;)
		if ((other = page->runs[at])->created_ns >= run->finished_ns && other->local_time != NULL &&
		    strncmp(run->local_time, other->local_time, strlen("2027-01-05")) == 0 &&
		    window_is_scheduled(one, other->scheduled_ns))
			return 1;
	return 0;
}

int after_run_includes(const struct dtss_node *n, const struct run_window *window, const struct dtss_run *run)
{
	const struct span times = window->times;
	const struct node_schedule *one = after_run_target(n, NULL, run->schedule);
	const int has_instant = after_run_has(times, run->scheduled_ns);
	struct window_clock task = { run->scheduled_ns, NULL, window->former_s }, own = { 0 };
	int64_t ns;

	if (window->clock == WINDOW_INSTANTS || one == NULL)
		return has_instant;
	if (has_instant && times.first_ns == times.last_ns)
		return 1;
	if (run->local_time == NULL || !window_parse(&own, run->local_time))
		return has_instant;
	if (window->clock == WINDOW_IN_ZONE)
		task.zone = schedule_timetable(one).zone;
	if (window_local(&task) == window_local(&own))
		return has_instant;
	ns = window_instant(&task, window_local(&own));
	/* An hourly schedule has the same instants in both zones, and no backfill could add the hour that the move skips. */
	return window_is_scheduled(one, ns) && window_is_scheduled(one, run->scheduled_ns) ? has_instant :
											     after_run_has(times, ns);
}

/* Returns the local day or hour of the clock's time. */
static struct span window_period(const struct window_clock *clock, int64_t length_s)
{
	const int64_t start = cron_floor(window_local(clock), length_s) * length_s;

	return (struct span){ window_instant(clock, start), window_instant(clock, start + length_s) - 1 };
}

uint32_t after_run_day_flags(const struct node_schedule *one, int64_t slot_ns)
{
	const struct timetable t = schedule_timetable(one);
	const struct window_clock clock = { slot_ns, t.zone, 0 };
	uint64_t count = 0;

	if (slot_ns > 0 && slot_ns / CRON_SECOND_NS < WINDOW_LOCAL_MAX)
		count = timetable_count(&t, window_period(&clock, CRON_DAY_S), RUN_DAY_TIMES_MAX + 1, &slot_ns);
	return count <= RUN_DAY_TIMES_MAX ? (uint32_t)count << RUN_DAY_TIMES_SHIFT : 0;
}

/* Sets the clock to the schedule's only time in that period. Returns 0 if it has none or several. */
static int window_only_time(const struct node_schedule *one, struct window_clock *clock, int64_t length_s)
{
	const struct timetable t = schedule_timetable(one);
	int64_t ns;

	if (timetable_count(&t, window_period(clock, length_s), 2, &ns) != 1)
		return 0;
	clock->ns = ns;
	return 1;
}

/*
 * A rerun with the latest definition adds the new offset to the old time. If the target has no such time, the offset applies to
 * the time that has replaced the old one. A daily target may have moved too, so its run counts at any hour.
 */
static void window_follow_edit(const struct dtss_node *n, const struct dtss_run *run,
			       const struct node_schedule *target, struct window_clock clock,
			       const struct dtss_task_spec *spec, struct run_window *window)
{
	const struct node_schedule *one = after_run_target(n, NULL, run->schedule);
	struct run_window moved = *window;
	char name[SCHEDULE_NAME_MAX];
	const void *data = "";
	size_t len = 0;
	struct wire_in edits;

	if (one == NULL || window_is_scheduled(target, window->times.first_ns) ||
	    (!window_only_time(one, &clock, CRON_DAY_S) && !window_only_time(one, &clock, 3600)))
		return;
	window_select(clock, spec, &moved);
	clock.ns = moved.times.first_ns;
	if (!window_is_scheduled(target, clock.ns))
		return;
	schedule_value_name(name, "former/", target->plan.def.name);
	(void)value_get(n->sched, name, &data, &len);
	edits = wire_part(data, len);
	if (moved.day == window->day && window_only_time(target, &clock, CRON_DAY_S))
		window->times = window_period(&clock, CRON_DAY_S);
	else if ((int64_t)wire_get64(&edits) <= run->created_ns) /* The target still has the same times. */
		*window = moved;
}

int after_run_window(const struct dtss_node *n, const struct dtss_principal *owner, const struct dtss_task_view *task,
		     struct run_window *ret_window)
{
	const struct dtss_task_spec *spec = task->spec;
	const char *own = window_name(n, task, slot_label(spec, SLOT_LABEL_SCHEDULE));
	const char *local = run_variable(spec, AFTER_RUN_LOCAL);
	const char *first = slot_label(spec, own != NULL ? SLOT_LABEL : WINDOW_LABEL), *group = run_of_spec(n, spec);
	const struct node_schedule *target = after_run_target(n, owner, after_run_name(n, task));
	const struct node_schedule *one = own != NULL ? after_run_target(n, NULL, own) : target;
	const struct node_run *entry = group != NULL ? run_find(n, group) : NULL;
	const struct dtss_zone *zone = one != NULL ? schedule_timetable(one).zone : NULL;
	struct window_clock clock = { 0, zone, 0 };

	if (entry != NULL)
		clock.ns = entry->record.run.scheduled_ns;
	else if (first == NULL || !slot_parse(first, &clock.ns))
		clock.ns = task->created_ns;
	if (local != NULL && !window_parse(&clock, local))
		return 0;
	ret_window->is_own = own != NULL && strcmp(own, after_run_name(n, task)) == 0;
	ret_window->is_manual = entry != NULL && entry->record.run.trigger == DTSS_TRIGGER_MANUAL;
	ret_window->former_s = (int32_t)clock.fixed_s;
	ret_window->clock = clock.zone == zone && clock.fixed_s == 0 ? WINDOW_IN_ZONE : WINDOW_IN_FORMER_ZONE;
	window_select(clock, spec, ret_window);
	if (spec->after_run_same_time && entry != NULL && entry->record.run.schedule != NULL && target != NULL &&
	    ret_window->clock == WINDOW_IN_ZONE && entry->record.run.tries > 1)
		window_follow_edit(n, &entry->record.run, target, clock, spec, ret_window);
	if (one == NULL || target == NULL || (own == NULL && ret_window->clock != WINDOW_IN_ZONE) ||
	    dtss_zone_offset(zone, clock.ns) != dtss_zone_offset(schedule_timetable(target).zone, clock.ns))
		ret_window->clock = WINDOW_INSTANTS;
	return 1;
}

void after_run_keep_day(struct keep *k, struct dtss_task_spec *spec, int64_t created_ns)
{
	char text[SLOT_TEXT_MAX];

	if (!spec_has_text(spec->after_run) || slot_label(spec, SLOT_LABEL_SCHEDULE) != NULL ||
	    slot_label(spec, WINDOW_LABEL) != NULL)
		return;
	slot_text(text, created_ns - created_ns % (int64_t)NS_PER_MS);
	run_set_label(k, spec, WINDOW_LABEL, keep_string(k, text));
}
