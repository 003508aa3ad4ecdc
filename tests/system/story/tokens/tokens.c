/* SPDX-License-Identifier: MIT */
/* Which credentials a real dtssd accepts, on HTTP and on links, and for how long. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss.h>
#include "common/address/admin_socket.h"
#include "common/unix_path.h"
#include "support/fixture/http.h"
#include "support/raw.h"
#include "support/root.h"
#include "support/tls.h"
#include "support/tokens.h"

Suite *suite_story_tokens(void);

#define WHOAMI "/api/v2/whoami"
#define UPGRADE "GET /api/v2/link HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: dtss\r\n"
#define FOLLOW "GET /api/v2/tasks/1/log?follow=1 HTTP/1.1\r\nHost: localhost\r\n"
#define WRONG "dtss_0000000000000000000000000000000000000000000000000000000000000000"
#define FILE_TOKEN "a-token-from-a-file-0123456789"
#define REVOCATION_MS 5000
#define NOBODY 65534

static struct test_token alice, other;

static void call(const char *method, const char *path, const char *header, const char *body, long status)
{
	http_call(&reply, &run, method, path, header, body, body ? strlen(body) : 0);
	ck_assert_msg(reply.status == status, "%s %s: %ld, not %ld: %s", method, path, reply.status, status,
		      reply.body);
}

static void assert_name(const char *header, const char *name)
{
	call("GET", WHOAMI, header, NULL, 200);
	ck_assert_str_eq(http_text(&reply, "name"), name);
}

static const char *own_name(void)
{
	return geteuid() == 0 ? "dtss:root" : "dtss:daemon";
}

/* Sends the head of a request with this token, and returns the socket. */
static int begin(const char *head, const struct test_token *token)
{
	char request[512];

	snprintf(request, sizeof request, "%s%s%s\r\n", head, token ? token->header : "", token ? "\r\n" : "");
	return http_raw(&run, request, strlen(request));
}

static int begin_with_status(const char *head, const struct test_token *token, const char *status)
{
	int fd = begin(head, token);
	char response[1024] = "";

	(void)http_raw_until(fd, response, sizeof response, "\r\n\r\n");
	ck_assert_msg(strncmp(response + strlen("HTTP/1.1 "), status, 3) == 0, "not %s: %s", status, response);
	return fd;
}

static void assert_ends_by(int fd, uint64_t deadline_ms)
{
	struct raw_reader reader = { 0 };

	while (!reader.ended && raw_now_ms() < deadline_ms)
		raw_take(&reader, fd, 100);
	ck_assert_msg(reader.ended, "the connection is still open");
	raw_reader_fini(&reader);
	close(fd);
}

static void assert_open(int fd)
{
	struct raw_reader reader = { 0 };

	raw_take(&reader, fd, 0);
	ck_assert(!reader.ended);
	raw_reader_fini(&reader);
}

static void start_with_file_token(struct test_token *ret)
{
	char path[128];

	snprintf(path, sizeof path, "%s/token", run.dir);
	tokens_adopt(ret, FILE_TOKEN);
	tokens_save(ret, path);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	dtssd_again(&run, "--token-file", path, NULL);
}

START_TEST(missing_wrong_expired_and_revoked_tokens_get_the_same_response)
{
	struct test_token admin, wrong, expired, invitation;
	const struct test_token *const invalid[] = { NULL, &wrong, &expired, &other, &invitation };
	char first[256] = "";

	dtssd_start(&run, NULL);
	tokens_create(&alice, run.url, "alice", "submitter", NULL);
	tokens_create(&expired, run.url, "expired", "admin", "\"expires_ms\": 1");
	tokens_create(&other, run.url, "revoked", "admin", NULL);
	tokens_revoke(run.url, "revoked");
	tokens_invite(&invitation, run.url, "{}");
	tokens_adopt(&wrong, WRONG);
	start_with_file_token(&admin); /* Now the test's own user needs a token too. */
	for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
		call("GET", "/api/v2/stats", invalid[i] ? invalid[i]->header : NULL, NULL, 401);
		if (i == 0)
			snprintf(first, sizeof first, "%s", reply.body);
		ck_assert_str_eq(reply.body, first);
		close(begin_with_status(UPGRADE, invalid[i], "401"));
	}
	assert_name(alice.header, "alice");
	assert_name(admin.header, "dtss:token-file");
	close(begin_with_status(UPGRADE, &alice, "101"));
	call("GET", "/healthz", NULL, NULL, 200);
}
END_TEST

START_TEST(a_token_file_alone_creates_no_principal)
{
	dtssd_start(&run, NULL);
	assert_name("Authorization: Bearer " WRONG, "");
	start_with_file_token(&alice);
	assert_name(alice.header, "");
	call("POST", "/api/v2/join", alice.header, "{\"name\": \"w\"}", 401);
}
END_TEST

/* Task 1 runs on a made-up agent, so its output can be followed. Task 2 waits. */
static void submit_two_tasks(const struct test_token *token)
{
	http_beat(&reply, &run, "w", 1, 0, "[]", "[]");
	call("POST", "/api/v2/tasks", token->header, "[{\"argv\": [\"true\"]}, {\"argv\": [\"true\"], \"hold\": true}]",
	     201);
}

START_TEST(revocation_ends_links_streams_long_polls_and_uploads)
{
	int link, stream, wait, upload, bystander;
	char response[1024] = "";
	uint64_t deadline_ms;

	dtssd_start(&run, NULL);
	tokens_create(&alice, run.url, "alice", "submitter", NULL);
	tokens_create(&other, run.url, "bob", "submitter", NULL);
	submit_two_tasks(&alice);
	wait = begin("GET /api/v2/tasks/2/log?follow=1 HTTP/1.1\r\nHost: localhost\r\n", &alice);
	upload = begin("POST /api/v2/tasks HTTP/1.1\r\nHost: localhost\r\nContent-Length: 18\r\n", &alice);
	link = begin_with_status(UPGRADE, &alice, "101");
	stream = begin_with_status(FOLLOW, &alice, "200");
	bystander = begin_with_status(UPGRADE, &other, "101");
	assert_open(wait);
	tokens_revoke(run.url, "alice");
	deadline_ms = raw_now_ms() + REVOCATION_MS;
	tokens_create(&alice, run.url, "alice", "submitter", NULL); /* The old credential does not come back. */
	ck_assert_int_eq(send(upload, "{\"argv\": [\"true\"]}", 18, MSG_NOSIGNAL), 18);
	ck_assert_msg(http_raw_until(upload, response, sizeof response, "HTTP/1.1 401"), "%s", response);
	assert_ends_by(link, deadline_ms);
	assert_ends_by(stream, deadline_ms);
	assert_ends_by(wait, deadline_ms);
	assert_open(bystander);
	call("GET", "/api/v2/tasks/3", NULL, NULL, 404);
	close(upload);
	close(bystander);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
}
END_TEST

START_TEST(expiry_ends_links_and_streams)
{
	uint64_t deadline_ms;
	int link, stream;

	dtssd_start(&run, NULL);
	tokens_create(&other, run.url, "bob", "submitter", NULL);
	submit_two_tasks(&other);
	tokens_create(&alice, run.url, "alice", "reader", "\"expires_ms\": 2000");
	deadline_ms = raw_now_ms() + 2000 + REVOCATION_MS;
	link = begin_with_status(UPGRADE, &alice, "101");
	stream = begin_with_status(FOLLOW, &alice, "200");
	assert_ends_by(link, deadline_ms);
	assert_ends_by(stream, deadline_ms);
	call("GET", "/api/v2/tokens", NULL, NULL, 200);
	ck_assert_ptr_nonnull(strstr(reply.body, "\"name\":\"alice\",\"role\":\"reader\",\"state\":\"expired\""));
}
END_TEST

/* The socket is that of the effective user. */
static int begin_as_nobody(const char *head, const struct test_token *token, const char *status)
{
	int fd;

	ck_assert_int_eq(seteuid(NOBODY), 0);
	fd = begin_with_status(head, token, status);
	ck_assert_int_eq(seteuid(0), 0);
	return fd;
}

START_TEST(the_first_token_ends_access_without_one_for_good)
{
	int link, stream, own_stream;

	dtssd_start(&run, _i ? "--open-loopback" : NULL, NULL);
	submit_two_tasks(&(struct test_token){ .header = "X-None: 1" });
	own_stream = begin_with_status(FOLLOW, NULL, "200");
	link = _i && geteuid() == 0 ? begin_as_nobody(UPGRADE, NULL, "101") : begin_with_status(UPGRADE, NULL, "101");
	stream = _i && geteuid() == 0 ? begin_as_nobody(FOLLOW, NULL, "200") : -1;
	tokens_create(&alice, run.url, "alice", "reader", NULL);
	assert_ends_by(link, raw_now_ms() + REVOCATION_MS);
	if (stream >= 0)
		assert_ends_by(stream, raw_now_ms() + REVOCATION_MS);
	assert_ends_by(own_stream, raw_now_ms() + REVOCATION_MS);
	close(begin_with_status(UPGRADE, NULL, "401"));
	if (geteuid() == 0)
		close(begin_as_nobody(UPGRADE, &alice, "101"));
	tokens_revoke(run.url, "alice");
	ck_assert_int_eq(dtssd_stop(&run, SIGKILL), 128 + SIGKILL);
	dtssd_again(&run, _i ? "--open-loopback" : NULL, NULL);
	assert_name(NULL, own_name());
	call("GET", WHOAMI, alice.header, NULL, 401);
	if (geteuid() == 0)
		close(begin_as_nobody(UPGRADE, NULL, "401"));
}
END_TEST

static void assert_socket_response(const char *path, const struct test_token *token, const char *wanted)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char response[1024] = "";

	ck_assert_int_eq(unix_connect(fd, path), 0);
	ck_assert_int_gt(dprintf(fd, "GET " WHOAMI " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n%s%s\r\n",
				 token ? token->header : "", token ? "\r\n" : ""),
			 0);
	ck_assert_msg(http_raw_until(fd, response, sizeof response, wanted), "%s: %s", wanted, response);
	close(fd);
}

START_TEST(the_file_socket_needs_a_token_from_other_users)
{
	struct dtss_node_config config = { .size = sizeof config };
	char store[128], path[128];
	struct dtss_node *node;

	dtssd_start(&run, NULL);
	snprintf(store, sizeof store, "%s/s.db", run.dir);
	snprintf(path, sizeof path, "%s/s.db.sock", run.dir);
	tokens_adopt(&other, WRONG);
	assert_socket_response(path, &other, "{}");
	tokens_create(&alice, run.url, "alice", "reader", NULL);
	assert_socket_response(path, NULL, own_name());
	assert_socket_response(path, &other, "HTTP/1.1 401");
	config.path = store;
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), 0);
	dtss_node_close(node);
	if (!root_available(__func__))
		return;
	ck_assert_int_eq(chmod(run.dir, 0755) | chmod(path, 0666), 0);
	ck_assert_int_eq(seteuid(NOBODY), 0);
	assert_socket_response(path, NULL, "HTTP/1.1 401");
	assert_socket_response(path, &alice, "\"name\":\"alice\"");
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), DTSS_E_DENIED);
	ck_assert_int_eq(seteuid(0), 0);
}
END_TEST

/* Release 0.2 accepted this, and HTTP libraries invent a host name for a Unix socket. */
START_TEST(with_a_token_file_a_program_may_send_any_host_to_the_file_socket)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char path[128], response[1024] = "";

	dtssd_start(&run, NULL);
	start_with_file_token(&alice);
	snprintf(path, sizeof path, "%s/s.db.sock", run.dir);
	ck_assert_int_eq(unix_connect(fd, path), 0);
	ck_assert_int_gt(dprintf(fd, "GET " WHOAMI " HTTP/1.1\r\nHost: unix\r\nConnection: close\r\n\r\n"), 0);
	ck_assert_msg(http_raw_until(fd, response, sizeof response, "HTTP/1.1 200"), "%s", response);
	close(fd);
}
END_TEST

/* A proxy that runs as the test's user sends such requests. */
START_TEST(the_local_account_counts_only_on_the_admin_socket)
{
	char path[PATH_LEN_MAX];
	struct stat st;

	dtssd_start(&run, "--store", "memory", NULL);
	tokens_create(&alice, run.url, "alice", "reader", NULL);
	ck_assert(admin_socket_find(run.url, path));
	ck_assert_int_eq(stat(path, &st), 0);
	ck_assert_uint_eq(st.st_mode & 0777, 0600);
	assert_socket_response(path, NULL, own_name());
	close(begin_with_status("GET " WHOAMI " HTTP/1.1\r\nHost: localhost\r\n", NULL, "401"));
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	ck_assert_int_ne(stat(path, &st), 0);
}
END_TEST

START_TEST(web_pages_cannot_use_the_rights_of_the_local_user)
{
	dtssd_start(&run, NULL);
	tokens_create(&alice, run.url, "alice", "admin", NULL);
	call("GET", WHOAMI, "Origin: http://page.example", NULL, 403);
	call("GET", WHOAMI, "Host: page.example", NULL, 421);
	close(begin_with_status("GET " WHOAMI " HTTP/1.1\r\nHost: page.example\r\nOrigin: http://page.example\r\n",
				&alice, "200"));
}
END_TEST

START_TEST(a_repeated_create_request_does_not_replay_the_token)
{
	static const char body[] = "{\"name\": \"ci\", \"role\": \"reader\"}";

	dtssd_start(&run, NULL);
	call("POST", "/api/v2/tokens", "Idempotency-Key: same", body, 201);
	ck_assert_ptr_nonnull(strstr(reply.headers, "Cache-Control: no-store"));
	tokens_adopt(&alice, http_text(&reply, "token"));
	ck_assert_uint_eq(strlen(alice.text), strlen(WRONG));
	call("POST", "/api/v2/tokens", "Idempotency-Key: same", body, 409);
	ck_assert_ptr_null(strstr(reply.body, "dtss_"));
	assert_name(alice.header, "ci");
}
END_TEST

START_TEST(an_admin_can_revoke_its_own_token)
{
	dtssd_start(&run, NULL);
	tokens_create(&alice, run.url, "a/b", "admin", NULL);
	call("POST", "/api/v2/tokens/a%2Fb/revoke", alice.header, "", 200);
	ck_assert_str_eq(http_text(&reply, "state"), "revoked");
	call("GET", WHOAMI, alice.header, NULL, 401);
}
END_TEST

static void join(const struct test_token *invitation, const char *name, long status)
{
	char body[64];

	snprintf(body, sizeof body, "{\"name\": \"%s\"}", name);
	call("POST", "/api/v2/join", invitation ? invitation->header : NULL, body, status);
}

START_TEST(an_invitation_gives_one_worker_token)
{
	struct test_token invitation, worker;

	dtssd_start(&run, NULL);
	tokens_create(&alice, run.url, "alice", "admin", NULL);
	tokens_invite(&invitation, run.url, "{\"queues\": [\"gpu\"]}");
	join(NULL, "w", 401);
	join(&alice, "w", 401);
	join(&invitation, "alice", 409);
	tokens_revoke(run.url, "alice");
	join(&invitation, "alice", 409);
	join(&invitation, "dtss:root", 400);
	join(&invitation, "w", 201);
	tokens_adopt(&worker, http_text(&reply, "token"));
	join(&invitation, "v", 401);
	join(&worker, "v", 401);
	call("GET", WHOAMI, worker.header, NULL, 200);
	ck_assert_str_eq(reply.body, "{\"name\":\"w\",\"role\":\"worker\",\"queues\":[\"gpu\"]}\n");
	tokens_invite(&invitation, run.url, "{\"name\": \"fixed\"}");
	join(&invitation, "v", 201);
	ck_assert_str_eq(http_text(&reply, "name"), "fixed");
	join(&invitation, "fixed", 401);
}
END_TEST

Suite *suite_story_tokens(void)
{
	Suite *suite = suite_create("story/tokens");
	TCase *tc = tcase_create("all");

	suite_add_tcase(suite, tc);
	if (!tls_available())
		return suite;
	tcase_set_timeout(tc, 60);
	tcase_add_checked_fixture(tc, NULL, http_teardown);
	tcase_add_test(tc, missing_wrong_expired_and_revoked_tokens_get_the_same_response);
	tcase_add_test(tc, a_token_file_alone_creates_no_principal);
	tcase_add_test(tc, revocation_ends_links_streams_long_polls_and_uploads);
	tcase_add_test(tc, expiry_ends_links_and_streams);
	tcase_add_loop_test(tc, the_first_token_ends_access_without_one_for_good, 0, 2);
	tcase_add_test(tc, the_file_socket_needs_a_token_from_other_users);
	tcase_add_test(tc, with_a_token_file_a_program_may_send_any_host_to_the_file_socket);
	tcase_add_test(tc, the_local_account_counts_only_on_the_admin_socket);
	tcase_add_test(tc, web_pages_cannot_use_the_rights_of_the_local_user);
	tcase_add_test(tc, a_repeated_create_request_does_not_replay_the_token);
	tcase_add_test(tc, an_admin_can_revoke_its_own_token);
	tcase_add_test(tc, an_invitation_gives_one_worker_token);
	return suite;
}
