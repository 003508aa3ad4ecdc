/* SPDX-License-Identifier: MIT */
#include <unistd.h>
#include "runtime/impl.h"

/* getpid() is a system call, which costs an empty job a twentieth of its time. So a child updates this copy when it starts. */
static pid_t process_id;
static int process_error;

static void process_note_id(void)
{
	process_id = getpid();
}

static void process_watch(void)
{
	process_note_id();
	process_error = pthread_atfork(NULL, NULL, process_note_id);
}

int hub_process_id(pid_t *ret_pid)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (pthread_once(&once, process_watch) != 0 || process_error != 0)
		return DTSS_E_NOMEM;
	*ret_pid = process_id;
	return 0;
}

int hub_is_inherited(pid_t owner)
{
	return owner != process_id;
}
