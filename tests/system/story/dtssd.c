/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss/time.h>
#include <dtss/version.h>
#include "support/files.h"
#include "support/fixture/http.h"
#include "support/root.h"

/* How the daemon starts, refuses to start, stops, and what becomes of its store. */

#define TASKS "/api/v2/tasks"
#define TOKEN "0123456789abcdef0123456789abcdef"
#define POLL_MS 3000 /* the longest wait that dtssd allows */

static char err[8192];

static const char *in_dir(const char *name)
{
	static char path[2][128];
	static int turn;

	turn = !turn;
	snprintf(path[turn], sizeof path[turn], "%s/%s", run.dir, name);
	return path[turn];
}

static const char *file_with(const char *name, const char *text)
{
	const char *path = in_dir(name);

	write_text(path, text);
	ck_assert_int_eq(chmod(path, 0600), 0);
	return path;
}

static const char *store_at(const char *path)
{
	static char store[160];

	snprintf(store, sizeof store, "sqlite:%s", path);
	return store;
}

/* One sentence on the last line that has these words. */
static void says(const char *words)
{
	ck_assert_msg(strstr(err, words) != NULL, "expected \"%s\" in: %s", words, err);
}

START_TEST(health_and_readiness)
{
	http_get(&reply, &run, "/healthz");
	ck_assert_int_eq(reply.status, 200);
	ck_assert_str_eq(http_text(&reply, "status"), "ok");
	ck_assert_str_eq(http_text(&reply, "durability"), "D2");
	ck_assert_str_eq(http_text(&reply, "version"), DTSS_VERSION);
	ck_assert(json_is_true(json_object_get(reply.json, "leader")));
	http_get(&reply, &run, "/readyz");
	ck_assert_int_eq(reply.status, 200);
}
END_TEST

START_TEST(what_was_acknowledged_survives_kill_9)
{
	for (int i = 0; i < 20; i++) {
		http_post(&reply, &run, TASKS, "{\"argv\":[\"true\"]}");
		ck_assert_int_eq(reply.status, 201);
	}
	ck_assert_int_eq(dtssd_stop(&run, SIGKILL), 128 + SIGKILL);
	dtssd_again(&run, NULL);
	http_get(&reply, &run, TASKS);
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 20);
}
END_TEST

/* Opens a follow, and a poll of the new worker with this number that would wait for POLL_MS. Both are known to be there. */
static void open_waiters(int worker, int *ret_poll, int *ret_follow)
{
	static const char follow[] = "GET " TASKS "/1/log?follow=1 HTTP/1.1\r\nHost: localhost\r\n\r\n";
	char poll[256];

	snprintf(poll, sizeof poll,
		 "POST /api/v2/workers/%d/poll?wait_ms=%d HTTP/1.1\r\nHost: localhost\r\nContent-Length: 40\r\n\r\n"
		 "{\"name\":\"%d\",\"incarnation\":1,\"number\":1}  ",
		 worker, POLL_MS, worker);
	*ret_follow = http_raw(&run, follow, strlen(follow));
	*ret_poll = http_raw(&run, poll, strlen(poll));
	do
		http_get(&reply, &run, "/api/v2/workers");
	while ((int)json_array_size(json_object_get(reply.json, "workers")) < worker);
}

/* Stops and restarts dtssd. Returns 1 if it has exited before the poll would have ended by itself. */
static int stops_before_the_poll_ends(int worker)
{
	const uint64_t poll_ends_ns = dtss_now().mono_ns + POLL_MS * UINT64_C(1000000);
	int poll_fd, follow_fd, is_early;
	char buf[4096];

	open_waiters(worker, &poll_fd, &follow_fd);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	is_early = dtss_now().mono_ns < poll_ends_ns;
	ck_assert(http_raw_until(poll_fd, buf, sizeof buf, "\"answer\":"));
	ck_assert(http_raw_until(follow_fd, buf, sizeof buf, "HTTP/1.1 200"));
	close(poll_fd);
	close(follow_fd);
	dtssd_again(&run, NULL);
	return is_early;
}

/* A dtssd that waits for the poll is late every time. A busy disk or processor makes it late only now and then. */
START_TEST(sigterm_answers_those_who_wait_and_ends_with_0)
{
	http_post(&reply, &run, TASKS, "{\"argv\":[\"true\"],\"tags\":[\"nobody\"]}");
	for (int worker = 1; !stops_before_the_poll_ends(worker); worker++)
		ck_assert_msg(worker < 9, "dtssd always waits for the poll");
	http_get(&reply, &run, TASKS "/1");
	ck_assert_str_eq(http_text(&reply, "state"), "ready");
}
END_TEST

START_TEST(a_second_signal_is_at_once)
{
	static const char half[] = "POST " TASKS " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{";
	int fd = http_raw(&run, half, strlen(half));
	char *text;

	http_get(&reply, &run, "/healthz"); /* so the other request has begun */
	ck_assert_int_eq(kill(run.pid, SIGINT), 0);
	do
		text = file_text(run.err);
	while (strstr(text, "stopping") == NULL && (free(text), 1));
	free(text);
	ck_assert_int_eq(dtssd_stop(&run, SIGINT), 0);
	close(fd);
}
END_TEST

START_TEST(a_token_opens_everything_but_health)
{
	static const char *const closed[] = { "/api/v1/workers", TASKS, TASKS "/1", "/api/v2/stats", "/nowhere" };
	const char *path = file_with("token", TOKEN "\n");

	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	dtssd_again(&run, "--token-file", path, NULL);
	http_get(&reply, &run, "/healthz");
	ck_assert_int_eq(reply.status, 200);
	http_get(&reply, &run, "/readyz");
	ck_assert_int_eq(reply.status, 200);
	for (size_t i = 0; i < sizeof closed / sizeof closed[0]; i++) {
		http_get(&reply, &run, closed[i]);
		ck_assert_int_eq(reply.status, 401);
		ck_assert(strstr(reply.headers, "WWW-Authenticate: Bearer") != NULL);
		http_call(&reply, &run, "GET", closed[i], "Authorization: Bearer " TOKEN "0", NULL, 0);
		ck_assert_int_eq(reply.status, 401);
	}
	http_call(&reply, &run, "POST", TASKS, "Authorization: Bearer wrong", "{\"argv\":[\"true\"]}", 17);
	ck_assert_int_eq(reply.status, 401);
	http_call(&reply, &run, "GET", TASKS, "Authorization: Bearer " TOKEN, NULL, 0);
	ck_assert_int_eq(reply.status, 200);
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 0);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	char *text = file_text(run.err);
	ck_assert_ptr_null(strstr(text, TOKEN));
	free(text);
}
END_TEST

START_TEST(only_loopback_without_a_token)
{
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--listen", "0.0.0.0:0", "--store", "memory", NULL), 2);
	says("not a loopback address");
	says("--token-file");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--listen", ":0", "--store", "memory", NULL), 2);
	says("not a loopback address");
}
END_TEST

START_TEST(a_busy_port)
{
	char listen_at[32];

	snprintf(listen_at, sizeof listen_at, "127.0.0.1:%u", run.port);
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--listen", listen_at, "--store", "memory", NULL), 1);
	says("Address already in use; choose another port with --listen");
}
END_TEST

START_TEST(options_that_are_wrong)
{
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--lisen", "127.0.0.1:0", NULL), 2);
	says("did you mean --listen?");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--listen", "8080", NULL), 2);
	says("expected HOST:PORT");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:65536", NULL), 2);
	says("expected HOST:PORT");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--store", "nowhere:x", NULL), 2);
	says("memory, sqlite:PATH, postgres:CONNINFO, redis://HOST or raft:DIR");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--log-format", "xml", NULL), 2);
	says("text or json");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "extra", NULL), 2);
	says("unexpected argument extra");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--token-file", file_with("short", "abc\n"), NULL), 2);
	says("16 to 1024 characters");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--token-file", in_dir("none"), NULL), 2);
	says("cannot read ");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--version", NULL), 0);
	says("dtssd (libdtss) " DTSS_VERSION);
}
END_TEST

static const struct {
	const char *text;
	const char *words;
} bad_files[] = {
	{ "lease_ms = 30000\nlese_ms = 1\n", "conf:2: unknown key lese_ms (did you mean lease_ms?)" },
	{ "lease_ms = soon\n", "conf:1: lease_ms: expected an integer from 1000 to 31536000000, not \"soon\"" },
	{ "lease_ms\n", "conf:1: expected KEY = VALUE, not \"lease_ms\"" },
	{ "placement = best\n", "conf:1: placement: expected least_load, round_robin or pack, not \"best\"" },
	{ "store = nowhere\n",
	  "conf:1: store: expected memory, sqlite:PATH, postgres:CONNINFO, redis://HOST or raft:DIR" },
	{ "tasks_max = 0\n", "conf:1: tasks_max: expected an integer from 1 to " },
	{ "lease_ms = 2000\nheartbeat_ms = 401\n", "conf: heartbeat_ms: expected at most 400 (one fifth of lease_ms)" },
	{ "log-format = \"text\nlease_ms = 5000\n", "conf:1: log-format: the value has no closing quote" },
	{ "store = \"memory\" or so\n", "conf:1: store: expected only a comment after the closing quote" },
	{ "store = sqlite:/srv/\xFC.db\n", "conf:1: store: invalid UTF-8 or a NUL byte; save the file as UTF-8" },
	{ "[dtssd]\n", "conf:1: expected KEY = VALUE, not \"[dtssd]\"" },
	{ "# old Mac\rlese_ms = 1\r", "conf:2: unknown key lese_ms" },
	{ "lease_ms = 5000\n\nLEASE_MS = soon\n", "conf:3: lease_ms is also set on line 1" },
	{ "suspicious_ms = 30000\n", "conf: suspicious_ms: expected at most 20000 (the value of offline_ms)" },
};

START_TEST(a_configuration_that_is_wrong)
{
	const char *path = file_with("conf", bad_files[_i].text);

	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--config", path, NULL), 2);
	says(bad_files[_i].words);
}
END_TEST

START_TEST(a_configuration_is_obeyed)
{
	const char *path = file_with("conf", "# for a test\nlog-format = json\nheartbeat_ms = 500\nplacement = pack\n");
	char *text;

	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	unlink(run.err);
	dtssd_again(&run, "--config", path, NULL);
	http_beat(&reply, &run, "a", 1, 0, "[]", "[]");
	ck_assert_int_eq(http_int(&reply, "answer.heartbeat_ms"), 500);
	text = file_text(run.err);
	ck_assert_msg(text[0] == '{', "%s", text);
	free(text);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	unlink(run.err);
	dtssd_again(&run, "--config", path, "--log-format", "text", NULL); /* the command line goes before it */
	text = file_text(run.err);
	ck_assert_msg(text[0] != '{', "%s", text);
	free(text);
}
END_TEST

START_TEST(a_store_in_use)
{
	ck_assert_int_eq(
		dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:0", "--store", store_at(in_dir("s.db")), NULL), 1);
	says("in use");
}
END_TEST

START_TEST(a_store_that_is_not_ours)
{
	const char *path = file_with("other.db",
				     "This is a letter to my aunt, and it is longer than a page header. "
				     "It goes on and on, as letters to aunts do, for more than a hundred bytes.");

	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:0", "--store", store_at(path), NULL), 1);
	says("cannot open the store");
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:0", "--store", "sqlite:/no/such/dir/s.db",
				     NULL),
			 1);
	says("cannot open the store");
}
END_TEST

/* Writes over the closed store, as no program should. */
static void scribble(long at, const char *bytes, size_t len)
{
	FILE *file = fopen(in_dir("s.db"), "r+");

	ck_assert(file != NULL);
	ck_assert_int_eq(fseek(file, at, SEEK_SET), 0);
	ck_assert_uint_eq(fwrite(bytes, 1, len, file), len);
	ck_assert_int_eq(fclose(file), 0);
}

START_TEST(a_store_that_is_newer_or_damaged)
{
	char junk[4096];

	http_post(&reply, &run, TASKS, "{\"argv\":[\"true\"]}");
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	scribble(60, "\0\0\xFF\xFF", 4); /* where SQLite keeps user_version, our format */
	ck_assert_int_eq(
		dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:0", "--store", store_at(in_dir("s.db")), NULL), 1);
	says("has format 65535");
	memset(junk, 0xA5, sizeof junk);
	scribble(60, "\0\0\0\1", 4);
	scribble(100, junk, sizeof junk);
	ck_assert_int_eq(
		dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:0", "--store", store_at(in_dir("s.db")), NULL), 1);
	says("the store is corrupt");
}
END_TEST

static int write_setting(const char *path, const char *text)
{
	FILE *file = fopen(path, "we");

	if (!file)
		return 0;
	(void)fputs(text, file); /* fclose() writes it, and reports an error. */
	return fclose(file) == 0;
}

/* Without its IDs in the maps, a process can create no file in a file system of the namespace. */
static int enter_user_namespace(void)
{
	char users[32], groups[32];

	snprintf(users, sizeof users, "%u %u 1", geteuid(), geteuid());
	snprintf(groups, sizeof groups, "%u %u 1", getegid(), getegid());
	return unshare(CLONE_NEWUSER) == 0 && write_setting("/proc/self/setgroups", "deny") &&
	       write_setting("/proc/self/uid_map", users) && write_setting("/proc/self/gid_map", groups);
}

/* A file system of its own that is soon full; needs the right to mount one. */
static int small_disk(const char *dir)
{
	return (geteuid() == 0 || enter_user_namespace()) && mounts_made_private() &&
	       mount("tmpfs", dir, "tmpfs", 0, "size=1m") == 0;
}

START_TEST(a_full_disk)
{
	char body[60000] = "{\"argv\":[\"true\",\"", *end = body + strlen(body);
	int accepted = 0;

	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	if (!privilege_available(small_disk(run.dir), __func__, "a mount namespace"))
		return;
	dtssd_again(&run, NULL);
	memset(end, 'x', sizeof body - 8 - (size_t)(end - body));
	strcpy(body + sizeof body - 8, "\"]}");
	do {
		http_post(&reply, &run, TASKS, body);
		accepted += reply.status == 201;
		ck_assert_int_lt(accepted, 100);
	} while (reply.status == 201);
	ck_assert_int_eq(reply.status, 503);
	ck_assert_str_eq(http_text(&reply, "code"), "NOSPC");
	http_get(&reply, &run, "/readyz");
	ck_assert_int_eq(reply.status, 503);
	ck_assert(strstr(http_text(&reply, "error"), "no space") != NULL);
	http_get(&reply, &run, "/healthz");
	ck_assert_int_eq(reply.status, 200);
	http_get(&reply, &run, TASKS "?limit=1000");
	ck_assert_int_eq(reply.status, 200);
	ck_assert_int_eq((int)json_array_size(json_object_get(reply.json, "tasks")), accepted);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	ck_assert_int_eq(umount2(run.dir, MNT_DETACH), 0);
}
END_TEST

Suite *suite_story_dtssd(void);
Suite *suite_story_dtssd(void)
{
	Suite *suite = suite_create("story/dtssd");
	TCase *tc = tcase_create("daemon");

	tcase_add_checked_fixture(tc, http_setup, http_teardown);
	tcase_add_test(tc, health_and_readiness);
	tcase_add_test(tc, what_was_acknowledged_survives_kill_9);
	tcase_add_test(tc, sigterm_answers_those_who_wait_and_ends_with_0);
	tcase_add_test(tc, a_second_signal_is_at_once);
	tcase_add_test(tc, a_token_opens_everything_but_health);
	tcase_add_test(tc, only_loopback_without_a_token);
	tcase_add_test(tc, a_busy_port);
	tcase_add_test(tc, options_that_are_wrong);
	tcase_add_loop_test(tc, a_configuration_that_is_wrong, 0, sizeof bad_files / sizeof bad_files[0]);
	tcase_add_test(tc, a_configuration_is_obeyed);
	tcase_add_test(tc, a_store_in_use);
	tcase_add_test(tc, a_store_that_is_not_ours);
	tcase_add_test(tc, a_store_that_is_newer_or_damaged);
	tcase_add_test(tc, a_full_disk);
	suite_add_tcase(suite, tc);
	return suite;
}
