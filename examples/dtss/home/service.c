/* SPDX-License-Identifier: MIT */
#include "dtss/home/service.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "dtss/base/cli.h"

void service_init(struct service *s, const char *dir, const char *program)
{
	*s = (struct service){ .program = program };
	snprintf(s->run, sizeof s->run, "%s/%s.run", dir, program);
	snprintf(s->log, sizeof s->log, "%s/%s.log", dir, program);
}

/* ---- what is known of one that runs ---- */

pid_t service_pid(const struct service *s)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int fd = open(s->run, O_RDWR | O_CLOEXEC | O_NOFOLLOW), rc;

	if (fd < 0)
		return 0;
	rc = fcntl(fd, F_GETLK, &lock);
	close(fd);
	if (rc != 0 || lock.l_type == F_UNLCK)
		return 0;
	return lock.l_pid > 0 ? lock.l_pid : -1;
}

/* What others have put there is not ours to believe. */
int service_said(const struct service *s, const char *prefix, char *text, size_t cap)
{
	int fd = open(s->run, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	char line[SENTENCE_MAX] = "";
	size_t len = strlen(prefix);
	struct stat st;
	ssize_t n = -1;

	if (fd < 0)
		return -1;
	if (fstat(fd, &st) == 0 && st.st_uid == geteuid())
		n = read(fd, line, sizeof line - 1);
	close(fd);
	if (n <= 0 || !strchr(line, '\n') || strncmp(line, prefix, len) != 0)
		return -1;
	*strchr(line, '\n') = '\0';
	snprintf(text, cap, "%s", line + len);
	return 0;
}

const char *service_option(const struct service *s, const char *option, const char *wanted, char args[SERVICE_ARGS_MAX])
{
	char path[64];
	ssize_t n;

	snprintf(path, sizeof path, "/proc/%d/cmdline", (int)service_pid(s));
	n = file_head(path, args, SERVICE_ARGS_MAX - 1);
	if (n <= 0)
		return NULL;
	args[n + 1] = '\0';
	for (const char *at = args; at < args + n; at += strlen(at) + 1)
		if (strcmp(at, option) == 0 && (!wanted || strcmp(at + strlen(at) + 1, wanted) == 0))
			return at + strlen(at) + 1;
	return NULL;
}

/* ---- start ---- */

static int service_open_files(const struct service *s)
{
	struct flock whole = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int null, run, log;

	if (files_standard() < 0)
		return -1;
	null = open("/dev/null", O_RDONLY);
	run = open(s->run, O_RDWR | O_CREAT | O_NOFOLLOW, 0600);
	log = open(s->log, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW, 0600);
	if (log < 0 || dup2(log, 2) < 0 || null < 0 || dup2(null, 0) < 0 || run < 0 || dup2(run, 1) < 0)
		return -1;
	descriptors_close(3,
			  DESCRIPTOR_LAST); /* before the lock, which would go with the first descriptor of that file */
	return fcntl(1, F_SETLK, &whole) < 0 ? -1 : 0;
}

/* In the child, which keeps nothing of who called dtss: no terminal, no directory, no pipe that somebody reads to its end. */
static _Noreturn void service_become(const struct service *s, char **args)
{
	sigset_t none;

	for (int n = 1; n < NSIG; n++) /* nohup leaves SIGHUP ignored, which has a meaning for these */
		(void)signal(n, SIG_DFL);
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	umask(077);
	if (setsid() >= 0 && service_open_files(s) == 0 && chdir("/") == 0)
		execvp(args[0], args);
	dprintf(2, "%s: %s\n", s->program,
		errno == ENOENT ? "program not found in the directory of dtss or in PATH" : strerror(errno));
	_exit(127);
}

/* A scheduler that cannot print its address keeps running, but no command can find it. Other errors are left to the child. */
static int service_reserve_output(const struct service *s)
{
	int fd = open(s->run, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	int is_full = (fd < 0 || descriptor_reserve(fd, SENTENCE_MAX) < 0) && (errno == ENOSPC || errno == EDQUOT);

	if (is_full)
		say("cannot start %s: %s: %s", s->program, s->run, strerror(errno));
	if (fd >= 0)
		close(fd);
	return is_full ? -1 : 0;
}

int service_start(struct service *s, char **args)
{
	char path[PATH_LEN_MAX];
	struct stat st;

	program_beside(s->program, path);
	args[0] = path;
	s->log_from = stat(s->log, &st) == 0 ? st.st_size : 0;
	/* Safe to delete: the caller holds the directory's lock and has found that the service is not running. */
	(void)unlink(s->run);
	if (service_reserve_output(s) != 0)
		return -1;
	s->child = fork();
	if (s->child == 0)
		service_become(s, args);
	if (s->child > 0)
		return 0;
	say("cannot start %s: %s", s->program, strerror(errno));
	return -1;
}

/* The last line of its log, without its time and its name. */
static const char *service_last_words(const struct service *s, char text[SENTENCE_MAX])
{
	int fd = open(s->log, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	off_t end = fd < 0 ? 0 : lseek(fd, 0, SEEK_END), from = end - (SENTENCE_MAX - 1);
	ssize_t n = fd < 0 ? 0 : pread(fd, text, SENTENCE_MAX - 1, from > s->log_from ? from : s->log_from);
	char *line, *name;

	if (fd >= 0)
		close(fd);
	while (n > 0 && text[n - 1] == '\n')
		n--;
	text[n > 0 ? n : 0] = '\0';
	line = strrchr(text, '\n') ? strrchr(text, '\n') + 1 : text;
	name = strstr(line, s->program);
	if (name && strncmp(name + strlen(s->program), ": ", 2) == 0)
		line = name + strlen(s->program) + 2;
	return strncmp(line, "error: ", 7) == 0 ? line + 7 : line;
}

int service_failed(struct service *s)
{
	char text[SENTENCE_MAX];
	const char *words;

	if (s->child <= 0 || waitpid(s->child, NULL, WNOHANG) != s->child)
		return 0;
	s->child = 0;
	words = service_last_words(s, text);
	if (words[0])
		say("%s failed to start: %s", s->program, words);
	else
		say("%s failed to start and logged no error in %s", s->program, s->log);
	return 1;
}
