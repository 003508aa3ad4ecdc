/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/log.h"
#include "common/script.h"
#include "common/task_spec.h"
#include "common/group_outcome.h"
#include "common/place.h"
#include "common/utf8.h"
#include "dtss-agent/container/init/protocol.h"
#include "dtss-agent/machine/machine.h"

/*
 *	prepare ──► intent ──► directory, group ──► fork ──► pid in the journal ──► exec
 *	                                                     the child prepares itself
 */

/* Returns 1 if the path is in the temporary directory of a task, which an agent of this work directory deletes routinely. */
static int is_temporary(const struct attempts *all, const char *path)
{
	const size_t len = (size_t)(strrchr(all->dir, '/') - all->dir) + strlen("/agent-");

	return strncmp(path, all->dir, len) == 0 &&
	       fnmatch("*/[0-9]*", path + len, FNM_PATHNAME | FNM_LEADING_DIR) == 0;
}

/* The caller's directory, if it is one of ours: known by more than its name, which others may have too. */
static int attempt_here(struct attempt *a, const struct attempts *all, const struct dtss_task_spec *spec)
{
	enum place_use use;

	if (!spec->here)
		return 0;
	use = place_use(spec);
	if (use == PLACE_REQUIRED || (use == PLACE_GONE && !is_temporary(all, spec->here)))
		return (a->cwd = strdup(spec->here)) ? 0 : ENOMEM;
	a->here = strdup(spec->here);
	if (use == PLACE_PREFERRED)
		a->spawn.here = a->here;
	else
		a->here_err = ENOENT;
	return a->here ? 0 : ENOMEM;
}

/* The scheduler gives an agent only what its tags allow; it looks itself, too. */
static int attempt_account(struct attempt *a, const struct accounts *accounts, const char *user)
{
	char name[DTSS_USER_LEN_MAX + 1];

	a->spawn.account = accounts_of(accounts, user);
	if (a->spawn.account)
		return 0;
	snprintf(a->detail, sizeof a->detail, "user: this agent does not run tasks as \"%s\"",
		 utf8_cut(name, sizeof name, user));
	return EPERM;
}

/* The groups are named now, so that the journal lists them before they exist. */
static void attempt_name_groups(struct attempt *a, const struct attempts *all, const struct dtss_task_spec *spec)
{
	a->limits[CGROUP_MEMORY] = spec ? task_spec_amount(spec, "memory") : 0;
	a->limits[CGROUP_CPU] = spec ? task_spec_amount(spec, "cpu") : 0;
	cgroup_name(all->cgroups, all->journal->incarnation, a->kin.fence, a->kin.cgroup);
	enforce_name(all->enforcer, a->limits, &a->kin);
	a->spawn.memory_limited = a->kin.limited[CGROUP_MEMORY][0] != '\0';
}

int attempt_prepare(struct attempt *a, const struct attempts *all, const struct dtss_agent_start *start)
{
	struct dtss_task_spec *spec = NULL;
	int err;

	/* The engine frees its bytes when the attempt starts, but a container keeps the specification. */
	err = dtss_spec_decode_copy(start->spec, start->spec_len, dtss_mem_libc(), &spec);
	err = err == 0 ? 0 : err == DTSS_E_NOMEM ? ENOMEM : EBADMSG;
	for (int i = 0; spec && i < 2; i++) {
		stream_limit(&a->streams[i], spec->output_max);
		a->streams[i].held = spec->check_every_ms != 0;
	}
	a->warnings = (struct warnings){ .allow = spec ? spec->allow : 0, .is_strict = spec && spec->strict };
	a->is_silent = spec && (spec->run_if || spec->run_unless || spec->check_every_ms);
	if (!err && (err = attempt_account(a, all->accounts, spec->user)) != 0) {
		dtss_spec_free(spec, dtss_mem_libc());
		return err; /* it is not the task's fault: another agent may */
	}
	if (!err)
		err = heritage_init(&a->heritage, all->dir, a->kin.fence, spec);
	if (!err && group_outcome_wanted(spec))
		err = heritage_want_outcome(&a->heritage, a->kin.task);
	a->heritage.parallel = all->capacity->downloads;
	a->spawn.state_home = all->state_home;
	a->spawn.place = spec && spec->image ? INIT_PLACE : a->heritage.place;
	a->spawn.open_files = all->capacity->inherited.rlim_max ? &all->capacity->inherited : NULL;
	if (!err)
		err = spawn_prepare(&a->spawn, start, spec, all->search, a->detail);
	if (!err)
		err = gpu_claim_init(&a->gpus, all->gpus, spec, a->detail);
	if (err) /* An agent of another release may be able to decode the specification. */
		a->outcome = fault_outcome(spec ? fault_of_errno(err) : FAULT_WORKER, err);
	else
		err = attempt_secrets(a, all, spec, dtss_agent_token(all->engine, start->fence));
	/* Only its standard error tells a crashed condition from a false one. */
	a->spawn.one_output = spec && spec->one_output && !spec->run_if && !spec->run_unless;
	a->spawn.has_input = spec && spec->input;
	if (spec)
		background_prepare(a, spec);
	if (!err)
		err = attempt_files_prepare(a, spec);
	if (!err && spec->image)
		return attempt_container_prepare(a, all, spec);
	if (!err && spec->cwd && spec->cwd[0])
		err = (a->cwd = strdup(spec->cwd)) ? 0 : ENOMEM;
	else if (!err)
		err = attempt_here(a, all, spec);
	if (!err)
		attempt_warn_of_environment(a, spec);
	a->is_notice = spec && task_spec_label(spec, "notice_of");
	/* A notification with uploads runs in the submitter's directory, as in release 0.4, unless it could not start there. */
	if (a->is_notice && a->files.has_uploads && a->spawn.here && spec->argc == 3)
		a->files.has_uploads = script_lacks_program(a->spawn.here, spec->argv[2]);
	attempt_name_groups(a, all, spec);
	dtss_spec_free(spec, dtss_mem_libc());
	return err;
}

/* A task that can enter the submitter's directory needs none of its own, so the child creates that on demand if it may. */
static int attempt_directory(struct attempt *a, const struct attempts *all)
{
	const struct account *account = a->spawn.account;

	if (a->cwd || a->container)
		return 0;
	if (asprintf(&a->dir, "%s/%llu", all->dir, (unsigned long long)a->kin.fence) < 0) {
		a->dir = NULL;
		return ENOMEM;
	}
	a->spawn.make_cwd = a->spawn.here && !account->drop;
	if (!a->spawn.make_cwd &&
	    (mkdir(a->dir, 0700) < 0 || (account->drop && chown(a->dir, account->uid, account->gid) < 0))) {
		snprintf(a->detail, sizeof a->detail, "cannot create the task's directory: %s", strerror(errno));
		return errno;
	}
	return (a->cwd = strdup(a->dir)) ? 0 : ENOMEM;
}

static int attempt_group(struct attempt *a, const struct attempts *all)
{
	struct problem problem;
	int err;

	if (a->kin.cgroup[0] && cgroup_make(a->kin.cgroup, &a->spawn.cgroup_fds[CGROUP_MAIN]) < 0) {
		err = errno;
		snprintf(a->detail, sizeof a->detail, "cannot create the task's control group: %s", strerror(err));
		return err;
	}
	err = enforce_apply(all->enforcer, a->limits, &a->kin, a->spawn.cgroup_fds, &problem);
	if (err)
		(void)utf8_cut(a->detail, sizeof a->detail, problem.sentence);
	return err;
}

/* Opening /dev/stdin, /dev/stdout or /dev/stderr checks the permissions of the pipe, so the task's user must own it. */
static int attempt_pipe(const struct attempt *a, int ends[2])
{
	const struct account *account = a->spawn.account;
	int err;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -1;
	if (!account->drop || fchown(ends[0], account->uid, account->gid) == 0)
		return 0;
	err = errno;
	close(ends[0]);
	close(ends[1]);
	errno = err;
	return -1;
}

static int attempt_input(struct attempt *a)
{
	int ends[2];

	if (!a->spawn.has_input)
		return 0;
	if (attempt_pipe(a, ends) < 0)
		return errno;
	a->spawn.in = ends[0];
	a->input.fd = ends[1];
	return fcntl(ends[1], F_SETFL, O_NONBLOCK) < 0 ? errno : 0;
}

static int attempt_pipes(struct attempt *a)
{
	for (int i = 0; i < 2; i++) {
		int ends[2];

		if (i == 1 && a->spawn.one_output)
			return (a->spawn.out[1] = fcntl(a->spawn.out[0], F_DUPFD_CLOEXEC, 0)) < 0 ? errno : 0;
		if (attempt_pipe(a, ends) < 0)
			return errno;
		a->streams[i].fd = ends[0];
		a->spawn.out[i] = ends[1];
		steps_note_output(&a->steps, i, ends[1]);
		if (fcntl(ends[0], F_SETFL, O_NONBLOCK) < 0)
			return errno;
	}
	return 0;
}

static uint64_t attempts_oom_kills(struct attempts *all)
{
	const uint64_t now_ns = dtss_now().mono_ns;

	if (now_ns >= all->oom_stale_ns) {
		all->oom_kills = machine_oom_kills();
		all->oom_stale_ns = now_ns + OOM_COUNT_MS * NS_PER_MS;
	}
	return all->oom_kills;
}

static int attempt_fork(struct attempts *all, struct attempt *a)
{
	const uint64_t tick = kin_tick();
	struct spawned s;
	int err;

	a->spawn.in = a->spawn.out[0] = a->spawn.out[1] = -1;
	err = attempt_input(a);
	if (!err)
		err = attempt_pipes(a);
	if (!err && a->container) {
		attempt_container_begin(a, all);
		return 0;
	}
	if (!err)
		err = spawn_fork(&a->spawn, &s);
	spawn_close_pipes(&a->spawn);
	cgroup_close(a->spawn.cgroup_fds);
	if (err)
		return err;
	a->oom_kills = attempts_oom_kills(all); /* It is read while the child prepares itself. */
	a->kin.pid = s.pid;
	a->kin.start = kin_start_since(s.pid, tick);
	a->pidfd = s.pidfd;
	a->exec_fd = s.exec_fd;
	a->state = ATTEMPT_STARTING;
	err = -journal_pid(all->journal, a->kin.fence, a->kin.pid, a->kin.start);
	if (!err)
		err = spawn_release(&s);
	close(s.go_fd); /* without the byte it ends by itself */
	if (err)
		attempt_fail(a, err, "");
	return 0;
}

/* Its place is the user's only when all that is ours in it is there. */
static int attempt_heritage(struct attempt *a, const struct attempts *all)
{
	const int reused = reuse_take(a, all);
	int err = a->heritage.place ? heritage_make(&a->heritage) : 0;

	if (!err && a->heritage.place)
		err = steps_open(&a->steps, a->heritage.place, a->spawn.account, reused, all->steps_fd);
	if (!err && a->container)
		err = attempt_container_place(a, all);
	if (err || reused >= 0)
		return err;
	err = heritage_give(&a->heritage, a->spawn.account, a->detail);
	if (err)
		log_about(LOG_WARNING, a->kin.task, NULL, "task %llu: %s", (unsigned long long)a->kin.task, a->detail);
	if (a->heritage.outage[0])
		a->outcome = fault_outcome(a->heritage.is_lost ? FAULT_TASK : FAULT_TRANSIENT, err);
	if (!err)
		reuse_note(a);
	return err;
}

static int attempt_outcome(struct attempt *a)
{
	const char *name;
	json_t *value;

	json_object_foreach (a->heritage.outcome, name, value)
		if (json_is_string(value) && spawn_set_variable(&a->spawn, name, json_string_value(value)) != 0)
			return ENOMEM;
	return 0;
}

/* What it runs in: after the intent, so that whoever clears up knows of it. */
static int attempt_place(struct attempt *a, const struct attempts *all)
{
	int err = a->files.err ? a->files.err : attempt_heritage(a, all);

	if (!err)
		err = attempt_outcome(a);
	if (!err)
		err = attempt_directory(a, all);
	if (!err)
		err = attempt_group(a, all);
	a->spawn.cwd = a->cwd;
	return err;
}

static void attempt_failed(struct attempts *all, struct attempt *a, struct dtss_time now, int err)
{
	attempt_fail(a, err, a->detail);
	a->state = ATTEMPT_CLEARING;
	a->look_ns = a->clearing_ns = now.mono_ns;
	all->at_once = 1;
}

static int attempt_due(const struct attempt *a)
{
	return a->state == ATTEMPT_INTENDED && (a->stop || heritage_ready(&a->heritage));
}

/*
 * Returns 0, EBUSY or ENOMEM. The scheduler counts the GPUs of a lost attempt as free at once, but its processes may
 * still be using them.
 */
static int attempt_gpus(struct attempt *a, const struct attempts *all)
{
	struct gpu_set busy = { 0 };
	char indices[GPU_INDICES_CAP];
	const char *visible;
	int err;

	if (a->gpus.wanted == 0)
		return 0;
	for (const struct attempt *other = all->first; other; other = other->next)
		if (other->state <= ATTEMPT_CLEARING)
			gpu_claim_mark(&other->gpus, &busy);
	err = gpu_claim_take(&a->gpus, all->gpus, &busy);
	/* By default CUDA numbers the devices by speed, unlike nvidia-smi and the container engines. */
	if (!err && !a->gpus.for_container)
		err = spawn_set_variable(&a->spawn, "CUDA_DEVICE_ORDER", "PCI_BUS_ID");
	visible = err ? NULL : gpu_claim_visible(&a->gpus, indices);
	return visible ? spawn_set_variable(&a->spawn, GPUS_VARIABLE, visible) : err;
}

void attempts_spawn(struct attempts *all, struct dtss_time now)
{
	uint32_t commands = 0;

	for (const struct attempt *a = all->first; a; a = a->next)
		commands += a->state > ATTEMPT_INTENDED && a->state < ATTEMPT_DELIVERING;
	for (struct attempt *a = all->first; a; a = a->next) {
		int err;

		if (!attempt_due(a) || (!a->stop && !attempt_files_receive(all, a)))
			continue;
		/* The engine gives an attempt the slot of its lost predecessor, even if another task has borrowed that slot. */
		if (!a->stop && !a->is_notice && commands >= all->capacity->slots)
			continue;
		err = a->stop ? ECANCELED : attempt_gpus(a, all);
		if (err == EBUSY)
			continue;
		if (!err)
			err = attempt_place(a, all);
		if (!err)
			err = attempt_fork(all, a);
		commands += !err;
		if (err)
			attempt_failed(all, a, now, err);
		if (err && !a->stop)
			attempt_rejected(all, a, now);
	}
}
