/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdlib.h>
#include <string.h>
#include "common/names.h"
#include "dtssd/agents/mail.h"
#include "dtssd/base/proxy_worker.h"
#include "dtssd/lists/merged.h"
#include "dtssd/api/pass.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/relay/tunnel.h"

struct page {
	struct json_shown_worker *workers;
	size_t count;
};

static const struct json_field page_fields[] = {
	{ .name = "workers",
	  .kind = &kind_objects,
	  JSON_MANY(struct page, workers, count),
	  .flags = JSON_THERE,
	  .of = &json_worker },
};
const struct json_shape api_worker_page = { JSON_SHAPE("WorkerPage", page_fields, struct page), .tolerant = 1 };

/* For a program whose link has closed, the node sends a last heartbeat: stopping, without slots, and with only the tags of
 * its queues. A restart forgets that it was stopping. */
static int has_exited(const struct dtss_worker_view *w)
{
	for (size_t i = 0; i < w->tag_count; i++)
		if (!dtss_tag_is_queue(w->tags[i]))
			return 0;
	return w->kind == DTSS_WORKER_AGENT && w->max_tasks == 0 && (w->stopping || w->status != DTSS_WORKER_ONLINE);
}

/* The engine goes by silence alone, and would call such a program online for some seconds more. */
static void reply_workers(struct exchange *x, const struct dtss_answer *answer)
{
	const struct dtss_worker_view *workers = answer->u.workers.workers;
	const size_t count = answer->u.workers.count;
	struct json_shown_worker *shown = calloc(count + 1, sizeof *shown);
	const uint8_t *cells = merged_answer(x).items;
	const struct page page = { shown, count };

	if (!shown) {
		reply_refusal(x, &(struct dtss_answer){ .result = DTSS_E_NOMEM }, NULL);
		return;
	}
	for (size_t i = 0; i < count; i++) {
		shown[i] = (struct json_shown_worker){ .view = workers[i], .cell = cells ? &cells[i] : NULL };
		if (answer->u.workers.health)
			shown[i].health = answer->u.workers.health[i];
		if (answer->u.workers.processes)
			shown[i].process = answer->u.workers.processes[i];
		if (worker_is_proxy(&workers[i])) /* It also claims the slots that no request asks for. */
			shown[i].view.used = workers[i].leased;
		if (has_exited(&workers[i])) {
			shown[i].view.status = DTSS_WORKER_OFFLINE;
			shown[i].view.stopping = 0;
		}
	}
	reply_object(x, MHD_HTTP_OK, &api_worker_page, &page);
	free(shown);
}

void api_workers_list(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_WORKERS };

	exchange_fetch(x, &request, reply_workers);
}

static const struct json_field name_fields[] = {
	{ .name = "name", .kind = &kind_text, JSON_AT(struct exchange, segment), .flags = JSON_REQUIRED },
};
const struct json_shape api_worker_name = { JSON_SHAPE("WorkerName", name_fields, struct exchange), .tolerant = 1 };

static void verb_answered(struct exchange *x, const struct dtss_answer *answer)
{
	char what[DTSS_NAME_LEN_MAX + 16];

	if (answer->result == 0) {
		reply_object(x, MHD_HTTP_OK, &api_worker_name, x);
		return;
	}
	snprintf(what, sizeof what, "worker %s", x->segment);
	if (answer->result == DTSS_E_STATE && x->route->verb == DTSS_REQUEST_FORGET && answer->problem.field &&
	    strcmp(answer->problem.field, "worker") == 0)
		reply_error(x, answer->result, "%s: expected %s", what, answer->problem.expected);
	else
		reply_refusal(x, answer, what);
}

static const struct json_field reason_fields[] = {
	{ .name = "reason",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_request, mark),
	  .about = "Why the worker is out of service, in at most 255 bytes; an empty string removes the reason" },
};
const struct json_shape api_worker_reason = { JSON_SHAPE("WorkerReason", reason_fields, struct dtss_request) };

static void verb_send(struct exchange *x, void *request)
{
	exchange_ask(x, request, verb_answered);
}

void api_worker_verb(struct exchange *x)
{
	struct dtss_request request = { .type = x->route->verb, .u.worker = x->segment };

	if (x->route->takes)
		exchange_body(x, &request, verb_send);
	else
		verb_send(x, &request);
}

/* ---- for agents ---- */

static const struct json_field poll_fields[] = {
	{ .name = "wait_ms",
	  .kind = &kind_number,
	  .size = sizeof(uint64_t),
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "How long to wait for work; values above 3000 count as 3000 (default: 0)" },
};
const struct json_shape api_poll_query = { JSON_SHAPE("PollQuery", poll_fields, uint64_t) };

static int poll_authorize(const struct exchange *x, struct mail *mail)
{
	struct dtss_heartbeat_room *room = json_reader_alloc(&mail->reader, 1, sizeof *room);
	struct dtss_problem problem = { "", "", 0 };
	int rc = DTSS_E_NOMEM;

	if (room)
		rc = dtss_node_authorize_heartbeat(x->server->node, x->principal, &mail->message, room, &problem);
	if (rc != 0)
		problem_of(&mail->reader.problem, rc, &problem, -1);
	return rc;
}

/* An earlier agent cannot parse the task IDs of a cell other than 0, and would lose every assignment. */
static int poll_check_release(const struct exchange *x, struct mail *mail)
{
	const struct dtss_heartbeat *hb = &mail->message.u.heartbeat.heartbeat;
	const unsigned cell = (unsigned)x->server->sched->cell;

	if (cell == 0 || names_include(hb->tags, hb->tag_count, DTSS_TAG_RELEASE_3))
		return 0;
	return problem_set(&mail->reader.problem, DTSS_E_INVALID,
			   "cell %u needs agents of release 0.3 or later (with the tag " DTSS_TAG_RELEASE_3
			   "); upgrade this agent, or connect it to cell 0",
			   cell);
}

/* A response would make the agent give up its attempts. */
static int poll_is_astray(struct exchange *x, const struct mail *mail)
{
	const struct dtss_node *node = x->server->node;
	uint8_t cells[DTSS_CELLS_MAX];
	const size_t count = node ? dtss_node_cell_numbers(node, cells) : 0;
	struct problem p = { 0 };

	for (size_t i = 0; i < count; i++) {
		const uint8_t *identity = dtss_node_cell_identity(node, cells[i]);

		if (cells[i] == x->server->sched->cell || !identity ||
		    memcmp(identity, mail->message.u.heartbeat.identity, DTSS_IDENTITY_LEN) != 0)
			continue;
		problem_set(&p, DTSS_E_NOT_LEADER, "the address led to cell %u, but this agent works for cell %u",
			    (unsigned)x->server->sched->cell, (unsigned)cells[i]);
		cell_send_elsewhere(x, MHD_HTTP_SERVICE_UNAVAILABLE, &p);
		return 1;
	}
	return 0;
}

/* An agent that this cell already knows, or that has worked for any store, is not sent to look for another cell. */
static int poll_is_deflected(struct exchange *x, const struct mail *mail)
{
	static const uint8_t none[DTSS_IDENTITY_LEN];
	struct dtss_sched *sched = x->server->node ? dtss_node_sched(x->server->node) : NULL;
	struct dtss_worker_view known;

	return sched && memcmp(mail->message.u.heartbeat.identity, none, sizeof none) == 0 &&
	       dtss_sched_worker_get(sched, x->segment, &known) != 0 && cell_deflects_worker(x);
}

void api_worker_poll(struct exchange *x)
{
	struct mail *mail = calloc(1, sizeof *mail);
	uint64_t wait_ms = 0;
	int rc = 0;

	if (!mail) {
		reply_nomem(x);
		return;
	}
	if (exchange_query(x, &wait_ms) != 0) {
		mail_free(mail);
		return;
	}
	mail->body = json_read_text(&mail->reader, x->body ? x->body : "", x->body_len);
	exchange_drop_body(x);
	rc = mail->body ? json_read_heartbeat(&mail->reader, mail->body, &mail->message) : -1;
	if (rc == 0 && strcmp(mail->message.u.heartbeat.heartbeat.name, x->segment) != 0)
		rc = problem_field(&mail->reader.problem, DTSS_E_INVALID, "name",
				   "the same worker name as in the URL path");
	if (rc == 0 && !x->server->stopping && (poll_is_astray(x, mail) || poll_is_deflected(x, mail))) {
		mail_free(mail);
		return;
	}
	if (rc == 0 && x->server->stopping)
		rc = problem_set(&mail->reader.problem, DTSS_E_CLOSED, "the scheduler is shutting down");
	if (rc == 0)
		rc = poll_check_release(x, mail);
	if (rc == 0 && x->principal)
		rc = poll_authorize(x, mail);
	if (rc == 0)
		rc = mail_deliver(x->server->mail, mail, x, wait_ms < POLL_WAIT_MS_MAX ? wait_ms : POLL_WAIT_MS_MAX,
				  &mail->reader.problem);
	if (rc == 0)
		return;
	reply_problem(x, &mail->reader.problem);
	if (rc == DTSS_E_DENIED)
		incidents_denied(x, mail->reader.problem.sentence);
	mail_free(mail);
}

static const struct json_field length_fields[] = {
	{ .name = "offset",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_answer, u.log.offset),
	  .flags = JSON_THERE,
	  .about = "Number of bytes stored so far" },
};
const struct json_shape api_log_length = { JSON_SHAPE("LogLength", length_fields, struct dtss_answer), .tolerant = 1 };

/* Bytes are missing before those that came. */
struct gap {
	const struct problem *problem;
	const struct dtss_answer *answer;
};
static const struct json_field gap_fields[] = {
	{ .kind = &kind_members, JSON_AT(struct gap, problem), .flags = JSON_REQUIRED, .of = &json_error_brief },
	{ .kind = &kind_members, JSON_AT(struct gap, answer), .of = &api_log_length },
};
const struct json_shape api_log_gap = { JSON_SHAPE("LogGap", gap_fields, struct gap), .tolerant = 1 };

void log_appended(struct exchange *x, const struct dtss_answer *answer)
{
	struct problem p = { 0 };

	if (answer->result == 0) {
		if (!tunnel_notify(x->server, "touch", x->task))
			server_touch(x->server, x->task);
		reply_object(x, MHD_HTTP_OK, &api_log_length, answer);
		return;
	}
	problem_of_answer(&p, x->server, answer, -1);
	if (answer->result == DTSS_E_OFFSET)
		reply_object(x, MHD_HTTP_CONFLICT, &api_log_gap, &(struct gap){ &p, answer });
	else if (answer->result == DTSS_E_TOO_BIG)
		reply_status(x, MHD_HTTP_CONTENT_TOO_LARGE, &p);
	else
		reply_refusal(x, answer, NULL);
}

/* A worker writes and reads for itself alone. Of what the engine does not hold the node says that it is over. */
int log_of_another(struct exchange *x, dtss_task_id task, uint64_t fence)
{
	struct dtss_sched *sched = dtss_node_sched(x->server->node);
	struct dtss_task_view view;

	if (!sched || dtss_sched_task_get(sched, task, &view) != 0)
		return 0;
	for (size_t i = 0; i < view.attempt_count; i++) {
		if (view.attempts[i].fence != fence || strcmp(view.attempts[i].worker, x->segment) == 0)
			continue;
		reply_error(x, DTSS_E_FENCED, "fence: this attempt does not belong to worker %s", x->segment);
		return 1;
	}
	return 0;
}

/* Its number; 0: the engine does not hold it any more. */
static uint32_t attempt_of(const struct exchange *x, dtss_task_id task, uint64_t fence)
{
	struct dtss_sched *sched = dtss_node_sched(x->server->node);
	struct dtss_task_view view;

	if (!sched || dtss_sched_task_get(sched, task, &view) != 0)
		return 0;
	for (size_t i = 0; i < view.attempt_count; i++)
		if (view.attempts[i].fence == fence)
			return view.attempts[i].attempt;
	return 0;
}

struct append {
	struct dtss_request request;
	uint32_t pass;
	uint32_t recent;
};
#define APPEND(member) JSON_AT(struct append, request.u.log_append.member)
static const struct json_field append_fields[] = {
	ATTEMPT_FIELDS(struct append, request.u.log_append.task, request.u.log_append.chunk.fence),
	{ .name = "stream",
	  .kind = &kind_word,
	  APPEND(chunk.stream),
	  .words = &api_streams,
	  .about = "Output stream (default: stdout)" },
	{ .name = "offset",
	  .kind = &kind_number,
	  APPEND(chunk.offset),
	  .max = INT64_MAX,
	  .about = "Position in the stream at which to store the body, in bytes (default: 0)" },
	{ JSON_MEMBER(struct append, pass), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to forward the body to clients that follow the output, without storing it" },
	{ JSON_MEMBER(struct append, recent), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to keep the body in memory as the latest output beyond the storage limit" },
};
const struct json_shape api_append_query = { JSON_SHAPE("AppendQuery", append_fields, struct append) };

void api_worker_log(struct exchange *x)
{
	struct append append = { .request = { .type = DTSS_REQUEST_LOG_APPEND } };
	struct dtss_request *request = &append.request;
	struct dtss_log_chunk *chunk = &request->u.log_append.chunk;
	struct problem p = { 0 };

	chunk->stream = DTSS_LOG_STDOUT;
	if (exchange_query(x, &append) != 0)
		return;
	if (x->body_len > DTSS_LOG_CHUNK_MAX && (chunk->stream != DTSS_LOG_RESULT || append.recent || append.pass)) {
		problem_set(&p, DTSS_E_TOO_BIG, "the body is too long: expected at most %d bytes", DTSS_LOG_CHUNK_MAX);
		reply_status(x, MHD_HTTP_CONTENT_TOO_LARGE, &p);
		return;
	}
	if (log_of_another(x, request->u.log_append.task, chunk->fence))
		return;
	if (append.recent) {
		recent_bring(x, request->u.log_append.task.v, attempt_of(x, request->u.log_append.task, chunk->fence),
			     chunk->stream, chunk->offset);
		return;
	}
	if (append.pass) {
		pass_bring(x, request->u.log_append.task.v, attempt_of(x, request->u.log_append.task, chunk->fence),
			   chunk->stream, chunk->offset);
		return;
	}
	chunk->data = x->body_len ? x->body : "";
	chunk->len = x->body_len;
	x->task = request->u.log_append.task.v;
	exchange_ask(x, request, log_appended);
}
