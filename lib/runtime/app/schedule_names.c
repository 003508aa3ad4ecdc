/* SPDX-License-Identifier: MIT */
#include "runtime/app/schedule_names.h"
#include <stdlib.h>
#include <string.h>

struct app_schedule {
	struct app_schedule *next;
	uint32_t missed, overlap;
	size_t len;
	char bytes[]; /* the name, the cron expression and the zone, each with its NUL, and then the encoded task */
};

static struct app_schedule *schedule_names_new(const struct dtss_schedule *schedule)
{
	const char *const texts[] = { schedule->name, schedule->when, schedule->zone != NULL ? schedule->zone : "" };
	const size_t count = sizeof texts / sizeof texts[0], task_len = dtss_spec_encode(schedule->task, NULL, 0);
	struct app_schedule *made;
	size_t len = task_len;
	char *at;

	for (size_t i = 0; i < count; i++)
		len += strlen(texts[i]) + 1;
	made = malloc(sizeof *made + len);
	if (made == NULL)
		return NULL;
	made->next = NULL;
	made->missed = schedule->missed;
	made->overlap = schedule->overlap;
	made->len = len;
	at = made->bytes;
	for (size_t i = 0; i < count; i++)
		at = stpcpy(at, texts[i]) + 1;
	(void)dtss_spec_encode(schedule->task, at, task_len);
	return made;
}

static int schedule_names_same(const struct app_schedule *a, const struct app_schedule *b)
{
	return a->missed == b->missed && a->overlap == b->overlap && a->len == b->len &&
	       memcmp(a->bytes, b->bytes, a->len) == 0;
}

/* Returns the link to the definition of this name, or else the end of the list. The caller holds the lock. */
static struct app_schedule **schedule_names_find(struct dtss_app *app, const char *name)
{
	struct app_schedule **link = &app->schedules;

	while (*link != NULL && strcmp((*link)->bytes, name) != 0)
		link = &(*link)->next;
	return link;
}

int app_schedule_name_take(struct dtss_app *app, const struct dtss_schedule *schedule)
{
	struct app_schedule *made = schedule_names_new(schedule), **link;
	int is_free, is_same;

	if (made == NULL)
		return app_no_memory();
	pthread_mutex_lock(&app->lock);
	link = schedule_names_find(app, schedule->name);
	is_free = *link == NULL;
	is_same = !is_free && schedule_names_same(*link, made);
	if (is_free)
		*link = made;
	pthread_mutex_unlock(&app->lock);
	if (is_free)
		return 1;
	free(made);
	if (is_same)
		return 0;
	return app_fail(DTSS_E_CONFLICT,
			"a second schedule of the job \"%s\" would replace the first; give it its own options.name, "
			"or set options.name to the job's name to replace the first",
			schedule->name);
}

void app_schedule_name_release(struct dtss_app *app, const char *name)
{
	struct app_schedule **link, *found;

	pthread_mutex_lock(&app->lock);
	link = schedule_names_find(app, name);
	found = *link;
	if (found != NULL)
		*link = found->next;
	pthread_mutex_unlock(&app->lock);
	free(found);
}

void app_schedule_names_free(struct dtss_app *app)
{
	while (app->schedules != NULL) {
		struct app_schedule *first = app->schedules;

		app->schedules = first->next;
		free(first);
	}
}
