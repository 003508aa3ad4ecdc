/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/client.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <dtss.h>
#include "common/memory.h"
#include "common/utf8.h"
#include "dtss-agent/base/limits.h"

#define EVENTS_MAX 64 /* per step; the descriptor stays readable if there are more */

#define SET(request, option, value) (curl_easy_setopt((request)->easy, option, value) == CURLE_OK)

/* ---- the event loop ---- */

/* A socket that cannot be watched makes its request time out. Returning an error would abort all requests. */
static int client_watch(CURL *easy, curl_socket_t fd, int what, void *ctx, void *socket_ctx)
{
	const struct engine_client *client = ctx;
	struct epoll_event event = { .data.fd = fd };

	(void)easy;
	(void)socket_ctx;
	if (what & CURL_POLL_IN)
		event.events |= EPOLLIN;
	if (what & CURL_POLL_OUT)
		event.events |= EPOLLOUT;
	if (what == CURL_POLL_REMOVE)
		(void)epoll_ctl(client->fd, EPOLL_CTL_DEL, fd, NULL);
	else if (epoll_ctl(client->fd, EPOLL_CTL_ADD, fd, &event) < 0 && errno == EEXIST)
		(void)epoll_ctl(client->fd, EPOLL_CTL_MOD, fd, &event);
	return 0;
}

static int client_set_timer(CURLM *multi, long ms, void *ctx)
{
	struct engine_client *client = ctx;

	(void)multi;
	client->timer_ns = ms < 0 ? DTSS_NEVER : dtss_now().mono_ns + (uint64_t)ms * NS_PER_MS;
	return 0;
}

int engine_client_init(struct engine_client *client, const char *socket_path)
{
	*client = (struct engine_client){
		.multi = curl_multi_init(),
		.fd = epoll_create1(EPOLL_CLOEXEC),
		.timer_ns = DTSS_NEVER,
		.socket = strdup(socket_path),
		.version = ENGINE_API_VERSION,
	};
	if (client->multi && client->fd >= 0 && client->socket &&
	    curl_multi_setopt(client->multi, CURLMOPT_SOCKETFUNCTION, client_watch) == CURLM_OK &&
	    curl_multi_setopt(client->multi, CURLMOPT_SOCKETDATA, client) == CURLM_OK &&
	    curl_multi_setopt(client->multi, CURLMOPT_TIMERFUNCTION, client_set_timer) == CURLM_OK &&
	    curl_multi_setopt(client->multi, CURLMOPT_TIMERDATA, client) == CURLM_OK)
		return 0;
	engine_client_fini(client);
	return -1;
}

void engine_client_fini(struct engine_client *client)
{
	if (client->multi)
		(void)curl_multi_cleanup(client->multi);
	if (client->fd >= 0)
		close(client->fd);
	free(client->socket);
	*client = (struct engine_client){ .fd = -1, .timer_ns = DTSS_NEVER };
}

/* ---- responses ---- */

static int request_is_streamed(const struct engine_request *request)
{
	long status = 0;

	return request->on_line && curl_easy_getinfo(request->easy, CURLINFO_RESPONSE_CODE, &status) == CURLE_OK &&
	       status / 100 == 2;
}

/* Passes on the complete lines, and at the end of the response also an incomplete one. */
static void request_pass_lines(struct engine_request *request, int at_end)
{
	char *line = request->response, *end = line + request->len;

	while (line < end) {
		char *newline = memchr(line, '\n', (size_t)(end - line));
		size_t len = (size_t)((newline ? newline : end) - line);

		if (!newline && !at_end)
			break;
		len -= len > 0 && line[len - 1] == '\r';
		line[len] = '\0';
		request->on_line(request->ctx, line, len);
		line = newline ? newline + 1 : end;
	}
	request->len = (size_t)(end - line);
	memmove(request->response, line, request->len);
	request->response[request->len] = '\0';
}

static size_t request_receive(char *data, size_t one, size_t len, void *ctx)
{
	struct engine_request *request = ctx;

	(void)one;
	if (request->len + len >= ENGINE_RESPONSE_MAX ||
	    grow_text(&request->response, &request->len, &request->cap, data, len) != 0)
		return 0;
	if (request_is_streamed(request))
		request_pass_lines(request, 0);
	return len;
}

static void request_explain_status(struct engine_request *request)
{
	json_t *body = engine_request_json(request);
	const char *message = json_string_value(json_object_get(body, "message"));

	if (message && message[0])
		(void)utf8_cut(request->error, sizeof request->error, message);
	else
		snprintf(request->error, sizeof request->error, "HTTP status %ld", request->status);
	json_decref(body);
}

/* The messages of libcurl would name a host and a port, which a Unix socket does not have. */
static void request_explain_failure(struct engine_request *request, CURLcode result)
{
	const char *why = curl_easy_strerror(result);
	long err = 0;

	request->timed_out = result == CURLE_OPERATION_TIMEDOUT;
	if (request->timed_out)
		why = "no response in time";
	else if (result == CURLE_GOT_NOTHING || result == CURLE_PARTIAL_FILE)
		why = "the connection was closed";
	else if (result == CURLE_WRITE_ERROR)
		why = "the response is too large";
	else if (curl_easy_getinfo(request->easy, CURLINFO_OS_ERRNO, &err) == CURLE_OK && err != 0)
		why = strerror((int)err);
	snprintf(request->error, sizeof request->error, "%s", why);
}

static void request_finish(struct engine_client *client, CURL *easy, CURLcode result)
{
	struct engine_request *request = NULL;

	(void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &request);
	if (result == CURLE_OK)
		(void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &request->status);
	if (result != CURLE_OK)
		request_explain_failure(request, result);
	else if (request->status / 100 != 2)
		request_explain_status(request);
	else if (request->on_line && request->len > 0)
		request_pass_lines(request, 1);
	(void)curl_multi_remove_handle(client->multi, easy);
	request->state = ENGINE_DONE;
}

int engine_client_step(struct engine_client *client, uint64_t now_ns)
{
	struct epoll_event events[EVENTS_MAX];
	const int count = epoll_wait(client->fd, events, EVENTS_MAX, 0);
	int running, left, done = 0;
	const CURLMsg *message;

	for (int i = 0; i < count; i++)
		(void)curl_multi_socket_action(client->multi, events[i].data.fd, 0, &running);
	if (now_ns >= client->timer_ns) {
		long ms = -1;

		/* libcurl does not announce a deadline again if the timer has fired slightly early. */
		(void)curl_multi_socket_action(client->multi, CURL_SOCKET_TIMEOUT, 0, &running);
		(void)curl_multi_timeout(client->multi, &ms);
		(void)client_set_timer(client->multi, ms, client);
	}
	while ((message = curl_multi_info_read(client->multi, &left))) {
		request_finish(client, message->easy_handle, message->data.result);
		done++;
	}
	return done;
}

/* ---- requests ---- */

static int request_add_header(struct engine_request *request, const char *line)
{
	struct curl_slist *longer = curl_slist_append(request->headers, line);

	if (longer)
		request->headers = longer;
	return longer != NULL;
}

static int request_set_body(struct engine_request *request, const struct engine_call *call)
{
	char *text = call->body ? json_dumps(call->body, JSON_COMPACT) : NULL;
	int ok;

	if (call->body && !text)
		return 0;
	ok = SET(request, CURLOPT_COPYPOSTFIELDS, text ? text : "") &&
	     request_add_header(request, "Content-Type: application/json") && request_add_header(request, "Expect:");
	free(text);
	return ok;
}

static int request_set_method(struct engine_request *request, const struct engine_call *call)
{
	if (strcmp(call->method, "POST") == 0)
		return request_set_body(request, call);
	return SET(request, CURLOPT_CUSTOMREQUEST, call->method);
}

static int request_set_url(struct engine_request *request, const struct engine_client *client, const char *path)
{
	char *url;
	int ok;

	if (asprintf(&url, "http://localhost%s%s%s", client->version[0] ? "/v" : "", client->version, path) < 0)
		return 0;
	ok = SET(request, CURLOPT_URL, url) && SET(request, CURLOPT_PATH_AS_IS, 1L) &&
	     SET(request, CURLOPT_UNIX_SOCKET_PATH, client->socket) && SET(request, CURLOPT_PROXY, "");
	free(url);
	return ok;
}

/* Connections are not reused, because libcurl would silently repeat a POST if a reused connection broke. */
static int request_set_up(struct engine_request *request, const struct engine_client *client,
			  const struct engine_call *call)
{
	request->easy = curl_easy_init();
	if (!request->easy || !request_set_url(request, client, call->path) || !request_set_method(request, call))
		return 0;
	if (call->header && !request_add_header(request, call->header))
		return 0;
	return SET(request, CURLOPT_HTTPHEADER, request->headers) && SET(request, CURLOPT_PRIVATE, request) &&
	       SET(request, CURLOPT_WRITEFUNCTION, request_receive) && SET(request, CURLOPT_WRITEDATA, request) &&
	       SET(request, CURLOPT_NOSIGNAL, 1L) && SET(request, CURLOPT_FORBID_REUSE, 1L) &&
	       SET(request, CURLOPT_TIMEOUT_MS, (long)call->timeout_ms);
}

void engine_request_begin(struct engine_client *client, struct engine_request *request, const struct engine_call *call)
{
	engine_request_fini(client, request);
	request->on_line = call->on_line;
	request->ctx = call->ctx;
	if (request_set_up(request, client, call) && curl_multi_add_handle(client->multi, request->easy) == CURLM_OK) {
		request->state = ENGINE_BUSY;
		return;
	}
	snprintf(request->error, sizeof request->error, "%s", strerror(ENOMEM));
	request->state = ENGINE_DONE;
	client->timer_ns = 0; /* The owner looks at the state after the next step. */
}

json_t *engine_request_json(const struct engine_request *request)
{
	return request->response ? json_loadb(request->response, request->len, 0, NULL) : NULL;
}

void engine_request_fini(struct engine_client *client, struct engine_request *request)
{
	if (request->state == ENGINE_BUSY)
		(void)curl_multi_remove_handle(client->multi, request->easy);
	if (request->easy)
		curl_easy_cleanup(request->easy);
	curl_slist_free_all(request->headers);
	free(request->response);
	*request = (struct engine_request){ 0 };
}
