/* SPDX-License-Identifier: MIT */
/* dtss_redis_open(), as dtss_redis_open(3) describes it. */
#include <check.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <dtss.h>
#include "support/store/redis_server.h"

Suite *suite_unit_redis_open(void);

static struct redis_server server;
static struct dtss_store *store;
static char message[DTSS_STORE_PROBLEM_MAX];

static int open_with(const char *suffix, const char *password, const char *state_name)
{
	char url[128], state_dir[128];
	struct dtss_redis_config cfg = { sizeof cfg, url, password, state_dir, 0 };

	snprintf(url, sizeof url, "%s%s", server.url, suffix);
	snprintf(state_dir, sizeof state_dir, "%s/%s", server.dir, state_name);
	return dtss_redis_open(&store, &cfg, message, sizeof message);
}

static struct dtss_store_info info(void)
{
	struct dtss_store_info result = { .size = sizeof result };

	ck_assert_int_eq(store->ops->info(store, &result), DTSS_OK);
	return result;
}

static void await_problem(const char *text)
{
	while (text[0] != '\0' ? strstr(info().problem, text) == NULL : info().problem[0] != '\0')
		poll(NULL, 0, 5);
}

static void expect(int result, int expected, const char *text)
{
	ck_assert_msg(result == expected && strstr(message, text) != NULL, "%s: %s", dtss_errname(result), message);
}

START_TEST(an_invalid_configuration_is_rejected)
{
	struct dtss_redis_config cfg = { 0 };

	redis_prepare(&server);
	expect(dtss_redis_open(&store, &cfg, message, sizeof message), DTSS_E_INVALID, "size");
	cfg.size = sizeof cfg;
	ck_assert_int_eq(dtss_redis_open(&store, &cfg, NULL, 0), DTSS_E_INVALID);
	cfg.url = server.url;
	expect(dtss_redis_open(&store, &cfg, message, sizeof message), DTSS_E_INVALID, "state");
	cfg.state_dir = server.dir;
	cfg.bytes_max = DTSS_REPLICATED_BYTES_MIN - 1;
	expect(dtss_redis_open(&store, &cfg, message, sizeof message), DTSS_E_INVALID, "4194303");
	redis_close(&server);
}
END_TEST

START_TEST(an_absent_server_is_retried_and_a_frozen_one_does_not_hold_up_close)
{
	redis_prepare(&server);
	expect(open_with("", NULL, "state"), DTSS_OK, "");
	await_problem("cannot connect to Redis at 127.0.0.1:");
	redis_start(&server, "appendonly yes\nappendfsync always");
	await_problem("");
	redis_until(&server, "INFO clients", "blocked_clients:1");
	ck_assert_int_eq(kill(server.pid, SIGSTOP), 0);
	store->ops->close(store);
	ck_assert_int_eq(kill(server.pid, SIGCONT), 0);
	expect(open_with("", NULL, "state"), DTSS_OK, ""); /* The state directory is free again. */
	store->ops->close(store);
	redis_close(&server);
}
END_TEST

START_TEST(a_state_directory_belongs_to_one_store_and_one_node)
{
	struct dtss_store *first;

	redis_open(&server, "appendonly yes\nappendfsync always");
	redis_say(&server, "CONFIG SET requirepass a/%%%%b");
	snprintf(server.password, sizeof server.password, "a/%%b");
	expect(open_with("", "wrong", "a"), DTSS_E_INVALID, "rejected the password");
	expect(open_with("?prefix=other", server.password, "b"), DTSS_OK, "");
	await_problem("");
	store->ops->close(store);
	expect(open_with("", server.password, "a"), DTSS_OK, "");
	await_problem("");
	first = store;
	expect(open_with("", server.password, "a"), DTSS_E_BUSY, "");
	first->ops->close(first);
	expect(open_with("", server.password, "b"), DTSS_E_NOT_OURS, "a different store");
	redis_say(&server, "FLUSHALL");
	expect(open_with("", server.password, "a"), DTSS_E_NOT_FOUND, "flushed");
	ck_assert_str_eq(redis_say(&server, "DBSIZE"), "0");
	redis_close(&server);
}
END_TEST

Suite *suite_unit_redis_open(void)
{
	Suite *suite = suite_create("unit/redis_open");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	tcase_add_test(tcase, an_invalid_configuration_is_rejected);
	if (!redis_available())
		return suite;
	tcase_add_test(tcase, an_absent_server_is_retried_and_a_frozen_one_does_not_hold_up_close);
	tcase_add_test(tcase, a_state_directory_belongs_to_one_store_and_one_node);
	return suite;
}
