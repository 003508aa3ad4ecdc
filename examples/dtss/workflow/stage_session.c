/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/rehearse.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* An attempt is a session, because programs such as timeout(1) leave their process group. */

/* A zombie has closed its files, unless other threads of it are still there. */
static int has_exited(pid_t pid)
{
	char path[32], line[256], state = 'Z';
	int threads = 0;
	FILE *status;

	snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
	status = fopen(path, "re");
	if (!status)
		return 1;
	while (fgets(line, sizeof line, status) && sscanf(line, "Threads: %d", &threads) != 1)
		(void)sscanf(line, "State: %c", &state);
	fclose(status);
	return state == 'Z' && threads <= 1;
}

/* Returns how many were alive. */
static int kill_members(pid_t session)
{
	DIR *proc = opendir("/proc");
	const struct dirent *entry;
	int count = 0;

	if (!proc)
		return 0;
	while ((entry = readdir(proc))) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid > 0 && getsid(pid) == session && !has_exited(pid))
			count += kill(pid, SIGKILL) == 0;
	}
	closedir(proc);
	return count;
}

/* Safe to kill: the process is our child and has not been reaped, so its ID is still its own. */
void process_kill(const struct process *p)
{
	if (kill(-p->pid, SIGKILL) != 0)
		(void)kill(p->pid, SIGKILL); /* It has not made its session yet. */
}

/*
 * Safe to kill: the task created this session, and the kernel does not reuse its ID while it has a member. The
 * leader has only just been reaped, so an empty session's ID has not come round again.
 */
void process_end_session(const struct stage *s, const struct process *p)
{
	const uint64_t until_ns = stage_now() + STAGE_KILL_MS * NS_PER_MS;

	(void)kill(-p->pid, SIGKILL);
	while (kill_members(p->pid) > 0) {
		if (stage_now() >= until_ns) {
			say("task %s left a process that did not exit after SIGKILL", s->specs[p->task].name);
			return;
		}
		usleep(1000);
	}
}
