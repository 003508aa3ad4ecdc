/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <unistd.h>
#include "dtss-agent/limits.h"

/*
 * A shutdown signals the agent and its tasks in no particular order, and an exit status does not name the sender of a signal.
 * A failure that a shutdown could explain therefore waits a moment for the agent's own signal. If that signal comes, or has
 * come already, the attempt is released. Otherwise the failure stands, so a task that kills itself does not run again.
 *
 * A handler can also save a checkpoint and exit with status 0. The kernel keeps no record of delivered signals, so such a
 * success is doubted if it coincides with the agent's signal, or if the guard process shows that everything was signalled.
 * In a container, dtss-init sees the signal.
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

/* Every Go and Java program catches SIGTERM, so a fixed delay would slow down their short tasks. */
static uint64_t success_doubt_ms(const struct attempt *a)
{
	const uint64_t ms = (kin_tick() - a->kin.start) * 1000 / (uint64_t)sysconf(_SC_CLK_TCK) / DOUBT_SUCCESS_SHARE;

	return ms < DOUBT_HANDLER_MS ? ms : DOUBT_HANDLER_MS;
}

void attempt_doubt_outcome(struct attempt *a, uint64_t now_ns)
{
	const struct dtss_typed_outcome *o = &a->outcome;
	const int is_signal = o->cause == DTSS_CAUSE_SIGNAL;

	if (a->interrupted || !(is_signal || o->cause == DTSS_CAUSE_EXIT))
		return;
	if (has_exited_zero(a))
		a->doubt_ns =
			a->handles_sigterm & (KIN_CATCHES | KIN_BLOCKS) ? now_ns + success_doubt_ms(a) * NS_PER_MS : 0;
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
	    (!has_exited_zero(a) || a->clearing_ns < all->shutdown_ns + DOUBT_HANDLER_MS * NS_PER_MS ||
	     guard_was_signalled(all->guard))) {
		attempt_remark(a, "%sinterrupted by a shutdown of the worker",
			       has_exited_zero(a) ? "exited with status 0, but handles SIGTERM and may have been " :
						    "");
		a->outcome.cause = DTSS_CAUSE_RELEASED;
		a->interrupted = 1;
	}
	if (attempt_doubts_success(a) && now_ns >= a->doubt_ns && guard_was_signalled(all->guard))
		a->doubt_ns = a->clearing_ns + DOUBT_SIGNAL_MS * NS_PER_MS; /* The agent's signal is on its way. */
	if (all->shutdown_ns || now_ns >= a->doubt_ns)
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
