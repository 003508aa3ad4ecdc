/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "dtssd/files/api_files.h"
#include "dtssd/files/files.h"
#include "dtssd/files/undeclared.h"
#include "dtssd/member/pause_text.h"
#include "dtssd/relay/proxy.h"

/*
 * Starts cleanups, and finds the live refs for them; see sweep.h. Schedules are read first, and then tasks by ascending ID.
 * A firing or a retry copies a ref only in that direction, so no ref can escape the scan. The other cells are read too, because
 * their tasks can use the uploads that this cell has received.
 */
#define CLEANUP_MS 3600000
#define CLEANUP_AGAIN_MS 60000
#define BARE_AGAIN_MS 5000
#define UNUSED_MS 86400000
#define REFUSAL_MS 86400000 /* A storage counts as crowded for this long after it has refused a file. */
#define VALID_MS 1500       /* The loop runs at least once a second. */
#define PAGE 100            /* One page is read per round. */

struct cleaned {
	uint64_t removed, removed_bytes, bytes;
};
static const struct json_field cleaned_fields[] = {
	{ JSON_MEMBER(struct cleaned, removed), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Number of removed blocks" },
	{ JSON_MEMBER(struct cleaned, removed_bytes), .kind = &kind_number, .flags = JSON_THERE },
	{ JSON_MEMBER(struct cleaned, bytes), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Bytes that are still stored" },
};
const struct json_shape api_files_cleaned = { JSON_SHAPE("FileCleanup", cleaned_fields, struct cleaned) };

struct gc_query {
	uint64_t age_ms, take_over;
};
static const struct json_field gc_fields[] = {
	{ JSON_MEMBER(struct gc_query, age_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX,
	  .about = "Keep unused uploads and unfinished transfers for this long (default: one day)" },
	{ JSON_MEMBER(struct gc_query, take_over), .kind = &kind_number, .max = 1,
	  .about = "1: first claim the files of the store that this one was copied from, and of removed cells" },
};
const struct json_shape api_files_gc_query = { JSON_SHAPE("FileCleanupQuery", gc_fields, struct gc_query) };

/*
 * A restored store copies its files, and cannot prove that the original is gone, so the operator has to delete the first copy.
 * Cells share files by design.
 */
static void report_duplicate(struct file_cleanup *c)
{
	struct file_service *f = c->files;
	const int was_logged = f->cleanup_warning[0] != '\0';

	f->cleanup_warning[0] = '\0';
	if (!c->sweep.duplicate[0] || c->sweep.cells.count > 0 || memchr(c->sweep.is_removed, 1, DTSS_CELLS_MAX))
		return;
	snprintf(
		f->cleanup_warning, sizeof f->cleanup_warning,
		"files of this store are also in the subdirectory %s of the file storage, which belongs to another store, such as the "
		"original of a restore; if that store is no longer in use, delete the subdirectory and run dtss store gc",
		c->sweep.duplicate);
	if (!was_logged)
		log_line(LOG_WARNING, "%s", f->cleanup_warning);
}

/* Returns NULL if the cleanup has succeeded. */
static const struct problem *cleanup_problem(const struct file_cleanup *c)
{
	if (c->failure.code)
		return &c->failure;
	return c->job.result ? &c->job.problem : NULL;
}

static uint64_t next_cleanup_ms(const struct file_service *f, int has_transient_problem)
{
	if (f->is_bare)
		return BARE_AGAIN_MS;
	return has_transient_problem ? CLEANUP_AGAIN_MS : CLEANUP_MS;
}

static void finished(struct file_job *job)
{
	struct file_cleanup *c = (struct file_cleanup *)job;
	const struct cleaned cleaned = { c->sweep.removed, c->sweep.removed_bytes,
					 (uint64_t)c->files->repository.bytes };
	const struct problem *p = cleanup_problem(c);
	const int is_transient = p && p->code == DTSS_E_AGAIN;
	const char *prefix = p ? "cannot remove unused files: " : "";
	struct file_service *f = c->files;

	unfetched_publish(&f->unfetched);
	c->state = CLEANUP_IDLE;
	c->early_ns =
		c->files->server->now.mono_ns + (c->is_early && !cleaned.removed ? CLEANUP_AGAIN_MS * NS_PER_MS : 0);
	f->is_bare &= is_transient;
	c->due_ns = f->server->now.mono_ns + next_cleanup_ms(f, is_transient) * NS_PER_MS;
	if (p && (!f->is_bare || c->is_first))
		log_line(LOG_WARNING, "cannot remove unused files: %s (files = %s)", p->sentence, c->files->location);
	else if (cleaned.removed > 0)
		log_line(LOG_INFO, "removed %llu bytes of unused files", (unsigned long long)cleaned.removed_bytes);
	if (!p && c->sweep.missing > 0) {
		p = &c->failure;
		problem_set(
			&c->failure, DTSS_E_CORRUPT,
			"the cleanup has finished, but uploads, artifacts or blocks are missing from the file storage: %lld; "
			"restore them, or remove the tasks and schedules that use them",
			(long long)c->sweep.missing);
		log_line(LOG_WARNING, "%s", p->sentence);
	}
	if (cleaned.removed > 0)
		c->files->pool.full_ns = 0;
	if (!p)
		report_duplicate(c);
	else if (!is_transient || f->is_bare)
		snprintf(f->cleanup_warning, sizeof f->cleanup_warning, "%s%s",
			 f->is_bare ? "file transfers wait: " : prefix, p->sentence);
	if (!c->client)
		return;
	if (f->is_bare) /* A client would repeat a request that fails temporarily. */
		reply_error(c->client, DTSS_E_CONFLICT, FILES_BARE_TEXT);
	else if (p)
		reply_storage_problem(c->client, p);
	else
		reply_object(c->client, MHD_HTTP_OK, &api_files_cleaned, &cleaned);
	exchange_release(c->client);
}

static int run_finish(struct file_job *job, struct file_session *session)
{
	struct file_cleanup *c = (struct file_cleanup *)job;

	if (c->has_all_tasks && !c->failure.code)
		unfetched_assess(&c->files->unfetched.scan, session);
	return sweep_finish(&c->sweep, session);
}

static void finish(struct file_cleanup *c)
{
	if (c->failure.code)
		c->sweep.valid_ms = 0;
	c->state = CLEANUP_WAITING;
	c->job.run = run_finish;
	c->job.done = finished;
	file_pool_add(&c->files->pool, &c->job);
}

static void mark_uploads(struct file_cleanup *c, const struct dtss_task_spec *spec)
{
	char ref[REF_CAP];

	if (!spec->uploads)
		return;
	ref_of_upload(ref, spec->uploads);
	if (c->cell > 0) {
		sweep_lend(&c->sweep, ref, c->cell - 1);
		return;
	}
	c->needs_files |= c->sweep.cells.count == 0; /* Otherwise, another cell may hold the upload. */
	sweep_require(&c->sweep, ref);
	name_set_add(&c->sweep.live, ref);
}

/* Call when the schedules or the tasks of a cell have been read. */
static void next_cell(struct file_cleanup *c)
{
	c->last_schedule[0] = '\0';
	c->last_task = 0;
	c->cell = c->cell < c->sweep.cells.count && !c->sweep.lent.is_incomplete ? c->cell + 1 : 0;
	if (c->cell == 0 && c->has_schedules)
		finish(c);
	else if (c->cell == 0)
		c->has_schedules = 1;
}

static void mark_schedules(struct file_cleanup *c, const struct dtss_answer *answer)
{
	for (size_t i = 0; i < answer->u.schedules.count; i++) {
		const struct dtss_schedule *schedule = answer->u.schedules.views[i].schedule;

		for (size_t t = 0; t == 0 || t < schedule->task_count; t++)
			mark_uploads(c, &schedule->task[t]);
		snprintf(c->last_schedule, sizeof c->last_schedule, "%s", schedule->name);
	}
	if (!answer->u.schedules.more)
		next_cell(c);
}

/* The task has this position in the node's last response. */
static void note_producer(struct file_cleanup *c, const struct dtss_task_view *task, size_t position)
{
	struct dtss_task_links links = { .size = sizeof links };

	(void)dtss_node_answer_links(c->files->server->node, position, &links); /* Otherwise it has none. */
	unfetched_note(&c->files->unfetched, task, &links);
}

static void mark_undeclared(struct file_cleanup *c, const struct dtss_task_view *task)
{
	char ref[REF_CAP];

	for (size_t a = 0; a < task->attempt_count; a++) {
		ref_of_attempt(ref, task, task->attempts[a].fence);
		name_set_add(&c->sweep.live, ref);
		if (!dtss_task_state_terminal(task->state))
			name_set_add(&c->sweep.running, ref);
		if (c->is_early || repository_is_crowded(&c->files->repository, 0))
			name_set_add(&c->sweep.undeclared, ref);
	}
}

static void mark_tasks(struct file_cleanup *c, const struct dtss_answer *answer)
{
	char ref[REF_CAP];

	for (size_t i = 0; i < answer->u.list.count; i++) {
		const struct dtss_task_view *task = answer->u.list.tasks[i];

		mark_uploads(c, task->spec);
		if (c->cell == 0)
			note_producer(c, task, i);
		if (c->cell == 0 && undeclared_applies(task->spec))
			mark_undeclared(c, task);
		for (size_t a = task->attempt_count; c->cell == 0 && task->spec->artifact_count > 0 && a-- > 0;) {
			const struct dtss_outcome *outcome = &task->attempts[a].outcome;

			ref_of_attempt(ref, task, task->attempts[a].fence);
			if (task->state == DTSS_TASK_SUCCEEDED && a + 1 == task->attempt_count) {
				sweep_require(&c->sweep, ref);
				c->needs_files = 1;
			}
			if (!dtss_task_state_terminal(task->state))
				name_set_add(&c->sweep.running, ref);
			if (!c->is_early || task->state > DTSS_TASK_SUCCEEDED || task->attempt_count == 1) {
				name_set_add(&c->sweep.live, ref);
				continue;
			}
			if (outcome->cause != DTSS_CAUSE_TIMEOUT && outcome->cause != DTSS_CAUSE_RELEASED &&
			    (outcome->cause != DTSS_CAUSE_EXIT || outcome->exit_code != 0))
				text_add(&c->sweep.retried, "!", 1);
			text_add(&c->sweep.retried, ref, strlen(ref) + 1);
			if (a == 0)
				text_add(&c->sweep.retried, "", 1);
		}
	}
	c->last_task = answer->u.list.next;
	c->has_all_tasks |= c->cell == 0 && c->last_task == 0;
	/* A file that was stored during this scan has added bytes. */
	if (c->may_be_bare && c->needs_files && c->files->repository.bytes == 0) {
		c->files->is_bare = 1;
		problem_set(&c->failure, DTSS_E_AGAIN, FILES_BARE_TEXT);
		finish(c);
	} else if (c->last_task == 0) {
		next_cell(c);
	}
}

void file_cleanup_answered(struct file_cleanup *c, const struct dtss_answer *answer)
{
	c->state = CLEANUP_PAGE_DUE;
	if (answer->result != 0 && c->cell > 0) {
		log_line(LOG_WARNING, "keeping all uploads, because the tasks of cell %u cannot be listed: %s",
			 c->sweep.cells.numbers[c->cell - 1], dtss_strerror(answer->result));
		c->sweep.lent.is_incomplete = 1;
		next_cell(c);
	} else if (answer->result != 0) {
		problem_set(&c->failure, DTSS_E_AGAIN, "cannot list the tasks: %s", dtss_strerror(answer->result));
		finish(c);
	} else {
		(c->has_schedules ? mark_tasks : mark_schedules)(c, answer);
	}
}

static void ask_page(struct file_cleanup *c)
{
	const struct dtss_schedule_request schedules = { .size = sizeof schedules,
							 .what = DTSS_SCHEDULE_LIST,
							 .limit = PAGE,
							 .name = c->last_schedule[0] ? c->last_schedule : NULL };
	const struct dtss_task_query tasks = { .size = sizeof tasks, .limit = PAGE, .after = c->last_task };
	struct dtss_request request = { .size = sizeof request,
					.token = (uintptr_t)&c->ask,
					.type = DTSS_REQUEST_SCHEDULE,
					.u.schedule = &schedules,
					.cell_flags = c->cell > 0 ? DTSS_CELLS_ONE : DTSS_CELLS_HERE,
					.cell = c->cell > 0 ? c->sweep.cells.numbers[c->cell - 1] : 0 };
	struct server *s = c->files->server;
	int rc;

	if (c->has_schedules) {
		request.type = DTSS_REQUEST_FIND;
		request.u.find = &tasks;
	}
	c->state = CLEANUP_WAITING;
	s->resumed = 1; /* The response may be ready at once. */
	rc = dtss_node_request(s->node, s->now, &request);
	if (rc != 0)
		file_cleanup_answered(c, &(struct dtss_answer){ .result = rc });
}

static int run_begin(struct file_job *job, struct file_session *session)
{
	return sweep_begin(&((struct file_cleanup *)job)->sweep, session);
}

/* Only a directory that the operator has chosen can be a mount point. */
static int may_be_mount_point(const struct file_service *f)
{
	return !f->is_default && f->pool.prototype.storage.ops == &storage_directory;
}

static void begun(struct file_job *job)
{
	struct file_cleanup *c = (struct file_cleanup *)job;

	c->state = CLEANUP_PAGE_DUE;
	(void)other_cells_update(&c->sweep.cells, c->files->server);
	for (unsigned cell = 0; cell < DTSS_CELLS_MAX; cell++)
		c->sweep.is_removed[cell] = dtss_node_cell_reachable(c->files->server->node, cell) == DTSS_E_STATE;
	if (job->result >= 0 && !c->files->ownership.is_owner)
		job->result = problem_set(
			&job->problem, DTSS_E_CONFLICT,
			"this store is not the owner of its files, because it is a copy, was restored or has moved, or after a "
			"power failure; if no other copy of the store is in use, run dtss store gc --take-over%s",
			c->sweep.cells.count > 0 ? " --cell N for each such cell" : "");
	/* An empty storage needs no cleanup, but may have lost every file, or have been unmounted since before the start. */
	c->needs_files = 0;
	c->files->is_bare &= job->result != 0;
	c->may_be_bare = job->result > 0 && (c->is_first || c->files->is_bare) && !c->sweep.takes_over &&
			 may_be_mount_point(c->files);
	if (job->result > 0 && (c->client || c->is_first || c->may_be_bare))
		return;
	c->sweep.live.is_incomplete = job->result != 0;
	if (job->result < 0)
		c->failure = job->problem;
	if (job->result != 0)
		finish(c);
}

static void begin(struct file_cleanup *c, uint64_t age_ms, struct exchange *client)
{
	const struct dtss_time now = c->files->server->now;
	const uint64_t full_ns = c->files->pool.full_ns;

	unfetched_begin(&c->files->unfetched, now.wall_ns, full_ns && now.mono_ns < full_ns + REFUSAL_MS * NS_PER_MS);
	*c = (struct file_cleanup){ .job = { .run = run_begin, .done = begun },
				    .files = c->files,
				    .state = CLEANUP_WAITING,
				    .sweep = { .age_ms = age_ms, .valid_ms = clock_ms() + VALID_MS },
				    .epoch = c->epoch,
				    .client = client };
	ownership_run(&c->files->ownership, &c->job, 1);
}

void file_cleanup_step(struct file_cleanup *c)
{
	const struct server *s = c->files->server;
	/* After a restore, an agent may yet prove a loss, which gives the store another subdirectory. */
	const uint64_t epoch = s->leaving || dtss_node_paused(s->node) ? 0 : file_service_epoch(c->files);
	const int is_early = c->files->pool.full_ns > c->early_ns;

	if (c->state != CLEANUP_IDLE) {
		c->sweep.valid_ms = c->sweep.valid_ms && epoch == c->epoch ? s->now.mono_ns / NS_PER_MS + VALID_MS : 0;
		if (c->state == CLEANUP_PAGE_DUE)
			ask_page(c);
	} else if (epoch && (epoch != c->epoch || s->now.mono_ns >= c->due_ns || is_early)) {
		const int is_first = epoch != c->epoch;

		c->epoch = epoch; /* A new leader has to count the bytes in use. */
		c->due_ns = s->now.mono_ns + CLEANUP_MS * NS_PER_MS;
		if (!c->files->is_default || access(c->files->location, F_OK) == 0)
			begin(c, UNUSED_MS, NULL);
		c->is_first = is_first;
		c->is_early = is_early;
	}
}

void api_files_gc(struct exchange *x)
{
	struct file_service *f = x->server->files;
	struct gc_query query = { .age_ms = UNUSED_MS };

	if (x->cell_flags & DTSS_CELLS_ONE && x->cell != x->server->sched->cell) {
		proxy_cell(x, x->cell);
		return;
	}
	if (file_service_refuses(x, 0) || exchange_query(x, &query) != 0)
		return;
	if (x->server->leaving || exchange_left(x)) {
		reply_error(x, DTSS_E_AGAIN, "the scheduler is stopping");
	} else if (!file_service_epoch(f)) {
		reply_error(x, DTSS_E_AGAIN, "the store is not loaded; try again later");
	} else if (dtss_node_paused(x->server->node) & DTSS_PAUSE_OPERATOR) {
		reply_error(x, DTSS_E_STATE, PAUSE_OPERATOR_TEXT);
	} else if (f->cleanup.state != CLEANUP_IDLE || f->cleanup.epoch != file_service_epoch(f) ||
		   f->ownership.is_running || dtss_node_paused(x->server->node)) {
		exchange_wait(x, HTTP_WAIT_GRID_MS, api_files_gc);
	} else {
		x->asked++;
		if (query.take_over)
			ownership_take_over(&f->ownership);
		begin(&f->cleanup, query.age_ms, x);
		f->cleanup.sweep.takes_over = (int)query.take_over;
	}
}
