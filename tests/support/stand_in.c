/* SPDX-License-Identifier: MIT */
#include "support/stand_in.h"

#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "dtss-agent/exec/tree.h"

static char dir[32];
static int log_fd, old_stderr;

void stand_in_enter(void)
{
	snprintf(dir, sizeof dir, "/tmp/dtss-stand-in-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	ck_assert(chdir(dir) == 0 && setenv("PATH", dir, 1) == 0 && setenv("HOME", dir, 1) == 0);
	log_fd = open("stderr", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	old_stderr = dup(2);
	ck_assert(log_fd >= 0 && old_stderr >= 0 && dup2(log_fd, 2) == 2);
}

void stand_in_leave(void)
{
	ck_assert(dup2(old_stderr, 2) == 2 && chdir("/") == 0);
	close(old_stderr);
	close(log_fd);
	ck_assert_int_eq(tree_remove(dir), 0);
}

void stand_in_file(const char *name, const char *text)
{
	FILE *file = fopen(name, "we");

	ck_assert(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

void stand_in_program(const char *name, const char *script)
{
	char text[1024];

	ck_assert_int_lt(snprintf(text, sizeof text, "#!/bin/sh\n%s\n", script), sizeof text);
	stand_in_file(name, text);
	ck_assert_int_eq(chmod(name, 0755), 0);
}

void stand_in_logged(const char *text)
{
	char log[2048] = "";

	ck_assert_int_ge(pread(log_fd, log, sizeof log - 1, 0), 0);
	ck_assert_msg(text[0] ? strstr(log, text) != NULL : log[0] == '\0', "expected \"%s\", got \"%s\"", text, log);
}
