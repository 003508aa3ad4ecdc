/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/bundle/courier.h"
#include "support/bundle/depot.h"

Suite *suite_unit_bundle_send(void);

/* expected lists the entries as "ls -F" would. NULL means that nothing matches. */
static void assert_sends(const char *patterns, unsigned flags, const char *expected)
{
	const int rc = depot_send(patterns, flags);
	char list[1024] = " ", *at = list;

	if (!expected) {
		depot_assert_error(rc, DTSS_E_INVALID, "no file matches");
		return;
	}
	ck_assert_msg(rc == 0, "%s: %s", patterns, depot.courier.problem.sentence);
	for (size_t i = 0; i < depot.manifest.entry_count; i++) {
		const struct manifest_record *e = &depot.manifest.entries[i];

		at += sprintf(at, " %s%s", e->name, e->target ? "@" : e->type == RECORD_DIRECTORY ? "/" : "");
	}
	ck_assert_msg(strcmp(list + 1, expected) == 0, "%s sent:%s", patterns, list);
}

START_TEST(patterns_select_as_in_a_shell)
{
	assert_sends(".", 0, "");
	depot_shell("cd in && mkdir -p d/e .h && touch a.c b.c .x.c '[a].c' d/a.c d/.y d/e/a.c .h/a.c");
	assert_sends("*.c", 0, "[a].c a.c b.c");
	assert_sends("?.c ./a.c", 0, "a.c b.c");
	assert_sends("[a].c", 0, "[a].c");
	assert_sends("[!a].c", 0, "b.c");
	assert_sends(".*", 0, ".h/ .h/a.c .x.c");
	assert_sends("**/a.c", 0, "a.c d/a.c d/e/a.c");
	assert_sends("d/**", 0, "d/a.c d/e/ d/e/a.c");
	assert_sends("*/", 0, "d/ d/.y d/a.c d/e/ d/e/a.c");
	assert_sends("d//./e/.", 0, "d/e/ d/e/a.c");
	assert_sends("a.c/", 0, NULL);
	assert_sends("a.c *.o", 0, NULL);
	assert_sends("a.c *.o", BUNDLE_PARTIAL, "a.c");
}
END_TEST

#define FOUR(text) text text text text

START_TEST(many_deep_wildcards_do_not_take_exponential_time)
{
	depot_shell("cd in && mkdir -p " FOUR(FOUR("a/a/a/a/")) " && touch " FOUR(FOUR("a/a/a/a/")) "z");
	assert_sends("**/a/**/z", 0, FOUR(FOUR("a/a/a/a/")) "z");
	depot_assert_error(depot_send(FOUR(FOUR("**/a/")) "z", 0), DTSS_E_INVALID, "at most 3 times");
}
END_TEST

START_TEST(only_uploads_follow_links)
{
	depot_shell(
		"mkdir far in/d && echo x >far/s && ln -s $PWD/far/s in/abs && cd in && ln -s ../far up && ln -s d near && "
		"ln -s ../../far d/l && ln -s ../none gone && ln -s loop loop");
	assert_sends("*", 0, "abs@ d/ d/l@ gone@ loop@ near@ up@");
	assert_sends("*", BUNDLE_PARTIAL, "abs@ d/ d/l@ gone@ loop@ near@ up@");
	assert_sends("up/ up/. up/s */s **/s d/l/* .*/far \\.\\./far", BUNDLE_PARTIAL, "");
	depot_assert_error(depot_send("d/../../far", BUNDLE_PARTIAL), DTSS_E_INVALID, "relative");
	depot_assert_error(depot_send("/no-such-upload", 0), DTSS_E_INVALID, "relative");
	depot_assert_error(depot_send("", 0), DTSS_E_INVALID, "relative");
	assert_sends(".", BUNDLE_FOLLOW, "abs@ d/ d/l@ gone@ loop@ near@ up@");
	assert_sends("**/s", BUNDLE_FOLLOW, NULL);
	assert_sends("*", BUNDLE_FOLLOW, "abs@ d/ d/l@ gone@ loop@ near@ up@");
	ck_assert_int_eq(depot.blocks_in, 0);
	assert_sends("* abs up", BUNDLE_FOLLOW, "abs d/ d/l@ gone@ loop@ near@ up/ up/s");
	assert_sends("*/s", BUNDLE_FOLLOW, "up/ up/s");
	assert_sends("near near/", BUNDLE_FOLLOW, "near/ near/l@");
	assert_sends("d d/l/s", BUNDLE_FOLLOW, "d/ d/l/ d/l/s");
}
END_TEST

static void drop_root(void *ctx, int is_on)
{
	(void)ctx;
	if (geteuid() == 0)
		setfsuid(is_on ? 65534 : 0);
}

START_TEST(an_unreadable_entry_is_named_or_left_out)
{
	static const char *const cases[][2] = {
		{ "mkfifo d/m", "\"d/m\": it is not a regular file" },
		{ "echo x >d/m && chmod 0 d/m", "\"d/m\": Permission denied" },
		{ "mkdir -m 0 d/m", "\"d/m\": Permission denied" },
		{ "mkdir -p d/m/x && chmod 444 d/m", "\"d/m\": Permission denied" },
	};
	char command[256];

	snprintf(command, sizeof command, "cd in && mkdir -p d/a/1 d/z/1 && chmod -R a+rx . && %s", cases[_i][0]);
	depot_shell(command);
	depot.courier.as_user = drop_root;
	assert_sends("d", BUNDLE_PARTIAL, "d/ d/a/ d/a/1/ d/z/ d/z/1/");
	depot_assert_error(depot_send("d", 0), DTSS_E_INVALID, cases[_i][1]);
}
END_TEST

START_TEST(limits_are_checked_before_anything_is_sent)
{
	depot_shell("cd in && truncate -s 33G a b && n=$(printf %0255d 0) && mkdir -p d/$n/$n/$n/$n");
	depot_assert_error(depot_send("a b", 0), DTSS_E_TOO_BIG, "64 GiB");
	depot_assert_error(depot_send("d", 0), DTSS_E_INVALID, "1024 bytes");
	/* Links to "." multiply the paths, so that few files are needed. */
	depot_shell(
		"cd in && mkdir long many && for i in $(seq 10); do ln -s . long/$(printf %0250d $i) && ln -s . many/$i; done");
	depot_assert_error(depot_send("long/*/*/*/*", BUNDLE_FOLLOW), DTSS_E_TOO_BIG, "6 MiB");
	depot_assert_error(depot_send("many/*/*/*/*/*", BUNDLE_FOLLOW), DTSS_E_TOO_BIG, "more than 100000 files");
	ck_assert_int_eq(depot.blocks_in, 0);
}
END_TEST

static int run_after_scan(void *command, uint64_t done_bytes, uint64_t total_bytes)
{
	(void)done_bytes;
	if (total_bytes > 0) {
		depot_shell(command);
		depot.courier.progress = NULL;
	}
	return 0;
}

START_TEST(a_file_that_changes_is_not_sent)
{
	static const char *const changes[] = { "echo >>in/a", ": >in/a", "echo z >in/a", "ln -sf ../far in/a" };

	depot_shell("echo x >in/a && echo y >far && touch -t 202001010000 in/a far");
	depot.courier.ctx = (void *)changes[_i];
	depot.courier.progress = run_after_scan;
	depot_assert_error(depot_send("a", 0), DTSS_E_INVALID, "changed while");
	ck_assert_int_eq(depot.blocks_in, 0);
}
END_TEST

START_TEST(a_large_file_is_sent_once_under_any_name)
{
	depot_shell("truncate -s 256K in/a in/c && echo x >in/b");
	assert_sends("a", 0, "a");
	assert_sends("b c", 0, "b c");
	ck_assert(depot.blocks_in == 2 && depot.manifest.block_count == 2);
}
END_TEST

START_TEST(times_are_sent)
{
	depot_shell("echo x >in/a && touch -d @1000 in/a");
	assert_sends("a", 0, "a");
	ck_assert(depot.manifest.times && manifest_time(&depot.manifest, 0).tv_sec == 1000);
}
END_TEST

START_TEST(only_temporary_failures_are_repeated)
{
	static const unsigned statuses[] = { 408, 410, 429, 503 };

	for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
		depot.failure_status = statuses[i];
		depot.failures = 1;
		assert_sends(".", 0, "");
	}
	depot.failures = 1000;
	depot.courier.retry_ms = 1;
	depot_assert_error(depot_send(".", 0), DTSS_E_AGAIN, "the reason");
	depot.failure_status = 507;
	depot.failures = 1;
	depot_assert_error(depot_send(".", 0), DTSS_E_STATE, "the reason");
}
END_TEST

static int (*plain_prepare)(void *ctx, CURL **easy, const char *method, const char *path);

static int prepare_alone(void *ctx, CURL **easy, const char *method, const char *path)
{
	for (int i = 0; depot.courier.problem.code != 0 && i < COURIER_WINDOW; i++)
		ck_assert_int_ne(depot.courier.state->parcels[i].state, PARCEL_BUSY);
	return plain_prepare(ctx, easy, method, path) | (int)curl_easy_setopt(*easy, CURLOPT_FRESH_CONNECT, 1L);
}

START_TEST(blocks_stop_sharing_the_line_after_one_was_cut_off)
{
	depot_shell("for i in $(seq 9); do truncate -s 30${i}K in/$i; done");
	plain_prepare = depot.courier.prepare;
	depot.courier.prepare = prepare_alone;
	depot.failure_status = DEPOT_DISCONNECT;
	depot.failures = 1;
	ck_assert_int_eq(depot_send(".", 0), 0);
	ck_assert(depot.blocks_in == 9 && depot.courier.problem.code == DTSS_E_AGAIN);
}
END_TEST

Suite *suite_unit_bundle_send(void)
{
	Suite *suite = suite_create("unit/bundle_send");
	TCase *tc = tcase_create("send");

	suite_add_tcase(suite, tc);
	if (!depot_available())
		return suite;
	tcase_add_checked_fixture(tc, depot_open, depot_close);
	tcase_add_test(tc, patterns_select_as_in_a_shell);
	tcase_add_test(tc, many_deep_wildcards_do_not_take_exponential_time);
	tcase_add_test(tc, only_uploads_follow_links);
	tcase_add_loop_test(tc, an_unreadable_entry_is_named_or_left_out, 0, 4);
	tcase_add_test(tc, limits_are_checked_before_anything_is_sent);
	tcase_add_loop_test(tc, a_file_that_changes_is_not_sent, 0, 4);
	tcase_add_test(tc, a_large_file_is_sent_once_under_any_name);
	tcase_add_test(tc, times_are_sent);
	tcase_add_test(tc, only_temporary_failures_are_repeated);
	tcase_add_test(tc, blocks_stop_sharing_the_line_after_one_was_cut_off);
	return suite;
}
