/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include "common/os/libc.h"
#include "dtssd/files/api_files.h"
#include "dtssd/files/files.h"
#include "dtssd/files/undeclared.h"

/* The routes that send files. A block is requested by its task and its number, never by its hash. */
#define OUTGOING_BYTES_MAX (8 * (size_t)BLOCK_BYTES_MAX)
#define SMALL_BLOCK_MAX 65536 /* A larger block is worth a request, which the agent's cache may save. */
#define STREAM_BUFFER 65536

struct outgoing {
	struct file_job job;
	struct exchange *exchange;
	uint64_t attempt, block, times, modes, with_block;
	const char *path; /* owned; NULL unless one file is streamed */
	int is_list;
	int is_input;      /* 1: an agent fetches the files for a dependent task. */
	int is_required;   /* 1: a missing ref is an error. */
	int is_undeclared; /* 1: the task has no artifact patterns. */
	char ref[REF_CAP];
	size_t held;
	uint64_t until_ns;
	struct text body;
	char hash[DIGEST_LEN + 1]; /* of the manifest with which the stream began */
	uint64_t size, sent;       /* of the streamed file */
	size_t at;                 /* its next byte in the body */
};

static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct outgoing, attempt), .kind = &kind_number, .max = UINT32_MAX,
	  .about = "Number of the attempt (default: the last)" },
	{ JSON_MEMBER(struct outgoing, block), .kind = &kind_number, .max = UINT32_MAX,
	  .about = "Number of a block, from 1 (default: the manifest)" },
	{ JSON_MEMBER(struct outgoing, path), .kind = &kind_text, .about = "Download this file instead" },
	{ JSON_MEMBER(struct outgoing, times), .kind = &kind_number, .max = 1,
	  .about = "1: add the modification times to the manifest" },
	{ JSON_MEMBER(struct outgoing, modes), .kind = &kind_number, .max = 1,
	  .about = "1: with times, also add the permissions" },
};
const struct json_shape api_task_files_query = { JSON_SHAPE("TaskFilesQuery", query_fields, struct outgoing) };
const struct json_shape api_artifacts_query = {
	.name = "ArtifactsQuery", .fields = query_fields, .count = 1, .size = sizeof(struct outgoing)
};

struct artifact_list {
	uint64_t attempt;
	const struct manifest_record *files;
	size_t count;
	uint64_t previous;
};
static const char *const type_names[] = { [RECORD_FILE] = "file",
					  [RECORD_EXECUTABLE] = "executable",
					  [RECORD_DIRECTORY] = "directory",
					  [RECORD_LINK] = "link" };
static const struct json_words types = { type_names, RECORD_DIRECTORY, RECORD_EXECUTABLE + 1 };
static const struct json_field artifact_fields[] = {
	{ .name = "path", JSON_AT(struct manifest_record, name), .kind = &kind_text, .flags = JSON_THERE },
	{ JSON_MEMBER(struct manifest_record, type), .kind = &kind_word, .words = &types, .flags = JSON_THERE },
	{ JSON_MEMBER(struct manifest_record, size), .kind = &kind_number, .flags = JSON_THERE },
	{ JSON_MEMBER(struct manifest_record, target), .kind = &kind_text, .about = "Target of a link" },
};
static const struct json_shape artifact = { JSON_SHAPE("Artifact", artifact_fields, struct manifest_record) };
static const struct json_field list_fields[] = {
	{ JSON_MEMBER(struct artifact_list, attempt), .kind = &kind_number, .flags = JSON_THERE },
	{ .name = "files",
	  JSON_MANY(struct artifact_list, files, count),
	  .kind = &kind_objects,
	  .of = &artifact,
	  .flags = JSON_THERE },
	{ JSON_MEMBER(struct artifact_list, previous), .kind = &kind_number,
	  .about =
		  "1: the files are no checkpoint, as when the attempt did not fetch the last one; 2: it resumed from that" },
};
const struct json_shape api_artifact_list = { JSON_SHAPE("ArtifactList", list_fields, struct artifact_list) };

/* ---- on a thread ---- */

/* Loads the block with the file's next byte. A browser cannot check its hash, so that is done here. */
static int load_file_part(struct outgoing *out, struct file_session *s)
{
	const struct manifest *m = &s->manifest;
	uint64_t offset = out->sent;
	size_t i = 0;
	int rc;

	if (out->sent > 0 && strcmp(out->hash, s->hash) != 0) /* The attempt has stored other files meanwhile. */
		return DTSS_E_NOT_FOUND;
	memcpy(out->hash, s->hash, sizeof out->hash);
	while (i < m->entry_count && strcmp(m->entries[i].name, out->path) != 0)
		offset += m->entries[i++].size;
	if (i == m->entry_count || m->entries[i].type == RECORD_DIRECTORY || m->entries[i].type == RECORD_LINK)
		return DTSS_E_NOT_FOUND;
	out->size = m->entries[i].size;
	if (out->size == 0)
		return 0;
	for (i = 0; offset >= m->blocks[i].size; i++)
		offset -= m->blocks[i].size;
	out->at = (size_t)offset;
	rc = repository_get_block(s, m->blocks[i].name, 1, &out->body);
	if (rc == 0 && out->body.len != m->blocks[i].size)
		return problem_set(&s->storage.problem, DTSS_E_CORRUPT, "the manifest has a wrong block size");
	return rc;
}

/* Writes a line with the length of the bundle's only block, and the block. The length is 0 for any other bundle. */
static int load_small_block(struct outgoing *out, struct file_session *s)
{
	const struct manifest *m = &s->manifest;
	const int is_small = m->block_count == 1 && m->bytes <= SMALL_BLOCK_MAX;
	struct text block = { 0 };
	const int rc = is_small ? repository_get_block(s, m->blocks[0].name, 0, &block) : 0;
	char line[24];

	text_add(&out->body, line, (size_t)snprintf(line, sizeof line, "%zu\n", block.len));
	text_add(&out->body, block.len ? block.bytes : "", block.len);
	text_fini(&block);
	return rc;
}

static int load_part(struct outgoing *out, struct file_session *s)
{
	const struct manifest *m = &s->manifest;
	const int rc = (out->block || out->sent) && repository_is_open(s, out->ref) ? 0 : repository_open(s, out->ref);
	const int previous = out->is_list && (rc == 0 || rc == DTSS_E_NOT_FOUND) ? repository_previous(s, out->ref) : 0;

	if (rc == DTSS_E_NOT_FOUND && out->is_required)
		return problem_set(&s->storage.problem, DTSS_E_CORRUPT,
				   "the files are not in the scheduler's file storage");
	if (rc == DTSS_E_NOT_FOUND && previous == PREVIOUS_RESTORED)
		return problem_set(
			&s->storage.problem, DTSS_E_COMPACTED,
			"this attempt's artifacts were removed, because the storage was full and later checkpoints exist");
	if (rc == DTSS_E_NOT_FOUND && previous > 0 && out->is_undeclared)
		return problem_set(
			&s->storage.problem, DTSS_E_COMPACTED,
			"this attempt's undeclared files were removed, because the file storage was nearly full; "
			"to keep files, declare them with --artifact");
	if (rc != 0 || previous < 0)
		return previous < 0 ? previous : rc;
	if (out->path)
		return load_file_part(out, s);
	if (out->block > 0)
		return out->block > m->block_count ?
			       DTSS_E_NOT_FOUND :
			       repository_get_block(s, m->blocks[out->block - 1].name, 0, &out->body);
	if (out->with_block && load_small_block(out, s) != 0)
		return s->storage.problem.code;
	if (out->is_list)
		json_write(&out->body, &api_artifact_list,
			   &(struct artifact_list){ out->attempt, m->entries, m->entry_count, (uint64_t)previous });
	else
		text_add(&out->body, m->text, m->len);
	return out->times ? repository_add_times(s, out->modes != 0, &out->body) : 0;
}

/* Returns 1 if the part that has been loaded completes a download. An agent may have all blocks in its cache. */
static int is_last_part(const struct outgoing *out, const struct manifest *m)
{
	if (out->path)
		return out->size == m->bytes && out->sent + out->body.len - out->at >= out->size;
	if (out->is_input)
		return out->block == 0;
	return out->block == m->block_count && !out->is_list;
}

static int load(struct file_job *job, struct file_session *s)
{
	struct outgoing *out = (struct outgoing *)job;
	const int rc = load_part(out, s);

	if (rc == 0 && out->is_required && ref_fence(out->ref) && is_last_part(out, &s->manifest))
		unfetched_mark_fetched(s, out->ref);
	return rc;
}

/* ---- on the loop ---- */

static size_t *budget(const struct outgoing *out)
{
	return &out->exchange->server->files->held[out->path ? TRANSFER_STREAM : TRANSFER_OUT];
}

static void outgoing_free(void *state)
{
	struct outgoing *out = state;

	if (out->held)
		*budget(out) -= out->held;
	text_fini(&out->body);
	free((char *)out->path);
	free(out);
}

static void run(struct outgoing *out)
{
	out->exchange->asked++;
	file_service_run(out->exchange->server->files, &out->job);
}

/* An error closes the connection before Content-Length is reached, so the client knows that the file is incomplete. */
static ssize_t stream_read(void *cls, uint64_t position, char *buffer, size_t cap)
{
	struct outgoing *out = cls;

	(void)position;
	if (out->exchange->asked > 0)
		return 0;
	if (out->job.result != 0 || out->exchange->server->stopping)
		return MHD_CONTENT_READER_END_WITH_ERROR;
	if (out->at == out->body.len) {
		exchange_suspend(out->exchange);
		run(out);
		return 0;
	}
	cap = cap < out->body.len - out->at ? cap : out->body.len - out->at;
	cap = cap < out->size - out->sent ? cap : (size_t)(out->size - out->sent);
	memcpy(buffer, out->body.bytes + out->at, cap);
	out->at += cap;
	out->sent += cap;
	return (ssize_t)cap;
}

static void reply_file(struct outgoing *out)
{
	struct MHD_Response *response =
		MHD_create_response_from_callback(out->size, STREAM_BUFFER, stream_read, out, NULL);
	char disposition[3 * BUNDLE_PATH_LEN_MAX + 64] = "attachment; filename*=UTF-8''";

	if (!response) {
		reply_nomem(out->exchange);
		return;
	}
	for (const unsigned char *at = (const unsigned char *)path_last_part(out->path); *at; at++)
		snprintf(disposition + strlen(disposition), 4, isalnum(*at) || strchr("._-", *at) ? "%c" : "%%%02X",
			 *at);
	MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, "application/octet-stream");
	MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_DISPOSITION, disposition);
	MHD_add_response_header(response, "Content-Security-Policy", "default-src 'none'; sandbox");
	reply_response(out->exchange, MHD_HTTP_OK, response);
}

static void reply_nothing(struct outgoing *out)
{
	if (out->is_list)
		reply_object(out->exchange, MHD_HTTP_OK, &api_artifact_list,
			     &(struct artifact_list){ out->attempt, NULL, 0, 0 });
	else if (out->path || out->block)
		reply_error(out->exchange, DTSS_E_NOT_FOUND, "the attempt has no such %s",
			    out->path ? "file" : "block");
	else
		reply_bytes(out->exchange, MHD_HTTP_NO_CONTENT, "", 0);
}

static void loaded(struct file_job *job)
{
	struct outgoing *out = (struct outgoing *)job;
	struct exchange *x = out->exchange;

	if (x->status) {
		exchange_resume(x);
	} else if (job->result == DTSS_E_NOT_FOUND) {
		reply_nothing(out);
	} else if (job->result != 0) {
		reply_transfer_problem(x, &job->problem);
	} else if (out->path) {
		reply_file(out);
	} else {
		*budget(out) += out->body.len - out->held;
		out->held = out->body.len;
		reply_text(x, MHD_HTTP_OK, out->is_list ? "application/json" : "application/octet-stream",
			   out->body.bytes, out->body.len);
		out->body = (struct text){ 0 };
	}
	exchange_release(x);
}

static void await_budget(struct exchange *x)
{
	struct outgoing *out = x->state;

	if (file_service_refuses(x, 0))
		return;
	if (*budget(out) < OUTGOING_BYTES_MAX) {
		out->held = BLOCK_BYTES_MAX;
		*budget(out) += out->held;
		run(out);
	} else if (x->server->now.mono_ns < out->until_ns && !x->server->stopping) {
		exchange_wait(x, 0, await_budget);
	} else {
		reply_error(x, DTSS_E_FULL, "the scheduler is sending too many files at once; try again later");
	}
}

static struct outgoing *outgoing_create(struct exchange *x, uint64_t block)
{
	const char *times = exchange_parameter(x, "times"); /* The route has checked these. */
	const char *modes = exchange_parameter(x, "modes");
	const char *with_block = exchange_parameter(x, "with_block");
	struct outgoing *out;

	if (x->release)
		x->release(x->state);
	x->release = NULL;
	out = exchange_state(x, sizeof *out, outgoing_free);
	if (out)
		*out = (struct outgoing){ .job = { .run = load, .done = loaded },
					  .exchange = x,
					  .block = block,
					  .times = times && strchr(times, '1'),
					  .modes = modes && strchr(modes, '1'),
					  .with_block = with_block && strchr(with_block, '1'),
					  .until_ns = x->server->now.mono_ns + BUDGET_WAIT_MS * NS_PER_MS };
	return out;
}

/* To a dependent task and to anyone but their owner, undeclared files look as if there were none. */
static int shows_files(const struct outgoing *out, const struct dtss_task_spec *spec)
{
	const struct exchange *x = out->exchange;

	if (spec->artifact_count > 0)
		return 1;
	return !out->is_input && undeclared_applies(spec) && undeclared_may_exist(x->server->files) &&
	       undeclared_is_owner(x->principal, spec);
}

static void send_attempt(struct outgoing *out, const struct dtss_task_view *task)
{
	size_t i = task->attempt_count;

	while (i > 0 && out->attempt != 0 && task->attempts[i - 1].attempt != out->attempt)
		i--;
	if (i == 0 || !shows_files(out, task->spec)) {
		reply_nothing(out);
		return;
	}
	out->attempt = task->attempts[i - 1].attempt;
	out->is_undeclared = task->spec->artifact_count == 0;
	out->is_required = !out->is_undeclared && task->state == DTSS_TASK_SUCCEEDED && i == task->attempt_count;
	ref_of_attempt(out->ref, task, task->attempts[i - 1].fence);
	await_budget(out->exchange);
}

void reply_artifacts(struct exchange *x, const struct dtss_task_view *task, uint64_t block)
{
	struct outgoing *out = outgoing_create(x, block);

	if (!out)
		return;
	out->is_input = 1;
	send_attempt(out, task);
}

void reply_uploads(struct exchange *x, const struct dtss_task_spec *spec, uint64_t block)
{
	struct outgoing *out = outgoing_create(x, block);

	if (out && spec->uploads) {
		out->is_required = 1;
		ref_of_upload(out->ref, spec->uploads);
		await_budget(x);
	} else if (out) {
		reply_nothing(out);
	}
}

static void task_found(struct exchange *x, const struct dtss_answer *answer)
{
	char what[64];

	if (answer->result == 0 && answer->type == DTSS_REQUEST_GET) {
		send_attempt(x->state, answer->u.task);
	} else if (answer->result == 0) {
		exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = { x->task } }, task_found);
	} else {
		snprintf(what, sizeof what, "%stask %llu",
			 ((struct outgoing *)x->state)->attempt ? "such attempt of " : "", (unsigned long long)x->task);
		reply_refusal(x, answer, what);
	}
}

/* It first reads the task's output, so that the node applies the access rules of that. */
void api_task_files(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ,
					.u.log_read.chunk = { .stream = DTSS_LOG_STDOUT, .len = 1 } };
	struct outgoing query = { .path = NULL }, *out;

	if (exchange_task(x, &request.u.log_read.task) != 0 || exchange_query(x, &query) != 0 ||
	    !outgoing_create(x, query.block))
		return;
	out = x->state;
	out->attempt = request.u.log_read.attempt = (uint32_t)query.attempt;
	out->is_list = x->route->gives != NULL;
	out->path = query.path ? strdup(query.path) : NULL;
	x->task = request.u.log_read.task.v;
	if (query.path && query.block)
		reply_field(x, DTSS_E_INVALID, "block", "either a block or a path");
	else if (query.path && !out->path)
		reply_nomem(x);
	else
		exchange_ask(x, &request, task_found);
}
