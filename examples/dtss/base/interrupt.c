/* SPDX-License-Identifier: MIT */
#include "dtss/base/interrupt.h"

#include <signal.h>
#include <stddef.h>

static volatile sig_atomic_t is_noted;
static int was_ignored;

void interrupt_init(void)
{
	struct sigaction inherited;

	was_ignored = sigaction(SIGINT, NULL, &inherited) == 0 && inherited.sa_handler == SIG_IGN;
}

void interrupt_note(int number)
{
	if (number == SIGINT)
		is_noted = 1;
}

void interrupt_finish(void)
{
	sigset_t set;

	if (was_ignored)
		return;
	(void)signal(SIGINT, SIG_DFL);
	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	(void)sigprocmask(SIG_UNBLOCK, &set, NULL);
	if (is_noted)
		(void)raise(SIGINT);
}
