/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/reexec/reexec.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "dtss-agent/daemon/daemon.h"
#include "dtss-agent/daemon/reexec/transfer.h"

/* The daemon's own part of the state; transfer.c has the attempts. */

/* Detecting the devices again could take longer than a lease allows, and could change their order. */
void gpus_transfer(struct gpus *gpus, struct state s)
{
	const struct state list = state_list(s, "gpus");

	if (!state_saving(s))
		gpus->count = (uint32_t)(state_count(list) < GPUS_MAX ? state_count(list) : GPUS_MAX);
	for (uint32_t i = 0; i < gpus->count; i++)
		STATE_CHARS(state_item(list, i), "id", gpus->ids[i]);
}

/* After a reload, the kernel no longer knows the path from which the agent was started. */
void command_line_transfer(struct command_line *line, struct state s)
{
	STATE_CHARS(s, "program", line->path);
}

static void guard_transfer(struct guard *guard, struct state s)
{
	STATE_NUMBER(s, "pid", guard->pid);
	STATE_NUMBER(s, "wanted", guard->wanted);
	state_descriptor(s, "pipe", &guard->life_fd);
}

static void daemon_transfer(struct agent_daemon *d, struct state s)
{
	state_descriptor(s, "journal", &d->journal.fd);
	STATE_NUMBER(s, "journal_end", d->journal.end);
	STATE_NUMBER(s, "was_up", d->was_up);
	STATE_NUMBER(s, "stood_ns", d->stood_ns);
	STATE_NUMBER(s, "fenced", d->fenced);
	STATE_NUMBER(s, "untold", d->untold);
	STATE_NUMBER(s, "open_files", d->capacity.inherited.rlim_cur);
	STATE_CHARS(s, "store", d->containers.store);
	finder_transfer(&d->finder, state_object(s, "finder"));
	attempts_transfer(&d->attempts, s);
}

void reexec_save(struct agent_daemon *d, struct state s)
{
	size_t len = dtss_agent_save(d->engine, NULL, 0);
	struct command_line line = d->settings->command;
	struct gpus gpus = d->machine.gpus;
	char *engine = malloc(len);

	if (!engine) {
		state_fail(s, ENOMEM);
		return;
	}
	(void)dtss_agent_save(d->engine, engine, len);
	state_bytes(s, "engine", &engine, &len, 0);
	explicit_bzero(engine, len);
	free(engine);
	gpus_transfer(&gpus, s);
	command_line_transfer(&line, s);
	STATE_NUMBER(s, "incarnation", d->journal.incarnation);
	state_descriptor(s, "journal_lock", &d->journal.lock_fd);
	guard_transfer(&d->guard, state_object(s, "guard"));
	daemon_transfer(d, s);
}

static int resume_failed(const char *what, const char *why)
{
	log_line(LOG_ERROR, "cannot restore %s of the previous program: %s", what, why);
	return 1;
}

int resume_journal(struct agent_daemon *d, const char *path, struct state s)
{
	uint64_t incarnation = 0;
	int lock_fd = -1, rc;

	STATE_NUMBER(s, "incarnation", incarnation);
	state_descriptor(s, "journal_lock", &lock_fd);
	rc = lock_fd < 0 ? -EBADMSG : journal_resume(&d->journal, path, lock_fd, incarnation);
	return rc < 0 ? resume_failed("the journal", strerror(-rc)) : 0;
}

int resume_engine(struct agent_daemon *d, const struct dtss_agent_config *config, struct state s)
{
	char *engine = NULL;
	size_t len = 0;
	int rc = DTSS_E_CORRUPT;

	state_bytes(s, "engine", &engine, &len, 0);
	if (engine) {
		rc = dtss_agent_restore(&d->engine, config, dtss_mem_libc(), engine, len);
		explicit_bzero(engine, len);
	}
	free(engine);
	return rc < 0 ? resume_failed("the leases", dtss_strerror(rc)) : 0;
}

/* The new guard is running already, so the tasks are never without one. */
int resume_daemon(struct agent_daemon *d, struct state s)
{
	const struct dtss_time now = dtss_now();
	struct guard previous = { .life_fd = -1 };
	struct dtss_agent_stats stats;

	guard_transfer(&previous, state_object(s, "guard"));
	guard_want_farewell(&d->guard, previous.wanted);
	guard_dismiss(&previous);
	daemon_transfer(d, s);
	if (s.file->err)
		return resume_failed("the tasks", strerror(s.file->err));
	capacity_hold(&d->capacity, d->engine, now, 0);
	dtss_agent_again(d->engine, now);
	dtss_agent_stats(d->engine, &stats);
	log_line(LOG_INFO, "re-executed as version %s; running tasks: %u", DTSS_VERSION, stats.running);
	return 0;
}
