/* SPDX-License-Identifier: MIT */
#include "dtss/token/owned.h"

#include <stdio.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/schedule/schedules.h"
#include "dtss/view/schedule.h"
#include "dtss/view/view.h"

#define SCHEDULES_NAMED_MAX 8
#define SCHEDULE_NAME_SHOWN 40
#define TASKS_COUNTED_MAX 1000
#define UNFINISHED "blocked,held,delayed,ready,leased,running"

struct owned {
	const char *name;
	size_t schedules, tasks;
	char names[SCHEDULES_NAMED_MAX * (SCHEDULE_NAME_SHOWN + 2) + 1];
};

static int take_schedule(void *ctx, const json_t *schedule)
{
	struct owned *o = ctx;
	const size_t len = strlen(o->names);

	if (strcmp(schedule_owner(schedule), o->name) == 0 && o->schedules++ < SCHEDULES_NAMED_MAX)
		snprintf(o->names + len, sizeof o->names - len, "%s%.*s", len ? ", " : "", SCHEDULE_NAME_SHOWN,
			 task_text(schedule, "name"));
	return 0;
}

static int take_task(void *ctx, json_t *task)
{
	struct owned *o = ctx;

	(void)task;
	return ++o->tasks == TASKS_COUNTED_MAX;
}

/* An admin who has revoked its own token cannot ask any more. */
static int can_ask(const struct cli *cli)
{
	struct call call = { .quiet = 1 };
	const int can = call_round(cli, &call, "GET", "/whoami", CALL_JSON, NULL) == 0 && call_succeeded(&call);

	call_fini(&call);
	return can;
}

void owned_report(const struct cli *cli, const char *name)
{
	struct owned o = { .name = name };
	struct cli asks = *cli;

	(void)filter_set(&asks, "owner", name);
	(void)filter_set(&asks, "state", UNFINISHED);
	if (!can_ask(cli) || schedules_each(&asks, take_schedule, &o) != 0 ||
	    pages_each(&asks, PAGES_OLDEST, take_task, &o) != 0) {
		say("%s is revoked, but may still own schedules and tasks; list them with dtss schedule ls and dtss ls",
		    name);
		return;
	}
	if (o.schedules > 0) {
		say("%s still owns %zu schedule%s: %s%s", name, o.schedules, o.schedules > 1 ? "s" : "", o.names,
		    o.schedules > SCHEDULES_NAMED_MAX ? ", ..." : "");
		say("schedules keep running, but their tasks can no longer use the scheduler");
		say("  list them:     dtss schedule ls --owner %s", name);
		say("  pause one:     dtss schedule pause SCHEDULE");
		say("  hand one over: dtss schedule edit SCHEDULE --owner NAME");
	}
	if (o.tasks > 0) {
		say("%s still owns %s%zu unfinished task%s", name, o.tasks == TASKS_COUNTED_MAX ? "at least " : "",
		    o.tasks, o.tasks > 1 ? "s" : "");
		say("  list them:     dtss ls --owner %s", name);
		say("  cancel them:   dtss cancel --owner %s", name);
	}
}
