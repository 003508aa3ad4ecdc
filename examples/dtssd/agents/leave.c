/* SPDX-License-Identifier: MIT */
#include "dtssd/agents/leave.h"

#include <stdio.h>
#include <string.h>
#include "common/clock.h"
#include "common/log.h"
#include "common/os/host.h"
#include "dtssd/agents/mail.h"
#include "dtssd/member/membership.h"

/* Without a machine ID, as in some containers, the address alone has to do. */
uint64_t leave_door(const char *where)
{
	char machine[HOST_ID_CAP];
	const ssize_t len = host_machine_id(machine);
	uint64_t hash;

	hash = text_hash(text_hash(TEXT_HASH, machine, len > 0 ? (size_t)len : 0), where, strlen(where));
	return hash ? hash : 1;
}

unsigned long long leave_running(const struct server *s)
{
	struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_worker_view worker = { .name = NULL };
	char name[DTSS_NAME_LEN_MAX + 1];
	unsigned long long tasks = 0;

	while (sched && dtss_sched_worker_next(sched, worker.name, &worker) == 0) {
		tasks += worker.leased; /* an array runs, too, but nobody has it */
		snprintf(name, sizeof name, "%s", worker.name);
		worker.name = name;
	}
	return tasks;
}

void leave_begin(struct server *s, uint64_t away_ms)
{
	unsigned long long tasks = leave_running(s);
	char until[CLOCK_LEN];

	s->away_ms = away_ms;
	s->leaving = 1;
	if (dtss_node_leave(s->node, s->now, away_ms) <= 0 || (tasks == 0 && !s->membership))
		return;
	s->leave_ns = s->now.mono_ns + LEAVE_TELL_MS * NS_PER_MS;
	if (tasks == 0)
		return;
	mail_recall(s->mail);
	if (s->membership && s->membership->successors > 0)
		return;
	/* A worker may get its own signal a moment later. Without its stop deadline, the next scheduler waits for all of away_ms. */
	s->listen_ns = s->now.mono_ns + LEAVE_LISTEN_MS * NS_PER_MS;
	log_line(LOG_INFO, "%llu %s keep running without a scheduler until about %s", tasks,
		 tasks == 1 ? "task can" : "tasks can",
		 clock_text(s->now, s->now.mono_ns + away_ms * NS_PER_MS, until));
}

int leave_goes_on(const struct server *s)
{
	if (s->now.mono_ns >= s->leave_ns || dtss_node_leave(s->node, s->now, s->away_ms) <= 0)
		return s->now.mono_ns < s->listen_ns;
	if (s->membership) /* The node decides on the grace period later, when agents may be waiting again. */
		mail_recall(s->mail);
	return 1;
}

void leave_over(const struct server *s)
{
	unsigned long long tasks = leave_running(s);

	if (tasks > 0)
		log_line(LOG_INFO, "%llu %s running %s; waiting for %s to reconnect", tasks,
			 tasks == 1 ? "task was" : "tasks were",
			 s->membership ? "under the previous leader" : "when the previous scheduler stopped",
			 tasks == 1 ? "its agent" : "their agents");
}
