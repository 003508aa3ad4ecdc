/* SPDX-License-Identifier: MIT */
/* The agent on machines with tight limits or missing kernel features. */
#include <check.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "support/fixture/script.h"

Suite *suite_story_agent_limits(void);

static void setup(void)
{
	cluster_open(&c, "heartbeat_ms = 500\n");
}

/* Makes a system call fail in this process and in everything that it starts from here on. */
static void deny(unsigned call, unsigned err)
{
	struct sock_filter filter[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | err),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog program = { sizeof filter / sizeof filter[0], filter };

	ck_assert_int_eq(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
	ck_assert_int_eq(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program), 0);
}

static long long offered_slots(void)
{
	json_t *answer = cluster_call(&c, "GET", "/api/v2/workers", NULL, NULL);
	long long slots = cluster_number(json_array_get(json_object_get(answer, "workers"), 0), "max_tasks");

	json_decref(answer);
	return slots;
}

static void wait_for_slots(long long least, long long most)
{
	for (int i = 0;; i++) {
		long long slots = offered_slots();

		if (slots >= least && slots <= most)
			return;
		ck_assert_msg(i < CLUSTER_WAIT_MS / 10, "the agent offers %lld slots", slots);
		usleep(10000);
	}
}

static pid_t start_agent(const char *slots)
{
	pid_t pid = cluster_agent(&c, CLUSTER_SAME, "one", "--slots", slots, "--grace", "1", "--file-quiet", "1", NULL);

	cluster_agent_online(&c, "one");
	return pid;
}

START_TEST(few_open_files_mean_fewer_slots_and_no_wasted_attempts)
{
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 128, 128 }), 0);
	(void)start_agent("100");
	ck_assert_int_eq(cluster_log_count(&c, "one", "offering 8 of 100 slots because the limit on open files is 128"),
			 1);
	ck_assert_int_eq(offered_slots(), 8);
	expect("yes 'echo $DTSS_ATTEMPT; echo >&2; sleep .05' | head -n 60 | dtss submit --lines - >ids && "
	       "xargs dtss wait <ids >/dev/null; xargs dtss logs <ids | sort -u | tr -d '\\n'",
	       "1");
	cli_shell(
		&c, &run,
		"yes true | head -n 24 | dtss submit --lines - $(head -n 20 ids | sed 's/^/--after /') | xargs dtss wait");
	ck_assert_int_eq(run.status, 0);
	ck_assert_int_eq(cluster_log_count(&c, "one", "cannot start a task"), 0);
}
END_TEST

START_TEST(repeated_tag_lists_are_combined)
{
	cluster_agent(&c, CLUSTER_SAME, "one", "--tags", "a,b", "--tags", "c", NULL);
	expect("dtss run --start-deadline 30s --tag a --tag c -- echo both", "both\n");
}
END_TEST

START_TEST(a_soft_limit_is_raised_for_the_agent_but_not_for_its_tasks)
{
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 64, 1024 }), 0);
	(void)start_agent("50");
	ck_assert_int_eq(offered_slots(), 50);
	expect("dtss run -- sh -c 'ulimit -n'", "64\n");
}
END_TEST

START_TEST(a_shortage_withdraws_slots_until_it_is_over)
{
	const pid_t agent = start_agent("2");
	struct rlimit before, none;
	uint64_t id;

	ck_assert_int_eq(prlimit(agent, RLIMIT_NOFILE, NULL, &before), 0);
	none = (struct rlimit){ 10, before.rlim_max };
	cluster_log_has(&c, "one", "registered with the scheduler");
	json_decref(cluster_until(&c, cluster_probe(&c, NULL, "exit", "0", NULL), "succeeded"));
	ck_assert_int_eq(prlimit(agent, RLIMIT_NOFILE, &none, NULL), 0);
	id = cluster_probe(&c, NULL, "exit", "0", NULL);
	cluster_log_has(&c, "one", "Too many open files; returning it to the scheduler and offering 1 of 2 slots");
	wait_for_slots(1, 1);
	ck_assert_int_eq(prlimit(agent, RLIMIT_NOFILE, &before, NULL), 0);
	json_decref(cluster_until(&c, id, "succeeded"));
	wait_for_slots(2, 2);
	ck_assert_int_eq(cluster_log_count(&c, "one", "cannot start a task"), 1);
}
END_TEST

START_TEST(the_default_slots_follow_the_cpu_affinity)
{
	cpu_set_t one;

	CPU_ZERO(&one);
	CPU_SET((size_t)sched_getcpu(), &one);
	ck_assert_int_eq(sched_setaffinity(0, sizeof one, &one), 0);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	cluster_agent_online(&c, "one");
	ck_assert_int_eq(offered_slots(), 1);
}
END_TEST

static const struct {
	unsigned call, err;
	const char *reason;
} required[] = {
	{ SYS_pidfd_open, ENOSYS, "pidfd_open failed: Function not implemented; the agent needs Linux 5.4" },
	{ SYS_pidfd_send_signal, EPERM, "pidfd_send_signal failed: Operation not permitted" },
	{ SYS_waitid, EINVAL, "waitid(P_PIDFD) failed: Invalid argument" },
};

START_TEST(without_a_required_system_call_the_agent_does_not_start)
{
	deny(required[_i].call, required[_i].err);
	ck_assert_int_eq(cluster_wait(&c, cluster_agent(&c, CLUSTER_SAME, "one", NULL)), 1);
	ck_assert_int_eq(cluster_log_count(&c, "one", required[_i].reason), 1);
	ck_assert_int_eq(offered_slots(), -1);
}
END_TEST

/* The guard must hold only standard streams, its pipe and the lock, or it would keep the agent's connections open. */
START_TEST(without_close_range_the_guard_still_closes_its_files)
{
	char script[256];

#ifdef SYS_close_range
	deny(SYS_close_range, ENOSYS);
#endif
	snprintf(script, sizeof script,
		 "guard=$(grep -ls '(dtss-guard) . %d ' /proc/[0-9]*/stat); ls ${guard%%stat}fd | wc -l",
		 (int)start_agent("1"));
	for (int i = 0; i == 0 || strcmp(run.out, "5\n") != 0; i++) {
		ck_assert_msg(i < 100, "the guard has this many files: %s", run.out);
		cli_shell(&c, &run, script);
	}
}
END_TEST

START_TEST(without_inotify_files_are_found_by_scanning)
{
	deny(_i == 0 ? SYS_inotify_init1 : SYS_inotify_add_watch, _i == 0 ? EMFILE : ENOSPC);
	(void)start_agent("1");
	cli_shell(&c, &run, "mkdir a b && echo >a/1 && dtss schedule add --on-file './{a,b}/*' -- cat {}");
	cluster_tasks(&c, "state=succeeded", 1);
	ck_assert_int_eq(cluster_log_count(&c, "one", _i == 0 ? "max_user_instances" : "max_user_watches"), 1);
}
END_TEST

Suite *suite_story_agent_limits(void)
{
	Suite *suite = suite_create("story/agent_limits");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, cli_teardown);
	tcase_add_test(tcase, few_open_files_mean_fewer_slots_and_no_wasted_attempts);
	tcase_add_test(tcase, repeated_tag_lists_are_combined);
	tcase_add_test(tcase, a_soft_limit_is_raised_for_the_agent_but_not_for_its_tasks);
	tcase_add_test(tcase, a_shortage_withdraws_slots_until_it_is_over);
	tcase_add_test(tcase, the_default_slots_follow_the_cpu_affinity);
	tcase_add_loop_test(tcase, without_a_required_system_call_the_agent_does_not_start, 0, 3);
	tcase_add_test(tcase, without_close_range_the_guard_still_closes_its_files);
	tcase_add_loop_test(tcase, without_inotify_files_are_found_by_scanning, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
