/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_schedule_times.h"

#include <stdlib.h>
#include "common/rfc3339.h"
#include "common/slots.h"

#define LIMIT_DEFAULT 10

struct times_query {
	int64_t from_ns, to_ns;
	uint32_t limit, periods;
};
static const struct json_field query_fields[] = {
	{ .name = "from",
	  .kind = &kind_time,
	  JSON_AT(struct times_query, from_ns),
	  .about = "Start of the period, inclusive (default: now)" },
	{ .name = "to",
	  .kind = &kind_time,
	  JSON_AT(struct times_query, to_ns),
	  .about = "End of the period, exclusive (default: no end)" },
	{ JSON_MEMBER(struct times_query, limit), .kind = &kind_number, .min = 1, .max = SLOTS_MAX,
	  .about = "Maximum number of times to return (default: 10)" },
	{ JSON_MEMBER(struct times_query, periods), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to also return the period of each time" },
};
const struct json_shape api_schedule_times_query = { JSON_SHAPE("ScheduleTimesQuery", query_fields,
								struct times_query) };

struct times {
	char description[256];
	int64_t *all_ns;
	struct slot_period *periods;
	size_t count, period_count;
	int64_t next_ns;
};

static void times_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct times *times = base;
	char time[RFC3339_LEN];

	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < times->count; i++) {
		rfc3339_format(time, times->all_ns[i], 0);
		text_string(t, time);
	}
	text_close(t, ']');
}

static const struct json_field period_fields[] = {
	{ .name = "from", .kind = &kind_time, JSON_AT(struct slot_period, from_ns) },
	{ .name = "to", .kind = &kind_time, JSON_AT(struct slot_period, to_ns), .about = "Exclusive" },
};
static const struct json_shape period_shape = { JSON_SHAPE("SchedulePeriod", period_fields, struct slot_period),
						.tolerant = 1 };

static const struct json_field page_fields[] = {
	{ JSON_MEMBER(struct times, description), .kind = &kind_text, .flags = JSON_WITHIN,
	  .about = "The cron expression in words; absent if the schedule has none" },
	{ .name = "times",
	  .kind = &kind_texts,
	  .write = times_write,
	  JSON_MANY(struct times, all_ns, count),
	  .flags = JSON_THERE,
	  .about = "The scheduled times in RFC 3339 format, oldest first" },
	{ .name = "periods",
	  .kind = &kind_objects,
	  JSON_MANY(struct times, periods, period_count),
	  .of = &period_shape,
	  .about = "For each time, the period in which a run makes its backfill unnecessary" },
	{ .name = "next",
	  .kind = &kind_time,
	  JSON_AT(struct times, next_ns),
	  .about = "Present if the period may have more times; pass it as the parameter from to get the next page" },
};
const struct json_shape api_schedule_times_page = { JSON_SHAPE("ScheduleTimes", page_fields, struct times),
						    .tolerant = 1 };

/* Returns 0 or a negative DTSS_E_*. */
static int list_times(const struct dtss_schedule_view *view, const struct times_query *query, struct times *times)
{
	const struct dtss_schedule *schedule = view->schedule;
	struct dtss_zone stored;
	const struct dtss_zone *zone = schedule->zone_len > 0 ? &stored : NULL;
	struct slot_period period = { 0 };
	struct dtss_cron cron;
	int64_t at;

	if (!schedule->when || dtss_cron_parse(&cron, schedule->when, NULL) != 0)
		return 0;
	if (zone && dtss_zone_open(&stored, schedule->zone_data, schedule->zone_len) != 0)
		return DTSS_E_CORRUPT;
	times->all_ns = calloc(query->limit, sizeof *times->all_ns);
	times->periods = calloc(query->limit, sizeof *times->periods);
	if (!times->all_ns || !times->periods)
		return DTSS_E_NOMEM;
	if (dtss_cron_words(&cron, times->description, sizeof times->description) >= (int)sizeof times->description)
		times->description[0] = '\0';
	at = slots_start(view, &cron, query->from_ns);
	for (size_t seen = 0; dtss_cron_next(&cron, zone, schedule->rules, at, &at) == 0 && at < query->to_ns; seen++) {
		if (seen == SLOTS_MAX || times->count == query->limit) {
			times->next_ns = at;
			break;
		}
		if (!slots_excluded(schedule, zone, at))
			times->all_ns[times->count++] = at;
	}
	while (query->periods && times->period_count < times->count) {
		slots_period(view, &cron, zone, times->all_ns[times->period_count], &period);
		times->periods[times->period_count++] = period;
	}
	return 0;
}

static void schedule_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct times times = { 0 };
	int rc = answer->result;

	if (rc == DTSS_E_NOT_FOUND)
		reply_error(x, rc, "there is no schedule %s", x->segment);
	else if (rc != 0)
		reply_refusal(x, answer, NULL);
	else if ((rc = list_times(answer->u.schedules.views, x->state, &times)) != 0)
		reply_error(x, rc, "cannot list the times of schedule %s: %s", x->segment, dtss_strerror(rc));
	else
		reply_object(x, MHD_HTTP_OK, &api_schedule_times_page, &times);
	free(times.all_ns);
	free(times.periods);
}

void api_schedule_times(struct exchange *x)
{
	const struct dtss_schedule_request get = { .size = sizeof get, .what = DTSS_SCHEDULE_GET, .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &get };
	struct times_query *query = exchange_state(x, sizeof *query, free);

	if (!query)
		return;
	*query = (struct times_query){ dtss_now().wall_ns, INT64_MAX, LIMIT_DEFAULT, 0 };
	if (exchange_query(x, query) != 0)
		return;
	if (query->from_ns >= query->to_ns) {
		reply_field(x, DTSS_E_INVALID, "to", "a time that is later than the parameter from (default: now)");
		return;
	}
	exchange_ask(x, &request, schedule_answered);
}
