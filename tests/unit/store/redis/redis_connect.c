/* SPDX-License-Identifier: MIT */
/* How the Redis adapter finds a server, logs in, and judges the server's settings. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "support/files.h"
#include "support/store/redis_kit.h"

Suite *suite_unit_redis_connect(void);

#define SECRET "hunter2"
#define ALWAYS "appendonly yes\nappendfsync always\n"
#define NO_CONFIG "rename-command CONFIG \"\"\n"
/* The rule of dtss_redis(7), without the optional +pubsub. */
#define RIGHTS                                                                                                         \
	"~dtss:* resetchannels &dtss:events -@all +info +config|get +select +multi +discard +script|load +evalsha "    \
	"+time +exists +unlink +rename +hgetall +hmget +hset +hdel +hlen +xadd +xlen +xrange +xread +xtrim +publish"

static struct redis_server server;
static struct rdkit k;

static void close_all(void)
{
	rdkit_close(&k);
	redis_close(&server);
}

static void expect(int result, int expected, const char *text)
{
	rdkit_expect(&k, result, expected, text);
	ck_assert_ptr_null(strstr(k.call.problem, SECRET));
	rdkit_close(&k);
}

static const char *write_password(const char *text)
{
	static char path[96];

	snprintf(path, sizeof path, "%s/password", server.dir);
	write_text(path, text);
	return path;
}

/* ---- addresses and logins ---- */

START_TEST(prefixes_and_databases_separate_stores)
{
	static const char *const suffixes[] = { "", "?prefix=other", "/3" };

	redis_open(&server, "");
	redis_say(&server, "SET dtss:unrelated 1");
	for (size_t i = 0; i < 3; i++) {
		ck_assert_int_eq(rdkit_try(&k, "redis://localhost:%d%s", server.port, suffixes[i]), DTSS_OK);
		ck_assert(rdkit_append(&k, 0, "first") == DTSS_OK && k.position.index == 1);
		rdkit_close(&k);
	}
	ck_assert_str_eq(redis_say(&server, "EXISTS dtss:head dtss:log other:head other:log dtss:unrelated"), "5");
	ck_assert_str_eq(redis_say(&server, "DBSIZE"), "5");
	ck_assert_int_eq(rdkit_try(&k, "redis+unix://%s?db=3", server.socket), DTSS_OK);
	ck_assert_uint_eq(k.status.head.index, 1);
	rdkit_close(&k);
	expect(rdkit_try(&k, "%s/16", server.url), DTSS_E_INVALID, "has no database 16");
	expect(rdkit_try(&k, "redis+unix://%s/absent", server.dir), DTSS_E_AGAIN, "/absent: No such file");
	close_all();
}
END_TEST

START_TEST(a_login_that_cannot_work_is_a_final_error)
{
	redis_open(&server, "");
	expect(rdkit_try(&k, "redis://:" SECRET "@127.0.0.1:%d", server.port), DTSS_E_INVALID, "has no password");
	redis_say(&server, "CONFIG SET requirepass a/b");
	expect(rdkit_try(&k, "%s", server.url), DTSS_E_INVALID, "requires a password; add password_file=");
	expect(rdkit_try(&k, "redis://u:" SECRET "@127.0.0.1:%d", server.port), DTSS_E_INVALID,
	       "rejected the password of user \"u\"");
	expect(rdkit_try(&k, "redis://:a%%2Fb@127.0.0.1:%d", server.port), DTSS_OK, "");
	redis_kill(&server);
	redis_start(&server, "rename-command AUTH \"\""); /* Its error then quotes the arguments. */
	expect(rdkit_try(&k, "redis://:" SECRET "@127.0.0.1:%d", server.port), DTSS_E_INVALID, "rejected the password");
	close_all();
}
END_TEST

START_TEST(a_password_file_is_read_for_each_connection)
{
	redis_open(&server, "user app on >" SECRET " " RIGHTS);
	expect(rdkit_try(&k, "%s?password_file=%s/absent", server.url, server.dir), DTSS_E_INVALID, "No such file");
	expect(rdkit_try(&k, "%s?password_file=%s", server.url, write_password("\n")), DTSS_E_INVALID, "one line");
	expect(rdkit_try(&k, "%s?password_file=%s", server.url, write_password("a\nb\n")), DTSS_E_INVALID, "one line");
	ck_assert_int_eq(rdkit_try(&k, "redis://app@127.0.0.1:%d/1?password_file=%s", server.port,
				   write_password("\xEF\xBB\xBF" SECRET "\r\n")),
			 DTSS_OK);
	redis_say(&server, "ACL SETUSER app resetpass >changed");
	redis_say(&server, "CLIENT KILL USER app");
	rdkit_expect(&k, rdkit_status(&k), DTSS_E_AGAIN, "rejected the password");
	write_password("changed");
	ck_assert_int_eq(rdkit_status(&k), DTSS_OK);
	ck_assert_int_eq(rdkit_acquire(&k, "k", RDKIT_LONG_MS), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&k, 1, "one"), DTSS_OK);
	ck_assert_int_eq(rdkit_read(&k, 1, 1), DTSS_OK);
	close_all();
}
END_TEST

START_TEST(a_missing_permission_is_named_before_anything_is_written)
{
	static const char *const cases[][2] = { { "-xtrim", "XTRIM dtss:log" },
						{ "resetchannels", "PUBLISH dtss:events" },
						{ "resetkeys ~dtss:log", "UNLINK dtss:head" },
						{ "-evalsha", "EVALSHA" },
						{ "-multi", "MULTI" },
						{ "-info", "INFO" } };

	redis_open(&server, "");
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		redis_say(&server, "ACL SETUSER app reset on >" SECRET " " RIGHTS " %s", cases[i][0]);
		expect(rdkit_try(&k, "redis://app:" SECRET "@127.0.0.1:%d", server.port), DTSS_E_INVALID, cases[i][1]);
	}
	ck_assert_str_eq(redis_say(&server, "DBSIZE"), "0");
	close_all();
}
END_TEST

/* ---- settings ---- */

static const struct {
	const char *settings;
	uint32_t durability;
} classes[] = {
	{ "", DTSS_DURABILITY_D0 },
	{ "save 3600 1", DTSS_DURABILITY_D1 },
	{ "appendonly yes", DTSS_DURABILITY_D1 },
	{ ALWAYS, DTSS_DURABILITY_D2 },
	{ "appendfsync always", DTSS_DURABILITY_D0 },
	{ ALWAYS "no-appendfsync-on-rewrite yes", DTSS_DURABILITY_D1 },
	{ ALWAYS NO_CONFIG, DTSS_DURABILITY_D1 },
	{ ALWAYS "user default on nopass ~* &* +@all -config", DTSS_DURABILITY_D1 },
	{ NO_CONFIG "save 3600 1", DTSS_DURABILITY_D0 },
};

START_TEST(the_durability_class_claims_only_what_the_server_shows)
{
	redis_open(&server, classes[_i].settings);
	rdkit_open(&k, server.url);
	ck_assert_uint_eq(k.status.durability, classes[_i].durability);
	close_all();
}
END_TEST

static uint32_t durability_after(const char *command)
{
	redis_say(&server, "%s", command);
	ck_assert_int_eq(rdkit_refresh(&k), DTSS_OK);
	return k.status.durability;
}

/* The delay keeps a rewrite from ending. */
START_TEST(an_append_only_file_counts_once_its_first_rewrite_has_ended)
{
	redis_open(&server, "appendfsync always");
	rdkit_open(&k, server.url);
	for (int i = 0; i < 2; i++) {
		redis_say(&server, "CONFIG SET rdb-key-save-delay 60000000");
		ck_assert_uint_eq(durability_after("CONFIG SET appendonly yes"), DTSS_DURABILITY_D0);
		redis_say(&server, "CONFIG SET appendonly no");
		redis_say(&server, "CONFIG SET rdb-key-save-delay 0");
		redis_say(&server, "CONFIG SET appendonly yes");
		redis_until(&server, "INFO persistence", "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0");
		ck_assert_uint_eq(durability_after("CONFIG SET rdb-key-save-delay 60000000"), DTSS_DURABILITY_D2);
		ck_assert_uint_eq(durability_after("BGREWRITEAOF"), DTSS_DURABILITY_D2);
		ck_assert_uint_eq(durability_after("CONFIG SET appendonly no"), DTSS_DURABILITY_D0);
	}
	close_all();
}
END_TEST

START_TEST(the_durability_class_follows_the_server)
{
	struct redis_server replica;

	redis_open(&server, ALWAYS);
	rdkit_open(&k, server.url);
	ck_assert_uint_eq(durability_after("CONFIG SET appendfsync everysec"), DTSS_DURABILITY_D1);
	ck_assert_uint_eq(durability_after("CONFIG SET appendfsync always"), DTSS_DURABILITY_D2);
	redis_open_replica(&replica, &server);
	ck_assert_uint_eq(durability_after("PING"), DTSS_DURABILITY_D1);
	ck_assert_uint_eq(durability_after("CONFIG SET maxmemory-policy allkeys-lru"), DTSS_DURABILITY_D0);
	ck_assert_uint_eq(durability_after("CLIENT KILL TYPE normal"), DTSS_DURABILITY_D0);
	redis_close(&replica);
	close_all();
}
END_TEST

static const char *const unsuitable[][2] = {
	{ "maxmemory-policy allkeys-lru", "maxmemory-policy allkeys-lru, which could evict" },
	{ NO_CONFIG "maxmemory-policy allkeys-random", "set it to noeviction" },
};

START_TEST(an_eviction_policy_that_could_drop_the_keys_is_rejected)
{
	redis_open(&server, unsuitable[_i][0]);
	expect(rdkit_try(&k, "redis+unix://%s", server.socket), DTSS_E_UNSUPPORTED, unsuitable[_i][1]);
	ck_assert_str_eq(redis_say(&server, "DBSIZE"), "0");
	close_all();
}
END_TEST

static void *respond_once(void *response)
{
	int fd = accept(server.reservation, NULL, NULL);
	char request[256];

	if (read(fd, request, sizeof request) > 0)
		(void)send(fd, response, strlen(response), MSG_NOSIGNAL);
	close(fd);
	return NULL;
}

static const struct {
	const char *info; /* NULL: it is a web server */
	int error;
	const char *text;
} others[] = {
	{ "redis_version:6.0.16", DTSS_E_UNSUPPORTED, "has version \"6.0.16\"; version 6.2 or later is required" },
	{ "redis_version:10.0.0", DTSS_E_UNSUPPORTED, "reports no run_id" },
	{ "redis_version:7.2.4\r\nrun_id:1\r\ncluster_enabled:1", DTSS_E_UNSUPPORTED, "cluster mode" },
	{ "redis_version:6.2.0\r\nrun_id:1\r\nloading:1", DTSS_E_AGAIN, "is loading its data" },
	{ NULL, DTSS_E_AGAIN, "does not use the Redis protocol" },
};

START_TEST(another_kind_of_server_is_explained)
{
	char response[256] = "HTTP/1.1 400 Bad Request\r\n\r\n";
	pthread_t thread;

	if (others[_i].info != NULL)
		snprintf(response, sizeof response, "$%zu\r\n# Server\r\n%s\r\n", strlen(others[_i].info) + 10,
			 others[_i].info);
	redis_prepare(&server);
	ck_assert_int_eq(listen(server.reservation, 1), 0);
	ck_assert_int_eq(pthread_create(&thread, NULL, respond_once, response), 0);
	expect(rdkit_try(&k, "%s", server.url), others[_i].error, others[_i].text);
	ck_assert_int_eq(pthread_join(thread, NULL), 0);
	close_all();
}
END_TEST

/* ---- Sentinel ---- */

/* A Sentinel has half a second to respond, which a busy machine can miss. */
static int patiently(int result)
{
	while (result == DTSS_E_AGAIN && strstr(k.call.problem, "Sentinel at") != NULL)
		result = rdkit_status(&k);
	return result;
}

START_TEST(problems_with_sentinel_are_explained)
{
	struct redis_server sentinel;

	redis_open(&server, ALWAYS);
	rdkit_open(&k, server.url);
	rdkit_close(&k);
	redis_open_sentinel(&sentinel, &server, "");
	expect(rdkit_try(&k, "%s", sentinel.url), DTSS_E_INVALID, "is a Sentinel; use redis+sentinel://");
	expect(patiently(rdkit_try(&k, "redis+sentinel://127.0.0.1:%d/main", server.port)), DTSS_E_INVALID,
	       "is a Redis server, not a Sentinel");
	expect(patiently(rdkit_try(&k, "redis+sentinel://127.0.0.1:%d/other", sentinel.port)), DTSS_E_INVALID,
	       "no primary named \"other\"");
	redis_say(&sentinel, "ACL SETUSER default >" SECRET);
	expect(patiently(rdkit_try(&k, "redis+sentinel://127.0.0.1:%d/main", sentinel.port)), DTSS_E_INVALID,
	       "add sentinel_password_file=");
	rdkit_expect(&k,
		     patiently(rdkit_try(
			     &k, "redis+sentinel://127.0.0.1:%d/main?sentinel_user=default&sentinel_password_file=%s",
			     sentinel.port, write_password(SECRET))),
		     DTSS_OK, "");
	ck_assert_uint_eq(k.status.durability, DTSS_DURABILITY_D1);
	ck_assert_int_eq(kill(server.pid, SIGSTOP), 0);
	rdkit_expect(&k, rdkit_status(&k), DTSS_E_AGAIN, "did not respond within 2000 ms");
	redis_close(&sentinel);
	close_all();
}
END_TEST

static int primary_port(void)
{
	return ((struct rd_log *)k.log)->primary.address.port;
}

/* The old primary keeps accepting writes, and a Sentinel that was cut off keeps naming it. */
START_TEST(the_sentinel_with_the_newest_epoch_decides)
{
	struct redis_server promoted, stale, current;
	char settings[128];

	redis_open(&server, "");
	rdkit_open(&k, server.url);
	rdkit_close(&k);
	redis_open_replica(&promoted, &server);
	redis_say(&promoted, "REPLICAOF NO ONE");
	redis_until(&server, "INFO replication", "connected_slaves:0");
	redis_open_sentinel(&stale, &server, "");
	redis_prepare(&current);
	ck_assert_int_eq(
		patiently(rdkit_try(&k, "redis+sentinel://127.0.0.1:%d,127.0.0.1:%d/main", current.port, stale.port)),
		DTSS_OK);
	ck_assert_int_eq(rdkit_acquire(&k, "k", RDKIT_LONG_MS), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&k, 1, "lost"), DTSS_OK);
	snprintf(settings, sizeof settings, "sentinel monitor main 127.0.0.1 %d 1\nsentinel config-epoch main 1",
		 promoted.port);
	current.sentinel = 1;
	redis_start(&current, settings);
	while (primary_port() != promoted.port)
		ck_assert_int_eq(rdkit_refresh(&k), DTSS_OK);
	ck_assert_int_eq(rdkit_append(&k, 2, "fenced"), DTSS_E_EPOCH);
	redis_kill(&current);
	redis_say(&promoted, "CLIENT KILL TYPE normal");
	ck_assert(rdkit_refresh(&k) == DTSS_OK && k.status.head.index == 0);
	redis_kill(&stale);
	ck_assert_int_eq(rdkit_append(&k, 0, "without any Sentinel"), DTSS_OK);
	ck_assert_str_eq(redis_say(&promoted, "XLEN dtss:log"), "1");
	redis_close(&current);
	redis_close(&stale);
	redis_close(&promoted);
	close_all();
}
END_TEST

Suite *suite_unit_redis_connect(void)
{
	Suite *suite = suite_create("unit/redis_connect");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	tcase_add_loop_test(tcase, another_kind_of_server_is_explained, 0, sizeof others / sizeof others[0]);
	if (!redis_available())
		return suite;
	tcase_add_test(tcase, prefixes_and_databases_separate_stores);
	tcase_add_test(tcase, a_login_that_cannot_work_is_a_final_error);
	tcase_add_test(tcase, a_password_file_is_read_for_each_connection);
	tcase_add_test(tcase, a_missing_permission_is_named_before_anything_is_written);
	tcase_add_loop_test(tcase, the_durability_class_claims_only_what_the_server_shows, 0,
			    sizeof classes / sizeof classes[0]);
	tcase_add_test(tcase, an_append_only_file_counts_once_its_first_rewrite_has_ended);
	tcase_add_test(tcase, the_durability_class_follows_the_server);
	tcase_add_loop_test(tcase, an_eviction_policy_that_could_drop_the_keys_is_rejected, 0,
			    sizeof unsuitable / sizeof unsuitable[0]);
	tcase_add_test(tcase, problems_with_sentinel_are_explained);
	tcase_add_test(tcase, the_sentinel_with_the_newest_epoch_decides);
	return suite;
}
