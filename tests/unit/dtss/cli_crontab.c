/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/schedule/crontab.h"
#include "dtss/schedule/crontab_command.h"

Suite *suite_unit_cli_crontab(void);

static const struct {
	const char *text;
	int system;
	struct crontab_line is;
} lines[] = {
	{ " \r\n", 0, { .kind = CRONTAB_NOTHING } },
	{ "  # a comment", 0, { .kind = CRONTAB_NOTHING } },
	{ "MAILTO=ops@example.com", 0, { .kind = CRONTAB_VARIABLE, .name = "MAILTO", .value = "ops@example.com" } },
	{ "PATH = /usr/bin:/bin ", 0, { .kind = CRONTAB_VARIABLE, .name = "PATH", .value = "/usr/bin:/bin" } },
	{ "\"A\"=\" b \"", 0, { .kind = CRONTAB_VARIABLE, .name = "A", .value = " b " } },
	{ "MAILTO=", 0, { .kind = CRONTAB_VARIABLE, .name = "MAILTO", .value = "" } },
	{ "30 2 * * 1-5\tbackup.sh --all",
	  0,
	  { .kind = CRONTAB_JOB, .when = "30 2 * * 1-5", .command = "backup.sh --all" } },
	{ "*/5  *  * * *   A=b env", 0, { .kind = CRONTAB_JOB, .when = "*/5 * * * *", .command = "A=b env" } },
	{ "-0 6 * * 7\tx", 0, { .kind = CRONTAB_JOB, .when = "0 6 * * 7", .command = "x" } },
	{ "@daily x", 0, { .kind = CRONTAB_JOB, .when = "@daily", .command = "x" } },
	{ "17 * * * * root cd / && run-parts /etc/cron.hourly",
	  1,
	  { .kind = CRONTAB_JOB,
	    .when = "17 * * * *",
	    .user = "root",
	    .command = "cd / && run-parts /etc/cron.hourly" } },
	{ "0 0 * * * mail -s 50\\% x%one%two",
	  0,
	  { .kind = CRONTAB_JOB, .when = "0 0 * * *", .command = "mail -s 50% x", .input = "one\ntwo" } },
	{ "0 0 * * *",
	  0,
	  { .kind = CRONTAB_WRONG, .reason = "the line ends too early; expected five time fields and a command" } },
	{ "0 0 * * * root",
	  1,
	  { .kind = CRONTAB_WRONG, .reason = "expected a user name and a command after the time fields" } },
	{ "0 25 * * * x", 0, { .kind = CRONTAB_WRONG, .reason = "the hour must be 0 to 23" } },
	{ "@every 5m poll", 0, { .kind = CRONTAB_JOB, .when = "@every 5m", .command = "poll" } },
	{ "@Daily x", 0, { .kind = CRONTAB_JOB, .when = "@daily", .command = "x" } },
	{ "5~5 3 * jan~Jan * x", 0, { .kind = CRONTAB_JOB, .when = "5 3 * 1 *", .command = "x" } },
	{ "0 0 31 2 * x", 0, { .kind = CRONTAB_DISABLED, .when = "0 0 31 2 *" } },
	{ "0 0 * * * 7z a x", 0, { .kind = CRONTAB_JOB, .when = "0 0 * * *", .command = "7z a x" } },
	{ "hello",
	  0,
	  { .kind = CRONTAB_WRONG, .reason = "the line ends too early; expected five time fields and a command" } },
};

static void same(const char *a, const char *b)
{
	ck_assert_int_eq(!a, !b);
	if (a)
		ck_assert_str_eq(a, b);
}

START_TEST(lines_are_read_as_cron_reads_them)
{
	char text[200];
	struct crontab tab = { .rest = text, .system = lines[_i].system };
	struct crontab_line line;

	strcpy(text, lines[_i].text);
	ck_assert_int_eq(crontab_next(&tab, &line), 1);
	ck_assert_int_eq((int)line.kind, (int)lines[_i].is.kind);
	ck_assert_uint_eq(line.number, 1);
	same(line.reason, lines[_i].is.reason);
	same(line.name, lines[_i].is.name);
	same(line.value, lines[_i].is.value);
	same(line.user, lines[_i].is.user);
	if (line.kind != CRONTAB_WRONG)
		same(line.when, lines[_i].is.when);
	same(line.command, lines[_i].is.command);
	same(line.input, lines[_i].is.input);
	ck_assert_int_eq(crontab_next(&tab, &line), 0);
}
END_TEST

START_TEST(a_file_may_come_from_another_system)
{
	char text[] = "A=1\r\n\r\n0 0 * * * x\r\n1 1 * * * y";
	struct crontab tab = { .rest = text };
	struct crontab_line line;

	ck_assert_int_eq(crontab_next(&tab, &line), 1);
	ck_assert_str_eq(line.value, "1");
	ck_assert_int_eq(crontab_next(&tab, &line), 1);
	ck_assert_int_eq(crontab_next(&tab, &line), 1);
	ck_assert_str_eq(line.command, "x");
	ck_assert_int_eq(crontab_next(&tab, &line), 1);
	ck_assert_str_eq(line.command, "y");
	ck_assert_uint_eq(line.number, 4);
	ck_assert_int_eq(crontab_next(&tab, &line), 0);
}
END_TEST

START_TEST(a_random_range_takes_every_value_within_its_bounds)
{
	uint64_t seen = 0;

	for (uint64_t seed = 0; seed < 300; seed++) {
		char text[] = "10~20 3 * * * x";
		struct crontab tab = { .rest = text, .seed = crontab_hash(seed, "host") };
		struct crontab_line line;

		ck_assert_int_eq(crontab_next(&tab, &line), 1);
		seen |= UINT64_C(1) << strtol(line.when, NULL, 10);
	}
	ck_assert_uint_eq(seen, UINT64_C(0x7FF) << 10);
}
END_TEST

static const struct {
	const char *command, *program, *privileged;
} commands[] = {
	{ "cd /srv && ./backup.sh --all >log 2>&1", "backup.sh", NULL },
	{ "test -x /usr/sbin/anacron || { cd / && run-parts /etc/cron.daily; }", "run-parts", NULL },
	{ "[ -x /bin/a ] && LANG=C nice -n 19 ionice -c3 timeout 1h /bin/a", "a", NULL },
	{ "flock -w 5 /tmp/lock -c 'sleep 3; sync.sh'", "sync.sh", NULL },
	{ "cd $(dirname /a/b) && /usr/bin/python3 -u report.py", "report.py", NULL },
	{ "python3 -c 'print(1 & 2)'", "python3", NULL },
	{ "sudo -u postgres pg_dump db", "pg_dump", "sudo" },
	{ "bash -lc 'cd /x; /usr/bin/sudo make'", "make", "sudo" },
	{ "echo $(doas id)", "echo", "doas" },
	{ "ssh host sudo reboot", "ssh", NULL },
	{ "curl 'http://h/?a=1&b=2' # & sudo", "curl", NULL },
	{ "(serve &) >/dev/null", "serve", NULL },
	{ "one & two & wait", "one", NULL },
	{ "$JOB", "job", NULL },
};

START_TEST(the_real_program_and_its_hazards_are_found)
{
	struct crontab_command facts;

	crontab_command_inspect(commands[_i].command, &facts);
	ck_assert_str_eq(facts.program, commands[_i].program);
	same(facts.privileged, commands[_i].privileged);
}
END_TEST

Suite *suite_unit_cli_crontab(void)
{
	Suite *suite = suite_create("unit/cli_crontab");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, lines_are_read_as_cron_reads_them, 0, sizeof lines / sizeof lines[0]);
	tcase_add_test(tcase, a_file_may_come_from_another_system);
	tcase_add_test(tcase, a_random_range_takes_every_value_within_its_bounds);
	tcase_add_loop_test(tcase, the_real_program_and_its_hazards_are_found, 0, sizeof commands / sizeof commands[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
