/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/bundle/previous.h"
#include "common/log.h"
#include "common/utf8.h"
#include "dtss-agent/container/container.h"
#include "dtss-agent/container/init/protocol.h"
#include "dtss-agent/files/child.h"
#include "dtss-agent/files/copies.h"
#include "dtss-agent/files/kept.h"
#include "dtss-agent/files/undeclared.h"
#include "dtss-agent/files/unsent.h"

#define PREVIOUS_EXCUSE_MS 120000 /* A command that runs on for longer has ignored the failed download. */

int attempt_files_prepare(struct attempt *a, const struct dtss_task_spec *spec)
{
	struct attempt_files *f = &a->files;

	f->has_uploads = spec->uploads && spec->uploads[0];
	f->has_artifacts = spec->artifact_count > 0;
	f->stores_undeclared = spec->artifact_count == 0 && spec->secret_count == 0;
	a->steps.previous = a->kin.attempt > 1 ? PREVIOUS_SKIPPED : PREVIOUS_UNKNOWN;
	f->has_cwd = spec->cwd && spec->cwd[0];
	f->is_condition = spec->run_if || spec->run_unless;
	for (size_t i = 0; !f->is_condition && i < spec->artifact_count; i++)
		text_add(&f->patterns, spec->artifacts[i], strlen(spec->artifacts[i]) + 1);
	return f->patterns.failed ? ENOMEM : 0;
}

void attempt_files_fini(struct attempt *a)
{
	char *path;

	tool_fini(&a->files.child);
	text_fini(&a->files.patterns);
	if (a->files.phase != FILES_NONE && a->dir && asprintf(&path, "%s" COPIES_SUFFIX, a->dir) > 0) {
		(void)unlink(path); /* Safe to delete: the agent has written it, and only this attempt reads it. */
		free(path);
	}
}

int attempt_has_succeeded(const struct attempt *a)
{
	return a->outcome.cause == DTSS_CAUSE_EXIT && a->outcome.exit_code == 0 && !a->interrupted;
}

/* err keeps a sensor from checking again. */
static void refuse_success(struct attempt *a)
{
	a->files.err = EIO;
	a->outcome = (struct dtss_typed_outcome){
		.cause = DTSS_CAUSE_EXIT, .exit_code = EXIT_RESULT_REFUSED, .err = EIO, .message = a->detail
	};
}

void attempt_check_steps(struct attempt *a)
{
	if (!a->steps.refusal[0] || a->outcome.cause != DTSS_CAUSE_EXIT || a->interrupted)
		return;
	attempt_remark(a, "%s", a->steps.refusal);
	refuse_success(a);
}

/* ---- before and after the command ---- */

/* The parent directory is the agent's, so a task of another user or in a container cannot replace this one. */
static int make_directory(const struct attempts *all, struct attempt *a)
{
	const struct account *account = a->spawn.account;
	char path[PATH_LEN_MAX];

	snprintf(path, sizeof path, "%s/%llu", all->dir, (unsigned long long)a->kin.fence);
	free(a->here);
	a->spawn.here = a->here = NULL;
	a->here_err = 0;
	if (!a->files.has_cwd) {
		free(a->cwd);
		if (!(a->cwd = strdup(path)))
			return ENOMEM;
	}
	if (!(a->dir = strdup(path)) || mkdir(path, 0700) < 0 ||
	    (account->drop && chown(path, account->uid, account->gid) < 0))
		return errno;
	return spawn_set_variable(&a->spawn, "DTSS_FILES", a->container ? INIT_FILES : path);
}

int attempt_files_receive(struct attempts *all, struct attempt *a)
{
	struct attempt_files *f = &a->files;
	const int receives = f->has_uploads || a->heritage.sources.len > 0;

	if (f->phase == FILES_NONE && !a->heritage.err && (receives || f->has_artifacts)) {
		f->err = make_directory(all, a);
		if (f->err)
			attempt_remark(a, "cannot create the task's directory: %s", strerror(f->err));
		f->phase = receives && !f->err ? FILES_RECEIVING : FILES_READY;
		all->at_once = 1;
	}
	return f->phase != FILES_RECEIVING;
}

static int has_output(const struct attempt *a)
{
	const int has_started = a->container ? a->container->started : a->kin.pid != 0;

	if (!has_started || a->outcome.cause == DTSS_CAUSE_START_FAILED || a->outcome.cause == DTSS_CAUSE_REJECTED)
		return 0;
	return !a->files.is_condition && !a->streams[0].held;
}

/* Safe to delete: the scheduler still has the checkpoint, of which the directory holds at most a part. */
static void end_without_checkpoint(const struct attempts *all, struct attempt *a)
{
	static const char why[] = "no artifacts stored: dtss artifacts --previous did not finish";
	const int is_cause = dtss_now().mono_ns - a->steps.previous_ns < PREVIOUS_EXCUSE_MS * NS_PER_MS;

	if (is_cause && a->steps.previous == PREVIOUS_UNAVAILABLE)
		a->outcome = fault_outcome(FAULT_TRANSIENT, 0);
	else if (is_cause && fault_of_errno(a->steps.previous_err) == FAULT_WORKER)
		a->outcome = fault_outcome(FAULT_WORKER, a->steps.previous_err);
	else if (attempt_has_succeeded(a))
		refuse_success(a);
	attempt_note(all, a, why);
	attempt_remark(a, "%s", why);
	text_fini(&a->files.patterns);
	a->files.is_disposable = 1;
}

/* An attempt that runs in the submitter's directory has a name for its own, but has not created it. */
static int has_directory(const struct attempt *a)
{
	return a->dir && (a->files.phase != FILES_NONE || attempt_has_own_directory(a));
}

int attempt_files_send(struct attempts *all, struct attempt *a)
{
	struct attempt_files *f = &a->files;

	if (!has_output(a) || f->is_refused)
		return 0;
	f->previous = a->steps.previous;
	if (f->patterns.len > 0 && f->previous >= PREVIOUS_UNFINISHED) {
		end_without_checkpoint(all, a);
		return 0;
	}
	if (f->patterns.len > 0)
		unsent_mark(a->dir, a->kin.task, a->kin.attempt);
	if (f->patterns.len > 0 && a->steps.over && a->steps.passed && attempt_has_succeeded(a)) {
		attempt_remark(a, "%s", a->steps.over); /* The script has ignored this error. */
		refuse_success(a);
	}
	f->is_disposable = f->patterns.len == 0 && (!has_directory(a) || undeclared_is_empty(a->dir));
	if (f->is_disposable)
		return 0;
	f->phase = FILES_SENDING;
	return 1;
}

/* The place on the worker comes first, because the end of a long message is cut. */
static void account_for_undeclared(struct attempt *a)
{
	const size_t stored = a->files.undeclared_count;
	char path[KEPT_PATH_CAP];

	if (!a->files.is_disposable && has_directory(a) && !undeclared_is_empty(a->dir)) {
		const int err = kept_add(a->dir, a->kin.task, a->kin.attempt, path);

		if (err)
			attempt_remark(a, "the worker cannot keep the task's undeclared files: %s", strerror(err));
		else
			attempt_remark(a, "the worker keeps files for %d days in %s", UNSENT_DAYS, path);
	}
	if (stored > 0 && attempt_has_succeeded(a))
		attempt_remark(a, "stored %zu file%s, see dtss artifacts %llu", stored, stored == 1 ? "" : "s",
			       (unsigned long long)a->kin.task);
}

void attempt_files_judge(struct attempt *a)
{
	if (a->files.phase != FILES_NONE && a->dir)
		unsent_unmark(a->dir);
	if (!has_output(a))
		return;
	if (a->files.patterns.len == 0) {
		account_for_undeclared(a);
		return;
	}
	if (attempt_has_succeeded(a)) {
		a->outcome.cause = DTSS_CAUSE_RELEASED;
		attempt_remark(a, "the command succeeded, but its artifacts were not stored");
	}
	if (unsent_keep(a->dir, a->kin.task, a->kin.attempt))
		attempt_remark(a, "the worker keeps the files; see its log");
}

/* ---- the child ---- */

/* Returns a hash of the target. */
static uint64_t current_target(const struct post_client *client, struct child_target *ret)
{
	const char *header = post_client_authorization(client);

	snprintf(ret->url, sizeof ret->url, "%s", client->base);
	snprintf(ret->token.text, sizeof ret->token.text, "%s",
		 header ? header + strlen("Authorization: Bearer ") : "");
	return text_hash(text_hash(TEXT_HASH, ret->url, strlen(ret->url) + 1), ret->token.text,
			 strlen(ret->token.text));
}

static void add(struct text *input, const void *bytes, size_t len)
{
	if (len > 0)
		text_add(input, bytes, len);
}

static int start_child(const struct attempts *all, struct attempt *a)
{
	static const char *const argv[] = { "/proc/self/exe", CHILD_OPTION, NULL };
	const char *tls[] = { all->client->tls.ca, all->client->tls.cert, all->client->tls.key };
	const struct account *account = a->spawn.account;
	struct attempt_files *f = &a->files;
	struct child_job job = {
		.agent = getpid(),
		.is_sending = f->phase == FILES_SENDING,
		.is_partial = !attempt_has_succeeded(a),
		.has_uploads = f->has_uploads,
		.has_container = a->container != NULL,
		.stores_undeclared = f->stores_undeclared,
		.allows_links = (a->warnings.allow & DTSS_WARNING_BIT(DTSS_WARNING_LITERAL_VALUE)) != 0,
		.drops = account->drop,
		.uid = account->uid,
		.gid = account->gid,
		.source_count = a->heritage.sources.len / sizeof(uint64_t),
		.group_count = (size_t)account->group_count,
		.patterns_len = f->patterns.len,
		.cache_bytes = all->cache_bytes,
		.near = all->client->near,
	};
	struct child_target target = { 0 };
	struct text input = { 0 };
	int err;

	snprintf(job.route, sizeof job.route, "/workers/%s/files?task=%llu&fence=%llu", all->worker,
		 (unsigned long long)a->kin.task, (unsigned long long)a->kin.fence);
	if (f->previous != PREVIOUS_UNKNOWN)
		sprintf(strchr(job.route, '\0'), PREVIOUS_PARAMETER "%d", f->previous);
	snprintf(job.dir, sizeof job.dir, "%s", a->dir);
	snprintf(job.cache, sizeof job.cache, "%s/cache", all->dir);
	for (int i = 0; i < 3; i++)
		snprintf(job.tls[i], sizeof job.tls[i], "%s", tls[i] ? tls[i] : "");
	f->target = current_target(all->client, &target);
	add(&input, &job, sizeof job);
	add(&input, a->heritage.sources.bytes, a->heritage.sources.len);
	add(&input, account->groups, job.group_count * sizeof(gid_t));
	add(&input, f->patterns.bytes, f->patterns.len);
	add(&input, &target, sizeof target);
	f->input_len = input.len;
	err = input.failed ? ENOMEM : tool_start_bytes(&f->child, argv, input.bytes, input.len, DTSS_OUTAGE_MS_MAX);
	text_fini(&input);
	return err;
}

/* The command has not started, so the attempt only returns its slot. */
static void release(struct attempts *all, struct attempt *a, uint64_t now_ns, uint32_t circumstance)
{
	a->outcome = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_RELEASED,
						  .circumstance = circumstance,
						  .message = a->outcome.message };
	a->state = ATTEMPT_CLEARING;
	a->clearing_ns = now_ns;
	all->at_once = 1;
}

static const char *masked(const struct attempt *a, const char *why)
{
	return secrets_find(&a->secrets, why, strlen(why)) ? "cannot transfer the file " MASK_TEXT : why;
}

/* Returns 1 if the transfer has no artifacts to store, so that it must neither wait nor fail the attempt. */
static int is_optional(const struct attempt_files *f)
{
	return f->phase == FILES_SENDING && f->patterns.len == 0;
}

/*
 * The patterns are cleared once the scheduler has confirmed the artifacts, or the task's own files are at fault and it fails.
 * If they remain, attempt_files_judge() keeps the whole directory.
 */
static void finish(struct attempts *all, struct attempt *a, enum child_verdict verdict, const char *why)
{
	struct attempt_files *f = &a->files;
	const int was_sending = f->phase == FILES_SENDING;
	char cut[DTSS_DETAIL_LEN_MAX + 1 - USAGE_ROOM];

	if (is_optional(f) && verdict != CHILD_SUCCEEDED)
		log_about(LOG_INFO, a->kin.task, NULL, "task %llu: %s", (unsigned long long)a->kin.task,
			  masked(a, why));
	tool_fini(&f->child); /* Safe to kill: it is our own child, and a partial transfer is never used. */
	f->phase = FILES_READY;
	f->began_ns = 0;
	f->why[0] = '\0';
	if (verdict == CHILD_SUCCEEDED && was_sending) {
		text_fini(&f->patterns);
	} else if (verdict != CHILD_SUCCEEDED && (!was_sending || f->patterns.len > 0)) {
		why = masked(a, why);
		attempt_note(all, a, why);
		attempt_remark(a, "%s", utf8_cut(cut, sizeof cut, why));
		f->err = EIO;
		if (!was_sending && verdict == CHILD_FAILED)
			a->outcome.cause = DTSS_CAUSE_START_FAILED;
		else if (!was_sending && verdict == CHILD_UNAVAILABLE)
			release(all, a, dtss_now().mono_ns, DTSS_CIRCUMSTANCE_STORAGE);
		else if (attempt_has_succeeded(a) && verdict != CHILD_STOPPED)
			refuse_success(a);
		if (was_sending && verdict == CHILD_FAILED)
			text_fini(&f->patterns);
	}
	if (a->steps.progress.text[0])
		(void)progress_note(&a->steps.progress, "0 0 ", 4);
	for (int i = 0; was_sending && i < 2; i++)
		stream_end(&a->streams[i], dtss_now().mono_ns);
}

/* Passes on a new leader or token, and the progress of a transfer that takes long enough to be watched. */
static void follow_child(struct attempts *all, struct attempt *a, const char *progress, uint64_t now_ns,
			 uint64_t *ret_again_ns)
{
	struct attempt_files *f = &a->files;
	struct child_target target = { 0 };
	const uint64_t hash = current_target(all->client, &target),
		       again_ns = now_ns + DTSS_PROGRESS_GAP_MS * NS_PER_MS;

	if (f->child.pid && hash != f->target &&
	    pwrite(f->child.files[0], &target, sizeof target, (off_t)f->input_len) == sizeof target) {
		f->input_len += sizeof target;
		f->target = hash;
	}
	if (now_ns - f->began_ns >= TRANSFER_QUIET_MS * NS_PER_MS && progress[0] &&
	    strcmp(progress, a->steps.progress.text) != 0 && !secrets_find(&a->secrets, progress, strlen(progress)))
		(void)progress_note(&a->steps.progress, progress, strlen(progress));
	progress_step(&a->steps.progress, all->client, a->log_path, now_ns, ret_again_ns);
	*ret_again_ns = again_ns < *ret_again_ns ? again_ns : *ret_again_ns;
}

static void note_wait(struct attempt *a, const char *why)
{
	if (!why[0])
		return;
	if (!a->files.why[0])
		log_about(LOG_WARNING, a->kin.task, NULL, "task %llu: %s; retrying", (unsigned long long)a->kin.task,
			  masked(a, why));
	(void)utf8_cut(a->files.why, sizeof a->files.why, masked(a, why));
}

static void limit(struct attempt_files *f, uint64_t until_ns)
{
	if (!f->until_ns || until_ns < f->until_ns)
		f->until_ns = until_ns;
}

/* Ends the transfer and returns 1 if its time is up. */
static int give_up(struct attempts *all, struct attempt *a, uint64_t now_ns)
{
	struct attempt_files *f = &a->files;
	const int is_sending = f->phase == FILES_SENDING;
	const uint64_t max_ms = is_sending ? DTSS_OUTAGE_MS_MAX : TRANSFER_MS_MAX;
	char why[PROBLEM_SENTENCE_MAX];
	int is_stopped;

	if (f->stop_cause == DTSS_CAUSE_CANCEL)
		limit(f, now_ns + TRANSFER_STOPPED_MS * NS_PER_MS);
	if (is_optional(f))
		limit(f, f->began_ns + UNDECLARED_MS_MAX * NS_PER_MS);
	is_stopped = is_sending && f->until_ns && now_ns >= f->until_ns;
	if (!is_stopped && now_ns - f->began_ns < max_ms * NS_PER_MS)
		return 0;
	snprintf(why, sizeof why, "the file transfer was stopped after %llu s%s%s",
		 (unsigned long long)((now_ns - f->began_ns) / NS_PER_S), f->why[0] ? ": " : "", f->why);
	finish(all, a, is_stopped ? CHILD_STOPPED : CHILD_UNAVAILABLE, why);
	return 1;
}

/* Artifacts, which may be a checkpoint for the next attempt, wait through any failure that is not the task's own. */
static int may_restart(const struct attempt *a, enum child_verdict verdict)
{
	if (is_optional(&a->files))
		return 0;
	if (a->files.phase == FILES_SENDING)
		return verdict == CHILD_UNABLE || verdict == CHILD_UNAVAILABLE;
	/* As for a result, time in which no scheduler leads does not count. */
	return verdict == CHILD_UNAVAILABLE && a->result.moved_ns > a->files.child_ns;
}

/* Starts the child if that is due. Returns 1 if it has ended, or could not be started. */
static int poll_child(struct attempts *all, struct attempt *a, uint64_t now_ns, struct child_report *ret)
{
	struct attempt_files *f = &a->files;
	int err = 0, has_ended;

	if (!f->child.pid && now_ns < f->child_ns) {
		snprintf(ret->progress, sizeof ret->progress, "00 00 %s", f->why); /* see files/child.c */
		return 0;
	}
	if (!f->child.pid) {
		f->child_ns = now_ns;
		err = start_child(all, a);
	}
	has_ended = err || tool_poll(&f->child, 0) != TOOL_RUNNING;
	if (!err)
		(void)!pread(f->child.files[1], ret, sizeof *ret, 0);
	if (has_ended && ret->verdict == CHILD_UNFINISHED) {
		ret->verdict = CHILD_UNABLE;
		snprintf(ret->why, sizeof ret->why, "the process that transfers the files %s%s",
			 err ? "cannot start: " : "has died", err ? strerror(err) : "");
	}
	return has_ended;
}

void attempt_files_step(struct attempts *all, struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns)
{
	struct attempt_files *f = &a->files;
	struct child_report report = { 0 };
	int has_ended;

	f->began_ns = f->began_ns ? f->began_ns : now_ns;
	has_ended = poll_child(all, a, now_ns, &report);
	if (has_ended && !may_restart(a, report.verdict)) {
		if (report.loose_link[0])
			attempt_note_loose_link(all, a, report.loose_link);
		f->is_disposable = report.is_disposable;
		f->undeclared_count = report.undeclared_count;
		finish(all, a, report.verdict, report.why);
		return;
	}
	if (!is_optional(f) && report.verdict != CHILD_FAILED && report.verdict != CHILD_STOPPED)
		note_wait(a, report.why);
	if (has_ended) {
		const uint64_t pause_ns = (now_ns - f->began_ns) / 2;

		tool_fini(&f->child);
		f->child_ns =
			now_ns + (pause_ns < TRANSFER_PAUSE_MS * NS_PER_MS ? pause_ns : TRANSFER_PAUSE_MS * NS_PER_MS);
	}
	if (!give_up(all, a, now_ns))
		follow_child(all, a, report.progress, now_ns, ret_again_ns);
}

void attempt_files_lend_slot(struct attempts *all, struct attempt *a, struct dtss_time now)
{
	if (a->files.phase != FILES_SENDING || !a->files.why[0] || a->files.is_waiting)
		return;
	a->files.is_waiting = 1;
	capacity_count_waiting(all->capacity, all->engine, now, 1);
}

void attempts_limit_transfers(struct attempts *all, uint64_t end_ns)
{
	for (struct attempt *a = all->first; a; a = a->next)
		limit(&a->files, end_ns - TRANSFER_REPORT_MS * NS_PER_MS);
}

void attempts_release_receiving(struct attempts *all, uint64_t now_ns)
{
	for (struct attempt *a = all->first; a; a = a->next) {
		if (a->files.phase != FILES_RECEIVING)
			continue;
		finish(all, a, CHILD_STOPPED, "the file transfer was stopped for an upgrade of the agent");
		release(all, a, now_ns, DTSS_CIRCUMSTANCE_NONE);
	}
}

static void stop_transfer(struct attempts *all, struct attempt *a)
{
	if (a->files.phase != FILES_RECEIVING && a->files.phase != FILES_SENDING)
		return;
	finish(all, a, CHILD_STOPPED, "the file transfer was stopped");
	all->at_once = 1;
}

/* A second request only ends the command's grace period, which does not limit the transfer that follows the command. */
void attempt_files_stop(struct attempts *all, uint64_t fence, uint32_t cause)
{
	for (struct attempt *a = all->first; a; a = a->next) {
		if (a->kin.fence != fence || a->files.stop_cause)
			continue;
		a->files.stop_cause = cause;
		/*
		 * A released task runs again, and may continue from the artifacts of this attempt. An expired lease forbids only
		 * running the command: the scheduler checks the fencing token when it stores the artifacts.
		 */
		if (a->files.phase != FILES_SENDING || (cause != DTSS_CAUSE_RELEASED && cause != DTSS_CAUSE_LOST))
			stop_transfer(all, a);
	}
}

void attempts_refuse_transfers(struct attempts *all, uint64_t fence)
{
	for (struct attempt *a = all->first; a; a = a->next) {
		if (fence != 0 && a->kin.fence != fence)
			continue;
		a->files.is_refused = 1;
		stop_transfer(all, a);
	}
}
