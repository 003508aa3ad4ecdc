/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "support/cli.h"

Suite *suite_story_agent_machine(void);

/* What tasks can ask a machine for, and what becomes of one that takes more than there is. */

START_TEST(an_agent_offers_its_processors_and_memory_and_what_it_is_told)
{
	struct cli_run run = { 0 };
	struct cluster c;
	json_t *workers, *resources;

	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--resource", "gpu=2", NULL);
	cluster_agent_online(&c, "one");
	workers = cluster_call(&c, "GET", "/api/v2/workers", NULL, NULL);
	resources = json_object_get(json_array_get(json_object_get(workers, "workers"), 0), "resources");
	ck_assert_int_ge(cluster_number(resources, "cpu"), 1);
	ck_assert_int_le(cluster_number(resources, "cpu"), 1000 * sysconf(_SC_NPROCESSORS_ONLN));
	ck_assert_int_gt(cluster_number(resources, "memory"), 16 << 20);
	ck_assert_int_eq(cluster_number(resources, "gpu"), 2);
	json_decref(workers);
	cli(&c, &run, "run", "--cpus", "0.001", "--mem", "1M", "--gpus", "2", "--", "true", NULL);
	ck_assert_msg(run.status == 0, "%s", run.err);
	cli(&c, &run, "submit", "--gpus", "3", "--", "true", NULL);
	ck_assert_msg(run.status == 0, "%s", run.err);
	cli(&c, &run, "why", "2", NULL);
	ck_assert_msg(strstr(run.out, "gpu") != NULL, "%s", run.out);
	cli_free(&run);
	cluster_close(&c);
}
END_TEST

START_TEST(a_resource_that_makes_no_sense_is_refused_by_name)
{
	static const char *const wrong[] = { "gpu", "=1", "gpu=0", "gpu=1.5" };
	struct cluster c;

	cluster_open(&c, NULL);
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		char name[24];
		pid_t agent;

		snprintf(name, sizeof name, "w%zu", i);
		agent = cluster_agent(&c, CLUSTER_SAME, name, "--resource", wrong[i], NULL);
		ck_assert_int_eq(cluster_wait(&c, agent), 2);
		cluster_log_has(&c, name, "expected NAME=AMOUNT");
	}
	cluster_close(&c);
}
END_TEST

static int write_to(const char *dir, const char *file, const char *text)
{
	char path[128];
	FILE *f;
	int ok;

	snprintf(path, sizeof path, "%s/%s", dir, file);
	f = fopen(path, "we");
	ok = f && fputs(text, f) >= 0;
	return (f && fclose(f) != 0) || !ok ? -1 : 0;
}

/* A control group whose processes may have 32 MiB together. 0, or -1: we may not make one. */
static int small_group(char dir[64])
{
	static const char *const homes[][2] = { { "/sys/fs/cgroup/memory", "memory.limit_in_bytes" },
						{ "/sys/fs/cgroup", "memory.max" } };

	for (size_t i = 0; i < 2; i++) {
		snprintf(dir, 64, "%s/dtss-test-%d", homes[i][0], (int)getpid());
		if (mkdir(dir, 0755) < 0)
			continue;
		if (write_to(dir, homes[i][1], "33554432") == 0) {
			(void)write_to(dir, "memory.swap.max", "0");
			return 0;
		}
		rmdir(dir);
	}
	return -1;
}

/* It is killed by the kernel itself, and the second time as the child of a shell that only says 137. */
START_TEST(a_task_that_takes_too_much_memory_ends_as_out_of_memory)
{
	static const char *const scripts[] = { "echo $$ >%s/cgroup.procs; exec tail /dev/zero",
					       "echo $$ >%s/cgroup.procs; tail /dev/zero; exit $?" };
	char dir[64], script[160];
	struct cluster c;
	json_t *killed;

	if (small_group(dir) < 0) {
		fprintf(stderr, "not tried: no control group for memory can be made here\n");
		return;
	}
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	for (size_t i = 0; i < 2; i++) {
		json_t *task;

		snprintf(script, sizeof script, scripts[i], dir);
		task = cluster_until(&c, cluster_submit(&c, json_pack("{s:[s,s,s]}", "argv", "sh", "-c", script)),
				     "failed");
		ck_assert_str_eq(cluster_text(task, "cause"), "out_of_memory");
		json_decref(task);
	}
	killed = cluster_until(&c, cluster_probe(&c, NULL, "die", "9", NULL), "failed");
	ck_assert_str_eq(cluster_text(killed, "cause"), "signal"); /* by somebody else */
	json_decref(killed);
	cluster_close(&c);
	ck_assert_int_eq(rmdir(dir), 0);
}
END_TEST

Suite *suite_story_agent_machine(void)
{
	Suite *suite = suite_create("story/agent_machine");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, an_agent_offers_its_processors_and_memory_and_what_it_is_told);
	tcase_add_test(tcase, a_resource_that_makes_no_sense_is_refused_by_name);
	tcase_add_test(tcase, a_task_that_takes_too_much_memory_ends_as_out_of_memory);
	suite_add_tcase(suite, tcase);
	return suite;
}
