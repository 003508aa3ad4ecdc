/* SPDX-License-Identifier: MIT */
/* The routes for workflow runs, with a real agent. The tasks append to a file, which shows what has really run. */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/cluster.h"
#include "support/tls.h"
#include "support/tokens.h"

Suite *suite_story_http_runs(void);

#define DAY(n) "2020-01-0" #n "T00:00:00Z"
#define FOUR(text) text text text text
#define TOO_LONG FOUR(FOUR(FOUR("long"))) /* 256 bytes */
#define PERIOD "'from':'" DAY(1) "','to':'" DAY(9) "'"

/* In a body, ' stands for " and % for the test's directory. Task b waits while "gate" exists, and fails if "broken" does. */
#define TASK(name, script, more)                                                                                       \
	"{'name':'" name "','argv':['sh','-c','" script " >>%/out'],'env':{'REGION':'north'}" more "}"
#define A(more) TASK("a", "echo a-$REGION", more)
#define B(more)                                                                                                        \
	TASK("b", "while test -e %/gate; do sleep 0.02; done; test ! -e %/broken && echo b", ",'after':['a']" more)
#define C(more) TASK("c", "echo c", ",'after':['b']" more)
#define PARAMETERS "'parameters':[{'name':'REGION','value':'north'},{'name':'TABLE','value':'sales','fixed':true}]"
#define SCHEDULE(members) "{'name':'etl','cron':'0 0 29 2 *'," members "}"
#define ETL SCHEDULE("'source':'the text'," PARAMETERS ",'tasks':[" A("") "," B("") "," C("") "]")
#define IN_GROUP ",'labels':{'group':'one'}"
#define SUBMISSION "{'workflow':'flow'," PARAMETERS ",'tasks':[" A(IN_GROUP) "," B(IN_GROUP) "," C(IN_GROUP) "]}"

static struct cluster c;
static struct dtssd_run scheduler;
static struct http_reply reply;
static const char *header; /* of the following requests */

static void begin(void)
{
	cluster_open(&c, NULL);
	(void)snprintf(scheduler.url, sizeof scheduler.url, "%s", c.url);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "1", NULL);
}

static void end(void)
{
	http_free(&reply);
	cluster_close(&c);
}

static void call(const char *path, const char *body, long status)
{
	char url[512], json[2048], *to = json;

	for (const char *at = body; at && *at; at++) {
		if (*at == '%')
			to = stpcpy(to, c.dir);
		else
			*to++ = (char)(*at == '\'' ? '"' : *at);
	}
	(void)snprintf(url, sizeof url, "/api/v2%s", path);
	http_call(&reply, &scheduler, body ? "POST" : "GET", url, header, body ? json : NULL, (size_t)(to - json));
	ck_assert_msg(reply.status == status, "%s: %ld %.400s", path, reply.status, reply.body);
}

static void get(const char *path)
{
	call(path, NULL, 200);
}

static void refused(const char *path, const char *body, long status, const char *message)
{
	call(path, body, status);
	ck_assert_msg(strstr(http_text(&reply, "error"), message), "%s: %s", path, reply.body);
}

/* Returns one member of each element of a list, as JSON without quotes; "-" stands for a missing one. */
static const char *column(const json_t *list, const char *member)
{
	static char text[512];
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

#define LIST(name) json_object_get(reply.json, name)
#define EXPECT(list, member, expected) ck_assert_str_eq(column(LIST(list), member), expected)
#define EXPECT_NODES(run, member, expected)                                                                            \
	ck_assert_str_eq(column(json_object_get(json_array_get(LIST("runs"), run), "nodes"), member), expected)

/* Waits until the runs of a list have these values of a member. */
static void await(const char *path, const char *member, const char *expected)
{
	for (int ms = 0; get(path), strcmp(column(LIST("runs"), member), expected) != 0; ms += 10) {
		ck_assert_msg(ms < CLUSTER_WAIT_MS / 3, "%s: %s is not %s: %.600s", path, member, expected, reply.body);
		(void)usleep(10000);
	}
}

static void await_states(const char *expected)
{
	await("/runs", "state", expected);
}

static void set_file(const char *name, int exists)
{
	char path[128];

	cluster_path(&c, name, path);
	ck_assert_int_eq(exists ? close(creat(path, 0600)) : unlink(path), 0);
}

/* Checks the lines that the tasks have written since the last call. */
static void expect_output(const char *expected)
{
	char path[128], *text;

	cluster_path(&c, "out", path);
	ck_assert_int_eq(close(open(path, O_WRONLY | O_CREAT, 0600)), 0);
	text = file_text(path);
	for (char *at = text; (at = strchr(at, '\n'));)
		*at = at[1] ? ' ' : '\0';
	ck_assert_str_eq(text, expected);
	ck_assert_int_eq(truncate(path, 0), 0);
	free(text);
}

static void expect_audit(const char *action, const char *objects)
{
	char path[64];

	(void)snprintf(path, sizeof path, "/audit?action=%s", action);
	get(path);
	EXPECT("entries", "object", objects);
}

/* Gives the schedule etl two failed runs, etl@1 and etl@4. */
static void fail_two_days(void)
{
	set_file("broken", 1);
	call("/schedules", ETL, 200);
	call("/schedules/etl/fire?slot=" DAY(1), "", 200);
	call("/schedules/etl/fire?slot=" DAY(2), "", 200);
	await_states("failed failed");
	EXPECT("runs", "name", "etl@4 etl@1");
	expect_output("a-north a-north");
	set_file("broken", 0);
}

START_TEST(a_submitted_run_is_rerun_whole_or_in_part)
{
	begin();
	set_file("broken", 1);
	call("/runs", SUBMISSION, 201);
	EXPECT("tasks", "id", "1 2 3");
	await_states("failed");
	expect_output("a-north");
	get("/runs/one");
	ck_assert_str_eq(http_text(&reply, "workflow"), "flow");
	ck_assert_str_eq(http_text(&reply, "trigger"), "submit");
	ck_assert_uint_eq(strlen(http_text(&reply, "version")), 16);
	ck_assert_int_eq(http_int(&reply, "tasks.all"), 3);
	ck_assert_int_eq(http_int(&reply, "tasks.skipped"), 1);
	EXPECT("parameters", "value", "north sales");
	EXPECT("parameters", "fixed", "- true");

	set_file("broken", 0);
	call("/runs/one/rerun", "{'failed':true,'dry_run':true}", 200);
	EXPECT("runs", "selected", "[b,c]");
	get("/runs");
	EXPECT("runs", "tries", "1");
	call("/runs/one/rerun", "{'failed':true}", 200);
	await_states("succeeded");
	expect_output("b c");
	call("/runs/one/rerun", "{'task':'c'}", 200);
	await_states("succeeded");
	expect_output("c");
	get("/runs?tasks=1");
	EXPECT_NODES(0, "name", "a b c");
	EXPECT_NODES(0, "id", "1 4 6");

	call("/runs/one/rerun", "{'set':{'REGION':'south'}}", 200);
	await_states("succeeded");
	EXPECT("runs", "tries", "4");
	expect_output("a-south b c");
	get("/runs/one");
	EXPECT("parameters", "set", "true -");
	expect_audit("run.rerun", "one one one");
	end();
}
END_TEST

START_TEST(a_submitted_run_needs_a_new_group)
{
	begin();
	call("/tasks", A(IN_GROUP), 201);
	refused("/runs", SUBMISSION, 409, "a group with this name already exists");
	for (int i = 0; i < 2; i++)
		call("/runs", "{'workflow':'w','tasks':[" A(",'key':'k','hold':true,'labels':{'group':'two'}") "]}",
		     201);
	refused("/runs", "{'workflow':'w','tasks':[" A(",'labels':{'group':'two'}") "]}", 409, "already exists");
	get("/tasks");
	EXPECT("tasks", "id", "1 2");
	get("/runs");
	EXPECT("runs", "name", "two");
	end();
}
END_TEST

START_TEST(an_idempotency_key_applies_a_request_once)
{
	begin();
	call("/schedules", ETL, 200);
	for (int i = 0; i < 2; i++) {
		header = "Idempotency-Key: submit";
		call("/runs", SUBMISSION, 201);
		EXPECT("tasks", "id", "1 2 3");
		header = "Idempotency-Key: fire";
		call("/schedules/etl/fire?slot=" DAY(1), "{'set':{'REGION':'west'}}", 200);
		ck_assert_int_eq(http_int(&reply, "last_task"), 4);
	}
	call("/schedules/etl/fire?slot=" DAY(1), "{'set':{'REGION':'east'}}", 422);
	await_states("succeeded succeeded");

	header = "Idempotency-Key: rerun"; /* A dry run does not use up its key. */
	for (int i = 0; i < 2; i++) {
		call("/runs/one/rerun", "{'task':'c','dry_run':true}", 200);
		EXPECT("runs", "selected", "[c]");
	}
	for (int i = 0; i < 2; i++) {
		call("/runs/one/rerun", "{'task':'c'}", 200);
		await_states("succeeded succeeded");
	}
	EXPECT("runs", "tries", "2 1");
	call("/runs/etl@4/rerun", "{'task':'c'}", 422);
	expect_audit("run.rerun", "one");
	end();
}
END_TEST

START_TEST(bad_requests_are_refused_with_the_reason)
{
	static const struct {
		const char *path, *body;
		long status;
		const char *message;
	} cases[] = {
		{ "/runs/none", NULL, 404, "there is no run none" },
		{ "/runs?state=faild", NULL, 400, "did you mean failed?" },
		{ "/runs?after=17", NULL, 400, "after: expected the value of next" },
		{ "/runs?from=" DAY(2) "&to=" DAY(1), NULL, 400, "to: expected a time that is later than from" },
		{ "/runs?tasks=1&limit=51", NULL, 400, "limit: expected at most 50" },
		{ "/runs", "{'tasks':[" A(IN_GROUP) "]}", 400, "workflow: expected a string" },
		{ "/runs", "{'workflow':'w','tasks':{}}", 400, "tasks: expected an array" },
		{ "/runs", "{'workflow':'w','tasks':[" A(IN_GROUP) "," B("") "]}", 400, "[1].group: expected" },
		{ "/runs", "{'workflow':'w','parameters':[{'name':'A'}],'tasks':[]}", 400, "parameters[0].value" },
		{ "/runs",
		  "{'workflow':'w','parameters':[{'name':'A','value':''},{'name':'A','value':''}],'tasks':[" A(
			  IN_GROUP) "]}",
		  400, "two parameters have the same name" },
		{ "/runs/none/rerun", "", 404, "run none does not exist" },
		{ "/runs/etl@1/rerun", "{'faild':true}", 400, "did you mean \"failed\"?" },
		{ "/runs/etl@1/rerun", "{" PERIOD "}", 400, "unknown field \"from\"" },
		{ "/runs/etl@1/rerun", "{'task':'a','failed':true}", 400, "either \"task\" or \"failed\"" },
		{ "/runs/etl@1/rerun", "{'task':'z'}", 404, "no task" },
		{ "/runs/etl@1/rerun", "{'set':{'REGION':1}}", 400, "set.REGION: expected a string" },
		{ "/runs/etl@1/rerun", "{'set':{'TABLE':'x'}}", 400, "cannot set TABLE" },
		{ "/schedules/etl/rerun", "{'from':'" DAY(1) "'}", 400, "to: expected an RFC 3339 time" },
		{ "/schedules/etl/rerun", "{" PERIOD ",'state':[]}", 400, "at least one state" },
		{ "/schedules/etl/fire", "{'set':{'COLOUR':'red'}}", 400, "cannot set COLOUR" },
		{ "/schedules/etl/fire", "{'slot':1}", 400, "unknown field \"slot\"" },
		{ "/schedules/etl/fire?slot=" DAY(1), "", 409, "slot" },
		{ "/schedules/none/workflow", NULL, 404, "there is no schedule none" },
		{ "/schedules/none/backfill/cancel", "", 404, "there is no schedule none" },
		{ "/schedules", SCHEDULE("'source':'s','task':{'argv':['a']}"), 400, "only together with \"tasks\"" },
		{ "/tasks/2/mark", "{'state':'failed'}", 400, "state: expected" },
		{ "/tasks/2/mark", "", 400, "state: expected" },
		{ "/tasks/1/mark", "{'state':'succeeded'}", 409, "has already succeeded" },
		{ "/tasks/2/mark", "{'state':'succeeded','reason':'" TOO_LONG "'}", 400,
		  "reason: expected at most 255" },
		{ "/runs/" TOO_LONG, NULL, 400, "name: expected a name of 1 to 255 bytes" },
		{ "/runs?schedule=" TOO_LONG, NULL, 400, "schedule: expected a name of 1 to 255 bytes" },
		{ "/runs/etl@1/rerun", "{'task':'" TOO_LONG "'}", 400, "a task name has 1 to 255 bytes" },
		{ "/tasks/99/mark", "{'state':'succeeded'}", 404, "there is no task 99" },
	};

	begin();
	fail_two_days();
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		refused(cases[i].path, cases[i].body, cases[i].status, cases[i].message);
	get("/runs");
	EXPECT("runs", "tries", "1 1");
	end();
}
END_TEST

START_TEST(runs_are_listed_by_scheduled_time)
{
	char path[128];

	begin();
	call("/schedules", ETL, 200);
	ck_assert(!LIST("source") && !LIST("parameters"));
	call("/schedules/etl/fire?slot=" DAY(2), "{'set':{'REGION':'west'}}", 200);
	call("/schedules/etl/fire?slot=" DAY(3), "", 200);
	call("/schedules/etl/fire?slot=" DAY(1), "", 200);
	await_states("succeeded succeeded succeeded");
	expect_output("a-west b c a-north b c a-north b c");
	get("/runs?schedule=etl&limit=2&tasks=1");
	EXPECT("runs", "id", "4 1");
	EXPECT("runs", "trigger", "backfill backfill");
	EXPECT("runs", "parameters", "- -");
	EXPECT_NODES(1, "id", "1 2 3");
	(void)snprintf(path, sizeof path, "/runs?schedule=etl&limit=2&after=%s", http_text(&reply, "next"));
	get(path);
	EXPECT("runs", "id", "7");
	EXPECT("runs", "nodes", "-");
	ck_assert(!LIST("next"));
	get("/runs?from=" DAY(2) "&to=" DAY(3) "&state=failed,succeeded");
	EXPECT("runs", "id", "1");
	get("/runs?state=failed");
	EXPECT("runs", "id", "");

	call("/schedules", SCHEDULE("'overlap':'allow','tasks':[" A("") "," B("") "," C("") "]"), 200);
	get("/schedules/etl/workflow");
	ck_assert_str_eq(http_text(&reply, "source"), "the text");
	EXPECT("parameters", "name", "REGION TABLE");
	end();
}
END_TEST

START_TEST(a_period_is_repaired_with_the_latest_definition)
{
	begin();
	fail_two_days();
	call("/schedules/etl/fire?slot=" DAY(3), "", 200);
	await_states("succeeded failed failed");
	expect_output("a-north b c");
	call("/schedules", SCHEDULE("'tasks':[" A("") "," TASK("d", "echo d", ",'after':['a']") "]"), 200);
	call("/schedules/etl/rerun", "{" PERIOD ",'state':['failed'],'latest':true}", 200);
	ck_assert_uint_eq(json_array_size(LIST("runs")), 2);
	await_states("succeeded succeeded succeeded");
	expect_output("a-north d a-north d");
	get("/runs?tasks=1");
	EXPECT("runs", "tries", "1 2 2");
	EXPECT_NODES(1, "name", "a b c d");
	EXPECT_NODES(1, "dropped", "- true true -");
	expect_audit("run.rerun", "etl");
	EXPECT("entries", "detail", "from " DAY(1) "; to " DAY(9) "; state failed; latest definition");
	end();
}
END_TEST

START_TEST(a_queued_repair_survives_a_restart_and_runs_once)
{
	begin();
	fail_two_days();
	set_file("gate", 1);
	header = "Idempotency-Key: repair";
	call("/schedules/etl/rerun", "{" PERIOD "}", 200);
	await_states("queued running");
	json_decref(cluster_until(&c, 8, "running"));
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	call("/schedules/etl/rerun", "{" PERIOD "}", 200);
	EXPECT("runs", "selected", "- -");
	call("/schedules/etl/rerun", "{" PERIOD ",'failed':true}", 422);
	await_states("queued running");
	expect_output("a-north");
	set_file("gate", 0);
	await_states("succeeded succeeded");
	call("/schedules/etl/rerun", "{" PERIOD "}", 200);
	get("/runs");
	EXPECT("runs", "tries", "2 2");
	expect_output("b c a-north b c");
	end();
}
END_TEST

START_TEST(a_marked_task_lets_its_dependents_run)
{
	begin();
	fail_two_days();
	header = "Idempotency-Key: mark";
	for (int i = 0; i < 2; i++) {
		call("/tasks/2/mark", "{'state':'succeeded','reason':'by hand'}", 201);
		ck_assert_int_eq(http_int(&reply, "id"), 7);
	}
	header = NULL;
	await_states("failed succeeded");
	get("/failures");
	EXPECT("failures", "task", "5");
	call("/tasks/5/mark", "{'state':'succeeded'}", 201);
	await_states("succeeded succeeded");
	expect_output("c c");
	get("/runs?tasks=1");
	EXPECT_NODES(0, "marked", "-  -");
	EXPECT_NODES(1, "marked", "- by hand -");
	get("/groups/etl@1/graph");
	EXPECT("nodes", "marked", "- by hand -");
	get("/schedules/etl/runs");
	ck_assert_str_eq(http_text(&reply, "runs.1.tasks.1.marked"), "by hand");
	expect_audit("task.mark", "2 5");
	end();
}
END_TEST

START_TEST(a_cancelled_backfill_can_be_repeated)
{
	begin();
	set_file("gate", 1);
	call("/schedules", ETL, 200);
	call("/schedules/etl/fire?slot=" DAY(1), "", 200);
	call("/schedules/etl/fire?slot=" DAY(2), "", 200);
	json_decref(cluster_until(&c, 2, "running"));
	refused("/runs/etl@1/rerun", "", 409, "still active");
	call("/schedules/etl/backfill/cancel", "", 200);
	ck_assert_int_eq(http_int(&reply, "cancelled"), 2);
	ck_assert(json_is_false(LIST("more")));
	await_states("cancelled cancelled");
	expect_output("a-north");
	set_file("gate", 0);
	call("/schedules/etl/fire?slot=" DAY(2), "", 200);
	await_states("succeeded cancelled cancelled");
	expect_output("a-north b c");
	expect_audit("backfill.cancel", "etl");
	end();
}
END_TEST

/* story/http_access has the full table of roles. */
START_TEST(only_the_owner_sees_values_and_repairs)
{
	struct test_token owner, other, reader;

	begin();
	tokens_create(&owner, c.url, "owner", "submitter", NULL);
	tokens_create(&other, c.url, "other", "submitter", NULL);
	tokens_create(&reader, c.url, "reader", "reader", NULL);
	header = owner.header;
	call("/schedules", SCHEDULE("'source':'the text'," PARAMETERS ",'tasks':[" A(",'hold':true") "]"), 200);
	call("/schedules/etl/fire", "", 200);
	call("/tasks/1/cancel", "", 200);
	await_states("cancelled");
	EXPECT("runs", "owner", "owner");
	get("/runs/etl@1");
	EXPECT("parameters", "value", "north sales");
	get("/schedules/etl/workflow");
	ck_assert_str_eq(http_text(&reply, "source"), "the text");

	header = reader.header;
	get("/runs/etl@1");
	EXPECT("parameters", "name", "REGION TABLE");
	EXPECT("parameters", "value", " ");
	get("/schedules/etl/workflow");
	ck_assert(!LIST("source"));
	EXPECT("parameters", "value", " ");
	call("/runs/etl@1/rerun", "{'dry_run':true}", 403);

	header = other.header;
	get("/runs?tasks=1");
	EXPECT("runs", "name", "");
	call("/runs/etl@1/rerun", "", 404);

	header = owner.header;
	call("/runs/etl@1/rerun", "", 200);
	header = NULL;
	get("/audit?action=run.rerun&actor=owner");
	EXPECT("entries", "object", "etl@1");
	end();
}
END_TEST

static void reconfigure(const char *config)
{
	cluster_scheduler_kill(&c);
	cluster_write(&c, "dtssd.conf", config);
	cluster_scheduler_start(&c);
}

/* Age limits apply only a minute after the start, so this uses counts. */
START_TEST(retention_keeps_or_removes_a_run_whole)
{
	begin();
	fail_two_days();
	call("/schedules/etl/fire?slot=" DAY(3), "", 200);
	await_states("succeeded failed failed");
	expect_output("a-north b c");
	reconfigure("keep = 8\n");
	await("/runs?tasks=1", "removed", "- - true");
	EXPECT("runs", "state", "succeeded failed failed");
	EXPECT("runs", "local_time", "2020-01-03T00:00:00+00:00 2020-01-02T00:00:00+00:00 2020-01-01T00:00:00+00:00");
	EXPECT_NODES(2, "id", "");
	ck_assert_int_eq(http_int(&reply, "runs.2.tasks.all"), 3);
	get("/tasks");
	EXPECT("tasks", "id", "4 5 6 7 8 9");
	refused("/runs/etl@1/rerun", "", 409, "latest");
	call("/schedules/etl/fire?slot=" DAY(1), "", 409);

	set_file("gate", 1);
	call("/runs/etl@4/rerun", "{'failed':true}", 200);
	json_decref(cluster_until(&c, 10, "running"));
	reconfigure("keep = 1\n");
	await("/runs", "removed", "true - true");
	get("/tasks");
	EXPECT("tasks", "id", "4 5 6 10 11");
	reconfigure("keep = forever\n");
	call("/runs/etl@1/rerun", "{'latest':true}", 200);
	set_file("gate", 0);
	await_states("succeeded succeeded succeeded");
	expect_output("b c a-north b c");

	reconfigure("keep = 1\n"); /* A record stays for as long as its tasks. */
	await("/runs", "removed", "true true true");
	reconfigure("run_count_max = 2\nrun_age_ms = 86400000\n");
	await("/runs", "name", "etl@7 etl@4");
	end();
}
END_TEST

Suite *suite_story_http_runs(void)
{
	Suite *s = suite_create("story/http_runs");
	TCase *tc = tcase_create("runs");

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, a_submitted_run_is_rerun_whole_or_in_part);
	tcase_add_test(tc, a_submitted_run_needs_a_new_group);
	tcase_add_test(tc, an_idempotency_key_applies_a_request_once);
	tcase_add_test(tc, bad_requests_are_refused_with_the_reason);
	tcase_add_test(tc, runs_are_listed_by_scheduled_time);
	tcase_add_test(tc, a_period_is_repaired_with_the_latest_definition);
	tcase_add_test(tc, a_queued_repair_survives_a_restart_and_runs_once);
	tcase_add_test(tc, a_marked_task_lets_its_dependents_run);
	tcase_add_test(tc, a_cancelled_backfill_can_be_repeated);
	if (tls_available())
		tcase_add_test(tc, only_the_owner_sees_values_and_repairs);
	tcase_add_test(tc, retention_keeps_or_removes_a_run_whole);
	suite_add_tcase(s, tc);
	return s;
}
