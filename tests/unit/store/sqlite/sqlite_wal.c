/* SPDX-License-Identifier: MIT */
/* How the write-ahead log grows. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/store/store_kit.h"

Suite *suite_unit_sqlite_wal(void);

#define STEP ((off_t)524288)
#define SMALL 30000 /* bytes of payload */

static struct store_kit k;
static uint64_t tasks;

static off_t size_of(const char *suffix)
{
	char path[128];
	struct stat st;

	snprintf(path, sizeof path, "%s%s", k.path, suffix);
	ck_assert_int_eq(stat(path, &st), 0);
	return st.st_size;
}

static int add_task(size_t payload_len)
{
	int result;

	kit_spec_payload(&k, tasks + 1, payload_len);
	kit_task(&k, tasks + 1, DTSS_TASK_READY, 0);
	result = kit_commit(&k);
	tasks += result == DTSS_OK;
	return result;
}

static void add_tasks(int count, size_t payload_len)
{
	while (count-- > 0)
		ck_assert_int_eq(add_task(payload_len), DTSS_OK);
}

static void reopen_and_count(void)
{
	uint64_t sum;

	kit_reopen(&k);
	ck_assert_int_eq(kit_load(&k, &sum), (int)(2 * tasks));
	kit_close(&k);
	tasks = 0;
}

START_TEST(small_commits_extend_the_wal_in_steps)
{
	kit_open(&k, STORE_SQLITE);
	add_tasks(2, SMALL);
	ck_assert_int_lt(size_of("-wal"), STEP / 2);
	while (size_of("-wal") < 3 * STEP) {
		add_tasks(1, SMALL);
		ck_assert(size_of("-wal") < STEP || size_of("-wal") % STEP == 0);
	}
	add_tasks(1, STEP); /* A large commit would only write everything twice. */
	ck_assert_int_ne(size_of("-wal") % STEP, 0);
	add_tasks(1, SMALL);
	ck_assert_int_eq(size_of("-wal") % STEP, 0);
	reopen_and_count();
}
END_TEST

START_TEST(an_extended_wal_is_recovered_after_a_crash)
{
	pid_t pid;

	kit_init(&k, STORE_SQLITE);
	pid = fork();
	if (pid == 0) {
		kit_reopen(&k);
		ck_assert_int_eq(kit_lead(&k), DTSS_OK);
		add_tasks(15, SMALL);
		_exit(0);
	}
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
	ck_assert_int_eq(size_of("-wal"), 2 * STEP);
	tasks = 15;
	reopen_and_count();
}
END_TEST

START_TEST(commits_use_space_that_is_too_small_for_a_step)
{
	struct rlimit before, limit;
	int result;

	kit_open(&k, STORE_SQLITE);
	ck_assert(signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
	ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
	limit = (struct rlimit){ 2 * STEP - 1, before.rlim_max };
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
	add_tasks(15, SMALL);
	ck_assert_int_gt(size_of("-wal"), STEP);
	while ((result = add_task(SMALL)) == DTSS_OK)
		continue;
	ck_assert_int_eq(result, DTSS_E_NOSPC);
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
	add_tasks(2, SMALL);
	reopen_and_count();
}
END_TEST

Suite *suite_unit_sqlite_wal(void)
{
	Suite *s = suite_create("unit/sqlite_wal");
	TCase *tc = tcase_create("wal");

	tcase_add_test(tc, small_commits_extend_the_wal_in_steps);
	tcase_add_test(tc, an_extended_wal_is_recovered_after_a_crash);
	tcase_add_test(tc, commits_use_space_that_is_too_small_for_a_step);
	suite_add_tcase(s, tc);
	return s;
}
