/* SPDX-License-Identifier: MIT */
/* A secret reaches the task's environment and nothing else. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/script.h"

Suite *suite_story_agent_secrets(void);

#define CANARY "canary-7f3a91c2"

static void setup_scheduler(void)
{
	cluster_open(&c, NULL);
	yields("mkdir -m 700 s s/default s/team%2Fetl; echo " CANARY " >s/default/KEY; "
	       "printf 'first line\\nsecond line\\r\\n' >s/default/PEM; echo etl-value >s/team%2Fetl/KEY",
	       "");
}

static void setup(void)
{
	setup_scheduler();
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "1", "--secrets-dir", "s",
			    "--allow-shared-secrets", NULL);
	cluster_agent_online(&c, "one");
}

/* ---- with an agent that has secrets ---- */

START_TEST(a_task_gets_the_secrets_of_its_queue)
{
	yields("KEY=mine dtss run --secret KEY --secret PEM -- sh -c 'echo \"$KEY/$PEM/$DTSS_SECRETS\" >got'; cat got",
	       CANARY "/first line\nsecond line/KEY,PEM\n");
	yields("dtss run --queue team/etl --secret KEY -- sh -c 'echo $KEY >got'; cat got", "etl-value\n");
	yields("dtss run -- sh -c 'echo ${KEY-none}'", "none\n");
	yields("echo new >s/default/KEY; dtss run --secret KEY -- sh -c 'echo $KEY >got'; cat got", "new\n");
	exits("dtss run --queue team/etl --secret PEM -- touch ran", 126,
	      "secret PEM: not found; create team%2Fetl/PEM");
	exits("dtss run --queue team/etl/../../default --secret KEY -- touch ran", 126, "secret KEY: not found");
	yields("test ! -e ran", "");
	cluster_log_has(&c, "one", "so they can read the secrets of all queues");
}
END_TEST

START_TEST(the_secrets_of_a_task_have_a_total_limit)
{
	yields("for n in A B C D; do head -c 65536 /dev/zero | tr '\\0' $n >s/default/$n; done; "
	       "dtss run --secret A --secret B --secret C --secret D -- sh -c 'echo ${#D} $A $B' || echo $?",
	       "65536 *** ***\n125\n");
	exits("dtss run --secret A --secret B --secret C --secret D --secret KEY -- true", 126,
	      "secret KEY: the secrets of a task are limited to 262144 bytes in total");
}
END_TEST

/* The task writes the second half only after the first write has reached the client. */
START_TEST(live_output_is_masked_across_reads)
{
	cli_shell_start(&c, &run,
			"mkfifo go; dtss run --secret KEY -- sh -c "
			"'printf \"50%% ${KEY%-*}\"; read x <go; printf -- \"-${KEY#*-} can\"'");
	cli_says(&run, 0, "50% ");
	cli_shell_aside(&c, "echo >go");
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "50% *** can");
}
END_TEST

START_TEST(output_is_masked_before_it_is_limited)
{
	yields("dtss run --secret PEM -- sh -c 'echo \"<$PEM>\" >&2' 2>&1", "<***>\n");
	yields("dtss submit --wait --output-max 16 --secret KEY -- sh -c 'for i in 1 2 3 4 5 6; do echo $KEY; done' "
	       ">/dev/null; dtss logs 2 2>/dev/null | grep -v 'left out' | grep .",
	       "***\n***\n***\n***\n");
	yields("echo x >s/default/X; dtss run --output-max 1K --secret X -- sh -c 'yes x | head -n 300000' | uniq -c",
	       " 300000 ***\n");
}
END_TEST

/* The second command interrupts the value with a color code, which the agent removes from the last line of stderr. */
static void leak_everywhere(void)
{
	exits("dtss run --secret KEY -- sh -c 'echo $KEY; echo \"bad $KEY\" >&2; exit 3'", 3, "bad ***");
	exits("dtss run --secret KEY -- sh -c 'printf \"${KEY%-*}\\033[0m-${KEY#*-}\" >&2; exit 3'", 3, "canary");
	exits("dtss run --secret KEY -- sh -c 'echo \"x$KEY\" >$DTSS_RESULT'", 73,
	      "result rejected: it contains the value of KEY");
	exits("dtss run --secret KEY -- dtss step login --keep -- printenv KEY", 125,
	      "the step cannot be recorded, because its output contains the value of KEY");
	exits("dtss run --secret KEY -- sh -c 'dtss step $KEY -- true'", 125, "its name contains the value of KEY");
	yields("dtss run --secret KEY -- sh -c 'dtss step s --keep -- echo fine; echo fine >$DTSS_RESULT'", "fine\n");
	yields("dtss run --secret KEY -- dtss run -- sh -c 'echo ${KEY-none}'", "none\n");
}

START_TEST(the_value_appears_in_no_file_and_no_response)
{
	static const char *const paths[] = { "/metrics", "/api/v2/tasks", "/api/v2/events", "/api/v2/workers" };
	char script[512];

	leak_everywhere();
	yields("for id in 1 2 3 4 5 6 7 8; do dtss show --json $id; dtss logs $id; dtss logs --stderr $id; "
	       "dtss why $id; dtss result $id; done >responses 2>&1; grep -c '^bad [*][*][*]' responses",
	       "1\n");
	for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
		snprintf(script, sizeof script, "curl -fsS %s%s >>responses", c.url, paths[i]);
		yields(script, "");
	}
	cluster_stop_agents(&c);
	cluster_kill(&c, c.scheduler, SIGTERM);
	snprintf(script, sizeof script, "grep -rlaF " CANARY " . %s", c.store);
	yields(script, "./s/default/KEY\n");
	snprintf(script, sizeof script, "grep -rlaF DTSS_RESULT . %s | grep -q trace", c.store);
	if (!c.address[0])
		yields(script, ""); /* The search above did cover a trace. */
}
END_TEST

#define WORKFLOW                                                                                                       \
	"printf '%s\\n' 'secrets: [KEY]' 'tasks:' '  a: echo $KEY,$PEM >a' "                                           \
	"'  b: {run: echo $DTSS_SECRETS >b, secrets: [PEM, KEY]}' >w.yaml; "

START_TEST(workflows_and_schedules_have_secrets)
{
	yields(WORKFLOW "dtss submit --dry-run -f w.yaml | grep secrets:",
	       "  secrets: KEY\n  secrets: KEY\n  secrets: PEM\n");
	yields("dtss submit --wait -f w.yaml >/dev/null; cat a b", CANARY ",\nKEY,PEM\n");
	yields("dtss workflow schema | grep -c '\"secrets\": {'", "2\n");
	exits("echo '{tasks: {a: {run: \"true\", secrets: [a-b]}}}' >bad.yaml; dtss submit -f bad.yaml", 1,
	      "bad.yaml:1");
	exits("echo '{secrets: {A: b}, tasks: {a: \"true\"}}' >bad.yaml; dtss submit -f bad.yaml", 1,
	      "secrets: expected a list of names");
	yields("dtss schedule add s --every 1h --secret KEY -- sh -c 'echo $DTSS_SECRETS' >/dev/null 2>&1; "
	       "fire() { id=$(dtss schedule fire s) && dtss wait $id && dtss logs $id; }; fire; "
	       "dtss schedule edit s --secret '' --secret PEM >/dev/null; fire; dtss schedule edit s --secret '' >/dev/null; fire",
	       "KEY\nPEM\n\n");
}
END_TEST

/* ---- other setups ---- */

START_TEST(a_rehearsal_takes_secrets_from_the_environment)
{
	exits("mkdir r; cd r; " WORKFLOW "KEY=test dtss rehearse -f w.yaml", 1, "task b needs the secret PEM");
	yields("cd r; KEY=k PEM=p dtss rehearse -f w.yaml --check 'grep -q ^k, a'", "5 runs, 0 problems found\n");
}
END_TEST

START_TEST(an_agent_without_secrets_fails_the_attempt)
{
	(void)cluster_agent(&c, CLUSTER_SAME, "bare", NULL);
	exits("dtss run --secret KEY -- true", 126, "secret KEY: this agent has no secrets directory");
	ck_assert_int_eq(cluster_log_count(&c, "bare", "the agent's own user"), 0);
	exits("dtss-agent --allow-root --secrets-dir nowhere", 2, "--secrets-dir nowhere: No such file or directory");
	exits("dtss-agent --allow-root --secrets-dir s/default/KEY", 2, "expected a directory");
}
END_TEST

/* Tasks start in order, so the worker would get the first task if it qualified. */
START_TEST(a_worker_that_cannot_resolve_secrets_does_not_get_the_task)
{
	const char *heartbeat = "{\"name\": \"app\", \"incarnation\": 1, \"number\": 1, \"max_tasks\": 2, "
				"\"tags\": [\"dtss:2\", \"dtss:3\"]}";
	json_t *response;

	yields("dtss submit --secret KEY -- true; dtss submit -- true", "1\n2\n");
	response = cluster_call(&c, "POST", "/api/v2/workers/app/poll", heartbeat, NULL);
	ck_assert_ptr_nonnull(json_object_get(response, "answer"));
	json_decref(response);
	json_decref(cluster_until(&c, 2, "leased"));
	yields("dtss ls --state ready --columns id; dtss why 1 | grep -c secrets", "1\n1\n");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--secrets-dir", "s", "--allow-shared-secrets", NULL);
	json_decref(cluster_until(&c, 1, "succeeded"));
}
END_TEST

START_TEST(systemd_credentials_are_found_without_an_option)
{
	yields("mkdir -m 700 creds; echo flat-value >creds/dtss.default.KEY; umask 077; "
	       "echo 0123456789abcdef0123456789abcdef | tee creds/dtss.default.OWN >creds/default.token",
	       "");
	ck_assert_int_eq(setenv("CREDENTIALS_DIRECTORY", "creds", 1), 0);
	(void)cluster_agent(&c, CLUSTER_SAME, "unit", "--token-file", "creds/default.token", NULL);
	ck_assert_int_eq(unsetenv("CREDENTIALS_DIRECTORY"), 0);
	yields("dtss run --secret KEY -- sh -c 'echo $KEY >got'; cat got", "flat-value\n");
	exits("dtss run --secret token -- true", 126, "secret token: not found");
	exits("dtss run --secret OWN -- true", 126, "secret OWN: the secret's value contains the agent's own token");
	cluster_log_has(&c, "unit", "the agent's credentials and the secrets of all queues");
}
END_TEST

START_TEST(tasks_of_the_agents_own_user_cannot_share_the_secrets_of_several_queues)
{
	exits("dtss-agent --allow-root --work-dir w --secrets-dir s", 2, "--allow-shared-secrets");
	yields("mkdir -m 700 flat flat/empty; touch flat/dtss.a.b.ONE flat/dtss.a.b.TWO flat/agent.token; "
	       "dtss-agent --check-accounts --allow-root --secrets-dir flat; echo $?; touch flat/dtss.a.ONE",
	       "0\n");
	exits("CREDENTIALS_DIRECTORY=flat dtss-agent --allow-root --work-dir w", 2, "--allow-shared-secrets");
	yields("dtss workers", "");
}
END_TEST

START_TEST(a_task_of_another_user_gets_the_value_but_not_the_file)
{
	(void)cluster_agent(&c, CLUSTER_SAME, "apart", "--user", "nobody", "--secrets-dir", "s", NULL);
	yields("dtss run --secret KEY -- sh -c 'echo ${#KEY}; test ! -r s/default/KEY'", "15\n");
	ck_assert_int_eq(cluster_log_count(&c, "apart", "secrets"), 0);
	yields("chmod 755 s", "");
	exits("dtss-agent --user nobody --secrets-dir s", 2, "tasks of user nobody can enter the secrets directory s");
}
END_TEST

START_TEST(an_unreadable_secret_fails_the_attempt)
{
	cluster_close(&c);
	cluster_open_for(&c, CLUSTER_NOBODY);
	yields("mkdir -m 755 s s/default; echo x >s/default/KEY; chmod 0 s/default/KEY", "");
	(void)cluster_agent(&c, CLUSTER_NOBODY, "weak", "--secrets-dir", "s", NULL);
	exits("dtss run --secret KEY -- true", 126, "secret KEY: cannot read default/KEY: Permission denied");
}
END_TEST

START_TEST(dtss_up_has_a_secrets_directory)
{
	yields("set -e; unset DTSS_URL; trap 'dtss down >/dev/null' EXIT; dtss up --listen 127.0.0.1:0 >/dev/null; "
	       "mkdir state/dtss/secrets/default; echo own >state/dtss/secrets/default/KEY; "
	       "try() { dtss run --secret KEY -- sh -c 'echo ${#KEY}'; }; try; dtss down >/dev/null; "
	       "dtss up --secrets-dir s >/dev/null; try; dtss down >/dev/null; cd /; dtss up >/dev/null; try",
	       "3\n15\n15\n");
}
END_TEST

Suite *suite_story_agent_secrets(void)
{
	Suite *suite = suite_create("story/agent_secrets");
	TCase *with = tcase_create("with"), *other = tcase_create("other");

	tcase_add_checked_fixture(with, setup, cli_teardown);
	tcase_set_timeout(with, 120);
	tcase_add_test(with, a_task_gets_the_secrets_of_its_queue);
	tcase_add_test(with, the_secrets_of_a_task_have_a_total_limit);
	tcase_add_test(with, live_output_is_masked_across_reads);
	tcase_add_test(with, output_is_masked_before_it_is_limited);
	tcase_add_test(with, the_value_appears_in_no_file_and_no_response);
	tcase_add_test(with, workflows_and_schedules_have_secrets);
	suite_add_tcase(suite, with);
	tcase_add_checked_fixture(other, setup_scheduler, cli_teardown);
	tcase_set_timeout(other, 120);
	tcase_add_test(other, a_rehearsal_takes_secrets_from_the_environment);
	tcase_add_test(other, an_agent_without_secrets_fails_the_attempt);
	tcase_add_test(other, a_worker_that_cannot_resolve_secrets_does_not_get_the_task);
	tcase_add_test(other, systemd_credentials_are_found_without_an_option);
	tcase_add_test(other, tasks_of_the_agents_own_user_cannot_share_the_secrets_of_several_queues);
	if (geteuid() == 0)
		tcase_add_test(other, a_task_of_another_user_gets_the_value_but_not_the_file);
	tcase_add_test(other, an_unreadable_secret_fails_the_attempt);
	tcase_add_test(other, dtss_up_has_a_secrets_directory);
	suite_add_tcase(suite, other);
	return suite;
}
