/* SPDX-License-Identifier: MIT */
/* The routes and filters behind dashboards, with a real agent. Each test runs on SQLite, and then on PostgreSQL. */
#include <check.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/cli.h"
#include "support/ha.h"
#include "support/tls.h"
#include "support/tokens.h"

Suite *suite_story_http_summary(void);

#define V2 "/api/v2"

static struct ha h; /* On SQLite, only its cluster is used. */
static struct dtssd_run scheduler;
static struct http_reply reply;
static struct cli_run run;

static void locate(void)
{
	(void)snprintf(scheduler.url, sizeof scheduler.url, "%s", h.count ? h.members[ha_leader(&h)].url : h.c.url);
}

static void begin(int postgres)
{
	if (postgres)
		ha_open_on(&h, "postgres", NULL, 1, NULL);
	else
		cluster_open(&h.c, NULL);
	locate();
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "1", NULL);
}

static void end(void)
{
	http_free(&reply);
	cli_free(&run);
	if (h.count)
		ha_close(&h);
	else
		cluster_close(&h.c);
}

static void restart(void)
{
	if (h.count) {
		(void)ha_stop(&h, 0, SIGTERM);
		ha_start(&h, 0);
	} else {
		cluster_scheduler_kill(&h.c);
		cluster_scheduler_start(&h.c);
	}
	locate();
}

static void get(const char *path, long status)
{
	http_get(&reply, &scheduler, path);
	ck_assert_msg(reply.status == status, "%s: %ld %.300s", path, reply.status, reply.body);
}

/* In body, ' stands for ". */
static void post(const char *path, const char *body)
{
	char *json = strdup(body);

	for (char *at = json; (at = strchr(at, '\''));)
		*at = '"';
	http_post(&reply, &scheduler, path, json);
	ck_assert_msg(reply.status / 100 == 2, "%s: %ld %.300s", path, reply.status, reply.body);
	free(json);
}

static void await(uint64_t id, const char *state)
{
	json_decref(cluster_until(&h.c, id, state));
}

/* Returns one member of each element of a list, as JSON without quotes; "-" stands for a missing one. */
static const char *column(const json_t *list, const char *member)
{
	static char text[1024];
	size_t len = 0;

	ck_assert_msg(json_is_array(list), "no list in %.300s", reply.body);
	for (size_t i = 0; i < json_array_size(list); i++) {
		char *value =
			json_dumps(json_object_get(json_array_get(list, i), member), JSON_COMPACT | JSON_ENCODE_ANY);

		ck_assert_uint_lt(len + (value ? strlen(value) : 1) + 2, sizeof text);
		for (const char *at = value ? value : "-"; *at; at++)
			if (*at != '"')
				text[len++] = *at;
		text[len++] = ' ';
		free(value);
	}
	text[len ? len - 1 : 0] = '\0';
	return text;
}

#define EXPECT(list, member, expected) ck_assert_str_eq(column(json_object_get(reply.json, list), member), expected)
#define EXPECT_TASKS(query, expected) (get(V2 "/tasks?" query, 200), check_ids(query, expected))

static void check_ids(const char *query, const char *expected)
{
	const char *ids = column(json_object_get(reply.json, "tasks"), "id");

	ck_assert_msg(strcmp(ids, expected) == 0, "%s: tasks %s, expected %s", query, ids, expected);
}

static json_int_t total(const char *member)
{
	const json_t *steps = json_object_get(reply.json, member);
	json_int_t sum = 0;

	ck_assert_uint_gt(json_array_size(steps), 0);
	for (size_t i = 0; i < json_array_size(steps); i++)
		sum += json_integer_value(json_array_get(steps, i));
	return sum;
}

START_TEST(every_queue_is_counted_across_a_restart)
{
	char body[8192] = "[{'argv':['true'],'queue':'q99'},{'argv':['false'],'queue':'q99'}";

	begin(_i);
	for (int i = 0; i < 100; i++)
		(void)snprintf(body + strlen(body), sizeof body - strlen(body),
			       ",{'argv':['true'],'queue':'q%02d','hold':true}%s", i, i == 99 ? "]" : "");
	post(V2 "/tasks", body);
	await(1, "succeeded");
	await(2, "failed");
	for (int round = 0; round < 2; round++) {
		get(V2 "/queues", 200);
		ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "queues")), 100);
		ck_assert_str_eq(http_text(&reply, "next"), "");
		ck_assert_int_eq(http_int(&reply, "queues.99.tasks.all"), 3);
		ck_assert_int_eq(http_int(&reply, "queues.99.tasks.held"), 1);
		ck_assert_int_eq(http_int(&reply, "queues.99.tasks.succeeded"), 1);
		ck_assert_int_eq(http_int(&reply, "queues.99.tasks.failed"), 1);
		get(round ? V2 "/stats/series?range=day" : V2 "/stats/series", 200);
		ck_assert_int_eq(http_int(&reply, "step_ms"), round ? 300000 : 10000);
		ck_assert_int_eq(total("submitted"), round ? 0 : 102);
		ck_assert_int_eq(total("assigned"), round ? 0 : 2);
		ck_assert_int_eq(total("succeeded"), !round);
		ck_assert_int_eq(total("failed"), !round);
		if (round == 0)
			restart();
	}
	post(V2 "/tasks/2/remove", "");
	get(V2 "/queues?after=q97&limit=1", 200);
	EXPECT("queues", "name", "q98");
	ck_assert_str_eq(http_text(&reply, "next"), "q98");
	get(V2 "/queues?after=q98&limit=1", 200);
	ck_assert_int_eq(http_int(&reply, "queues.0.tasks.all"), 2);
	ck_assert_str_eq(http_text(&reply, "next"), "");
	end();
}
END_TEST

START_TEST(filters_find_finished_and_unfinished_tasks)
{
	begin(_i);
	post(V2 "/tasks",
	     "[{'name':'Load-EU','key':'k1','argv':['true']},{'name':'x','argv':['true'],'after':['Load-EU']},"
	     "{'name':'reload 100%','key':'k2','argv':['true'],'hold':true,'after':['Load-EU','x']},"
	     "{'name':'y','key':'k1','queue':'other','argv':['true'],'hold':true}]");
	await(2, "succeeded");
	EXPECT_TASKS("search=lOAD", "1 3");
	EXPECT_TASKS("search=%25", "3");
	EXPECT_TASKS("key=k1&order=newest", "4 1");
	EXPECT_TASKS("key=k", "");
	EXPECT_TASKS("depends_on=1", "2 3");
	EXPECT_TASKS("depends_on=2&order=newest", "3");
	EXPECT_TASKS("ids=4,99,1,%204,2", "1 2 4");
	EXPECT_TASKS("ids=1,2,3,4&state=held&search=load", "3");
	EXPECT_TASKS("ids=1,2,4&order=newest&limit=2", "4 2");
	ck_assert_int_eq(http_int(&reply, "next"), 2);
	EXPECT_TASKS("ids=1,2,4&order=newest&limit=2&after=2", "1");
	ck_assert_int_eq(http_int(&reply, "next"), -1);
	get(V2 "/tasks?ids=1,-2", 400);
	ck_assert_pstr_ne(strstr(http_text(&reply, "error"), "not \"-2\""), NULL);
	get(V2 "/tasks?ids=1,", 400);
	get(V2 "/tasks?ids=1&since=1h", 400);
	cli_shell(&h.c, &run, "dtss ls --search LOAD --columns id && dtss ls --key k2 --columns id");
	ck_assert_str_eq(run.out, "1\n3\n3\n");
	end();
}
END_TEST

/* Restarts the scheduler after erasing the index of the finished tasks and running more SQL. */
static void erase_index(const char *sql)
{
	char path[128];
	sqlite3 *db;

	cluster_scheduler_kill(&h.c);
	(void)snprintf(path, sizeof path, "%s/store.db", h.c.store);
	ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_exec(db, "UPDATE span SET words = zeroblob(length(words))", NULL, NULL, NULL),
			 SQLITE_OK);
	ck_assert_int_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
	cluster_scheduler_start(&h.c);
}

/* Release 0.2 does not index dependencies. All that it leaves to show that it has led is a higher epoch. */
START_TEST(dependents_are_found_after_an_older_release_has_led)
{
	begin(0);
	post(V2 "/tasks", "[{'name':'a','argv':['true']},{'argv':['true'],'after':['a']}]");
	await(2, "succeeded");
	erase_index("");
	EXPECT_TASKS("depends_on=1", ""); /* This proves that the index is used. */
	erase_index("UPDATE meta SET value = value + 1 WHERE key = 'epoch'");
	EXPECT_TASKS("depends_on=1", "2");
	restart();
	EXPECT_TASKS("depends_on=1", "2");
	end();
}
END_TEST

START_TEST(a_bulk_request_changes_only_the_selection)
{
	char path[2400] = V2 "/tasks/cancel?ids=3";

	begin(_i);
	post(V2 "/tasks",
	     "[{'argv':['true']},{'argv':['false']},{'argv':['true'],'hold':true},{'argv':['true'],'hold':true}]");
	await(1, "succeeded");
	await(2, "failed");
	for (int id = 501; id < 1000; id++)
		(void)snprintf(path + strlen(path), sizeof path - strlen(path), ",%d", id);
	post(path, "");
	ck_assert_int_eq(http_int(&reply, "done"), 1);
	(void)snprintf(path + strlen(path), sizeof path - strlen(path), ",4");
	http_post(&reply, &scheduler, path, "");
	ck_assert_int_eq(reply.status, 400);
	EXPECT_TASKS("state=held", "4");
	post(V2 "/tasks/retry?ids=1,4", "");
	ck_assert_int_eq(http_int(&reply, "found"), 1);
	EXPECT_TASKS("retried=yes", "1");
	post(V2 "/tasks/cancel?state=held&dry_run=yes", "");
	(void)snprintf(path, sizeof path, V2 "/tasks/cancel?state=held&after=%s", http_text(&reply, "start"));
	post(V2 "/tasks", "{'argv':['true'],'hold':true}");
	post(path, "");
	EXPECT_TASKS("state=held", "6");
	end();
}
END_TEST

START_TEST(a_graph_follows_retries_and_folds_arrays)
{
	begin(_i);
	post(V2 "/tasks",
	     "[{'name':'a','argv':['false'],'labels':{'group':'g'}},"
	     "{'name':'b','argv':['true'],'after':['any:a'],'labels':{'group':'g'}},"
	     "{'name':'c','argv':['true'],'after':['b'],'array':'0-2','labels':{'group':'g'}},"
	     "{'name':'d','argv':['true'],'after_group':'g','on_failure':true,'hold':true,'labels':{'group':'g'}}]");
	await(3, "succeeded");
	post(V2 "/tasks/1/retry", "");
	await(8, "failed");
	get(V2 "/groups/g/graph", 200);
	EXPECT("nodes", "id", "2 3 7 8");
	EXPECT("nodes", "after", "[8] [2] - -");
	EXPECT("nodes", "after_when", "[any] - - -");
	EXPECT("nodes", "after_group", "- - g -");
	EXPECT("nodes", "on_failure", "- - true -");
	EXPECT("nodes", "retry_of", "- - - 1");
	ck_assert_int_eq(http_int(&reply, "nodes.1.indices.succeeded"), 3);
	ck_assert_int_gt(http_int(&reply, "nodes.0.started_ms"), 1000000000000);
	ck_assert_int_ge(http_int(&reply, "nodes.0.finished_ms"), http_int(&reply, "nodes.0.started_ms"));
	ck_assert(json_is_true(json_object_get(reply.json, "complete")));
	get(V2 "/groups/none/graph", 404);
	end();
}
END_TEST

static void submit_held(const char *group, int count)
{
	char *body = NULL;
	size_t len;
	FILE *out = open_memstream(&body, &len);

	for (int i = 0; i < count; i++)
		(void)fprintf(out, "%c{'argv':['true'],'hold':true,'labels':{'group':'%s'}}", i ? ',' : '[', group);
	ck_assert_int_eq(fputs("]", out) < 0 || fclose(out), 0);
	post(V2 "/tasks", body);
	free(body);
}

START_TEST(an_array_keeps_its_edges_and_counts_after_the_retry_of_an_index)
{
	begin(_i);
	post(V2 "/tasks", "[{'name':'a','argv':['true'],'labels':{'group':'g'}},"
			  "{'name':'b','argv':['false'],'after':['any:a'],'array':'0-2','labels':{'group':'g'}}]");
	await(2, "failed");
	post(V2 "/tasks/3/retry", "");
	await(6, "failed");
	get(V2 "/groups/g/graph", 200);
	EXPECT("nodes", "id", "1 6");
	EXPECT("nodes", "after", "- [1]");
	EXPECT("nodes", "after_when", "- [any]");
	get(V2 "/failures", 200);
	EXPECT("failures", "task", "6");
	ck_assert_int_eq(http_int(&reply, "failures.0.indices.failed"), 3);
	end();
}
END_TEST

START_TEST(a_large_graph_is_cut_and_says_so)
{
	begin(_i);
	submit_held("g", 1000);
	get(V2 "/groups/g/graph", 200);
	ck_assert_int_eq(http_int(&reply, "nodes.999.id"), 1000);
	ck_assert(json_is_true(json_object_get(reply.json, "complete")));
	ck_assert_uint_lt(reply.len, 100000);
	submit_held("g", 4001);
	get(V2 "/groups/g/graph", 200);
	ck_assert_uint_le(json_array_size(json_object_get(reply.json, "nodes")), 5000);
	ck_assert(json_is_false(json_object_get(reply.json, "complete")));
	end();
}
END_TEST

START_TEST(groups_are_listed_by_their_latest_activity)
{
	begin(_i);
	submit_held("b", 1);
	submit_held("c", 1);
	submit_held("a", 1);
	submit_held("d", 1);
	post(V2 "/tasks/4/cancel", "");
	post(V2 "/tasks/1/cancel", "");
	post(V2 "/tasks/3/cancel", "");
	restart();
	get(V2 "/groups?order=newest", 200);
	EXPECT("groups", "name", "c a b d");
	get(V2 "/groups?order=newest&after=a&limit=1", 200);
	EXPECT("groups", "name", "b");
	ck_assert_str_eq(http_text(&reply, "next"), "b");
	end();
}
END_TEST

static void fail_task(const char *body)
{
	post(V2 "/tasks", body);
	await((uint64_t)http_int(&reply, "id"), "failed");
}

START_TEST(failures_are_grouped_by_name_and_cause)
{
	struct test_token admin, reader;

	begin(_i);
	fail_task("{'name':'load','argv':['false']}");
	fail_task("{'name':'load','argv':['sh','-c','kill -9 $$'],'queue':'q'}");
	fail_task("{'name':'load','argv':['sh','-c','echo no table >&2; exit 3']}");
	fail_task("{'name':'fixed','argv':['false']}");
	post(V2 "/tasks/4/retry", "");
	await(5, "failed");
	fail_task("{'name':'many','argv':['false'],'array':'0-2'}");
	get(V2 "/failures", 200);
	EXPECT("failures", "name", "many fixed load load");
	EXPECT("failures", "count", "1 1 2 1");
	EXPECT("failures", "task", "6 5 3 2");
	EXPECT("failures", "exit_code", "- 1 3 -");
	ck_assert_ptr_null(json_object_get(json_array_get(json_object_get(reply.json, "failures"), 1), "indices"));
	ck_assert_str_eq(http_text(&reply, "failures.3.cause"), "signal");
	ck_assert_pstr_ne(strstr(http_text(&reply, "failures.2.detail"), "no table"), NULL);
	ck_assert_int_eq(http_int(&reply, "count"), 5);
	ck_assert(json_is_true(json_object_get(reply.json, "complete")));
	get(V2 "/failures?since=2099-01-01T00:00:00Z", 200);
	EXPECT("failures", "name", "");
	get(V2 "/failures?since=yesterday", 400);
	if (_i == 0 && tls_available()) {
		tokens_create(&admin, scheduler.url, "boss", "admin", NULL);
		tokens_create(&reader, scheduler.url, "viewer", "reader", "\"queues\":[\"q\"]");
		http_call(&reply, &scheduler, "GET", V2 "/failures", reader.header, NULL, 0);
		EXPECT("failures", "task", "2");
	}
	end();
}
END_TEST

START_TEST(runs_show_the_latest_retry_of_each_task)
{
	begin(_i);
	post(V2 "/schedules", "{'name':'n','cron':'@yearly','overlap':'allow','tasks':["
			      "{'name':'a','argv':['false']},{'name':'b','argv':['true']}]}");
	get(V2 "/schedules/n/runs", 200);
	EXPECT("runs", "slot", "");
	post(V2 "/schedules/n/fire?slot=2020-01-01T00:00:00Z", "");
	post(V2 "/schedules/n/fire?slot=2021-01-01T00:00:00Z", "");
	post(V2 "/schedules/n/fire?slot=2022-01-01T00:00:00Z", "");
	await(1, "failed");
	await(3, "failed");
	post(V2 "/tasks/1/retry", "");
	post(V2 "/tasks/3/retry", "");
	get(V2 "/schedules/n/runs?limit=2", 200);
	EXPECT("runs", "slot", "2022-01-01T00:00:00Z 2021-01-01T00:00:00Z");
	EXPECT("runs", "group", "n@5 n@3");
	ck_assert_str_eq(column(json_object_get(json_array_get(json_object_get(reply.json, "runs"), 1), "tasks"), "id"),
			 "8 4");
	ck_assert(json_is_true(json_object_get(reply.json, "more")));
	get(V2 "/schedules/n/runs?limit=3", 200);
	ck_assert_int_eq(http_int(&reply, "runs.2.tasks.0.id"), 7);
	ck_assert(json_is_false(json_object_get(reply.json, "more")));
	get(V2 "/schedules/none/runs", 404);
	end();
}
END_TEST

static long long header(const char *name)
{
	const char *at = strstr(reply.headers, name);

	ck_assert_msg(at != NULL, "no %s in %s", name, reply.headers);
	return strtoll(at + strlen(name) + 1, NULL, 10);
}

static void expect_tail(const char *path, long long offset, const char *body, long long size)
{
	get(path, 200);
	ck_assert_msg(header("Dtss-Offset") == offset && strcmp(reply.len ? reply.body : "", body) == 0 &&
			      header("Dtss-Size") == size,
		      "%s: %s%.100s", path, reply.headers, reply.len ? reply.body : "");
}

/* The output of seq 100000 has 588895 bytes. */
START_TEST(a_tail_is_a_window_of_the_output)
{
	char body[512];

	begin(_i);
	(void)snprintf(
		body, sizeof body,
		"[{'argv':['sh','-c','seq 100000; %s step --keep one -- echo hi >&2; exit 1']},{'argv':['true'],'hold':true}]",
		program_path("dtss"));
	post(V2 "/tasks", body);
	await(1, "failed");
	expect_tail(V2 "/tasks/1/tail?bytes=13", 588882, "99999\n100000\n", 588895);
	ck_assert_int_eq(header("Dtss-Attempt"), 1);
	ck_assert_int_eq(header("Dtss-Ended"), 1);
	expect_tail(V2 "/tasks/1/tail?after=588888", 588888, "100000\n", 588895);
	expect_tail(V2 "/tasks/1/tail?after=588895", 588895, "", 588895);
	expect_tail(V2 "/tasks/1/tail?after=999999999", 588895, "", 588895);
	expect_tail(V2 "/tasks/1/tail?before=4", 0, "1\n2\n", 588895);
	expect_tail(V2 "/tasks/1/tail?stream=stderr", 0, "hi\n", 3);
	get(V2 "/tasks/1/tail?bytes=1048576", 200);
	ck_assert_uint_eq(reply.len, 588895);
	expect_tail(V2 "/tasks/2/tail", 0, "", 0);
	ck_assert_int_eq(header("Dtss-Attempt") + header("Dtss-Ended"), 0);
	get(V2 "/tasks/1/tail?attempt=2", 404);
	ck_assert_str_eq(http_text(&reply, "error"), "there is no attempt 2 of task 1");
	get(V2 "/tasks/3/tail", 404);
	get(V2 "/tasks/1/tail?after=5&before=4", 400);
	get(V2 "/tasks/1/steps", 200);
	EXPECT("steps", "name", "one");
	EXPECT("steps", "bytes", "3");
	end();
}
END_TEST

START_TEST(a_tail_skips_the_output_that_was_not_stored)
{
	begin(_i);
	post(V2 "/tasks", "{'argv':['sh','-c','seq 100000; exec sleep 600'],'output_max':100000}");
	do /* The test's time limit ends this loop. */
		get(V2 "/tasks/1/tail?bytes=0", 200);
	while (header("Dtss-Size") < 588895);
	for (int ended = 0; ended < 2; ended++) {
		char path[96];

		expect_tail(V2 "/tasks/1/tail?bytes=7", 588888, "100000\n", 588895);
		ck_assert_int_eq(header("Dtss-Ended"), ended);
		get(V2 "/tasks/1/tail?after=10&bytes=1048576", 200);
		ck_assert_int_gt(header("Dtss-Offset"), 100000);
		ck_assert_int_eq(header("Dtss-Offset") + (long long)reply.len, 588895);
		(void)snprintf(path, sizeof path, V2 "/tasks/1/tail?bytes=1048576&before=%lld", header("Dtss-Offset"));
		get(path, 200);
		ck_assert_int_eq(header("Dtss-Offset"), 0);
		ck_assert_uint_le(reply.len, 100000);
		ck_assert_int_eq(strncmp(reply.body, "1\n2\n", 4), 0);
		if (ended)
			break;
		post(V2 "/tasks/1/cancel", "");
		do
			get(V2 "/tasks/1/tail?bytes=0", 200);
		while (!header("Dtss-Ended"));
	}
	end();
}
END_TEST

Suite *suite_story_http_summary(void)
{
	Suite *s = suite_create("story/http_summary");
	TCase *tc = tcase_create("stores");
	const int stores = 1 + postgres_available();

	tcase_set_timeout(tc, 120);
	tcase_add_loop_test(tc, every_queue_is_counted_across_a_restart, 0, stores);
	tcase_add_loop_test(tc, filters_find_finished_and_unfinished_tasks, 0, stores);
	tcase_add_test(tc, dependents_are_found_after_an_older_release_has_led);
	tcase_add_loop_test(tc, a_bulk_request_changes_only_the_selection, 0, stores);
	tcase_add_loop_test(tc, a_graph_follows_retries_and_folds_arrays, 0, stores);
	tcase_add_loop_test(tc, an_array_keeps_its_edges_and_counts_after_the_retry_of_an_index, 0, stores);
	tcase_add_loop_test(tc, a_large_graph_is_cut_and_says_so, 0, 1);
	tcase_add_loop_test(tc, groups_are_listed_by_their_latest_activity, 0, stores);
	tcase_add_loop_test(tc, failures_are_grouped_by_name_and_cause, 0, stores);
	tcase_add_loop_test(tc, runs_show_the_latest_retry_of_each_task, 0, stores);
	tcase_add_loop_test(tc, a_tail_is_a_window_of_the_output, 0, stores);
	tcase_add_loop_test(tc, a_tail_skips_the_output_that_was_not_stored, 0, stores);
	suite_add_tcase(s, tc);
	return s;
}
