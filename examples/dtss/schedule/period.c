/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/period.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/rfc3339.h"
#include "dtss/client/again.h"
#include "dtss/schedule/schedules.h"
#include "dtss/tasks/view.h"

/* Returns 0, or -1 if the scheduler did not provide the file, as release 0.2 does not. */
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

const char *period_heading(const struct period *p, char *buf, size_t cap)
{
	snprintf(buf, cap, "SCHEDULED (%s)", p->zone.name[0] ? p->zone.name : "local time");
	return buf;
}
