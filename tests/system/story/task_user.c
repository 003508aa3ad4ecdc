/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/script.h"
#include "support/root.h"

Suite *suite_story_task_user(void);

/* Whose rights a task has, when it says that. */

static const char who[] =
	"-- sh -c 'id -un; id -gn; id -Gn; echo $HOME $USER $LOGNAME $SHELL; touch mine; stat -c %U .'";

START_TEST(an_agent_of_root_runs_tasks_as_those_that_it_accepts)
{
	char script[256];

	if (!root_available(__func__))
		return;
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--user", "nobody", "--users", "bin, daemon,bin", NULL);
	cluster_agent_online(&c, "one");
	snprintf(script, sizeof script, "dtss run -n --user daemon --cwd '' %s", who);
	expect(script, "daemon\ndaemon\ndaemon\n/usr/sbin daemon daemon /bin/sh\ndaemon\n");
	expect("dtss run -n id -un; dtss run -n --user nobody id -un; dtss run -n --user bin id -un",
	       "nobody\nnobody\nbin\n");
	expect("dtss why $(dtss submit --user games true); dtss why $(dtss submit --user root true)",
	       "no agent can run tasks as user \"games\"\nno agent can run tasks as user \"root\"\n");
	expect("dtss workers --json | grep -o '\"users\": *\\[[^]]*\\]' | tr -d ' '",
	       "\"users\":[\"bin\",\"daemon\",\"nobody\"]\n");
	cli_teardown();
}
END_TEST

/* The task waits, until somebody comes who may. */
START_TEST(an_agent_of_somebody_else_accepts_its_own_user_alone)
{
	if (!root_available(__func__))
		return;
	cluster_open_for(&c, CLUSTER_NOBODY);
	(void)cluster_agent(&c, CLUSTER_NOBODY, "one", NULL);
	cluster_agent_online(&c, "one");
	expect("dtss run -n --user nobody id -un; id=$(dtss submit --user root id -un); dtss why $id",
	       "nobody\nno agent can run tasks as user \"root\"\n");
	(void)cluster_agent(&c, CLUSTER_SAME, "two", NULL);
	expect("dtss wait 2 && dtss logs 2", "root\n");
	cli_teardown();
}
END_TEST

static const struct {
	const char *users, *sentence;
} wrong[] = {
	{ "7:x", "--users 7:x: no such user" },
	{ ",daemon", "--users : no such user" },
};

START_TEST(users_that_cannot_be_are_refused_by_name)
{
	const char *valid = getuid() == 0 ? "bin" : getpwuid(getuid())->pw_name;
	char name[16], users[128];

	cluster_open(&c, NULL);
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		snprintf(name, sizeof name, "bad%zu", i);
		snprintf(users, sizeof users, "%s,%s", valid, wrong[i].users);
		ck_assert_int_eq(cluster_wait(&c, cluster_agent(&c, CLUSTER_SAME, name, "--users", users, NULL)), 2);
		ck_assert_msg(cluster_log_count(&c, name, wrong[i].sentence) == 1, "%s", wrong[i].users);
	}
	if (getuid() == 0) {
		ck_assert_int_eq(cluster_wait(&c, cluster_agent(&c, CLUSTER_NOBODY, "not", "--users", "bin", NULL)), 2);
		cluster_log_has(&c, "not", "--users bin: only root can run tasks as another user");
	}
	cli_teardown();
}
END_TEST

START_TEST(a_user_that_was_deleted_gives_a_warning)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--users", "no-such-user", NULL);
	cluster_log_has(&c, "one", "--users no-such-user: no such user; this agent takes no tasks");
	cluster_agent_online(&c, "one");
	cli_teardown();
}
END_TEST

static void reload(pid_t agent, const char *script, const char *message)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == 0, "%s", run.err);
	ck_assert_int_eq(kill(agent, SIGHUP), 0);
	cluster_log_has(&c, "one", message);
}

/* The agent accepts a result only from the task's own user, so it must remember a user that has left the list. */
START_TEST(sighup_rereads_the_users_while_tasks_run)
{
	pid_t agent;

	if (!root_available(__func__))
		return;
	cluster_open(&c, NULL);
	cli_shell(&c, &run, "printf '# staff\\nbin\\n\\n' >users");
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--user", "nobody", "--users-file", "users", "--slots", "2",
			      NULL);
	cli_shell(&c, &run,
		  "dtss submit --user bin -- sh -c 'until [ -e go ]; do sleep 0.02; done; id -un >$DTSS_RESULT'");
	cluster_tasks(&c, "state=running", 1);
	reload(agent, "echo 7:x >users", "SIGHUP: keeping the current users");
	/* A reload must not execute a program that was installed meanwhile, but the next upgrade must. */
	reload(agent,
	       "echo daemon >users; printf '#!/bin/sh\\necho installed >&2\\n' >new; chmod +x new; mv new dtss-agent",
	       "re-executed as version");
	expect("dtss run -n --user daemon id -un; touch go; dtss wait 1; dtss result 1; "
	       "dtss why $(dtss submit --user bin true)",
	       "daemon\nbin\nno agent can run tasks as user \"bin\"\n");
	ck_assert_int_eq(kill(agent, SIGUSR2), 0);
	cluster_log_has(&c, "one", "dtss-agent: installed");
	cli_teardown();
}
END_TEST

/* Each line as the user that stands in it, at home. */
START_TEST(the_crontab_of_a_system_runs_as_its_users)
{
	if (!root_available(__func__))
		return;
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--users", "daemon", NULL);
	cluster_agent_online(&c, "one");
	expect("echo '0 0 1 1 * daemon id -un; pwd; echo $HOME $LOGNAME' >tab && "
	       "dtss schedule import --system tab >/dev/null && "
	       "dtss wait $(dtss schedule fire $(dtss schedule ls | cut -f 1)) && dtss logs 1",
	       "daemon\n/usr/sbin\n/usr/sbin daemon\n");
	cli_teardown();
}
END_TEST

Suite *suite_story_task_user(void)
{
	Suite *suite = suite_create("story/task_user");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_test(tcase, an_agent_of_root_runs_tasks_as_those_that_it_accepts);
	tcase_add_test(tcase, an_agent_of_somebody_else_accepts_its_own_user_alone);
	tcase_add_test(tcase, users_that_cannot_be_are_refused_by_name);
	tcase_add_test(tcase, a_user_that_was_deleted_gives_a_warning);
	tcase_add_test(tcase, sighup_rereads_the_users_while_tasks_run);
	tcase_add_test(tcase, the_crontab_of_a_system_runs_as_its_users);
	suite_add_tcase(suite, tcase);
	return suite;
}
