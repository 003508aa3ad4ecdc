/* SPDX-License-Identifier: MIT */
#include <unistd.h>
#include "runtime/app/app.h"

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

int app_claim(struct dtss_app *app)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (pthread_once(&once, process_watch) != 0 || process_error != 0)
		return app_no_memory();
	app->pid = process_id;
	return 0;
}

int app_is_inherited(const struct dtss_app *app)
{
	return app->pid != process_id;
}
