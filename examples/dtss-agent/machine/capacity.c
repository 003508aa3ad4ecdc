/* SPDX-License-Identifier: MIT */
#include "dtss-agent/machine/capacity.h"

#include <errno.h>
#include "common/log.h"
#include "dtss-agent/base/limits.h"

void capacity_init(struct capacity *c, uint32_t wanted)
{
	const rlim_t needed = FILES_RESERVED + (rlim_t)wanted * FILES_PER_SLOT;
	struct rlimit files;
	rlim_t spare;

	*c = (struct capacity){ .slots = wanted, .offered = wanted, .downloads = HERITAGE_ASKS };
	if (getrlimit(RLIMIT_NOFILE, &c->inherited) < 0)
		return;
	files = (struct rlimit){ c->inherited.rlim_max, c->inherited.rlim_max };
	if (setrlimit(RLIMIT_NOFILE, &files) < 0)
		files = c->inherited;
	spare = files.rlim_cur > needed ? (files.rlim_cur - needed) / wanted : 0;
	if (spare < HERITAGE_ASKS - CONNECTIONS_PER_SLOT)
		c->downloads = CONNECTIONS_PER_SLOT + (uint32_t)spare;
	/* The limit of one for each slot keeps an outage from filling the disk with outputs. */
	spare = (spare - (c->downloads - CONNECTIONS_PER_SLOT)) * wanted / FILES_PER_SLOT;
	c->waiting_max = spare < wanted ? (uint32_t)spare : wanted;
	if (files.rlim_cur >= needed)
		return;
	c->slots = 1;
	if (files.rlim_cur >= FILES_RESERVED + FILES_PER_SLOT)
		c->slots = (uint32_t)((files.rlim_cur - FILES_RESERVED) / FILES_PER_SLOT);
	c->offered = c->slots;
	log_line(LOG_WARNING,
		 "offering %u of %u slots because the limit on open files is %llu; raise it to %llu with ulimit -n or "
		 "LimitNOFILE=",
		 c->slots, wanted, (unsigned long long)files.rlim_cur, (unsigned long long)needed);
}

static void capacity_resize(const struct capacity *c, struct dtss_agent *engine, struct dtss_time now)
{
	uint32_t slots = c->offered + (c->waiting < c->waiting_max ? c->waiting : c->waiting_max);

	slots = slots < DTSS_WORKER_TASKS_MAX ? slots : DTSS_WORKER_TASKS_MAX;
	(void)dtss_agent_resize(engine, now, c->held || c->blocked || c->provisional ? 0 : slots); /* It is valid. */
}

void capacity_count_waiting(struct capacity *c, struct dtss_agent *engine, struct dtss_time now, int change)
{
	c->waiting += (uint32_t)change;
	capacity_resize(c, engine, now);
}

static void capacity_offer(struct capacity *c, struct dtss_agent *engine, struct dtss_time now, uint32_t slots)
{
	c->offered = slots;
	c->grow_ns = now.mono_ns + CAPACITY_GROW_MS * NS_PER_MS;
	capacity_resize(c, engine, now);
}

void capacity_hold(struct capacity *c, struct dtss_agent *engine, struct dtss_time now, int held)
{
	c->held = held;
	capacity_offer(c, engine, now, c->offered);
}

void capacity_confirm(struct capacity *c, struct dtss_agent *engine, struct dtss_time now)
{
	if (!c->provisional)
		return;
	c->provisional = 0;
	capacity_offer(c, engine, now, c->offered);
}

void capacity_rejected(struct capacity *c, struct dtss_agent *engine, struct dtss_time now,
		       const struct dtss_typed_outcome *outcome, uint32_t running)
{
	const int err = outcome->err;

	if (err == EMFILE || err == ENFILE || err == EAGAIN || err == ENOMEM) {
		uint32_t slots = running > 0 ? running : 1;

		capacity_offer(c, engine, now, slots < c->offered ? slots : c->offered);
	}
	if (now.mono_ns < c->quiet_ns)
		return;
	c->quiet_ns = now.mono_ns + CAPACITY_LOG_MS * NS_PER_MS;
	log_line(LOG_WARNING, "cannot start a task: %s; returning it to the scheduler and offering %u of %u slots",
		 outcome->message, c->offered, c->slots);
}

void capacity_step(struct capacity *c, struct dtss_agent *engine, struct dtss_time now, uint64_t *ret_again_ns)
{
	const uint32_t more = c->offered + (c->offered + 3) / 4;

	if (c->offered < c->slots && now.mono_ns >= c->grow_ns)
		capacity_offer(c, engine, now, more < c->slots ? more : c->slots);
	if (c->offered < c->slots && c->grow_ns < *ret_again_ns)
		*ret_again_ns = c->grow_ns;
}
