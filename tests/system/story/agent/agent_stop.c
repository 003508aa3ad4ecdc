/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "support/fixture/cli.h"

Suite *suite_story_agent_stop(void);

static double now_s(void)
{
	return (double)dtss_now().mono_ns / 1e9;
}

static void open_with_agent(int rights)
{
	cluster_open_for(&c, rights);
	(void)cluster_agent(&c, (enum cluster_rights)rights, "one", "--slots", "4", "--grace", "1", NULL);
	cluster_agent_online(&c, "one");
}

START_TEST(timeout_is_a_ladder)
{
	double begin;
	json_t *task;
	uint64_t id;

	open_with_agent(_i);
	id = cluster_probe(&c, "{\"timeout_ms\":200}", "sleep", "1000", NULL);
	task = cluster_until(&c, id, "failed");
	ck_assert_str_eq(cluster_text(task, "cause"), "timeout");
	ck_assert_int_eq(cluster_number(task, "signal"), SIGTERM);
	json_decref(task);
	begin = now_s();
	id = cluster_probe(&c, "{\"timeout_ms\":200}", "deaf", "hold", "1000", "gone", "1000", "sleep", "1000", NULL);
	task = cluster_until(&c, id, "failed");
	ck_assert_str_eq(cluster_text(task, "cause"), "timeout");
	ck_assert_int_eq(cluster_number(task, "signal"), SIGKILL);
	ck_assert(now_s() - begin >= 1.2); /* the grace was given */
	ck_assert_int_eq(cluster_strays(&c), 0);
	json_decref(task);
}
END_TEST

/* X2, X3: what a task leaves running ends with it, cannot delay its end, and does not change its exit code. */
START_TEST(nothing_outlives_its_task)
{
	json_t *task;
	uint64_t id, other;

	open_with_agent(_i);
	other = cluster_probe(&c, NULL, "gone", "1000", "touch", "../../../ready", "sleep", "1000", NULL);
	cluster_file_appears(&c, "ready");
	id = cluster_probe(&c, NULL, "hold", "1000", "gone", "1000", "print", "x", "exit", "3", NULL);
	task = cluster_until(&c, id, "failed");
	ck_assert_int_eq(cluster_number(task, "exit_code"), 3);
	json_decref(task);
	ck_assert_int_le(cluster_strays(&c), 2);
	for (int i = 0; cluster_strays(&c) != 2; i++) { /* A process has no command line while it is in exec. */
		ck_assert_msg(i < CLUSTER_WAIT_MS / 10, "the other task has %d processes", cluster_strays(&c));
		usleep(10000);
	}
	json_decref(cluster_until(&c, other, "running"));
}
END_TEST

/* Not even one that hides: for a lack of control groups it is known by being nobody else's. */
START_TEST(a_process_without_environment_ends_too)
{
	open_with_agent(_i);
	json_decref(cluster_until(&c, cluster_probe(&c, NULL, "bare", "1000", "exit", "0", NULL), "succeeded"));
	ck_assert_int_eq(cluster_strays(&c), 0);
}
END_TEST

START_TEST(cancel_ends_the_processes)
{
	uint64_t id;

	open_with_agent(_i);
	id = cluster_probe(&c, NULL, "gone", "1000", "touch", "../../../ready", "sleep", "1000", NULL);
	cluster_file_appears(&c, "ready");
	json_decref(cluster_until(&c, id, "running"));
	json_decref(cluster_call(&c, "POST", "/api/v2/tasks/1/cancel", NULL, NULL));
	json_decref(cluster_until(&c, id, "cancelled"));
	cluster_no_strays(&c);
}
END_TEST

START_TEST(sigterm_lets_tasks_finish)
{
	char go[128];
	json_t *task;
	pid_t agent;
	uint64_t id;

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "60", NULL);
	cluster_path(&c, "go", go);
	id = cluster_probe(&c, NULL, "wait", go, "print", "done", "exit", "5", NULL);
	json_decref(cluster_until(&c, id, "running"));
	ck_assert_int_eq(kill(agent, SIGTERM), 0);
	cluster_log_has(&c, "one", "for up to 60 s");
	close(open(go, O_WRONLY | O_CREAT, 0666));
	ck_assert_int_eq(cluster_wait(&c, agent), 0);
	task = cluster_until(&c, id, "failed");
	ck_assert_int_eq(cluster_number(task, "exit_code"), 5);
	json_decref(task);
}
END_TEST

/* Given back, not charged: with one attempt allowed it runs again, on another agent. */
START_TEST(sigterm_gives_back_what_does_not_finish)
{
	char go[128];
	json_t *task, *attempts;
	pid_t agent;
	uint64_t id;

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	cluster_path(&c, "go", go);
	id = cluster_probe(&c, NULL, "wait", go, "exit", "0", NULL);
	json_decref(cluster_until(&c, id, "running"));
	ck_assert_int_eq(kill(agent, SIGTERM), 0);
	ck_assert_int_eq(cluster_wait(&c, agent), 0);
	ck_assert_int_eq(cluster_strays(&c), 0);
	close(open(go, O_WRONLY | O_CREAT, 0666));
	(void)cluster_agent(&c, CLUSTER_SAME, "two", NULL);
	task = cluster_until(&c, id, "succeeded");
	attempts = json_object_get(task, "attempts");
	ck_assert_uint_eq(json_array_size(attempts), 2);
	ck_assert_str_eq(cluster_text(json_array_get(attempts, 0), "cause"), "released");
	ck_assert_int_eq(cluster_number(task, "failed_count"), 0);
	ck_assert_int_eq(cluster_number(task, "lost_count"), 0);
	json_decref(task);
}
END_TEST

START_TEST(a_second_signal_is_at_once)
{
	double begin;
	pid_t agent;

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "60", NULL);
	json_decref(cluster_until(&c, cluster_probe(&c, NULL, "sleep", "1000", NULL), "running"));
	begin = now_s();
	ck_assert_int_eq(kill(agent, SIGTERM), 0);
	cluster_log_has(&c, "one", "shutting down: waiting for");
	ck_assert_int_eq(kill(agent, SIGINT), 0);
	(void)cluster_wait(&c, agent);
	ck_assert(now_s() - begin < 15);
	ck_assert_int_eq(cluster_strays(&c), 0);
}
END_TEST

/* Not even a task that ignores SIGTERM is left for the next start to clear up, and then counted as lost. */
START_TEST(a_second_signal_gives_back_what_ignores_sigterm)
{
	json_t *task;
	pid_t agent;
	uint64_t id;

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "60", NULL);
	id = cluster_probe(&c, NULL, "deaf", "touch", "../../../ready", "sleep", "1000", NULL);
	cluster_file_appears(&c, "ready");
	json_decref(cluster_until(&c, id, "running"));
	ck_assert_int_eq(kill(agent, SIGTERM), 0);
	cluster_log_has(&c, "one", "shutting down: waiting for");
	ck_assert_int_eq(kill(agent, SIGTERM), 0);
	ck_assert_int_eq(cluster_wait(&c, agent), 0);
	ck_assert_int_eq(cluster_strays(&c), 0);
	task = cluster_until(&c, id, "ready");
	ck_assert_str_eq(cluster_text(json_array_get(json_object_get(task, "attempts"), 0), "cause"), "released");
	ck_assert_int_eq(cluster_number(task, "lost_count"), 0);
	json_decref(task);
}
END_TEST

/* The script runs in the cluster's directory. */
static uint64_t submit_script(const char *script, int timeout_ms)
{
	json_t *task = json_pack("{s:[sss] s:s}", "argv", "sh", "-c", script, "cwd", c.dir);

	if (timeout_ms)
		json_object_set_new(task, "timeout_ms", json_integer(timeout_ms));
	return cluster_submit(&c, task);
}

static pid_t pid_in(const char *name)
{
	char path[128], text[16] = "";

	cluster_file_appears(&c, name);
	cluster_path(&c, name, path);
	ck_assert_int_gt(readlink(path, text, sizeof text - 1), 0);
	return (pid_t)strtol(text, NULL, 10);
}

/* A task's first attempt publishes its PID as a link, and waits. Its second attempt succeeds. */
#define FIRST_ATTEMPT(name) "[ $DTSS_ATTEMPT = 1 ] || exit 0; touch $$; ln -s $$ " name "; "

static const char *const interrupted[] = {
	FIRST_ATTEMPT("0") "exec sleep 1000",
	"trap 'exit 3' TERM; " FIRST_ATTEMPT("1") "while :; do sleep 0.1; done",
	"trap 'sleep 1; exit 4' TERM; " FIRST_ATTEMPT("2") "while :; do sleep 0.1; done",
};
#define INTERRUPTED (sizeof interrupted / sizeof interrupted[0])

/* In the first run, the agent gets its signal before the tasks. In the second, it has already reaped two of them. */
START_TEST(a_shutdown_that_signals_everything_fails_no_task)
{
	pid_t agent, tasks[INTERRUPTED];

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "60", NULL);
	for (size_t i = 0; i < INTERRUPTED; i++) {
		ck_assert_uint_eq(submit_script(interrupted[i], 0), i + 1);
		tasks[i] = pid_in((char[]){ (char)('0' + i), 0 });
	}
	cluster_tasks(&c, "state=running", INTERRUPTED);
	if (_i == 0) {
		ck_assert_int_eq(kill(c.scheduler, SIGTERM), 0);
		ck_assert_int_eq(kill(agent, SIGTERM), 0);
	}
	for (size_t i = 0; i < INTERRUPTED; i++) {
		ck_assert_int_eq(kill(-tasks[i], SIGTERM), 0);
		while (_i == 1 && i < 2 && kill(tasks[i], 0) == 0)
			usleep(1000);
	}
	if (_i == 1) {
		ck_assert_int_eq(kill(agent, SIGTERM), 0);
		ck_assert_int_eq(kill(c.scheduler, SIGTERM), 0);
	}
	ck_assert_int_eq(cluster_wait(&c, c.scheduler), 0);
	ck_assert_int_eq(cluster_wait(&c, agent), 0);
	cluster_scheduler_start(&c);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	for (uint64_t id = 1; id <= INTERRUPTED; id++) {
		json_t *task = cluster_until(&c, id, "end"),
		       *first = json_array_get(json_object_get(task, "attempts"), 0);

		ck_assert_str_eq(cluster_text(task, "state"), "succeeded");
		ck_assert_str_eq(cluster_text(first, "cause"), "released");
		ck_assert_ptr_nonnull(strstr(cluster_text(first, "detail"), "interrupted by a shutdown"));
		ck_assert_int_eq(cluster_number(task, "failed_count") + cluster_number(task, "lost_count"), 0);
		json_decref(task);
	}
}
END_TEST

#define OUTLASTS_THE_SIGNAL "until [ -e go ]; do sleep 0.1; done; sleep 0.4"

/* Python removes its handler before it exits, so it must run until the agent has sampled it. */
static const char *const checkpointing[] = {
	"trap 'exit 0' TERM; " FIRST_ATTEMPT("0") "sleep 1000 & wait",
	"[ $DTSS_ATTEMPT = 1 ] || exit 0; touch $$; exec python3 -Sc 'import os, signal, sys, time; "
	"signal.signal(15, lambda *_: sys.exit(0)); time.sleep(3.3); os.symlink(str(os.getpid()), \"0\"); time.sleep(1000)'",
};

enum shutdown_order { AGENT_WELL_BEFORE_TASK, AGENT_JUST_AFTER_TASK, AGENT_WELL_AFTER_TASK, SHUTDOWN_ORDERS };

/* The second task really finishes. It has no handler, so its success must stand. */
START_TEST(a_handler_that_exits_with_zero_at_a_shutdown_is_no_success)
{
	const int order = _i % SHUTDOWN_ORDERS;
	pid_t agent, pid;
	char go[128];
	json_t *task;

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "2", "--grace", "60", NULL);
	(void)submit_script(checkpointing[_i / SHUTDOWN_ORDERS], 0);
	(void)submit_script(OUTLASTS_THE_SIGNAL, 0);
	pid = pid_in("0");
	cluster_tasks(&c, "state=running", 2);
	ck_assert_int_eq(kill(cluster_guard_of(agent), SIGTERM), 0);
	if (order == AGENT_WELL_BEFORE_TASK) {
		ck_assert_int_eq(kill(agent, SIGTERM), 0);
		cluster_log_has(&c, "one", "shutting down: waiting for");
		usleep(400000); /* The exit must not coincide with the agent's signal. */
	}
	ck_assert_int_eq(kill(-pid, SIGTERM), 0);
	while (kill(pid, 0) == 0)
		usleep(1000);
	if (order == AGENT_WELL_AFTER_TASK)
		usleep(400000);
	if (order != AGENT_WELL_BEFORE_TASK)
		ck_assert_int_eq(kill(agent, SIGTERM), 0);
	cluster_log_has(&c, "one", "shutting down: waiting for");
	cluster_path(&c, "go", go);
	close(open(go, O_WRONLY | O_CREAT, 0666));
	ck_assert_int_eq(cluster_wait(&c, agent), 0);
	json_decref(cluster_until(&c, 2, "succeeded"));
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	task = cluster_until(&c, 1, "succeeded");
	ck_assert_str_eq(cluster_text(json_array_get(json_object_get(task, "attempts"), 0), "cause"), "released");
	json_decref(task);
	task = cluster_until(&c, submit_script("trap 'exit 0' TERM; sleep 0.1", 0), "succeeded");
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
	json_decref(task);
}
END_TEST

static int is_zombie(pid_t pid)
{
	char path[32], state = 0;
	FILE *f;

	snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
	f = fopen(path, "re");
	ck_assert_ptr_nonnull(f);
	ck_assert_int_eq(fscanf(f, "%*d %*s %c", &state), 1);
	fclose(f);
	return state == 'Z';
}

enum unsignalled_exit { EXIT_WITH_AGENT_SIGNAL, EXIT_IN_GRACE_PERIOD, EXIT_BEFORE_FULL_SHUTDOWN, UNSIGNALLED_EXITS };

/* For a trap on EXIT, bash catches SIGTERM. A frozen agent meets its own signal and the task's exit in one round. */
START_TEST(a_success_without_a_signal_is_not_repeated)
{
	static const char script[] =
		"trap 'touch done' EXIT; touch $$; ln -s $$ pid; until [ -e go ]; do sleep 0.02; done";
	pid_t agent, guard, pid;
	char go[128];
	json_t *task;

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "60", NULL);
	(void)cluster_submit(&c, json_pack("{s:[sss] s:s}", "argv", "bash", "-c", script, "cwd", c.dir));
	cluster_tasks(&c, "state=running", 1);
	pid = pid_in("pid");
	guard = cluster_guard_of(agent);
	ck_assert_int_gt(guard, 0);
	if (_i == EXIT_WITH_AGENT_SIGNAL)
		ck_assert_int_eq(kill(agent, SIGSTOP), 0);
	if (_i != EXIT_BEFORE_FULL_SHUTDOWN)
		ck_assert_int_eq(kill(agent, SIGTERM), 0);
	if (_i == EXIT_IN_GRACE_PERIOD)
		cluster_log_has(&c, "one", "shutting down: waiting for");
	cluster_path(&c, "go", go);
	close(open(go, O_WRONLY | O_CREAT, 0666));
	while (_i == EXIT_WITH_AGENT_SIGNAL ? !is_zombie(pid) : kill(pid, 0) == 0)
		usleep(1000);
	if (_i == EXIT_BEFORE_FULL_SHUTDOWN)
		ck_assert_int_eq(kill(guard, SIGTERM), 0);
	if (_i != EXIT_IN_GRACE_PERIOD)
		ck_assert_int_eq(kill(agent, _i == EXIT_WITH_AGENT_SIGNAL ? SIGCONT : SIGTERM), 0);
	ck_assert_int_eq(cluster_wait(&c, agent), 0);
	task = cluster_call(&c, "GET", "/api/v2/tasks/1", NULL, NULL);
	ck_assert_str_eq(cluster_text(task, "state"), "succeeded");
	json_decref(task);
}
END_TEST

/* The script first runs for DOUBT_LONG_TASK_S. The frozen agent meets its own signal and the task's exit in one round. */
START_TEST(a_long_task_that_is_signalled_without_the_guard_is_no_success)
{
	pid_t agent, pid;
	json_t *task;

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "60", NULL);
	(void)submit_script("trap 'exit 0' TERM; sleep 10.1; " FIRST_ATTEMPT("0") "sleep 1000 & wait", 0);
	pid = pid_in("0");
	ck_assert_int_eq(kill(agent, SIGSTOP), 0);
	ck_assert_int_eq(kill(agent, SIGTERM), 0);
	ck_assert_int_eq(kill(pid, SIGTERM), 0);
	while (!is_zombie(pid))
		usleep(1000);
	ck_assert_int_eq(kill(agent, SIGCONT), 0);
	ck_assert_int_eq(cluster_wait(&c, agent), 0);
	task = cluster_call(&c, "GET", "/api/v2/tasks/1", NULL, NULL);
	ck_assert_str_ne(cluster_text(task, "state"), "succeeded");
	ck_assert_str_eq(cluster_text(json_array_get(json_object_get(task, "attempts"), 0), "cause"), "released");
	json_decref(task);
}
END_TEST

/* The failure waits for a shutdown that does not come. The timeout does not run meanwhile. */
START_TEST(a_task_that_terminates_itself_fails)
{
	uint64_t id;
	json_t *task;

	open_with_agent(CLUSTER_SAME);
	id = submit_script("sleep 1000 & kill -TERM $$", 1900);
	task = cluster_until(&c, id, "failed");
	ck_assert_str_eq(cluster_text(task, "cause"), "signal");
	ck_assert_int_eq(cluster_number(task, "signal"), SIGTERM);
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
	json_decref(task);
}
END_TEST

/* The shell dies at once, while its child needs a second to save its state. */
START_TEST(the_grace_period_covers_all_processes)
{
	char saved[128];
	pid_t agent;

	cluster_open_for(&c, _i);
	agent = cluster_agent(&c, (enum cluster_rights)_i, "one", "--grace", "600", NULL);
	cluster_path(&c, "saved", saved);
	(void)submit_script(
		"sh -c 'trap \"sleep 1; touch saved; exit\" TERM; touch ready; while :; do sleep 0.1; done'; true", 0);
	cluster_file_appears(&c, "ready");
	json_decref(cluster_call(&c, "POST", "/api/v2/tasks/1/cancel", NULL, NULL));
	cluster_file_appears(&c, "saved");
	cluster_kill(&c, agent,
		     SIGTERM); /* The attempt ends with its last process, long before the grace period does. */
}
END_TEST

START_TEST(the_grace_period_of_a_timeout_covers_all_processes)
{
	char saved[128];
	json_t *task;

	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "600", NULL);
	(void)submit_script("sh -c 'trap \"sleep 1; touch saved; exit\" TERM; while :; do sleep 0.1; done'; true",
			    2000);
	task = cluster_until(&c, 1, "failed");
	ck_assert_str_eq(cluster_text(task, "cause"), "timeout");
	json_decref(task);
	cluster_path(&c, "saved", saved);
	ck_assert_int_eq(access(saved, F_OK), 0);
}
END_TEST

START_TEST(a_child_that_ignores_sigterm_is_killed_after_the_grace_period)
{
	char script[256];

	open_with_agent(_i);
	snprintf(script, sizeof script, "%s deaf touch ready sleep 1000; true", c.probe);
	(void)submit_script(script, 0);
	cluster_file_appears(&c, "ready");
	json_decref(cluster_call(&c, "POST", "/api/v2/tasks/1/cancel", NULL, NULL));
	cluster_no_strays(&c);
}
END_TEST

Suite *suite_story_agent_stop(void)
{
	Suite *suite = suite_create("story/agent_stop");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_loop_test(tcase, timeout_is_a_ladder, CLUSTER_SAME, CLUSTER_RIGHTS);
	tcase_add_loop_test(tcase, nothing_outlives_its_task, CLUSTER_SAME, CLUSTER_RIGHTS);
	tcase_add_loop_test(tcase, a_process_without_environment_ends_too, CLUSTER_SAME, CLUSTER_RIGHTS);
	tcase_add_loop_test(tcase, cancel_ends_the_processes, CLUSTER_SAME, CLUSTER_RIGHTS);
	tcase_add_test(tcase, sigterm_lets_tasks_finish);
	tcase_add_test(tcase, sigterm_gives_back_what_does_not_finish);
	tcase_add_test(tcase, a_second_signal_is_at_once);
	tcase_add_test(tcase, a_second_signal_gives_back_what_ignores_sigterm);
	suite_add_tcase(suite, tcase);
	tcase = tcase_create("signals");
	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_loop_test(tcase, a_shutdown_that_signals_everything_fails_no_task, 0, 2);
	tcase_add_loop_test(tcase, a_handler_that_exits_with_zero_at_a_shutdown_is_no_success, 0, 2 * SHUTDOWN_ORDERS);
	tcase_add_loop_test(tcase, a_success_without_a_signal_is_not_repeated, 0, UNSIGNALLED_EXITS);
	tcase_add_test(tcase, a_long_task_that_is_signalled_without_the_guard_is_no_success);
	tcase_add_test(tcase, a_task_that_terminates_itself_fails);
	tcase_add_loop_test(tcase, the_grace_period_covers_all_processes, CLUSTER_SAME, CLUSTER_RIGHTS);
	tcase_add_loop_test(tcase, a_child_that_ignores_sigterm_is_killed_after_the_grace_period, CLUSTER_SAME,
			    CLUSTER_RIGHTS);
	tcase_add_test(tcase, the_grace_period_of_a_timeout_covers_all_processes);
	suite_add_tcase(suite, tcase);
	return suite;
}
