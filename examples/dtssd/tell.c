/* SPDX-License-Identifier: MIT */
#include "dtssd/tell.h"

#include "common/log.h"
#include "dtssd/agents/leave.h"

#define CELL_LOOK_MS 1000
#define CELL_MISSES 3 /* A link that is just being opened is not worth a warning. */

static void tell_state(const struct server *s, struct told *told)
{
	static const char *const names[] = { "?",       "loading",    "standby: another scheduler is the leader",
					     "leading", "recovering", "failed" };
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(s->node, &info);
	if (info.state == told->state)
		return;
	told->state = info.state;
	if (info.error && info.state >= DTSS_NODE_RECOVERING)
		log_line(info.state == DTSS_NODE_FAILED ? LOG_ERROR : LOG_WARNING, "%s: %s", names[info.state],
			 dtss_strerror(info.error));
	else
		log_line(LOG_INFO, "%s, epoch %llu", names[info.state], (unsigned long long)info.epoch);
	if (info.state == DTSS_NODE_LEADING && !told->led) {
		told->led = 1;
		leave_over(s);
	}
}

static void tell_memory(const struct server *s, struct told *told)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(s->node, &info);
	if ((info.error == DTSS_E_NOMEM) == told->starved)
		return;
	told->starved = !told->starved;
	if (told->starved)
		log_line(LOG_WARNING, "out of memory: some work is delayed until memory is available");
	else
		log_line(LOG_INFO, "memory is available again");
}

/* Stopped, suspended, or held up: nobody else is to blame, and people want to know. */
static void tell_standstill(const struct server *s, struct told *told)
{
	uint64_t stood_ns = dtss_node_stood_ns(s->node);

	if (stood_ns > told->stood_ns)
		log_line(LOG_WARNING,
			 "the scheduler stalled or was suspended for %llu s; this time does not count against leases",
			 (unsigned long long)((stood_ns - told->stood_ns + NS_PER_MS * 500) / (NS_PER_MS * 1000)));
	told->stood_ns = stood_ns;
}

static void tell_trace(const struct server *s, struct told *told)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(s->node, &info);
	if (info.trace_error == told->trace_error)
		return;
	told->trace_error = info.trace_error;
	if (info.trace_error == DTSS_E_FULL)
		log_line(LOG_WARNING,
			 "trace: paused until there are fewer unfinished tasks; to record more, raise trace_bytes_max");
	else if (info.trace_error)
		log_line(LOG_WARNING, "trace: cannot record: %s", dtss_strerror(info.trace_error));
	else
		log_line(LOG_INFO, "trace: recording resumed");
}

static void tell_cells(const struct server *s, struct told *told)
{
	if (s->now.mono_ns < told->cells_ns)
		return;
	told->cells_ns = s->now.mono_ns + CELL_LOOK_MS * NS_PER_MS;
	for (unsigned cell = 0; cell < DTSS_CELLS_MAX; cell++) {
		const int reachable = dtss_node_cell_reachable(s->node, cell);

		if (reachable == 1 && told->missed[cell] == CELL_MISSES)
			log_line(LOG_INFO, "cell %u is reachable again", cell);
		if (reachable != 0)
			told->missed[cell] = 0;
		else if (told->missed[cell] < CELL_MISSES && ++told->missed[cell] == CELL_MISSES)
			log_line(
				LOG_WARNING, "cell %u %s", cell,
				cell != s->sched->cell ?
					"is unreachable; dtss cell ls shows the reason" :
					"has a restored or replaced store, so the other cells reject its requests; to accept "
					"that store, run dtss cell add --force with this cell's URL, and with the URL of cell 0 "
					"in --url");
	}
}

static void tell_skipping(const struct server *s)
{
	struct dtss_warning warning;

	while (dtss_node_skipping(s->node, &warning))
		log_line(LOG_WARNING, "%s", warning.message);
}

void tell_news(const struct server *s, struct told *told)
{
	if (!s->membership) /* membership_update() logs the state of a member. */
		tell_state(s, told);
	tell_memory(s, told);
	tell_standstill(s, told);
	tell_trace(s, told);
	tell_cells(s, told);
	tell_skipping(s);
}
