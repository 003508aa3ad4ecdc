/* SPDX-License-Identifier: MIT */
/* A store is several files, has names that lead to it, and other programs that look into it. */
#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/store/store_kit.h"

Suite *suite_unit_sqlite_beside(void);

static struct store_kit k;
static char message[1024];

static void setup(void)
{
	kit_init(&k, STORE_SQLITE);
	message[0] = '\0';
}

static void teardown(void)
{
	kit_close(&k);
}

static const char *beside(const char *suffix)
{
	static char path[600];

	snprintf(path, sizeof path, "%s%s", k.path, suffix);
	return path;
}

static mode_t mode_of(const char *suffix)
{
	struct stat st;

	ck_assert_int_eq(lstat(beside(suffix), &st), 0);
	return st.st_mode;
}

static int open_store(const char *path)
{
	return dtss_sqlite_open(&k.store, path, message, sizeof message);
}

static void close_store(void)
{
	k.store->ops->close(k.store);
	k.store = NULL;
}

/* A store whose process was killed: its last batch stands in the WAL alone. */
static void leave_killed(void)
{
	pid_t pid = fork();

	ck_assert_int_ge(pid, 0);
	if (pid == 0) {
		if (open_store(k.path) != DTSS_OK || kit_lead(&k) != DTSS_OK)
			_exit(1);
		kit_task(&k, 1, DTSS_TASK_READY, 0);
		kit_spec(&k, 1, "q", "name", NULL);
		if (kit_commit(&k) == DTSS_OK)
			(void)raise(SIGKILL);
		_exit(1);
	}
	int status;

	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_msg(WIFSIGNALED(status), "it ended with %d", WEXITSTATUS(status));
	ck_assert_uint_gt(mode_of("-wal"), 0);
}

START_TEST(what_a_removed_store_left_does_not_come_back)
{
	uint64_t sum;

	leave_killed();
	ck_assert_int_eq(unlink(k.path), 0);
	ck_assert_int_eq(open_store(k.path), DTSS_E_CORRUPT);
	ck_assert_msg(strstr(message, beside("-wal")) != NULL, "%s", message);
	ck_assert_int_lt(access(k.path, F_OK), 0);
	ck_assert_int_eq(unlink(beside("-wal")), 0); /* as it was told */
	ck_assert_int_eq(open_store(k.path), DTSS_OK);
	ck_assert_int_eq(kit_load(&k, &sum), 0);
}
END_TEST

START_TEST(a_link_to_where_the_store_will_be_stays_one)
{
	char target[600], first[600];
	struct dtss_store *second = NULL;

	snprintf(target, sizeof target, "%s", beside(".target"));
	snprintf(first, sizeof first, "%s", beside(".first"));
	ck_assert_int_eq(symlink(strrchr(target, '/') + 1, first), 0); /* relative to where the link is */
	ck_assert_int_eq(symlink(first, k.path), 0);
	ck_assert_int_eq(open_store(k.path), DTSS_OK);
	ck_assert(S_ISLNK(mode_of("")));
	ck_assert(S_ISREG(mode_of(".target")));
	ck_assert_int_eq(dtss_sqlite_open(&second, target, message, sizeof message), DTSS_E_BUSY);
	close_store();
	ck_assert_int_eq(open_store(k.path), DTSS_OK);
}
END_TEST

START_TEST(links_that_lead_in_a_circle_are_named)
{
	char other[600];

	snprintf(other, sizeof other, "%s", beside(".other"));
	ck_assert_int_eq(symlink(other, k.path), 0);
	ck_assert_int_eq(symlink(k.path, other), 0);
	ck_assert_int_eq(open_store(k.path), DTSS_E_IO);
	ck_assert_msg(strstr(message, "symbolic links") != NULL, "%s", message);
}
END_TEST

START_TEST(a_copy_that_was_put_back_is_its_owners_alone_again)
{
	leave_killed();
	ck_assert_int_eq(chmod(k.path, 0644), 0);
	ck_assert_int_eq(chmod(beside("-wal"), 0664), 0);
	ck_assert_int_eq(open_store(k.path), DTSS_OK);
	ck_assert_uint_eq(mode_of("") & 0777, 0600);
	ck_assert_uint_eq(mode_of("-wal") & 0777, 0600);
	ck_assert_uint_eq(mode_of("-shm") & 0777, 0600);
	ck_assert_uint_eq(mode_of(".lock") & 0777, 0600);
}
END_TEST

/* Looks into the store until it is killed, each time with a new connection, as a person's sqlite3 does. */
static pid_t reader(void)
{
	pid_t pid = fork();
	sqlite3 *db;

	ck_assert_int_ge(pid, 0);
	if (pid > 0)
		return pid;
	for (;;) {
		if (sqlite3_open(k.path, &db) == SQLITE_OK)
			(void)sqlite3_exec(db, "SELECT count(*) FROM task", NULL, NULL, NULL);
		(void)sqlite3_close(db);
	}
}

START_TEST(others_may_read_while_it_is_opened)
{
	pid_t readers[3];
	uint64_t sum;
	int i, round;

	leave_killed();
	for (i = 0; i < 3; i++)
		readers[i] = reader();
	for (round = 0; round < 30; round++) {
		ck_assert_msg(open_store(k.path) == DTSS_OK, "round %d: %s", round, message);
		ck_assert_int_eq(kit_load(&k, &sum), 2);
		close_store();
	}
	for (i = 0; i < 3; i++) {
		ck_assert_int_eq(kill(readers[i], SIGKILL), 0);
		ck_assert_int_eq(waitpid(readers[i], NULL, 0), readers[i]);
	}
}
END_TEST

/* SQLite deletes the WAL, or resets its index, if it can lock these bytes. */
START_TEST(the_program_may_open_and_close_the_files)
{
	struct flock range = { .l_type = F_WRLCK, .l_start = _i == 0 ? 0x40000002 : 128, .l_len = _i == 0 ? 510 : 1 };
	int fd;

	ck_assert(open_store(k.path) == DTSS_OK && kit_lead(&k) == DTSS_OK);
	fd = open(beside(_i == 0 ? "" : "-shm"), O_RDWR);
	ck_assert_int_eq(close(dup(fd)), 0);
	ck_assert(fcntl(fd, F_OFD_GETLK, &range) == 0 && range.l_type == F_RDLCK && close(fd) == 0);
	close_store();
	ck_assert_int_eq(access(beside("-wal"), F_OK), -1);
}
END_TEST

START_TEST(nothing_is_acknowledged_into_a_deleted_wal)
{
	uint64_t sum;

	leave_killed();
	ck_assert_int_eq(open_store(k.path), DTSS_OK);
	ck_assert_int_eq(unlink(beside("-wal")), 0);
	ck_assert_int_eq(kit_lead(&k), DTSS_E_REPLACED);
	close_store();
	ck_assert_int_eq(open_store(k.path), DTSS_OK);
	ck_assert_int_eq(kit_load(&k, &sum), 2);
}
END_TEST

START_TEST(nothing_is_acknowledged_into_a_replaced_wal)
{
	ck_assert(open_store(k.path) == DTSS_OK && kit_lead(&k) == DTSS_OK);
	ck_assert_int_eq(unlink(beside("-wal")), 0);
	ck_assert_int_eq(close(open(beside("-wal"), O_RDWR | O_CREAT, 0600)), 0);
	ck_assert_int_eq(kit_lead(&k), DTSS_E_REPLACED);
	close_store();
}
END_TEST

Suite *suite_unit_sqlite_beside(void)
{
	Suite *s = suite_create("unit/sqlite_beside");
	TCase *tc = tcase_create("beside");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, what_a_removed_store_left_does_not_come_back);
	tcase_add_test(tc, a_link_to_where_the_store_will_be_stays_one);
	tcase_add_test(tc, links_that_lead_in_a_circle_are_named);
	tcase_add_test(tc, a_copy_that_was_put_back_is_its_owners_alone_again);
	tcase_add_test(tc, others_may_read_while_it_is_opened);
	tcase_add_loop_test(tc, the_program_may_open_and_close_the_files, 0, 2);
	tcase_add_test(tc, nothing_is_acknowledged_into_a_deleted_wal);
	tcase_add_test(tc, nothing_is_acknowledged_into_a_replaced_wal);
	suite_add_tcase(s, tc);
	return s;
}
