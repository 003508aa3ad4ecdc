/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "common/log.h"
#include "dtss-agent/attempt/attempt_flow.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/container/container.h"
#include "dtss-agent/exec/kernel.h"
#include "dtss-agent/exec/tree.h"
#include "dtss-agent/machine/machine.h"

struct attempt *attempt_find(const struct attempts *all, uint64_t fence)
{
	struct attempt *a = all->first;

	while (a && a->kin.fence != fence)
		a = a->next;
	return a;
}

static int attempt_alive(const struct attempt *a)
{
	return a->state == ATTEMPT_STARTING || a->state == ATTEMPT_RUNNING || a->state == ATTEMPT_CLEARING;
}

/* Returns 1 if the attempt may have had processes and output. */
static int attempt_began(const struct attempt *a)
{
	return a->kin.pid || (a->container && a->container->task.spawn);
}

/* When no other attempt runs, a process below us that cannot be told apart must be this one's. */
static enum kin_scope attempt_scope(const struct attempts *all, const struct attempt *a)
{
	for (const struct attempt *other = all->first; other; other = other->next)
		if (other != a && (attempt_alive(other) || other->files.child.pid))
			return KIN_OURS;
	return all->detects_gpus || all->checks_program ? KIN_OURS : KIN_ALONE;
}

void attempt_fail(struct attempt *a, int err, const char *detail)
{
	if (a->outcome.cause != DTSS_CAUSE_RELEASED)
		a->outcome =
			fault_outcome(a->outcome.cause == DTSS_CAUSE_START_FAILED ? FAULT_TASK : FAULT_WORKER, err);
	if (detail != a->detail || !detail[0])
		snprintf(a->detail, sizeof a->detail, "%s", detail[0] ? detail : strerror(err));
	a->outcome.message = a->detail;
}

void attempt_rejected(struct attempts *all, const struct attempt *a, struct dtss_time now)
{
	uint32_t running = 0;

	if (a->outcome.cause != DTSS_CAUSE_REJECTED)
		return;
	for (const struct attempt *other = all->first; other; other = other->next)
		running += attempt_began(other) && other->state != ATTEMPT_ENDED && !other->files.is_waiting &&
			   other != a;
	capacity_rejected(all->capacity, all->engine, now, &a->outcome, running);
}

static void attempt_gone(struct attempts *all, const struct attempt *a)
{
	if (journal_gone(all->journal, a->kin.fence) < 0)
		log_line(LOG_WARNING, "cannot write the journal %s", all->journal->path);
}

/* ---- starting ---- */

static void attempt_path(char path[512], const struct attempts *all, const struct attempt *a, const char *what)
{
	snprintf(path, 512, "/api/v2/workers/%s/%s?task=%llu&fence=%llu", all->worker, what,
		 (unsigned long long)a->kin.task, (unsigned long long)a->kin.fence);
}

struct attempt *attempt_new(struct attempts *all, const struct kin *kin)
{
	struct attempt *a = calloc(1, sizeof *a);

	if (!a)
		return NULL;
	a->kin = *kin;
	a->pidfd = a->exec_fd = a->reuse.socket = -1;
	for (int i = 0; i < CGROUP_GROUPS; i++)
		a->spawn.cgroup_fds[i] = -1;
	a->state = ATTEMPT_INTENDED;
	stream_init(&a->streams[0], "stdout");
	stream_init(&a->streams[1], "stderr");
	input_init(&a->input);
	steps_init(&a->steps);
	a->steps.secrets = &a->secrets;
	a->steps.warnings = &a->warnings;
	attempt_path(a->log_path, all, a, "log");
	attempt_path(a->input_path, all, a, "input");
	attempt_path(a->heritage_path, all, a, "result");
	a->heritage.task = a->kin.task;
	attempt_path(a->steps_path, all, a, "steps");
	a->next = all->first;
	all->first = a;
	return a;
}

void attempt_start(struct attempts *all, struct dtss_time now, const struct dtss_agent_start *start)
{
	const struct kin kin = { .task = start->task.v, .fence = start->fence, .attempt = start->attempt };
	struct attempt *a = attempt_new(all, &kin);
	int err;

	if (!a) {
		char text[DTSS_DETAIL_LEN_MAX + 1];
		const struct dtss_outcome none = fault_pack(fault_outcome(FAULT_WORKER, ENOMEM), text);

		(void)dtss_agent_ended(all->engine, now, start->fence, &none); /* it knows the fence */
		return;
	}
	err = attempt_prepare(a, all, start);
	if (!err && (err = -journal_intent(all->journal, &a->kin)) != 0)
		snprintf(a->detail, sizeof a->detail, "cannot write the journal: %s", strerror(err));
	if (err) {
		attempt_fail(a, err, a->detail);
		attempt_rejected(all, a, now);
		a->state = ATTEMPT_DELIVERING;
	}
	if (!err && a->container && a->container->lookup) {
		a->spawn.in = a->spawn.out[0] = a->spawn.out[1] = -1;
		attempt_container_begin(a, all);
	}
	if (err || !heritage_ready(&a->heritage))
		all->at_once = 1;
}

/* What exec had to say: nothing, and it runs; or why it does not. */
static void attempt_exec(struct attempts *all, struct attempt *a, struct dtss_time now)
{
	struct spawn_failure failure;
	ssize_t n;

	while ((n = read(a->exec_fd, &failure, sizeof failure)) == sizeof failure && failure.step == SPAWN_HERE) {
		a->here_err = failure.err;
		attempt_warn_of_access(a);
	}
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	close(a->exec_fd);
	a->exec_fd = -1;
	a->state = ATTEMPT_RUNNING;
	if (n == sizeof failure) {
		spawn_explain(&failure, &a->spawn, a->detail);
		if (failure.step == SPAWN_CWD && a->spawn.is_shared)
			attempt_remark(a, "worker %s needs this directory to run a shared task", all->worker);
		else if (failure.step == SPAWN_EXEC || failure.step == SPAWN_CWD || failure.step == SPAWN_HERE_GONE)
			a->outcome = fault_outcome(fault_of_errno(failure.err), failure.err);
		attempt_fail(a, failure.err, a->detail);
		attempt_rejected(all, a, now);
	} else if (a->outcome.cause == DTSS_CAUSE_NONE) {
		(void)dtss_agent_started(all->engine, now, a->kin.fence); /* not found: a STOP for it comes */
	}
	spawn_fini(&a->spawn);
}

/* ---- ending ---- */

/* Safe to kill: while its first process is not reaped, no other group can have that number. No fork escapes a group's signal. */
static int attempt_kill(const struct attempts *all, const struct attempt *a, uint64_t waited_ms)
{
	if (a->container)
		return container_kill(a->container);
	if (a->pidfd >= 0)
		(void)kill(-a->kin.pid, SIGKILL); /* there may be none: then it has not made its session yet */
	return kin_kill(&a->kin, attempt_scope(all, a), waited_ms);
}

/* Returns 1 if the first process has exited, although the main loop has not noticed yet. */
static int attempt_has_exited(const struct attempt *a)
{
	siginfo_t info = { 0 };

	return a->state == ATTEMPT_RUNNING && a->pidfd >= 0 &&
	       waitid(KERNEL_P_PIDFD, (id_t)a->pidfd, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0;
}

void attempt_stop(struct attempts *all, uint64_t fence, int force)
{
	struct attempt *a = attempt_find(all, fence);

	if (!a || a->state > ATTEMPT_CLEARING)
		return;
	if (!a->stop && a->state == ATTEMPT_INTENDED && !heritage_ready(&a->heritage))
		log_about(LOG_INFO, a->kin.task, NULL,
			  "task %llu: stopped while fetching the results of its dependencies",
			  (unsigned long long)a->kin.task);
	if (!a->stop && a->steps.stall_ns)
		a->has_stalled = a->steps.failures > 0 || dtss_now().mono_ns >= a->steps.stall_ns;
	a->stop = force ? 2 : 1;
	if (a->container && attempt_alive(a)) {
		a->interrupted |= container_stop(a->container);
		if (force)
			(void)container_kill(a->container);
		all->at_once = 1;
		return;
	}
	a->interrupted |= a->state < ATTEMPT_CLEARING && !attempt_has_exited(a);
	if (a->state == ATTEMPT_RUNNING || a->is_settling)
		background_interrupt(a, attempt_scope(all, a));
	if (a->state == ATTEMPT_INTENDED)
		return;
	a->look_ns = a->grace_look_ms = 0;
	all->at_once = 1;
	if (force)
		(void)attempt_kill(all, a, 0); /* repeated until its first process has ended */
	else if (kin_signal(&a->kin, attempt_scope(all, a), SIGTERM) == -1)
		log_about(LOG_ERROR, a->kin.task, NULL, "task %llu: cannot send SIGTERM because /proc is unreadable",
			  (unsigned long long)a->kin.task);
}

/*
 * It was killed, or a shell says so of what it ran, and not by us; and the kernel has killed for want of memory since it
 * began. For an attempt with a memory limit, attempt_measure() asks the control group instead.
 */
static int attempt_out_of_memory(const struct attempt *a)
{
	int killed = a->outcome.cause == DTSS_CAUSE_SIGNAL ? a->outcome.signal == SIGKILL :
							     a->outcome.exit_code == 128 + SIGKILL;

	return killed && !a->stop && !a->kin.limited[CGROUP_MEMORY][0] && machine_oom_kills() > a->oom_kills;
}

/* Returns 1 if processes that outlive the first one may be handling SIGTERM, and so must not be killed yet. */
static int attempt_has_grace(const struct attempt *a)
{
	return a->kin.pid && !a->container && a->stop < 2 && (a->interrupted || a->doubt_ns);
}

static void attempt_exited(const struct attempts *all, struct attempt *a, const siginfo_t *info, uint64_t now_ns)
{
	if (info->si_code == CLD_EXITED)
		a->outcome = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT, .exit_code = info->si_status };
	else
		a->outcome =
			(struct dtss_typed_outcome){ .cause = DTSS_CAUSE_SIGNAL, .signal = (uint32_t)info->si_status };
	if (attempt_out_of_memory(a))
		a->outcome.cause = DTSS_CAUSE_OOM;
	attempt_note_handler(a, 1);
	attempt_doubt_outcome(all, a, now_ns);
}

int attempts_exited(struct attempts *all, struct dtss_time now, const siginfo_t *info)
{
	struct attempt *a = all->first;
	struct rusage reaped;

	while (a && !(a->kin.pid == info->si_pid && a->pidfd >= 0))
		a = a->next;
	if (!a) { /* The child may have been the last background process of an attempt. */
		for (a = all->first; a; a = a->next)
			if (a->background.since_ns)
				a->look_ns = now.mono_ns;
		return 0;
	}
	if (a->state == ATTEMPT_STARTING)
		attempt_exec(all, a, now);
	if (a->outcome.cause == DTSS_CAUSE_NONE)
		attempt_exited(all, a, info, now.mono_ns);
	a->is_settling = attempt_has_succeeded(a);
	/* Safe to kill: the group's number is that of our child, which is not reaped yet. */
	if (!attempt_has_grace(a) && !a->is_settling)
		(void)kill(-a->kin.pid, SIGKILL);
	if (wait4(a->kin.pid, NULL, WNOHANG, &reaped) > 0)
		usage_reaped(&a->usage, &reaped);
	close(a->pidfd);
	a->pidfd = -1;
	a->state = ATTEMPT_CLEARING;
	a->look_ns = a->clearing_ns = now.mono_ns;
	return 1;
}

/* A sensor's check stores its output and result only if it has succeeded, so that the next check can replace a failed one. */
static void attempt_collect(struct attempts *all, struct attempt *a, struct dtss_time now)
{
	int has_succeeded;

	for (int i = 0; i < 2; i++)
		stream_read(&a->streams[i], all->dir, 1); /* Any remaining writer is not a process of this attempt. */
	attempt_check_steps(a);
	attempt_check_flow(a);
	has_succeeded = a->outcome.cause == DTSS_CAUSE_EXIT && a->outcome.exit_code == 0 &&
			!(a->streams[0].held && a->interrupted);
	if (attempt_began(a) && a->heritage.place && has_succeeded)
		result_find(&a->result, a->heritage.place, a->spawn.account, &a->secrets);
	for (int i = 0; i < 2; i++)
		a->streams[i].held &= !has_succeeded;
	if (attempt_files_send(all, a))
		return;
	for (int i = 0; i < 2; i++)
		stream_end(&a->streams[i], now.mono_ns);
}

/* Returns 1 while a process is using its grace period. The engine ends that period with a forced STOP. */
static int attempt_lingers(const struct attempts *all, struct attempt *a, uint64_t now_ns)
{
	const uint64_t pause_ms = a->grace_look_ms ? 2 * a->grace_look_ms : KILL_AGAIN_MS;

	if (!attempt_has_grace(a) || cgroup_empty(a->kin.cgroup) || kin_signal(&a->kin, attempt_scope(all, a), 0) == 0)
		return 0;
	a->grace_look_ms = pause_ms < GRACE_LOOK_MS_MAX ? pause_ms : GRACE_LOOK_MS_MAX;
	a->look_ns = now_ns + a->grace_look_ms * NS_PER_MS;
	a->clearing_ns = now_ns;
	return 1;
}

/*
 * Returns 1 while background processes may still finish, such as a filter of the command's output or a server that it has just
 * signalled. living and left are from kin_count().
 */
static int attempt_settles(const struct attempts *all, struct attempt *a, uint64_t now_ns, int living,
			   const struct kin_left *left)
{
	const uint64_t end_ns = a->clearing_ns + INIT_SETTLE_MS * NS_PER_MS;

	if (left->in_session + left->daemons > 0 && now_ns < end_ns && a->stop < 2) {
		a->look_ns = now_ns + (now_ns - a->clearing_ns) / 4 + KILL_AGAIN_MS * NS_PER_MS;
		return 1;
	}
	a->is_settling = 0;
	attempt_warn_of_daemons(all, a, left);
	attempt_warn_of_kills(a, left->in_session);
	/* Safe to kill: the number is not reused while the attempt's session has a process, nor has another process taken it. */
	if (living != 0 && kin_start_of(a->kin.pid) == 0)
		(void)kill(-a->kin.pid, SIGKILL);
	return 0;
}

static void attempt_clear(struct attempts *all, struct attempt *a, struct dtss_time now)
{
	int living = a->kin.pid || a->container;
	struct kin_left left = { 0 };

	if (a->is_settling)
		living = kin_count(&a->kin, attempt_scope(all, a), &left);
	if (a->is_settling && background_waits(all, a, living, now.mono_ns))
		return;
	dtss_agent_work_done(all->engine, a->kin.fence);
	if (attempt_doubts_success(a)) { /* The verdict decides how its result and artifacts are stored. */
		a->look_ns = a->doubt_ns;
		return;
	}
	if (attempt_lingers(all, a, now.mono_ns) ||
	    (a->is_settling && attempt_settles(all, a, now.mono_ns, living, &left)))
		return;
	if (living != 0)
		living = attempt_kill(all, a, (now.mono_ns - a->clearing_ns) / NS_PER_MS);
	if (living == 0)
		attempt_measure(a);
	if (living == 0 && kin_remove_groups(&a->kin) < 0)
		living = 1;
	if (living != 0) {
		a->look_ns = now.mono_ns + KILL_AGAIN_MS * NS_PER_MS;
		if (now.mono_ns - a->clearing_ns > JOURNAL_KILL_MS * NS_PER_MS) {
			log_about(LOG_WARNING, a->kin.task, NULL, "task %llu: cannot kill %d of its processes",
				  (unsigned long long)a->kin.task, living);
			a->clearing_ns = now.mono_ns;
		}
		return;
	}
	a->kin.cgroup[0] = a->kin.limited[CGROUP_MEMORY][0] = a->kin.limited[CGROUP_CPU][0] = '\0';
	attempt_gone(all, a);
	input_end(&a->input, all->client, a->input_path);
	if (a->outcome.cause == DTSS_CAUSE_OOM)
		all->oom_stale_ns = 0; /* This kill must not count against the next task. */
	a->state = ATTEMPT_DELIVERING;
	attempt_collect(all, a, now);
	if (a->reuse.is_possible)
		a->reuse.socket = steps_detach(&a->steps);
	steps_fini(&a->steps, all->client);
}

static uint64_t attempt_step(struct attempts *all, struct attempt *a, struct dtss_time now)
{
	uint64_t again = DTSS_NEVER;
	int delivered = 1;

	if (a->container && (a->state == ATTEMPT_STARTING || a->state == ATTEMPT_RUNNING))
		attempt_container_step(all, a, now, &again);
	if (a->state == ATTEMPT_STARTING && a->exec_ready)
		attempt_exec(all, a, now);
	if (a->stop == 2 && attempt_alive(a) && a->state != ATTEMPT_CLEARING && now.mono_ns >= a->look_ns) {
		(void)attempt_kill(all, a, 0);
		a->look_ns = now.mono_ns + KILL_AGAIN_MS * NS_PER_MS;
	}
	for (int i = 0; i < 2; i++)
		if (a->streams[i].ready)
			stream_read(&a->streams[i], all->dir, 0);
	attempt_doubt_step(all, a, now.mono_ns, &again);
	if (a->state == ATTEMPT_CLEARING &&
	    (now.mono_ns >= a->look_ns || (a->container && a->container->control.ready)))
		attempt_clear(all, a, now);
	if (((a->stop == 2 && attempt_alive(a)) || a->state == ATTEMPT_CLEARING) && a->look_ns < again)
		again = a->look_ns;
	if ((a->state == ATTEMPT_RUNNING || a->background.since_ns) && !a->container)
		attempt_sample(a, now.mono_ns, &again);
	if (a->state == ATTEMPT_INTENDED)
		heritage_step(&a->heritage, a->spawn.account, all->client, a->heritage_path, now.mono_ns, &again);
	if (a->files.phase == FILES_RECEIVING || a->files.phase == FILES_SENDING)
		attempt_files_step(all, a, now.mono_ns, &again);
	attempt_files_lend_slot(all, a, now);
	if (a->state == ATTEMPT_INTENDED || a->state == ATTEMPT_ENDED)
		return again;
	input_pump(&a->input, all->client, a->input_path, now.mono_ns, &again);
	if (a->files.patterns.len > 0)
		a->steps.over =
			"a task with artifacts cannot use dtss step, because a retry would lack the files of skipped steps; split it into tasks";
	a->steps.dir = attempt_has_own_directory(a) ? a->dir : NULL;
	steps_step(&a->steps, all->client, a->steps_path, a->log_path, now.mono_ns, &again);
	a->is_silent &= a->steps.sending == 0;
	for (int i = 0; i < 2; i++)
		delivered &= stream_step(&a->streams[i], all->client, a->log_path, now.mono_ns, &again) ||
			     (!attempt_began(a) && a->streams[i].size == 0);
	if (a->state == ATTEMPT_DELIVERING)
		delivered &= result_step(&a->result, all->client, a->log_path, now.mono_ns, &again);
	if (a->state == ATTEMPT_DELIVERING && delivered && !a->doubt_ns && !input_is_reporting(&a->input))
		attempt_deliver(all, a, now);
	return again;
}

uint64_t attempts_step(struct attempts *all, struct dtss_time now)
{
	uint64_t again = DTSS_NEVER;

	for (struct attempt *a = all->first; a; a = a->next) {
		uint64_t ns = attempt_step(all, a, now);

		if (ns < again)
			again = ns;
	}
	return again;
}

void attempts_settle(struct attempts *all, struct dtss_time now)
{
	for (struct attempt *a = all->first; a; a = a->next) {
		if (a->state == ATTEMPT_STARTING) /* Its command may have run, which a release alone would deny. */
			(void)dtss_agent_started(all->engine, now, a->kin.fence);
		if (a->state <= ATTEMPT_CLEARING)
			attempt_gone(all, a);
		if (a->outcome.cause == DTSS_CAUSE_NONE ||
		    a->background.since_ns) /* it was killed just now, for this agent ends */
			a->outcome.cause = DTSS_CAUSE_RELEASED;
		if (a->state != ATTEMPT_ENDED)
			attempt_deliver(all, a, now);
	}
}

int attempts_kill(struct attempts *all, int wait_ms)
{
	const struct timespec pause = { 0, KILL_AGAIN_MS * 1000000 };

	for (int waited = 0;; waited += KILL_AGAIN_MS) {
		int left = 0;

		for (struct attempt *a = all->first; a; a = a->next)
			left += attempt_alive(a) && attempt_kill(all, a, (uint64_t)waited) != 0;
		if (left == 0 || waited >= wait_ms)
			return left;
		(void)nanosleep(&pause, NULL);
	}
}

/* ---- forgetting ---- */

static void attempt_free(struct attempt *a, struct post_client *client)
{
	attempt_files_fini(a);
	container_free(a->container);
	spawn_fini(&a->spawn);
	input_fini(&a->input, client);
	steps_fini(&a->steps, client);
	reuse_fini(a);
	heritage_fini(&a->heritage, client);
	result_fini(&a->result, client);
	for (int i = 0; i < 2; i++)
		stream_fini(&a->streams[i], client);
	secrets_fini(&a->secrets);
	account_fini(&a->former);
	(void)kin_remove_groups(&a->kin); /* it never began */
	cgroup_close(a->spawn.cgroup_fds);
	if (a->exec_fd >= 0)
		close(a->exec_fd);
	if (a->pidfd >= 0)
		close(a->pidfd);
	free(a->gpus.ids);
	free(a->here);
	free(a->cwd);
	free(a->dir);
	free(a);
}

int attempt_forget(struct attempts *all, uint64_t fence)
{
	struct attempt **at = &all->first, *a;

	while (*at && (*at)->kin.fence != fence)
		at = &(*at)->next;
	a = *at;
	if (!a)
		return 0;
	*at = a->next;
	a->next = all->forgotten;
	all->forgotten = a;
	return 1;
}

void attempts_bury(struct attempts *all)
{
	while (all->forgotten) {
		struct attempt *a = all->forgotten;

		all->forgotten = a->next;
		/* Safe to delete: it is the attempt's own directory, no process is left, and the outcome is acknowledged or void. */
		if (a->dir)
			tree_remove_aside(a->dir);
		attempt_free(a, all->client);
	}
}

void attempts_fini(struct attempts *all)
{
	attempts_bury(all);
	while (all->first) {
		struct attempt *a = all->first;

		all->first = a->next;
		attempt_free(a, all->client);
	}
}
