/* SPDX-License-Identifier: MIT */
#include "dtss/follow/unused_input.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "dtss/base/member.h"
#include "dtss/client/refusal.h"

#define UNUSED_INPUT_WAIT_MS 100

static int had_data; /* 1: unused_input_refuse() has found data already. */

int input_is_present(void)
{
	struct stat st, null;

	if (isatty(STDIN_FILENO) || fstat(STDIN_FILENO, &st) < 0 || S_ISDIR(st.st_mode))
		return 0;
	return !(S_ISCHR(st.st_mode) && stat("/dev/null", &null) == 0 && st.st_rdev == null.st_rdev);
}

/* A shell without arguments needs a script as its input. */
static int is_bare_shell(const struct cli *cli)
{
	const json_t *argv = json_object_get(cli->task, "argv");
	const char *program = "";

	if (json_array_size(argv) == 1 && json_is_string(json_array_get(argv, 0)))
		program = json_string_value(json_array_get(argv, 0));
	else if (!argv && cli->operand_count == 1) /* The command has not been added to the task yet. */
		program = cli->operands[0];
	return strcmp(program, "sh") == 0 || strcmp(program, "bash") == 0;
}

int input_belongs_to_caller(const struct cli *cli)
{
	const off_t offset = lseek(STDIN_FILENO, 0, SEEK_CUR);
	struct stat own, parent;
	char path[32];

	if (offset >= 0)
		return offset > 0;
	if (is_bare_shell(cli)) /* dash makes a here-document its own input too. */
		return 0;
	snprintf(path, sizeof path, "/proc/%d/fd/0", (int)getppid());
	if (stat(path, &parent) != 0)
		return 1; /* There is no /proc, or the parent is a program such as sudo, which passes on its input. */
	return fstat(STDIN_FILENO, &own) == 0 && own.st_dev == parent.st_dev && own.st_ino == parent.st_ino;
}

static int has_unused_data(const struct cli *cli, int wait_ms)
{
	struct pollfd input = { STDIN_FILENO, POLLIN, 0 };
	struct stat st;
	int unread = 0;

	if (!input_is_present() || input_belongs_to_caller(cli) || fstat(STDIN_FILENO, &st) != 0)
		return 0;
	if (S_ISREG(st.st_mode))
		return st.st_size > 0;
	if (S_ISFIFO(st.st_mode))
		(void)poll(&input, 1, wait_ms);
	return ioctl(STDIN_FILENO, FIONREAD, &unread) == 0 && unread > 0;
}

static const char *advice(const json_t *task)
{
	return json_object_get(task, "items") ? "use --each - to read items from it" :
						"use dtss run to forward it, or redirect inside the command";
}

int unused_input_exists(const struct cli *cli)
{
	return has_unused_data(cli, UNUSED_INPUT_WAIT_MS);
}

int unused_input_refuse(const struct cli *cli)
{
	had_data = unused_input_exists(cli);
	if (!had_data)
		return 0;
	return refuse_request(cli->task, DTSS_WARNING_IGNORED_INPUT,
			      "standard input has data that the task would not get; %s, or add </dev/null",
			      advice(cli->task));
}

int unused_input_check(const struct cli *cli)
{
	if (had_data || json_lists(cli->task, "allow", dtss_reason_code(DTSS_WARNING_IGNORED_INPUT)) ||
	    !has_unused_data(cli, 0))
		return 0;
	say("the task ran without the data on standard input; %s, or add </dev/null", advice(cli->task));
	return -1;
}
