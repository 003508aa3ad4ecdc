/* SPDX-License-Identifier: MIT */
/*
 * supervise COMMAND [ARGUMENT]...: runs tests, and fails if they leave a process behind.
 *
 * As a subreaper, this program inherits every orphaned descendant, including daemons. Some of those stop only after the
 * tests have exited, so they get SUPERVISE_GRACE_S seconds (default: 300). Any that remain are listed and killed. The
 * slowest is the removal of the shared PostgreSQL server, which by then holds a database for each of its tests.
 */
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define GRACE_S_DEFAULT 300

/* Reads the start of /proc/PID/NAME, and replaces NUL bytes with spaces. */
static void read_proc(const char *pid, const char *name, char text[512])
{
	char path[512];
	size_t len = 0;
	FILE *file;

	(void)snprintf(path, sizeof path, "/proc/%s/%s", pid, name);
	file = fopen(path, "re");
	if (file != NULL) {
		len = fread(text, 1, 511, file);
		(void)fclose(file);
	}
	for (size_t i = 0; i < len; i++)
		if (text[i] == '\0')
			text[i] = ' ';
	text[len] = '\0';
}

/* Returns how many children there were. Their own children become ours, for the next call. */
static int kill_children(void)
{
	DIR *all = opendir("/proc");
	const struct dirent *entry;
	int count = 0;

	while (all != NULL && (entry = readdir(all)) != NULL) {
		const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
		char command[512];

		if (pid <= 0 || waitpid(pid, NULL, WNOHANG) != 0) /* It is not our child, or it has exited. */
			continue;
		read_proc(entry->d_name, "cmdline", command);
		(void)fprintf(stderr, "supervise: the tests left process %d running: %s\n", (int)pid, command);
		(void)kill(pid, SIGKILL);
		(void)waitpid(pid, NULL, 0);
		count++;
	}
	if (all != NULL)
		(void)closedir(all);
	return count;
}

static void interrupt(int signal_number)
{
	(void)signal_number;
}

int main(int argc, char **argv)
{
	const struct sigaction on_alarm = { .sa_handler = interrupt };
	const char *grace = getenv("SUPERVISE_GRACE_S");
	int status = 0, left = 0;
	pid_t child, reaped;

	if (argc < 2 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0 || (child = fork()) < 0) {
		(void)fprintf(stderr, "supervise: %s\n", argc < 2 ? "expected a command" : strerror(errno));
		return 2;
	}
	if (child == 0) {
		execvp(argv[1], argv + 1);
		(void)fprintf(stderr, "supervise: cannot run %s: %s\n", argv[1], strerror(errno));
		_exit(127);
	}
	while ((reaped = wait(&status)) != child)
		if (reaped < 0 && errno != EINTR)
			return 2;
	(void)sigaction(SIGALRM, &on_alarm, NULL);
	alarm(grace != NULL ? (unsigned)strtoul(grace, NULL, 10) : GRACE_S_DEFAULT);
	while (wait(NULL) > 0)
		continue;
	alarm(0);
	while (kill_children() > 0)
		left = 1;
	if (!WIFEXITED(status))
		return 128 + WTERMSIG(status);
	return WEXITSTATUS(status) != 0 ? WEXITSTATUS(status) : left;
}
