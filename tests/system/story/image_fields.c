/* SPDX-License-Identifier: MIT */
/* The container fields from the command line to the history. The test itself plays the agent that has an engine. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/cli.h"

Suite *suite_story_image_fields(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define V2 "/api/v2"
#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static void succeeds(const char *script)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == 0, "%s: %s", script, run.err);
}

static void prints(const char *script, const char *part)
{
	succeeds(script);
	ck_assert_msg(strstr(run.out, part) != NULL, "%s: %s", script, run.out);
}

static void fails(const char *script, const char *part)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status != 0 && strstr(run.err, part) != NULL, "%s: %s", script, run.err);
}

/* The object at the path has these members. In the expected text, ' stands for " and null for an absent member. */
static void assert_members(const char *path, const char *expected)
{
	json_t *got = cluster_call(&c, "GET", path, NULL, NULL), *want, *value;
	json_t *task = json_object_get(got, "task") ? json_object_get(got, "task") : got;
	char *text = strdup(expected), *shown = json_dumps(task, 0);
	const char *name;

	for (char *at = text; (at = strchr(at, '\'')); at++)
		*at = '"';
	want = json_loads(text, 0, NULL);
	ck_assert_ptr_nonnull(want);
	json_object_foreach (want, name, value)
		ck_assert_msg(json_is_null(value) ? !json_object_get(task, name) :
						    json_equal(json_object_get(task, name), value),
			      "%s of %s", name, shown);
	free(shown);
	free(text);
	json_decref(want);
	json_decref(got);
}

/* ---- the command line and HTTP ---- */

START_TEST(the_options_become_fields_without_the_callers_directory)
{
	char expected[512];

	succeeds("dtss submit --image debian:12 --pull never --network none --volume ./in:/in:ro --volume .:/all "
		 "--cwd /in -- wc -l");
	snprintf(expected, sizeof expected,
		 "{'image':'debian:12', 'pull':'never', 'network':'none', 'volumes':['%s/in:/in:ro', '%s:/all'], "
		 "'cwd':'/in', 'argv':['wc','-l']}",
		 c.dir, c.dir);
	assert_members(V2 "/tasks/1", expected);
	prints("dtss submit --image debian:12 --secret KEY", "2\n");
	assert_members(V2 "/tasks/2", "{'image':'debian:12', 'argv':null, 'pull':null, 'here':null, 'here_env':null}");
	prints("dtss ls --columns name,image", "(image debian:12)\tdebian:12\n");
	prints("dtss submit --dry-run --image debian:12", "command: (the image's own)\n  image: debian:12\n");
	prints("echo 'echo a' | dtss submit --image debian:12 --lines -", "3\n");
	assert_members(V2 "/tasks/3", "{'image':'debian:12', 'argv':['/bin/sh','-c','echo a'], 'here':null}");
	succeeds("dtss submit --key k --image a --volume /a:/a --volume /b:/b");
	prints("dtss submit --key k --image a --volume /b:/b --volume /a:/a --pull missing", "4\n");
	fails("dtss submit --key k --image a --volume /a:/a", "volumes");
}
END_TEST

START_TEST(mistakes_in_options_are_named)
{
	static const char *const mistakes[][2] = {
		{ "run", "missing argument" },
		{ "run --image '' -- true", "--image: expected [REGISTRY/]NAME" },
		{ "run --image Debian", "lowercase" },
		{ "run --image a --image b", "takes one value" },
		{ "run --image a --pull often", "expected missing, always or never" },
		{ "run --image a --network web", "expected none, bridge or host" },
		{ "run --image a --volume /a", "SOURCE:TARGET" },
		{ "run --image a --volume data:/a", "named volumes are not supported" },
		{ "run --image a --volume /a:/a --volume /b:/a", "no other volume" },
		{ "run --image a --cwd work", "--cwd: expected an absolute path inside the container, not \"work\"" },
		{ "run --pull missing -- true", "--pull applies only to containers" },
		{ "submit --network none -- true", "--network applies only to containers" },
		{ "schedule add --every 1h --volume /a:/a -- true", "--volume applies only to containers" },
		{ "submit --entrypoint sh -- true", "--entrypoint applies only to containers" },
		{ "submit --image a --entrypoint ''", "a program, because the task has no command" },
		{ "submit --image a --user 1000:1000", "expected the name of a user" },
		{ "submit --image a --user 65534", "expected the name of a user" },
		{ "submit --image a --volume /a:/.dtss", "/.dtss is reserved" },
		{ "submit --image a --volume /a:/a:z", "z and Z are not needed" },
		{ "run --rm --image a", "unknown option --rm (not needed" },
		{ "run -it --image a", "unknown option -it (not needed" },
		{ "run --image a -d", "use dtss submit" },
		{ "submit --image a -w /a", "use --cwd" },
		{ "submit --image a -m 1G", "use --mem" },
		{ "submit --image a --shm-size=1G", "as large as --mem" },
		{ "submit --image a --privileged", "not supported" },
		{ "submit --image a --file w.yaml", "put task options in the file" },
	};
	char script[128];

	for (size_t i = 0; i < LENGTH(mistakes); i++) {
		snprintf(script, sizeof script, "dtss %s", mistakes[i][0]);
		fails(script, mistakes[i][1]);
	}
}
END_TEST

START_TEST(mistakes_in_json_are_named)
{
	static const char *const mistakes[][2] = {
		{ "{}", "argv" },
		{ "{\"image\":\"\"}", "image" },
		{ "{\"image\":\"a b\"}", "image" },
		{ "{\"image\":\"a\",\"pull\":\"often\"}", "pull" },
		{ "{\"image\":\"a\",\"volumes\":[\"/a:/a\",\"a:/b\"]}", "volumes" },
		{ "{\"image\":\"a\",\"privileged\":true}", "privileged" },
		{ "{\"argv\":[\"a\"],\"pull\":\"missing\"}", "pull" },
		{ "{\"argv\":[\"a\"],\"network\":\"none\"}", "network" },
	};
	long status;

	for (size_t i = 0; i < LENGTH(mistakes); i++) {
		json_t *reply = cluster_call(&c, "POST", V2 "/tasks", mistakes[i][0], &status);

		ck_assert_int_eq(status, 400);
		ck_assert_msg(strstr(cluster_text(reply, "field"), mistakes[i][1]), "%s", cluster_text(reply, "error"));
		json_decref(reply);
	}
	ck_assert_uint_eq(cluster_submit(&c, json_pack("{s:[], s:s}", "argv", "image", "a")), 1);
}
END_TEST

/* ---- from the worker to the history ---- */

/* Sends a heartbeat of an agent with an engine, and returns the response. */
static json_t *poll_as_agent(int number, long long fence, const char *held, const char *report)
{
	char body[1024];
	json_t *reply;
	long status;

	snprintf(body, sizeof body,
		 "{\"name\":\"box\",\"incarnation\":1,\"number\":%d,\"max_tasks\":1,\"fence_seen\":%lld,\"tags\":["
		 "\"dtss:2\",\"dtss:3\",\"dtss:takes:commands\",\"dtss:containers\",\"dtss:containers:volumes\"],"
		 "\"held\":[%s],\"reports\":[%s]}",
		 number, fence, held, report);
	reply = cluster_call(&c, "POST", V2 "/workers/box/poll?wait_ms=0", body, &status);
	ck_assert_msg(status == 200, "%s", cluster_text(reply, "error"));
	return reply;
}

static void report(int number, long long fence, const char *members)
{
	char held[96], text[384];

	snprintf(held, sizeof held, "{\"task\":1,\"fence\":%lld,\"attempt\":1,\"state\":\"running\"}", fence);
	snprintf(text, sizeof text, "{\"task\":1,\"fence\":%lld,\"attempt\":1,%s}", fence, members);
	json_decref(poll_as_agent(number, fence, held, text));
}

/* Returns the fencing token of the assignment of task 1. */
static long long take_assignment(void)
{
	json_t *task;
	long long fence;

	json_decref(poll_as_agent(1, 0, "", ""));
	task = cluster_until(&c, 1, "leased");
	fence = cluster_number(json_array_get(json_object_get(task, "attempts"), 0), "fence");
	json_decref(task);
	return fence;
}

START_TEST(the_digest_and_the_cause_reach_the_history)
{
	json_t *task, *attempt;
	long long fence;

	(void)cluster_agent(&c, CLUSTER_SAME, "plain", NULL);
	cluster_agent_online(&c, "plain");
	succeeds("dtss submit --image debian:12 --volume /a:/a --cwd /only/inside "
		 "--notify-run 'echo \"$DTSS_ENDED_CAUSE: $DTSS_ENDED_DETAIL\"'");
	ck_assert_ptr_nonnull(strstr(run.err, "worker \"plain\", has no working container engine"));
	prints("dtss why 1", "no agent has a working container engine");
	fence = take_assignment();
	prints("dtss workers", "\trun,volumes\n");
	prints("dtss workers --json | tr -d ' '", "\"containers\":[\"run\",\"volumes\"]");
	ck_assert_ptr_null(strstr(run.out, "dtss:containers"));
	report(2, fence, "\"kind\":\"started\",\"detail\":\"image_digest=" DIGEST "\"");
	json_decref(cluster_until(&c, 1, "running"));
	prints("dtss show 1", "\nimage_digest      " DIGEST "\n");
	report(3, fence, "\"kind\":\"ended\",\"cause\":\"out_of_memory\",\"detail\":\"image_digest=" DIGEST "; 64M\"");
	json_decref(cluster_until(&c, 2, "succeeded"));
	prints("dtss logs 2", "out_of_memory: 64M\n");

	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	task = cluster_until(&c, 1, "failed");
	attempt = json_array_get(json_object_get(task, "attempts"), 0);
	ck_assert_str_eq(cluster_text(task, "cause"), "out_of_memory");
	ck_assert_str_eq(cluster_text(attempt, "image_digest"), DIGEST);
	ck_assert_str_eq(cluster_text(attempt, "detail"), "64M");
	json_decref(task);
	prints("dtss retry 1", "3\n");
	assert_members(V2 "/tasks/3", "{'image':'debian:12', 'volumes':['/a:/a'], 'argv':null}");
}
END_TEST

START_TEST(run_needs_no_command)
{
	cli_shell_start(&c, &run, "dtss run --image debian:12 </dev/null");
	cluster_tasks(&c, "state=ready", 1);
	report(2, take_assignment(),
	       "\"kind\":\"ended\",\"cause\":\"exit\",\"exit_code\":7,\"detail\":\"image_digest=" DIGEST "\"");
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 7);
	ck_assert_ptr_null(strstr(run.err, "sha256"));
}
END_TEST

/* ---- schedules ---- */

START_TEST(a_schedule_runs_an_image_and_can_be_edited)
{
	prints("dtss schedule add --every 1d --image localhost:5000/team/report:2 --volume /a:/a", "report\n");
	prints("dtss schedule add nightly --image a --every 1d", "nightly\n");
	prints("dtss schedule show nightly", "(image a)");
	succeeds("dtss schedule pause report nightly; dtss schedule edit report --pull always --volume /b:/b");
	assert_members(V2 "/schedules/report", "{'pull':'always', 'volumes':['/b:/b'], 'argv':null}");
	prints("dtss show \"$(dtss schedule fire report)\"", "DTSS_SLOT=");
	fails("dtss schedule edit report --cwd work", "inside the container");
	fails("dtss schedule edit report --image ''", "the schedule needs a command");
	succeeds("dtss schedule edit report -- date");
	assert_members(V2 "/schedules/report", "{'argv':['date'], 'pull':'always', 'here':null}");
	succeeds("dtss schedule edit report --image '' -- date");
	assert_members(V2 "/schedules/report", "{'image':null, 'pull':null, 'volumes':null}");
	fails("dtss schedule edit report --network none", "a task with an image");
	succeeds("dtss schedule edit report --image b");
	assert_members(V2 "/schedules/report", "{'image':'b', 'argv':['date'], 'here':null, 'here_env':null}");
}
END_TEST

START_TEST(an_empty_entrypoint_is_stored_and_compared)
{
	succeeds("dtss submit --key k --image a --entrypoint '' -- true");
	fails("dtss submit --key k --image a -- true", "key");
	succeeds("dtss schedule add s --every 1d --image a --entrypoint tini -- true");
	succeeds("dtss schedule edit s --entrypoint ''");
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	assert_members(V2 "/tasks/1", "{'entrypoint':''}");
	assert_members(V2 "/schedules/s", "{'entrypoint':''}");
	succeeds("dtss schedule edit s --image '' -- true");
	assert_members(V2 "/schedules/s", "{'entrypoint':null}");
}
END_TEST

START_TEST(too_little_memory_for_docker_is_refused)
{
	prints("! dtss submit --image a --mem 5M 2>&1", "Docker's minimum");
}
END_TEST

/* ---- workflows ---- */

START_TEST(a_workflow_mixes_containers_and_host_tasks)
{
	char expected[256];

	succeeds("cat >w.yaml <<'END'\n"
		 "set: {version: 12}\n"
		 "image: debian:${{ version }}\n"
		 "pull: never\n"
		 "volumes: [/a:/a:ro]\n"
		 "tasks:\n"
		 "  inside: {run: [wc], volumes: ./b:/b}\n"
		 "  own: {image: tool, network: none}\n"
		 "  host: {run: [date], image: ''}\n"
		 "END\n"
		 "dtss submit --file w.yaml");
	snprintf(
		expected, sizeof expected,
		"{'image':'debian:12', 'pull':'never', 'volumes':['/a:/a:ro', '%s/b:/b'], 'here':null, 'here_env':null}",
		c.dir);
	assert_members(V2 "/tasks/1", expected);
	assert_members(V2 "/tasks/2", "{'image':'tool', 'network':'none', 'argv':null}");
	snprintf(expected, sizeof expected, "{'image':null, 'pull':null, 'volumes':null, 'here':'%s'}", c.dir);
	assert_members(V2 "/tasks/3", expected);
	prints("dtss schedule add --every 1d --file w.yaml && dtss schedule show w", "own: (image tool)");
	fails("dtss submit --file w.yaml --set version=", "w.yaml:2: expected [REGISTRY/]NAME");
	fails("dtss rehearse --file w.yaml", "a rehearsal cannot run containers");
}
END_TEST

START_TEST(mistakes_in_workflows_are_named)
{
	static const char *const mistakes[][2] = {
		{ "image: a\\ntasks: {t: {retries: 1}}", "the task has no command" },
		{ "set: {i: \"\"}\\ntasks: {t: {run: x, image: \"${{ i }}\"}}", "expected [REGISTRY/]NAME" },
		{ "tasks: {t: {image: a, shell: bash}}", "shell has no effect" },
		{ "tasks: {t: {image: a, cwd: work}}", "inside the container" },
		{ "tasks: {t: {run: x, network: none}}", "a task with an image" },
		{ "pull: never\\ntasks: {t: x}", "no task has an image" },
		{ "tasks: {t: {image: a, volumes: {/a: /b}}}", "expected SRC:DST[:ro], not a mapping" },
		{ "tasks: {t: {image: a, privileged: true}}", "extra privileges" },
		{ "tasks: {t: {image: a, resources: {cpu: 2, memory: 1G}}}",
		  "resources.memory: expected an integer in bytes" },
		{ "tasks: {t: {run: x, container: a}}", "use \"image:\"" },
	};
	char script[256];

	for (size_t i = 0; i < LENGTH(mistakes); i++) {
		snprintf(script, sizeof script, "printf '%s\\n' >w.yaml; dtss submit --file w.yaml", mistakes[i][0]);
		fails(script, mistakes[i][1]);
	}
}
END_TEST

Suite *suite_story_image_fields(void)
{
	Suite *s = suite_create("story/image_fields");
	TCase *tc = tcase_create("image_fields");

	tcase_add_checked_fixture(tc, cli_setup_without_agent, cli_teardown);
	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, the_options_become_fields_without_the_callers_directory);
	tcase_add_test(tc, mistakes_in_options_are_named);
	tcase_add_test(tc, mistakes_in_json_are_named);
	tcase_add_test(tc, the_digest_and_the_cause_reach_the_history);
	tcase_add_test(tc, run_needs_no_command);
	tcase_add_test(tc, a_schedule_runs_an_image_and_can_be_edited);
	tcase_add_test(tc, an_empty_entrypoint_is_stored_and_compared);
	tcase_add_test(tc, too_little_memory_for_docker_is_refused);
	tcase_add_test(tc, a_workflow_mixes_containers_and_host_tasks);
	tcase_add_test(tc, mistakes_in_workflows_are_named);
	suite_add_tcase(s, tc);
	return s;
}
