/* SPDX-License-Identifier: MIT */
/* Limits and measurements on a real agent. The limits need root and control groups version 1. */
#include <check.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "dtss-agent/exec/cgroup.h"
#include "support/cli.h"
#include "support/root.h"

Suite *suite_story_agent_enforce(void);

#define MIB (1LL << 20)
#define USE(size) "dd if=/dev/zero of=/dev/null count=1 status=none bs=" size
/* dd has filled its buffer when the file appears, and keeps the buffer until the file "release" exists. */
#define HOLD(file)                                                                                                     \
	"dd if=/dev/zero count=1 bs=100M | { head -c1 >" file "; until [ -e release ]; do sleep 0.05; done; }"

static const char *const controllers[] = { "memory", "cpu", "freezer" };
static struct cgroup_home homes[3];
static char groups[3][CGROUP_PATH_MAX + 64];

static void expect(struct cluster *c, const char *script, const char *out)
{
	struct cli_run run = { 0 };

	cli_shell(c, &run, script);
	ck_assert_msg(strcmp(run.out, out) == 0, "%s: status %d, output \"%s\", errors \"%s\"", script, run.status,
		      run.out, run.err);
	cli_free(&run);
}

/* Returns a new reference to the task's first attempt, once the task has ended. */
static json_t *attempt_of(struct cluster *c, uint64_t id)
{
	json_t *task = cluster_until(c, id, "end"), *attempt = json_array_get(json_object_get(task, "attempts"), 0);

	json_incref(attempt);
	json_decref(task);
	return attempt;
}

static void expect_between(struct cluster *c, uint64_t id, const char *member, long long min, long long max)
{
	json_t *attempt = attempt_of(c, id);
	const long long value = cluster_number(attempt, member);

	ck_assert_msg(value >= min && value <= max, "task %d: %s is %lld", (int)id, member, value);
	json_decref(attempt);
}

static void expect_end(struct cluster *c, uint64_t id, const char *cause, const char *detail)
{
	json_t *attempt = attempt_of(c, id);

	ck_assert_str_eq(cluster_text(attempt, "cause"), cause);
	ck_assert_msg(detail[0] ? strstr(cluster_text(attempt, "detail"), detail) != NULL :
				  !json_object_get(attempt, "detail"),
		      "task %d: the detail is \"%s\"", (int)id, cluster_text(attempt, "detail"));
	json_decref(attempt);
}

/* This is no failure even in CI, because make deps cannot provide control groups. */
static int control_groups_available(void)
{
	for (size_t i = 0; i < 3; i++) {
		if (cgroup_locate(&homes[i], 1, controllers[i]) < 0 || access(homes[i].path, W_OK) < 0) {
			printf("skipped: the tests of --enforce need root and a writable %s controller of cgroup v1\n",
			       controllers[i]);
			return 0;
		}
	}
	return 1;
}

/* Starts an enforcing agent in new groups below the test's own. */
static pid_t open_enforcing(struct cluster *c, enum cluster_rights rights)
{
	char script[4096];
	pid_t pid;

	for (size_t i = 0; i < 3; i++) {
		snprintf(groups[i], sizeof groups[i], "%s/dtss-test-%d", homes[i].path, (int)getpid());
		ck_assert(mkdir(groups[i], 0755) == 0 || errno == EEXIST);
	}
	cluster_open(c, NULL);
	snprintf(script, sizeof script,
		 "mkdir bin; cp \"$DTSS_BUILD/dtss-agent\" bin; cat >dtss-agent <<'END'; chmod +x dtss-agent\n"
		 "#!/bin/sh\n"
		 "for group in %s %s %s; do echo $$ >$group/cgroup.procs || exit; done\n"
		 "exec %s/bin/dtss-agent \"$@\"\n"
		 "END\n",
		 groups[0], groups[1], groups[2], c->dir);
	expect(c, script, "");
	pid = cluster_agent(c, rights, "one", "--enforce", "--slots", "4", "--resource", "cpu=4000", NULL);
	cluster_agent_online(c, "one");
	return pid;
}

/* A group with a subgroup cannot be removed, so this also shows that the agent has left none. */
static void close_enforcing(struct cluster *c)
{
	cluster_close(c);
	for (size_t i = 0; i < 3; i++) {
		for (int waited = 0; rmdir(groups[i]) < 0 && errno != ENOENT; waited += 10) {
			ck_assert_msg(waited < CLUSTER_WAIT_MS, "cannot remove %s", groups[i]);
			usleep(10000);
		}
	}
}

START_TEST(a_task_that_exceeds_its_memory_is_killed_and_told_why)
{
	struct cluster c;

	(void)open_enforcing(&c, _i ? CLUSTER_OLD : CLUSTER_SAME);
	expect(&c, "dtss workers | cut -f1,5,11; dtss workers --json | grep -c '\"enforce\": *true'",
	       "one\t-\tmem,cpus\n1\n");
	expect(&c, "dtss submit --mem 32M -- " USE("64M"), "1\n");
	expect_end(&c, 1, "out_of_memory", "the limit is 32M (raise it with --mem), and the peak was 3");
	expect_between(&c, 1, "peak_memory", 31 * MIB, 34 * MIB);
	expect(&c, "dtss submit --mem 32M -- " USE("16M") "; dtss submit -- " USE("64M"), "2\n3\n");
	expect_end(&c, 2, "exit", "");
	expect_end(&c, 3, "exit", "");
	expect(&c, "dtss submit --mem 32M -- sh -c '" USE("64M") "; exit 3'", "4\n");
	expect_end(&c, 4, "out_of_memory", "the limit is 32M");
	expect_between(&c, 4, "exit_code", 3, 3);
	expect(&c, "dtss submit --mem 32M -- sh -c '" USE("64M") "; true'; dtss wait 5; echo $?", "5\n0\n");
	expect_end(&c, 5, "exit", "a process was killed for lack of memory");
	expect(&c, "dtss submit --mem 32M -- sh -c 'kill -9 $$'; dtss submit --allow small_memory --mem 1 -- true",
	       "6\n7\n");
	expect_end(&c, 6, "signal", "");
	expect_end(&c, 7, "out_of_memory", "the limit is 1 bytes");
	close_enforcing(&c);
}
END_TEST

START_TEST(a_task_gets_no_more_than_its_cpus)
{
	struct cluster c;

	(void)open_enforcing(&c, CLUSTER_SAME);
	expect(&c, "dtss submit --cpus 0.05 --timeout 1s -- sh -c 'while :; do :; done'", "1\n");
	expect(&c,
	       "for cpus in 1.5 0.005; do dtss run --cpus $cpus -- sh -c "
	       "'cd $(dirname $0)/*/dtss-*-$DTSS_FENCE-*; cat cpu.cfs_quota_us cpu.cfs_period_us' "
	       "$(sed -n 's/^for group in [^ ]* \\([^ ]*\\) .*/\\1/p' dtss-agent); done",
	       "150000\n100000\n5000\n1000000\n");
	expect_end(&c, 1, "timeout", "");
	expect_between(&c, 1, "cpu_ms", 1, 250);
	close_enforcing(&c);
}
END_TEST

START_TEST(limits_survive_a_reexecution_and_are_removed_after_a_crash)
{
	struct cluster c;
	const pid_t agent = open_enforcing(&c, CLUSTER_SAME);

	expect(&c, "dtss submit --mem 32M -- sh -c 'until [ -e release ]; do sleep 0.02; done; " USE("64M") "'", "1\n");
	expect(&c, "dtss submit --mem 32M --cpus 1 -- sleep 600", "2\n");
	cluster_tasks(&c, "state=running", 2);
	ck_assert_int_eq(kill(agent, SIGUSR2), 0);
	cluster_log_has(&c, "one", "running tasks: 2");
	expect(&c, "touch release", "");
	expect_end(&c, 1, "out_of_memory", "the limit is 32M");
	cluster_kill(&c, agent, SIGKILL);
	close_enforcing(&c);
}
END_TEST

START_TEST(an_agent_that_cannot_enforce_refuses_the_option)
{
	struct cluster c;

	cluster_open_for(&c, CLUSTER_NOBODY);
	ck_assert_int_eq(cluster_wait(&c, cluster_agent(&c, CLUSTER_NOBODY, "one", "--enforce", NULL)), 1);
	cluster_log_has(&c, "one", "--enforce: cannot create control groups; run the agent as root");
	expect(&c, "dtss workers", "");
	cluster_close(&c);
}
END_TEST

START_TEST(every_attempt_is_measured)
{
	struct cluster c;

	cluster_open_with_agent(&c);
	expect(&c, "dtss workers --json | grep -c enforce", "0\n");
	expect(&c, "dtss submit --mem 1M -- " USE("200M"), "1\n");
	expect_end(&c, 1, "exit", "");
	expect_between(&c, 1, "peak_memory", 200 * MIB, 220 * MIB);
	expect(&c, "dtss show 1 | grep -c -e '^peak_memory  *2[01].[.].M$' -e '^cpu_time  *[0-9]'", "2\n");
	expect(&c, "dtss submit -- sh -c 'ulimit -t 1; while :; do :; done'", "2\n");
	expect(&c, "dtss submit -- sh -c 'echo broken >&2; exit 1'; dtss submit -- ./absent", "3\n4\n");
	expect_end(&c, 3, "exit", "last words: broken");
	expect_between(&c, 3, "cpu_ms", 0, 500);
	/* Both processes stay for longer than the pause between two samples. */
	expect(&c,
	       "dtss submit -- sh -c '" HOLD("a") " & " HOLD(
		       "b") " & "
			    "until [ -s a -a -s b ]; do sleep 0.05; done; sleep 2; touch release; wait'",
	       "5\n");
	expect_between(&c, 2, "cpu_ms", 500, 2100); /* The kernel applies ulimit -t by coarse clock ticks. */
	expect_between(&c, 5, "peak_memory", (cluster_log_count(&c, "one", "groups: none") ? 100 : 200) * MIB,
		       240 * MIB);
	cluster_close(&c);
}
END_TEST

START_TEST(a_command_gets_the_trace_context_of_its_headers)
{
	struct cluster c;

	cluster_open_with_agent(&c);
	expect(&c,
	       "export TRACESTATE=inherited; show() { dtss run \"$@\" -- sh -c 'echo ${TRACEPARENT-none} ${TRACESTATE-none}'; }; "
	       "show; show --header traceparent=00-a-b-01; show --header Traceparent=00-a-b-01 --header tracestate=k=v; "
	       "show --header traceparent=00-a-b-01 --env TRACEPARENT=own",
	       "none inherited\n00-a-b-01 none\n00-a-b-01 k=v\nown inherited\n");
	cluster_close(&c);
}
END_TEST

Suite *suite_story_agent_enforce(void)
{
	Suite *suite = suite_create("story/agent_enforce");
	TCase *tcase = tcase_create("all");

	if (control_groups_available()) {
		tcase_add_loop_test(tcase, a_task_that_exceeds_its_memory_is_killed_and_told_why, 0, 2);
		tcase_add_test(tcase, a_task_gets_no_more_than_its_cpus);
		tcase_add_test(tcase, limits_survive_a_reexecution_and_are_removed_after_a_crash);
	}
	if (root_available(
		    "the test that --enforce is refused")) /* Another user may have been given a control group. */
		tcase_add_test(tcase, an_agent_that_cannot_enforce_refuses_the_option);
	tcase_add_test(tcase, every_attempt_is_measured);
	tcase_add_test(tcase, a_command_gets_the_trace_context_of_its_headers);
	suite_add_tcase(suite, tcase);
	return suite;
}
