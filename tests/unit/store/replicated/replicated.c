/* SPDX-License-Identifier: MIT */
/* Several handles on one replicated store: leadership, members, snapshots, rebuilding, and a log that loses data. */
#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include "support/store/fake_log.h"
#include "support/store/postgres_kit.h"

Suite *suite_unit_replicated(void);

#define LONG_MS UINT64_C(600000)
#define LARGE_PER_SNAPSHOT 11
#define UNTIL(condition)                                                                                               \
	for (uint64_t deadline_ms = pgkit_now_ms() + 30000; !(condition); usleep(2000))                                \
	ck_assert_msg(pgkit_now_ms() < deadline_ms, "timed out waiting for %s", #condition)

static struct fake_log *the_log;
static struct store_kit a, b;
static char message[DTSS_STORE_PROBLEM_MAX];

static int try_open(struct store_kit *k)
{
	const struct replicated_config config = { k->dir, DTSS_REPLICATED_BYTES_MIN };

	return fake_log_open(&k->store, the_log, &config, message);
}

static void open_store(struct store_kit *k)
{
	ck_assert_msg(try_open(k) == DTSS_OK, "%s", message);
}

static void close_store(struct store_kit *k)
{
	if (k->store != NULL)
		k->store->ops->close(k->store);
	k->store = NULL;
	fake_log_await_closed(the_log, (a.store != NULL) + (b.store != NULL));
}

static void begin(void)
{
	the_log = fake_log_new();
	kit_init(&a, STORE_REPLICATED);
	kit_init(&b, STORE_REPLICATED);
	open_store(&a);
	pgkit_await_lead(&a, "a", LONG_MS, 0);
}

static void end(void)
{
	close_store(&a);
	close_store(&b);
	kit_close(&a);
	kit_close(&b);
	fake_log_free(the_log);
}

static const char *replica_of(const struct store_kit *k)
{
	static char path[128];

	snprintf(path, sizeof path, "%s/replica.db", k->dir);
	return path;
}

/* Waits until the replica is current. The result is valid until the next call on the store. */
static const struct dtss_cluster *view_of(struct store_kit *k)
{
	const struct dtss_cluster *cluster = NULL;

	UNTIL(pgkit_member(k, NULL, NULL, 0, &cluster) == DTSS_OK);
	return cluster;
}

static void assert_same(void)
{
	uint64_t sum_a, sum_b;

	ck_assert_uint_eq(view_of(&a)->seq, view_of(&b)->seq);
	ck_assert_int_eq(kit_load(&a, &sum_a), kit_load(&b, &sum_b));
	ck_assert_uint_eq(sum_a, sum_b);
	ck_assert_mem_eq(pgkit_info(&a).identity, pgkit_info(&b).identity, DTSS_IDENTITY_LEN);
}

static void assert_problem(struct store_kit *k, const char *text)
{
	UNTIL(strstr(pgkit_info(k).problem, text) != NULL);
}

static int append(struct store_kit *k, uint64_t epoch)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOG_APPEND, .epoch = epoch };
	struct dtss_store_done done;

	op.u.log = (struct dtss_log_chunk){ .fence = 1, .stream = DTSS_LOG_RESULT, .data = "x", .len = 1 };
	kit_do(k, &op, &done);
	return done.result;
}

/* Rewrites a large task, so that the log grows and the store does not. */
static int commit_large(void)
{
	kit_task(&a, 2, DTSS_TASK_READY, 0);
	kit_spec_payload(&a, 2, 200000);
	return kit_commit(&a);
}

/* Half the size limit makes a snapshot due, and the second snapshot trims the log. Task 1 is finished, and has a result. */
static void grow_log(void)
{
	kit_finished(&a, 1, DTSS_TASK_SUCCEEDED, "old");
	ck_assert_int_eq(append(&a, a.epoch), DTSS_OK);
	for (int snapshots = 1; snapshots <= 2; snapshots++) {
		for (int i = 0; i < LARGE_PER_SNAPSHOT; i++)
			ck_assert_int_eq(commit_large(), DTSS_OK);
		UNTIL(the_log->snapshots_put == snapshots);
	}
	ck_assert_uint_gt(the_log->trimmed, 0);
}

static void assert_has_history(struct store_kit *k)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOG_READ };
	struct dtss_store_done done;

	UNTIL(kit_get(k, 1, &done) == DTSS_OK);
	op.u.log = (struct dtss_log_chunk){ .fence = 1, .stream = DTSS_LOG_RESULT, .len = 9 };
	kit_do(k, &op, &done);
	ck_assert(done.result == DTSS_OK && done.u.log.len == 1 && *(const char *)done.u.log.data == 'x');
}

/* ---- leadership ---- */

START_TEST(a_lock_is_taken_over_only_after_it_expires_and_the_old_leader_writes_nothing)
{
	open_store(&b);
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	ck_assert_int_eq(pgkit_lead(&b, "b", 10 * LONG_MS, 0), DTSS_E_NOT_LEADER);
	the_log->clock_step_us = LONG_MS * 1000ULL;
	pgkit_await_lead(&b, "b", LONG_MS, 0);
	ck_assert_uint_eq(b.epoch, a.epoch + 1);
	ck_assert_int_eq(pgkit_submit(&a, 2), DTSS_E_EPOCH);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_E_EPOCH);
	ck_assert_int_eq(append(&a, a.epoch), DTSS_E_EPOCH);
	ck_assert_uint_eq(pgkit_load_meta(&b).next_task, 2);
	ck_assert_int_eq(pgkit_renew(&b, DTSS_STORE_RESIGN), DTSS_OK);
	ck_assert_int_eq(append(&b, b.epoch), DTSS_E_EPOCH);
	ck_assert_int_eq(pgkit_lead(&a, "a", LONG_MS, 0), DTSS_OK);
}
END_TEST

START_TEST(an_append_whose_response_is_lost_is_stored_and_published_once)
{
	const uint64_t head = the_log->head;

	the_log->lost_responses = 2;
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&a, 2), DTSS_OK);
	ck_assert_int_eq(the_log->lost_responses, 0);
	ck_assert_uint_eq(the_log->head, head + 2);
	ck_assert_int_eq(the_log->published, 2);
	a.seq++;
	ck_assert_int_eq(pgkit_submit(&a, 3), DTSS_E_EPOCH); /* It does not continue the head. */
	ck_assert_uint_eq(the_log->head, head + 2);
}
END_TEST

START_TEST(a_full_log_rejects_a_commit_and_keeps_its_leader)
{
	const struct dtss_member self = { .holder = "a", .url = "", .state = DTSS_NODE_LEADING };
	const struct dtss_cluster *cluster;

	the_log->append_error = DTSS_E_NOSPC;
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_E_NOSPC);
	ck_assert_int_eq(pgkit_member(&a, &self, NULL, 0, &cluster), DTSS_OK);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_OK);
	the_log->append_error = 0;
	ck_assert_uint_eq(pgkit_load_meta(&a).next_task, 0);
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
}
END_TEST

START_TEST(an_outage_is_reported_and_passes)
{
	const struct dtss_cluster *cluster;

	the_log->is_down = 1;
	open_store(&b);
	assert_problem(&b, "the fake log is down");
	ck_assert_int_eq(pgkit_member(&b, NULL, NULL, 0, &cluster), DTSS_E_AGAIN);
	ck_assert_int_eq(pgkit_lead(&b, "b", LONG_MS, 0), DTSS_E_AGAIN);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_E_AGAIN);
	the_log->is_down = 0;
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	assert_same();
	UNTIL(pgkit_info(&a).problem[0] == '\0' && pgkit_info(&b).problem[0] == '\0');
}
END_TEST

/* ---- members and settings ---- */

START_TEST(members_register_age_and_leave)
{
	struct dtss_member first = { "a", "http://a\xff'", 0, 0, 7, 0, 3, DTSS_NODE_LEADING, 0, UINT32_MAX };
	struct dtss_member second = { .holder = "b", .url = "", .state = DTSS_NODE_STANDBY };
	const struct dtss_cluster *c;

	open_store(&b);
	UNTIL(pgkit_member(&b, &second, NULL, 0, &c) == DTSS_OK);
	the_log->clock_step_us = 300000000;
	UNTIL(pgkit_member(&a, &first, NULL, 0, &c) == DTSS_OK);
	ck_assert(c->epoch == a.epoch && c->fork_epoch == 0 && c->member_count == 2);
	ck_assert_str_eq(c->members[0].url, first.url);
	ck_assert(c->members[0].leader && c->members[0].lag_ms == 7 && c->members[0].release == 3);
	ck_assert(c->members[0].reserved == UINT32_MAX && c->members[1].reserved == 0);
	ck_assert(!c->members[1].leader && c->members[1].age_ms >= 300000);
	the_log->clock_step_us = 601000000;
	c = view_of(&b);
	ck_assert(c->member_count == 1 && !c->members[0].leader); /* The lock has expired too. */
	first.state = 0;
	UNTIL(pgkit_member(&a, &first, NULL, 0, &c) == DTSS_OK);
	ck_assert_uint_eq(c->member_count, 0);
}
END_TEST

START_TEST(a_full_cluster_admits_a_member_only_in_place_of_a_silent_one)
{
	char name[16];
	const struct dtss_member member = { .holder = name, .url = "", .state = DTSS_NODE_STANDBY };
	const struct dtss_cluster *c;

	for (int i = 0; i <= DTSS_MEMBERS_MAX; i++) {
		snprintf(name, sizeof name, "m%02d", i);
		ck_assert_int_eq(pgkit_member(&a, &member, NULL, 0, &c), i < DTSS_MEMBERS_MAX ? DTSS_OK : DTSS_E_FULL);
	}
	the_log->clock_step_us = 11000000;
	ck_assert_int_eq(pgkit_member(&a, &member, NULL, 0, &c), DTSS_OK);
	ck_assert_uint_eq(c->member_count, DTSS_MEMBERS_MAX);
	ck_assert_str_eq(c->members[0].holder, "m01");
}
END_TEST

START_TEST(settings_are_shared_bounded_and_set_the_size_limit)
{
	const struct dtss_setting first[] = { { "z", "1" }, { "store_bytes_max", "50000000" }, { "z", "\xc3'" } };
	struct dtss_setting many[DTSS_SETTINGS_MAX];
	char names[DTSS_SETTINGS_MAX][16];
	const struct dtss_cluster *c;

	open_store(&b);
	UNTIL(pgkit_member(&b, NULL, first, 3, &c) == DTSS_OK);
	for (int i = 0; i < DTSS_SETTINGS_MAX; i++) {
		snprintf(names[i], sizeof names[i], "%d", i);
		many[i] = (struct dtss_setting){ names[i], "" };
	}
	ck_assert_int_eq(pgkit_member(&a, NULL, many, DTSS_SETTINGS_MAX, &c), DTSS_E_TOO_BIG);
	c = view_of(&a);
	ck_assert_uint_eq(c->setting_count, 2);
	ck_assert_str_eq(c->settings[1].value, first[2].value);
	ck_assert_uint_eq(pgkit_info(&a).bytes_max, 50000000);
	the_log->capacity = 100000000;
	(void)view_of(&a);
	ck_assert_uint_eq(pgkit_info(&a).bytes_max, 25000000);
	ck_assert_int_eq(pgkit_member(&a, NULL, &(struct dtss_setting){ "store_bytes_max", NULL }, 1, &c), DTSS_OK);
	ck_assert_uint_eq(pgkit_info(&a).bytes_max, DTSS_REPLICATED_BYTES_MIN);
}
END_TEST

/* ---- replicas ---- */

START_TEST(a_load_is_consistent_while_the_leader_goes_on)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOAD, .u.load.first = 1 };
	struct dtss_store_done done;
	size_t records = 0, slices = 0;

	open_store(&b);
	for (uint64_t id = 1; id <= 20; id++) {
		kit_task(&a, id, DTSS_TASK_READY, 0);
		kit_spec_payload(&a, id, 250000);
	}
	ck_assert_int_eq(pgkit_submit(&a, 21), DTSS_OK);
	do {
		(void)view_of(&b);
		kit_do(&b, &op, &done);
		ck_assert_int_eq(done.result, DTSS_OK);
		op.u.load.first = 0;
		records += done.u.rows.count;
		kit_task(&a, 20 - slices++, DTSS_TASK_CANCELLED, DTSS_RECORD_DONE);
		ck_assert_int_eq(kit_commit(&a), DTSS_OK);
	} while (done.u.rows.next != 0);
	ck_assert_uint_gt(slices, 3);
	ck_assert_uint_eq(records, 1 + 2 * 21);
	(void)view_of(&b);
	for (uint64_t seq = 1; seq < a.seq; seq++)
		ck_assert_int_eq(pgkit_follow(&b, seq), DTSS_OK);
	ck_assert_int_eq(pgkit_follow(&b, a.seq), DTSS_E_AGAIN);
}
END_TEST

enum loss { IS_NEW, IS_OLD, IS_GARBAGE, IS_TRUNCATED, WAS_USED, LOSSES };

START_TEST(a_replica_that_is_new_old_or_damaged_is_rebuilt_from_the_snapshot)
{
	int fd;

	if (_i != IS_NEW) {
		open_store(&b);
		(void)view_of(&b);
		close_store(&b);
	}
	grow_log();
	if (_i > IS_OLD) {
		open_store(&b);
		assert_same();
		close_store(&b);
		the_log->snapshots_got = 0;
	}
	fd = _i == IS_GARBAGE || _i == IS_TRUNCATED ? open(replica_of(&b), O_WRONLY | O_CLOEXEC) : -1;
	ck_assert(_i != IS_GARBAGE || write(fd, "garbage", 7) == 7);
	ck_assert(_i != IS_TRUNCATED || ftruncate(fd, 8192) == 0);
	ck_assert(fd < 0 || close(fd) == 0);
	if (_i == WAS_USED) {
		ck_assert_int_eq(dtss_sqlite_open(&b.store, replica_of(&b), NULL, 0), DTSS_OK);
		ck_assert_int_eq(kit_lead(&b), DTSS_OK);
		close_store(&b);
	}
	open_store(&b);
	assert_same();
	assert_has_history(&b);
	ck_assert_int_ge(the_log->snapshots_got, 1);
}
END_TEST

/* A replica is verified at its start, and is sound only if its tasks have IDs that were issued. */
static void commit_meta(void)
{
	kit_meta(&a, 10);
	ck_assert_int_eq(kit_commit(&a), DTSS_OK);
}

START_TEST(a_restarted_replica_continues_where_it_was)
{
	grow_log();
	commit_meta();
	close_store(&a);
	open_store(&a);
	assert_has_history(&a);
	ck_assert_uint_eq(view_of(&a)->seq, a.seq);
	ck_assert_int_eq(the_log->snapshots_got, 0);
}
END_TEST

/* Changes a byte of the task's name in the file of the replica. Only the record's checksum reveals that. */
static void damage_record(const struct store_kit *k, const char *name)
{
	static char bytes[1 << 20];
	int fd = open(replica_of(k), O_RDWR | O_CLOEXEC);
	ssize_t len = read(fd, bytes, sizeof bytes);
	const char *at = memmem(bytes, len > 0 ? (size_t)len : 0, name, strlen(name));

	ck_assert(at != NULL && pwrite(fd, "#", 1, at - bytes) == 1 && close(fd) == 0);
}

START_TEST(a_snapshot_has_no_free_pages)
{
	for (uint64_t id = 3; id < 11; id++) {
		kit_task(&a, id, DTSS_TASK_READY, 0);
		kit_spec_payload(&a, id, 200000);
	}
	ck_assert_int_eq(kit_commit(&a), DTSS_OK);
	for (uint64_t id = 3; id < 11; id++)
		kit_spec_payload(&a, id, 1);
	ck_assert_int_eq(kit_commit(&a), DTSS_OK);
	for (int i = 0; i < 3; i++)
		ck_assert_int_eq(commit_large(), DTSS_OK);
	UNTIL(the_log->snapshots_put == 1);
	ck_assert_uint_lt(the_log->snapshot_size, 500000);
}
END_TEST

START_TEST(a_full_log_gets_a_snapshot_at_once)
{
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	the_log->append_error = DTSS_E_NOSPC;
	ck_assert_int_eq(pgkit_submit(&a, 2), DTSS_E_NOSPC);
	UNTIL(the_log->snapshots_put == 1);
}
END_TEST

START_TEST(a_quiet_log_loses_its_batches_within_two_hours)
{
	const struct dtss_member self = { .holder = "a", .url = "", .state = DTSS_NODE_LEADING };
	const struct dtss_cluster *cluster;
	uint64_t written;

	pgkit_await_lead(&a, "a", 100 * LONG_MS, 0);
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	written = the_log->head;
	for (int hours = 1; hours <= 2; hours++) {
		the_log->clock_step_us += UINT64_C(3601000000);
		ck_assert_int_eq(pgkit_member(&a, &self, NULL, 0, &cluster), DTSS_OK);
		UNTIL(the_log->snapshots_put == hours);
	}
	UNTIL(the_log->trimmed >= written);
}
END_TEST

START_TEST(a_damaged_record_is_neither_loaded_nor_put_into_a_snapshot)
{
	uint64_t good, sum = 0;

	kit_task(&a, 9, DTSS_TASK_READY, 0);
	kit_spec(&a, 9, "q", "conspicuous", NULL);
	commit_meta();
	ck_assert_int_eq(kit_load(&a, &good), 3);
	close_store(&a);
	open_store(&a);
	(void)view_of(&a); /* The damage comes after the verification at the start. */
	damage_record(&a, "conspicuous");
	if (_i == 0) {
		ck_assert_int_eq(kit_load(&a, &sum), DTSS_E_AGAIN);
		UNTIL(kit_load(&a, &sum) == 3);
		ck_assert_uint_eq(sum, good);
		return;
	}
	pgkit_await_lead(&a, "a", LONG_MS, 0);
	for (int i = 0; i < LARGE_PER_SNAPSHOT; i++)
		ck_assert_int_eq(commit_large(), DTSS_OK);
	UNTIL(pgkit_renew(&a, DTSS_STORE_RENEW) == DTSS_E_EPOCH);
	ck_assert_int_eq(the_log->snapshots_put, 0);
	UNTIL(kit_load(&a, &sum) == 5);
}
END_TEST

START_TEST(a_replica_that_is_removed_while_it_leads_is_rebuilt)
{
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	ck_assert_int_eq(unlink(replica_of(&a)), 0);
	ck_assert_int_lt(pgkit_submit(&a, 2), 0);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_E_EPOCH);
	pgkit_await_lead(&a, "a", LONG_MS, 0);
	ck_assert_uint_ge(pgkit_load_meta(&a).next_task, 2);
	ck_assert_int_eq(pgkit_submit(&a, 3), DTSS_OK);
}
END_TEST

START_TEST(a_full_disk_after_the_append_gives_unknown_and_frees_the_lock)
{
	struct rlimit limit, before;

	ck_assert(signal(SIGXFSZ, SIG_IGN) != SIG_ERR && getrlimit(RLIMIT_FSIZE, &before) == 0);
	limit = (struct rlimit){ 300000, before.rlim_max };
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
	for (uint64_t id = 2; id <= 4; id++) {
		kit_task(&a, id, DTSS_TASK_READY, 0);
		kit_spec_payload(&a, id, 200000);
	}
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_E_UNKNOWN);
	assert_problem(&a, "no space is left");
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_E_EPOCH);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RESIGN), DTSS_OK);
	ck_assert_int_eq(pgkit_lead(&a, "a", LONG_MS, 0), DTSS_E_AGAIN);
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
	open_store(&b);
	pgkit_await_lead(&b, "b", LONG_MS, 0);
	ck_assert_uint_eq(pgkit_load_meta(&b).next_task, 2);
	assert_same();
}
END_TEST

START_TEST(a_state_directory_serves_one_scheduler_and_holds_no_other_store)
{
	struct dtss_store *store;

	ck_assert_int_eq(fake_log_open(&store, the_log, &(struct replicated_config){ a.dir, 0 }, message), DTSS_E_BUSY);
	ck_assert_ptr_nonnull(strstr(message, "give each scheduler its own --state-dir"));
	ck_assert_int_eq(fake_log_open(&store, the_log, &(struct replicated_config){ b.dir, 1 }, message),
			 DTSS_E_INVALID);
	ck_assert_int_eq(fake_log_open(&store, the_log, &(struct replicated_config){ NULL, 0 }, message),
			 DTSS_E_INVALID);
	ck_assert_int_eq(dtss_sqlite_open(&b.store, replica_of(&b), NULL, 0), DTSS_OK);
	ck_assert_int_eq(kit_lead(&b), DTSS_OK);
	close_store(&b);
	ck_assert_int_eq(try_open(&b), DTSS_E_CONFLICT);
	ck_assert_ptr_nonnull(strstr(message, "is a SQLite store and not a replica"));
}
END_TEST

/* ---- a log that loses data ---- */

enum witness { NOBODY, RUNNING_REPLICA, RESTARTED_REPLICA, UNNOTICED, WITNESSES };

START_TEST(after_a_lost_tail_numbers_skip_and_a_proven_loss_renews_the_identity)
{
	const struct dtss_store_info before = pgkit_info(&a);
	const uint64_t old_epoch = a.epoch;
	const struct dtss_cluster *c;
	struct dtss_meta_record meta;
	uint64_t kept;

	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	kept = the_log->head;
	ck_assert(pgkit_submit(&a, 2) == DTSS_OK && pgkit_submit(&a, 3) == DTSS_OK);
	if (_i == NOBODY || _i == RESTARTED_REPLICA)
		close_store(&a);
	fake_log_lose_tail(the_log, kept, _i != UNNOTICED);
	ck_assert(_i != NOBODY || unlink(replica_of(&a)) == 0);
	if (a.store == NULL)
		open_store(&a);
	pgkit_await_lead(&a, "a", LONG_MS, 0);
	c = view_of(&a);
	ck_assert(c->fork_seq == 1 && c->fork_fence == 1 && c->fork_epoch == a.epoch);
	ck_assert_uint_eq(c->lost, _i == NOBODY ? 0 : 2);
	ck_assert_int_eq(memcmp(before.identity, pgkit_info(&a).identity, DTSS_IDENTITY_LEN) == 0, _i == NOBODY);
	ck_assert(a.epoch > old_epoch + 1000000 && a.epoch < UINT64_C(1) << 53);
	meta = pgkit_load_meta(&a);
	ck_assert(meta.next_task > 100000000 && meta.fence >= a.epoch && meta.seq == 1);
	ck_assert_int_eq(pgkit_submit(&a, meta.next_task), DTSS_OK);
	open_store(&b);
	assert_same();
}
END_TEST

START_TEST(a_replica_of_a_lost_tail_is_discarded_although_the_log_has_grown_again)
{
	const struct dtss_member member = { .holder = "a", .url = "", .state = DTSS_NODE_STANDBY };
	const uint64_t kept = the_log->head;
	const struct dtss_cluster *c;

	ck_assert_int_eq(pgkit_submit(&a, 7), DTSS_OK);
	close_store(&a);
	fake_log_lose_tail(the_log, kept, 1);
	open_store(&b);
	pgkit_await_lead(&b, "b", LONG_MS, 0);
	ck_assert(pgkit_submit(&b, 8) == DTSS_OK && pgkit_submit(&b, 9) == DTSS_OK);
	ck_assert_uint_eq(view_of(&b)->lost, 0);
	open_store(&a);
	assert_same();
	UNTIL(pgkit_member(&a, &member, NULL, 0, &c) == DTSS_OK);
	ck_assert_uint_eq(view_of(&b)->lost, 1);
	assert_same();
}
END_TEST

START_TEST(a_replica_does_not_wait_for_entries_that_were_lost_before_it_read_them)
{
	const uint64_t kept = the_log->head;

	ck_assert(pgkit_submit(&a, 1) == DTSS_OK && pgkit_submit(&a, 2) == DTSS_OK);
	close_store(&a);
	the_log->is_unreadable = 1;
	open_store(&b);
	fake_log_lose_tail(the_log, kept, 1);
	the_log->is_unreadable = 0;
	ck_assert_uint_eq(view_of(&b)->seq, 0);
}
END_TEST

START_TEST(a_flushed_log_is_never_replaced_by_an_empty_one)
{
	const struct dtss_cluster *c;

	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	fake_log_flush(the_log);
	ck_assert_int_eq(pgkit_member(&a, NULL, NULL, 0, &c), DTSS_E_IO);
	assert_problem(&a, "was flushed");
	close_store(&a);
	ck_assert_int_eq(try_open(&a), DTSS_E_NOT_FOUND);
	ck_assert_ptr_nonnull(strstr(message, replica_of(&a)));
	open_store(&b); /* A scheduler without a replica cannot know. */
	(void)view_of(&b);
	ck_assert_int_eq(try_open(&a), DTSS_E_NOT_OURS);
	ck_assert_int_eq(unlink(replica_of(&a)), 0);
	open_store(&a);
	assert_same();
}
END_TEST

START_TEST(an_entry_or_snapshot_that_cannot_be_read_is_final)
{
	static const int errors[] = { DTSS_E_CORRUPT, DTSS_E_CORRUPT, DTSS_E_VERSION };
	const struct dtss_cluster *c;
	int result;

	if (_i == 0) {
		grow_log();
		close_store(&a);
		fake_log_damage_snapshot(the_log);
	} else {
		fake_log_set_format(the_log, 1, _i == 1 ? 0 : 2);
	}
	result = try_open(&b);
	if (result == DTSS_OK) {
		UNTIL((result = pgkit_member(&b, NULL, NULL, 0, &c)) != DTSS_E_AGAIN);
		memcpy(message, pgkit_info(&b).problem, sizeof message);
	}
	ck_assert_int_eq(result, errors[_i]);
	ck_assert_ptr_nonnull(
		strstr(message, _i == 0 ? "the snapshot in the fake log is corrupt" : "cannot apply entry 1"));
}
END_TEST

Suite *suite_unit_replicated(void)
{
	Suite *s = suite_create("unit/replicated");
	TCase *tc = tcase_create("several schedulers");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, begin, end);
	tcase_add_test(tc, a_lock_is_taken_over_only_after_it_expires_and_the_old_leader_writes_nothing);
	tcase_add_test(tc, an_append_whose_response_is_lost_is_stored_and_published_once);
	tcase_add_test(tc, a_full_log_rejects_a_commit_and_keeps_its_leader);
	tcase_add_test(tc, an_outage_is_reported_and_passes);
	tcase_add_test(tc, members_register_age_and_leave);
	tcase_add_test(tc, a_full_cluster_admits_a_member_only_in_place_of_a_silent_one);
	tcase_add_test(tc, settings_are_shared_bounded_and_set_the_size_limit);
	tcase_add_test(tc, a_load_is_consistent_while_the_leader_goes_on);
	tcase_add_loop_test(tc, a_replica_that_is_new_old_or_damaged_is_rebuilt_from_the_snapshot, 0, LOSSES);
	tcase_add_test(tc, a_restarted_replica_continues_where_it_was);
	tcase_add_test(tc, a_snapshot_has_no_free_pages);
	tcase_add_test(tc, a_full_log_gets_a_snapshot_at_once);
	tcase_add_test(tc, a_quiet_log_loses_its_batches_within_two_hours);
	tcase_add_loop_test(tc, a_damaged_record_is_neither_loaded_nor_put_into_a_snapshot, 0, 2);
	tcase_add_test(tc, a_replica_that_is_removed_while_it_leads_is_rebuilt);
	tcase_add_test(tc, a_full_disk_after_the_append_gives_unknown_and_frees_the_lock);
	tcase_add_test(tc, a_state_directory_serves_one_scheduler_and_holds_no_other_store);
	tcase_add_loop_test(tc, after_a_lost_tail_numbers_skip_and_a_proven_loss_renews_the_identity, 0, WITNESSES);
	tcase_add_test(tc, a_replica_of_a_lost_tail_is_discarded_although_the_log_has_grown_again);
	tcase_add_test(tc, a_replica_does_not_wait_for_entries_that_were_lost_before_it_read_them);
	tcase_add_test(tc, a_flushed_log_is_never_replaced_by_an_empty_one);
	tcase_add_loop_test(tc, an_entry_or_snapshot_that_cannot_be_read_is_final, 0, 3);
	suite_add_tcase(s, tc);
	return s;
}
