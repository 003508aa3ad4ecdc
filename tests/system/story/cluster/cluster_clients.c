/* SPDX-License-Identifier: MIT */
/* The CLI and the programs in C++, Go and Python follow the leader of a real cluster. */
#include <check.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/cli.h"
#include "support/ha.h"
#include "support/proxy.h"

Suite *suite_story_cluster_clients(void);

/* In the scripts, $LINK is the dtss:// form of $DTSS_URL, and $ALL names the languages that have been built. */
#define PRELUDE                                                                                                        \
	"set -e; LINK=dtss://$(echo $DTSS_URL | sed 's|http://||g'); "                                                 \
	"ALL=$(for l in cpp go python; do ! command -v wrapper-$l >/dev/null || echo $l; done); "                      \
	"await() { until eval \"$1\"; do sleep 0.02; done; }; "

/* Each language gets a worker with one slot, and a client whose job occupies that slot until JOBS_END. */
#define JOBS_BEGIN                                                                                                     \
	"mkfifo stop; exec 4<>stop; n=0; for l in $ALL; do mkdir $l; n=$((n + 1)); "                                   \
	"(cd $l; exec wrapper-$l $LINK work 1 <../stop 4>&-) & "                                                       \
	"(cd $l; exec wrapper-$l $LINK do meet 1 1 >out 4>&-) & pids=\"$pids $!\"; await \"test -s $l/met\"; done; "
#define JOBS_END                                                                                                       \
	"for l in $ALL; do echo >>$l/met; done; for p in $pids; do wait $p; done; "                                    \
	"for l in $ALL; do test \"$(cat $l/out)\" = met; test $(wc -l <$l/met) = 2; done; "

static struct ha h;
static struct cli_run run;

static void touch(const char *name)
{
	char path[128];

	cluster_path(&h.c, name, path);
	ck_assert_int_eq(fclose(fopen(path, "we")), 0);
}

static void expect(const char *out)
{
	size_t len;

	cli_end(&h.c, &run);
	len = strlen(run.err);
	/* The error that ended the script comes last, after the clients' notices that they are retrying. */
	ck_assert_msg(run.status == 0, "status %d: %.300s\nend of stderr: %s", run.status, run.out,
		      run.err + (len > 1000 ? len - 1000 : 0));
	ck_assert_str_eq(run.out, out);
	cli_free(&run);
}

static const struct {
	int signal;
	int is_balanced; /* 1: the clients have one address, that of a load balancer */
} failures[] = { { SIGKILL, 0 }, { SIGSTOP, 0 }, { SIGSTOP, 1 } };

/* A frozen leader stays frozen until the end, so a client that stays with it fails the test. */
START_TEST(every_client_continues_after_a_failover)
{
	struct proxy balancer;
	size_t leader;

	ha_open(&h, NULL, 3, NULL);
	leader = ha_leader(&h);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--slots", "2", "--grace", "1", NULL);
	cluster_agent_online(&h.c, "one");
	proxy_open(&balancer, h.members[leader].url);
	if (failures[_i].is_balanced)
		ck_assert_int_eq(setenv("DTSS_URL", balancer.url, 1), 0);
	cli_shell_start(&h.c, &run,
			PRELUDE "{ seq 50000; await 'test -e failed'; seq 50001 100000; } | dtss run -- cat >run.out & "
				"pids=$!; await 'test -s run.out'; "
				"dtss logs -f 1 >logs.out & pids=\"$pids $!\"; "
				"dtss wait 1 >/dev/null & pids=\"$pids $!\"; "
				"dtss result --wait 1 >/dev/null 2>&1 & " JOBS_BEGIN
				"held=$(dtss submit --hold -- true); await 'test -s logs.out'; touch ready; "
				"await 'test -e failed'; dtss release $held >/dev/null & pids=\"$pids $!\"; "
				"dtss submit --name during -- true >/dev/null & pids=\"$pids $!\"; " JOBS_END
				"seq 100000 | cmp - run.out; cmp run.out logs.out; dtss wait $held >/dev/null; "
				"dtss ls --name during | wc -l; exec 4>&-; wait");
	cluster_file_appears(&h.c, "ready");
	if (failures[_i].signal == SIGKILL)
		(void)ha_stop(&h, leader, SIGKILL);
	else
		ha_freeze(&h, leader);
	touch("failed");
	proxy_point(&balancer, h.members[ha_leader(&h)].url);
	expect("1\n");
	proxy_close(&balancer);
	ha_close(&h);
}
END_TEST

static const char *const first_commands[] = { "dtss submit -- true >/dev/null", "dtss run -- true" };

/* The client has never heard of the frozen leader, and its first probe already reaches the new one. */
START_TEST(a_first_request_to_a_frozen_leader_is_repeated)
{
	struct proxy balancer;
	char script[256];
	size_t leader;

	ha_open(&h, NULL, 3, NULL);
	leader = ha_leader(&h);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--slots", "1", NULL);
	cluster_agent_online(&h.c, "one");
	proxy_open(&balancer, h.members[leader].url);
	ck_assert_int_eq(setenv("DTSS_URL", balancer.url, 1), 0);
	ha_freeze(&h, leader);
	ck_assert_uint_ne(ha_leader(&h), leader);
	(void)snprintf(script, sizeof script,
		       "%s 2>err && ! grep 'timed out' err && dtss wait 1 >/dev/null && dtss ls | wc -l",
		       first_commands[_i]);
	cli_shell_start(&h.c, &run, script);
	proxy_connected(&balancer, 1);
	proxy_point(&balancer, h.members[ha_leader(&h)].url);
	expect("1\n");
	proxy_close(&balancer);
	ha_close(&h);
}
END_TEST

/* The new leader has seen none of the tasks run, so it must read their durations from the store. */
START_TEST(eta_and_what_if_work_after_a_failover)
{
	ha_open(&h, NULL, 3, NULL);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--slots", "2", NULL);
	cluster_agent_online(&h.c, "one");
	cli_shell_start(&h.c, &run,
			PRELUDE "for i in 1 2 3; do dtss submit --wait --name n true >/dev/null; done; "
				"dtss submit --name n --in 2h true");
	expect("4\n");
	(void)ha_stop(&h, ha_leader(&h), SIGKILL);
	cli_shell_start(&h.c, &run,
			PRELUDE "dtss run -- true; dtss eta 4 >eta; grep -c ', in 1h5' eta; grep note: eta; "
				"dtss what-if --add-workers 1 | tr -s ' ' >replay; "
				"grep -o 'Replayed [0-9]* tasks' replay; grep ^slots replay");
	expect("2\nnote:   based on the last 3 tasks with the same name\nReplayed 4 tasks\nslots 2 2 4\n");
	ha_close(&h);
}
END_TEST

START_TEST(the_address_of_a_standby_is_enough)
{
	ha_open(&h, NULL, 2, "lead_ms = 600000\n");
	ck_assert_int_eq(setenv("DTSS_URL", h.members[1 - ha_leader(&h)].url, 1), 0);
	cli_shell_start(&h.c, &run, PRELUDE "dtss submit --hold -- true; " JOBS_BEGIN JOBS_END "exec 4>&-; wait");
	expect("1\n");
	ha_close(&h);
}
END_TEST

/* The jobs have one attempt each, so a job that is stopped fails. */
START_TEST(workers_keep_their_jobs_while_the_database_is_down)
{
	ha_open_private(&h, 2, "lead_ms = 1000\nlease_ms = 8000\n"); /* A Raft member is silent while it starts. */
	cli_shell_start(&h.c, &run,
			PRELUDE JOBS_BEGIN
			"await 'test $(dtss ls --state running | wc -l) = $n'; touch ready; await 'test -e back'; "
			"test $(dtss ls --state running | wc -l) = $n || { dtss ls; exit 1; }; " JOBS_END
			"for id in $(seq $n); do dtss show --json $id; done | grep -c '\"cause\": *\"lost\"' || true; "
			"exec 4>&-; wait");
	cluster_file_appears(&h.c, "ready");
	ha_kill_server(&h);
	poll(NULL, 0, 8500); /* The outage must last longer than a lease. */
	ha_start_server(&h);
	(void)ha_leader(&h);
	touch("back");
	expect("0\n");
	ha_close(&h);
}
END_TEST

Suite *suite_story_cluster_clients(void)
{
	Suite *suite = suite_create("story/cluster_clients");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	if (!ha_available())
		return suite;
	tcase_add_loop_test(tcase, every_client_continues_after_a_failover, 0, sizeof failures / sizeof failures[0]);
	tcase_add_loop_test(tcase, a_first_request_to_a_frozen_leader_is_repeated, 0,
			    sizeof first_commands / sizeof first_commands[0]);
	tcase_add_test(tcase, eta_and_what_if_work_after_a_failover);
	tcase_add_test(tcase, the_address_of_a_standby_is_enough);
	tcase_add_test(tcase, workers_keep_their_jobs_while_the_database_is_down);
	return suite;
}
