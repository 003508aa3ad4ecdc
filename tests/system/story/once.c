/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/cli.h"
#include "support/dtssd.h"
#include "support/proxy.h"

Suite *suite_story_once(void);

/* S30: a connection that is cut between a request and its answer does nothing twice. */
#define TASKS "/api/v2/tasks"

/* ---- dtss, through a proxy that loses the first answer ---- */

static struct cluster c;
static struct proxy p;
static struct cli_run run;

static void open_all(void)
{
	cluster_open(&c, "store = memory\n");
	proxy_open(&p, c.url);
}

static void close_all(void)
{
	cli_free(&run);
	cluster_close(&c);
	proxy_close(&p);
}

/* The scheduler does it, and nobody hears of it. */
static void cut(const char *verb, const char *operand)
{
	proxy_cut(&p, 1);
	cli(&c, &run, "--url", p.url, verb, operand, NULL);
	ck_assert_msg(run.status == 0, "%s: %s", verb, run.err);
	ck_assert_ptr_nonnull(strstr(run.err, "); retrying (press Ctrl-C to stop)"));
}

static long long submitted(void)
{
	json_t *stats = cluster_call(&c, "GET", "/api/v2/stats", NULL, NULL);
	long long count = cluster_number(json_object_get(stats, "totals"), "submitted");

	json_decref(stats);
	return count;
}

static void expect_state(uint64_t id, const char *state)
{
	json_decref(cluster_until(&c, id, state));
}

START_TEST(each_verb_is_done_once)
{
	cut("submit", "true");
	ck_assert_str_eq(run.out, "1\n");
	cut("hold", "1");
	expect_state(1, "held");
	cut("release", "1");
	expect_state(1, "ready");
	cut("cancel", "1");
	expect_state(1, "cancelled");
	cut("retry", "1");
	ck_assert_str_eq(run.out, "2\n");
	ck_assert_int_eq(submitted(), 2);
	(void)cluster_agent(&c, CLUSTER_SAME, "w", NULL);
	cluster_agent_online(&c, "w");
	cut("drain", "w");
	cut("cordon", "w");
	cut("uncordon", "w");
}
END_TEST

/* Nobody can say whether it was done; so it is not asked for again. */
START_TEST(a_scheduler_that_does_not_name_its_release_is_asked_once)
{
	cli(&c, &run, "submit", "true", NULL);
	cli(&c, &run, "cancel", "1", NULL);
	proxy_first(&p);
	proxy_cut(&p, 1);
	cli(&c, &run, "--url", p.url, "retry", "1", NULL);
	ck_assert_int_eq(run.status, 1);
	ck_assert_ptr_nonnull(strstr(run.err, "the scheduler may have applied the request anyway"));
	ck_assert_int_eq(submitted(), 2);
}
END_TEST

START_TEST(a_bulk_command_reports_that_it_may_have_acted)
{
	cli(&c, &run, "submit", "true", NULL);
	proxy_cut_after(&p, "dry_run=no");
	cli(&c, &run, "--url", p.url, "cancel", "--all", "--yes", NULL);
	ck_assert_int_eq(run.status, 1);
	ck_assert_msg(strstr(run.err, "some tasks may have been changed anyway") != NULL, "%s", run.err);
	expect_state(1, "cancelled");
}
END_TEST

/* ---- the header itself ---- */

static struct dtssd_run server;
static struct http_reply reply;

static void start(void)
{
	dtssd_start(&server, NULL);
}

static void stop(void)
{
	http_free(&reply);
	dtssd_clean(&server);
}

static void post(const char *path, const char *key, const char *body, long status)
{
	char header[600] = "";

	if (key)
		snprintf(header, sizeof header, "Idempotency-Key: %s", key);
	http_call(&reply, &server, "POST", path, key ? header : NULL, body, body ? strlen(body) : 0);
	ck_assert_msg(reply.status == status, "%ld %s", reply.status, reply.body);
}

START_TEST(a_repetition_has_the_answer_of_the_first)
{
	static const char task[] = "{\"argv\":[\"true\"]}", many[] = "[{\"argv\":[\"a\"]},{\"argv\":[\"b\"]}]";

	post(TASKS, "\"c/1\"", task, 201);
	ck_assert_int_eq(http_int(&reply, "id"), 1);
	post(TASKS, "c/1", task, 201); /* quotes are no part of it */
	ck_assert_int_eq(http_int(&reply, "id"), 1);
	post(TASKS, "\"c/2\"", many, 201);
	post(TASKS "/1/cancel", "\"c/3\"", NULL, 200);
	post(TASKS "/1/retry", "\"c/4\"", NULL, 201);
	ck_assert_int_eq(http_int(&reply, "id"), 4);
	ck_assert_int_eq(dtssd_stop(&server, SIGKILL), 128 + SIGKILL);
	dtssd_again(&server, NULL);
	post(TASKS "/1/retry", "\"c/4\"", NULL, 201);
	ck_assert_int_eq(http_int(&reply, "id"), 4);
	post(TASKS "/1/cancel", "\"c/3\"", NULL, 200);
	ck_assert_str_eq(http_text(&reply, "state"), "cancelled");
	post(TASKS, "\"c/2\"", many, 201);
	ck_assert_int_eq(json_array_size(json_object_get(reply.json, "tasks")), 2);
	ck_assert_int_eq(
		json_integer_value(json_object_get(json_array_get(json_object_get(reply.json, "tasks"), 1), "id")), 3);
	post(TASKS, NULL, task, 201);
	ck_assert_int_eq(http_int(&reply, "id"), 5);
}
END_TEST

START_TEST(a_key_has_one_request)
{
	char longer[300];

	post(TASKS, "k", "{\"argv\":[\"true\"]}", 201);
	post(TASKS, "k", "{\"argv\":[\"false\"]}", 422);
	ck_assert_str_eq(http_text(&reply, "code"), "REUSED");
	ck_assert_str_eq(http_text(&reply, "field"), "Idempotency-Key");
	post(TASKS "/1/cancel", "k", NULL, 422);
	post(TASKS "/1/cancel", "\"\"", NULL, 400);
	memset(longer, 'k', sizeof longer - 1);
	longer[sizeof longer - 1] = '\0';
	post(TASKS "/1/cancel", longer, NULL, 400);
	post(TASKS "/1/cancel", "k\r\nIdempotency-Key: l", NULL, 400);
	http_get(&reply, &server, TASKS "/1");
	ck_assert_str_eq(http_text(&reply, "state"), "ready");
	/* what was refused is asked anew */
	post(TASKS "/2/cancel", "m", NULL, 404);
	post(TASKS, "n", "{\"argv\":[\"true\"]}", 201);
	post(TASKS "/2/cancel", "m", NULL, 200);
	/* a question has no use for it */
	http_call(&reply, &server, "GET", TASKS "/1", "Idempotency-Key: k", NULL, 0);
	ck_assert_int_eq(reply.status, 200);
}
END_TEST

/* Lines as they are, over a connection that nobody reads the answer from, and again. */
START_TEST(lines_go_on_where_they_were_cut_off)
{
	enum { LINES = 3000 };
	static const char line[] = "{\"argv\":[\"true\"]}\n";
	char *request = malloc(LINES * sizeof line + 300), *answer = calloc(1, 1 << 22);
	int len = sprintf(request,
			  "POST " TASKS " HTTP/1.1\r\nHost: localhost\r\nIdempotency-Key: \"c/1\"\r\n"
			  "Content-Type: application/x-ndjson\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n",
			  LINES * (sizeof line - 1));
	int fd;

	for (int i = 0; i < LINES; i++)
		len += sprintf(request + len, "%s", line);
	close(http_raw(&server, request, (size_t)len));
	fd = http_raw(&server, request, (size_t)len);
	ck_assert_int_eq(http_raw_until(fd, answer, 1 << 22, "\"id\":3000,"), 1);
	close(fd);
	http_get(&reply, &server, "/api/v2/stats");
	ck_assert_int_eq(http_int(&reply, "totals.submitted"), LINES);
	free(request);
	free(answer);
}
END_TEST

Suite *suite_story_once(void)
{
	Suite *s = suite_create("story_once");
	TCase *t = tcase_create("dtss");

	tcase_set_timeout(t, 120);
	tcase_add_checked_fixture(t, open_all, close_all);
	tcase_add_test(t, each_verb_is_done_once);
	tcase_add_test(t, a_scheduler_that_does_not_name_its_release_is_asked_once);
	tcase_add_test(t, a_bulk_command_reports_that_it_may_have_acted);
	suite_add_tcase(s, t);
	t = tcase_create("header");
	tcase_set_timeout(t, 120);
	tcase_add_checked_fixture(t, start, stop);
	tcase_add_test(t, a_repetition_has_the_answer_of_the_first);
	tcase_add_test(t, a_key_has_one_request);
	tcase_add_test(t, lines_go_on_where_they_were_cut_off);
	suite_add_tcase(s, t);
	return s;
}
