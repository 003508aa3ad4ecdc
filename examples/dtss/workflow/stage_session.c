/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/rehearse.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/os/background.h"

#define BACKGROUND_QUIET_MS 10000

#ifndef W_EXITCODE /* musl lacks it. */
#define W_EXITCODE(code, signal) ((code) << 8 | (signal))
#endif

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
void process_kill(struct process *p)
{
	if (p->exit_ns) /* process_end_session() kills the others. */
		p->status = W_EXITCODE(0, SIGKILL);
	else if (kill(-p->pid, SIGKILL) != 0)
		(void)kill(p->pid, SIGKILL); /* It has not made its session yet. */
	p->awaits_session = 0;
}

void process_abort(struct process *p)
{
	process_kill(p);
	if (!p->exit_ns)
		(void)waitpid(p->pid, NULL, 0);
}

int process_has_ended(const struct stage *s, struct process *p)
{
	char names[BACKGROUND_NAMES_MAX];

	if (!p->exit_ns) {
		if (waitpid(p->pid, &p->status, WNOHANG) != p->pid)
			return 0;
		p->exit_ns = stage_now();
		if (p->pid_fd >= 0) /* It would end every poll at once. */
			close(p->pid_fd);
		p->pid_fd = -1;
	}
	if (p->status != 0 || !p->awaits_session || !background_find(p->pid, names))
		return 1;
	if (!p->has_told && stage_now() - p->exit_ns >= BACKGROUND_QUIET_MS * NS_PER_MS) {
		say("task %s is waiting for background processes: %s", s->specs[p->task].name, names);
		p->has_told = 1;
	}
	if (s->specs[p->task].timeout_ms || stage_now() - p->exit_ns < BACKGROUND_WAIT_MS * NS_PER_MS)
		return 0;
	p->status = W_EXITCODE(BACKGROUND_EXIT_CODE, 0);
	p->has_expired = 1;
	return 1;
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
