/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/rfc3339.h"
#include "common/units.h"
#include "dtssd/lists/listing.h"
#include "dtssd/summary/summary.h"

/* GET /api/v2/usage */
#define DAY_NS (INT64_C(1000000) * DTSS_USAGE_DAY_MS)
#define DATE_LEN 10

struct row {
	struct dtss_usage usage; /* first */
	const char *day;
	char text[RFC3339_LEN];
};

struct report {
	struct row *rows;
	size_t count;
	struct row total;
};

#define AMOUNT(member) JSON_MEMBER(struct dtss_usage, member), .kind = &kind_number, .flags = JSON_THERE
static const struct json_field row_fields[] = {
	{ JSON_MEMBER(struct row, day), .kind = &kind_text, .about = "With by=day: the date in UTC, e.g. 2027-01-31" },
	{ JSON_MEMBER(struct dtss_usage, owner), .kind = &kind_text,
	  .about = "With by=owner; absent for tasks without an owner" },
	{ JSON_MEMBER(struct dtss_usage, queue), .kind = &kind_text,
	  .about = "With by=queue; absent for the queues beyond the limit of a day" },
	{ AMOUNT(tasks), .about = "Tasks and array indices whose first attempt was assigned in the period" },
	{ AMOUNT(attempts), .about = "Attempts that were assigned in the period" },
	{ AMOUNT(wall_ms), .about = "Time from the assignment of each attempt to its end" },
	{ AMOUNT(cpu_reserved_ms), .about = "Wall time multiplied by the reserved CPUs" },
	{ AMOUNT(cpu_used_ms), .about = "CPU time that the agents measured for finished attempts" },
	{ AMOUNT(memory_gib_ms), .about = "Wall time multiplied by the reserved memory in GiB" },
	{ AMOUNT(gpu_ms), .about = "Wall time multiplied by the reserved GPUs" },
};
static const struct json_shape row_shape = { JSON_SHAPE("Usage", row_fields, struct row), .tolerant = 1 };

static const struct json_field report_fields[] = {
	{ .name = "rows",
	  .kind = &kind_objects,
	  JSON_MANY(struct report, rows, count),
	  .flags = JSON_THERE,
	  .of = &row_shape,
	  .about = "Sorted by day, owner and queue" },
	{ JSON_MEMBER(struct report, total), .kind = &kind_object, .flags = JSON_THERE, .of = &row_shape },
};
const struct json_shape api_usage_report = { JSON_SHAPE("UsageReport", report_fields, struct report), .tolerant = 1 };

struct parameters {
	const char *by, *since, *until, *owner, *queue;
};
#define PARAMETER(member) JSON_MEMBER(struct parameters, member), .kind = &kind_text
static const struct json_field parameter_fields[] = {
	{ PARAMETER(by), .about = "Group by day, owner or queue, or by several, separated by commas (default: owner)" },
	{ PARAMETER(since),
	  .about = "First day in UTC: a date, or the day of a time or an age, e.g. 2027-01-01 or 30d" },
	{ PARAMETER(until), .about = "The day after the last one, in the same forms" },
	{ PARAMETER(owner), .about = "Only the tasks of this owner" },
	{ PARAMETER(queue), .about = "Only the tasks in this queue" },
};
const struct json_shape api_usage_query = { JSON_SHAPE("UsageQuery", parameter_fields, struct parameters) };

static void reply_report(struct exchange *x, const struct dtss_answer *answer)
{
	const struct dtss_usage_report *found = answer->u.usage;
	struct report report = { calloc(found->count + 1, sizeof *report.rows),
				 found->count,
				 { .usage = *found->total } };

	if (!report.rows) {
		reply_nomem(x);
		return;
	}
	for (size_t i = 0; i < found->count; i++) {
		struct row *row = &report.rows[i];

		row->usage = *found->rows[i];
		rfc3339_format(row->text, (int64_t)(row->usage.day * DAY_NS), 0);
		row->text[DATE_LEN] = '\0';
		row->day = row->usage.day ? row->text : NULL;
	}
	reply_object(x, MHD_HTTP_OK, &api_usage_report, &report);
	free(report.rows);
}

/* Both ends are rounded alike, so that adjacent periods share no day. People write 23:59:59 for the following midnight. */
static int read_day(struct exchange *x, const char *field, const char *text, uint64_t *ret_day)
{
	char midnight[RFC3339_LEN];
	int64_t ns, ms;

	if (!text)
		return 0;
	snprintf(midnight, sizeof midnight, "%.10sT00:00:00Z", text);
	if (units_time_ms(text, DTSS_DURATION_MS_MAX, &ms) == 0)
		ns = x->server->now.wall_ns - ms * 1000000;
	else if (rfc3339_parse(strlen(text) == DATE_LEN ? midnight : text, &ns) != 0)
		return reply_field(x, DTSS_E_INVALID, field,
				   "a date such as 2027-01-31, an RFC 3339 time, or an age such as 30d");
	*ret_day = ns >= DAY_NS ? (uint64_t)(ns / DAY_NS + (ns % DAY_NS >= DAY_NS - NS_PER_S)) :
				  1; /* 0 would mean no limit. */
	return 0;
}

static const char *key_name(uint32_t bit)
{
	switch (1U << bit) {
	case DTSS_USAGE_BY_DAY:
		return "day";
	case DTSS_USAGE_BY_OWNER:
		return "owner";
	default:
		return "queue";
	}
}

void api_usage(struct exchange *x)
{
	static const struct listing_choice keys = { "by", key_name, 0, 3 };
	struct dtss_usage_query query = { .size = sizeof query };
	struct parameters given = { 0 };

	if (exchange_query(x, &given) != 0 ||
	    listing_read_set(x, &keys, given.by ? given.by : "owner", &query.by) != 0 ||
	    read_day(x, "since", given.since, &query.since_day) != 0 ||
	    read_day(x, "until", given.until, &query.until_day) != 0)
		return;
	query.owner = given.owner;
	query.queue = given.queue;
	exchange_fetch(x, &(struct dtss_request){ .type = DTSS_REQUEST_USAGE, .u.usage = &query }, reply_report);
}
