/* SPDX-License-Identifier: MIT */
/* The lock, the log and the snapshot of the Redis adapter, on a real server. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <dtss/time.h>
#include "support/proxy.h"
#include "support/store/redis_kit.h"

Suite *suite_unit_redis_log(void);

#define TERM_MS 200
#define CHUNK_LEN 262080
#define DURABLE "appendonly yes\nappendfsync always"

static struct redis_server server;
static struct rdkit a, b;

/* a leads and has appended "one" and "two". */
static void open_all(const char *settings)
{
	redis_open(&server, settings);
	rdkit_open(&a, server.url);
	rdkit_open(&b, server.url);
	ck_assert_int_eq(rdkit_acquire(&a, "a", RDKIT_LONG_MS), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&a, 1, "one"), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&a, 2, "two"), DTSS_OK);
}

static void close_all(void)
{
	rdkit_close(&a);
	rdkit_close(&b);
	redis_close(&server);
}

static uint64_t now_ms(void)
{
	return dtss_now().mono_ns / 1000000;
}

/* ---- the lock ---- */

START_TEST(the_lock_has_one_holder_and_fences_earlier_terms)
{
	open_all("");
	ck_assert_int_eq(rdkit_acquire(&b, "b", TERM_MS), DTSS_E_NOT_LEADER);
	ck_assert_int_eq(rdkit_renew(&a), DTSS_OK);
	ck_assert_int_eq(rdkit_status(&b), DTSS_OK);
	ck_assert_uint_eq(b.status.term, a.lock.term);
	ck_assert_int_eq(a.log->ops->release(a.log, &a.call, a.lock.term), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&a, 3, "late"), DTSS_E_EPOCH);
	ck_assert_int_eq(rdkit_acquire(&b, "b", UINT64_MAX), DTSS_OK);
	ck_assert(b.lock.term > a.lock.term && b.lock.timeline == a.lock.timeline);
	ck_assert_int_eq(a.log->ops->release(a.log, &a.call, a.lock.term), DTSS_E_EPOCH);
	ck_assert_int_eq(rdkit_renew(&a), DTSS_E_EPOCH);
	ck_assert_int_eq(rdkit_append(&a, 3, "late"), DTSS_E_EPOCH);
	ck_assert_int_eq(rdkit_acquire(&a, "b", RDKIT_LONG_MS), DTSS_OK); /* The holder need not wait. */
	ck_assert_int_eq(rdkit_append(&b, 1, "late"), DTSS_E_EPOCH);
	ck_assert_str_eq(redis_say(&server, "XLEN dtss:log"), "2");
	close_all();
}
END_TEST

START_TEST(a_lock_that_is_not_renewed_expires)
{
	uint64_t began_ms = now_ms();

	open_all("");
	ck_assert_int_eq(rdkit_acquire(&a, "a", TERM_MS), DTSS_OK);
	do
		ck_assert_int_eq(rdkit_status(&b), DTSS_OK);
	while (b.status.term != 0 && usleep(5000) == 0);
	ck_assert_uint_ge(now_ms() - began_ms, TERM_MS);
	ck_assert_int_eq(rdkit_renew(&a), DTSS_E_EPOCH);
	ck_assert_int_eq(rdkit_append(&a, 1, "late"), DTSS_E_EPOCH);
	ck_assert_int_eq(rdkit_acquire(&b, "b", TERM_MS), DTSS_OK);
	close_all();
}
END_TEST

/* Makes the stored term short, so that a test can wait it out although no earlier step could outlast it. */
static void shorten_term(const struct redis_server *r)
{
	redis_say(r, "HSET dtss:head ttl %d", TERM_MS * 1000);
}

static void check_new_timeline(struct rdkit *k)
{
	uint64_t began_ms = now_ms();

	rdkit_await_lock(k, "b", TERM_MS);
	ck_assert_uint_ge(now_ms() - began_ms, TERM_MS);
	ck_assert(k->lock.timeline != a.lock.timeline && k->lock.term != a.lock.term);
}

START_TEST(a_restart_ends_the_term_and_begins_a_timeline)
{
	open_all(DURABLE);
	shorten_term(&server);
	redis_kill(&server);
	rdkit_expect(&a, rdkit_append(&a, 3, "three"), DTSS_E_AGAIN, "Connection refused");
	redis_start(&server, DURABLE);
	ck_assert_int_eq(rdkit_append(&a, 3, "three"), DTSS_E_EPOCH);
	check_new_timeline(&b);
	ck_assert_int_eq(rdkit_read(&b, 0, 0), DTSS_OK);
	ck_assert_uint_eq(b.count, 2);
	close_all();
}
END_TEST

/* The process stays the same, so only its replication history shows that it may have lost writes. */
START_TEST(a_new_replica_changes_nothing_but_a_demotion_and_promotion_does)
{
	struct redis_server replica;

	open_all("");
	redis_open_replica(&replica, &server);
	ck_assert_int_eq(rdkit_refresh(&a), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&a, 3, "three"), DTSS_OK);
	shorten_term(&server);
	redis_kill(&replica);
	redis_say(&server, "REPLICAOF 127.0.0.1 %d", replica.port);
	rdkit_expect(&a, rdkit_append(&a, 4, "four"), DTSS_E_AGAIN, "READONLY");
	rdkit_expect(&a, rdkit_append(&a, 4, "four"), DTSS_E_AGAIN, "is a replica");
	redis_say(&server, "REPLICAOF NO ONE");
	ck_assert_int_eq(rdkit_append(&a, 4, "four"), DTSS_E_EPOCH);
	rdkit_close(&b);
	ck_assert_int_eq(rd_log_open(&b.log, redis_lossy(server.url), NULL, b.call.problem), DTSS_OK);
	check_new_timeline(&b);
	redis_close(&replica);
	close_all();
}
END_TEST

/* ---- entries ---- */

START_TEST(entries_are_chained_and_a_repeated_append_is_recognized)
{
	struct replicated_position second;

	open_all("");
	second = a.position;
	ck_assert_int_eq(rdkit_append(&b, 0, ""), DTSS_OK);
	ck_assert(b.position.index == 3 && b.position.previous_us == second.stamp_us);
	ck_assert_uint_gt(b.position.stamp_us, second.stamp_us);
	ck_assert_int_eq(rdkit_append(&a, 2, "two"), DTSS_OK);
	ck_assert_mem_eq(&a.position, &second, sizeof second);
	ck_assert_int_eq(rdkit_append(&a, 1, "one"), DTSS_E_EPOCH);
	ck_assert_int_eq(rdkit_append(&a, 4, "gap"), DTSS_E_EPOCH);
	ck_assert_int_eq(rdkit_read(&b, 1, 0), DTSS_OK);
	ck_assert(b.count == 2 && b.entries[0].len == 3 && b.entries[1].len == 0);
	ck_assert_mem_eq(b.entries[0].data, "two", 3);
	ck_assert_mem_eq(&b.entries[0].position, &second, sizeof second);
	ck_assert_int_eq(rdkit_status(&a), DTSS_OK);
	ck_assert(a.status.head.index == 3 && a.status.head.stamp_us == b.position.stamp_us);
	ck_assert_mem_eq(a.status.id, b.status.id, REPLICATED_ID_LEN);
	ck_assert_int_eq(rdkit_read(&b, 9, 1), DTSS_OK);
	ck_assert_uint_eq(b.count, 0);
	close_all();
}
END_TEST

START_TEST(a_lost_response_leaves_one_entry)
{
	struct proxy proxy;

	open_all("");
	proxy_open(&proxy, server.url);
	rdkit_close(&b);
	ck_assert_int_eq(rdkit_try(&b, "redis%s", proxy.url + strlen("http")), DTSS_OK);
	b.lock = a.lock;
	proxy_cut_after(&proxy, "three");
	rdkit_expect(&b, rdkit_append(&b, 3, "three"), DTSS_E_UNKNOWN, "lost the connection");
	ck_assert_str_eq(redis_say(&server, "XLEN dtss:log"), "3");
	ck_assert_int_eq(rdkit_append(&b, 3, "three"), DTSS_OK);
	ck_assert_uint_eq(b.position.index, 3);
	ck_assert_str_eq(redis_say(&server, "XLEN dtss:log"), "3");
	proxy_close(&proxy);
	close_all();
}
END_TEST

START_TEST(closed_connections_and_flushed_scripts_go_unnoticed)
{
	open_all("");
	redis_say(&server, "SCRIPT FLUSH");
	ck_assert_int_eq(rdkit_append(&a, 3, "three"), DTSS_OK);
	redis_say(&server, "CLIENT KILL TYPE normal");
	ck_assert_int_eq(rdkit_append(&a, 4, "four"), DTSS_OK);
	close_all();
}
END_TEST

START_TEST(a_read_is_limited_in_bytes)
{
	size_t len = REPLICATED_READ_BYTES / 2 + 1;
	char *large = calloc(len + 1, 1);

	open_all("");
	memset(large, 'x', len);
	for (uint64_t serial = 3; serial <= 5; serial++)
		ck_assert_int_eq(rdkit_append(&a, serial, large), DTSS_OK);
	ck_assert_int_eq(rdkit_read(&b, 2, 0), DTSS_OK);
	ck_assert(b.count == 2 && b.entries[1].len == len && memcmp(b.entries[1].data, large, len) == 0);
	free(large);
	close_all();
}
END_TEST

static void *read_third(void *result)
{
	do
		*(int *)result = rdkit_read(&b, 2, UINT32_MAX);
	while (*(int *)result == DTSS_OK && b.count == 0);
	return NULL;
}

START_TEST(a_waiting_read_ends_with_an_entry_or_an_interrupt)
{
	pthread_t reader;
	int result;

	open_all("");
	ck_assert_int_eq(pthread_create(&reader, NULL, read_third, &result), 0);
	redis_until(&server, "INFO clients", "blocked_clients:1");
	if (_i == 0)
		ck_assert_int_eq(rdkit_append(&a, 3, "three"), DTSS_OK);
	else
		b.log->ops->interrupt(b.log);
	ck_assert_int_eq(pthread_join(reader, NULL), 0);
	ck_assert_int_eq(result, _i == 0 ? DTSS_OK : DTSS_E_AGAIN);
	if (_i == 0)
		ck_assert_mem_eq(&b.entries[0].position, &a.position, sizeof a.position);
	else
		rdkit_expect(&b, rdkit_append(&b, 0, "member"), DTSS_E_AGAIN, "closing");
	close_all();
}
END_TEST

START_TEST(a_renewal_gives_up_on_a_frozen_server)
{
	open_all("");
	ck_assert_int_eq(rdkit_acquire(&a, "a", TERM_MS), DTSS_OK);
	ck_assert_int_eq(kill(server.pid, SIGSTOP), 0);
	rdkit_expect(&a, rdkit_renew(&a), DTSS_E_AGAIN, "did not respond within 1000 ms");
	close_all();
}
END_TEST

/* ---- snapshots ---- */

static int put_snapshot(struct rdkit *k, uint64_t index, uint64_t trim_index, size_t size)
{
	struct replicated_snapshot snapshot = { k->lock.term, index, trim_index, memfd_create("snapshot", 0), size };
	unsigned char *bytes = malloc(size);
	int result;

	for (size_t i = 0; i < size; i++)
		bytes[i] = (unsigned char)(i % 251);
	ck_assert_int_eq(write(snapshot.fd, bytes, size), size);
	free(bytes);
	k->call.lane = REPLICATED_LANE_SNAPSHOT;
	result = k->log->ops->put_snapshot(k->log, &k->call, &snapshot);
	close(snapshot.fd);
	return result;
}

static void check_snapshot(size_t size)
{
	int fd = memfd_create("copy", 0);
	unsigned char *bytes = malloc(size + 1);
	size_t same = 0;

	b.call.lane = REPLICATED_LANE_FOLLOW;
	ck_assert_int_eq(b.log->ops->get_snapshot(b.log, &b.call, fd), DTSS_OK);
	ck_assert_int_eq(pread(fd, bytes, size + 1, 0), size);
	while (same < size && bytes[same] == same % 251)
		same++;
	ck_assert_uint_eq(same, size);
	free(bytes);
	close(fd);
}

START_TEST(a_snapshot_replaces_the_last_and_trims_the_log)
{
	static const size_t sizes[] = { 3 * CHUNK_LEN + 1, CHUNK_LEN, 1 };

	open_all("");
	check_snapshot(0);
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		ck_assert_int_eq(put_snapshot(&a, 2, 1, sizes[i]), DTSS_OK);
		check_snapshot(sizes[i]);
	}
	ck_assert_int_eq(rdkit_read(&b, 0, 0), DTSS_E_COMPACTED);
	ck_assert(rdkit_read(&b, 1, 0) == DTSS_OK && b.count == 1);
	ck_assert(rdkit_status(&b) == DTSS_OK && b.status.snapshot_index == 2);
	ck_assert_int_eq(put_snapshot(&a, 2, 2, 5), DTSS_OK);
	ck_assert_str_eq(redis_say(&server, "XLEN dtss:log"), "0");
	ck_assert(rdkit_append(&a, 3, "three") == DTSS_OK && a.position.index == 3);
	ck_assert_int_eq(rdkit_acquire(&b, "a", RDKIT_LONG_MS), DTSS_OK);
	ck_assert_int_eq(put_snapshot(&a, 3, 3, 9), DTSS_E_EPOCH);
	check_snapshot(5);
	close_all();
}
END_TEST

START_TEST(a_full_server_keeps_its_leader_its_log_and_its_snapshot)
{
	open_all("maxmemory 4mb\nmaxmemory-policy volatile-lru");
	ck_assert_uint_eq(a.status.capacity, 4 << 20);
	ck_assert_int_eq(put_snapshot(&a, 1, 1, 100), DTSS_OK);
	rdkit_expect(&a, put_snapshot(&a, 2, 2, 8 << 20), DTSS_E_NOSPC, "has no room for a snapshot");
	ck_assert_str_eq(redis_say(&server, "EXISTS dtss:upload"), "0");
	redis_say(&server, "CONFIG SET maxmemory 1");
	rdkit_expect(&a, rdkit_append(&a, 3, "three"), DTSS_E_NOSPC, "has reached maxmemory");
	ck_assert_int_eq(rdkit_renew(&a), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&b, 0, "member"), DTSS_OK);
	ck_assert_int_eq(rdkit_acquire(&a, "a", RDKIT_LONG_MS), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&a, 1, "lead"), DTSS_OK);
	ck_assert(rdkit_read(&b, 1, 0) == DTSS_OK && b.count == 3);
	check_snapshot(100);
	redis_say(&server, "CONFIG SET maxmemory 0");
	ck_assert_int_eq(rdkit_append(&a, 2, "three"), DTSS_OK);
	close_all();
}
END_TEST

START_TEST(a_snapshot_makes_room_on_a_server_that_the_log_has_filled)
{
	static char entry[60000];
	uint64_t serial = 3;

	open_all("maxmemory 8mb");
	memset(entry, 'x', sizeof entry - 1);
	while (rdkit_append(&a, serial, entry) == DTSS_OK)
		serial++;
	ck_assert_int_eq(put_snapshot(&a, serial - 1, 0, 3 << 20), DTSS_OK);
	check_snapshot(3 << 20);
	ck_assert_int_eq(rdkit_append(&a, serial, entry), DTSS_OK);
	close_all();
}
END_TEST

START_TEST(a_snapshot_that_cannot_fit_frees_the_entries_before_the_stored_one)
{
	open_all("maxmemory 8mb");
	ck_assert_int_eq(put_snapshot(&a, 1, 0, 100), DTSS_OK);
	ck_assert_int_eq(rdkit_read(&b, 0, 0), DTSS_OK);
	ck_assert_int_eq(put_snapshot(&a, 2, 1, 8 << 20), DTSS_E_NOSPC);
	ck_assert_int_eq(rdkit_read(&b, 0, 0), DTSS_E_COMPACTED);
	ck_assert(rdkit_read(&b, 1, 0) == DTSS_OK && b.count == 1);
	check_snapshot(100);
	close_all();
}
END_TEST

/* ---- keys that others have changed ---- */

static const struct {
	const char *command;
	int error;
	const char *text;
} damages[] = {
	{ "FLUSHALL", DTSS_E_NOT_FOUND, "has no key dtss:head" },
	{ "DEL dtss:head", DTSS_E_CORRUPT, "the key dtss:head in Redis at 127.0.0.1:" },
	{ "DEL dtss:log", DTSS_E_CORRUPT, "the key dtss:log " },
	{ "XDEL dtss:log 2-0", DTSS_E_CORRUPT, "the key dtss:log " },
	{ "DEL dtss:snapshot", DTSS_E_CORRUPT, "the key dtss:snapshot " },
	{ "SET dtss:head mine", DTSS_E_NOT_OURS, "add prefix=NAME" },
	{ "HDEL dtss:head format", DTSS_E_NOT_OURS, "add prefix=NAME" },
	{ "HSET dtss:head format 2", DTSS_E_VERSION, "the newer format 2" },
	{ "HSET dtss:head id 00000000000000000000000000000000", DTSS_E_REPLACED, "a new store was created" },
};

START_TEST(damage_stops_every_operation)
{
	open_all("");
	ck_assert_int_eq(put_snapshot(&a, 1, 0, 100), DTSS_OK);
	redis_say(&server, "%s", damages[_i].command);
	rdkit_expect(&a, rdkit_status(&a), damages[_i].error, damages[_i].text);
	ck_assert_int_eq(rdkit_append(&a, 3, "three"), damages[_i].error);
	ck_assert_int_eq(rdkit_read(&b, 0, 0), damages[_i].error);
	ck_assert_int_eq(b.log->ops->create(b.log, &b.call), damages[_i].error);
	close_all();
}
END_TEST

/* Moving the stored expiry forward is the same as setting the server's clock back. */
START_TEST(a_lock_ends_after_one_term_although_the_clock_was_set_back)
{
	uint64_t began_ms;

	open_all("");
	ck_assert_int_eq(rdkit_acquire(&a, "a", TERM_MS), DTSS_OK);
	redis_say(&server, "HINCRBY dtss:head expires 3600000000");
	began_ms = now_ms();
	rdkit_await_lock(&b, "b", 1);
	ck_assert_uint_ge(now_ms() - began_ms, TERM_MS - 1);
	close_all();
}
END_TEST

Suite *suite_unit_redis_log(void)
{
	Suite *suite = suite_create("unit/redis_log");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	if (!redis_available())
		return suite;
	tcase_add_test(tcase, the_lock_has_one_holder_and_fences_earlier_terms);
	tcase_add_test(tcase, a_lock_that_is_not_renewed_expires);
	tcase_add_test(tcase, a_lock_ends_after_one_term_although_the_clock_was_set_back);
	tcase_add_test(tcase, a_restart_ends_the_term_and_begins_a_timeline);
	tcase_add_test(tcase, a_new_replica_changes_nothing_but_a_demotion_and_promotion_does);
	tcase_add_test(tcase, entries_are_chained_and_a_repeated_append_is_recognized);
	tcase_add_test(tcase, a_lost_response_leaves_one_entry);
	tcase_add_test(tcase, closed_connections_and_flushed_scripts_go_unnoticed);
	tcase_add_test(tcase, a_read_is_limited_in_bytes);
	tcase_add_loop_test(tcase, a_waiting_read_ends_with_an_entry_or_an_interrupt, 0, 2);
	tcase_add_test(tcase, a_renewal_gives_up_on_a_frozen_server);
	tcase_add_test(tcase, a_snapshot_replaces_the_last_and_trims_the_log);
	tcase_add_test(tcase, a_snapshot_makes_room_on_a_server_that_the_log_has_filled);
	tcase_add_test(tcase, a_snapshot_that_cannot_fit_frees_the_entries_before_the_stored_one);
	tcase_add_test(tcase, a_full_server_keeps_its_leader_its_log_and_its_snapshot);
	tcase_add_loop_test(tcase, damage_stops_every_operation, 0, sizeof damages / sizeof damages[0]);
	return suite;
}
