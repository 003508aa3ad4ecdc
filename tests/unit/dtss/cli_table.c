/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "dtss/output/table.h"

/* What a table looks like on a terminal so wide; the kernel hands it over in pieces. */
static void print_on_terminal(struct table *t, unsigned short columns, const char *last, char *seen, size_t cap)
{
	struct winsize size = { .ws_row = 24, .ws_col = columns };
	int master = posix_openpt(O_RDWR | O_NOCTTY), out = dup(STDOUT_FILENO), slave;
	size_t len = 0;
	ssize_t n;

	ck_assert_int_ge(master, 0);
	ck_assert_int_eq(grantpt(master), 0);
	ck_assert_int_eq(unlockpt(master), 0);
	slave = open(ptsname(master), O_RDWR | O_NOCTTY);
	ck_assert_int_ge(slave, 0);
	ck_assert_int_eq(ioctl(slave, TIOCSWINSZ, &size), 0);
	fflush(stdout);
	ck_assert_int_ge(dup2(slave, STDOUT_FILENO), 0);
	table_print(t);
	fflush(stdout);
	ck_assert_int_ge(dup2(out, STDOUT_FILENO), 0);
	do {
		n = read(master, seen + len, cap - 1 - len);
		ck_assert_int_gt(n, 0);
		len += (size_t)n;
		seen[len] = '\0';
	} while (!strstr(seen, last));
	close(slave);
	close(master);
	close(out);
}

START_TEST(names_shrink_and_columns_stay_in_line)
{
	const struct cli cli = { .terminal = 1 };
	struct table t = { &cli, { "ID", "NAME", "END" }, .columns = 3 };
	char seen[1024];

	table_add(&t, (const char *[]){ "1", "\xE6\x97\xA5\xE6\x9C\xAC\xE8\xAA\x9E", "exit 0" });
	table_add(&t, (const char *[]){ "2", "a name that is much too long", "exit 3" });
	print_on_terminal(&t, 24, "exit 3\r\n", seen, sizeof seen);
	ck_assert_str_eq(seen, "ID  NAME          END\r\n"
			       "1   \xE6\x97\xA5\xE6\x9C\xAC\xE8\xAA\x9E        exit 0\r\n"
			       "2   a name that\xE2\x80\xA6  exit 3\r\n");
}
END_TEST

Suite *suite_unit_cli_table(void);
Suite *suite_unit_cli_table(void)
{
	Suite *suite = suite_create("unit/cli_table");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, names_shrink_and_columns_stay_in_line);
	suite_add_tcase(suite, tcase);
	return suite;
}
