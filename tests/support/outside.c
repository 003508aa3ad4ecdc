/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/outside.h"

static char dir[64];

static const char *from_env(const char *name)
{
	const char *value = getenv(name);

	ck_assert_msg(value != NULL, "%s is not set: run it by make check", name);
	return value;
}

void outside_enter(void)
{
	char path[4096];

	strcpy(dir, "/tmp/dtss-hello-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	ck_assert_int_eq(chdir(dir), 0);
	ck_assert_int_lt(snprintf(path, sizeof path, "%s/lib/pkgconfig", from_env("DTSS_STAGE")), (int)sizeof path);
	ck_assert_int_eq(setenv("PKG_CONFIG_PATH", path, 1), 0);
	ck_assert_int_lt(snprintf(path, sizeof path, "%s/lib", from_env("DTSS_STAGE")), (int)sizeof path);
	ck_assert_int_eq(setenv("LD_LIBRARY_PATH", path, 1), 0);
	ck_assert_int_eq(unsetenv("LD_PRELOAD"), 0);
}

void outside_leave(void)
{
	char command[128];

	ck_assert_int_eq(chdir("/"), 0);
	snprintf(command, sizeof command, "rm -rf %s", dir);
	ck_assert_int_eq(system(command), 0);
}

int outside_run(char output[4096], const char *command)
{
	char all[4096];
	FILE *pipe;
	size_t len;
	int status;

	ck_assert_int_lt(snprintf(all, sizeof all, "{ %s; } 2>&1", command), (int)sizeof all);
	pipe = popen(all, "r");
	ck_assert_ptr_nonnull(pipe);
	len = fread(output, 1, 4095, pipe);
	output[len] = '\0';
	status = pclose(pipe);
	ck_assert(WIFEXITED(status));
	return WEXITSTATUS(status);
}

void outside_ok(const char *command, const char *expected)
{
	char output[4096];
	int code = outside_run(output, command);

	ck_assert_msg(code == 0, "%.500s: exit code %d: %.3400s", command, code, output);
	if (expected != NULL)
		ck_assert_str_eq(output, expected);
}

void outside_names(void)
{
	outside_ok("nm -g --defined-only $DTSS_BUILD/private/libdtss*.a | "
		   "sed -n '/ dtss_/d; s/.* T \\([a-z].*\\)/void \\1(void) { abort(); }/p' | sort -u >names",
		   "");
	outside_ok("grep -c 'void heartbeat_check(void)' names", "1\n");
	outside_ok("{ echo '#include <stdlib.h>'; cat names; } >names.c && cc -w -fno-builtin -c names.c", "");
}
