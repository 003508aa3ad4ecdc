/* SPDX-License-Identifier: MIT */
/* The limits of control groups, read from a stand-in for /sys/fs/cgroup that only the test process sees. */
#include <check.h>
#include <mntent.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>
#include "dtss-agent/machine/machine.h"
#include "support/files.h"

Suite *suite_unit_agent_quota(void);

/* Covers the version 2 hierarchy with an empty directory and changes into it. Returns 0 if that is not permitted. */
static int enter_stand_in(void)
{
	const struct mntent *entry;
	FILE *mounts;
	int entered;

	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		return 0;
	mounts = setmntent("/proc/self/mounts", "re");
	ck_assert_ptr_nonnull(mounts);
	while ((entry = getmntent(mounts)) && strcmp(entry->mnt_type, "cgroup2") != 0)
		continue;
	entered = entry && mount("none", entry->mnt_dir, "tmpfs", 0, NULL) == 0 && chdir(entry->mnt_dir) == 0;
	endmntent(mounts);
	return entered;
}

static uint64_t detected_memory(void)
{
	struct machine machine = { 0 };

	machine_look(&machine);
	ck_assert_str_eq(machine.resources[1].name, "memory");
	return machine.resources[1].amount;
}

START_TEST(slots_and_memory_follow_the_lowest_limit)
{
	uint32_t unlimited;

	if (!enter_stand_in()) {
		printf("skipped: %s needs a mount namespace and control groups of version 2\n", __func__);
		return;
	}
	unlimited = machine_slots();
	write_text("cpu.max", "50000 100000\n");
	ck_assert_uint_eq(machine_slots(), 1);
	write_text("cpu.max", "150000 100000\n");
	ck_assert_uint_eq(machine_slots(), unlimited < 2 ? unlimited : 2);
	write_text("memory.max", "max\n");
	write_text("memory.high", "2097152\n");
	ck_assert_uint_eq(detected_memory(), 2097152);
	write_text("memory.max", "1048576\n");
	ck_assert_uint_eq(detected_memory(), 1048576);
}
END_TEST

Suite *suite_unit_agent_quota(void)
{
	Suite *suite = suite_create("unit/agent_quota");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, slots_and_memory_follow_the_lowest_limit);
	suite_add_tcase(suite, tcase);
	return suite;
}
