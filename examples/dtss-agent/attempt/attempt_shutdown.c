/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include "dtss-agent/limits.h"

/*
 * A shutdown signals the agent and its tasks in no particular order, and an exit status does not name the sender of a signal.
 * A failure that a shutdown could explain therefore waits a moment for the agent's own signal. If that signal comes, or has
 * come already, the attempt is released. Otherwise the failure stands, so a task that kills itself does not run again.
 */

#define EXIT_SIGNAL 128 /* A shell adds this to the signal that killed its command. */

static int is_shutdown_signal(int number)
{
	return number == SIGTERM || number == SIGHUP || number == SIGINT;
}

void attempt_note_handler(struct attempt *a)
{
	if (!a->handles_sigterm && a->pidfd >= 0)
		a->handles_sigterm = kin_handles_sigterm(a->kin.pid);
}

void attempt_doubt_failure(struct attempt *a, uint64_t now_ns)
{
	const struct dtss_outcome *o = &a->outcome;
	const int is_signal = o->cause == DTSS_CAUSE_SIGNAL;

	if (a->stop || !(is_signal || (o->cause == DTSS_CAUSE_EXIT && o->exit_code != 0)))
		return;
	if (is_shutdown_signal(is_signal ? (int)o->signal : o->exit_code - EXIT_SIGNAL))
		a->doubt_ns = now_ns + DOUBT_SIGNAL_MS * NS_PER_MS;
	else if (a->handles_sigterm || a->container) /* The handlers in a container are not known. */
		a->doubt_ns = now_ns + DOUBT_HANDLER_MS * NS_PER_MS;
}

void attempt_doubt_step(const struct attempts *all, struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns)
{
	if (a->doubt_ns && all->is_shutting_down && a->outcome.cause != DTSS_CAUSE_OOM) {
		a->outcome.cause = DTSS_CAUSE_RELEASED;
		a->interrupted = 1;
		attempt_remark(a, "interrupted by a shutdown of the worker");
	}
	if (all->is_shutting_down || now_ns >= a->doubt_ns)
		a->doubt_ns = 0;
	else if (a->doubt_ns < *ret_again_ns)
		*ret_again_ns = a->doubt_ns;
}

void attempts_shut_down(struct attempts *all)
{
	all->is_shutting_down = 1;
	for (struct attempt *a = all->first; a; a = a->next)
		if (a->state == ATTEMPT_RUNNING)
			attempt_note_handler(a);
}
