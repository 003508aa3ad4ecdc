/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "support/cli.h"
#include "support/ha.h"
#include "support/tokens.h"

/* Concurrency keys, rates, debounce and queue settings, as people use them: see dtss_limits(7). */

Suite *suite_story_cli_limits(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define UNTIL(condition) "until " condition "; do sleep 0.02; done; "
#define IS(id, state) UNTIL("dtss show " #id " | grep -q '^state *" state "$'")
#define REASON(id) "dtss why --json " #id " | sed 's/.*\"why\":\"\\([a-z_]*\\)\".*/\\1/'; "
#define STAYS " -- $PWD/probe wait $PWD/go; " /* The task runs until the file go exists. */
#define ALICE "dtss --token-file alice "
#define BOB "dtss --token-file bob "

static struct cluster single, *c = &single;
static struct cli_run run;

static void set_up(void)
{
	cluster_open_with_agent(c);
}

static void tear_down(void)
{
	cli_free(&run);
	cluster_close(c);
}

static void expect(const char *script, const char *out)
{
	cli_shell(c, &run, script);
	ck_assert_msg(strcmp(run.out, out) == 0, "%s\nprinted:\n%s\nstderr:\n%s", script, run.out, run.err);
}

static void fails(const char *script, const char *part)
{
	cli_shell(c, &run, script);
	ck_assert_msg(run.status != 0 && strstr(run.err, part) != NULL, "%s\nstderr:\n%s", script, run.err);
}

static void restart(void)
{
	cluster_scheduler_kill(c);
	cluster_scheduler_start(c);
}

static void create_token(const char *name, const char *role)
{
	struct test_token token;
	char path[128];

	tokens_create(&token, c->url, name, role, NULL);
	cluster_path(c, name, path);
	tokens_save(&token, path);
}

/* Leaves one task waiting for each kind of limit: 2 (a key), 4 (a rate), 5 (a pause), 7 (a queue's concurrency) and 8 (debounce). */
static void build_backlog(void)
{
	expect("dtss submit --concurrency db=1" STAYS "dtss submit --queue other --concurrency db=5 true; " IS(
		       1,
		       "running") "dtss submit --rate api=1/h true; dtss wait 3; dtss submit --rate api=1/h true; "
				  "dtss queue pause mail; dtss submit --queue mail true; "
				  "dtss queue set slow --concurrency 1 --max-waiting 1 --weight 3; dtss submit --queue slow" STAYS
					  IS(6,
					     "running") "dtss submit --queue slow true; dtss submit --debounce index=1h true; dtss limit set unused --rate 5/90s:2 --shared",
	       "1\n2\n3\n4\n5\n6\n7\n8\n");
}

static void check_backlog(void)
{
	expect(REASON(2) REASON(4) REASON(5) REASON(7), "concurrency\nrate\npaused\nqueue_concurrency\n");
	expect("dtss limit ls",
	       "api\t-\t0\t1\t-\t1/h\t-\ndb\t-\t1\t1\t1\t-\t-\nunused\t(shared)\t0\t0\t-\t5/90s:2\trate\n");
	expect("dtss queue ls | grep -e ^mail -e ^slow",
	       "mail\tpaused\t0\t1\t1\t-\t-\t-\t-\nslow\tactive\t1\t1\t1\t1\t-\t1\t3\n");
	expect("dtss limit ls --json api | grep -c next_ms", "1\n");
	fails("dtss submit --queue slow true", "queue \"slow\" is full (1 of 1 tasks waiting)");
	expect("dtss ls --state ready --columns waits",
	       "limit or worker\nlimit or worker\npaused queue\nlimit or worker\n");
}

/* Each change must reach a task that is already waiting. Tasks 1 and 6 still hold their slots. */
static void release_backlog(void)
{
	expect("dtss limit set db --concurrency 2 && dtss wait 2 && dtss limit set api --rate 100/s && dtss wait 4 && "
	       "dtss queue resume mail && dtss wait 5 && dtss queue set slow --concurrency none && dtss wait 7 && "
	       "dtss submit --debounce index=1h true && dtss ls --columns state | xargs",
	       "9\nrunning succeeded succeeded succeeded succeeded running succeeded cancelled delayed\n");
	expect("touch go; dtss wait 1 6 && dtss limit set db --concurrency none && dtss limit ls db", "");
}

START_TEST(limits_survive_a_restart_and_changes_reach_the_backlog)
{
	build_backlog();
	check_backlog();
	restart();
	check_backlog();
	release_backlog();
}
END_TEST

START_TEST(limits_survive_a_failover)
{
	static struct ha h;

	c = &h.c;
	ha_open(&h, NULL, 3, NULL);
	(void)cluster_agent(c, CLUSTER_SAME, "one", "--slots", "4", NULL);
	build_backlog();
	ck_assert_int_eq(ha_stop(&h, ha_leader(&h), SIGKILL), 128 + SIGKILL);
	(void)ha_settled(&h);
	check_backlog();
	release_backlog();
	cli_free(&run);
	ha_close(&h);
	c = &single;
}
END_TEST

START_TEST(a_full_key_blocks_no_other_task_and_why_names_its_holder)
{
	expect("dtss submit --concurrency db=1" STAYS IS(
		       1,
		       "running") "dtss submit --concurrency db=1 --concurrency free=1 true; dtss submit --concurrency free=1 true; dtss wait 3; "
				  "dtss why 2 | grep '\"db\"' | grep -c 'task 1'",
	       "1\n2\n3\n1\n");
	cli_shell(c, &run,
		  "dtss run --concurrency db=1 -- echo done 2>err & " UNTIL(
			  "grep -q 'waiting: .*db' err") "touch go; wait");
	ck_assert_str_eq(run.out, "done\n");
}
END_TEST

START_TEST(keys_belong_to_their_owner_until_they_are_shared)
{
	tokens_restart_agent(c);
	create_token("alice", "submitter");
	create_token("bob", "submitter");
	expect(ALICE "submit --concurrency db=1" STAYS IS(1, "running") BOB "run --concurrency db=1 echo mine; " BOB
									    "limit ls; " ALICE "limit ls | cut -f1-3",
	       "1\nmine\ndb\talice\t1\n");
	fails(BOB "limit set db --shared", "admin or operator");
	fails(BOB "queue pause default", "admin or operator");
	fails(BOB "limit ls --owner alice", "another owner's keys");
	expect("dtss limit set db --shared; " BOB "submit --concurrency db=1 true; " REASON(3) BOB
	       "limit ls | cut -f1-4",
	       "3\nconcurrency\ndb\t(shared)\t1\t1\n");
	expect("dtss limit set db --private; dtss wait 3; dtss limit set db --owner alice --concurrency 7; dtss limit ls; touch go",
	       "db\talice\t1\t0\t7\t-\tconcurrency\n");
}
END_TEST

START_TEST(changes_are_audited_and_exported)
{
	expect("dtss queue pause a/b; dtss queue set a/b --rate 30/m --weight none; dtss limit set db --concurrency 4 --owner al; "
	       "dtss audit | grep -o '\\(queue\\|limit\\)[.].*'",
	       "queue.pause\ta/b\t-\nqueue.set\ta/b\trate 30/60000ms:1, weight none\nlimit.set\tdb\tconcurrency 4, owner al\n");
	expect("curl -s --noproxy '*' $DTSS_URL/metrics | grep ^dtss_queue_",
	       "dtss_queue_attempts_total{queue=\"a/b\",outcome=\"succeeded\"} 0\n"
	       "dtss_queue_attempts_total{queue=\"a/b\",outcome=\"failed\"} 0\n"
	       "dtss_queue_failing{queue=\"a/b\"} 0\ndtss_queue_oldest_ready_seconds{queue=\"a/b\"} 0.000\n"
	       "dtss_queue_paused{queue=\"a/b\"} 1\ndtss_queue_rate_limit{queue=\"a/b\"} 0.5\n");
}
END_TEST

START_TEST(workflows_and_schedules_carry_the_fields)
{
	expect("printf '%s\\n' 'concurrency: {db: 2}' 'prefer_tag: ssd' 'tasks:' "
	       "'  a: {run: echo, hold: true, concurrency: api=1, rate: {api: 6/60s}, debounce: k=5s, fair_key: f, prefer_tags: [near]}' >w; "
	       "dtss submit -f w >/dev/null; dtss show --json 1 | grep -o '\"concurrency.*\"ssd\"]'",
	       "\"concurrency\":{\"api\":1,\"db\":2},\"rate\":{\"api\":\"6/m\"},\"debounce\":\"k\",\"debounce_ms\":5000,"
	       "\"fair_key\":\"f\",\"prefer_tags\":[\"near\",\"ssd\"]\n");
	expect("dtss schedule add s --cron @yearly --concurrency a=b=2 --debounce d=1h --header h=1 -- true >/dev/null; "
	       "dtss schedule edit s --debounce '' --rate r=1/d:3 >/dev/null",
	       "");
	restart();
	expect("dtss show --json $(dtss schedule fire s) | grep -o '\"headers.*d:3\"}[^d]*d' | cut -d, -f1-3",
	       "\"headers\":{\"h\":\"1\"},\"concurrency\":{\"a=b\":2},\"rate\":{\"r\":\"1/d:3\"}\n");
	expect("dtss schedule show s | grep -c debounce", "0\n");
}
END_TEST

START_TEST(a_setting_that_affects_no_task_gets_a_note)
{
	expect("dtss submit --hold --rate api=1/s true; dtss limit set api --rate 2/s 2>&1; dtss queue pause default 2>&1",
	       "1\n");
	expect("dtss limit set api --concurrency 1 2>&1 | grep -c 'uses the key \"api\" with --concurrency'; "
	       "dtss limit set api --owner al --rate 1/s 2>&1 | grep -c 'no unfinished task of al uses'; "
	       "dtss limit set 'a*' --rate 1/s 2>&1 | grep -c 'not a wildcard'; dtss limit set 'a*' --rate none 2>&1; "
	       "dtss queue pause mial 2>&1 | grep -c 'queue \"mial\" has no unfinished tasks'",
	       "1\n1\n1\n1\n");
}
END_TEST

START_TEST(over_http_null_removes_a_setting_and_zero_is_rejected)
{
	expect("post() { curl -s --noproxy '*' -H 'Content-Type: application/json' -o reply -w '%{http_code} ' -d \"$2\" $DTSS_URL/api/v2/$1; }; "
	       "dtss queue set q --concurrency 2 --rate 1/s --weight 3; post queues/q/resume '{\"paused\":true}'; "
	       "post limits/db/set '{\"concurrency\":0}'; post queues/q/set '{\"concurrency\":0}'; grep -c 'or null' reply; "
	       "post queues/q/set '{\"concurrency\":null,\"rate\":null}'; dtss queue ls | grep ^q",
	       "400 400 400 1\n200 q\tactive\t0\t0\t0\t-\t-\t-\t3\n");
}
END_TEST

START_TEST(wait_names_the_replacement_of_a_debounced_task)
{
	fails("dtss submit --debounce k=1h true; dtss submit --debounce k=1h true; dtss wait 1",
	      "cancelled, because task 2");
}
END_TEST

START_TEST(sizes_may_have_fractions_and_ls_shows_the_usage)
{
	expect("dtss submit --hold --mem 1.5G --resource disk=2K true; dtss show --json 1 | grep -o '\"resources[^}]*}'; dtss run true; "
	       "dtss ls --sort -peak_memory --columns id,peak_memory,cpu_time | sed 's/\t[0-9][0-9]*/ N/g'",
	       "1\n\"resources\":{\"disk\":2048,\"memory\":1610612736}\n2 N N\n1\t-\t-\n");
}
END_TEST

START_TEST(mistakes_are_explained)
{
	static const char *const mistakes[][2] = {
		{ "dtss submit --concurrency 3 true", "expected KEY=N" },
		{ "dtss submit --concurrency db=0 true", "from 1 to 1000000" },
		{ "dtss submit --concurrency db=1 --concurrency db=2 true", "has set db to another value" },
		{ "dtss submit --rate api=10 true", "such as 10/s" },
		{ "dtss submit --rate api=10/ true", "such as 10/s" },
		{ "dtss submit --rate api=1/week true", "such as 10/s" },
		{ "dtss submit --debounce 5s true", "expected KEY=DURATION" },
		{ "dtss submit --debounce-max 5s true", "add --debounce KEY=DURATION" },
		{ "dtss submit --debounce k=5s --debounce-max 1s true",
		  "--debounce-max: expected at least the debounce duration" },
		{ "dtss submit --debounce k=5s --start-deadline 1s true", "so that the task can start in time" },
		{ "dtss retry 1 --gpus 1", "submit the task again" },
		{ "dtss submit --debounce k=5s --array 1-2 true", "an array or a failure handler cannot" },
		{ "printf '%s\\n' 'tasks: {a: echo, b: {run: echo, after: a, debounce: k=1s}}' | dtss submit --dry-run -f -",
		  "waits for no other task" },
		{ "dtss submit --tag a --avoid-tag a true", "does not also require or prefer" },
		{ "printf '%s\\n' 'debounce: k=1s' 'tasks: {a: echo}' | dtss submit -f -", "move it into a task" },
		{ "dtss submit --key k --header h=1 --fair-key a true; dtss submit --key k --header h=2 --fair-key b true",
		  "fair" },
		{ "dtss queue set q", "nothing to change" },
		{ "dtss queue set q --concurrency 0", "or none" },
		{ "dtss queue set q --weight 10001", "from 1 to 10000" },
		{ "dtss queue pause ''", "expected a queue name" },
		{ "dtss limit set db --owner al", "nothing to change" },
		{ "dtss limit set db --shared --private", "cannot be combined" },
		{ "dtss limit set db --shared --owner al", "remove --owner" },
	};

	for (size_t i = 0; i < LENGTH(mistakes); i++)
		fails(mistakes[i][0], mistakes[i][1]);
}
END_TEST

Suite *suite_story_cli_limits(void)
{
	Suite *s = suite_create("story/cli_limits");
	TCase *tc = tcase_create("cli_limits"), *cluster = tcase_create("failover");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, set_up, tear_down);
	tcase_add_test(tc, limits_survive_a_restart_and_changes_reach_the_backlog);
	tcase_add_test(tc, a_full_key_blocks_no_other_task_and_why_names_its_holder);
	tcase_add_test(tc, keys_belong_to_their_owner_until_they_are_shared);
	tcase_add_test(tc, changes_are_audited_and_exported);
	tcase_add_test(tc, workflows_and_schedules_carry_the_fields);
	tcase_add_test(tc, a_setting_that_affects_no_task_gets_a_note);
	tcase_add_test(tc, over_http_null_removes_a_setting_and_zero_is_rejected);
	tcase_add_test(tc, wait_names_the_replacement_of_a_debounced_task);
	tcase_add_test(tc, sizes_may_have_fractions_and_ls_shows_the_usage);
	tcase_add_test(tc, mistakes_are_explained);
	suite_add_tcase(s, tc);
	tcase_set_timeout(cluster, 120);
	if (ha_available())
		tcase_add_test(cluster, limits_survive_a_failover);
	suite_add_tcase(s, cluster);
	return s;
}
