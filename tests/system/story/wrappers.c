/* SPDX-License-Identifier: MIT */
/* The same in each language: wrapper.cpp, wrapper.go and wrapper.py do what is asked here, over a real scheduler. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "support/dtssd.h"
#include "support/outside.h"

Suite *suite_story_wrappers(void);

static const char *const languages[] = { "cpp", "go", "python" };
#define LANGUAGES (int)(sizeof languages / sizeof languages[0])

/* P is the program, and W a number of them that work until the command has ended. 0: it is not there. */
static int begin(int language)
{
	char path[4096];

	snprintf(path, sizeof path, "%s/wrapper-%s", getenv("DTSS_BUILD"), languages[language]);
	setenv("P", path, 1);
	snprintf(path, sizeof path, "%s/dtssd", getenv("DTSS_BUILD"));
	setenv("DTSSD", path, 1);
	return access(getenv("P"), X_OK) == 0;
}

/* While so many of them work on so many tasks each. */
static void with_workers(int count, int each, const char *store, const char *command, const char *expected)
{
	char all[4096];

	snprintf(all, sizeof all,
		 "rm -f in; mkfifo in; for i in $(seq %d); do $P %s work %d <in & done; exec 3>in; %s; exec 3>&-; wait",
		 count, store, each, command);
	outside_ok(all, expected);
}

/*
 * The AddressSanitizer of GCC 12 does not lock its allocator around fork(), so a child can hang. ThreadSanitizer does not support
 * threads in the child of a process with threads. make check runs these tests.
 */
static int can_fork(const char *what)
{
	if (getenv("ASAN_OPTIONS") == NULL && getenv("TSAN_OPTIONS") == NULL)
		return 1;
	printf("skipped: %s is not safe under a sanitizer\n", what);
	return 0;
}

START_TEST(the_first_job_leaves_its_result)
{
	if (begin(_i))
		with_workers(1, 2, "jobs.db", "$P jobs.db do greet 2 1", "hello, 0\nhello, 1\n");
}
END_TEST

START_TEST(what_fails_is_tried_again)
{
	if (begin(_i))
		with_workers(1, 1, "jobs.db", "$P jobs.db do unlucky 1 3; $P jobs.db do unlucky 1 2",
			     "attempt 3\ntask 2: failed: no luck\n");
}
END_TEST

START_TEST(steps_are_not_done_again)
{
	if (begin(_i))
		with_workers(1, 1, "jobs.db", "$P jobs.db do steps 1 2; cat marks",
			     "one.two.three.\none\ntwo\nthree\n");
}
END_TEST

START_TEST(two_share_the_work)
{
	if (begin(_i))
		with_workers(2, 1, "jobs.db", "$P jobs.db do meet 2 1", "met\nmet\n");
}
END_TEST

START_TEST(one_language_works_for_the_other)
{
	if (!begin((_i + 1) % LANGUAGES))
		return;
	setenv("OTHER", getenv("P"), 1);
	if (begin(_i))
		with_workers(1, 1, "jobs.db", "$OTHER jobs.db do greet 1 1; $OTHER jobs.db do unlucky 1 3",
			     "hello, 0\nattempt 3\n");
}
END_TEST

START_TEST(who_is_cancelled_hears_it)
{
	if (begin(_i))
		with_workers(1, 1, "jobs.db", "$P jobs.db cancel; until [ -e stopped ]; do sleep 0.01; done",
			     "cancelled\n");
}
END_TEST

/* The first job shows that the worker has registered. An unknown time is printed as -1. */
START_TEST(a_job_has_an_estimate)
{
	if (begin(_i))
		with_workers(1, 1, "jobs.db",
			     "$P jobs.db do greet 1 1; $P jobs.db eta; $P jobs.db do greet 2 1; $P jobs.db eta",
			     "hello, 0\nno_history 1 -1 too little history\n"
			     "hello, 0\nhello, 1\nestimated 1 1 based on the last 3 tasks with the same name\n");
}
END_TEST

/* A lease of two seconds, and a scheduler that is found by its address. */
START_TEST(work_outlasts_its_lease)
{
	struct dtssd_run run = { 0 };
	char store[64], command[128];

	if (!begin(_i))
		return;
	outside_ok("echo lease_ms = 2000 >conf", "");
	dtssd_start(&run, "--config", "conf", NULL);
	snprintf(store, sizeof store, "dtss://127.0.0.1:%u", run.port);
	snprintf(command, sizeof command, "$P %s do slow 1 1", store);
	with_workers(1, 1, store, command, "attempt 1\n");
	dtssd_clean(&run);
}
END_TEST

/* Longer than anybody works without an answer, unless connections are refused: then nobody else can have the task. */
START_TEST(work_goes_on_while_nobody_leads)
{
	struct timespec away = { 1, 500000000 };
	struct dtssd_run run = { 0 };
	char store[64], command[128];
	pid_t child;
	int status;

	if (!begin(_i))
		return;
	outside_ok("echo lease_ms = 2000 >conf", "");
	dtssd_start(&run, "--config", "conf", NULL);
	snprintf(store, sizeof store, "dtss://127.0.0.1:%u", run.port);
	snprintf(command, sizeof command, "$P %s do slow 1 1", store);
	child = fork();
	if (child == 0) {
		with_workers(1, 1, store, command, "attempt 1\n");
		_exit(0);
	}
	while (access("slow", F_OK) != 0)
		nanosleep(&(struct timespec){ 0, 2000000 }, NULL);
	dtssd_stop(&run, SIGKILL);
	nanosleep(&away, NULL);
	dtssd_again(&run, "--config", "conf", NULL);
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert_int_eq(status, 0);
	dtssd_clean(&run);
}
END_TEST

/* Go and Python have this among their own tests. */
START_TEST(cpp_stops_without_a_server)
{
	struct dtssd_run run = { 0 };
	char command[512];
	FILE *worker;

	if (!begin(0))
		return;
	dtssd_start(&run, NULL);
	snprintf(command, sizeof command, "timeout 30 $P dtss://127.0.0.1:%u work 1", run.port);
	worker = popen(command, "we");
	snprintf(command, sizeof command,
		 "$P dtss://127.0.0.1:%u do %s 1 1 & until [ -s met ]; do sleep 0.01; done; kill $!", run.port,
		 _i ? "meet-step" : "meet");
	outside_ok(command, NULL);
	dtssd_stop(&run, SIGKILL);
	outside_ok("echo >>met", "");
	ck_assert_int_eq(pclose(worker), 0);
	dtssd_clean(&run);
}
END_TEST

static const struct {
	const char *name, *output;
} cpp_checks[] = {
	{ "nested_steps", "paid seller, paid courier, paid bank\n" },
	{ "steps_of_0_2", "paid by 0.2, paid bank\n" },
	{ "repeated_step", "no stock\npaid once for a\nstep \"order\" was already\nfailed\n" },
	{ "step_after_cancel", "DTSS_E_FENCED\n" },
	{ "large_step", "charged\na step has run, and a retry runs it again; return less, such as an ID\n" },
	{ "warnings", "lower_limit\nrefused: lower_limit\nsucceeded ignored_field\nstrict ignored_field\n" },
	{ "own_warning", "stored: task 1 ran without dry_run\n" },
	{ "different_handlers", "40\n" },
	{ "retried_task", "first second\nfailed\n" },
	{ "key_with_delay", "1 1 delayed\ntask 1, which differs in delay_ms\ntask 1, which differs in payload\n" },
	{ "container_fields",
	  "1 1\nimage debian:12 entrypoint tini pull never network none volumes /a:/a:ro\nconflict\n" },
	{ "forking", "child: ran in the parent\nin memory: forked\n0 0\nran in the parent\n" },
	{ "signal_masks", "handler: unblocked\nsigwait: SIGTERM\n" },
	{ "stop_ends_waits", "closed\nsecond run\n" },
	{ "deadlock", "succeeded\nwould deadlock, because every worker thread is waiting; start more threads, "
		      "or use a dependency instead of waiting\n" },
	{ "no_deadlock", "failed failed done done done\n" },
	{ "exit_in_handler", "status 7\n" },
	{ "retry_control", "task 1: failed: declined\n1 0\ntask 2: failed: not yet\n3 0\ntask 3: failed: listed\n3 0\n"
			   "task 4: failed: unlisted\n1 0\n"
			   "task 5: failed: a delay of -1 ms: expected 0 to 31536000000\n3 0\nawake\n1 4\n" },
	{ "progress", "3 of 4, 254 bytes\nDTSS_E_INVALID\n" },
	{ "middleware", "1\nouter 1\ninner 1\n3 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\n" },
	{ "composition", "task 4: skipped: its dependency task 2 (flaky) failed: broken\n"
			 "{\"$job\":x} [{\"$job\":1},2,null,2] 2\n"
			 "{\"$job\":x} [{\"$job\":1},2,null,2] 2\nDTSS_E_INVALID\n" },
	{ "splicing", "checked\n" },
	{ "managing", "leap 0 0 29 2 * UTC tick\nDTSS_E_CONFLICT\nb a 7\n2 0\n" },
	{ "event_loop", "1 of 2, copying\nDTSS_OK DTSS_E_STATE\ndone 0\ncancelled\n" },
	{ "prefetch", "stopped early\n100 in order\n" },
	{ "prefetch_deadlock", "DTSS_E_STATE\n" },
	{ "prefetch_option", "dtss:prefetch:7\nnone\nnone\nDTSS_E_INVALID\n" },
	{ "listing", "4 3 2 1 \n4 3 \n2 1 \n5 5 a\n" },
	{ "limits",
	  "default 1 1\napi 0 20\ndb 1 0\ntask 1: failed: task 1 holds key \"db\", which task 2 needs, so waiting could "
	  "deadlock; use different keys, or move the remaining work to a task that depends on it\ncancelled\n" },
	{ "cycle", "DTSS_E_STATE DTSS_E_STATE\n" },
};

START_TEST(cpp_scenarios_have_their_results)
{
	char command[256];

	if (!begin(0))
		return;
	if (strcmp(cpp_checks[_i].name, "forking") == 0 && !can_fork("the C++ scenario that forks"))
		return;
	snprintf(command, sizeof command, "timeout 60 $P jobs.db check %s || echo status $?", cpp_checks[_i].name);
	outside_ok(command, cpp_checks[_i].output);
}
END_TEST

START_TEST(the_command_line_takes_the_same_address)
{
	struct dtssd_run run = { 0 };
	char store[64];

	dtssd_start(&run, NULL);
	snprintf(store, sizeof store, "dtss://127.0.0.1:%u", run.port);
	setenv("S", store, 1);
	outside_ok("DTSS_PATH=$S $DTSS_BUILD/dtss submit -- true 2>/dev/null", "1\n");
	outside_ok("$DTSS_BUILD/dtss --path $S ls --columns id", "1\n");
	outside_ok("$DTSS_BUILD/dtss --path $S/x ls 2>&1 | grep -c 'expected dtss://HOST:PORT'", "1\n");
	dtssd_clean(&run);
}
END_TEST

/* Whoever listens beside the file; 0: nobody. */
static pid_t server(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX, .sun_path = "jobs.db.sock" };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct ucred peer = { 0 };
	socklen_t len = sizeof peer;

	if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
		getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len);
	close(fd);
	return peer.pid;
}

/* Returns how often the server was killed meanwhile. */
static int hundred_marks_under_kills(void)
{
	struct timespec a_while = { 0, 2000000 };
	struct stat marks = { 0 };
	int kills = 0;
	pid_t child, pid;

	outside_ok("rm -f marks over", "");
	child = fork();
	if (child == 0) {
		with_workers(2, 2, "jobs.db", "$P jobs.db do mark 100 1 >results; touch over", "");
		_exit(0);
	}
	for (; access("over", F_OK) != 0; nanosleep(&a_while, NULL)) {
		(void)stat("marks", &marks); /* some tasks were done since the last time */
		if (marks.st_size > 40 * kills && (pid = server()) > 0 && kill(pid, SIGKILL) == 0)
			kills++;
	}
	ck_assert_int_eq(waitpid(child, NULL, 0), child);
	outside_ok("seq 0 99 | cmp - results", "");
	outside_ok("seq 0 99 >all; sort -n marks | cmp - all", "");
	return kills;
}

/* The jobs may all be done while this process waits for a processor; then another hundred follow. */
START_TEST(its_server_is_killed_and_nothing_is_lost_or_done_twice)
{
	if (!begin(_i))
		return;
	for (int round = 1; hundred_marks_under_kills() < 2; round++)
		ck_assert_int_lt(round, 20);
}
END_TEST

START_TEST(a_server_that_is_gone_at_once_is_followed_by_another)
{
	if (!begin(_i))
		return;
	outside_ok(
		"echo 'if [ -e once ]; then exec \"'$DTSSD'\" \"$@\"; fi; touch once' >begin; sed -i '1i#!/bin/sh' begin; "
		"chmod +x begin",
		"");
	setenv("DTSSD", "./begin", 1);
	with_workers(1, 1, "jobs.db", "$P jobs.db do greet 1 1", "hello, 0\n");
}
END_TEST

static const char *const worker_kinds[] = { "agent", "c", "cpp", "go", "python-threads", "python-processes" };

START_TEST(all_workers_reach_the_same_outcomes_from_the_same_facts)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/app/outcomes.py %s",
		       worker_kinds[_i]);
	if (strcmp(worker_kinds[_i], "python-processes") == 0 && !can_fork("Python's worker with child processes"))
		return;
	if (strcmp(worker_kinds[_i], "go") != 0 || begin(1))
		outside_ok(command, "");
}
END_TEST

static const char *const declaring_kinds[] = { "c", "go", "python-threads" };

START_TEST(a_worker_with_old_code_does_not_keep_its_schedule)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/app/declared.py %s",
		       declaring_kinds[_i]);
	if (strcmp(declaring_kinds[_i], "go") != 0 || begin(1))
		outside_ok(command, "");
}
END_TEST

static const char *const silences[] = { "results_survive_a_cut", "results_survive_a_pause_of_the_scheduler",
					"the_scheduler_stops_first", "the_workers_stop_first" };

START_TEST(workers_lose_no_time_through_a_silence)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/app/silence.py %s",
		       silences[_i]);
	outside_ok(command, "");
}
END_TEST

static const char *const outages[] = { "the_scheduler_goes_silent", "the_scheduler_dies",
				       "the_check_of_a_refused_outcome_gets_no_response",
				       "the_search_for_other_jobs_gets_no_response" };

START_TEST(workers_stop_in_time_during_an_outage)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/app/stopping.py %s",
		       outages[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_wrappers(void)
{
	Suite *s = suite_create("story_wrappers");
	TCase *t = tcase_create("wrappers");

	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_set_timeout(t, 120);
	tcase_add_loop_test(t, the_first_job_leaves_its_result, 0, LANGUAGES);
	tcase_add_loop_test(t, what_fails_is_tried_again, 0, LANGUAGES);
	tcase_add_loop_test(t, steps_are_not_done_again, 0, LANGUAGES);
	tcase_add_loop_test(t, two_share_the_work, 0, LANGUAGES);
	tcase_add_loop_test(t, one_language_works_for_the_other, 0, LANGUAGES);
	tcase_add_loop_test(t, who_is_cancelled_hears_it, 0, LANGUAGES);
	tcase_add_loop_test(t, a_job_has_an_estimate, 0, LANGUAGES);
	tcase_add_loop_test(t, work_outlasts_its_lease, 0, LANGUAGES);
	tcase_add_loop_test(t, work_goes_on_while_nobody_leads, 0, LANGUAGES);
	tcase_add_loop_test(t, its_server_is_killed_and_nothing_is_lost_or_done_twice, 0, LANGUAGES);
	tcase_add_loop_test(t, a_server_that_is_gone_at_once_is_followed_by_another, 0, LANGUAGES);
	tcase_add_loop_test(t, cpp_stops_without_a_server, 0, 2);
	tcase_add_loop_test(t, cpp_scenarios_have_their_results, 0, sizeof cpp_checks / sizeof cpp_checks[0]);
	tcase_add_loop_test(t, all_workers_reach_the_same_outcomes_from_the_same_facts, 0,
			    sizeof worker_kinds / sizeof worker_kinds[0]);
	tcase_add_loop_test(t, a_worker_with_old_code_does_not_keep_its_schedule, 0,
			    sizeof declaring_kinds / sizeof declaring_kinds[0]);
	tcase_add_loop_test(t, workers_lose_no_time_through_a_silence, 0, sizeof silences / sizeof silences[0]);
	tcase_add_loop_test(t, workers_stop_in_time_during_an_outage, 0, sizeof outages / sizeof outages[0]);
	tcase_add_test(t, the_command_line_takes_the_same_address);
	suite_add_tcase(s, t);
	return s;
}
