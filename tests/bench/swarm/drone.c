/* SPDX-License-Identifier: MIT */
#include "bench/swarm/drone.h"

#include <stdio.h>
#include <string.h>

void drone_open(struct drone *d, struct swarm *swarm, unsigned index, int epoll)
{
	static const struct dtss_resource resources[] = { { "batch", SWARM_BATCH_SLOTS }, { "pin", 1 } };
	char name[32];
	const struct dtss_agent_config config = { .size = sizeof config,
						  .name = name,
						  .incarnation = 1,
						  .resources = resources,
						  .resource_count = 2,
						  .max_tasks = SWARM_SLOTS,
						  .kill_grace_ms = DTSS_KILL_GRACE_MS_DEFAULT,
						  .release = DTSS_RELEASE };

	*d = (struct drone){ .swarm = swarm, .index = index, .epoll = epoll, .state = DRONE_POLLING };
	d->http = d->link = (struct drone_socket){ .drone = d, .fd = -1, .due_ns = DTSS_NEVER };
	(void)snprintf(name, sizeof name, "agent-%u", index);
	bench_must(dtss_agent_create(&d->engine, &config, dtss_mem_libc()), "creating an agent");
}

static void drone_end(struct drone *d, struct dtss_time now, uint64_t fence)
{
	const struct dtss_outcome success = { .cause = DTSS_CAUSE_EXIT };

	(void)dtss_agent_ended(d->engine, now, fence, &success); /* A stopped attempt has already ended. */
}

static void drone_ping(struct swarm *s, const struct dtss_task_spec *spec)
{
	uint64_t submitted_ns;

	memcpy(&submitted_ns, spec->payload, sizeof submitted_ns);
	s->ping_ms[atomic_fetch_add(&s->pings, 1) % SWARM_PINGS_MAX] = (double)(bench_ns() - submitted_ns) / 1e6;
}

/* Returns where the attempt is kept while it runs, or NULL if it ends at once. */
static uint64_t *drone_place(struct drone *d, const struct dtss_task_spec *spec)
{
	if (strcmp(spec->name, "ping") == 0) {
		drone_ping(d->swarm, spec);
		return NULL;
	}
	if (strcmp(spec->name, "pin") == 0) {
		d->swarm->pins++;
		return &d->pin;
	}
	d->swarm->batches++;
	for (size_t i = 0; i < SWARM_BATCH_SLOTS && d->swarm->hold_batches; i++)
		if (d->batches[i] == 0)
			return &d->batches[i];
	return NULL;
}

static void drone_start(struct drone *d, struct dtss_time now, struct dtss_agent_start start)
{
	struct dtss_task_spec *spec;
	uint64_t *place;

	bench_must(dtss_spec_decode(start.spec, start.spec_len, dtss_mem_libc(), &spec), "decoding a task");
	place = drone_place(d, spec);
	dtss_spec_free(spec, dtss_mem_libc());
	d->swarm->lost += start.attempt > 1;
	bench_must(dtss_agent_started(d->engine, now, start.fence), "starting a task");
	if (place)
		*place = start.fence;
	else
		drone_end(d, now, start.fence);
}

static void drone_release(struct drone *d, struct dtss_time now, uint64_t *place)
{
	if (*place)
		drone_end(d, now, *place);
	*place = 0;
}

static void drone_act(struct drone *d, struct dtss_time now, const struct dtss_agent_action *action)
{
	if (action->type == DTSS_AGENT_START) {
		drone_start(d, now, action->u.start);
	} else if (action->type == DTSS_AGENT_SEND) {
		drone_send(d, action->u.message);
	} else if (action->type == DTSS_AGENT_FORGET) {
		d->swarm->finished++;
		d->swarm->pins_finished += action->u.forget.fence == d->released_pin;
	} else if (action->type == DTSS_AGENT_STOP) {
		d->swarm->lost++;
		drone_end(d, now, action->u.stop.fence);
	} else {
		bench_must(DTSS_E_STALE, "the scheduler rejected an agent");
	}
}

uint64_t drone_step(struct drone *d)
{
	struct dtss_agent_action action = { .size = sizeof action };
	struct dtss_time now;
	uint64_t next_ns;

	drone_due(&d->link);
	drone_due(&d->http);
	now = dtss_now();
	if (d->swarm->release_pins && d->pin) {
		d->released_pin = d->pin;
		drone_release(d, now, &d->pin);
	}
	for (size_t i = 0; i < SWARM_BATCH_SLOTS && !d->swarm->hold_batches; i++)
		drone_release(d, now, &d->batches[i]);
	(void)dtss_agent_tick(d->engine, now);
	while (dtss_agent_next_action(d->engine, &action) == 1)
		drone_act(d, now, &action);
	next_ns = dtss_agent_next_ns(d->engine);
	next_ns = next_ns < d->http.due_ns ? next_ns : d->http.due_ns;
	return next_ns < d->link.due_ns ? next_ns : d->link.due_ns;
}
