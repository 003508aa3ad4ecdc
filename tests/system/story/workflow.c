/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "support/dtssd.h"
#include "support/fixture/script.h"

Suite *suite_story_workflow(void);

/* Tasks that wait for others, as people write them down. */

/* ---- dtss ---- */

static void open_cluster(void)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", NULL);
	cluster_agent_online(&c, "one");
}

START_TEST(a_failure_is_cleaned_up_and_a_start_is_enough)
{
	cli_shell(
		&c, &run,
		"a=$(dtss submit -- false); c=$(dtss submit --after notok:$a -- echo cleaned);"
		"n=$(dtss submit --after $a -- echo never); dtss wait $c; dtss logs $c; dtss why $n;"
		"r=$(dtss submit -- sh -c 'until [ -e go ]; do sleep 0.01; done'); s=$(dtss submit --cwd . --after started:$r -- touch go);"
		"dtss submit --cwd . --after any:$r --wait -- true");
	ck_assert_ptr_nonnull(strstr(run.out, "cleaned\nthe task has ended: skipped, because task 1 failed\n"));
	ck_assert_int_eq(run.status, 0);
}
END_TEST

START_TEST(why_says_what_each_waits_for)
{
	expect("a=$(dtss submit --hold -- true); b=$(dtss submit --hold -- true);"
	       "dtss why $(dtss submit --after notok:$a -- true);"
	       "dtss why $(dtss submit --after $a --after started:$b -- true); dtss release $a; dtss wait $a; dtss why 3",
	       "waits for task 1 to fail\nwaits for 2 tasks: 1 to succeed, 2 to start\n"
	       "the task has ended: skipped, because task 1 succeeded\n");
	cli(&c, &run, "submit", "--after", "maybe:1", "--", "true", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "--after: unknown condition \"maybe\""));
}
END_TEST

START_TEST(one_runs_at_a_time)
{
	expect("for i in 1 2 3; do dtss submit --name b --singleton --cwd . -- sh -c 'mkdir one && rmdir one'; done;"
	       "dtss wait --name b; dtss submit --singleton -- true",
	       "1\n2\n3\n");
	ck_assert_ptr_nonnull(strstr(run.err, "--singleton needs a task name; add --name NAME"));
	cli_shell(&c, &run,
		  "dtss schedule add --cron '0 0 1 1 *' --name yearly --singleton -- true"); /* they have its name */
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "ls", "--name", "b", "--state", "succeeded", "--columns", "id", NULL);
	ck_assert_str_eq(run.out, "1\n2\n3\n");
}
END_TEST

/* With keys of its own, so that it may be sent again. */
START_TEST(a_file_names_its_tasks)
{
	expect("echo '[{\"name\":\"load\",\"argv\":[\"false\"],\"after\":[\"extract\"]},"
	       "{\"name\":\"extract\",\"argv\":[\"true\"]},"
	       "{\"name\":\"alarm\",\"argv\":[\"echo\",\"wake up\"],\"after\":[\"notok:load\"]}]' >flow.json;"
	       "dtss submit --key night --allow missed_failure --file flow.json; dtss wait --name alarm; dtss logs 3;"
	       "dtss submit --key night --file flow.json",
	       "2\n1\n3\nwake up\n2\n1\n3\n");
}
END_TEST

/* ---- HTTP ---- */

static struct dtssd_run server;
static struct http_reply reply;

static void open_server(void)
{
	dtssd_start(&server, NULL);
}

static void close_server(void)
{
	http_free(&reply);
	dtssd_clean(&server);
}

static void post(const char *body, long status)
{
	http_post(&reply, &server, "/api/v2/tasks", body);
	ck_assert_msg(reply.status == status, "%ld %s", reply.status, reply.body);
}

START_TEST(a_dependency_is_said_in_several_ways_and_shown_in_one)
{
	post("[{\"name\":\"a\",\"argv\":[\"a\"]},{\"name\":\"12\",\"argv\":[\"b\"]},"
	     "{\"argv\":[\"c\"],\"allow\":[\"never_runs\"],\"after\":"
	     "[\"a\",\"notok:a\",{\"task\":\"12\",\"when\":\"started\"}]}]",
	     201);
	ck_assert_int_eq(http_int(&reply, "tasks.2.after.0"), 1);
	ck_assert_int_eq(http_int(&reply, "tasks.2.after.2"), 2);
	ck_assert_str_eq(http_text(&reply, "tasks.2.after_when.0"), "ok");
	ck_assert_str_eq(http_text(&reply, "tasks.2.after_when.1"), "notok");
	ck_assert_str_eq(http_text(&reply, "tasks.2.after_when.2"), "started");
	post("{\"argv\":[\"d\"],\"after\":[\"any:1\",\"2\",3]}", 201);
	ck_assert_str_eq(http_text(&reply, "after_when.0"), "any");
	post("{\"argv\":[\"d\"],\"after\":[1,2],\"after_when\":[\"any\",\"ok\"]}", 201);
	ck_assert_str_eq(http_text(&reply, "after_when.0"), "any");
	post("{\"argv\":[\"d\"],\"after\":[1]}", 201);
	ck_assert_ptr_null(json_object_get(reply.json, "after_when"));
}
END_TEST

static const struct {
	const char *body, *error;
} wrong[] = {
	{ "[{\"name\":\"a\",\"argv\":[\"a\"],\"after\":[\"b\"]},{\"name\":\"b\",\"argv\":[\"b\"],\"after\":[\"a\"]}]",
	  "[0].after: expected no cycle, found a -> b -> a" },
	{ "[{\"name\":\"extract\",\"argv\":[\"a\"]},{\"argv\":[\"b\"],\"after\":[\"ok:extrct\"]}]",
	  "[1].after[0]: expected the name of a task in this request, not \"extrct\" (did you mean \"extract\"?)" },
	{ "[{\"name\":\"a\",\"argv\":[\"a\"]},{\"name\":\"a\",\"argv\":[\"b\"]},{\"argv\":[\"c\"],\"after\":[\"a\"]}]",
	  "[2].after[0]: expected a unique task name, but several tasks are named \"a\"" },
	{ "{\"argv\":[\"a\"],\"after\":[\"b\"]}",
	  "after[0]: expected a task ID such as 12 or \"notok:12\" (names work only within a JSON array of tasks), not "
	  "\"b\"" },
	{ "{\"argv\":[\"a\"],\"after\":[{\"task\":1,\"when\":\"later\"}]}",
	  "after[0].when: expected one of: ok, any, notok, except, started, each, join, else, items, not \"later\"" },
	{ "{\"argv\":[\"a\"],\"after\":[{\"when\":\"ok\"}]}", "after[0].task: expected an integer above 0" },
	{ "{\"argv\":[\"a\"],\"after\":[1],\"after_when\":[]}",
	  "after_when: expected one condition for each task in after" },
	{ "{\"argv\":[\"a\"],\"after\":[\"any:1\"],\"after_when\":[\"ok\"]}",
	  "after_when: expected no after_when, because after already contains conditions" },
};

START_TEST(what_is_wrong_is_named)
{
	post(wrong[_i].body, 400);
	ck_assert_str_eq(http_text(&reply, "error"), wrong[_i].error);
	http_get(&reply, &server, "/api/v2/tasks");
	ck_assert_uint_eq(json_array_size(json_object_get(reply.json, "tasks")), 0);
}
END_TEST

/* 10,000 tasks, each after ten others by their names. */
START_TEST(a_hundred_thousand_dependencies_at_once)
{
	json_t *array = json_array();
	char *body, name[16];

	for (int i = 0; i < DTSS_SUBMIT_MANY_MAX; i++) {
		json_t *after = json_array();

		for (int n = 1; n <= 10 && i + n < DTSS_SUBMIT_MANY_MAX; n++) {
			snprintf(name, sizeof name, "t%d", i + n);
			json_array_append_new(after, json_string(name));
		}
		snprintf(name, sizeof name, "t%d", i);
		json_array_append_new(array,
				      json_pack("{s:s, s:[s], s:o}", "name", name, "argv", "true", "after", after));
	}
	body = json_dumps(array, JSON_COMPACT);
	post(body, 201);
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), DTSS_SUBMIT_MANY_MAX);
	ck_assert_int_eq(http_int(&reply, "tasks.9999.id"), 1);
	free(body);
	json_decref(array);
}
END_TEST

Suite *suite_story_workflow(void)
{
	Suite *suite = suite_create("story/workflow");
	TCase *cluster = tcase_create("cluster"), *http = tcase_create("http");

	tcase_set_timeout(cluster, 120);
	tcase_set_timeout(http, 60);
	tcase_add_checked_fixture(cluster, open_cluster, cli_teardown);
	tcase_add_checked_fixture(http, open_server, close_server);
	tcase_add_test(cluster, a_failure_is_cleaned_up_and_a_start_is_enough);
	tcase_add_test(cluster, why_says_what_each_waits_for);
	tcase_add_test(cluster, one_runs_at_a_time);
	tcase_add_test(cluster, a_file_names_its_tasks);
	tcase_add_test(http, a_dependency_is_said_in_several_ways_and_shown_in_one);
	tcase_add_loop_test(http, what_is_wrong_is_named, 0, (int)(sizeof wrong / sizeof *wrong));
	tcase_add_test(http, a_hundred_thousand_dependencies_at_once);
	suite_add_tcase(suite, cluster);
	suite_add_tcase(suite, http);
	return suite;
}
