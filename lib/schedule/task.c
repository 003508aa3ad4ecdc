/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/turn.h"
#include "cron/cron.h"
#include "schedule/schedule.h"

static char *put_digits(char *at, uint64_t number, int width)
{
	int i;

	for (i = width - 1; i >= 0; i--, number /= 10)
		at[i] = (char)('0' + number % 10);
	return at + width;
}

/* RFC 3339, in UTC: it says the same everywhere. Milliseconds stand there if there are any: of what was run by hand. */
void slot_text(char *at, int64_t ns)
{
	int64_t second = cron_floor(ns, INT64_C(1000000000)), day = cron_floor(second, CRON_DAY_S);
	uint64_t of_day = (uint64_t)(second - day * CRON_DAY_S);
	struct cron_date date = cron_day_date(day);

	at = put_digits(at, (uint64_t)date.year, 4);
	*at++ = '-';
	at = put_digits(at, date.month, 2);
	*at++ = '-';
	at = put_digits(at, date.day, 2);
	*at++ = 'T';
	at = put_digits(at, of_day / 3600, 2);
	*at++ = ':';
	at = put_digits(at, of_day / 60 % 60, 2);
	*at++ = ':';
	at = put_digits(at, of_day % 60, 2);
	if (ns != second * INT64_C(1000000000)) {
		*at++ = '.';
		at = put_digits(at, (uint64_t)(ns - second * INT64_C(1000000000)) / 1000000, 3);
	}
	*at++ = 'Z';
	*at = '\0';
}

static int64_t get_digits(const char *at, int width)
{
	int64_t number = 0;

	while (width-- > 0)
		number = number * 10 + (unsigned char)(*at++ - '0') % 10;
	return number;
}

int slot_parse(const char *text, int64_t *ret_ns)
{
	const size_t len = strlen(text);
	char same[SLOT_TEXT_MAX];
	struct cron_date date;
	int64_t seconds;

	if (len != strlen("2027-01-05T03:00:00Z") && len != strlen("2027-01-05T03:00:00.250Z"))
		return 0;
	date.year = (int32_t)get_digits(text, 4);
	date.month = (uint32_t)get_digits(text + 5, 2);
	date.day = (uint32_t)get_digits(text + 8, 2);
	if (date.year < 1700 || date.year > 2250 || date.month < 1 || date.month > 12 || date.day < 1 || date.day > 31)
		return 0;
	seconds = cron_date_day(&date) * CRON_DAY_S + get_digits(text + 11, 2) * 3600 + get_digits(text + 14, 2) * 60 +
		  get_digits(text + 17, 2);
	*ret_ns = seconds * CRON_SECOND_NS + (text[19] == '.' ? get_digits(text + 20, 3) * 1000000 : 0);
	slot_text(same, *ret_ns);
	return strcmp(same, text) == 0;
}

/* The same instant on the clocks of a zone. RFC 3339 has no seconds in an offset. */
static void slot_local_text(char *at, int64_t ns, const struct dtss_zone *zone)
{
	const int32_t minutes = dtss_zone_offset(zone, ns) / 60;
	const uint64_t away = (uint64_t)(minutes < 0 ? -minutes : minutes);

	slot_text(at, ns + CRON_SECOND_NS * 60 * minutes);
	at += strlen(at) - 1;
	*at++ = minutes < 0 ? '-' : '+';
	at = put_digits(at, away / 60, 2);
	*at++ = ':';
	*put_digits(at, away % 60, 2) = '\0';
}

/* Another pair behind the others, unless there is no room, or it has one of that name. */
static const struct dtss_pair *pair_add(struct dtss_pair *room, size_t max, const struct dtss_pair *pairs,
					size_t *count, const char *name, const char *value)
{
	size_t i;

	for (i = 0; i < *count; i++)
		if (strcmp(pairs[i].name, name) == 0)
			return pairs;
	if (*count == max)
		return pairs;
	if (pairs != room && *count > 0)
		memcpy(room, pairs, *count * sizeof *room);
	room[*count].name = name;
	room[*count].value = value;
	++*count;
	return room;
}

/* The path of a file in place of each argument "{}": so it is one, whatever its bytes. */
static void put_path(struct slot_task *ret, const char *path)
{
	struct dtss_task_spec *spec = &ret->spec;
	size_t i;

	for (i = 0; i < spec->argc && i < DTSS_ARGC_MAX; i++)
		ret->argv[i] = strcmp(spec->argv[i], "{}") == 0 ? path : spec->argv[i];
	spec->argv = ret->argv;
}

void slot_task_make(struct slot_task *ret, const struct timetable *t, size_t index, int64_t slot_ns,
		    const char *payload)
{
	const struct plan *plan = t->plan;
	struct dtss_task_spec *spec = &ret->spec;

	slot_text(ret->when, slot_ns);
	slot_local_text(ret->local, slot_ns, t->zone);
	*spec = plan->task[index];
	if (spec->name == NULL || spec->name[0] == '\0')
		spec->name = plan->def.name;
	spec->labels = pair_add(ret->labels, DTSS_LABELS_MAX, spec->labels, &spec->label_count, SLOT_LABEL_SCHEDULE,
				plan->def.name);
	spec->labels = pair_add(ret->labels, DTSS_LABELS_MAX, spec->labels, &spec->label_count, SLOT_LABEL, ret->when);
	if (spec->argc > 0 || spec->image != NULL)
		spec->env = pair_add(ret->env, DTSS_ENV_MAX, spec->env, &spec->env_count, "DTSS_SLOT", ret->when);
	if (payload != NULL)
		spec->env = pair_add(ret->env, DTSS_ENV_MAX, spec->env, &spec->env_count,
				     signal_is_file(plan->def.signal) ? "DTSS_FILE" : "DTSS_PAYLOAD", payload);
	/* It comes last, so that it takes no room that a schedule of release 0.2 needs. */
	if ((spec->argc > 0 || spec->image != NULL || spec->after_run != NULL) &&
	    spec->env_count + (spec->array != NULL ? SPEC_ARRAY_ENVS : 0) < DTSS_ENV_MAX)
		spec->env =
			pair_add(ret->env, DTSS_ENV_MAX, spec->env, &spec->env_count, "DTSS_SLOT_LOCAL", ret->local);
	if (payload != NULL && signal_is_file(plan->def.signal))
		put_path(ret, payload);
}

void slot_task_join(struct slot_task *task, const char *group, const char *previous)
{
	struct dtss_task_spec *spec = &task->spec;

	spec->labels =
		pair_add(task->labels, DTSS_LABELS_MAX, spec->labels, &spec->label_count, DTSS_LABEL_GROUP, group);
	spec->after_group = spec->after_group != NULL ? group : previous;
}

static int slot_task_has_label_room(const struct dtss_task_spec *spec)
{
	return spec->label_count + (spec->array != NULL ? SPEC_ARRAY_LABELS : 0) < DTSS_LABELS_MAX;
}

void slot_task_in_turn(struct slot_task *task, uint64_t first, const char *tag)
{
	struct dtss_task_spec *spec = &task->spec;
	const char *scope = spec->singleton ? TURN_SINGLETON : tag;
	char *at = task->turn;
	uint64_t rest;
	int width = 1;

	if (spec->on_failure)
		return; /* It waits for the other tasks of its run, which wait for their turn. */
	if (!slot_task_has_label_room(spec))
		return; /* It still waits for the previous run. */
	for (rest = first; rest >= 10; rest /= 10)
		width++;
	at = put_digits(at, first, width);
	*at = scope != NULL ? ',' : '\0';
	if (scope != NULL)
		memcpy(at + 1, scope, strlen(scope) + 1);
	spec->labels =
		pair_add(task->labels, DTSS_LABELS_MAX, spec->labels, &spec->label_count, TURN_LABEL, task->turn);
	spec->singleton = 1;
}

void slot_task_in_backlog(struct slot_task *task, const char *schedule, enum backlog backlog)
{
	struct dtss_task_spec *spec = &task->spec;

	if (backlog != BACKLOG_NONE && slot_task_has_label_room(spec))
		spec->labels = pair_add(task->labels, DTSS_LABELS_MAX, spec->labels, &spec->label_count,
					backlog_label(backlog), schedule);
	if (backlog == BACKLOG_BACKFILL && spec->awaits == NULL)
		spec->start_deadline_ms = 0; /* It is late by intent. A wait for a signal still needs its limit. */
}

int slot_task_on(struct slot_task *task, const char *worker)
{
	struct dtss_task_spec *spec = &task->spec;
	size_t len = strlen(worker);

	if (len > DTSS_TAG_LEN_MAX - (sizeof DTSS_TAG_ON - 1) || spec->tag_count >= DTSS_TASK_TAGS_MAX)
		return DTSS_E_TOO_BIG;
	memcpy(task->on, DTSS_TAG_ON, sizeof DTSS_TAG_ON - 1);
	memcpy(task->on + sizeof DTSS_TAG_ON - 1, worker, len + 1);
	if (spec->tag_count > 0)
		memcpy(task->tags, spec->tags, spec->tag_count * sizeof *task->tags);
	task->tags[spec->tag_count++] = task->on;
	spec->tags = task->tags;
	return 0;
}
