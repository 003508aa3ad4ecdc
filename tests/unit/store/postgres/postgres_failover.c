/* SPDX-License-Identifier: MIT */
/* The PostgreSQL store after a replica was promoted or a backup was restored. */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_failover(void);

#define TERM_MS 200
#define GAP 100000000

static struct store_kit leader, standby;
static struct postgres primary, replica;
static struct dtss_store_info before;

static void open_both(struct store_kit *k)
{
	char conninfo[128], message[DTSS_STORE_PROBLEM_MAX];

	snprintf(conninfo, sizeof conninfo, "postgres://dtss@127.0.0.1:%d,127.0.0.1:%d/dtss", replica.port,
		 primary.port);
	ck_assert_msg(pgkit_try_open(k, conninfo, NULL, message) == DTSS_OK, "%s", message);
}

static uint32_t durability(void)
{
	const struct dtss_cluster *cluster;

	ck_assert_int_eq(pgkit_member(&leader, NULL, NULL, 0, &cluster), DTSS_OK);
	return pgkit_info(&leader).durability;
}

/* Task 1 reaches the replica. Tasks 2 to 1 + lost are acknowledged by the primary alone. */
static void fail_over(uint64_t lost)
{
	PGconn *db;

	postgres_private(&primary, "");
	postgres_replica(&replica, &primary);
	open_both(&leader);
	open_both(&standby);
	ck_assert_int_eq(pgkit_lead(&leader, "leader", TERM_MS, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&leader, 1), DTSS_OK);
	db = postgres_connect(&replica);
	postgres_until(db, "SELECT to_regclass('dtss.batch') IS NOT NULL");
	postgres_until(db, "SELECT max(seq) = 1 FROM dtss.batch");
	PQfinish(db);
	ck_assert_uint_eq(durability(), DTSS_DURABILITY_D1);
	ck_assert_uint_eq(pgkit_load_meta(&standby).seq, 1);
	before = pgkit_info(&leader);
	postgres_stop(&replica);
	for (uint64_t id = 2; id <= 1 + lost; id++)
		ck_assert_int_eq(pgkit_submit(&leader, id), DTSS_OK);
	postgres_kill(&primary);
	postgres_start(&replica, "");
	postgres_promote(&replica);
}

/* The new leader cannot write until it has reloaded, and then no number is reused. */
static void check_takeover(struct store_kit *k, int proves)
{
	uint64_t old_epoch = leader.epoch, began_ms = pgkit_now_ms();
	struct dtss_meta_record meta;

	pgkit_await_lead(k, k == &leader ? "leader" : "standby", TERM_MS, proves);
	ck_assert_uint_ge(pgkit_now_ms() - began_ms, TERM_MS);
	ck_assert(k->epoch > old_epoch + GAP && k->epoch < UINT64_C(1) << 53);
	k->seq = 1;
	ck_assert_int_eq(pgkit_follow(k, 1), DTSS_E_COMPACTED);
	ck_assert_int_eq(pgkit_submit(k, 2), DTSS_E_EPOCH);
	meta = pgkit_load_meta(k);
	ck_assert(meta.seq == 1 && meta.next_task > GAP && meta.next_task < UINT64_C(2) * GAP);
	ck_assert(meta.fence >= k->epoch && meta.fence < UINT64_C(1) << 53);
	ck_assert_int_eq(pgkit_follow(k, 1), DTSS_E_AGAIN);
	ck_assert_int_eq(pgkit_submit(k, meta.next_task), DTSS_OK);
}

static void check_loss(const struct dtss_member *witness, uint64_t lost)
{
	const struct dtss_cluster *c;

	ck_assert_int_eq(pgkit_member(&standby, witness, NULL, 0, &c), DTSS_OK);
	ck_assert(c->fork_seq == 1 && c->fork_fence == 1 && c->fork_epoch == c->epoch);
	ck_assert_uint_eq(c->lost, lost);
	ck_assert_int_eq(memcmp(pgkit_info(&standby).identity, before.identity, DTSS_IDENTITY_LEN) != 0, lost > 0);
}

START_TEST(a_promotion_skips_ids_and_a_later_witness_proves_the_loss)
{
	struct dtss_member witness = { .holder = "leader", .url = "", .state = DTSS_NODE_STANDBY, .seq = 1 };

	fail_over(3);
	leader.seq = 1; /* Even a batch that continues the replica's log is fenced. */
	ck_assert_int_eq(pgkit_submit(&leader, 2), DTSS_E_EPOCH);
	check_takeover(&standby, 0);
	witness.epoch = leader.epoch;
	check_loss(&witness, 0);
	witness.seq = 4;
	check_loss(&witness, 3);
	ck_assert_int_eq(pgkit_follow(&leader, 1), DTSS_E_COMPACTED);
	ck_assert_uint_eq(pgkit_load_meta(&leader).seq, 2);
	ck_assert_int_eq(pgkit_follow(&leader, 2), DTSS_E_AGAIN);
	kit_close(&leader);
	kit_close(&standby);
}
END_TEST

/* Restoring a snapshot of the disk keeps the timeline, so only a scheduler's memory shows it. */
START_TEST(a_log_that_went_back_is_a_failover_too)
{
	char schema[32];

	postgres_shared(&primary);
	postgres_name(schema);
	pgkit_open(&leader, &primary, schema);
	pgkit_open(&standby, &primary, schema);
	ck_assert_int_eq(pgkit_lead(&leader, "leader", TERM_MS, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&leader, 1), DTSS_OK);
	before = pgkit_info(&leader);
	leader.seq = 3;
	check_takeover(&leader, 1);
	check_loss(NULL, 2);
	kit_close(&leader);
	kit_close(&standby);
}
END_TEST

START_TEST(a_restored_dump_skips_ids)
{
	char schema[32];

	postgres_shared(&primary);
	postgres_name(schema);
	pgkit_open(&leader, &primary, schema);
	ck_assert_int_eq(pgkit_lead(&leader, "leader", TERM_MS, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&leader, 1), DTSS_OK);
	before = pgkit_info(&leader);
	kit_close(&leader);
	postgres_dump_and_restore(&primary, schema);
	pgkit_open(&standby, &primary, schema);
	check_takeover(&standby, 0);
	check_loss(NULL, 0);
	kit_close(&standby);
}
END_TEST

START_TEST(a_restored_base_backup_skips_ids_but_a_restart_does_not)
{
	char path[128];

	postgres_private(&primary, "");
	pgkit_open(&leader, &primary, NULL);
	ck_assert_int_eq(pgkit_lead(&leader, "leader", TERM_MS, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&leader, 1), DTSS_OK);
	postgres_replica(&replica, &primary);
	postgres_kill(&replica);
	ck_assert_int_eq(pgkit_submit(&leader, 2), DTSS_OK);
	kit_close(&leader);
	snprintf(path, sizeof path, "%s/data/standby.signal", replica.dir);
	ck_assert_int_eq(unlink(path), 0); /* Without a promotion, the copy keeps its timeline. */
	postgres_start(&replica, "");
	pgkit_open(&standby, &replica, NULL);
	check_takeover(&standby, 0);
	kit_close(&standby);

	postgres_stop(&primary);
	postgres_start(&primary, "");
	pgkit_open(&leader, &primary, NULL);
	pgkit_await_lead(&leader, "next", TERM_MS, 0);
	ck_assert_uint_eq(pgkit_load_meta(&leader).next_task, 3);
	kit_close(&leader);
}
END_TEST

/* This is the manual's procedure after a copy of a stopped server was restored. */
START_TEST(a_recovery_signal_skips_ids)
{
	char path[128];

	postgres_private(&primary, "");
	pgkit_open(&leader, &primary, NULL);
	ck_assert_int_eq(pgkit_lead(&leader, "leader", TERM_MS, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&leader, 1), DTSS_OK);
	postgres_kill(&primary);
	snprintf(path, sizeof path, "%s/data/recovery.signal", primary.dir);
	ck_assert_int_eq(close(creat(path, 0666)), 0);
	ck_assert_int_eq(chmod(path, 0666), 0); /* The server may run as another user. */
	postgres_start(&primary, "restore_command=false");
	check_takeover(&leader, 0);
	kit_close(&leader);
}
END_TEST

START_TEST(a_synchronous_replica_gives_the_highest_durability)
{
	PGconn *admin;

	postgres_private(&primary, "");
	pgkit_open(&leader, &primary, NULL);
	ck_assert_uint_eq(durability(), DTSS_DURABILITY_D2);
	postgres_replica(&replica, &primary);
	postgres_stop(&primary);
	postgres_start(&primary, "'synchronous_standby_names=*' synchronous_commit=off");
	ck_assert_uint_eq(durability(), DTSS_DURABILITY_D3);
	postgres_stop(&replica);
	postgres_start(&replica, "");
	pgkit_await_lead(&leader, "leader", 60000, 0);
	ck_assert_int_eq(pgkit_submit(&leader, 1), DTSS_OK);
	postgres_kill(&primary);
	postgres_promote(&replica);
	admin = postgres_admin(&replica);
	ck_assert_str_eq(postgres_sql(admin, "SELECT max(seq) FROM dtss.batch"), "1");
	PQfinish(admin);
	kit_close(&leader);
}
END_TEST

Suite *suite_unit_postgres_failover(void)
{
	Suite *s = suite_create("unit/postgres_failover");
	TCase *tc = tcase_create("database failover");

	suite_add_tcase(s, tc);
	if (!postgres_available())
		return s;
	tcase_add_test(tc, a_promotion_skips_ids_and_a_later_witness_proves_the_loss);
	tcase_add_test(tc, a_log_that_went_back_is_a_failover_too);
	tcase_add_test(tc, a_restored_dump_skips_ids);
	tcase_add_test(tc, a_restored_base_backup_skips_ids_but_a_restart_does_not);
	tcase_add_test(tc, a_recovery_signal_skips_ids);
	tcase_add_test(tc, a_synchronous_replica_gives_the_highest_durability);
	return s;
}
