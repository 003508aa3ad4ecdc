/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "support/fixture/http.h"

/* The API as people use it, each test with a dtssd of its own. */

#define TASKS "/api/v2/tasks"

static void submit(const char *body, long status)
{
	http_post(&reply, &run, TASKS, body);
	ck_assert_msg(reply.status == status, "%ld %s", reply.status, reply.body);
}

START_TEST(a_task_keeps_all_that_it_was_given)
{
	static const char body[] =
		"{\"name\":\"n\",\"key\":\"k\",\"queue\":\"q\",\"argv\":[\"a\",\"\",\"c\"],\"env\":{\"A\":\"1\"},\"cwd\":\"/tmp\","
		"\"tags\":[\"gpu\"],\"resources\":{\"memory_mb\":512},\"priority\":-5,\"not_before\":\"2099-01-02T03:04:05.678+01:00\","
		"\"timeout_ms\":1000,\"start_deadline_ms\":999999999,\"retry\":{\"attempts_max\":3,\"lost_max\":2,\"backoff_ms_min\":1,"
		"\"backoff_ms_max\":2,\"multiplier\":1.5,\"jitter\":false,\"rules\":[{\"on\":[\"exit\",\"timeout\"],\"exit_min\":1,"
		"\"exit_max\":3,\"action\":\"ignore\"}]},\"labels\":{\"l\":\"v\"}}";
	json_t *sent = json_loads(body, 0, NULL), *member;
	const char *name;

	submit(body, 201);
	json_object_foreach (sent, name, member)
		if (strcmp(name, "not_before") != 0)
			ck_assert_msg(json_equal(json_object_get(reply.json, name), member), "%s: %s", name,
				      reply.body);
	ck_assert_str_eq(http_text(&reply, "not_before"), "2099-01-02T02:04:05.678Z");
	ck_assert_str_eq(http_text(&reply, "state"), "delayed");
	ck_assert_int_eq(http_int(&reply, "id"), 1);
	submit(body, 200); /* the key is known, and it is the same task */
	ck_assert_int_eq(http_int(&reply, "id"), 1);
	json_decref(sent);
}
END_TEST

START_TEST(an_array_is_taken_whole_or_not_at_all)
{
	submit("[{\"argv\":[\"true\"]},{\"argv\":[\"true\"],\"after\":[77]}]", 404);
	submit("[{\"argv\":[\"true\"]},{\"argv\":[]}]", 400);
	ck_assert_str_eq(http_text(&reply, "field"), "[1].argv");
	http_get(&reply, &run, TASKS);
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 0);
	submit("[{\"argv\":[\"true\"],\"key\":\"k\"},{\"argv\":[\"false\"],\"key\":\"k\"}]", 409);
	ck_assert_str_eq(http_text(&reply, "error"), "[1].key: expected a key that is unique within this request");
	submit("[{\"argv\":[\"true\"]},{\"argv\":[\"false\"]}]", 201);
	ck_assert_int_eq(http_int(&reply, "tasks.0.id") + 1, http_int(&reply, "tasks.1.id"));
	ck_assert_str_eq(http_text(&reply, "tasks.1.argv.0"), "false");
}
END_TEST

START_TEST(ten_thousand_at_once)
{
	json_t *array = json_array(), *task = json_pack("{s:[s]}", "argv", "true");
	char *body;

	for (int i = 0; i < DTSS_SUBMIT_MANY_MAX; i++)
		json_array_append(array, task);
	body = json_dumps(array, JSON_COMPACT);
	submit(body, 201);
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), DTSS_SUBMIT_MANY_MAX);
	free(body);
	json_array_append(array, task);
	body = json_dumps(array, JSON_COMPACT);
	submit(body, 400);
	ck_assert_str_eq(http_text(&reply, "code"), "TOO_BIG");
	free(body);
	json_decref(array);
	json_decref(task);
}
END_TEST

START_TEST(lists_go_on_where_they_ended)
{
	submit("[{\"argv\":[\"a\"],\"queue\":\"q\",\"labels\":{\"l\":\"1\"}},{\"argv\":[\"b\"],\"name\":\"n\"},"
	       "{\"argv\":[\"c\"],\"labels\":{\"l\":\"2\"}}]",
	       201);
	http_post(&reply, &run, TASKS "/2/cancel", "");
	ck_assert_str_eq(http_text(&reply, "state"), "cancelled");
	http_get(&reply, &run, TASKS "?limit=2");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 1);
	ck_assert_int_eq(http_int(&reply, "tasks.1.id"), 2);
	ck_assert_int_eq(http_int(&reply, "next"), 2);
	http_get(&reply, &run, TASKS "?limit=2&after=2");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 3);
	ck_assert(json_is_null(json_object_get(reply.json, "next")));
	http_get(&reply, &run, TASKS "?state=cancelled,succeeded");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 2);
	http_get(&reply, &run, TASKS "?queue=q");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 1);
	http_get(&reply, &run, TASKS "?name=n");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 2);
	http_get(&reply, &run, TASKS "?label=l=2");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 3);
	http_get(&reply, &run, TASKS "?label=l");
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 2);
}
END_TEST

START_TEST(lists_begin_at_either_end)
{
	submit("[{\"argv\":[\"a\"]},{\"argv\":[\"b\"]},{\"argv\":[\"c\"]}]", 201);
	http_post(&reply, &run, TASKS "/2/cancel", "");
	http_post(&reply, &run, TASKS "/1/cancel", "");
	http_get(&reply, &run, TASKS "?order=newest&limit=2");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 3);
	ck_assert_int_eq(http_int(&reply, "tasks.1.id"), 2);
	ck_assert_int_eq(http_int(&reply, "next"), 2);
	http_get(&reply, &run, TASKS "?order=newest&limit=2&after=2");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 1);
	ck_assert(json_is_null(json_object_get(reply.json, "next")));
	http_get(&reply, &run, TASKS "?since=1h&limit=1"); /* by when they finished */
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 2);
	ck_assert_int_eq(http_int(&reply, "next"), 2);
	http_get(&reply, &run, TASKS "?since=1h&limit=1&after=2");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 1);
	http_get(&reply, &run, TASKS "?since=1h&order=newest");
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 1);
	ck_assert_int_eq(http_int(&reply, "tasks.1.id"), 2);
	http_get(&reply, &run, TASKS "?until=1h");
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 0);
	http_get(&reply, &run, TASKS "?since=2020-01-01T00:00:00Z&until=2099-01-01T00:00:00Z&cause=cancel");
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 2);
	http_get(&reply, &run, TASKS "?cause=exit,timeout");
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 0);
	http_get(&reply, &run, TASKS "?since=yesterday");
	ck_assert_ptr_nonnull(strstr(http_text(&reply, "error"), "since: expected a time such as"));
}
END_TEST

START_TEST(lists_tell_who_worked_on_what)
{
	http_beat(&reply, &run, "w1", 1, 0, "[]", "[]");
	submit("[{\"argv\":[\"a\"],\"tags\":[\"w1\"]},{\"argv\":[\"b\"],\"tags\":[\"w2\"]}]", 201);
	http_get(&reply, &run, TASKS "?worker=w1");
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 1);
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 1);
	http_get(&reply, &run, TASKS "?worker=w2");
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 0);
}
END_TEST

START_TEST(hold_and_release)
{
	submit("{\"argv\":[\"true\"],\"hold\":true}", 201);
	ck_assert_str_eq(http_text(&reply, "state"), "held");
	http_post(&reply, &run, TASKS "/1/release", "");
	ck_assert_str_eq(http_text(&reply, "state"), "ready");
	http_post(&reply, &run, TASKS "/1/hold", "");
	ck_assert_str_eq(http_text(&reply, "state"), "held");
}
END_TEST

START_TEST(explain_says_what_is_missing)
{
	http_beat(&reply, &run, "gpu", 1, 0, "[]", "[]");
	submit("{\"argv\":[\"true\"],\"tags\":[\"gpuu\"]}", 201);
	http_get(&reply, &run, TASKS "/1/explain");
	ck_assert_str_eq(http_text(&reply, "text"), "no worker has tag \"gpuu\" (did you mean \"gpu\"?)");
	ck_assert_str_eq(http_text(&reply, "why"), "no_tag");
	ck_assert_str_eq(http_text(&reply, "near"), "gpu");
}
END_TEST

START_TEST(workers_are_shown_and_cordoned)
{
	http_beat(&reply, &run, "a", 1, 0, "[]", "[]");
	http_post(&reply, &run, "/api/v2/workers/a/cordon", "");
	ck_assert_int_eq(reply.status, 200);
	http_post(&reply, &run, "/api/v2/workers/a/drain", "");
	ck_assert_int_eq(reply.status, 200);
	http_get(&reply, &run, "/api/v2/workers");
	ck_assert_str_eq(http_text(&reply, "workers.0.name"), "a");
	ck_assert_str_eq(http_text(&reply, "workers.0.status"), "online");
	ck_assert(json_is_true(json_object_get(json_array_get(json_object_get(reply.json, "workers"), 0), "cordoned")));
	submit("{\"argv\":[\"true\"]}", 201);
	http_get(&reply, &run, TASKS "/1/explain");
	ck_assert_str_eq(http_text(&reply, "why"), "not_online");
	http_post(&reply, &run, "/api/v2/workers/a/uncordon", "");
	http_beat(&reply, &run, "a", 2, 3000, "[]", "[]");
	ck_assert_int_eq(http_int(&reply, "assign.0.task"), 1);
}
END_TEST

Suite *suite_story_http_v2(void);
/* As a program that watches: on and on after the last line. */
START_TEST(events_go_on_where_the_last_answer_ended)
{
	json_t *line;

	submit("{\"argv\":[\"true\"]}", 201);
	http_get(&reply, &run, "/api/v2/events");
	ck_assert_int_eq(reply.status, 200);
	line = json_loads(reply.body, JSON_DISABLE_EOF_CHECK, NULL);
	ck_assert_int_eq(json_integer_value(json_object_get(line, "seq")), 1);
	ck_assert_str_eq(json_string_value(json_object_get(line, "type")), "lead");
	json_decref(line);
	http_get(&reply, &run, "/api/v2/events?after=1&limit=1");
	line = json_loads(reply.body, 0, NULL);
	ck_assert_int_eq(json_integer_value(json_object_get(line, "seq")), 2);
	ck_assert_int_eq(json_integer_value(json_object_get(line, "task")), 1);
	ck_assert_str_eq(json_string_value(json_object_get(line, "to")), "ready");
	json_decref(line);
	http_get(&reply, &run, "/api/v2/events?after=2");
	ck_assert_int_eq(reply.status, 200);
	ck_assert_ptr_null(reply.body);                   /* no line */
	http_get(&reply, &run, "/api/v2/events?after=3"); /* of another store */
	ck_assert_int_eq(reply.status, 410);
	ck_assert_str_eq(http_text(&reply, "code"), "COMPACTED");
	ck_assert_str_eq(http_text(&reply, "expected"), "at most 2, the number of the latest event in this store");
}
END_TEST

/* As monitors ask, and curl -I. The connection serves further requests, so no byte of a body was sent. */
START_TEST(head_is_get_without_the_body)
{
	static const char *const paths[] = { "/healthz",        "/readyz",       TASKS,
					     TASKS "/1",        TASKS "/1/log",  TASKS "/1/explain",
					     "/api/v2/workers", "/api/v2/stats", "/api/v2/events?after=0",
					     "/api/v1/workers", TASKS "/99",     "/nowhere" };
	char request[256], answer[4096];

	submit("{\"argv\":[\"true\"]}", 201);
	for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
		long status;
		int fd;

		http_get(&reply, &run, paths[i]);
		status = reply.status;
		http_call(&reply, &run, "HEAD", paths[i], NULL, NULL, 0);
		ck_assert_msg(reply.status == status, "%s: %ld, not %ld", paths[i], reply.status, status);
		ck_assert_uint_eq(reply.len, 0);
		ck_assert_ptr_nonnull(strstr(reply.headers, "Date: "));
		snprintf(request, sizeof request,
			 "HEAD %s HTTP/1.1\r\nHost: localhost\r\n\r\nHEAD /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n",
			 paths[i]);
		fd = http_raw(&run, request, strlen(request));
		ck_assert_msg(http_raw_until(fd, answer, sizeof answer, "\r\n\r\nHTTP/1.1 200 OK\r\n"), "%s: %s",
			      paths[i], answer);
		close(fd);
	}
	http_call(&reply, &run, "HEAD", TASKS "/1/cancel", NULL, NULL, 0);
	ck_assert_int_eq(reply.status, 405);
}
END_TEST

Suite *suite_story_http_v2(void)
{
	Suite *suite = suite_create("story/http_v2");
	TCase *tc = tcase_create("v2");

	tcase_add_checked_fixture(tc, http_setup, http_teardown);
	tcase_add_test(tc, a_task_keeps_all_that_it_was_given);
	tcase_add_test(tc, an_array_is_taken_whole_or_not_at_all);
	tcase_add_test(tc, ten_thousand_at_once);
	tcase_add_test(tc, lists_go_on_where_they_ended);
	tcase_add_test(tc, lists_begin_at_either_end);
	tcase_add_test(tc, lists_tell_who_worked_on_what);
	tcase_add_test(tc, hold_and_release);
	tcase_add_test(tc, explain_says_what_is_missing);
	tcase_add_test(tc, events_go_on_where_the_last_answer_ended);
	tcase_add_test(tc, workers_are_shown_and_cordoned);
	tcase_add_test(tc, head_is_get_without_the_body);
	suite_add_tcase(suite, tc);
	return suite;
}
