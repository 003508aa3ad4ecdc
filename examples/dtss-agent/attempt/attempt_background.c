/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <stdio.h>
#include <string.h>
#include "common/os/background.h"
#include "common/task_spec.h"
#include "dtss-agent/container/container.h"

#define LOOK_MS_MAX 1000

/* Slurm kills what a job leaves behind, and job scripts rely on that. */
void background_prepare(struct attempt *a, const struct dtss_task_spec *spec)
{
	a->background.has_timeout = spec->timeout_ms != 0;
	a->spawn.awaits_session = !spec->kills_background && !task_spec_label(spec, SLURM_JOB_LABEL) &&
				  !(spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_KILLED_PROCESSES));
}

static const char *masked(const struct attempt *a, const char *names)
{
	return secrets_find(&a->secrets, names, strlen(names)) ? MASK_TEXT : names;
}

static uint64_t limit_ns(const struct background *b)
{
	return b->has_timeout ? DTSS_NEVER : b->since_ns + BACKGROUND_WAIT_MS * NS_PER_MS;
}

/* Reports the names as the task's progress, which dtss why shows. Returns 1 if the wait may go on. */
static int wait_for(struct attempt *a, const char *names, uint64_t now_ns)
{
	struct background *b = &a->background;
	char text[64 + BACKGROUND_NAMES_MAX];
	const int len = snprintf(text, sizeof text, "0 0 waiting for background processes: %s", masked(a, names));

	if (!b->since_ns)
		b->since_ns = now_ns;
	if (strcmp(text, a->steps.progress.text) != 0)
		(void)progress_note(&a->steps.progress, text, (size_t)len);
	b->has_expired = now_ns >= limit_ns(b);
	return !b->has_expired;
}

static void fail(struct attempt *a, const char *names)
{
	a->outcome = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT,
						  .exit_code = BACKGROUND_EXIT_CODE,
						  .circumstance = DTSS_CIRCUMSTANCE_PERMANENT };
	attempt_remark(a,
		       "killed %s after an hour in the background; set --timeout to wait longer, "
		       "or --allow killed_processes if they need not finish",
		       masked(a, names));
}

static void end_wait(struct attempt *a, uint64_t now_ns)
{
	a->background.since_ns = 0;
	a->clearing_ns = now_ns; /* The limits for killing the remaining processes count from here. */
}

int background_waits(const struct attempts *all, struct attempt *a, int living, uint64_t now_ns)
{
	const int may_wait = a->spawn.awaits_session && attempt_has_succeeded(a) && !a->stop;
	char names[BACKGROUND_NAMES_MAX];
	uint64_t pause_ns;

	if (!may_wait || living == 0 || !background_find(a->kin.pid, names)) {
		if (!a->background.since_ns)
			return 0;
		if (guard_was_signalled(
			    all->guard)) { /* A shutdown has signalled them too, so their work may be undone. */
			a->outcome.cause = DTSS_CAUSE_RELEASED;
			a->interrupted = 1;
		}
		end_wait(a, now_ns);
		return 0;
	}
	if (!wait_for(a, names, now_ns)) {
		fail(a, names);
		a->is_settling = 0;
		end_wait(a, now_ns);
		return 0;
	}
	pause_ns = (now_ns - a->background.since_ns) / 4 + KILL_AGAIN_MS * NS_PER_MS;
	a->look_ns = now_ns + (pause_ns < LOOK_MS_MAX * NS_PER_MS ? pause_ns : LOOK_MS_MAX * NS_PER_MS);
	return 1;
}

void background_interrupt(struct attempt *a, enum kin_scope scope)
{
	struct kin_left left;

	if (!a->spawn.awaits_session || a->interrupted || kin_count(&a->kin, scope, &left) == 0 || left.in_session == 0)
		return;
	a->interrupted = 1;
	a->is_settling = 0;
	end_wait(a, dtss_now().mono_ns);
}

void background_follow_container(struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns)
{
	struct container *c = a->container;

	if (c->state != CONTAINER_RUNNING || !c->background[0] || c->stopping)
		return;
	if (!wait_for(a, c->background, now_ns))
		(void)container_kill(c);
	else if (limit_ns(&a->background) < *ret_again_ns)
		*ret_again_ns = limit_ns(&a->background);
}

void background_end_container(struct attempt *a)
{
	if (a->background.has_expired)
		fail(a, a->container->background);
}
