/* SPDX-License-Identifier: MIT */
/* However much a task writes: who follows gets all of it, and who reads later is told what is missing. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/dtssd.h"
#include "support/fixture/script.h"

Suite *suite_story_cli_output(void);

/* Of a stream 64 KiB are kept, so that little is much: 32 of its beginning, and 32 of its end. */
#define MUCH "--output-max 64K -- seq 100000" /* 588,895 bytes */
#define LEFT "output truncated: 523359 bytes are missing from the middle"

START_TEST(who_follows_gets_all_of_it)
{
	prints("dtss run " MUCH " >all; seq 100000 | cmp - all", "");
	prints("dtss run --output-max 1 -- sh -c 'seq 50000; seq 50000 >&2' >out 2>err; seq 50000 | cmp - out; cmp out err",
	       "");
}
END_TEST

/* The submitter stands in for a dtss run that is slow to connect. It waits until the command has ended. */
START_TEST(output_waits_for_a_submitter_that_will_follow)
{
	static const char task[] = "{\"argv\":[\"sh\",\"-c\",\"seq 5000; touch $0/ended\",\"%s\"],\"output_max\":1}";
	struct dtssd_run server = { 0 };
	struct http_reply reply = { 0 };
	char body[256];

	memcpy(server.url, c.url, sizeof server.url);
	snprintf(body, sizeof body, task, c.dir);
	http_call(&reply, &server, "POST", "/api/v2/tasks", "Dtss-Follow: 1", body, strlen(body));
	ck_assert_int_eq(reply.status, 201);
	cluster_file_appears(&c, "ended");
	prints("until test -n \"$(dtss logs 1 2>/dev/null)\"; do sleep .01; done", "");
	http_get(&reply, &server, "/api/v2/tasks/1/log?follow=1&recent=1");
	ck_assert_uint_eq(reply.len, 23893);
	http_free(&reply);
}
END_TEST

START_TEST(a_slow_reader_makes_the_task_wait_and_misses_nothing)
{
	prints("dtss run " MUCH " | { sleep 1; cat; } >all; seq 100000 | cmp - all", "");
}
END_TEST

START_TEST(who_reads_later_is_told_what_is_missing)
{
	size_t len;
	char *text;

	cli_shell(&c, &run, "dtss submit --wait " MUCH " >id; dtss logs 1 >kept; tail -n 1 kept; wc -c <kept");
	ck_assert_ptr_nonnull(strstr(run.err, LEFT));
	ck_assert_int_eq(strncmp(run.out, "100000\n", 7), 0);
	ck_assert_int_eq(run.status, 0);
	text = cluster_output(&c, 1, "stdout", &len); /* as the first release reads it */
	ck_assert_ptr_nonnull(strstr(text, "\n[dtss-agent: 523359 bytes are left out here; the last 32768 follow]\n"));
	ck_assert_uint_eq(len, 65536 + 69);
	free(text);
	cli_shell(&c, &run, "dtss logs -f 1 | cmp - kept");
	ck_assert_str_eq(run.out, "");
	ck_assert_ptr_nonnull(strstr(run.err, LEFT));
}
END_TEST

START_TEST(following_a_finished_task_prints_only_its_stored_output)
{
	/* The scheduler still remembers 1500, which was the latest output for a while and is not stored. */
	cli_shell(
		&c, &run,
		"dtss submit --output-max 8K -- sh -c 'seq 1500; until [ -e go ]; do sleep 0.01; done; seq 9000' >id; "
		"until dtss logs 1 | grep -qx 1500; do sleep 0.01; done; : >go; dtss wait 1; "
		"dtss logs 1 >kept; dtss logs -f 1 | cmp - kept");
	ck_assert_str_eq(run.out, "");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

START_TEST(a_restart_of_the_scheduler_is_no_gap)
{
	cli_shell_start(
		&c, &run,
		"dtss run --output-max 64K -- sh -c 'seq 50000; until [ -e go ]; do sleep 0.01; done; seq 50001 100000' "
		">all; seq 100000 | cmp - all");
	cluster_file_appears(&c, "all");
	cli_shell_aside(&c, "until grep -q '^50000$' all; do sleep 0.01; done");
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	cluster_scheduler_start(&c);
	cli_shell_aside(&c, ": >go");
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

Suite *suite_story_cli_output(void)
{
	Suite *suite = suite_create("story/cli_output");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, cli_setup_short_grace, cli_teardown);
	tcase_add_test(tcase, who_follows_gets_all_of_it);
	tcase_add_test(tcase, output_waits_for_a_submitter_that_will_follow);
	tcase_add_test(tcase, a_slow_reader_makes_the_task_wait_and_misses_nothing);
	tcase_add_test(tcase, who_reads_later_is_told_what_is_missing);
	tcase_add_test(tcase, following_a_finished_task_prints_only_its_stored_output);
	tcase_add_test(tcase, a_restart_of_the_scheduler_is_no_gap);
	suite_add_tcase(suite, tcase);
	return suite;
}
