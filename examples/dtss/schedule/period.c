/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/period.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/rfc3339.h"
#include "dtss/client/again.h"
#include "dtss/client/runs.h"
#include "dtss/client/schedule_path.h"
#include "dtss/schedule/schedules.h"
#include "dtss/view/view.h"

#define FREQUENT_RUNS 100

/* Returns 0, or -1 if the scheduler did not provide the file. */
static int open_stored_zone(const struct cli *cli, const json_t *schedule, struct zoneinfo *zone)
{
	char *path = schedule_path(task_text(schedule, "name"), "/zone");
	struct call call = { .quiet = 1 };
	const char *hex = path && call_ask(cli, &call, "GET", path, NULL) == 0 ? task_text(call.json, "data") : "";
	int rc;

	*zone = (struct zoneinfo){ .len = strlen(hex) / 2, .bytes = malloc(strlen(hex) / 2 + 1) };
	for (size_t i = 0; zone->bytes && i < zone->len; i++)
		zone->bytes[i] = (char)strtol((const char[]){ hex[2 * i], hex[2 * i + 1], '\0' }, NULL, 16);
	rc = zone->bytes && zone->len > 0 && dtss_zone_open(&zone->zone, zone->bytes, zone->len) == 0 ? 0 : -1;
	if (rc != 0)
		zoneinfo_close(zone);
	free(path);
	call_fini(&call);
	return rc;
}

static int read_time(const struct period *p, const char *option, const char *text, int64_t *ns)
{
	*ns = text ? dtss_now().wall_ns : 0;
	if (!text || zoneinfo_time(text, p->clocks, ns) == 0)
		return 0;
	say("%s: expected a time such as '2027-01-05 03:00', not \"%.64s\"", option, text);
	return -1;
}

int period_open(struct period *p, const struct cli *cli, const json_t *schedule)
{
	const char *tz = task_text(schedule, "tz"), *name = tz[0] ? tz : "UTC";
	struct problem problem = { 0 };

	*p = (struct period){ 0 };
	if (tz[0] && open_stored_zone(cli, schedule, &p->zone) == 0) {
		snprintf(p->zone.name, sizeof p->zone.name, "%s", tz);
	} else if (zoneinfo_open(&p->zone, schedule ? name : NULL, &problem) != 0) {
		say("%s", problem.sentence);
		return -1;
	}
	p->clocks = p->zone.bytes ? &p->zone.zone : NULL;
	if (read_time(p, "--from", cli->cron.from, &p->from_ns) != 0 ||
	    read_time(p, "--to", cli->cron.to, &p->to_ns) != 0)
		return -1;
	if (!cli->cron.to || p->from_ns < p->to_ns)
		return 0;
	say("--to must be later than --from; to select a single day, give the next day as --to");
	return -1;
}

void period_close(struct period *p)
{
	zoneinfo_close(&p->zone);
}

int period_limit_to_past(struct period *p)
{
	const int64_t now_ns = dtss_now().wall_ns;

	if (p->to_ns == 0 || p->to_ns > now_ns)
		p->to_ns = now_ns;
	if (p->from_ns < p->to_ns)
		return 0;
	say("--from must be in the past");
	return -1;
}

const char *period_text(const struct period *p, int64_t wall_ns, int people, char buf[PERIOD_TEXT_LEN])
{
	const int minutes = p->clocks ? dtss_zone_offset(p->clocks, wall_ns) / 60 : 0;
	char *suffix;

	rfc3339_format(buf, wall_ns + minutes * INT64_C(60000000000), 0);
	suffix = strchr(buf, 'Z');
	if (people) {
		*strchr(buf, 'T') = ' ';
		*suffix = '\0';
	} else if (minutes != 0) {
		snprintf(suffix, PERIOD_TEXT_LEN - (size_t)(suffix - buf), "%c%02d:%02d", minutes < 0 ? '-' : '+',
			 abs(minutes) / 60, abs(minutes) % 60);
	}
	return buf;
}

/* Compares the run's own local time with the time that the period's zone has at wall_ns. */
static int compare_local(const struct period *p, const json_t *run, int64_t wall_ns)
{
	char text[PERIOD_TEXT_LEN];

	return strncmp(task_text(run, "local_time"), period_text(p, wall_ns, 0, text), WALL_LEN);
}

static int has_other_zone(const struct period *p, const json_t *run)
{
	return task_text(run, "local_time")[0] && compare_local(p, run, task_time(run, "scheduled")) != 0;
}

void period_run_text(const struct period *p, const json_t *run, int people, char buf[PERIOD_TEXT_LEN])
{
	if (p->follows_runs && has_other_zone(p, run))
		snprintf(buf, PERIOD_TEXT_LEN, "%s", task_text(run, "local_time"));
	else
		period_text(p, task_time(run, "scheduled"), people, buf);
}

static int move_bound(const struct period *p, const struct cli *cli, const char *schedule, const char *text,
		      int64_t *ns)
{
	const int64_t given_ns = *ns;
	struct runs_query query = { .schedule = schedule, .to_ns = given_ns, .limit = FREQUENT_RUNS };
	struct call call = { .quiet = 1 };
	json_t *runs, *run;
	size_t i;
	int rc;

	if (!text || rfc3339_parse(text, &query.from_ns) == 0 || given_ns <= ZONES_APART_NS ||
	    given_ns > INT64_MAX - ZONES_APART_NS)
		return 0;
	runs = json_array();
	query.from_ns = given_ns - ZONES_APART_NS;
	rc = runs_list(cli, &call, &query, runs);
	/* Reading two days of a frequent schedule is slow, so the run before the bound decides whether that is needed. */
	if (rc == 0 && (json_array_size(runs) < FREQUENT_RUNS || has_other_zone(p, json_array_get(runs, 0)))) {
		query.to_ns += ZONES_APART_NS;
		query.limit = 0;
		rc = runs_list(cli, &call, &query, runs);
	}
	json_array_foreach (runs, i, run) {
		const int64_t run_ns = task_time(run, "scheduled");
		const int is_before = compare_local(p, run, given_ns) < 0;

		if (has_other_zone(p, run) && is_before != (run_ns < *ns))
			*ns = is_before ? run_ns + 1 : run_ns - 1;
	}
	if (rc != 0)
		(void)call_tell_quiet(cli, &call);
	json_decref(runs);
	call_fini(&call);
	return rc;
}

int period_follow_runs(struct period *p, const struct cli *cli, const char *schedule)
{
	p->follows_runs = 1;
	if (move_bound(p, cli, schedule, cli->cron.from, &p->from_ns) != 0 ||
	    move_bound(p, cli, schedule, cli->cron.to, &p->to_ns) != 0)
		return -1;
	if (cli->cron.to && p->to_ns <= p->from_ns) /* The period has no run, but it must stay valid. */
		p->to_ns = p->from_ns + 1;
	return 0;
}

const char *period_heading(const struct period *p, char *buf, size_t cap)
{
	snprintf(buf, cap, "SCHEDULED (%s)", p->zone.name[0] ? p->zone.name : "local time");
	return buf;
}
