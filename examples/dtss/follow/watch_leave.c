/* SPDX-License-Identifier: MIT */
#include "dtss/follow/watch_impl.h"

#include <unistd.h>
#include "common/os/signals.h"
#include "dtss/base/interrupt.h"

/* 1: the scheduler may have heard of the task, though it has not said so. */
static int watch_was_sent(const struct watch *w)
{
	long sent = 0;

	if (w->asking == ASK_SUBMIT)
		(void)curl_easy_getinfo(w->call.easy, CURLINFO_REQUEST_SIZE, &sent);
	return sent > 0 || w->call.reached;
}

void watch_part(struct watch *w)
{
	w->over = 1;
	if (w->id && w->cancel)
		say("task %lld may still be running; run dtss cancel %lld when the scheduler is available",
		    (long long)w->id, (long long)w->id);
	else if (w->id)
		say("task %lld was cancelled and may take a moment to stop", (long long)w->id);
	else if (watch_was_sent(w))
		say("the scheduler did not confirm the submission; use dtss ls to check whether the task exists");
	else
		say("nothing was submitted");
}

void watch_cancel(struct watch *w)
{
	w->leaving = 1;
	if (!w->plan->body)
		w->over = 1;
	else if (w->id == 0 && (w->asking == ASK_NOTHING || !watch_was_sent(w)))
		watch_part(w);
	else
		w->cancel = 1;
}

/* Returns 1 if the signal only repeats the first one, and exiting would lose a cancellation that is under way. */
static int watch_is_repeated(const struct watch *w, uint32_t number)
{
	return number == w->signal && w->cancel && !w->again.pause_ms &&
	       watch_ms() - w->signal_ms < INTERRUPT_REPEAT_MS;
}

void watch_signals(struct watch *w)
{
	const int number = w->signals < 0 ? 0 : signals_read(w->signals);

	if (number == 0)
		return;
	interrupt_note(number);
	if (w->leaving) {
		if (!watch_is_repeated(w, (uint32_t)number))
			watch_part(w);
		return;
	}
	w->signal = (uint32_t)number;
	w->signal_ms = watch_ms();
	watch_cancel(w);
	if (w->over)
		return;
	if (w->again.pause_ms)
		say("the scheduler is unavailable; waiting to cancel task %lld (press Ctrl-C again to exit "
		    "without cancelling)",
		    (long long)w->id);
	else if (isatty(STDERR_FILENO))
		say("cancelling the task (press Ctrl-C again to exit without waiting)");
}
