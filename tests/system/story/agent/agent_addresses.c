/* SPDX-License-Identifier: MIT */
/* An agent that is given several addresses, or is pointed at one that it was not given. */
#include <check.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/cli.h"
#include "support/proxy.h"

Suite *suite_story_agent_addresses(void);

static struct proxy first, second;

static void runs_a_task(void)
{
	json_decref(cluster_until(&c, cluster_probe(&c, NULL, "exit", "0", NULL), "succeeded"));
}

START_TEST(it_moves_on_when_an_address_fails)
{
	uint64_t id;
	pid_t agent;

	cluster_open(&c, "lease_ms = 600000\n");
	proxy_open(&first, c.url);
	snprintf(c.servers, sizeof c.servers, "%s/,%s", first.url, c.url);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	runs_a_task();
	proxy_answer(&first, INT_MAX, "502 Bad Gateway");
	cluster_log_has(&c, "one", "reconnected to the scheduler");
	runs_a_task();

	/* The guard process reports the agent's death at the new address, long before the lease ends. */
	id = cluster_probe(&c, NULL, "sleep", "1000", NULL);
	json_decref(cluster_until(&c, id, "running"));
	cluster_kill(&c, agent, SIGKILL);
	json_decref(cluster_until(&c, id, "ready"));
	proxy_close(&first);
}
END_TEST

START_TEST(a_redirect_to_an_unknown_address_is_not_followed)
{
	char redirect[200];

	cluster_open(&c, NULL);
	proxy_open(&first, c.url);
	proxy_open(&second, c.url);
	snprintf(redirect, sizeof redirect, "307 Moved\r\nLocation: %s/\r\nDtss-Leader: %s", second.url, second.url);
	proxy_answer(&first, INT_MAX, redirect);
	proxy_answer(&second, INT_MAX, "200 OK");
	snprintf(c.servers, sizeof c.servers, "%s", first.url);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	cluster_log_has(&c, "one", "cannot list the cluster's members");
	proxy_answered(&first, 8);
	cluster_stop_agents(&c);
	proxy_close(&first);
	proxy_close(&second);
	ck_assert_int_eq(second.answered, 0);
}
END_TEST

START_TEST(the_environment_gives_the_default)
{
	cluster_open(&c, NULL);
	cli_shell(&c, &run, "DTSS_URL=nowhere dtss-agent --allow-root --work-dir $PWD/w");
	ck_assert_int_eq(run.status, 2);
	ck_assert_ptr_nonnull(strstr(run.err, "DTSS_URL=nowhere: expected http://HOST:PORT"));
	cli_shell(&c, &run, "dtss-agent --allow-root --work-dir $PWD/w & dtss run -- echo hello; kill $!; wait $!");
	ck_assert_str_eq(run.out, "hello\n");
}
END_TEST

Suite *suite_story_agent_addresses(void)
{
	Suite *s = suite_create("story/agent_addresses");
	TCase *tc = tcase_create("all");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, NULL, cli_teardown);
	tcase_add_test(tc, it_moves_on_when_an_address_fails);
	tcase_add_test(tc, a_redirect_to_an_unknown_address_is_not_followed);
	tcase_add_test(tc, the_environment_gives_the_default);
	suite_add_tcase(s, tc);
	return s;
}
