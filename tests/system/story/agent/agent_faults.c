/* SPDX-License-Identifier: MIT */
/* Errors that do not come from a task's own code use none of its retries, and the agent destroys only what is its own. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include "support/cli.h"
#include "support/proxy.h"
#include "support/root.h"

Suite *suite_story_agent_faults(void);

static struct cluster c;
static struct proxy proxy;
static struct cli_run run;

static void setup(void)
{
	cluster_open(&c, NULL);
	proxy_open(&proxy, c.url);
	snprintf(c.servers, sizeof c.servers, "%s", proxy.url);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	c.servers[0] = '\0';
	cluster_agent_online(&c, "one");
}

static void teardown(void)
{
	cli_free(&run);
	cluster_close(&c);
	proxy_close(&proxy);
}

/* This reads a dependency's result, standard input and the steps, and stores a step and a result. */
static void run_dependent(void)
{
	cli_shell(&c, &run,
		  "dtss submit -- sh -c 'echo 1 >$DTSS_RESULT' >/dev/null && echo 2 | dtss run --after 1 -- "
		  "sh -ec 'dtss step s -- true; cat $DTSS_RESULTS/1 - >$DTSS_RESULT' && dtss result 2");
	ck_assert_msg(run.status == 0, "%s", run.err);
	ck_assert_str_eq(run.out, "1\n2\n");
}

static const char *const requests[] = { "/result?", "stream=result", "/steps?", "stream=steps", "/input?" };

START_TEST(a_request_that_a_proxy_refuses_is_repeated)
{
	json_t *task;

	proxy_answer_to(&proxy, requests[_i], 2, _i % 2 ? "403 Forbidden" : "404 Not Found");
	run_dependent();
	proxy_answered(&proxy, 2);
	task = cluster_until(&c, 2, "succeeded");
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
	json_decref(task);
}
END_TEST

/* A rejection would count against the worker's health. */
START_TEST(a_task_that_cannot_get_its_inputs_is_released_with_the_cause)
{
	json_t *task, *first;

	proxy_answer_to(&proxy, "/result?", 1, "409 Conflict");
	cli_shell(&c, &run, "dtss submit -- true && dtss submit --after 1 -- true");
	task = cluster_until(&c, 2, "succeeded");
	first = json_array_get(json_object_get(task, "attempts"), 0);
	ck_assert_str_eq(cluster_text(first, "cause"), "released");
	ck_assert_str_eq(cluster_text(first, "detail"),
			 "cannot provide the results of the task's dependencies: HTTP 409");
	json_decref(task);
}
END_TEST

START_TEST(a_task_whose_inputs_are_gone_does_not_wait)
{
	json_t *task;

	proxy_answer_to(&proxy, "/result?", 1, "410 Gone");
	cli_shell(&c, &run, "dtss submit -- true && dtss submit --after 1 -- true");
	task = cluster_until(&c, 2, "end");
	ck_assert_str_eq(cluster_text(task, "cause"), "start_failed");
	json_decref(task);
}
END_TEST

/* exec fails with EAGAIN while the task's user has more processes than the limit allows. */
START_TEST(a_lack_of_processes_is_the_fault_of_the_worker)
{
	struct rlimit before, none;
	uint64_t id;
	pid_t agent;

	if (!root_available(__func__))
		return;
	agent = cluster_agent(&c, CLUSTER_SAME, "two", "--user", "nobody", "--slots", "2", "--tags", "two", NULL);
	json_decref(cluster_until(&c, cluster_probe(&c, "{\"tags\":[\"two\"]}", "sleep", "1000", NULL), "running"));
	ck_assert_int_eq(prlimit(agent, RLIMIT_NPROC, NULL, &before), 0);
	none = (struct rlimit){ 0, before.rlim_max };
	ck_assert_int_eq(prlimit(agent, RLIMIT_NPROC, &none, NULL), 0);
	id = cluster_probe(&c, "{\"tags\":[\"two\"]}", "exit", "0", NULL);
	cluster_log_has(&c, "two", "cannot start a task: cannot run");
	ck_assert_int_eq(prlimit(agent, RLIMIT_NPROC, &before, NULL), 0);
	json_decref(cluster_until(&c, id, "succeeded"));
}
END_TEST

START_TEST(a_directory_that_no_agent_made_is_not_emptied)
{
	cli_shell(&c, &run, "mkdir work/agent-smith && echo mine >work/agent-smith/file");
	ck_assert_int_eq(run.status, 0);
	for (int i = 0; i < 2; i++) /* The first refusal must not leave a journal that would count as proof. */
		ck_assert_int_eq(cluster_wait(&c, cluster_agent(&c, CLUSTER_SAME, "smith", NULL)), 1);
	cluster_log_has(&c, "smith", "agent-smith already exists, and no journal shows");
	cli_shell(&c, &run, "cat work/agent-smith/file");
	ck_assert_str_eq(run.out, "mine\n");
}
END_TEST

/* A container's entry point may start a service and then execute the agent, whose child that service becomes. */
START_TEST(the_children_of_an_inherited_service_are_not_killed)
{
	char script[1024];

	if (!root_available(__func__) ||
	    !privilege_available(system("unshare -m true 2>/dev/null") == 0, __func__, "a mount namespace"))
		return;
	snprintf(script, sizeof script,
		 "(until [ -e begun ]; do sleep 0.02; done; sh -c 'touch go; until [ -e ended ]; do sleep 0.02; done'; "
		 "echo $? >new; mv new status; kill $$) & "
		 "exec unshare -m sh -c 'mount -t tmpfs none /sys/fs/cgroup && " /* Without groups, it has to guess. */
		 "exec ./dtss-agent --server %s --name two --tags two --work-dir work --allow-root'",
		 c.url);
	cli_shell_start(&c, &run, script);
	cli_shell_aside(
		&c, "dtss run -n --tag two -- sh -c 'touch begun; until [ -e go ]; do sleep 0.02; done'; touch ended");
	cli_end(&c, &run);
	cli_shell(&c, &run, "cat status");
	ck_assert_str_eq(run.out, "0\n");
}
END_TEST

Suite *suite_story_agent_faults(void)
{
	Suite *suite = suite_create("story/agent_faults");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(tcase, a_request_that_a_proxy_refuses_is_repeated, 0, sizeof requests / sizeof requests[0]);
	tcase_add_test(tcase, a_task_that_cannot_get_its_inputs_is_released_with_the_cause);
	tcase_add_test(tcase, a_task_whose_inputs_are_gone_does_not_wait);
	tcase_add_test(tcase, a_lack_of_processes_is_the_fault_of_the_worker);
	tcase_add_test(tcase, a_directory_that_no_agent_made_is_not_emptied);
	suite_add_tcase(suite, tcase);
	tcase = tcase_create("strays");
	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, the_children_of_an_inherited_service_are_not_killed);
	suite_add_tcase(suite, tcase);
	return suite;
}
