/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "dtssd/relay/proxy.h"
#include "dtssd/summary/summary.h"

/*
 * GET /stats/series. The first round of each second reads the engine's counters. Everything that they have gained happened in
 * the second of the previous sample, so no timer is needed. The series are kept only in the leader's memory.
 */
#define STEPS_MAX 360

enum column { SUBMITTED, SUCCEEDED, FAILED, ASSIGNED, WAIT_US, COLUMNS };
enum range { HOUR, DAY, RANGES };

static const char *const range_names[RANGES] = { "hour", "day" };
static const struct {
	int64_t step_s;
	int64_t steps;
} ranges[RANGES] = { { 10, STEPS_MAX }, { 300, 288 } };

struct step {
	int64_t number; /* of the step since 1970; it tells a current entry of the ring from an old one */
	uint64_t values[COLUMNS];
};

struct series {
	int64_t since_ns;
	int64_t second; /* of the last sample */
	uint64_t epoch;
	uint64_t totals[COLUMNS]; /* the engine's counters at the last sample */
	struct step rings[RANGES][STEPS_MAX];
};

static void read_totals(const struct dtss_sched *sched, uint64_t totals[COLUMNS])
{
	struct dtss_queue_stats queue = { .size = sizeof queue };

	for (size_t i = 0; dtss_sched_queue_stats(sched, i, &queue) == 0; i++) {
		totals[SUBMITTED] += queue.tasks[DTSS_TASK_NEW];
		totals[SUCCEEDED] += queue.tasks[DTSS_TASK_SUCCEEDED];
		totals[FAILED] += queue.tasks[DTSS_TASK_FAILED] + queue.tasks[DTSS_TASK_EXPIRED] +
				  queue.tasks[DTSS_TASK_QUARANTINED];
		totals[WAIT_US] += queue.waits.sum_us;
		for (size_t k = 0; k < DTSS_SPANS; k++)
			totals[ASSIGNED] += queue.waits.counts[k];
	}
}

static void add_gains(struct series *series, const uint64_t totals[COLUMNS], uint64_t epoch)
{
	int reloaded = epoch != series->epoch; /* An engine that was loaded again counts from zero. */

	for (size_t c = 0; c < COLUMNS; c++)
		reloaded |= totals[c] < series->totals[c];
	for (size_t range = 0; range < RANGES; range++) {
		const int64_t number = series->second / ranges[range].step_s;
		struct step *step = &series->rings[range][number % ranges[range].steps];

		if (step->number != number)
			*step = (struct step){ .number = number };
		for (size_t c = 0; c < COLUMNS; c++)
			step->values[c] += totals[c] - (reloaded ? 0 : series->totals[c]);
	}
	memcpy(series->totals, totals, sizeof series->totals);
	series->epoch = epoch;
}

static void update(struct server *s)
{
	const int64_t now_ns = s->now.wall_ns > 0 ? s->now.wall_ns : 0;
	const struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_node_info info = { .size = sizeof info };
	uint64_t totals[COLUMNS] = { 0 };

	if (!s->series) {
		s->series = calloc(1, sizeof *s->series);
		if (!s->series)
			return;
		s->series->since_ns = now_ns;
		s->series->second = now_ns / NS_PER_S;
	}
	if (sched) {
		dtss_node_info(s->node, &info);
		read_totals(sched, totals);
		add_gains(s->series, totals, info.epoch);
	}
	s->series->second = now_ns / NS_PER_S;
	if (s->series->since_ns > now_ns) /* The clock was set back. */
		s->series->since_ns = now_ns;
}

void series_sample(struct server *s)
{
	if (s->standby)
		series_close(s); /* The work of another leader would show as a time without any work. */
	else if (!s->series || s->series->second != s->now.wall_ns / NS_PER_S)
		update(s);
}

void series_close(struct server *s)
{
	free(s->series);
	s->series = NULL;
}

/* ---- the route ---- */

struct response {
	int64_t start_ns;
	uint64_t step_ms;
	int64_t since_ns;
	const uint64_t *columns[COLUMNS];
	size_t count;
	const uint8_t *cell;
};

#define COLUMN(title, column, text)                                                                                    \
	{                                                                                                              \
		.name = (title), .kind = &kind_numbers, JSON_MANY(struct response, columns[column], count),            \
		.flags = JSON_THERE, .about = (text)                                                                   \
	}
static const struct json_field response_fields[] = {
	{ .name = "start",
	  .kind = &kind_time_ms,
	  JSON_AT(struct response, start_ns),
	  .flags = JSON_THERE,
	  .about = "Start of the first step; each array has one element per step" },
	{ JSON_MEMBER(struct response, step_ms), .kind = &kind_number, .flags = JSON_THERE },
	{ .name = "since",
	  .kind = &kind_time_ms,
	  JSON_AT(struct response, since_ns),
	  .flags = JSON_THERE,
	  .about = "When this scheduler began to record, after its start or a failover" },
	COLUMN("submitted", SUBMITTED, "Tasks submitted"),
	COLUMN("succeeded", SUCCEEDED, "Tasks that succeeded"),
	COLUMN("failed", FAILED, "Tasks that failed, expired or were quarantined"),
	COLUMN("assigned", ASSIGNED, "Attempts assigned to workers"),
	COLUMN("wait_us", WAIT_US, "Total time that the assigned tasks had been ready, in microseconds"),
	{ JSON_MEMBER(struct response, cell), .kind = &kind_number, .write = json_cell_write, .max = DTSS_CELLS_MAX - 1,
	  .about = "The only cell that the series covers; present if there is a cell map" },
};
const struct json_shape api_series = { JSON_SHAPE("Series", response_fields, struct response), .tolerant = 1 };

struct query {
	uint32_t range;
};
static const struct json_words range_words = { range_names, 0, RANGES };
static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct query, range), .kind = &kind_word, .words = &range_words,
	  .about = "hour: steps of 10 seconds (default); day: steps of 5 minutes" },
};
const struct json_shape api_series_query = { JSON_SHAPE("SeriesQuery", query_fields, struct query) };

static void reply_range(struct exchange *x, const struct series *series, enum range range)
{
	const int64_t step_s = ranges[range].step_s, last = series->second / step_s;
	int64_t number = series->since_ns / NS_PER_S / step_s;
	struct response response = { .step_ms = (uint64_t)step_s * 1000, .since_ns = series->since_ns };
	const uint8_t cell = (uint8_t)x->server->sched->cell;
	uint64_t columns[COLUMNS][STEPS_MAX];

	if (dtss_node_cell_reachable(x->server->node, cell) >= 0)
		response.cell = &cell;
	if (number <= last - ranges[range].steps)
		number = last - ranges[range].steps + 1;
	response.start_ns = number * step_s * NS_PER_S;
	for (; number <= last; number++, response.count++) {
		const struct step *step = &series->rings[range][number % ranges[range].steps];

		for (size_t c = 0; c < COLUMNS; c++)
			columns[c][response.count] = step->number == number ? step->values[c] : 0;
	}
	for (size_t c = 0; c < COLUMNS; c++)
		response.columns[c] = columns[c];
	reply_object(x, MHD_HTTP_OK, &api_series, &response);
}

void api_series_get(struct exchange *x)
{
	struct query query = { HOUR };

	if (exchange_query(x, &query) != 0)
		return;
	if (x->cell_flags & DTSS_CELLS_ONE && x->cell != x->server->sched->cell) {
		proxy_cell(x, x->cell);
		return;
	}
	update(x->server);
	if (x->server->series)
		reply_range(x, x->server->series, (enum range)query.range);
	else
		reply_nomem(x);
}
