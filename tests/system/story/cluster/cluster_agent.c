/* SPDX-License-Identifier: MIT */
/* Running tasks while the leader freezes or the database is down. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <dtss.h>
#include "support/fixture/ha.h"

Suite *suite_story_cluster_agent(void);

/* Without a renewal, an agent with --grace 1 stops a task after 2.6 s. */
#define SHORT_LEASES "lease_ms = 4000\nlead_ms = 1000\n"

/* The agent is given one member's address. Task 1 counts on stdout and in a file, until the file "stop" appears. */
static void begin(size_t member, const char *option)
{
	char all[sizeof h.c.servers], reachable[128];

	memcpy(all, h.c.servers, sizeof all);
	snprintf(h.c.servers, sizeof h.c.servers, "%s", h.members[member].url);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--slots", "2", "--grace", "1", option, NULL);
	memcpy(h.c.servers, all, sizeof all);
	for (size_t i = 0; i < h.count; i++) {
		snprintf(reachable, sizeof reachable, "cluster member %s is reachable", h.members[i].url);
		cluster_log_has(&h.c, "one", reachable);
	}
	shell("dtss submit -- sh -c \"cd $PWD; trap 'touch stopped; exit 1' TERM; i=0; until [ -e stop ]; do "
	      "i=\\$((i + 1)); echo \\$i; echo \\$i >>count; sleep 0.05; done\"");
	cluster_file_appears(&h.c, "count");
}

static void ends_in_its_first_attempt(void)
{
	shell("touch stop && dtss wait 1 >&2 && dtss logs 1 | cmp - count && dtss ls --columns tries");
	ck_assert_str_eq(run.out, "1\n");
}

START_TEST(an_agent_leaves_a_frozen_leader_with_its_output)
{
	char name[32];
	size_t old;
	uint64_t frozen_ns;

	ha_open(&h, NULL, 3, "heartbeat_ms = 300\n");
	old = ha_leader(&h);
	begin((old + 1) % 3, _i ? "--poll" : NULL);
	ha_freeze(&h, old);
	frozen_ns = dtss_now().mono_ns;
	snprintf(name, sizeof name, "member%zu", ha_leader(&h));
	snprintf(h.c.servers, sizeof h.c.servers, "%s", h.c.url);
	ends_in_its_first_attempt();
	cluster_log_has(&h.c, name, "1 task was running under the previous leader");
	/* A request to the frozen leader would time out after 20 s. */
	ck_assert_uint_lt(dtss_now().mono_ns - frozen_ns, UINT64_C(18000000000));
	ck_assert_int_eq(ha_stop(&h, old, SIGKILL), 128 + SIGKILL);
}
END_TEST

/* S29 */
START_TEST(tasks_outlast_a_database_outage_until_a_member_is_silent)
{
	char silent[128];
	size_t leader;

	ha_open_private(&h, 3, SHORT_LEASES);
	leader = ha_leader(&h);
	begin(leader, NULL);
	ck_assert_int_eq(ha_stop(&h, (leader + 1) % 3, SIGKILL), 128 + SIGKILL);
	ha_kill_server(&h);
	cluster_log_has(&h.c, "one", "1 task can keep running without a scheduler");
	shell("n=$(wc -l <count); until [ $(wc -l <count) -ge $((n + 90)) ] || [ -e stopped ]; do sleep 0.05; done; "
	      "[ ! -e stopped ]");
	ha_start_server(&h);
	ha_await_registration(&h, (leader + 2) % 3);
	ends_in_its_first_attempt();

	shell("dtss submit -- sh -c \"cd $PWD; trap 'touch stopped; exit 1' TERM; touch began; sleep 100 & wait\"");
	cluster_file_appears(&h.c, "began");
	ha_freeze(&h, (leader + 2) % 3);
	ha_kill_server(&h);
	cluster_file_appears(&h.c, "stopped");
	cluster_log_has(&h.c, "one", "stopping 1 task, because the scheduler at ");
	snprintf(silent, sizeof silent, "cluster member %s does not respond", h.members[(leader + 2) % 3].url);
	cluster_log_has(&h.c, "one", silent);
	shell("grep -c 'does not respond and might be' one.log");
	ck_assert_str_eq(run.out, "1\n");
	ck_assert_int_eq(ha_stop(&h, (leader + 2) % 3, SIGKILL), 128 + SIGKILL);
	cluster_kill(&h.c, h.c.agents[0], SIGKILL);
}
END_TEST

/* While the lease of a killed leader lasts, the agent sees what it would see behind a firewall that rejects that leader. */
START_TEST(a_refusal_proves_nothing_while_a_standby_names_the_leader)
{
	size_t leader;

	ha_open(&h, NULL, 2, "lease_ms = 4000\nlead_ms = 120000\n");
	leader = ha_leader(&h);
	begin(leader, NULL);
	ck_assert_int_eq(ha_stop(&h, leader, SIGKILL), 128 + SIGKILL);
	cluster_file_appears(&h.c, "stopped");
	cluster_log_has(&h.c, "one", "check whether a firewall blocks it");
	ck_assert_int_eq(cluster_log_count(&h.c, "one", "can keep running without a scheduler"), 0);
	cluster_kill(&h.c, h.c.agents[0], SIGKILL);
}
END_TEST

START_TEST(a_rejected_token_is_not_blamed_on_a_firewall)
{
	char option[160], path[128];

	ha_open(&h, NULL, 2, "lease_ms = 4000\n");
	(void)ha_settled(&h);
	shell("umask 077; dtss token create one --role worker >token");
	cluster_path(&h.c, "token", path);
	snprintf(option, sizeof option, "--token-file=%s", path);
	begin(ha_leader(&h), option);
	shell("dtss token revoke one");
	cluster_log_has(&h.c, "one", "rejected this agent");
	cluster_file_appears(&h.c, "stopped");
	cluster_log_has(&h.c, "one", "stopping 1 task, because the scheduler at ");
	cluster_kill(&h.c, h.c.agents[0], SIGKILL);
	ck_assert_int_eq(cluster_log_count(&h.c, "one", "firewall"), 0);
}
END_TEST

Suite *suite_story_cluster_agent(void)
{
	Suite *s = suite_create("story/cluster_agent");
	TCase *tc = tcase_create("all");

	tcase_set_timeout(tc, 180);
	suite_add_tcase(s, tc);
	if (!ha_available())
		return s;
	tcase_add_checked_fixture(tc, NULL, ha_teardown);
	tcase_add_loop_test(tc, an_agent_leaves_a_frozen_leader_with_its_output, 0, 2);
	tcase_add_test(tc, tasks_outlast_a_database_outage_until_a_member_is_silent);
	tcase_add_test(tc, a_rejected_token_is_not_blamed_on_a_firewall);
	if (!shared_store_is("raft")) /* There the store fails together with the leader. */
		tcase_add_test(tc, a_refusal_proves_nothing_while_a_standby_names_the_leader);
	return s;
}
