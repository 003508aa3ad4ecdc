/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/kcmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include "dtss-agent/exec/spawn.h"
#include "dtss-agent/exec/tree.h"

Suite *suite_unit_agent_spawn(void);

static char dir[64];

static void setup(void)
{
	strcpy(dir, "/tmp/dtss-check-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	ck_assert_int_eq(chdir(dir), 0);
	ck_assert(signal(SIGPIPE, SIG_IGN) != SIG_ERR); /* as in the agent */
}

static void teardown(void)
{
	ck_assert_int_eq(chdir("/"), 0);
	ck_assert_int_eq(tree_remove(dir), 0);
}

/* Looks like a control group to who enters it, and keeps what was written to do so. */
static int make_group(void)
{
	int procs = open("cgroup.procs", O_WRONLY | O_CREAT | O_CLOEXEC, 0600), fd;

	ck_assert_int_ge(procs, 0);
	close(procs);
	fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	ck_assert_int_ge(fd, 0);
	return fd;
}

/* Its group may be none (-1). What it writes goes nowhere. */
static struct spawn spawn_of(char **argv, char **paths, const struct account *account, int cgroup_fd)
{
	static char *envp[] = { NULL };

	return (struct spawn){ .argv = argv,
			       .envp = envp,
			       .paths = paths,
			       .cwd = dir,
			       .account = account,
			       .in = -1,
			       .out = { 0, 0 },
			       .cgroup_fds = { -1, -1, cgroup_fd } };
}

/* Lets it go, and waits for its end. What came out of exec_fd is in *ret_failure: so many bytes. */
static ssize_t let_go(const struct spawned *child, siginfo_t *ret_ended, struct spawn_failure *ret_failure)
{
	ssize_t n;

	ck_assert_int_eq(spawn_release(child), 0);
	ck_assert_int_eq(waitid(P_PIDFD, (id_t)child->pidfd, ret_ended, WEXITED), 0);
	ck_assert_int_eq(ret_ended->si_pid, child->pid);
	ck_assert_int_eq(ret_ended->si_code, CLD_EXITED);
	n = read(child->exec_fd, ret_failure, sizeof *ret_failure);
	close(child->pidfd);
	close(child->go_fd);
	close(child->exec_fd);
	return n;
}

START_TEST(a_process_enters_its_group)
{
	char *argv[] = { "true", NULL }, *paths[] = { "/nowhere/true", "/bin/true", NULL }, entered[2] = "";
	const struct account same = { 0 };
	struct spawn spawn = spawn_of(argv, paths, &same, make_group());
	struct spawn_failure failure;
	struct spawned child;
	siginfo_t ended = { 0 };
	int procs = open("cgroup.procs", O_RDONLY | O_CLOEXEC);

	ck_assert_int_eq(spawn_fork(&spawn, &child), 0);
	ck_assert_int_eq(let_go(&child, &ended, &failure), 0);
	ck_assert_int_eq(ended.si_status, 0);
	ck_assert_int_eq(read(procs, entered, sizeof entered), 1);
	ck_assert_int_eq(entered[0], '0'); /* the writer itself */
	close(procs);
	cgroup_close(spawn.cgroup_fds);
}
END_TEST

/* It may share the agent's memory, while the agent runs on. */
START_TEST(what_fails_in_a_child_is_told_and_is_no_error_of_the_agent)
{
	char *argv[] = { "true", NULL }, *paths[] = { "/nowhere/true", NULL };
	const struct account same = { 0 };
	struct spawn spawn = spawn_of(argv, paths, &same, -1);
	struct spawn_failure failure;
	struct spawned child;
	siginfo_t ended = { 0 };

	ck_assert_int_eq(spawn_fork(&spawn, &child), 0);
	errno = EXDEV;
	ck_assert_int_eq(let_go(&child, &ended, &failure), sizeof failure);
	ck_assert_int_eq(errno, EXDEV);
	ck_assert_int_eq(failure.step, SPAWN_EXEC);
	ck_assert_int_eq(failure.err, ENOENT);
	ck_assert_int_eq(ended.si_status, 127);
}
END_TEST

START_TEST(a_child_that_exits_before_its_release_reports_its_own_error)
{
	char *argv[] = { "true", NULL }, *paths[] = { "/bin/true", NULL };
	const struct account same = { 0 };
	struct spawn spawn = spawn_of(argv, paths, &same, -1);
	struct spawn_failure failure;
	struct spawned child;
	siginfo_t ended = { 0 };

	spawn.cwd = "/nowhere";
	ck_assert_int_eq(spawn_fork(&spawn, &child), 0);
	ck_assert_int_eq(waitid(P_PIDFD, (id_t)child.pidfd, &ended, WEXITED | WNOWAIT), 0);
	ck_assert_int_eq(let_go(&child, &ended, &failure), sizeof failure);
	ck_assert_int_eq(failure.step, SPAWN_CWD);
	ck_assert_int_eq(failure.err, ENOENT);
}
END_TEST

/* The second round finds idle threads, but too few. */
START_TEST(a_child_that_has_not_reached_exec_delays_no_other)
{
	char *argv[] = { "true", NULL }, *paths[] = { "/bin/true", NULL };
	const struct account same = { 0 };
	struct spawn spawn = spawn_of(argv, paths, &same, -1);
	struct spawned children[2 * SPAWN_IDLE_MAX];
	struct spawn_failure failure;
	siginfo_t ended = { 0 };

	for (int round = 0; round < 2; round++) {
		for (int i = 0; i < 2 * SPAWN_IDLE_MAX; i++)
			ck_assert_int_eq(spawn_fork(&spawn, &children[i]), 0);
		for (int i = 2 * SPAWN_IDLE_MAX - 1; i >= 0; i--)
			ck_assert_int_eq(let_go(&children[i], &ended, &failure), 0);
	}
}
END_TEST

/* Whoever may look into its memory must not find the agent's. */
START_TEST(a_child_that_gives_up_rights_has_memory_of_its_own)
{
	char *argv[] = { "true", NULL }, *paths[] = { "/bin/true", NULL };
	const struct account nobody = { .drop = 1, .uid = 65534, .gid = 65534 };
	struct spawn spawn = spawn_of(argv, paths, &nobody, -1);
	struct spawn_failure failure;
	struct spawned child;
	siginfo_t ended = { 0 };
	int root = geteuid() == 0;

	spawn.cwd = "/";
	ck_assert_int_eq(spawn_fork(&spawn, &child), 0);
	ck_assert_int_ne(syscall(SYS_kcmp, getpid(), child.pid, KCMP_VM, 0, 0), 0); /* 0: the same */
	ck_assert_int_eq(let_go(&child, &ended, &failure), root ? 0 : sizeof failure);
	ck_assert_int_eq(ended.si_status, root ? 0 : 127);
}
END_TEST

Suite *suite_unit_agent_spawn(void)
{
	Suite *s = suite_create("unit/agent_spawn");
	TCase *tc = tcase_create("spawn");

	suite_add_tcase(s, tc);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_process_enters_its_group);
	tcase_add_test(tc, a_child_that_exits_before_its_release_reports_its_own_error);
	tcase_add_test(tc, what_fails_in_a_child_is_told_and_is_no_error_of_the_agent);
	tcase_add_test(tc, a_child_that_has_not_reached_exec_delays_no_other);
	tcase_add_test(tc, a_child_that_gives_up_rights_has_memory_of_its_own);
	return s;
}
