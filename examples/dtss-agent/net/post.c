/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/post.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <dtss.h>
#include "common/bundle/manifest.h"
#include "common/curl_http.h"
#include "common/curl_stale.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/memory.h"
#include "dtss-agent/base/limits.h"

static int post_header(struct curl_slist **list, const char *line)
{
	struct curl_slist *longer = curl_slist_append(*list, line);

	if (!longer)
		return -1;
	*list = longer;
	return 0;
}

static int post_headers(struct curl_slist **list, const char *type, const char *token)
{
	char line[2048];

	snprintf(line, sizeof line, "Content-Type: %s", type);
	if (post_header(list, line) < 0 || post_header(list, "Expect:") < 0)
		return -1;
	snprintf(line, sizeof line, "Authorization: Bearer %s", token);
	return token[0] ? post_header(list, line) : 0;
}

int post_client_init(struct post_client *client, const char *server, const char *token)
{
	int is_file = !strstr(server, "://");
	const char *url = is_file ? NEAR_URL : server;
	size_t len = strlen(url);
	struct problem p;

	*client = (struct post_client){ .multi = curl_multi_init(), .base = strdup(url) };
	if (is_file && near_open(&client->near, server, &p) != 0) {
		log_line(LOG_ERROR, "%s", p.sentence);
		post_client_fini(client);
		return -1;
	}
	while (client->base && len > 0 && client->base[len - 1] == '/')
		client->base[--len] = '\0';
	if (!client->multi || !client->base ||
	    post_headers(&client->headers[POST_JSON], "application/json", token) < 0 ||
	    post_headers(&client->headers[POST_BYTES], "application/octet-stream", token) < 0) {
		post_client_fini(client);
		return -1;
	}
	return 0;
}

int post_client_token(struct post_client *client, const char *token)
{
	struct post_past *past = calloc(1, sizeof *past);
	struct curl_slist *json = NULL, *bytes = NULL;

	if (!past || post_headers(&json, "application/json", token) < 0 ||
	    post_headers(&bytes, "application/octet-stream", token) < 0) {
		curl_slist_free_all(json);
		curl_slist_free_all(bytes);
		free(past);
		return -1;
	}
	past->next = client->past;
	past->headers[POST_JSON] = client->headers[POST_JSON];
	past->headers[POST_BYTES] = client->headers[POST_BYTES];
	client->past = past;
	client->headers[POST_JSON] = json;
	client->headers[POST_BYTES] = bytes;
	return 0;
}

void post_client_silent(struct post_client *client, uint64_t since_ns)
{
	if (since_ns / NS_PER_MS >= client->stale_ms)
		client->stale_ms = clock_ms();
}

const char *post_client_authorization(const struct post_client *client)
{
	const struct curl_slist *line = client->headers[POST_JSON];

	while (line && strncmp(line->data, "Authorization:", strlen("Authorization:")) != 0)
		line = line->next;
	return line ? line->data : NULL;
}

void post_client_fini(struct post_client *client)
{
	for (struct post_past *past = client->past, *next; past; past = next) {
		next = past->next;
		curl_slist_free_all(past->headers[POST_JSON]);
		curl_slist_free_all(past->headers[POST_BYTES]);
		free(past);
	}
	if (client->multi)
		(void)curl_multi_cleanup(client->multi);
	curl_slist_free_all(client->headers[POST_JSON]);
	curl_slist_free_all(client->headers[POST_BYTES]);
	free(client->base);
	near_close(&client->near);
	*client = (struct post_client){ 0 };
}

static size_t post_receive(char *data, size_t one, size_t len, void *ctx)
{
	struct post *post = ctx;

	if (post->len + len * one >= POST_RESPONSE_MAX ||
	    grow_text(&post->response, &post->len, &post->cap, data, len * one) != 0)
		return 0;
	return len * one;
}

void post_field_value(const char *line, size_t end, const char *prefix, char *value, size_t cap)
{
	size_t at = strlen(prefix);

	if (end <= at || strncasecmp(line, prefix, at) != 0)
		return;
	while (at < end && line[at] == ' ')
		at++;
	while (end > at && (line[end - 1] == '\r' || line[end - 1] == '\n'))
		end--;
	snprintf(value, cap, "%.*s", (int)(end - at), line + at);
}

/* libcurl can look headers up only since 7.83. */
static size_t post_field(char *line, size_t one, size_t len, void *ctx)
{
	struct post *post = ctx;

	post_field_value(line, len * one, HTTP_ADDRESS ":", post->address, sizeof post->address);
	post_field_value(line, len * one, LEADER_HEADER ":", post->leader, sizeof post->leader);
	post_field_value(line, len * one, ARTIFACTS_HEADER ":", post->artifacts, sizeof post->artifacts);
	post_field_value(line, len * one, INCOMPLETE_HEADER ":", post->incomplete, sizeof post->incomplete);
	return len * one;
}

#define POST_SET(post, option, value) (curl_easy_setopt((post)->easy, option, value) == CURLE_OK)

static int post_setup(const struct post_client *client, struct post *post)
{
	post->easy = curl_easy_init();
	return post->easy && POST_SET(post, CURLOPT_PRIVATE, post) &&
	       POST_SET(post, CURLOPT_ERRORBUFFER, post->error) &&
	       POST_SET(post, CURLOPT_WRITEFUNCTION, post_receive) && POST_SET(post, CURLOPT_WRITEDATA, post) &&
	       POST_SET(post, CURLOPT_HEADERFUNCTION, post_field) && POST_SET(post, CURLOPT_HEADERDATA, post) &&
	       POST_SET(post, CURLOPT_NOSIGNAL, 1L) &&
	       POST_SET(post, CURLOPT_CONNECTTIMEOUT_MS, (long)POST_CONNECT_MS) &&
	       curl_http_only(post->easy) == CURLE_OK && dtss_tls_curl(post->easy, &client->tls) == 0 &&
	       POST_SET(post, CURLOPT_PROXY, "") && POST_SET(post, CURLOPT_POST, 1L);
}

/* body is taken over. */
static void post_reset(struct post *post, char *body)
{
	free(post->body);
	post->body = body;
	post->len = 0;
	post->status = 0;
	post->refused = 0;
	post->tls_cause = NULL;
	post->begun_ns = dtss_now().mono_ns;
	post->retry_after_ms = 0;
	post->error[0] = post->address[0] = post->leader[0] = post->artifacts[0] = post->incomplete[0] = '\0';
	if (post->response)
		post->response[0] = '\0';
}

/* The scheduler's name may have moved, so no address is used that libcurl has cached before the last failure. */
static long post_dns_cache_s(const struct post_client *client, uint64_t now_ns)
{
	const uint64_t since_s = (now_ns - client->failed_ns) / NS_PER_S;

	return since_s < POST_DNS_CACHE_S ? (long)since_s : POST_DNS_CACHE_S;
}

/* Returns the list of the post's own headers, followed by the common ones. */
static struct curl_slist *post_chain_headers(struct post *post, struct curl_slist *list)
{
	for (size_t i = 0; i < POST_POLL_HEADERS; i++) {
		post->more[i].next = list;
		list = post->more[i].data ? &post->more[i] : list;
	}
	post->key.next = list;
	return post->key.data ? &post->key : list;
}

static int post_start(struct post_client *client, struct post *post, const char *url, struct curl_slist *headers,
		      size_t len, long timeout_ms)
{
	int ok = (post->easy || post_setup(client, post)) && POST_SET(post, CURLOPT_URL, url) &&
		 POST_SET(post, CURLOPT_PATH_AS_IS, 1L) && /* A schedule may be named "..". */
		 POST_SET(post, CURLOPT_HTTPHEADER, headers) &&
		 (post->body ? POST_SET(post, CURLOPT_POSTFIELDS, post->body) &&
				       POST_SET(post, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)len) :
			       POST_SET(post, CURLOPT_HTTPGET, 1L)) &&
		 POST_SET(post, CURLOPT_TIMEOUT_MS, timeout_ms) &&
		 POST_SET(post, CURLOPT_DNS_CACHE_TIMEOUT, post_dns_cache_s(client, post->begun_ns)) &&
		 (!client->near.socket[0] || POST_SET(post, CURLOPT_UNIX_SOCKET_PATH, client->near.socket));

	if (!ok)
		return -1;
	curl_avoid_stale(post->easy, client->stale_ms);
	if (curl_multi_add_handle(client->multi, post->easy) != CURLM_OK)
		return -1;
	post->state = POST_BUSY;
	return 0;
}

int post_begin(struct post_client *client, struct post *post, const char *path, enum post_content content, char *body,
	       size_t len, long timeout_ms)
{
	char *url;
	int rc;

	post_reset(post, body);
	if (asprintf(&url, "%s%s", client->base, path) < 0)
		return -1;
	rc = post_start(client, post, url, post_chain_headers(post, client->headers[content]), len, timeout_ms);
	free(url);
	if (rc < 0)
		return -1;
	post->next = client->busy;
	post->link = &client->busy;
	if (post->next)
		post->next->link = &post->next;
	client->busy = post;
	return 0;
}

/*
 * libcurl counts bytes as sent once a socket has them, so a slow line looks silent while buffers drain. After one timeout, a
 * post therefore also gets the time that its whole body may take.
 */
int post_transfer(struct post_client *client, struct post *post, const char *path, char *body, size_t len)
{
	const long stall_s = POST_TIMEOUT_MS / 1000 + (post->has_timed_out ? (long)(len / HTTP_BODY_RATE) : 0);

	if (post_begin(client, post, path, POST_BYTES, body, len, 0) < 0)
		return -1;
	(void)POST_SET(post, CURLOPT_LOW_SPEED_LIMIT, (long)HTTP_BODY_RATE); /* These fail only for negative values. */
	(void)POST_SET(post, CURLOPT_LOW_SPEED_TIME, stall_s);
	return 0;
}

int post_get(struct post_client *client, struct post *post, const char *url, int with_token, long timeout_ms)
{
	post_reset(post, NULL);
	return post_start(client, post, url, with_token ? client->headers[POST_JSON] : NULL, 0, timeout_ms);
}

static void post_unlink(struct post *post)
{
	if (!post->link)
		return;
	*post->link = post->next;
	if (post->next)
		post->next->link = post->link;
	post->link = NULL;
}

int post_client_move(struct post_client *client, const char *base)
{
	char *copy = strdup(base);

	if (!copy)
		return -1;
	free(client->base);
	client->base = copy;
	while (client->busy) {
		struct post *post = client->busy;

		post_cancel(client, post);
		snprintf(post->error, sizeof post->error, "another scheduler has become the leader");
		post->len = 0;
		post->state = POST_DONE;
	}
	return 0;
}

/* TLS must not agree on HTTP/2, which has no upgrade. */
int post_connect(struct post_client *client, struct post *post)
{
	post->connect_only = 1;
	if (!post_setup(client, post) || !POST_SET(post, CURLOPT_CONNECT_ONLY, 1L) ||
	    !POST_SET(post, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1))
		return -1;
	return post_begin(client, post, "/", POST_BYTES, NULL, 0, 0);
}

/* Bounded, since leases must be renewed. */
static uint64_t post_retry_after(CURL *easy)
{
	curl_off_t seconds = 0;

	if (curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &seconds) != CURLE_OK || seconds <= 0)
		return 0;
	return seconds < RETRY_AFTER_MS_MAX / 1000 ? (uint64_t)seconds * 1000 : RETRY_AFTER_MS_MAX;
}

/* curl tells of the address that it tried last alone. But one that says nothing costs it POST_CONNECT_MS, or half of that when
 * there are others: who is done much sooner was refused by each. */
static int post_refused(const struct post *post, CURLcode result)
{
	uint64_t took_ms = (dtss_now().mono_ns - post->begun_ns) / 1000000;
	long error = 0;

	return result == CURLE_COULDNT_CONNECT && took_ms < POST_REFUSED_MS &&
	       curl_easy_getinfo(post->easy, CURLINFO_OS_ERRNO, &error) == CURLE_OK && error == ECONNREFUSED;
}

uint64_t post_again_ns(const struct post *post, uint32_t *failures, uint64_t now_ns)
{
	uint64_t wait_ms = (uint64_t)RETRY_MS_MIN << (*failures < 5 ? *failures : 5);

	++*failures;
	wait_ms = wait_ms < RETRY_MS_MAX ? wait_ms : RETRY_MS_MAX;
	return now_ns + (wait_ms > post->retry_after_ms ? wait_ms : post->retry_after_ms) * 1000000;
}

int post_direct(const struct post *post)
{
	char address[sizeof post->address];
	char *host = NULL;
	long port = 0;

	if (curl_easy_getinfo(post->easy, CURLINFO_PRIMARY_IP, &host) != CURLE_OK || !host ||
	    curl_easy_getinfo(post->easy, CURLINFO_PRIMARY_PORT, &port) != CURLE_OK)
		return 0;
	snprintf(address, sizeof address, "%s %ld", host, port);
	return strcmp(address, post->address) == 0;
}

int post_step(struct post_client *client)
{
	int running, left, done = 0;
	CURLMsg *msg;

	(void)curl_multi_perform(client->multi, &running); /* what fails is told request by request */
	while ((msg = curl_multi_info_read(client->multi, &left))) {
		CURLcode result = msg->data.result;
		CURL *easy = msg->easy_handle;
		struct post *post = NULL;

		if (msg->msg != CURLMSG_DONE)
			continue;
		(void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &post);
		done++;
		client->tls_failed |= post->link && dtss_tls_cause((int)result, post->error);
		if (post->link && result == CURLE_OPERATION_TIMEDOUT)
			post_client_silent(client, post->begun_ns);
		post_unlink(post);
		if (result == CURLE_OK && post->connect_only) {
			post->state = POST_CONNECTED; /* Removing the handle would close the connection. */
			continue;
		}
		if (result == CURLE_OK)
			(void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &post->status);
		else if (!post->error[0])
			snprintf(post->error, sizeof post->error, "%s", curl_easy_strerror(result));
		if (dtss_tls_explain(&client->tls, (int)result, post->error, post->error, sizeof post->error))
			post->tls_cause = post->error;
		if (post->status && post->leader[0]) {
			post->status = 503; /* A redirect is never followed, because the token would go along. */
			client->clustered = 1;
		}
		if (result != CURLE_OK)
			client->failed_ns = dtss_now().mono_ns;
		post->has_timed_out |= result == CURLE_OPERATION_TIMEDOUT;
		post->refused = post_refused(post, result);
		if (result == CURLE_COULDNT_CONNECT)
			near_again(&client->near);
		post->retry_after_ms = post_retry_after(easy);
		(void)curl_multi_remove_handle(client->multi, easy);
		post->state = POST_DONE;
	}
	return done;
}

void post_cancel(struct post_client *client, struct post *post)
{
	if (post->state == POST_BUSY || post->state == POST_CONNECTED)
		(void)curl_multi_remove_handle(client->multi, post->easy);
	post_unlink(post);
	post->state = POST_IDLE;
}

void post_fini(struct post_client *client, struct post *post)
{
	post_cancel(client, post);
	if (post->easy)
		curl_easy_cleanup(post->easy);
	free(post->body);
	free(post->response);
	*post = (struct post){ 0 };
}
