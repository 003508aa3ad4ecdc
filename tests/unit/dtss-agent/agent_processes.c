/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "dtss-agent/exec/cgroup.h"
#include "dtss-agent/exec/kin.h"

Suite *suite_unit_agent_processes(void);

#define SEARCHES 100

/* Each script replaces its process again and again, and stops by itself once the test process is gone. */
static const char *const restless[] = {
	"kill -0 $1 && exec /bin/sh -c \"$0\" \"$0\" $1",
	/* dash fails at 1000 nested calls, so the script starts again before that. */
	("hop() { [ $2 -lt 500 ] || exec /bin/sh -c \"$0\" \"$0\" $1; "
	 "kill -0 $1 && { /bin/sleep 0.001; hop $1 $(($2 + 1)) & }; }; hop $1 0"),
};

/* Starts the script as an orphan of task 7 in its own session, with this process in the role of the agent. */
static pid_t start_orphan(const char *script)
{
	char *const env[] = { (char *)"DTSS_TASK=7", (char *)"DTSS_FENCE=9", NULL };
	char parent[16], byte;
	int started[2];
	pid_t pid;

	snprintf(parent, sizeof parent, "%d", (int)getpid());
	ck_assert_int_eq(prctl(PR_SET_NAME, KIN_AGENT_NAME), 0);
	ck_assert_int_eq(prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0);
	ck_assert_int_eq(pipe2(started, O_CLOEXEC), 0);
	pid = fork();
	if (pid == 0) {
		setsid();
		prctl(PR_SET_NAME, "orphan");
		execle("/bin/sh", "sh", "-c", script, script, parent, NULL, env);
		_exit(1);
	}
	ck_assert_int_gt(pid, 0);
	close(started[1]);
	ck_assert_int_eq(read(started[0], &byte, 1), 0);
	close(started[0]);
	return pid;
}

START_TEST(a_process_in_exec_or_fork_is_never_taken_for_gone)
{
	const struct kin kin = { .task = 7, .fence = 9 };
	pid_t group = start_orphan(restless[_i]);
	int missed = 0;

	for (int i = 0; i < SEARCHES; i++) {
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
		missed += kin_signal(&kin, KIN_OURS, 0) == 0;
	}
	ck_assert_int_eq(kill(-group, SIGKILL), 0);
	while (wait(NULL) > 0)
		continue;
	ck_assert_int_eq(missed, 0);
	ck_assert_int_eq(kin_signal(&kin, KIN_OURS, 0), 0);
}
END_TEST

static void *outlive_main_thread(void *main_thread)
{
	pthread_join(*(pthread_t *)main_thread, NULL);
	kill(getpid(), SIGSTOP);
	return NULL;
}

START_TEST(a_process_whose_main_thread_has_exited_is_killed)
{
	static pthread_t threads[2];
	struct kin kin = { .pid = fork() };
	int status;

	if (kin.pid == 0) {
		threads[0] = pthread_self();
		pthread_create(&threads[1], NULL, outlive_main_thread, &threads[0]);
		pthread_exit(NULL);
	}
	ck_assert_int_eq(waitpid(kin.pid, &status, WUNTRACED), kin.pid);
	kin.start = kin_start_of(kin.pid);
	ck_assert_int_eq(kin_kill(&kin, KIN_OURS, 0), 1);
	ck_assert_int_eq(waitpid(kin.pid, &status, 0), kin.pid);
	ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}
END_TEST

START_TEST(the_clock_gives_the_same_start_time_as_proc)
{
	for (int i = 0; i < 40; i++) {
		const uint64_t tick = kin_tick();
		const pid_t pid = fork();

		if (pid == 0)
			_exit(0);
		ck_assert_uint_eq(kin_start_since(pid, tick), kin_start_of(pid));
		ck_assert_uint_eq(kin_start_since(pid, tick - 1), kin_start_of(pid));
		ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
	}
}
END_TEST

START_TEST(agents_with_the_same_incarnation_never_share_a_group)
{
	char paths[3][CGROUP_PATH_MAX];
	struct cgroup_home home;
	int fd;

	for (int i = 0; i < 2; i++) {
		cgroup_probe(&home);
		if (home.version == 0)
			return;
		cgroup_name(&home, 1, 1, paths[i]);
		ck_assert_int_eq(cgroup_make(paths[i], &fd), 0);
		close(fd);
	}
	ck_assert_str_ne(paths[0], paths[1]);
	cgroup_name(&home, 1, 1, paths[2]);
	ck_assert_int_eq(cgroup_make(paths[2], &fd), -1);
	ck_assert_int_eq(errno, EEXIST);
	for (int i = 0; i < 2; i++)
		ck_assert_int_eq(rmdir(paths[i]), 0);
}
END_TEST

START_TEST(nested_groups_are_emptied_and_removed)
{
	static const char *const nested[] = { "a", "a/b", "c" };
	struct kin kin = { .task = 7, .fence = 10 };
	struct cgroup_home home;
	int fd, status;
	pid_t pid;

	cgroup_probe(&home);
	if (home.version == 0)
		return;
	cgroup_name(&home, 1, 1, kin.cgroup);
	ck_assert_int_eq(cgroup_make(kin.cgroup, &fd), 0);
	for (size_t i = 0; i < sizeof nested / sizeof nested[0]; i++)
		ck_assert_int_eq(mkdirat(fd, nested[i], 0755), 0);
	pid = fork();
	if (pid == 0)
		_exit(cgroup_enter(openat(fd, "a/b", O_RDONLY | O_DIRECTORY)) != 0 || raise(SIGSTOP) != 0);
	close(fd);
	ck_assert_int_eq(waitpid(pid, &status, WUNTRACED), pid);
	ck_assert_int_eq(cgroup_remove(kin.cgroup), -1);
	ck_assert_int_eq(kin_signal(&kin, KIN_OURS, SIGKILL), 1);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	while (cgroup_remove(kin.cgroup) < 0)
		usleep(1000);
	ck_assert_int_eq(access(kin.cgroup, F_OK), -1);
}
END_TEST

START_TEST(an_orphan_outside_the_cgroup_is_left_alone)
{
	struct kin kin = { .task = 987654321, .fence = (uint64_t)getpid() };
	char fence[40], *env[] = { "DTSS_TASK=987654321", fence, NULL };
	pid_t pid;

	snprintf(fence, sizeof fence, "DTSS_FENCE=%d", (int)getpid());
	pid = fork();
	ck_assert_int_ge(pid, 0);
	if (pid == 0) {
		execle("/bin/sleep", "sleep", "100", (char *)NULL, env);
		_exit(1);
	}
	while (kin_signal(&kin, KIN_ORPHANED, 0) != 1)
		usleep(1000);
	snprintf(kin.cgroup, sizeof kin.cgroup, "/nonexistent");
	ck_assert_int_eq(kin_signal(&kin, KIN_ORPHANED, 0), 0);
	ck_assert_int_eq(kill(pid, SIGKILL), 0);
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}
END_TEST

Suite *suite_unit_agent_processes(void)
{
	Suite *suite = suite_create("unit/agent_processes");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, a_process_in_exec_or_fork_is_never_taken_for_gone, 0, 2);
	tcase_add_test(tcase, a_process_whose_main_thread_has_exited_is_killed);
	tcase_add_test(tcase, the_clock_gives_the_same_start_time_as_proc);
	tcase_add_test(tcase, agents_with_the_same_incarnation_never_share_a_group);
	tcase_add_test(tcase, nested_groups_are_emptied_and_removed);
	tcase_add_test(tcase, an_orphan_outside_the_cgroup_is_left_alone);
	suite_add_tcase(suite, tcase);
	return suite;
}
