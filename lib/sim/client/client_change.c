/* SPDX-License-Identifier: MIT */
#include "sim/sim.h"

/* In some runs, each requested retry changes the payload. Nothing is drawn, so all other runs keep their choices. */

/* A link carries no change. */
int client_changes_retries(const struct sim *s)
{
	return s->sched_cfg.seed % 19 < 5 && !link_used(s);
}

int client_is_changed(const struct dtss_task_spec *spec)
{
	return spec->name[0] == 'j' && spec->payload_len > 0 && *(const char *)spec->payload != '\0';
}

/* The length of the payload decides how long a task runs, so it stays. */
const struct dtss_retry_change *client_change(const struct sim_job *job, struct dtss_retry_change *room)
{
	static const char fixed[DTSS_SPEC_SMALL_MAX + 512] = "f";
	struct client_spec made;

	client_spec(job, CLIENT_PLAIN, &made);
	*room = (struct dtss_retry_change){ .size = sizeof *room,
					    .payload = fixed,
					    .payload_len = made.spec.payload_len };
	return room->payload_len > 0 && !job->redeployed ? room : NULL;
}
