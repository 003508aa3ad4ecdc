/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "dtssd/files/api_files.h"
#include "dtssd/files/files.h"
#include "dtssd/files/undeclared.h"

/* The routes that receive blocks and manifests. */
#define FAST_BYTES_MAX (12 * (size_t)BLOCK_BYTES_MAX)     /* of the bodies that are not slow */
#define INCOMING_BYTES_MAX (48 * (size_t)BLOCK_BYTES_MAX) /* of all bodies */
#define SLOW_MS 2000                                      /* A body is slow if it is still arriving after this time. */
#define LOG_GAP_MS 10000                                  /* Every waiting attempt repeats its requests. */

struct incoming {
	struct file_job job;
	struct exchange *exchange;
	size_t len;
	struct ring link; /* in the service's list while len counts against the budget */
	uint64_t until_ns;
	uint64_t epoch;
	char sender[DTSS_OWNER_LEN_MAX + 1];
	char ref[REF_CAP];                  /* "": an upload */
	char *patterns[DTSS_ARTIFACTS_MAX]; /* copies of the task's artifact patterns, for the thread */
	size_t pattern_count;
	int is_undeclared; /* 1: the files belong to a task without artifact patterns. */
	int previous;
	char id[DIGEST_LEN + 1 + DTSS_OWNER_LEN_MAX + 1];
};

struct file_usage {
	uint64_t bytes, bytes_max, upload, undeclared;
};
static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct file_usage, bytes), .kind = &kind_number, .max = INT64_MAX,
	  .about = "Fail if this many bytes can never be stored" },
	{ JSON_MEMBER(struct file_usage, upload), .kind = &kind_number, .max = 1,
	  .about = "1: fail if uploads are refused" },
	{ JSON_MEMBER(struct file_usage, undeclared), .kind = &kind_number, .max = 1,
	  .about = "1: fail unless this many bytes of undeclared files can be stored now (for agents)" },
};
const struct json_shape api_files_query = { JSON_SHAPE("FileStorageQuery", query_fields, struct file_usage) };
static const struct json_field usage_fields[] = {
	{ JSON_MEMBER(struct file_usage, bytes), .kind = &kind_number, .flags = JSON_THERE },
	{ JSON_MEMBER(struct file_usage, bytes_max), .kind = &kind_number, .flags = JSON_THERE },
};
const struct json_shape api_files_usage = { JSON_SHAPE("FileStorage", usage_fields, struct file_usage) };
static const struct json_field id_fields[] = {
	{ JSON_MEMBER(struct incoming, id), .kind = &kind_text, .flags = JSON_THERE | JSON_WITHIN },
};
const struct json_shape api_files_id = { JSON_SHAPE("StoredFiles", id_fields, struct incoming) };

struct artifacts_query {
	dtss_task_id task;
	uint64_t fence, previous;
};
static const struct json_field artifacts_fields[] = {
	ATTEMPT_FIELDS(struct artifacts_query, task, fence),
	{ JSON_MEMBER(struct artifacts_query, previous), .kind = &kind_number, .max = PREVIOUS_RESTORED,
	  .about = "As in the list of artifacts" },
};
const struct json_shape api_worker_artifacts_query = { JSON_SHAPE("WorkerArtifactsQuery", artifacts_fields,
								  struct artifacts_query) };

void reply_transfer_problem(struct exchange *x, const struct problem *p)
{
	static uint64_t quiet_ns;

	reply_storage_problem(x, p);
	if (x->status < MHD_HTTP_INTERNAL_SERVER_ERROR || x->server->now.mono_ns < quiet_ns)
		return;
	if (x->status == MHD_HTTP_SERVICE_UNAVAILABLE) /* The check reports the outage in the cluster's status. */
		x->server->files->check.due_ns = 0;
	quiet_ns = x->server->now.mono_ns + LOG_GAP_MS * NS_PER_MS;
	log_line(LOG_WARNING, "a file transfer has failed: %s (files = %s)", p->sentence, x->server->files->location);
}

void api_files_get(struct exchange *x)
{
	struct file_usage usage = { 0 };
	struct problem p;

	if (exchange_query(x, &usage) != 0 || file_service_refuses(x, (int)usage.upload))
		return;
	if (usage.undeclared && undeclared_refuses(x, usage.bytes))
		return;
	usage.bytes_max = x->server->files->repository.bytes_max;
	if (usage.bytes > usage.bytes_max) {
		problem_set(&p, DTSS_E_NOSPC, "the files have %llu bytes, but the scheduler's files_bytes_max is %llu",
			    (unsigned long long)usage.bytes, (unsigned long long)usage.bytes_max);
		reply_transfer_problem(x, &p);
		return;
	}
	usage.bytes = (uint64_t)x->server->files->repository.bytes;
	reply_object(x, MHD_HTTP_OK, &api_files_usage, &usage);
}

static void release_budget(struct incoming *in)
{
	if (in->link.next)
		in->exchange->server->files->held[TRANSFER_IN] -= in->len;
	ring_remove(&in->link);
}

static void incoming_free(void *state)
{
	struct incoming *in = state;

	release_budget(in);
	while (in->pattern_count > 0)
		free(in->patterns[--in->pattern_count]);
	free(in);
}

static int is_slow(const struct exchange *x)
{
	return x->peer && x->peer->state == CONNECTION_BODY &&
	       x->server->now.mono_ns >= x->peer->since_ns + SLOW_MS * NS_PER_MS;
}

/*
 * Returns 1 if a body of len bytes fits. A slow body may take half an hour, so it must not keep others out. If memory runs
 * short, the newest slow body is cut off, which lets the older ones finish.
 */
static int make_room(struct file_service *f, size_t len)
{
	size_t fast = f->held[TRANSFER_IN];
	struct incoming *newest = NULL;

	if (fast + len <= FAST_BYTES_MAX)
		return 1;
	for (struct ring *at = f->incoming.next; at != &f->incoming; at = at->next) {
		struct incoming *in = RING_OWNER(at, struct incoming, link);

		if (is_slow(in->exchange)) {
			fast -= in->len;
			newest = in;
		}
	}
	if (!newest || fast + len > FAST_BYTES_MAX)
		return 0;
	if (f->held[TRANSFER_IN] + len <= INCOMING_BYTES_MAX)
		return 1;
	release_budget(newest);
	connection_shut(newest->exchange->peer, "too many slow uploads are in progress");
	return make_room(f, len);
}

/* A refused body would cross the line only to be discarded, so the request waits without being read. */
static void await_budget(struct exchange *x)
{
	struct file_service *f = x->server->files;
	struct incoming *in = x->state;

	if (x->suspended) /* The wait does not count against the client. */
		connection_enter(x->peer, CONNECTION_BODY);
	if (make_room(f, in->len)) {
		f->held[TRANSFER_IN] += in->len;
		ring_append(&f->incoming, &in->link);
		if (x->suspended)
			exchange_resume(x);
	} else if (x->server->now.mono_ns < in->until_ns && !x->server->stopping) {
		exchange_wait(x, 0, await_budget);
	} else {
		reply_error(x, DTSS_E_FULL, "the scheduler is receiving too many files at once; try again later");
	}
}

void api_files_admit(struct exchange *x)
{
	const char *length = exchange_header(x, MHD_HTTP_HEADER_CONTENT_LENGTH);
	struct incoming *in;

	if (file_service_refuses(x, x->route->handle == api_files_upload))
		return;
	if (x->server->files->is_bare) {
		reply_error(x, DTSS_E_AGAIN, FILES_BARE_TEXT);
		return;
	}
	in = exchange_state(x, sizeof *in, incoming_free);
	if (!in)
		return;
	in->exchange = x;
	if (x->route->method[0] == 'G')
		in->len = 0;
	else
		in->len = length ? (size_t)strtoull(length, NULL, 10) : HTTP_BODY_MAX;
	snprintf(in->sender, sizeof in->sender, "%s", x->principal ? x->principal->name : "");
	if (length &&
	    !x->relay) /* Only then is a part of the body sure to arrive, at which the request is suspended. */
		in->until_ns = x->server->now.mono_ns + BUDGET_WAIT_MS * NS_PER_MS;
	if (in->len > 0)
		await_budget(x);
}

/* The cleanup of a new leader does not know what an earlier one is still writing. */
static void stored(struct file_job *job)
{
	struct incoming *in = (struct incoming *)job;

	if (job->result != 0)
		reply_transfer_problem(in->exchange, &job->problem);
	else if (!in->epoch || in->epoch != file_service_epoch(in->exchange->server->files))
		reply_error(in->exchange, DTSS_E_AGAIN, "the leader has changed; repeat the request");
	else
		reply_object(in->exchange, MHD_HTTP_OK, &api_files_id, in);
	exchange_release(in->exchange);
}

static void start(struct exchange *x, int (*run)(struct file_job *job, struct file_session *session))
{
	struct incoming *in = x->state;

	in->epoch = file_service_epoch(x->server->files);
	in->job.run = run;
	in->job.done = stored;
	x->asked++;
	file_service_run(x->server->files, &in->job);
}

static int run_block(struct file_job *job, struct file_session *session)
{
	struct incoming *in = (struct incoming *)job;
	const struct exchange *x = in->exchange;

	if (!digest_is_valid(x->segment))
		return problem_set(&session->storage.problem, DTSS_E_INVALID,
				   "expected a SHA-256 of 64 lowercase hexadecimal digits in the path");
	memcpy(in->id, x->segment, DIGEST_LEN + 1);
	if (x->route->method[0] == 'G')
		return repository_has_block(session, in->id, in->sender);
	return repository_put_block(session, in->id, in->sender, x->body, x->body_len);
}

void api_files_block(struct exchange *x)
{
	start(x, run_block);
}

static int run_commit(struct file_job *job, struct file_session *session)
{
	struct incoming *in = (struct incoming *)job;
	char hash[DIGEST_LEN + 1];
	struct manifest m;
	int rc = manifest_parse(&m, in->exchange->body, in->exchange->body_len, &session->storage.problem);

	in->exchange->body = NULL;
	if (rc != 0)
		return rc;
	snprintf(in->id, sizeof in->id, "%s%s%s", digest_of(hash, m.text, m.len), in->sender[0] ? ":" : "", in->sender);
	if (!in->ref[0])
		ref_of_upload(in->ref, in->id);
	if (in->is_undeclared)
		rc = manifest_check_undeclared(&m, &session->storage.problem);
	else
		rc = manifest_check(&m, (const char *const *)in->patterns, in->pattern_count,
				    &session->storage.problem);
	if (rc == 0)
		rc = repository_commit(session, in->ref, in->sender, &m);
	manifest_fini(&m);
	return rc != 0 ? rc : repository_set_previous(session, in->ref, in->previous);
}

void api_files_upload(struct exchange *x)
{
	start(x, run_commit);
}

/* As with a result, a lost attempt can still succeed while the task has no newer one. */
static int may_store(const struct exchange *x, const struct dtss_task_view *task, uint64_t fence)
{
	const struct dtss_attempt_view *last;

	if (task->attempt_count == 0)
		return 0;
	last = &task->attempts[task->attempt_count - 1];
	if (last->fence != fence || strcmp(last->worker, x->segment) != 0)
		return 0;
	if (task->spec->artifact_count == 0 && !undeclared_applies(task->spec))
		return 0;
	if (last->state != DTSS_ATTEMPT_ENDED)
		return 1;
	return last->outcome.cause == DTSS_CAUSE_LOST && !dtss_task_state_terminal(task->state);
}

static int copy_patterns(struct incoming *in, const struct dtss_task_spec *spec)
{
	for (; in->pattern_count < spec->artifact_count; in->pattern_count++)
		if (!(in->patterns[in->pattern_count] = strdup(spec->artifacts[in->pattern_count])))
			return -1;
	return 0;
}

void api_worker_artifacts(struct exchange *x)
{
	struct dtss_sched *sched = dtss_node_sched(x->server->node);
	struct artifacts_query attempt = { .fence = 0 };
	struct incoming *in = x->state;
	struct dtss_task_view task;

	if (exchange_query(x, &attempt) != 0)
		return;
	if (!sched) {
		reply_error(x, DTSS_E_AGAIN, "the store is not loaded; try again later");
	} else if (dtss_sched_task_get(sched, attempt.task, &task) != 0 || !may_store(x, &task, attempt.fence)) {
		reply_error(x, DTSS_E_FENCED, "the attempt has ended, or does not belong to worker %s", x->segment);
	} else if (copy_patterns(in, task.spec) != 0) {
		reply_nomem(x);
	} else {
		in->is_undeclared = in->pattern_count == 0;
		in->previous = in->is_undeclared ? PREVIOUS_SKIPPED : (int)attempt.previous;
		ref_of_attempt(in->ref, &task, attempt.fence);
		start(x, run_commit);
	}
}
