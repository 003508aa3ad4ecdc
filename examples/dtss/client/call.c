/* SPDX-License-Identifier: MIT */
#include "dtss/client/address.h"
#include "dtss/client/call.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/away.h"
#include "common/curl_http.h"
#include "common/curl_stale.h"
#include "common/memory.h"
#include "common/system_unit.h"
#include "dtss/base/member.h"
#include "dtss/base/platform.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/file_socket.h"
#include "dtss/client/identity.h"
#include "common/token_secret.h"
#include "dtss/client/key.h"
#include "dtss/client/local_admin.h"
#include "dtss/client/members.h"
#include "dtss/client/pool.h"
#include "dtss/client/probe.h"
#include "dtss/client/queues.h"
#include "dtss/home/profile.h"
#include "dtss/output/warn.h"

static const long keepalive_s = 10; /* a peer that vanished is noticed, however quiet a task is */
static uint64_t stale_ms;           /* when a request last timed out; see curl_avoid_stale() */

int call_prepare(const struct cli *cli, CURL **easy, const char *method, const char *path)
{
	return call_prepare_at(cli, easy, method, "/api/v2", path);
}

/* near is NULL for TCP. */
static int prepare(const struct cli *cli, CURL **easy, const char *method, const char *url, const struct near *near)
{
	int ok;

	if (near)
		near_again(near);
	if (!*easy)
		*easy = curl_easy_init();
	if (!*easy)
		return out_of_memory();
	curl_easy_reset(*easy);
	ok = curl_easy_setopt(*easy, CURLOPT_URL, url) == CURLE_OK &&
	     curl_easy_setopt(*easy, CURLOPT_PATH_AS_IS, 1L) == CURLE_OK && /* A name may be "." or "..". */
	     curl_easy_setopt(*easy, CURLOPT_CUSTOMREQUEST, method) == CURLE_OK &&
	     curl_easy_setopt(*easy, CURLOPT_HTTPHEADER, identity_headers(cli, CALL_JSON)) == CURLE_OK &&
	     curl_easy_setopt(*easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
	     curl_easy_setopt(*easy, CURLOPT_CONNECTTIMEOUT_MS, (long)CALL_CONNECT_MS) == CURLE_OK &&
	     curl_easy_setopt(*easy, CURLOPT_TCP_KEEPALIVE, 1L) == CURLE_OK &&
	     curl_easy_setopt(*easy, CURLOPT_TCP_KEEPIDLE, keepalive_s) == CURLE_OK &&
	     curl_easy_setopt(*easy, CURLOPT_TCP_KEEPINTVL, keepalive_s) == CURLE_OK &&
	     curl_http_only(*easy) == CURLE_OK && dtss_tls_curl(*easy, &cli->tls) == 0 &&
	     curl_easy_setopt(*easy, CURLOPT_PROXY, "") == CURLE_OK;
	/* Each new connection resolves the name again, because the scheduler may have moved since the last one failed. */
	ok = ok && curl_easy_setopt(*easy, CURLOPT_DNS_CACHE_TIMEOUT, 0L) == CURLE_OK;
	ok = ok && (!near || file_socket_use(*easy, near) == 0);
	curl_avoid_stale(*easy, stale_ms);
#if LIBCURL_VERSION_NUM >= 0x075700                            /* 7.87 */
	(void)curl_easy_setopt(*easy, CURLOPT_QUICK_EXIT, 1L); /* who leaves does not wait for a name to be resolved */
#endif
	if (!ok)
		say("cannot set up an HTTP request to %s", cli->url);
	return ok ? 0 : -1;
}

int call_prepare_at(const struct cli *cli, CURL **easy, const char *method, const char *prefix, const char *path)
{
	const struct near *near = local_admin_socket(cli);
	char *url;
	int rc;

	if (asprintf(&url, "%s%s%s", near ? NEAR_URL : members_url(), prefix, path) < 0)
		return out_of_memory();
	rc = prepare(cli, easy, method, url, near);
	free(url);
	return rc;
}

int call_prepare_url(const struct cli *cli, CURL **easy, const char *method, const char *url)
{
	return prepare(cli, easy, method, url, cli->near.socket[0] ? &cli->near : NULL);
}

static size_t call_receive(char *data, size_t one, size_t count, void *ctx)
{
	struct call *call = ctx;
	size_t len = one * count;

	if (call->len + len >= CALL_REPLY_MAX || grow_text(&call->text, &call->len, &call->cap, data, len) != 0)
		return 0;
	return len;
}

/* So that it is done once, whoever sends it again: we, libcurl when a connection has died, or a proxy. Bytes say by
 * themselves where they belong. */
static struct curl_slist *call_headers(const struct cli *cli, struct call *call, const char *method,
				       enum call_type type)
{
	if (strcmp(method, "GET") == 0 && call->cell && !cli->only_cell) {
		(void)snprintf(call->cell_line, sizeof call->cell_line, CELL_HEADER ": %u", call->cell - CALL_CELL(0));
		call->cell_header = (struct curl_slist){ .data = call->cell_line, .next = identity_headers(cli, type) };
		return &call->cell_header;
	}
	if (strcmp(method, "GET") == 0 || type == CALL_BYTES || (!call->client[0] && task_new_key(call->client) != 0))
		return identity_headers(cli, type);
	if (call->own_key)
		snprintf(call->key_line, sizeof call->key_line, ONCE_HEADER ": \"%s\"", call->own_key);
	else
		snprintf(call->key_line, sizeof call->key_line, ONCE_HEADER ": \"%s/%u\"", call->client, call->number);
	(void)snprintf(call->repeated_line, sizeof call->repeated_line, REPEATED_HEADER ":%s",
		       call->in_doubt ? " 1" : "");
	call->repeated = (struct curl_slist){ .data = call->repeated_line, .next = identity_headers(cli, type) };
	call->key = (struct curl_slist){ .data = call->key_line, .next = &call->repeated };
	call->follow = (struct curl_slist){ .data = (char *)FOLLOW_HEADER ": 1", .next = &call->key };
	return call->will_follow ? &call->follow : &call->key;
}

int call_is_unrepeatable(const char *method, const char *path)
{
	static const char *const patterns[] = { "/tasks/[!0-9]*",   "/schedules/*/backfill/cancel*",
						"/files/gc*",       "/tokens*",
						"/invitations*",    "/cells*",
						"/queues/*/cells*", "/cluster/*",
						"/outboxes/remove*" };

	for (size_t i = 0; strcmp(method, "POST") == 0 && i < LENGTH(patterns); i++)
		if (fnmatch(patterns[i], path, 0) == 0)
			return 1;
	return 0;
}

void call_doubt(struct call *call)
{
	call->in_doubt |= call->is_submit;
	if (call->in_doubt)
		(void)snprintf(call->repeated_line, sizeof call->repeated_line, REPEATED_HEADER ": 1");
}

static size_t response_header(char *line, size_t one, size_t count, void *ctx)
{
	const char *value = call_header_value(line, count, LEFT_OUT_HEADER);
	const char *expiry = call_header_value(line, count, EXPIRY_HEADER);
	static int expiry_headers;
	uint64_t *left_out = ctx;

	if (expiry && expiry_headers++ == 0 && isatty(STDERR_FILENO))
		say("warning: %.*s", (int)strcspn(expiry, "\r\n"), expiry);
	identity_check(line, count);
	members_header(line, count);
	cells_header(line, count);
	if (value)
		*left_out = strtoull(value, NULL, 10);
	return one * count;
}

static size_t call_header(char *line, size_t one, size_t count, void *ctx)
{
	const char *attempt = call_header_value(line, count, ATTEMPT_HEADER);
	struct call *call = ctx;

	if (attempt)
		call->attempt = strtoull(attempt, NULL, 10);
	return response_header(line, one, count, &call->left_out);
}

int call_begin(const struct cli *cli, struct call *call, const char *method, const char *path, enum call_type type,
	       const char *body)
{
	const int is_first = !call->easy, was_unrepeatable = call->is_unrepeatable;
	int needs_new_connection;

	if (call->is_open || again_is_unknown(call))
		call_doubt(call);
	call->is_submit = type == CALL_JSON && body && (strcmp(path, "/tasks") == 0 || strcmp(path, "/runs") == 0);
	call->in_doubt &= call->is_submit;
	call->may_warn = strcmp(method, "GET") != 0;
	call->is_unrepeatable = call_is_unrepeatable(method, path);
	call->is_open = 1;
	json_decref(call->json);
	call->json = NULL;
	call->status = 0;
	call->error[0] = '\0';
	call->len = call->left_out = call->attempt = 0;
	if (call->text)
		call->text[0] = '\0';
	if (call_prepare(cli, &call->easy, method, path) != 0)
		return -1;
	call->tls = &cli->tls;
	/* These cannot fail. */
	(void)curl_easy_setopt(call->easy, CURLOPT_TIMEOUT_MS, call->timeout_ms);
	(void)curl_easy_setopt(call->easy, CURLOPT_LOW_SPEED_LIMIT, call->timeout_ms ? 0L : (long)HTTP_BODY_RATE);
	(void)curl_easy_setopt(call->easy, CURLOPT_LOW_SPEED_TIME, (long)CALL_TIMEOUT_MS / 1000);
	(void)curl_easy_setopt(call->easy, CURLOPT_HTTPHEADER, call_headers(cli, call, method, type));
	(void)curl_easy_setopt(call->easy, CURLOPT_WRITEFUNCTION, call_receive);
	(void)curl_easy_setopt(call->easy, CURLOPT_WRITEDATA, call);
	(void)curl_easy_setopt(call->easy, CURLOPT_ERRORBUFFER, call->error);
	(void)curl_easy_setopt(call->easy, CURLOPT_PRIVATE, call);
	(void)curl_easy_setopt(call->easy, CURLOPT_HEADERFUNCTION, call_header);
	(void)curl_easy_setopt(call->easy, CURLOPT_HEADERDATA, call);
	/* If a reused connection dies, libcurl repeats the request by itself, and without REPEATED_HEADER. */
	needs_new_connection = (call->is_submit && body[0] == '{') || (call->once && is_first) ||
			       (call->is_unrepeatable && !was_unrepeatable);
	if (needs_new_connection)
		(void)curl_easy_setopt(call->easy, CURLOPT_FRESH_CONNECT, 1L);
	if (body) {
		(void)curl_easy_setopt(call->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)strlen(body));
		(void)curl_easy_setopt(call->easy, CURLOPT_POSTFIELDS, body);
	}
	return 0;
}

const char *call_header_value(const char *line, size_t len, const char *name)
{
	size_t at = strlen(name);

	if (len <= at + 1 || line[len - 1] != '\n' || strncasecmp(line, name, at) != 0 || line[at] != ':')
		return NULL;
	return line + at + 1 + strspn(line + at + 1, " \t");
}

void call_left_out(CURL *easy, uint64_t *ret)
{
	*ret = 0;
	(void)curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, response_header); /* these cannot fail */
	(void)curl_easy_setopt(easy, CURLOPT_HEADERDATA, ret);
}

uint64_t call_retry_after(CURL *easy)
{
	curl_off_t seconds = 0;

	if (curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &seconds) != CURLE_OK || seconds <= 0)
		return 0;
	return (seconds < AWAY_MS_MAX / 1000 ? (uint64_t)seconds : AWAY_MS_MAX / 1000) * 1000;
}

void call_end(struct call *call, CURLcode result)
{
	curl_off_t connected = 0;
	long sent = 0;

	call->is_open = 0;
	call->result = result;
	if (result == CURLE_OPERATION_TIMEDOUT)
		stale_ms = clock_ms();
	call->retry_after_ms = call_retry_after(call->easy);
	call->tls_failed = dtss_tls_explain(call->tls, (int)result, call->error, call->error, sizeof call->error);
	members_set_tls_cause(call->tls_failed ? call->error : "");
	if (call->tls_failed) {
		call->sent = 0;
		return;
	}
	if (curl_easy_getinfo(call->easy, CURLINFO_CONNECT_TIME_T, &connected) == CURLE_OK && connected > 0)
		call->reached = 1; /* also when it went before it was asked anything */
	call->sent = curl_easy_getinfo(call->easy, CURLINFO_REQUEST_SIZE, &sent) == CURLE_OK && sent > 0;
	call->reached |= call->sent;
	if (result == CURLE_OK)
		(void)curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &call->status);
	if (call->status)
		snprintf(call->error, sizeof call->error, "HTTP %ld", call->status);
	else if (!call->error[0])
		snprintf(call->error, sizeof call->error, "%s", curl_easy_strerror(result));
	if (call->len > 0)
		call->json = call->unread && call->status == 201 ? json_null() :
								   json_loadb(call->text, call->len, 0, NULL);
	if (call->status < 400 && call->len > 0 && call->may_warn)
		warn_response(call->text, call->len);
}

void call_adopt(struct call *call, struct call *from, const struct text *head)
{
	for (char *line = head->bytes, *end; (end = memchr(line, '\n', head->len - (size_t)(line - head->bytes)));
	     line = end + 1)
		(void)call_header(line, 1, (size_t)(end + 1 - line), call);
	curl_easy_cleanup(call->easy);
	free(call->text);
	call->easy = from->easy;
	call->text = from->text;
	call->len = from->len;
	call->cap = from->cap;
	call->tls = from->tls;
	*from = (struct call){ 0 };
	call_end(call, CURLE_OK);
}

static uint64_t call_progress(const struct call *call)
{
	curl_off_t uploaded = 0;

	(void)curl_easy_getinfo(call->easy, CURLINFO_SIZE_UPLOAD_T, &uploaded);
	return call->len + (uint64_t)uploaded;
}

static CURLcode call_wait(const struct cli *cli, CURLM *multi, struct call *call, struct probe *probe)
{
	int running, left;

	while (curl_multi_perform(multi, &running) == CURLM_OK) {
		int abandon = 0;

		for (const CURLMsg *msg; (msg = curl_multi_info_read(multi, &left));) {
			if (msg->easy_handle == call->easy)
				return msg->data.result;
			abandon = probe_done(probe, multi, msg->data.result, call->len == 0 ? call : NULL);
		}
		if (abandon) {
			snprintf(call->error, sizeof call->error, PROBE_REASON);
			return CURLE_OPERATION_TIMEDOUT;
		}
		if (curl_multi_poll(multi, NULL, 0, probe_step(probe, cli, multi, call_progress(call)), NULL) !=
		    CURLM_OK)
			break;
	}
	return CURLE_OUT_OF_MEMORY;
}

static CURLcode call_attempt(const struct cli *cli, struct call *call)
{
	CURLcode result = CURLE_OUT_OF_MEMORY;
	CURLM *multi = pool_multi();
	struct probe probe = { 0 };

	if (multi && curl_multi_add_handle(multi, call->easy) == CURLM_OK) {
		result = call_wait(cli, multi, call, &probe);
		probe_end(&probe, multi);
		(void)curl_multi_remove_handle(multi, call->easy);
	}
	return result;
}

/* A handshake that fails for no known cause, such as a closed connection, is repeated to succeed or to learn the cause. */
void call_perform(const struct cli *cli, struct call *call)
{
	CURLcode result;
	int attempts = 0;

	do
		result = call_attempt(cli, call);
	while (result == CURLE_SSL_CONNECT_ERROR && !dtss_tls_cause((int)result, call->error) &&
	       ++attempts < CALL_HANDSHAKES_MAX);
	call_end(call, result);
}

/* Without whole=1, an offset counts the bytes that a response has, even if the middle of the output was not stored. */
void call_resume_log(const struct cli *cli, struct call *call, const char *path)
{
	const char *whole = call->attempt ? strstr(path, "&whole=1") : NULL;
	struct call rest = { 0 };
	char from[CALL_PATH_MAX];

	for (size_t kept = 0; whole && call->status == 0 && call->len > kept;) {
		kept = call->len;
		(void)snprintf(from, sizeof from, "%.*s&offset=%zu", (int)(whole - path), path, kept);
		pool_discard();
		if (call_begin(cli, &rest, "GET", from, CALL_JSON, NULL) != 0)
			break;
		call_perform(cli, &rest);
		if (rest.status == 404) { /* The task was removed, which is why the response was cut. */
			json_decref(call->json);
			call->json = json_incref(rest.json);
			call->status = rest.status;
		} else if (rest.attempt == call->attempt &&
			   (rest.len == 0 || call_receive(rest.text, 1, rest.len, call) > 0)) {
			call->status = rest.status;
		}
	}
	call_fini(&rest);
}

void call_fini(struct call *call)
{
	if (call->easy)
		curl_easy_cleanup(call->easy);
	json_decref(call->json);
	free(call->text);
	*call = (struct call){ 0 };
}

int call_succeeded(const struct call *call)
{
	return call->status >= 200 && call->status < 300;
}

uint32_t call_reason(const struct call *call)
{
	return call->status >= 400 ? dtss_reason_parse(task_text(call->json, "reason")) : DTSS_REASON_NONE;
}

const char *call_field_message(const struct call *call)
{
	const char *error = task_text(call->json, "error"), *field = task_text(call->json, "field");
	const size_t len = strlen(field);

	return len > 0 && strncmp(error, field, len) == 0 && error[len] == ':' ?
		       error + len + 1 + (error[len + 1] == ' ') :
		       NULL;
}

size_t call_rejected_task(const struct call *call, const char **ret_member)
{
	const char *field = task_text(call->json, "field");
	char *end = NULL;
	size_t i;

	field += strncmp(field, "tasks[", strlen("tasks[")) == 0 ? strlen("tasks") : 0;
	i = field[0] == '[' ? strtoul(field + 1, &end, 10) : SIZE_MAX;
	if (!end || strncmp(end, "].", 2) != 0 || !call_field_message(call))
		return SIZE_MAX;
	*ret_member = end + 2;
	return i;
}

/* The scheduler's message has neither the name nor the limit of the queue. It is printed if they are not available. */
static void tell_queue_full(const struct cli *cli, const char *message)
{
	const char *name = json_string_value(json_object_get(cli->task, "queue"));
	json_t *queues = queues_fetch(cli);
	const json_t *queue = json_object_get(queues, name && name[0] ? name : "default");
	const long long most = json_integer_value(json_object_get(queue, "max_waiting"));

	if (most > 0)
		say("queue \"%s\" is full (%lld of %lld tasks waiting); try again later, or ask an operator to raise its --max-waiting",
		    json_string_value(json_object_get(queue, "name")),
		    (long long)json_integer_value(json_object_get(queue, "waiting")), most);
	else
		say("%s", message);
	json_decref(queues);
}

/* The scheduler names the JSON field, but without a file the user has typed an option. */
static void tell_rejection(const struct cli *cli, const struct call *call)
{
	static const char *const resources[][2] = { { "resources.cpu", "cpus" },
						    { "resources.memory", "mem" },
						    { "resources.gpu", "gpus" } };
	const char *field = task_text(call->json, "field"), *message = call_field_message(call);
	char option[PROBLEM_FIELD_MAX];

	if (!cli->file && message && call_reason(call) == DTSS_REASON_QUEUE_FULL && strcmp(field, "queue") == 0 &&
	    strcmp(task_text(call->json, "code"), "FULL") == 0) {
		tell_queue_full(cli, message);
		return;
	}
	(void)snprintf(option, sizeof option, "%s", field);
	for (size_t i = 0; i < LENGTH(resources); i++)
		if (strcmp(option, resources[i][0]) == 0)
			(void)snprintf(option, sizeof option, "%s", resources[i][1]);
	if (strcmp(option, "after_when") == 0)
		option[strlen("after")] = '\0';
	if (strcmp(option, "secrets") == 0 || strcmp(option, "tags") == 0 || strcmp(option, "labels") == 0 ||
	    strcmp(option, "uploads") == 0 || strcmp(option, "artifacts") == 0)
		option[strlen(option) - 1] = '\0';
	if (strlen(option) > 3 && strcmp(option + strlen(option) - 3, "_ms") == 0)
		option[strlen(option) - 3] = '\0';
	for (char *c = strchr(option, '_'); c; c = strchr(c, '_'))
		*c = '-';
	if (!cli->file && message && json_object_get(cli->given, option))
		say("--%s: %s", option, message);
	else
		say("%s", task_text(call->json, "error"));
}

static void tell_unauthorized(const struct cli *cli, const struct call *call, const char *error)
{
	const char *url = members_can_fail_over() ? members_url() : cli->url;
	const int is_attempt = strncmp(cli->token.text, TOKEN_ATTEMPT_PREFIX, strlen(TOKEN_ATTEMPT_PREFIX)) == 0;

	if (is_attempt && error[0] && call_reason(call) != DTSS_REASON_INVALID_TOKEN)
		say("%s", error);
	else if (is_attempt)
		say("scheduler at %s rejected the token; it is the token of a task, and works only while that attempt runs",
		    url);
	else if (cli->overrides_own_token)
		say("scheduler at %s rejected the token in DTSS_TOKEN; correct the variable, or unset it to use the "
		    "token of `dtss up`",
		    url);
	else if (cli->token.text[0])
		say("scheduler at %s rejected the token; it is wrong, expired or revoked, so ask an admin for a new one",
		    url);
	else if (getenv("DTSS_TASK"))
		say("scheduler at %s requires a token; pass one with --token-file or DTSS_TOKEN. A task gets a token only if it "
		    "has an owner; for a scheduled task, an admin can set the owner with dtss schedule edit --owner",
		    url);
	else
		say("scheduler at %s requires a token; pass its token with --token-file or DTSS_TOKEN", url);
}

int call_met_silence(const struct call *call)
{
	long status = 0, connections = 0;

	if (call->result != CURLE_OPERATION_TIMEDOUT || !call->easy)
		return 0;
	(void)curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &status);
	(void)curl_easy_getinfo(call->easy, CURLINFO_NUM_CONNECTS, &connections); /* A TLS handshake can stall too. */
	return status == 0 && (call->sent || connections > 0);
}

void call_tell(const struct cli *cli, const struct call *call)
{
	const char *error = task_text(call->json, "error");
	const int unserved = call->status == 0 || call->status == 307 || call->status == 503;

	if (unserved && members_tell_tls_causes())
		return;
	if (unserved && members_lack_leader())
		say("cannot reach a leader through %s; check the schedulers with `dtss cluster status`", cli->url);
	else if (call->status == 0 && call_met_silence(call))
		say("the scheduler at %s " CALL_SILENCE "; check whether its disk is slow or its process is stopped",
		    cli->url);
	else if (call->status == 0 && !cli->named && members_have_tls() && system_unit_is_installed("dtssd"))
		say("no scheduler is running at %s; check the service with `systemctl status dtssd`", cli->url);
	else if (call->status == 0 && !cli->named && members_have_tls()) /* The address is from dtss cluster init. */
		say("no scheduler is running at %s; start its service, or repeat `dtss cluster init` there with --start",
		    cli->url);
	else if (call->status == 0 && !cli->named && profile_needs_root())
		say("no scheduler is running at %s; " PROFILE_SUDO_ADVICE, cli->url);
	else if (call->status == 0 && !cli->named)
		say("no scheduler is running at %s; %s", cli->url, platform.start_hint);
	else if (call->status == 0)
		say("cannot reach the scheduler at %s (%s); start dtssd there, or change --url or DTSS_URL", cli->url,
		    call->error);
	else if (cli->relative_path[0] && strstr(task_text(call->json, "field"), "affinity"))
		say(AFFINITY_PATH_REFUSAL, cli->relative_path);
	else if (call->status == 401)
		tell_unauthorized(cli, call, error);
	else if (error[0])
		tell_rejection(cli, call);
	else if (call->status == 413)
		say("the request exceeds the body size limit of the proxy at %s (HTTP 413); raise that limit to 8 MiB "
		    "(in nginx: client_max_body_size 8m)",
		    cli->url);
	else if (away_of(call->status) != AWAY_NOT)
		say("scheduler at %s is unavailable: the proxy returned HTTP %ld; check that dtssd is running",
		    cli->url, call->status);
	else
		say("server at %s does not look like a scheduler (HTTP %ld); %s", cli->url, call->status,
		    cli->named ? "check --url or DTSS_URL" : platform.start_hint);
}

int call_tell_quiet(const struct cli *cli, const struct call *call)
{
	if (call->status)
		call_tell(cli, call);
	return -1;
}
