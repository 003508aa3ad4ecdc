/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "dtss-agent/exec/journal.h"
#include "dtss-agent/exec/orphan_guard.h"
#include "dtss-agent/exec/tree.h"

Suite *suite_unit_agent_journal(void);

static char dir[64], path[96];

static void setup(void)
{
	strcpy(dir, "/tmp/dtss-check-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	snprintf(path, sizeof path, "%s/journal", dir);
}

static void teardown(void)
{
	ck_assert_int_eq(tree_remove(dir), 0);
}

static void open_begun(struct journal *j, uint64_t incarnation)
{
	ck_assert_int_eq(journal_open(j, path, 0), 0);
	ck_assert_int_eq(journal_begin(j, incarnation), 0);
}

static void intend(struct journal *j, uint64_t fence)
{
	struct kin kin = { .task = fence * 10, .fence = fence, .attempt = 1 };

	ck_assert_int_eq(journal_intent(j, &kin), 0);
}

static void append(struct journal *j, const char *text)
{
	ssize_t len = (ssize_t)strlen(text);

	ck_assert_int_eq(pwrite(j->fd, text, (size_t)len, j->end), len);
	j->end += len;
}

START_TEST(what_is_not_gone_is_found_again)
{
	struct kin kin = { .task = 7, .fence = 3, .attempt = 2, .cgroup = "/sys/fs/cgroup/dtss-1-3" };
	struct journal j;

	open_begun(&j, 99);
	intend(&j, 1);
	intend(&j, 2);
	ck_assert_int_eq(journal_intent(&j, &kin), 0);
	ck_assert_int_eq(journal_pid(&j, 3, 4242, 12345), 0);
	ck_assert_int_eq(journal_gone(&j, 1), 0);
	journal_close(&j);
	ck_assert_int_eq(journal_open(&j, path, 0), 0);
	ck_assert_uint_eq(j.incarnation, 99);
	ck_assert_uint_eq(j.count, 2);
	ck_assert_uint_eq(j.damaged, 0);
	for (size_t i = 0; i < j.count; i++) {
		if (j.live[i].fence == 2) {
			ck_assert_uint_eq(j.live[i].task, 20);
			ck_assert_int_eq(j.live[i].pid, 0);
			continue;
		}
		ck_assert_uint_eq(j.live[i].fence, 3);
		ck_assert_uint_eq(j.live[i].attempt, 2);
		ck_assert_int_eq(j.live[i].pid, 4242);
		ck_assert_uint_eq(j.live[i].start, 12345);
		ck_assert_str_eq(j.live[i].cgroup, kin.cgroup);
	}
	journal_close(&j);
}
END_TEST

START_TEST(torn_and_damaged_lines_are_passed_over)
{
	struct journal j;

	open_begun(&j, 5);
	intend(&j, 1);
	append(&j, "0123456789abcdef gone 1\n"); /* somebody's hand, or a flipped bit */
	append(&j, "\n\377\001 what\n");
	intend(&j, 2);
	append(&j, "89abcdef01234567 intent 30 1 3 "); /* the power went out here */
	journal_close(&j);
	ck_assert_int_eq(journal_open(&j, path, 0), 0);
	ck_assert_uint_eq(j.count, 2);
	ck_assert_uint_eq(j.damaged, 4);
	ck_assert_uint_eq(j.incarnation, 5);
	journal_close(&j);
}
END_TEST

START_TEST(only_one_has_it)
{
	struct journal one, two;

	open_begun(&one, 5);
	ck_assert_int_eq(journal_open(&two, path, 20), -EBUSY);
	journal_close(&one);
	ck_assert_int_eq(journal_open(&two, path, 0), 0);
	journal_close(&two);
}
END_TEST

/* A boot ends every process: whoever has such a pid now has nothing to do with it. */
START_TEST(attempts_of_another_boot_are_over)
{
	struct journal j;

	open_begun(&j, 5);
	strcpy(j.boot, "another");
	intend(&j, 1);
	journal_close(&j);
	ck_assert_int_eq(journal_open(&j, path, 0), 0);
	ck_assert_uint_eq(j.count, 0);
	ck_assert_uint_eq(j.damaged, 0);
	journal_close(&j);
}
END_TEST

/* The original agent may still be running those tasks. A journal that has only lost its lock file is not a copy. */
START_TEST(a_copy_lists_no_attempts)
{
	char lock[128], moved[128];
	struct journal j;

	open_begun(&j, 3);
	journal_close(&j);
	open_begun(&j, 5);
	intend(&j, 1);
	journal_close(&j);
	snprintf(lock, sizeof lock, "%s.lock", path);
	snprintf(moved, sizeof moved, "%s.original", path);
	ck_assert_int_eq(rename(lock, moved), 0);
	if (_i == 1)
		ck_assert_int_eq(close(creat(lock, 0600)), 0);
	ck_assert_int_eq(journal_open(&j, path, 0), 0);
	ck_assert_uint_eq(j.count, _i == 1 ? 0 : 1);
	ck_assert_uint_eq(j.incarnation, 5);
	ck_assert_uint_eq(j.ended_count, 0);
	journal_close(&j);
}
END_TEST

static int has_ended(const struct journal *j, uint64_t incarnation)
{
	for (size_t i = 0; i < j->ended_count; i++)
		if (j->ended[i] == incarnation)
			return 1;
	return 0;
}

/* Any incarnation that offers slots may get leases, even if no response reaches it. */
START_TEST(a_crash_loop_names_every_possible_lease_holder)
{
	uint64_t holders[JOURNAL_ENDED_MAX];
	size_t count = 0;
	struct journal j;

	for (uint64_t n = 1; n <= 260; n++) {
		open_begun(&j, n);
		ck_assert(n == 1 || has_ended(&j, n - 1));
		for (size_t i = 0; i < count; i++)
			ck_assert(has_ended(&j, holders[i]));
		if (n == 1 || n == 2 || n == 5 || n == 9 || n == 14 || n == 250) {
			ck_assert_int_eq(journal_answered(&j), 0);
			ck_assert(!journal_is_provisional(&j));
			count = 0;
		}
		ck_assert_uint_lt(count, JOURNAL_ENDED_MAX);
		if (!journal_is_provisional(&j))
			holders[count++] = n;
		if (n % 7 == 0)
			ck_assert_int_eq(journal_begin(&j, n), 0); /* as a compaction does */
		journal_close(&j);
	}
}
END_TEST

START_TEST(it_does_not_grow_for_ever)
{
	struct stat st;
	struct journal j;

	open_begun(&j, 5);
	intend(&j, 1);
	for (uint64_t fence = 2; fence < 5000; fence++) {
		intend(&j, fence);
		ck_assert_int_eq(journal_gone(&j, fence), 0);
	}
	ck_assert_int_eq(stat(path, &st), 0);
	ck_assert_int_lt(st.st_size, 400000);
	journal_close(&j);
	ck_assert_int_eq(journal_open(&j, path, 0), 0);
	ck_assert_uint_eq(j.count, 1);
	ck_assert_uint_eq(j.incarnation, 5);
	journal_close(&j);
}
END_TEST

/* A start waits for its line, which must not wait for the file to grow. */
START_TEST(lines_stand_where_there_was_room_already)
{
	struct stat before, after;
	struct journal j;

	open_begun(&j, 5);
	ck_assert_int_eq(stat(path, &before), 0);
	for (uint64_t fence = 1; fence < 100; fence++)
		intend(&j, fence);
	ck_assert_int_eq(stat(path, &after), 0);
	ck_assert_int_eq(after.st_size, before.st_size);
	ck_assert_int_eq(after.st_blocks, before.st_blocks);
	journal_close(&j);
}
END_TEST

static pid_t sleeper(void)
{
	pid_t pid = fork();

	if (pid == 0) {
		setsid();
		execl("/bin/sleep", "sleep", "1000", NULL);
		_exit(1);
	}
	return pid;
}

static int ended_by(pid_t pid)
{
	int status = 0;

	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

/* X7: a pid alone says nothing; with the start time it does. */
START_TEST(it_kills_its_own_and_nobody_else)
{
	pid_t mine = sleeper(), other = sleeper();
	struct journal j;

	open_begun(&j, 5);
	intend(&j, 1);
	intend(&j, 2);
	ck_assert_int_eq(journal_pid(&j, 1, mine, kin_start_of(mine)), 0);
	ck_assert_int_eq(journal_pid(&j, 2, other, kin_start_of(other) - 1), 0);
	ck_assert_int_eq(journal_exterminate(&j, 5000), 0);
	ck_assert_int_eq(ended_by(mine), SIGKILL);
	ck_assert_int_eq(waitpid(other, NULL, WNOHANG), 0);
	ck_assert_int_eq(kill(other, SIGTERM), 0);
	ck_assert_int_eq(ended_by(other), SIGTERM);
	journal_close(&j);
}
END_TEST

/* Another agent on this machine, of another scheduler, may have a task of the same number with the same fence. */
START_TEST(the_tasks_of_a_living_agent_are_its_own)
{
	char task[] = "DTSS_TASK=10", fence[] = "DTSS_FENCE=1", *envp[] = { task, fence, NULL };
	int ends[2];
	pid_t agent, found;
	struct journal j;
	char byte;
	int living;

	ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
	agent = fork();
	if (agent == 0) {
		char *argv[] = { (char *)"sleep", (char *)"1000", NULL };
		pid_t child;

		prctl(PR_SET_NAME, KIN_AGENT_NAME);
		child = fork();
		if (child == 0)
			execve("/bin/sleep", argv, envp);
		close(ends[1]);
		_exit(waitpid(child, NULL, 0) < 0);
	}
	close(ends[1]);
	ck_assert_int_eq(read(ends[0], &byte, 1), 0); /* it runs: nobody holds the other end */
	close(ends[0]);
	open_begun(&j, 5);
	intend(&j, 1);
	while ((living = kin_signal(&j.live[0], KIN_ORPHANED, 0)) == KIN_UNSURE)
		continue;
	ck_assert_int_eq(living, 0);
	ck_assert_int_eq(journal_exterminate(&j, 0), 0);
	ck_assert_int_eq(waitpid(agent, NULL, WNOHANG), 0);
	ck_assert_int_eq(prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0);
	intend(&j, 1);
	ck_assert_int_eq(kill(agent, SIGKILL), 0); /* now it is an orphan */
	ck_assert_int_eq(ended_by(agent), SIGKILL);
	ck_assert_int_eq(journal_exterminate(&j, 5000), 0);
	found = wait(NULL);
	ck_assert_int_gt(found, 0);
	journal_close(&j);
}
END_TEST

/* The kernel closes a dying agent's files before it gives the agent's children to another parent. */
START_TEST(the_guard_kills_a_process_that_is_still_a_child_of_its_agent)
{
	char task[] = "DTSS_TASK=70", fence[] = "DTSS_FENCE=7", *envp[] = { task, fence, NULL };
	struct guard guard = { 0 };
	struct journal j;
	int ends[2], was_killed;
	pid_t child;
	char byte;

	ck_assert_int_eq(prctl(PR_SET_NAME, KIN_AGENT_NAME), 0);
	ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
	child = fork();
	if (child == 0)
		_exit(execle("/bin/sleep", "sleep", "1000", (char *)NULL, envp));
	close(ends[1]);
	ck_assert_int_eq(read(ends[0], &byte, 1), 0); /* exec has closed the other end. */
	close(ends[0]);
	open_begun(&j, 5);
	intend(&j, 7);
	ck_assert_int_eq(guard_start(&guard, &j), 0);
	close(guard.life_fd);
	ck_assert_int_eq(waitpid(guard.pid, NULL, 0), guard.pid);
	was_killed = waitpid(child, NULL, WNOHANG) == child;
	if (!was_killed)
		(void)kill(child, SIGKILL);
	ck_assert(was_killed);
	journal_close(&j);
}
END_TEST

Suite *suite_unit_agent_journal(void)
{
	Suite *suite = suite_create("unit/agent_journal");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 300); /* Each start syncs twice. */
	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, what_is_not_gone_is_found_again);
	tcase_add_test(tcase, torn_and_damaged_lines_are_passed_over);
	tcase_add_test(tcase, only_one_has_it);
	tcase_add_test(tcase, attempts_of_another_boot_are_over);
	tcase_add_loop_test(tcase, a_copy_lists_no_attempts, 0, 2);
	tcase_add_test(tcase, a_crash_loop_names_every_possible_lease_holder);
	tcase_add_test(tcase, it_does_not_grow_for_ever);
	tcase_add_test(tcase, lines_stand_where_there_was_room_already);
	tcase_add_test(tcase, it_kills_its_own_and_nobody_else);
	tcase_add_test(tcase, the_tasks_of_a_living_agent_are_its_own);
	tcase_add_test(tcase, the_guard_kills_a_process_that_is_still_a_child_of_its_agent);
	suite_add_tcase(suite, tcase);
	return suite;
}
