/* SPDX-License-Identifier: MIT */
#include "dtss/client/again.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/away.h"
#include "common/problem.h"
#include "dtss/base/member.h"
#include "dtss/client/cells.h"
#include "dtss/client/identity.h"
#include "dtss/client/members.h"
#include "dtss/client/old_shell.h"
#include "dtss/client/prefetch.h"
#include "dtss/client/probe.h"
#include "dtss/client/too_old.h"

#define HTTP_MISDIRECTED 421
#define REDIALS_MAX 100 /* in a row; enough for a load balancer that chooses among ten cells at random */

int again_pause(struct again *a, uint64_t limit_ms, uint64_t retry_after_ms)
{
	unsigned most_ms = members_can_fail_over() ? BACKOFF_CLUSTER_MS_MAX : BACKOFF_MS_MAX;
	uint64_t now = clock_ms(), pause_ms;

	if (a->pause_ms == 0)
		a->until_ms = now + limit_ms;
	a->pause_ms = a->pause_ms == 0 ? BACKOFF_MS_MIN : a->pause_ms * 2;
	if (a->pause_ms > most_ms)
		a->pause_ms = most_ms;
	/* The Retry-After of a standby would only delay the discovery of the new leader. */
	pause_ms = retry_after_ms > a->pause_ms && !members_lack_leader() ? retry_after_ms : a->pause_ms;
	if (now + pause_ms > a->until_ms)
		return -1;
	return (int)(pause_ms < RETRY_AFTER_MS_MAX ? pause_ms : RETRY_AFTER_MS_MAX);
}

/* 1: the answer is the scheduler's own, by its code, and not that of a proxy before it. */
static int again_is_own(const char *code)
{
	for (int error = DTSS_E_NOMEM; strcmp(dtss_errname(error), "DTSS_E_?") != 0; error--)
		if (strcmp(problem_code_name(error), code) == 0)
			return 1;
	return 0;
}

static enum away again_of(const struct call *call)
{
	static const char *const passing[] = { "NOT_LEADER", "AGAIN", "BUSY", "UNKNOWN", "CLOSED" };
	const char *code = task_text(call->json, "code");

	if (call->tls_failed)
		return AWAY_UNTOUCHED;
	if (call->status == 0)
		return members_can_fail_over() && !call->sent ? AWAY_UNTOUCHED : AWAY_MAYBE;
	if (call->status == 307 && members_can_fail_over())
		return AWAY_UNTOUCHED;
	if (!again_is_own(code))
		return away_of(call->status);
	for (size_t i = 0; i < sizeof passing / sizeof passing[0]; i++)
		if (call->status == 503 && strcmp(code, passing[i]) == 0)
			return i < 3 ? AWAY_UNTOUCHED : AWAY_MAYBE;
	return AWAY_NOT; /* such as a full queue: that is for a person, or a script, to decide about */
}

int again_is_unknown(const struct call *call)
{
	return call->sent && again_of(call) == AWAY_MAYBE;
}

int again_may(const struct call *call)
{
	enum away away = again_of(call);

	return away == AWAY_UNTOUCHED || (away == AWAY_MAYBE && !call->once);
}

int again_is_rejected(const struct call *call)
{
	return call->status == 401 || call->status == HTTP_MISDIRECTED;
}

int again_redials(long status)
{
	static int count;

	if (status != HTTP_MISDIRECTED) {
		count = status >= 200 && status < 300 ? 0 : count;
		return 0;
	}
	return ++count <= REDIALS_MAX;
}

static const char *again_reason(const char *last_error)
{
	return members_lack_leader() ? "waiting for a leader" : last_error;
}

void again_announce(const struct cli *cli, const struct call *call, const char *reason)
{
	if (reason == call->error && call->status && strcmp(task_text(call->json, "field"), DTSS_CELL_FIELD) == 0)
		say("%s; retrying (press Ctrl-C to stop)", task_text(call->json, "error"));
	else if (reason == call->error && !members_can_fail_over() && call_met_silence(call))
		say("scheduler at %s is unavailable (it " CALL_SILENCE "); retrying (press Ctrl-C to stop)", cli->url);
	else
		say("scheduler at %s is unavailable (%s); retrying (press Ctrl-C to stop)", cli->url,
		    again_reason(reason));
}

static int try_each_member(const struct cli *cli, struct call *call, const char *method, const char *path,
			   enum call_type type, const char *body)
{
	static int has_told;
	int served, untried, skipped;

	if (strcmp(method, "GET") != 0)
		prefetch_forget();
	do {
		if (call_begin(cli, call, method, path, type, body) != 0)
			return -1;
		if (call->cell || !prefetch_take(cli, call, path))
			call_perform(cli, call);
		call_resume_log(cli, call, path);
		served = again_of(call) == AWAY_NOT;
		skipped = (again_is_rejected(call) && members_skip_rejecting(cli)) || again_redials(call->status);
		untried = !served && members_advance(cli);
		if (untried && !has_told && again_may(call) && !call->skips_cells &&
		    call_reason(call) == DTSS_REASON_CELL_UNAVAILABLE) {
			say("%s; trying the next address",
			    task_text(call->json, "error")); /* Its error would hide this one. */
			has_told = 1;
		}
	} while (skipped || (untried && again_may(call)));
	if (served)
		members_confirm();
	too_old_explain(cli, call->status, call->json);
	return 0;
}

static int try_members(const struct cli *cli, struct call *call, const char *method, const char *path,
		       enum call_type type, const char *body)
{
	int rc = try_each_member(cli, call, method, path, type, body);
	char *older_body = rc == 0 ? old_shell_body(call, body) : NULL;

	if (older_body)
		rc = try_each_member(cli, call, method, path, type, older_body);
	free(older_body);
	return rc;
}

/*
 * Without the leader's epoch, a probe cannot tell a slow leader from a replaced one, and has to send the request again. If
 * that would do harm, a harmless request learns the epoch first.
 */
int call_round(const struct cli *cli, struct call *call, const char *method, const char *path, enum call_type type,
	       const char *body)
{
	if (call_is_unrepeatable(method, path) && members_epoch() == 0 && probe_is_useful(cli)) {
		if (try_members(cli, call, "GET", "/whoami", CALL_JSON, NULL) != 0)
			return -1;
		call->sent = 0; /* The caller's request has not been sent. */
		if (again_of(call) != AWAY_NOT)
			return 0;
	}
	return try_members(cli, call, method, path, type, body);
}

static int again_refused(const struct cli *cli, const struct call *call)
{
	if (call->quiet && call->status)
		return -1;
	call_tell(cli, call);
	if ((call->once && call->result != CURLE_COULDNT_CONNECT && again_of(call) == AWAY_MAYBE) ||
	    (call->in_doubt && again_of(call) != AWAY_NOT))
		say("the scheduler may have applied the request anyway; check before you repeat it");
	return -1;
}

/*
 * The request may have been executed, and must not be executed twice. This waits for the scheduler, and returns 1 if the
 * request may be repeated. An unsupported scheduler is not trusted to honour the idempotency key.
 */
static int again_knows_keys(const struct cli *cli, struct call *call)
{
	struct call ask = { .reached = 1, .quiet = 1 };

	if (call_persist(cli, &ask, "GET", TOO_OLD_DOCUMENT, NULL) == 0 && !too_old_is_unsupported(ask.json))
		call->once = 0;
	call_fini(&ask);
	return !call->once;
}

/* A long poll responds late, so the store has to be identified before it. The poll itself reports any failure. */
static void again_identify(const struct cli *cli, struct call *call)
{
	(void)call_round(cli, call, "GET", "/tasks?limit=1", CALL_JSON, NULL);
}

static int again_loop(const struct cli *cli, struct call *call, const char *method, const char *path,
		      enum call_type type, const char *body, uint64_t limit_ms)
{
	struct again again = { 0 };
	int told_store = 0;

	call->number++;
	call->is_submit = call->in_doubt = 0;
	for (;;) {
		int first = again.pause_ms == 0, pause_ms;

		if (strstr(path, "wait_ms=") && !identity_is_known() &&
		    (members_lack_leader() || (first && identity_is_pending())))
			again_identify(cli, call);
		if (call_round(cli, call, method, path, type, body) != 0)
			return -1;
		call->reached |= members_can_fail_over() && !identity_is_pending(); /* by an earlier request */
		if (call_succeeded(call))
			return 0;
		if (call->skips_cells && call->status && cells_response_is_partial())
			return -1;
		if (call->once && call->reached && again_of(call) == AWAY_MAYBE && again_knows_keys(cli, call))
			limit_ms = AWAY_MS_MAX;
		if (!again_may(call) || !call->reached ||
		    (call->status == 0 && limit_ms < AWAY_MS_MAX && !members_can_fail_over()))
			return again_refused(cli, call);
		pause_ms = again_pause(&again, limit_ms, call->retry_after_ms);
		if (pause_ms < 0)
			return again_refused(cli, call);
		if (first)
			again_announce(cli, call, call->error);
		if (!told_store && call_reason(call) == DTSS_REASON_STORE_UNAVAILABLE) {
			say("%s", task_text(call->json, "error"));
			told_store = 1;
		}
		usleep((useconds_t)pause_ms * 1000);
	}
}

static int again_until(const struct cli *cli, struct call *call, const char *method, const char *path,
		       enum call_type type, const char *body, uint64_t limit_ms)
{
	int rc = again_loop(cli, call, method, path, type, body, limit_ms);

	if (rc == 0 && !call->advisory && !cli->advisory)
		cells_note_response();
	return rc;
}

int call_fetch(const struct cli *cli, struct call *call, const char *path)
{
	return again_until(cli, call, "GET", path, CALL_JSON, NULL, ASK_MS_MAX);
}

int call_ask(const struct cli *cli, struct call *call, const char *method, const char *path, const char *body)
{
	if (again_until(cli, call, method, path, CALL_JSON, body, ASK_MS_MAX) != 0)
		return -1;
	return call->json ? 0 : again_refused(cli, call);
}

int call_post(const struct cli *cli, struct call *call, const char *path, const json_t *body)
{
	char *text = json_dumps(body, JSON_COMPACT);
	const int rc = text ? call_ask(cli, call, "POST", path, text) : out_of_memory();

	free(text);
	return rc;
}

int call_persist(const struct cli *cli, struct call *call, const char *method, const char *path, const char *body)
{
	if (again_until(cli, call, method, path, CALL_JSON, body, AWAY_MS_MAX) != 0)
		return -1;
	return call->json ? 0 : again_refused(cli, call);
}

int call_persist_lines(const struct cli *cli, struct call *call, const char *method, const char *path, const char *body)
{
	return again_until(cli, call, method, path, CALL_LINES, body, AWAY_MS_MAX);
}

int call_ask_task(const struct cli *cli, struct call *call, json_int_t id)
{
	char path[32];

	snprintf(path, sizeof path, "/tasks/%lld", (long long)id);
	return call_ask(cli, call, "GET", path, NULL);
}

int call_persist_task(const struct cli *cli, struct call *call, json_int_t id)
{
	char path[32];

	snprintf(path, sizeof path, "/tasks/%lld", (long long)id);
	return call_persist(cli, call, "GET", path, NULL);
}
