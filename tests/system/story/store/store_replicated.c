/* SPDX-License-Identifier: MIT */
/* What Redis and Raft have in common, with real processes: copies, backups, the size limit, and replicas that fail. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include "support/fixture/ha.h"
#include "support/outside.h"

Suite *suite_story_store_replicated(void);

static const char *const kinds[] = { "redis", "raft" };

/* Functions of replicated.sh. */
static const char *const scenarios[] = {
	"a_store_survives_a_round_trip",
	"a_failed_copy_is_refused_and_can_be_repeated",
	"a_copy_raises_the_size_limit_or_fails",
	"a_backup_of_a_running_store_is_restored_into_a_new_one",
	"a_replica_restores_a_lost_store",
	"a_restore_warns_of_tokens_only_if_it_succeeds",
	"a_backup_after_a_failover_has_a_checksum",
	"addresses_are_checked_and_passwords_are_not_printed",
	"history_is_pruned_first_and_then_submissions_are_rejected",
	"history_that_a_rule_keeps_fills_the_store",
	"the_oldest_keys_make_room_for_new_tasks",
	"keys_that_a_setting_keeps_fill_the_store",
};
#define SCENARIOS ((int)(sizeof scenarios / sizeof scenarios[0]))

START_TEST(the_replicated_scenario_passes)
{
	const char *kind = kinds[_i / SCENARIOS], *scenario = scenarios[_i % SCENARIOS];
	char command[512], output[4096], port[16];
	struct redis_server redis = { 0 };
	int status;

	if (strcmp(kind, "redis") == 0)
		redis_open(&redis, SHARED_STORE_REDIS_SETTINGS);
	(void)snprintf(port, sizeof port, "%d", redis.port);
	ck_assert_int_eq(setenv("REDIS", redis.url, 1) | setenv("REDIS_PORT", port, 1), 0);
	(void)snprintf(command, sizeof command, "sh \"$DTSS_SOURCE/tests/system/story/store/replicated.sh\" %s",
		       scenario);
	status = outside_run(output, command);
	if (redis.port != 0)
		redis_close(&redis);
	ck_assert_msg(status == 0, "%s on %s: %.3000s", scenario, kind, output);
}
END_TEST

static const char *const mishaps[] = {
	"rm -r $STATE", "dd if=/dev/urandom of=$STATE/replica.db bs=4096 count=3 conv=notrunc 2>/dev/null",
	":", /* The replica is only too old. */
};
#define MISHAPS ((int)(sizeof mishaps / sizeof mishaps[0]))

/* With the smallest size limit, these tasks make the log longer than two snapshots. Their removal keeps the store small. */
START_TEST(a_replica_that_is_lost_damaged_or_too_old_is_rebuilt_with_its_history)
{
	char state[128], script[512];
	size_t victim;

	ha_open_on(&h, kinds[_i / MISHAPS], NULL, 3, "store_bytes_max = 4194304\n");
	victim = (ha_leader(&h) + 1) % 3;
	ck_assert_int_eq(ha_stop(&h, victim, SIGTERM), 0);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	shell("dtss run --name early -- echo history && for i in 1 2 3 4 5 6 7 8 9 10 11 12; do "
	      "id=$(dtss submit -- head -c 600000 /dev/zero) && dtss wait $id && dtss rm $id || exit; done");
	ha_state_dir(&h, victim, state);
	(void)snprintf(script, sizeof script, "STATE=%s; %s", state, mishaps[_i % MISHAPS]);
	shell(script);
	ha_start(&h, victim);
	(void)ha_settled(&h);
	(void)snprintf(script, sizeof script, "dtss store check %s/replica.db", state);
	shell(script);
	ck_assert_ptr_nonnull(strstr(run.out, "0 unfinished and 1 finished"));
	(void)snprintf(script, sizeof script,
		       "python3 -c 'import sqlite3; print(*sqlite3.connect(\"%s/replica.db\").execute(\"SELECT name, "
		       "CAST(log.data AS TEXT) FROM history, log\").fetchone(), end=\"\")'",
		       state);
	shell(script);
	ck_assert_str_eq(run.out, "early history\n");
	ha_teardown();
}
END_TEST

/* The limit on the size of files would also stop a Raft member's log, which is another failure. */
START_TEST(a_leader_whose_disk_is_full_resigns_and_loses_nothing)
{
	const struct rlimit none = { RLIM_INFINITY, RLIM_INFINITY }, small = { 32768, RLIM_INFINITY };
	char name[32];
	size_t old;

	ha_open_on(&h, "redis", NULL, 2, "lead_ms = 600000\n"); /* The lease outlasts the test. */
	old = ha_leader(&h);
	shell("dtss submit --hold --name before -- true");
	ck_assert_int_eq(prlimit(h.members[old].pid, RLIMIT_FSIZE, &small, NULL), 0);
	shell("dtss submit --hold --name during -- true >&2 && dtss ls --columns name | sort | xargs");
	ck_assert_str_eq(run.out, "before during\n");
	ck_assert_uint_eq(ha_leader(&h), 1 - old);
	(void)snprintf(name, sizeof name, "member%zu", old);
	cluster_log_has(&h.c, name, "no space is left");
	ck_assert_int_eq(prlimit(h.members[old].pid, RLIMIT_FSIZE, &none, NULL), 0);
	ck_assert_uint_eq(ha_settled(&h), 1 - old);
	ha_teardown();
}
END_TEST

Suite *suite_story_store_replicated(void)
{
	Suite *s = suite_create("story/store_replicated");
	TCase *commands = tcase_create("commands"), *replicas = tcase_create("replicas");

	tcase_set_timeout(commands, 300);
	tcase_set_timeout(replicas, 300);
	tcase_add_checked_fixture(commands, outside_enter, outside_leave);
	for (int i = 0; i < 2; i++) {
		if (!shared_store_is_tested(kinds[i]))
			continue;
		tcase_add_loop_test(commands, the_replicated_scenario_passes, i * SCENARIOS, (i + 1) * SCENARIOS);
		tcase_add_loop_test(replicas, a_replica_that_is_lost_damaged_or_too_old_is_rebuilt_with_its_history,
				    i * MISHAPS, (i + 1) * MISHAPS);
	}
	if (shared_store_is_tested("redis"))
		tcase_add_test(replicas, a_leader_whose_disk_is_full_resigns_and_loses_nothing);
	suite_add_tcase(s, commands);
	suite_add_tcase(s, replicas);
	return s;
}
