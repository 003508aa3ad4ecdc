/* SPDX-License-Identifier: MIT */
/* An agent with a worker token, and the rights of the tasks that it runs. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "support/fixture/script.h"
#include "support/nobody.h"
#include "support/tls.h"
#include "support/tokens.h"

Suite *suite_story_agent_tokens(void);

#define ALICE "export DTSS_TOKEN=$(cat alice.token); "
#define BOB "export DTSS_TOKEN=$(cat bob.token); "

static void add_token(const char *name, const char *role, const char *more)
{
	struct test_token token;
	char file[64], path[128];

	tokens_create(&token, c.url, name, role, more);
	snprintf(file, sizeof file, "%s.token", name);
	cluster_path(&c, file, path);
	tokens_save(&token, path);
}

static void add_tokens(void)
{
	add_token("alice", "submitter", "\"queues\": [\"default\"]");
	add_token("bob", "submitter", NULL);
	add_token("one", "worker", NULL);
}

static void setup(void)
{
	cluster_open(&c, NULL);
	add_tokens();
}

static void start_agent(const char *option)
{
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "1", "--token-file", "one.token",
			    option, NULL);
}

/* ---- without tokens ---- */

START_TEST(an_agent_runs_only_its_queues)
{
	char queue[DTSS_NAME_LEN_MAX + 1] = "", script[512];

	memset(queue, 'q', DTSS_NAME_LEN_MAX);
	(void)cluster_agent(&c, CLUSTER_SAME, "some", "--queues", "team, a/b", "--queues", queue, NULL);
	snprintf(script, sizeof script,
		 "dtss submit -- true; dtss submit --queue teams -- true; for q in team a/b %s; do "
		 "dtss run --queue $q -- echo ran; done; dtss ls --state ready --columns id",
		 queue);
	yields(script, "1\n2\nran\nran\nran\n1\n2\n");
	exits("dtss-agent --queues a,,b", 2, "expected a comma-separated list of queue names");
	exits("dtss-agent --queues $(seq -s, 33)", 2, "expected at most 32 queues");
	exits("dtss-agent --allow-root --queues a,b --tags $(seq -s, 253)", 2, "give fewer --tags");
}
END_TEST

START_TEST(without_tokens_a_task_gets_no_address)
{
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	yields("dtss run --no-env -- sh -c 'echo ${DTSS_URL-none} ${DTSS_TOKEN-none}'", "none none\n");
}
END_TEST

/* ---- with tokens ---- */

/* Iteration 1 gets its assignments by polling. */
START_TEST(a_task_acts_for_its_owner_until_the_attempt_ends)
{
	start_agent(_i ? "--poll" : NULL);
	yields(ALICE "A=inherited dtss run -- sh -c 'echo $DTSS_TOKEN | tee attempt.token; dtss run -- printenv A'",
	       "dtssa_***\ninherited\n");
	yields("dtss show --json 2 | grep -c '\"owner\": *\"alice\"'", "1\n");
	exits(ALICE "dtss run -- dtss submit --queue other -- true", 1, "queue");
	exits("DTSS_TOKEN=$(cat attempt.token) dtss ls", 1, "token");
	exits(ALICE "dtss run -- sh -c 'echo $DTSS_TOKEN >$DTSS_RESULT'", 73, "it contains the value of DTSS_TOKEN");
	yields(ALICE "dtss run --env DTSS_URL=elsewhere -- sh -c 'echo $DTSS_URL ${DTSS_TOKEN-none}'",
	       "elsewhere none\n");
}
END_TEST

START_TEST(a_task_gets_all_addresses_with_the_current_one_first)
{
	char down[NOBODY_URL_MAX], want[256];
	const int refusing = nobody_open(down);

	snprintf(c.servers, sizeof c.servers, "%s,%s", down, c.url);
	start_agent(NULL);
	c.servers[0] = '\0';
	snprintf(want, sizeof want, "%s,%s none\n", c.url, down);
	yields(ALICE "DTSS_CLIENT_KEY=inherited dtss run -- sh -c 'echo $DTSS_URL ${DTSS_CLIENT_KEY-none}'", want);
	close(refusing);
}
END_TEST

START_TEST(a_task_of_a_shared_store_gets_its_path)
{
	yields("export DTSS_PATH=./jobs.db; dtss-agent --server ./jobs.db --name file --allow-root 2>file.log & "
	       "trap \"kill $!; wait\" EXIT; dtss run -- true; "
	       "umask 077; dtss token create carol --role submitter >carol.token; "
	       "dtss run --token-file carol.token --cwd / -- dtss submit --hold -- true; "
	       "dtss show --json 3 | grep -c '\"owner\": *\"carol\"'",
	       "3\n1\n");
}
END_TEST

START_TEST(the_queues_of_a_worker_token_limit_the_agent)
{
	pid_t agent;

	add_token("team", "worker", "\"queues\": [\"a\"]");
	agent = cluster_agent(&c, CLUSTER_SAME, "team", "--token-file", "team.token", "--queues", "a,b", NULL);
	ck_assert_int_eq(cluster_wait(&c, agent), 1);
	cluster_log_has(&c, "team", "rejected this agent");
	(void)cluster_agent(&c, CLUSTER_SAME, "team", "--token-file", "team.token", NULL);
	yields("dtss submit --queue b -- true; dtss run --queue a -- true; dtss ls --state ready --columns id",
	       "1\n1\n");
}
END_TEST

START_TEST(no_token_is_stored_or_passed_on)
{
	char script[512];

	start_agent(NULL);
	yields(ALICE "dtss run -- sh -c 'echo $DTSS_TOKEN >attempt.token; env; env | tee seen | grep -c DTSS_URL >&2; "
		     "dtss run -- true; ls /proc/$$/fd' | tail -n 3; grep -cFf one.token -f alice.token seen; :",
	       "0\n1\n2\n0\n");
	cluster_log_has(&c, "one", "so they can read the agent's credentials;");
	cluster_stop_agents(&c);
	cluster_kill(&c, c.scheduler, SIGTERM);
	snprintf(script, sizeof script, "rm seen; grep -rlaF -f attempt.token -f alice.token -f one.token . %s | sort",
		 c.store);
	yields(script, "./alice.token\n./attempt.token\n./one.token\n");
}
END_TEST

#define COPY_HERE_ENV(id)                                                                                              \
	"echo \"{\\\"argv\\\": [\\\"printenv\\\", \\\"A\\\"], \\\"here_env\\\": $(cat number)}\" >copy.json; "         \
	"dtss submit --wait -f copy.json >/dev/null 2>&1; dtss logs " id "; dtss show --json " id                      \
	" | grep -c 'belong to'; :"

START_TEST(a_saved_environment_serves_only_its_owner)
{
	start_agent(NULL);
	yields(ALICE "A=alices dtss run -- printenv A; ls state/dtss/env >number", "alices\n");
	yields(BOB COPY_HERE_ENV("2"), "1\n");
	yields(ALICE COPY_HERE_ENV("3"), "alices\n0\n");
	yields("rm state/dtss/env/*; A=admins dtss run -- printenv A; ls state/dtss/env >number", "admins\n");
	yields(BOB COPY_HERE_ENV("5"), "1\n");
}
END_TEST

START_TEST(a_file_trigger_works_under_a_worker_token)
{
	start_agent(NULL);
	cluster_agent_online(&c, "one");
	yields(ALICE "mkdir in; dtss schedule add s --on one --on-file \"$PWD/in/*\" -- touch fired >/dev/null 2>&1; "
		     "echo x >in/.new; mv in/.new in/a",
	       "");
	cluster_file_appears(&c, "fired");
	cluster_log_has(&c, "one", "do not fire, because a worker token");
}
END_TEST

/* This test always uses SQLite, because the readiness check for PostgreSQL does not speak TLS. */
START_TEST(a_task_of_another_user_can_verify_the_scheduler)
{
	struct tls_files files;
	char script[1024];

	tls_files_make(&files);
	cluster_close(&c);
	cluster_prepare(&c, NULL);
	cluster_scheduler_start(&c);
	add_tokens();
	cluster_kill(&c, c.scheduler, SIGTERM);
	snprintf(script, sizeof script,
		 "printf 'tls-cert = %s\\ntls-key = %s\\n' >>dtssd.conf; "
		 "install -m 600 %s ca.pem; install \"$(command -v dtss)\" dtss",
		 files.good.cert, files.good.key, files.ca.cert);
	yields(script, "");
	c.url[0] = '\0';
	cluster_scheduler_start(&c);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--token-file", "one.token", "--ca", "ca.pem", "--user", "nobody",
			    NULL);
	yields(ALICE "dtss run --ca ca.pem -- sh -c './dtss ls --url ${DTSS_URL:?} --columns id'", "1\n");
	ck_assert_int_eq(cluster_log_count(&c, "one", "the agent's own user"), 0);
	tls_files_clean(&files);
}
END_TEST

Suite *suite_story_agent_tokens(void)
{
	Suite *suite = suite_create("story/agent_tokens");
	TCase *plain = tcase_create("plain"), *tokens;

	tcase_add_checked_fixture(plain, cli_setup_without_agent, cli_teardown);
	tcase_set_timeout(plain, 120);
	tcase_add_test(plain, an_agent_runs_only_its_queues);
	tcase_add_test(plain, without_tokens_a_task_gets_no_address);
	suite_add_tcase(suite, plain);
	if (!tls_available())
		return suite;
	tokens = tcase_create("tokens");
	tcase_add_checked_fixture(tokens, setup, cli_teardown);
	tcase_set_timeout(tokens, 120);
	tcase_add_loop_test(tokens, a_task_acts_for_its_owner_until_the_attempt_ends, 0, 2);
	tcase_add_test(tokens, a_task_gets_all_addresses_with_the_current_one_first);
	tcase_add_test(tokens, a_task_of_a_shared_store_gets_its_path);
	tcase_add_test(tokens, the_queues_of_a_worker_token_limit_the_agent);
	tcase_add_test(tokens, no_token_is_stored_or_passed_on);
	tcase_add_test(tokens, a_saved_environment_serves_only_its_owner);
	tcase_add_test(tokens, a_file_trigger_works_under_a_worker_token);
	if (geteuid() == 0)
		tcase_add_test(tokens, a_task_of_another_user_can_verify_the_scheduler);
	suite_add_tcase(suite, tokens);
	return suite;
}
