/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "dtssd/auth/seal.h"
#include "support/tls.h"
#include "support/tokens.h"

/* Browser sessions and the files of the web UI, over HTTP. tests/system/web has the tests with a browser. */
Suite *suite_story_session(void);

#define V2 "/api/v2"
#define FILE_TOKEN "the-token-of-the-file-0123456789"
#define SUBMIT "{\"argv\":[\"a\"],\"hold\":true}"

static struct dtssd_run run;
static struct http_reply reply;
static struct test_token admin;
static char token_file[] = "/tmp/dtss-session.XXXXXX", cookie[512], key[64], link_key[64];

/* A cookie is sent with the header in key, as the web UI does. */
static void call(const char *method, const char *path, const char *headers, const char *body, long status)
{
	char with_key[2048];

	if (headers && key[0] && strstr(headers, "Cookie:")) {
		(void)snprintf(with_key, sizeof with_key, "%s\r\n%s", headers, key);
		headers = with_key;
	}
	http_call(&reply, &run, method, path, headers, body, body ? strlen(body) : 0);
	ck_assert_msg(reply.status == status, "%s %s: expected %ld, got %ld %s", method, path, status, reply.status,
		      reply.body);
}

static const char *cookie_and(const char *more)
{
	static char headers[1024];

	(void)snprintf(headers, sizeof headers, "%s\r\n%s", more, cookie);
	return headers;
}

static void sign_in(const char *member, const char *secret, long status)
{
	char body[256];
	const char *set;

	(void)snprintf(body, sizeof body, "{\"%s\":\"%s\"}", member, secret);
	call("POST", V2 "/session", NULL, body, status);
	set = strstr(reply.headers, "Set-Cookie: ");
	ck_assert_int_eq(set != NULL, status == 200);
	if (!set)
		return;
	(void)snprintf(cookie, sizeof cookie, "%.*s", (int)strcspn(set + 4, ";"), set + 4);
	(void)snprintf(key, sizeof key, "Dtss-Session-Key: %s", http_text(&reply, "key"));
	(void)snprintf(link_key, sizeof link_key, "%s", http_text(&reply, "link_key"));
}

static void create_reader(struct test_token *ret)
{
	call("POST", V2 "/tokens", admin.header, "{\"name\":\"ann\",\"role\":\"reader\"}", 201);
	tokens_adopt(ret, http_text(&reply, "token"));
}

/* With --token-file, the test's own user has no rights. */
static void setup(void)
{
	ck_assert_int_eq(close(mkstemp(token_file)), 0);
	tokens_adopt(&admin, FILE_TOKEN);
	tokens_save(&admin, token_file);
	dtssd_start(&run, "--token-file", token_file, NULL);
}

static void teardown(void)
{
	http_free(&reply);
	dtssd_clean(&run);
	ck_assert_int_eq(unlink(token_file), 0);
	memset(token_file + strlen(token_file) - 6, 'X', 6);
}

START_TEST(files_need_no_token_and_can_be_revalidated)
{
	char header[128];
	const char *tag;

	call("GET", "/", NULL, NULL, 200);
	ck_assert_ptr_nonnull(strstr(reply.headers, "Content-Type: text/html"));
	ck_assert_ptr_nonnull(strstr(reply.headers, "Content-Security-Policy: default-src 'none';"));
	call("GET", "/ui/lib/chart.js?v=1", NULL, NULL, 200);
	ck_assert_ptr_nonnull(strstr(reply.headers, "Content-Type: text/javascript"));
	tag = strstr(reply.headers, "ETag: ") + strlen("ETag: ");
	(void)snprintf(header, sizeof header, "If-None-Match: \"other\", W/%.*s", (int)strcspn(tag, "\r"), tag);
	call("GET", "/ui/lib/chart.js", header, NULL, 304);
	ck_assert_uint_eq(reply.len, 0);
	call("GET", "/", header, NULL, 200);
	call("GET", "/ui/", NULL, NULL, 307);
	ck_assert_ptr_nonnull(strstr(reply.headers, "Location: ../\r\n"));
	call("GET", "/ui/lib/chart.d.ts", NULL, NULL, 404);
	call("POST", "/", NULL, "", 405);
}
END_TEST

START_TEST(a_session_has_its_tokens_rights_until_revocation)
{
	struct test_token ann;

	create_reader(&ann);
	sign_in("token", ann.text, 200);
	ck_assert_ptr_nonnull(strstr(reply.headers, "; Max-Age=86400; HttpOnly; SameSite=Strict\r\n"));
	ck_assert_ptr_null(strstr(reply.headers, ann.text + strlen("dtss_")));
	ck_assert_int_eq(dtssd_stop(&run, SIGKILL), 128 + SIGKILL);
	dtssd_again(&run, "--token-file", token_file, NULL);
	call("GET", V2 "/whoami", cookie, NULL, 200);
	ck_assert_str_eq(http_text(&reply, "name"), "ann");
	call("POST", V2 "/tasks", cookie, SUBMIT, 403);
	call("POST", V2 "/tasks", cookie_and(admin.header), SUBMIT, 201);
	call("GET", V2 "/whoami", cookie_and("Authorization: Basic cHJveHk6cHJveHk="), NULL, 200);
	call("GET", V2 "/link", cookie, NULL, 401);
	call("POST", V2 "/tokens/ann/revoke", admin.header, "", 200);
	call("GET", V2 "/whoami", cookie, NULL, 401);
	sign_in("token", ann.text, 401);
	create_reader(&ann); /* The same name does not revive it. */
	call("GET", V2 "/whoami", cookie, NULL, 401);
}
END_TEST

START_TEST(a_session_of_the_token_file_ends_when_that_changes)
{
	struct test_token other;

	sign_in("token", " " FILE_TOKEN "\\r\\n", 200);
	call("GET", V2 "/session", cookie, NULL, 200);
	ck_assert(json_is_true(json_object_get(reply.json, "signed_in")));
	create_reader(&other);
	call("POST", V2 "/tasks", cookie, SUBMIT, 201);
	call("POST", V2 "/signout", cookie, "", 200);
	ck_assert_ptr_nonnull(strstr(reply.headers, "=; Max-Age=0;"));
	sign_in("token", FILE_TOKEN, 200);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	tokens_adopt(&other, "another-" FILE_TOKEN);
	tokens_save(&other, token_file);
	dtssd_again(&run, "--token-file", token_file, NULL);
	call("GET", V2 "/whoami", cookie, NULL, 401);
}
END_TEST

/* The second run uses a stored token. */
START_TEST(signing_out_ends_only_that_session_and_survives_a_crash)
{
	char other_cookie[sizeof cookie], other_key[sizeof key];
	struct test_token token = admin;

	if (_i)
		create_reader(&token);
	sign_in("token", token.text, 200);
	memcpy(other_cookie, cookie, sizeof cookie);
	memcpy(other_key, key, sizeof key);
	sign_in("token", token.text, 200);
	call("POST", V2 "/signout", cookie, "", 200);
	call("GET", V2 "/whoami", cookie, NULL, 401);
	ck_assert_int_eq(dtssd_stop(&run, SIGKILL), 128 + SIGKILL);
	dtssd_again(&run, "--token-file", token_file, NULL);
	call("GET", V2 "/whoami", cookie, NULL, 401);
	memcpy(key, other_key, sizeof key);
	call("GET", V2 "/whoami", other_cookie, NULL, 200);
}
END_TEST

START_TEST(a_cookie_needs_its_key_and_a_link_key_only_reads)
{
	char path[128];

	sign_in("token", FILE_TOKEN, 200);
	call("GET", V2 "/tasks", key, NULL, 401);
	(void)snprintf(key, sizeof key, "Dtss-Session-Key: %.32s", link_key);
	call("POST", V2 "/tasks", cookie, SUBMIT, 401);
	key[0] = '\0';
	call("GET", V2 "/tasks", cookie, NULL, 401);
	call("GET", V2 "/tasks?link_key=", cookie, NULL, 401);
	(void)snprintf(path, sizeof path, V2 "/tasks?link_key=%s", link_key);
	call("GET", path, cookie, NULL, 200);
	call("GET", path, NULL, NULL, 401);
	call("POST", path, cookie, SUBMIT, 401);
}
END_TEST

START_TEST(expiry_ends_a_session_and_its_open_requests)
{
	const int64_t expires_ns = dtss_now().wall_ns + INT64_C(1000000000);
	char value[SEAL_TEXT_CAP], name[128], request[2048], response[1024];
	const struct seal_secret secret = { FILE_TOKEN, strlen(FILE_TOKEN), name };
	struct session session;
	int fd;

	sign_in("token", FILE_TOKEN, 200);
	call("POST", V2 "/tasks", cookie, SUBMIT, 201);
	ck_assert_int_eq(sscanf(cookie, "Cookie: %127[^=]", name), 1);
	ck_assert_int_eq(unseal(secret, strchr(cookie, '=') + 1, &session), 0);
	session.expires_ns = expires_ns;
	ck_assert_int_eq(seal(secret, &session, value), 0);
	memcpy(strchr(cookie, '=') + 1, value, strlen(value) + 1);
	(void)snprintf(request, sizeof request, "GET " V2 "/tasks/1/log?follow=1 HTTP/1.1\r\n%s\r\n%s\r\n\r\n", key,
		       cookie_and("Host: localhost\r\nConnection: close"));
	fd = http_raw(&run, request, strlen(request));
	while (recv(fd, response, sizeof response, 0) > 0)
		continue;
	close(fd);
	ck_assert_int_ge(dtss_now().wall_ns, expires_ns);
	call("GET", V2 "/whoami", cookie, NULL, 401);
}
END_TEST

START_TEST(a_cookie_works_only_unchanged_and_from_the_same_origin)
{
	char mixed[600];

	sign_in("token", FILE_TOKEN, 200);
	call("POST", V2 "/tasks", cookie_and("Host: localhost:1\r\nOrigin: http://localhost:1"), SUBMIT, 201);
	call("POST", V2 "/tasks", cookie_and("Host: localhost:1\r\nOrigin: http://localhost:2"), SUBMIT, 403);
	call("POST", V2 "/tasks", cookie_and("Origin: null"), SUBMIT, 403);
	call("GET", V2 "/tasks", cookie_and("Sec-Fetch-Site: same-site"), NULL, 403);
	call("GET", V2 "/tasks", cookie_and("Sec-Fetch-Site: same-site\r\nSec-Fetch-Dest: document"), NULL, 200);
	call("POST", V2 "/tasks", cookie_and("Sec-Fetch-Site: same-site\r\nSec-Fetch-Dest: document"), SUBMIT, 403);
	call("GET", V2 "/tasks", cookie_and("Host: page.example"), NULL, 421);
	(void)snprintf(mixed, sizeof mixed, "Host: page.example\r\nOrigin: http://other.example\r\n%s", admin.header);
	call("POST", V2 "/tasks", mixed, SUBMIT, 201);
	(void)snprintf(mixed, sizeof mixed, "Cookie: other={\"a\": [1, 2]};%s; last", strchr(cookie, ' '));
	call("GET", V2 "/tasks", mixed, NULL, 200);
	cookie[strlen(cookie) - 1] = cookie[strlen(cookie) - 1] == '0' ? '1' : '0';
	call("GET", V2 "/tasks", cookie, NULL, 401);
	strchr(cookie, '=')[4] = '\0';
	call("GET", V2 "/tasks", cookie, NULL, 401);
}
END_TEST

START_TEST(bad_requests_to_sign_in_are_rejected)
{
	static const char body[] = "{\"token\":\"" FILE_TOKEN "\"}";
	char big[5000] = { 0 };

	sign_in("token", "wrong", 401);
	sign_in("code", "wrong", 401);
	sign_in("token", "", 401);
	sign_in("password", FILE_TOKEN, 400);
	call("POST", V2 "/session", NULL, "{\"token\":\"a\",\"code\":\"b\"}", 400);
	call("POST", V2 "/session", "Origin: http://page.example", body, 403);
	call("POST", V2 "/session", "Host: page.example", body, 421);
	call("POST", V2 "/session", "Transfer-Encoding: chunked", body, 411);
	call("POST", V2 "/session", NULL, memset(big, ' ', sizeof big - 1), 413);
	call("POST", V2 "/session", "Host: localhost\r\nOrigin: https://localhost", body, 200);
	ck_assert_ptr_nonnull(strstr(reply.headers, "; Secure\r\n"));
}
END_TEST

START_TEST(a_code_works_once_and_needs_a_bearer_token)
{
	struct test_token ann, code;

	create_reader(&ann);
	call("POST", V2 "/session/code", NULL, "", 401);
	call("POST", V2 "/session/code", ann.header, "", 200);
	tokens_adopt(&code, http_text(&reply, "code"));
	call("GET", V2 "/whoami", code.header, NULL, 401);
	sign_in("code", code.text, 200);
	sign_in("code", code.text, 401);
	call("GET", V2 "/whoami", cookie, NULL, 200);
	ck_assert_str_eq(http_text(&reply, "name"), "ann");
	call("POST", V2 "/session/code", cookie, "", 403);
	call("POST", V2 "/session/code", ann.header, "", 200);
	tokens_adopt(&code, http_text(&reply, "code"));
	call("POST", V2 "/tokens/ann/revoke", admin.header, "", 200);
	sign_in("code", code.text, 401);
}
END_TEST

Suite *suite_story_session(void)
{
	Suite *s = suite_create("story/session");
	TCase *tc = tcase_create("session");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_set_timeout(tc, 60);
	tcase_add_test(tc, files_need_no_token_and_can_be_revalidated);
	if (tls_available()) {
		tcase_add_test(tc, a_session_has_its_tokens_rights_until_revocation);
		tcase_add_test(tc, a_session_of_the_token_file_ends_when_that_changes);
		tcase_add_loop_test(tc, signing_out_ends_only_that_session_and_survives_a_crash, 0, 2);
		tcase_add_test(tc, a_cookie_needs_its_key_and_a_link_key_only_reads);
		tcase_add_test(tc, expiry_ends_a_session_and_its_open_requests);
		tcase_add_test(tc, a_cookie_works_only_unchanged_and_from_the_same_origin);
		tcase_add_test(tc, bad_requests_to_sign_in_are_rejected);
		tcase_add_test(tc, a_code_works_once_and_needs_a_bearer_token);
	}
	suite_add_tcase(s, tc);
	return s;
}
