/* SPDX-License-Identifier: MIT */
#include "common/tool.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/descriptors.h"

#define EXIT_NOT_FOUND 127

int tool_run(const char *const *args, unsigned timeout_s, char *output, size_t cap)
{
	int ends[2], status = -1;
	size_t len = 0;
	pid_t child;

	output[0] = '\0';
	if (descriptor_pipe(ends, DESCRIPTOR_BLOCKING) != 0)
		return -1;
	child = fork();
	if (child == 0) {
		alarm(timeout_s);
		if (dup2(ends[1], STDOUT_FILENO) >= 0 && dup2(ends[1], STDERR_FILENO) >= 0)
			execvp(args[0], (char *const *)args);
		perror(args[0]);
		_exit(EXIT_NOT_FOUND);
	}
	close(ends[1]);
	for (char c; read(ends[0], &c, 1) == 1;)
		if (len < cap - 1)
			output[len++] = c;
	output[len] = '\0';
	close(ends[0]);
	return child > 0 && waitpid(child, &status, 0) == child && status == 0 ? 0 : -1;
}
