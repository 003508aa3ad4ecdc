/* SPDX-License-Identifier: MIT */
/* The limits of control groups version 2, on an ordinary directory with the kernel's file names. */
#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss-agent/exec/enforce.h"
#include "dtss-agent/exec/tree.h"

Suite *suite_unit_agent_limits_v2(void);

static struct enforcer enforcer;
static struct kin kin;
static int fds[CGROUP_CONTROLLERS] = { -1, -1 };
static struct problem problem;

static FILE *open_file(const char *name, const char *mode)
{
	char path[CGROUP_PATH_MAX + 32];
	FILE *file;

	snprintf(path, sizeof path, "%s/%s", kin.cgroup, name);
	file = fopen(path, mode);
	ck_assert_ptr_nonnull(file);
	return file;
}

static void put(const char *name, const char *text)
{
	FILE *file = open_file(name, "w");

	ck_assert(fputs(text, file) >= 0 && fclose(file) == 0);
}

static void expect(const char *name, const char *text)
{
	FILE *file = open_file(name, "r");
	char found[64] = "";

	(void)!fread(found, 1, sizeof found - 1, file);
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_str_eq(found, text);
}

static int apply(uint64_t bytes, uint64_t milli)
{
	const uint64_t amounts[CGROUP_CONTROLLERS] = { [CGROUP_MEMORY] = bytes, [CGROUP_CPU] = milli };

	enforce_name(&enforcer, amounts, &kin);
	return enforce_apply(&enforcer, amounts, &kin, fds, &problem);
}

static void setup(void)
{
	kin = (struct kin){ .cgroup = "/tmp/dtss-group-XXXXXX" };
	ck_assert_ptr_nonnull(mkdtemp(kin.cgroup));
	enforcer.of[CGROUP_MEMORY] = enforcer.of[CGROUP_CPU] = (struct cgroup_home){ .version = 2, .path = "/tmp" };
}

static void teardown(void)
{
	ck_assert_int_eq(tree_remove(kin.cgroup), 0);
}

START_TEST(limits_go_on_the_attempts_own_group)
{
	put("memory.max", "");
	put("memory.swap.max", "");
	put("cpu.max", "");
	ck_assert_int_eq(apply(1 << 20, 0), 0);
	expect("memory.max", "1048576");
	expect("memory.swap.max", "0");
	expect("cpu.max", "");
	ck_assert_int_eq(apply(1 << 20, 1), 0);
	expect("cpu.max", "1000 1000000");
	ck_assert_int_eq(apply(1 << 20, 2500), 0);
	expect("cpu.max", "250000 100000");
	ck_assert(fds[CGROUP_MEMORY] < 0 && fds[CGROUP_CPU] < 0);
}
END_TEST

START_TEST(a_limit_that_cannot_be_set_is_an_error)
{
	ck_assert_int_eq(apply(1 << 20, 0), ENOENT);
	ck_assert_ptr_nonnull(strstr(problem.sentence, "cannot set memory.max"));
}
END_TEST

START_TEST(the_group_reports_a_kill_and_its_peak)
{
	uint64_t peak;

	put("memory.max", "");
	ck_assert_int_eq(apply(1 << 20, 0), 0);
	put("memory.events", "low 0\nhigh 0\nmax 9\noom 1\noom_kill 0\noom_group_kill 0\n");
	ck_assert(!enforce_memory_report(&kin, &peak) && peak == 0);
	put("memory.events", "low 0\nhigh 0\nmax 9\noom 1\noom_kill 1\noom_group_kill 0\n");
	put("memory.peak", "1048576\n");
	ck_assert(enforce_memory_report(&kin, &peak) && peak == 1 << 20);
}
END_TEST

Suite *suite_unit_agent_limits_v2(void)
{
	Suite *suite = suite_create("unit/agent_limits_v2");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, limits_go_on_the_attempts_own_group);
	tcase_add_test(tcase, a_limit_that_cannot_be_set_is_an_error);
	tcase_add_test(tcase, the_group_reports_a_kill_and_its_peak);
	suite_add_tcase(suite, tcase);
	return suite;
}
