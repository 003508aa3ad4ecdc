/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/kin.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include "common/files.h"
#include "common/memory.h"
#include "common/os/background.h"
#include "dtss-agent/base/container_paths.h"
#include "dtss-agent/exec/cgroup.h"

/* One row of /proc. */
struct proc {
	uint64_t start;
	pid_t pid;
	pid_t parent;
	pid_t session;
	char dead;    /* all of its threads have exited */
	char has_env; /* it has a nonempty environment, or exec is still setting one up */
	char agent;   /* 1: an agent, 2: a guard, 3: dtss-init */
	char member;
	char is_sleep; /* it runs sleep(1) */
	char handles_sigterm;
	char name[16];
};

struct proc_table {
	struct proc *rows; /* by pid */
	size_t count;
	size_t cap;
	int unsure; /* an environment was unreadable because its process was in exec */
};

static pid_t dead_agent;

void kin_assume_dead(pid_t agent)
{
	dead_agent = agent;
}

static ssize_t proc_read(pid_t pid, const char *name, char *buf, size_t cap)
{
	char path[64];

	snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
	return file_head(path, buf, cap);
}

/* Field numbers in /proc/PID/stat. */
enum {
	STAT_PARENT = 4,
	STAT_SESSION = 6,
	STAT_THREADS = 20,
	STAT_START = 22,
	STAT_MEMORY = 23,
	STAT_CODE = 26, /* the address of the program, which exec sets after the environment */
	STAT_BLOCKED = 32,
	STAT_IGNORED = 33,
	STAT_CAUGHT = 34,
	STAT_ENV_START = 50,
	STAT_ENV_END = 51
};

/* The name in parentheses may hold anything, parentheses too: the last one counts. */
static int proc_stat(pid_t pid, struct proc *ret_proc)
{
	const unsigned sigterm = 1u << (SIGTERM - 1);
	char buf[2048], *open_paren, *close_paren, *at;
	unsigned long long field[STAT_ENV_END + 1];

	if (proc_read(pid, "stat", buf, sizeof buf) <= 0)
		return -1;
	open_paren = strchr(buf, '(');
	close_paren = strrchr(buf, ')');
	if (!open_paren || !close_paren || close_paren < open_paren || strlen(close_paren) < sizeof ") S")
		return -1;
	at = close_paren + strlen(") S");
	for (int i = STAT_PARENT; i <= STAT_ENV_END; i++)
		field[i] = strtoull(at, &at, 10);
	*close_paren = '\0';
	*ret_proc = (struct proc){
		.start = field[STAT_START],
		.pid = pid,
		.parent = (pid_t)field[STAT_PARENT],
		.session = (pid_t)field[STAT_SESSION],
		.dead = strchr("ZX", close_paren[2]) && field[STAT_THREADS] <= 1,
		.has_env = field[STAT_MEMORY] > 0 &&
			   (field[STAT_CODE] == 0 || field[STAT_ENV_END] > field[STAT_ENV_START]),
		.is_sleep = strcmp(open_paren + 1, "sleep") == 0,
		.handles_sigterm = (field[STAT_IGNORED] & sigterm ? KIN_IGNORES : 0) |
				   (field[STAT_BLOCKED] & sigterm ? KIN_BLOCKS : 0) |
				   (field[STAT_CAUGHT] & sigterm ? KIN_CATCHES : 0),
	};
	snprintf(ret_proc->name, sizeof ret_proc->name, "%.15s", open_paren + 1);
	if (strcmp(open_paren + 1, KIN_AGENT_NAME) == 0 && pid != dead_agent)
		ret_proc->agent = 1;
	else if (strcmp(open_paren + 1, KIN_GUARD_NAME) == 0)
		ret_proc->agent = 2;
	else if (strcmp(open_paren + 1, INIT_NAME) == 0)
		ret_proc->agent = 3;
	return 0;
}

uint64_t kin_start_of(pid_t pid)
{
	struct proc proc;

	return proc_stat(pid, &proc) == 0 ? proc.start : 0;
}

int kin_handles_sigterm(pid_t pid)
{
	struct proc proc;

	return proc_stat(pid, &proc) == 0 ? proc.handles_sigterm : 0;
}

uint64_t kin_tick(void)
{
	const uint64_t per_s = (uint64_t)sysconf(_SC_CLK_TCK);
	struct timespec now = { 0 };

	(void)clock_gettime(CLOCK_BOOTTIME, &now);
	return (uint64_t)now.tv_sec * per_s + (uint64_t)now.tv_nsec * per_s / (1000 * NS_PER_MS);
}

/* If the tick has not changed, it is the start time. An emulated /proc may use another clock, so it must agree once. */
uint64_t kin_start_since(pid_t pid, uint64_t tick)
{
	static int proc_agrees;
	const uint64_t start = proc_agrees && kin_tick() == tick ? tick : kin_start_of(pid);

	proc_agrees |= start == tick;
	return start;
}

static int proc_compare(const void *a, const void *b)
{
	const struct proc *x = a, *y = b;

	return x->pid < y->pid ? -1 : x->pid > y->pid;
}

static int proc_table_add(struct proc_table *t, const struct proc *proc)
{
	if (grow_array(&t->rows, &t->cap, t->count + 1, sizeof *t->rows) != 0)
		return -1;
	t->rows[t->count++] = *proc;
	return 0;
}

static int proc_table_fill(struct proc_table *t)
{
	DIR *dir = opendir("/proc");
	const struct dirent *entry;
	int rc = dir ? 0 : -1;

	while (rc == 0 && (entry = readdir(dir))) {
		struct proc proc;
		long pid = strtol(entry->d_name, NULL, 10);

		if (pid > 0 && proc_stat((pid_t)pid, &proc) == 0)
			rc = proc_table_add(t, &proc);
	}
	if (dir)
		closedir(dir);
	qsort(t->rows, t->count, sizeof *t->rows, proc_compare);
	return rc;
}

static struct proc *proc_find(const struct proc_table *t, pid_t pid)
{
	struct proc key = { .pid = pid };

	return t->count ? bsearch(&key, t->rows, t->count, sizeof key, proc_compare) : NULL;
}

/* The agent that a process runs under: the nearest above it, or else the dtss-init of its container; 0: none. */
static pid_t proc_agent(const struct proc_table *t, const struct proc *proc)
{
	const struct proc *p = proc_find(t, proc->parent);
	size_t steps = 0;
	pid_t init = 0;

	for (; p && steps < t->count; p = proc_find(t, p->parent), steps++) {
		if (p->agent == 1)
			return p->pid;
		if (p->agent == 3)
			init = p->pid;
	}
	return init;
}

/* name=number as a whole entry; shells put the environment in another order. */
static int env_has_number(const char *env, size_t len, const char *name, uint64_t number)
{
	char want[48];
	size_t want_len = (size_t)snprintf(want, sizeof want, "%c%s=%llu", 0, name, (unsigned long long)number) + 1;

	return memmem(env, len, want, want_len) != NULL;
}

/* During exec, /proc shows an empty environment. That says nothing about the process, so it marks the table unsure. */
static int proc_has_fence(struct proc_table *t, pid_t pid, const struct kin *kin)
{
	char *env = malloc(ENVIRON_MAX);
	ssize_t len = env ? proc_read(pid, "environ", env + 1, ENVIRON_MAX - 1) : -1;
	struct proc now;
	int has = 0;

	if (len == 0 && proc_stat(pid, &now) == 0 && now.has_env)
		t->unsure = 1;
	if (len > 0) {
		env[0] = '\0'; /* so that the first entry has one in front too */
		has = env_has_number(env, (size_t)len + 1, "DTSS_TASK", kin->task) &&
		      env_has_number(env, (size_t)len + 1, "DTSS_FENCE", kin->fence);
	}
	free(env);
	return has;
}

/* May it be found by what it carries? With KIN_ORPHANED only where no living agent answers for it. */
static int kin_owns(struct proc_table *t, const struct kin *kin, enum kin_scope scope, const struct proc *p)
{
	const struct proc *leader = kin->pid ? proc_find(t, kin->pid) : NULL;
	pid_t agent;

	if (p->pid == kin->pid)
		return p->start == kin->start;
	if (p->agent == 2 || (p->agent == 1 && p->parent == getpid()) || p->start < kin->start)
		return 0; /* our helpers, or another attempt's process that is about to exec */
	if (p->session == kin->pid && kin->pid && leader && leader->start == kin->start)
		return 1;
	agent = proc_agent(t, p);
	if (agent != (scope == KIN_ORPHANED ? 0 : getpid()))
		return 0;
	if (scope == KIN_ALONE && !kin->cgroup[0] && p->parent == agent)
		return 1; /* Only an orphan counts: the script that executed the agent may have left it other children. */
	if (scope != KIN_ORPHANED && kin->pid && p->session == kin->pid && !leader)
		return 1;
	if (scope == KIN_ORPHANED && kin->cgroup[0])
		return 0; /* An orphan outside the cgroup may belong to another scheduler's task with the same numbers. */
	return proc_has_fence(t, p->pid, kin);
}

static void kin_mark(struct proc_table *t, const struct kin *kin, enum kin_scope scope)
{
	pid_t *pids = NULL;
	size_t count = kin->cgroup[0] ? cgroup_pids(kin->cgroup, &pids) : 0;
	int changed;

	for (size_t i = 0; i < count; i++) {
		struct proc *p = proc_find(t, pids[i]);

		if (p)
			p->member = 1;
	}
	free(pids);
	for (size_t i = 0; i < t->count; i++)
		if (t->rows[i].pid != getpid() && kin_owns(t, kin, scope, &t->rows[i]))
			t->rows[i].member = 1;
	do {
		changed = 0;
		for (size_t i = 0; i < t->count; i++) {
			const struct proc *parent = t->rows[i].member ? NULL : proc_find(t, t->rows[i].parent);

			if (parent && parent->member)
				changed = t->rows[i].member = 1;
		}
	} while (changed);
}

/*
 * A process that forks and exits during the search leaves a child that is not in the table. The agent adopts that
 * child and reaps nothing while it searches, so a second listing shows it, even if it has exited too. If the agent is
 * dead or has not adopted the child yet, the child's environment identifies it.
 */
static int kin_has_newcomer(struct proc_table *t, const struct kin *kin, enum kin_scope scope)
{
	DIR *dir = opendir("/proc");
	const struct dirent *entry;
	const pid_t agent = scope == KIN_ORPHANED ? 0 : getpid();
	int found = !dir;

	while (!found && (entry = readdir(dir))) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
		struct proc proc;

		if (pid <= 0 || proc_find(t, pid) || proc_stat(pid, &proc) < 0)
			continue;
		found = proc.parent == agent || (proc_agent(t, &proc) == agent && proc_has_fence(t, pid, kin));
	}
	if (dir)
		closedir(dir);
	return found;
}

/* Safe to kill: kin_mark() has traced the process to the attempt. The pidfd and the start time rule out a reused PID. */
static void kin_send(const struct proc *proc, int signal_number)
{
	int fd = (int)syscall(SYS_pidfd_open, proc->pid, 0);

	if (fd < 0)
		return;
	if (kin_start_of(proc->pid) == proc->start)
		(void)syscall(SYS_pidfd_send_signal, fd, signal_number, NULL,
			      0); /* it may have ended: that is what we want */
	close(fd);
}

/* Outside the session, ssh and git only keep a connection or tidy up. p may be NULL. */
static int proc_is_helper(const struct proc *p)
{
	return p && (background_is_helper(p->name) || strcmp(p->name, "ssh") == 0 || strcmp(p->name, "git") == 0);
}

static int proc_is_daemon(const struct proc_table *t, const struct kin *kin, const struct proc *p)
{
	return p->session != kin->pid && !p->is_sleep && !proc_is_helper(p) && !proc_is_helper(proc_find(t, p->parent));
}

static int kin_search(const struct kin *kin, enum kin_scope scope, int signal_number, struct kin_left *left)
{
	struct proc_table t = { 0 };
	const struct proc *first;
	int living = 0, has_work = 0;

	if (proc_table_fill(&t) < 0) {
		free(t.rows);
		return -1;
	}
	kin_mark(&t, kin, scope);
	/* The command must get the signal before it sees a child die of it. Once PIDs wrap, the table lists it later. */
	first = proc_find(&t, kin->pid);
	if (signal_number && first && first->member && !first->dead)
		kin_send(first, signal_number);
	for (size_t i = 0; i < t.count; i++) {
		if (!t.rows[i].member || t.rows[i].dead)
			continue;
		living++;
		left->in_session += t.rows[i].session == kin->pid;
		has_work |= t.rows[i].session == kin->pid && !t.rows[i].is_sleep &&
			    !background_is_helper(t.rows[i].name);
		if (proc_is_daemon(&t, kin, &t.rows[i]) && left->daemons++ == 0)
			memcpy(left->daemon, t.rows[i].name, sizeof left->daemon);
		if (signal_number && &t.rows[i] != first)
			kin_send(&t.rows[i], signal_number);
	}
	left->in_session = has_work ? left->in_session : 0;
	if (living == 0 && !kin->cgroup[0] && (kin_has_newcomer(&t, kin, scope) || t.unsure))
		living = KIN_UNSURE;
	free(t.rows);
	return living;
}

int kin_signal(const struct kin *kin, enum kin_scope scope, int signal_number)
{
	return kin_search(kin, scope, signal_number, &(struct kin_left){ 0 });
}

int kin_count(const struct kin *kin, enum kin_scope scope, struct kin_left *ret_left)
{
	int living;

	*ret_left = (struct kin_left){ 0 };
	if (cgroup_empty(kin->cgroup))
		return 0;
	living = kin_search(kin, scope, 0, ret_left);
	return living == 0 && kin->cgroup[0] ? KIN_UNSURE : living;
}

/* Process 1 of a PID namespace finishes exiting only after all other processes in the namespace have. */
static int kin_kill_container(const struct kin *kin)
{
	struct proc init;

	if (!kin->pid || proc_stat(kin->pid, &init) < 0 || init.start != kin->start || init.dead)
		return 0;
	kin_send(&init, SIGKILL);
	return 1;
}

int kin_kill(const struct kin *kin, enum kin_scope scope, uint64_t waited_ms)
{
	int living;

	if (kin->container)
		return kin_kill_container(kin);
	if (cgroup_empty(kin->cgroup))
		return 0;
	/* Safe to kill: the group was created for this attempt, and its name includes the agent's incarnation. */
	if (cgroup_kill(kin->cgroup) == 0 && cgroup_empty(kin->cgroup))
		return 0;
	cgroup_freeze(kin->cgroup, 1);
	living = kin_signal(kin, scope, SIGKILL);
	cgroup_freeze(kin->cgroup, 0);
	return living == KIN_UNSURE && waited_ms >= KILL_UNSURE_MS ? 0 : living;
}

int kin_remove_groups(const struct kin *kin)
{
	int rc = cgroup_remove(kin->cgroup);

	for (int i = 0; rc == 0 && i < CGROUP_CONTROLLERS; i++)
		rc = cgroup_remove(kin->limited[i]);
	return rc;
}
