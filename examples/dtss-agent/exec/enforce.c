/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/enforce.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MILLI 1000
#define CPU_PERIOD_US 100000
#define CPU_QUOTA_US_MIN 1000 /* the kernel's */
#define CPU_PERIOD_US_MAX 1000000
#define TRIAL_BYTES (UINT64_C(64) << 20)
#define DELEGATE "run the agent as root, or as a systemd service with Delegate=yes"

static const char *const controllers[CGROUP_CONTROLLERS] = { [CGROUP_MEMORY] = "memory", [CGROUP_CPU] = "cpu" };

/* ---- an attempt's limits ---- */

/* Returns 0, or a positive errno and why. */
static int limit_write(const char *group, const char *file, const char *text, struct problem *problem)
{
	const int err = cgroup_write(group, file, text) < 0 ? errno : 0;

	if (err)
		(void)problem_set(problem, err, "cannot set %s: %s", file, strerror(err));
	return err;
}

/* With swap, a task would exceed its limit and slow down the machine. A kernel without swap accounting lacks those files. */
static int limit_memory(const char *group, int version, uint64_t bytes, struct problem *problem)
{
	char text[24];
	int err;

	snprintf(text, sizeof text, "%llu", (unsigned long long)bytes);
	err = limit_write(group, version == 2 ? "memory.max" : "memory.limit_in_bytes", text, problem);
	if (!err && version == 2)
		(void)cgroup_write(group, "memory.swap.max", "0");
	else if (!err && cgroup_write(group, "memory.memsw.limit_in_bytes", text) < 0)
		(void)cgroup_write(group, "memory.swappiness", "0");
	return err;
}

static int limit_cpu(const char *group, int version, uint64_t milli, struct problem *problem)
{
	const unsigned long long period = milli < CPU_QUOTA_US_MIN * MILLI / CPU_PERIOD_US ? CPU_PERIOD_US_MAX :
											     CPU_PERIOD_US;
	const unsigned long long quota = milli * (period / MILLI);
	char text[48];
	int err;

	if (version == 2) {
		snprintf(text, sizeof text, "%llu %llu", quota, period);
		err = limit_write(group, "cpu.max", text, problem);
	} else {
		snprintf(text, sizeof text, "%llu", period);
		if ((err = limit_write(group, "cpu.cfs_period_us", text, problem)) != 0)
			return err;
		snprintf(text, sizeof text, "%llu", quota);
		err = limit_write(group, "cpu.cfs_quota_us", text, problem);
	}
	return err == EINVAL ? 0 :
			       err; /* The quota exceeds a parent group's or any machine's, so a lower limit applies. */
}

void enforce_name(const struct enforcer *e, const uint64_t amounts[CGROUP_CONTROLLERS], struct kin *kin)
{
	char name[CGROUP_NAME_MAX];

	for (int i = 0; i < CGROUP_CONTROLLERS; i++) {
		if (!e->of[i].version || amounts[i] == 0)
			continue;
		snprintf(name, sizeof name, "%s", strrchr(kin->cgroup, '/'));
		snprintf(kin->limited[i], CGROUP_PATH_MAX, "%.*s%s", CGROUP_PATH_MAX - CGROUP_NAME_MAX, e->of[i].path,
			 name);
	}
}

/* Controllers can share a hierarchy, so the group may exist already. */
static int limit_group(const char *group, int *ret_fd, struct problem *problem)
{
	if ((mkdir(group, 0755) == 0 || errno == EEXIST) &&
	    (*ret_fd = open(group, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) >= 0)
		return 0;
	return problem_set(problem, errno, "cannot create a control group in %.*s: %s%s",
			   (int)(strrchr(group, '/') - group), group, strerror(errno),
			   errno == EACCES ? "; run the agent as root" : "");
}

int enforce_apply(const struct enforcer *e, const uint64_t amounts[CGROUP_CONTROLLERS], const struct kin *kin,
		  int ret_fds[CGROUP_CONTROLLERS], struct problem *problem)
{
	int err = 0;

	for (int i = 0; !err && i < CGROUP_CONTROLLERS; i++) {
		const char *group = kin->limited[i];

		if (group[0] && strcmp(group, kin->cgroup) != 0)
			err = limit_group(group, &ret_fds[i], problem);
		if (group[0] && !err)
			err = (i == CGROUP_MEMORY ? limit_memory : limit_cpu)(group, e->of[i].version, amounts[i],
									      problem);
	}
	return err;
}

int enforce_memory_report(const struct kin *kin, uint64_t *ret_peak_bytes)
{
	const char *group = kin->limited[CGROUP_MEMORY];
	long long peak = cgroup_number(group, "memory.peak", ""); /* since Linux 5.19 */

	if (peak < 0)
		peak = cgroup_number(group, "memory.max_usage_in_bytes", "");
	*ret_peak_bytes = peak > 0 ? (uint64_t)peak : 0;
	return cgroup_number(group, "memory.events", "\noom_kill ") > 0 ||
	       cgroup_number(group, "memory.oom_control", "\noom_kill ") > 0;
}

/* ---- the agent's groups ---- */

/* In version 2, only the root and groups without processes can pass controllers on. So the agent moves to a subgroup. */
static int enforce_vacate(const char *home, const char *leaf, struct problem *problem)
{
	char type[CGROUP_PATH_MAX + CGROUP_NAME_MAX];

	snprintf(type, sizeof type, "%s/cgroup.type", home);
	if (access(type, F_OK) < 0)
		return 0; /* Only the root lacks that file. */
	if ((mkdir(leaf, 0755) < 0 && errno != EEXIST) || cgroup_write(leaf, "cgroup.procs", "0") < 0)
		return problem_set(problem, -1, "cannot move the agent to %s: %s; " DELEGATE, leaf, strerror(errno));
	if (cgroup_number(home, "cgroup.procs", "") < 0)
		return 0;
	return problem_set(
		problem, -1,
		"other processes share the control group %s; start the agent in a separate group, for example with "
		"systemd-run --scope -p Delegate=yes",
		home);
}

static int enforce_enable(const char *home, const char *controller, struct problem *problem)
{
	char leaf[CGROUP_PATH_MAX + CGROUP_NAME_MAX], text[16];
	int rc;

	snprintf(leaf, sizeof leaf, "%s" CGROUP_AGENT_LEAF, home);
	snprintf(text, sizeof text, "+%s", controller);
	rc = enforce_vacate(home, leaf, problem);
	if (rc == 0 && cgroup_write(home, "cgroup.subtree_control", text) < 0)
		rc = problem_set(problem, -1,
				 "cannot enable the %s controller in %s: %s; run the agent as a systemd service with "
				 "Delegate=yes",
				 controller, home,
				 errno == ENOENT ? "the parent group does not provide it" : strerror(errno));
	if (rc < 0 && cgroup_write(home, "cgroup.procs", "0") == 0)
		(void)rmdir(leaf); /* Safe to delete: the kernel removes only a group without processes. */
	return rc;
}

static int enforce_find(struct cgroup_home *of, const struct cgroup_home *home, const char *controller,
			struct problem *problem)
{
	*of = *home;
	if (cgroup_locate(of, 1, controller) == 0)
		return 0;
	*of = *home;
	if (home->version == 2)
		return enforce_enable(home->path, controller, problem);
	return problem_set(problem, -1, "the cgroup controller \"%s\" is not mounted", controller);
}

static int enforce_try(const struct enforcer *e, const struct cgroup_home *home, struct problem *problem)
{
	const uint64_t amounts[CGROUP_CONTROLLERS] = { [CGROUP_MEMORY] = TRIAL_BYTES, [CGROUP_CPU] = MILLI };
	int fds[CGROUP_GROUPS] = { -1, -1, -1 }, err;
	struct kin trial = { 0 };

	cgroup_name(home, (uint64_t)getpid(), 0, trial.cgroup);
	enforce_name(e, amounts, &trial);
	err = limit_group(trial.cgroup, &fds[CGROUP_MAIN], problem);
	if (!err)
		err = enforce_apply(e, amounts, &trial, fds, problem);
	cgroup_close(fds);
	(void)kin_remove_groups(&trial);
	return err ? -1 : 0;
}

int enforce_open(struct enforcer *e, const struct cgroup_home *home, struct problem *problem)
{
	if (!home->version)
		return problem_set(problem, -1,
				   "cannot create control groups; " DELEGATE " (version 2 also needs Linux 5.14)");
	for (int i = 0; i < CGROUP_CONTROLLERS; i++)
		if (enforce_find(&e->of[i], home, controllers[i], problem) < 0)
			return -1;
	return enforce_try(e, home, problem);
}
