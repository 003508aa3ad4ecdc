/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <unistd.h>
#include "dtss-agent/base/limits.h"

/*
 * A shutdown signals the agent and its tasks in no particular order, and an exit status does not name the sender of a signal.
 * A failure that a shutdown could explain therefore waits a moment for the agent's own signal. If that signal comes, or has
 * come already, the attempt is released. Otherwise the failure stands, so a task that kills itself does not run again.
 *
 * A handler can also save a checkpoint and exit with status 0. The kernel keeps no record of delivered signals, so such an
 * attempt is released if the guard process shows that everything was signalled, or if a long task exits together with the
 * agent's signal. Short tasks often do that by chance. In a container, dtss-init sees the signal.
 */

#define EXIT_SIGNAL 128 /* A shell adds this to the signal that killed its command. */

static int is_shutdown_signal(int number)
{
	return number == SIGTERM || number == SIGHUP || number == SIGINT;
}

/* A shell blocks all signals whenever it forks, so only the final mask counts. Python removes its handlers before it exits. */
void attempt_note_handler(struct attempt *a, int has_exited)
{
	if (!(a->handles_sigterm & KIN_CATCHES) && a->pidfd >= 0)
		a->handles_sigterm |= kin_handles_sigterm(a->kin.pid) & (has_exited ? ~0 : ~KIN_BLOCKS);
}

static int has_exited_zero(const struct attempt *a)
{
	return a->outcome.cause == DTSS_CAUSE_EXIT && a->outcome.exit_code == 0;
}

static int has_run_long(const struct attempt *a)
{
	return kin_tick() - a->kin.start >= DOUBT_LONG_TASK_S * (uint64_t)sysconf(_SC_CLK_TCK);
}

/*
 * Returns until when a success stays in doubt, or 0. A short task's success that precedes every sign of a shutdown is final.
 * A service manager signals the agent first, and may reach the task before the guard.
 */
static uint64_t success_doubt_ns(const struct attempts *all, const struct attempt *a, uint64_t now_ns)
{
	if (!(a->handles_sigterm & (KIN_CATCHES | KIN_BLOCKS)))
		return 0;
	if (guard_was_signalled(all->guard))
		return now_ns + DOUBT_SIGNAL_MS * NS_PER_MS;
	if (all->shutdown_ns)
		return all->shutdown_ns + DOUBT_HANDLER_MS * NS_PER_MS;
	return has_run_long(a) ? now_ns + DOUBT_HANDLER_MS * NS_PER_MS : 0;
}

static int seems_signalled(const struct attempts *all, const struct attempt *a)
{
	return guard_was_signalled(all->guard) ||
	       (has_run_long(a) && a->clearing_ns < all->shutdown_ns + DOUBT_HANDLER_MS * NS_PER_MS);
}

void attempt_doubt_outcome(const struct attempts *all, struct attempt *a, uint64_t now_ns)
{
	const struct dtss_typed_outcome *o = &a->outcome;
	const int is_signal = o->cause == DTSS_CAUSE_SIGNAL;

	if (a->interrupted || !(is_signal || o->cause == DTSS_CAUSE_EXIT))
		return;
	if (has_exited_zero(a))
		a->doubt_ns = success_doubt_ns(all, a, now_ns);
	else if (is_shutdown_signal(is_signal ? (int)o->signal : o->exit_code - EXIT_SIGNAL))
		a->doubt_ns = now_ns + DOUBT_SIGNAL_MS * NS_PER_MS;
	else if (a->handles_sigterm || a->container) /* The handlers in a container are not known. */
		a->doubt_ns = now_ns + DOUBT_HANDLER_MS * NS_PER_MS;
}

int attempt_doubts_success(const struct attempt *a)
{
	return a->doubt_ns && has_exited_zero(a);
}

void attempt_doubt_step(const struct attempts *all, struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns)
{
	if (a->doubt_ns && all->shutdown_ns && a->outcome.cause != DTSS_CAUSE_OOM &&
	    (!has_exited_zero(a) || seems_signalled(all, a))) {
		if (has_exited_zero(a))
			attempt_remark(a, "exited with status 0, but handles SIGTERM and may not have finished");
		a->outcome.cause = DTSS_CAUSE_RELEASED;
		a->interrupted = 1;
	}
	if (attempt_doubts_success(a) && now_ns >= a->doubt_ns && guard_was_signalled(all->guard))
		a->doubt_ns = a->clearing_ns + DOUBT_SIGNAL_MS * NS_PER_MS; /* The agent's signal is on its way. */
	if ((all->shutdown_ns && !has_exited_zero(a)) || now_ns >= a->doubt_ns)
		a->doubt_ns = 0;
	else if (a->doubt_ns < *ret_again_ns)
		*ret_again_ns = a->doubt_ns;
}

void attempts_shut_down(struct attempts *all, uint64_t now_ns)
{
	all->shutdown_ns = now_ns;
	for (struct attempt *a = all->first; a; a = a->next)
		if (a->state == ATTEMPT_RUNNING)
			attempt_note_handler(a, 0);
}
