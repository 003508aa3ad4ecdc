/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* In some runs, recent attempts make the submissions. Nothing is drawn, so all other runs keep their choices. */
#define SUBMITTER_RECENT 32 /* attempts from which one is chosen */

static int client_names_submitters(const struct sim *s)
{
	return !s->sweep.on && s->sched_cfg.seed % 17 >= 14;
}

/* Few attempts are cancelled or superseded, so every second job looks for such a one. */
void client_submitter_choose(struct sim *s, struct sim_job *job)
{
	const uint64_t last = s->judge.last_fence, recent = last < SUBMITTER_RECENT ? last : SUBMITTER_RECENT;

	if (!client_names_submitters(s) || job->submitter_state != SUBMITTER_UNCHOSEN)
		return;
	job->submitter_state = SUBMITTER_NAMED;
	for (uint64_t i = 0; i < recent; i++) {
		const struct judge_fence *f = judge_fence(s, last - (job->number + i) % recent);

		if (!f)
			continue;
		job->submitter = (struct dtss_submitter){ { f->task }, f->fence, job->number % 3 == 0, NULL, 0 };
		if (judge_submitter_is_stopped(s, &job->submitter))
			job->submitter_state = SUBMITTER_STOPPED;
		if (job->submitter_state == SUBMITTER_STOPPED || job->number % 2 == 0)
			return;
	}
}

int client_has_submitter(struct sim *s, uint32_t number)
{
	for (uint32_t before = 0; before < SIM_GROUP_MAX && before < number; before++) {
		const struct sim_job *first = client_job(s, number - before);

		if (first && first->group > before && first->submitter.task.v != 0)
			return 1;
	}
	return 0;
}
