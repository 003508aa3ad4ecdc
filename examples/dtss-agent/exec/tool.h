/* SPDX-License-Identifier: MIT */
#ifndef AGENT_TOOL_H
#define AGENT_TOOL_H

#include <stdint.h>
#include <sys/types.h>

/*
 * A program that the agent runs for itself, such as nvidia-smi, with the agent's own user and environment. The exit status
 * is not available, because the main loop reaps every child. A zeroed tool is idle.
 */
struct tool {
	pid_t pid; /* 0: idle */
	int pidfd;
	int files[3]; /* its standard streams, which are files in memory so that neither side ever blocks */
	uint64_t deadline_ns;
	char *out, *err; /* after TOOL_EXITED: its stdout and stderr as strings */
};

enum tool_state { TOOL_RUNNING, TOOL_EXITED, TOOL_TIMED_OUT, TOOL_TOO_MUCH_OUTPUT, TOOL_NO_MEMORY };

/* Searches the absolute directories in PATH for argv[0], unless that is an absolute path.
 * Returns 0, ENOENT if it is not there, or another errno. */
int tool_start(struct tool *tool, const char *const *argv, const char *input, uint64_t timeout_ms);
int tool_start_bytes(struct tool *tool, const char *const *argv, const char *input, size_t len, uint64_t timeout_ms);
/* Waits for up to wait_ms. Do not call it again after it has returned another state than TOOL_RUNNING. */
enum tool_state tool_poll(struct tool *tool, int wait_ms);
/* Kills the program and its process group if it still runs, and erases its output. */
void tool_fini(struct tool *tool);

#endif
