/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "support/cluster.h"
#include "support/dtssd.h"
#include "support/files.h"

Suite *suite_story_retention(void);

#define TASKS "/api/v2/tasks"

static struct dtssd_run run;
static struct http_reply reply;
static char conf[128];

/* With a store in a directory that is there already. */
static void begin(void)
{
	dtssd_start(&run, NULL);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	snprintf(conf, sizeof conf, "%s/conf", run.dir);
}

static void end(void)
{
	http_free(&reply);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	dtssd_clean(&run);
}

static void cancelled(int count)
{
	char path[64];

	for (int i = 0; i < count; i++) {
		http_post(&reply, &run, TASKS, "{\"argv\":[\"true\"]}");
		ck_assert_int_eq(reply.status, 201);
		snprintf(path, sizeof path, TASKS "/%lld/cancel", (long long)http_int(&reply, "id"));
		http_post(&reply, &run, path, "");
		ck_assert_int_eq(reply.status, 200);
	}
}

static size_t tasks(void)
{
	http_get(&reply, &run, TASKS);
	return json_array_size(json_object_get(reply.json, "tasks"));
}

static void wait_for_tasks(size_t count)
{
	const struct timespec pause = { 0, 50000000 };

	for (int i = 0; tasks() != count; i++) {
		ck_assert_int_lt(i, CLUSTER_WAIT_MS / 50);
		nanosleep(&pause, NULL);
	}
}

static int says(const char *wanted)
{
	char *text = file_text(run.err);
	int found = strstr(text, wanted) != NULL;

	free(text);
	return found;
}

START_TEST(what_is_too_much_goes_and_a_hangup_says_how_much)
{
	begin();
	write_text(conf, "keep = 30d, cancelled 5\n");
	dtssd_again(&run, "--config", conf, NULL);
	cancelled(12);
	wait_for_tasks(5);
	ck_assert_int_eq(http_int(&reply, "tasks.0.id"), 8);
	write_text(conf, "keep = 2\n");
	ck_assert_int_eq(kill(run.pid, SIGHUP), 0);
	wait_for_tasks(2);
	ck_assert(says("keep has changed"));
	end();
}
END_TEST

/* As a release made it that kept everything. */
static void promise(void)
{
	char path[128];
	sqlite3 *db;

	snprintf(path, sizeof path, "%s/s.db", run.dir);
	ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_exec(db, "INSERT INTO meta VALUES('kept', 1)", NULL, NULL, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
}

START_TEST(a_store_that_kept_everything_goes_on_until_somebody_says_so)
{
	begin();
	promise();
	dtssd_again(&run, NULL);
	ck_assert(says("this store keeps all finished tasks; to remove old ones, set keep"));
	cancelled(3);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	write_text(conf, "keep = 1\n");
	dtssd_again(&run, "--config", conf, NULL);
	wait_for_tasks(1);
	end();
}
END_TEST

static void refused(const char *line, const char *wanted)
{
	char err[1024];

	write_text(conf, line);
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--store", "memory", "--config", conf, NULL), 2);
	ck_assert_msg(strstr(err, wanted) != NULL, "%s", err);
}

START_TEST(a_rule_that_says_nothing_is_refused)
{
	begin();
	refused("keep = 7d, succeded 3d\n", "/conf:1: keep: unknown state \"succeded\" (did you mean succeeded?)");
	refused("keep = failed\n",
		"/conf:1: keep: expected an age, a count or a size in every retention rule, such as 7d");
	refused("keep = 7d,\n", "expected an age, a count or a size in every retention rule");
	refused("keep = ready 7d\n", "not \"ready\"");
	dtssd_again(&run, NULL);
	end();
}
END_TEST

Suite *suite_story_retention(void)
{
	Suite *s = suite_create("story/retention");
	TCase *tc = tcase_create("keep");

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, what_is_too_much_goes_and_a_hangup_says_how_much);
	tcase_add_test(tc, a_store_that_kept_everything_goes_on_until_somebody_says_so);
	tcase_add_test(tc, a_rule_that_says_nothing_is_refused);
	suite_add_tcase(s, tc);
	return s;
}
