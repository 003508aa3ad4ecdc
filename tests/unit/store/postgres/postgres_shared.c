/* SPDX-License-Identifier: MIT */
/* Several handles on one PostgreSQL store, through PgBouncer: leadership, fencing, members and snapshots. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_shared(void);

static struct store_kit a, b;
static char schema[32];
static PGconn *db;

static void begin(void)
{
	struct postgres pg, pooled;

	postgres_shared(&pg);
	postgres_pgbouncer(&pg, &pooled);
	postgres_name(schema);
	pgkit_open(&a, &pooled, schema);
	pgkit_open(&b, &pooled, schema);
	db = postgres_connect(&pg);
	postgres_sql(db, "SET search_path = %s", schema);
	ck_assert_int_eq(pgkit_lead(&a, "a", 60000, 0), DTSS_OK);
}

static void end(void)
{
	kit_close(&a);
	kit_close(&b);
	PQfinish(db);
}

static int append(struct store_kit *k, uint64_t epoch)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOG_APPEND, .epoch = epoch };
	struct dtss_store_done done;

	op.u.log = (struct dtss_log_chunk){ .fence = 1, .stream = DTSS_LOG_RESULT, .data = "x", .len = 1 };
	kit_do(k, &op, &done);
	return done.result;
}

static int commit(uint64_t seq, uint64_t prev_hash, uint64_t hash)
{
	struct dtss_event event = { .seq = seq, .type = DTSS_EVENT_LEAD };
	struct dtss_batch batch = { sizeof batch, a.epoch, seq, seq, prev_hash, hash, NULL, 0, &event, 1, NULL, 0 };
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_COMMIT, .u.commit = &batch };
	struct dtss_store_done done;

	kit_do(&a, &op, &done);
	return done.result;
}

START_TEST(a_lease_is_taken_over_only_after_it_expires_and_the_old_leader_writes_nothing)
{
	ck_assert_int_eq(pgkit_lead(&b, "b", 60000, 0), DTSS_E_NOT_LEADER);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_OK);
	ck_assert_int_eq(pgkit_lead(&a, "a", 50, 0), DTSS_OK);
	pgkit_await_lead(&b, "b", 60000, 0);
	ck_assert_uint_eq(b.epoch, a.epoch + 1);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_E_EPOCH);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RESIGN), DTSS_E_EPOCH);
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_E_EPOCH);
	ck_assert_int_eq(append(&a, a.epoch), DTSS_E_EPOCH);
	ck_assert_str_eq(postgres_sql(db, "SELECT (SELECT count(*) FROM output) + max(seq) FROM batch"), "0");
	ck_assert_int_eq(append(&b, b.epoch), DTSS_OK);
	ck_assert_int_eq(pgkit_renew(&b, DTSS_STORE_RESIGN), DTSS_OK);
	ck_assert_int_eq(append(&b, b.epoch), DTSS_E_EPOCH);
	ck_assert_int_eq(pgkit_lead(&a, "a", 60000, 0), DTSS_OK);
}
END_TEST

START_TEST(a_commit_must_continue_the_head_and_the_head_may_be_resent)
{
	ck_assert_int_eq(commit(1, 0, 11), DTSS_OK);
	ck_assert_int_eq(commit(2, 11, UINT64_MAX), DTSS_OK);
	ck_assert_int_eq(commit(2, 11, UINT64_MAX), DTSS_OK);
	ck_assert_int_eq(commit(2, 11, 23), DTSS_E_EPOCH);
	ck_assert_int_eq(commit(1, 0, 11), DTSS_E_EPOCH);
	ck_assert_int_eq(commit(3, 11, 33), DTSS_E_EPOCH);
	ck_assert_int_eq(commit(4, UINT64_MAX, 44), DTSS_E_EPOCH);
	ck_assert_int_eq(commit(3, UINT64_MAX, 33), DTSS_OK);
	ck_assert_str_eq(postgres_sql(db, "SELECT string_agg(hash::text, ' ' ORDER BY seq) FROM batch WHERE seq > 0"),
			 "11 -1 33");
}
END_TEST

START_TEST(a_renewal_overtakes_a_blocked_read)
{
	struct dtss_store_op get = { .size = sizeof get, .type = DTSS_STORE_GET, .u.get.id = 1 };
	struct dtss_store_done done;

	postgres_sql(db, "BEGIN; LOCK TABLE history");
	ck_assert_int_eq(a.store->ops->submit(a.store, &get, 99), DTSS_OK);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_OK);
	postgres_sql(db, "ROLLBACK");
	kit_wait(&a, &done);
	ck_assert_uint_eq(done.token, 99);
}
END_TEST

/* The backlog stays far below its limit in bytes, so only its age can delay a commit. */
START_TEST(commits_wait_when_the_tables_fall_behind)
{
	uint64_t began_ms;

	postgres_sql(db, "BEGIN; LOCK TABLE history");
	for (uint64_t id = 1; id <= 10; id++) {
		kit_task(&a, id, DTSS_TASK_READY, 0);
		kit_spec_payload(&a, id, 30000);
	}
	ck_assert_int_eq(kit_commit(&a), DTSS_OK);
	do {
		ck_assert_uint_lt(a.seq, 30000);
		began_ms = pgkit_now_ms();
		ck_assert_int_eq(pgkit_submit(&a, a.seq + 10), DTSS_OK);
	} while (pgkit_now_ms() - began_ms < 1900);
	postgres_sql(db, "ROLLBACK");
	postgres_until(db, "SELECT seq = (SELECT max(seq) FROM batch) FROM checkpoint");
}
END_TEST

/* An import does this: it replaces the log, and can return the checkpoint to the value that the applier expects. */
START_TEST(a_batch_that_is_deleted_while_the_applier_waits_is_not_applied)
{
	postgres_sql(db, "BEGIN; UPDATE checkpoint SET seq = 0");
	ck_assert_int_eq(commit(1, 0, 11), DTSS_OK);
	postgres_until(db, "SELECT EXISTS (SELECT FROM pg_locks"
			   " WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))");
	postgres_sql(db, "DELETE FROM batch WHERE seq > 0; COMMIT");
	postgres_sql(db, "BEGIN; LOCK TABLE checkpoint"); /* Waits for the applier's transaction to end. */
	ck_assert_str_eq(postgres_sql(db, "SELECT seq FROM checkpoint"), "0");
	postgres_sql(db, "COMMIT");
}
END_TEST

START_TEST(members_register_age_and_leave)
{
	struct dtss_member first = { "a", "http://a\xff\\", 0, 0, 7, 0, 3, DTSS_NODE_LEADING, 0, UINT32_MAX };
	struct dtss_member second = { .holder = "b", .url = "", .state = DTSS_NODE_STANDBY };
	const struct dtss_cluster *c;

	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	ck_assert_int_eq(pgkit_member(&b, &second, NULL, 0, &c), DTSS_OK);
	postgres_sql(db, "UPDATE member SET seen = seen - interval '9 min'");
	first.epoch = a.epoch;
	first.seq = 1;
	ck_assert_int_eq(pgkit_member(&a, &first, NULL, 0, &c), DTSS_OK);
	ck_assert(c->epoch == a.epoch && c->seq == 1 && c->fork_epoch == 0 && c->lost == 0 && c->member_count == 2);
	ck_assert_str_eq(c->members[0].url, first.url);
	ck_assert(c->members[0].leader && c->members[0].seq == 1 && c->members[0].lag_ms == 7);
	ck_assert(c->members[0].release == 3 && c->members[0].state == DTSS_NODE_LEADING);
	ck_assert(c->members[0].reserved == UINT32_MAX && c->members[1].reserved == 0);
	ck_assert(!c->members[1].leader && c->members[1].age_ms >= 540000);
	postgres_sql(db, "UPDATE member SET seen = seen - interval '1 min' WHERE holder = 'b'");
	first.state = 0;
	ck_assert_int_eq(pgkit_member(&a, &first, NULL, 0, &c), DTSS_OK);
	ck_assert_uint_eq(c->member_count, 0);
	ck_assert_str_eq(postgres_sql(db, "SELECT count(*) FROM member"), "0");
}
END_TEST

START_TEST(a_full_cluster_admits_a_member_only_in_place_of_a_silent_one)
{
	struct dtss_member member = { .holder = "new", .url = "", .state = DTSS_NODE_STANDBY };
	const struct dtss_cluster *c;

	postgres_sql(db,
		     "INSERT INTO member SELECT n, '', 0, 0, 0, 3, 2, now() + interval '1 min'"
		     " FROM generate_series(1, %d) n",
		     DTSS_MEMBERS_MAX);
	ck_assert_int_eq(pgkit_member(&b, &member, NULL, 0, &c), DTSS_E_FULL);
	postgres_sql(db, "UPDATE member SET seen = now() - interval '11 s' WHERE holder = '5'");
	ck_assert_int_eq(pgkit_member(&b, &member, NULL, 0, &c), DTSS_OK);
	ck_assert_uint_eq(c->member_count, DTSS_MEMBERS_MAX);
	ck_assert_str_eq(c->members[DTSS_MEMBERS_MAX - 1].holder, "new");
}
END_TEST

START_TEST(settings_are_shared_changed_removed_and_bounded)
{
	const struct dtss_setting first[] = { { "z", "1" }, { "keep", "" }, { "z", "\xc3\xa4\xc3" } };
	const struct dtss_setting second[] = { { "keep", NULL }, { "absent", NULL } };
	struct dtss_setting many[DTSS_SETTINGS_MAX];
	char names[DTSS_SETTINGS_MAX][12];
	const struct dtss_cluster *c;

	ck_assert_int_eq(pgkit_member(&a, NULL, first, 3, &c), DTSS_OK);
	ck_assert_uint_eq(c->setting_count, 2);
	ck_assert_str_eq(c->settings[0].value, "");
	ck_assert_int_eq(pgkit_member(&b, NULL, second, 2, &c), DTSS_OK);
	for (int i = 0; i < DTSS_SETTINGS_MAX; i++) {
		snprintf(names[i], sizeof names[i], "%d", i);
		many[i] = (struct dtss_setting){ names[i], "" };
	}
	ck_assert_int_eq(pgkit_member(&b, NULL, many, DTSS_SETTINGS_MAX, &c), DTSS_E_TOO_BIG);
	ck_assert_int_eq(pgkit_member(&a, NULL, NULL, 0, &c), DTSS_OK);
	ck_assert_uint_eq(c->setting_count, 1);
	ck_assert_str_eq(c->settings[0].value, first[2].value);
	ck_assert_int_eq(pgkit_member(&b, NULL, many, DTSS_SETTINGS_MAX - 1, &c), DTSS_OK);
}
END_TEST

static int load_slice(uint32_t first, struct dtss_store_done *ret_done)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOAD, .u.load.first = first };

	kit_do(&b, &op, ret_done);
	return ret_done->result;
}

START_TEST(a_snapshot_is_consistent_while_the_leader_goes_on)
{
	struct dtss_store_done done;
	size_t records = 0, slices = 0;

	for (uint64_t id = 1; id <= 20; id++) {
		kit_task(&a, id, DTSS_TASK_READY, 0);
		kit_spec_payload(&a, id, 250000);
	}
	ck_assert_int_eq(pgkit_submit(&a, 21), DTSS_OK);
	do {
		ck_assert_int_eq(load_slice(slices == 0, &done), DTSS_OK);
		records += done.u.rows.count;
		kit_task(&a, 20 - slices, DTSS_TASK_CANCELLED, DTSS_RECORD_DONE);
		ck_assert_int_eq(kit_commit(&a), DTSS_OK);
		postgres_until(db, "SELECT count(*) = %zu FROM history", ++slices);
	} while (done.u.rows.next != 0);
	ck_assert_uint_gt(slices, 3);
	ck_assert_uint_eq(records, 1 + 2 * 21);
	for (uint64_t seq = 1; seq < a.seq; seq++)
		ck_assert_int_eq(pgkit_follow(&b, seq), DTSS_OK);
	ck_assert_int_eq(pgkit_follow(&b, a.seq), DTSS_E_AGAIN);
	ck_assert_int_eq(load_slice(1, &done), DTSS_OK);
	ck_assert_int_eq(pgkit_follow(&b, 1), DTSS_OK); /* This abandons the snapshot. */
	ck_assert_int_eq(load_slice(0, &done), DTSS_E_AGAIN);
}
END_TEST

START_TEST(old_batches_are_pruned_and_a_late_follower_must_reload)
{
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&a, 2), DTSS_OK);
	postgres_sql(db, "UPDATE batch SET total = total + 1e9 WHERE seq = 2"); /* as if it had a gigabyte */
	ck_assert_int_eq(pgkit_submit(&a, 3), DTSS_OK);
	postgres_until(db, "SELECT min(seq) = 2 FROM batch");
	ck_assert_int_eq(pgkit_follow(&b, 0), DTSS_E_COMPACTED);
	ck_assert_int_eq(pgkit_follow(&b, 1), DTSS_OK);
	ck_assert_uint_eq(pgkit_load_meta(&b).next_task, 4);
}
END_TEST

START_TEST(names_that_are_not_utf8_are_stored_found_and_shown_escaped)
{
	static const char queue[] = "q\xff\\x41", name[] = "caf\xc3\xa9\xed\xa0\x80";
	struct dtss_task_query query = { .limit = 10, .queue = queue, .name = name };
	struct dtss_store_op sums = { .size = sizeof sums, .type = DTSS_STORE_SUMS };
	struct dtss_store_done done;
	uint64_t ids[2];

	kit_task(&a, 1, DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	kit_spec(&a, 1, queue, name, "team=\xfe");
	ck_assert_int_eq(kit_commit(&a), DTSS_OK);
	ck_assert_uint_eq(kit_walk(&b, query, ids, 2), 1);
	kit_do(&b, &sums, &done);
	ck_assert_str_eq(done.u.sums.sums[0].queue, queue);
	ck_assert_str_eq(postgres_sql(db, "SELECT queue || ' ' || name FROM tasks"),
			 "q\\xff\\x5cx41 caf\xc3\xa9\\xed\\xa0\\x80");
}
END_TEST

START_TEST(the_output_of_a_removed_task_is_counted_and_then_deleted_in_slices)
{
	static char chunk[DTSS_LOG_CHUNK_MAX];
	uint64_t end[2] = { 0, 0 };

	for (int i = 0; i < 20; i++)
		ck_assert_int_eq(kit_append(&a, 1 + i % 2, end[i % 2], chunk, sizeof chunk, &end[i % 2]), DTSS_OK);
	kit_attempt(&a, 1, 1, 1);
	kit_attempt(&a, 1, 2, 2);
	kit_task(&a, 1, DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	kit_spec(&a, 1, "q", "", "team=red");
	ck_assert_int_eq(kit_commit(&a), DTSS_OK);
	postgres_until(db, "SELECT size / %d = 20 FROM tally", DTSS_LOG_CHUNK_MAX);
	kit_task(&a, 1, DTSS_TASK_FAILED, DTSS_RECORD_DONE | DTSS_RECORD_DELETE);
	ck_assert_int_eq(kit_commit(&a), DTSS_OK);
	postgres_until(db, "SELECT NOT EXISTS (SELECT FROM output UNION SELECT FROM removed UNION SELECT FROM label"
			   " UNION SELECT FROM attempt UNION SELECT FROM tally UNION SELECT FROM history)");
}
END_TEST

/* Moving the stored expiry forward is the same as setting the server's clock back. */
START_TEST(a_lease_ends_after_one_term_although_the_clock_was_set_back)
{
	uint64_t began_ms;

	ck_assert_int_eq(pgkit_lead(&a, "a", 300, 0), DTSS_OK);
	postgres_sql(db, "UPDATE lease SET expires = expires + interval '1 hour'");
	began_ms = pgkit_now_ms();
	pgkit_await_lead(&b, "b", 50, 0);
	ck_assert_uint_ge(pgkit_now_ms() - began_ms, 299);
}
END_TEST

Suite *suite_unit_postgres_shared(void)
{
	Suite *s = suite_create("unit/postgres_shared");
	TCase *tc = tcase_create("several schedulers");

	suite_add_tcase(s, tc);
	if (!postgres_available())
		return s;
	tcase_add_checked_fixture(tc, begin, end);
	tcase_add_test(tc, a_lease_is_taken_over_only_after_it_expires_and_the_old_leader_writes_nothing);
	tcase_add_test(tc, a_lease_ends_after_one_term_although_the_clock_was_set_back);
	tcase_add_test(tc, a_commit_must_continue_the_head_and_the_head_may_be_resent);
	tcase_add_test(tc, a_renewal_overtakes_a_blocked_read);
	tcase_add_test(tc, commits_wait_when_the_tables_fall_behind);
	tcase_add_test(tc, a_batch_that_is_deleted_while_the_applier_waits_is_not_applied);
	tcase_add_test(tc, members_register_age_and_leave);
	tcase_add_test(tc, a_full_cluster_admits_a_member_only_in_place_of_a_silent_one);
	tcase_add_test(tc, settings_are_shared_changed_removed_and_bounded);
	tcase_add_test(tc, a_snapshot_is_consistent_while_the_leader_goes_on);
	tcase_add_test(tc, old_batches_are_pruned_and_a_late_follower_must_reload);
	tcase_add_test(tc, names_that_are_not_utf8_are_stored_found_and_shown_escaped);
	tcase_add_test(tc, the_output_of_a_removed_task_is_counted_and_then_deleted_in_slices);
	return s;
}
