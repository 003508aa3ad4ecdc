/* SPDX-License-Identifier: MIT */
/* The two HTTP requests of a member: to join a cluster, and to begin a connection to a peer. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "store/raft/channel.h"

#define REDIRECTS_MAX 4 /* in a row; members can disagree about the leader for a moment */
#define JOIN_RETRY_MS 100
#define JOIN_RESPONSE_MS 15000 /* dtssd waits up to 10 s for the change to be committed. */

/* Returns the text after the name, up to the end of the response, or "". */
static const char *http_after(const char *text, const char *name)
{
	const char *at = strcasestr(text, name);

	return at != NULL ? at + strlen(name) + strspn(at + strlen(name), " ") : "";
}

/* Copies the message of a JSON error, or else the status line. Only printable ASCII is kept. */
static int http_error(struct rs_channel *c, int error, const struct rs_response *response)
{
	const char *at = http_after(response->body, "\"error\":\"");
	size_t len = 0;

	for (at = at[0] ? at : response->head; *at && *at != '"' && *at != '\r' && len < sizeof c->problem - 1; at++) {
		at += at[0] == '\\' && at[1] != '\0';
		c->problem[len++] = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
	}
	c->problem[len] = '\0';
	return error;
}

static int http_read(struct rs_channel *c, struct rs_response *ret)
{
	size_t len = 0;

	while (len < 4 || memcmp(ret->head + len - 4, "\r\n\r\n", 4) != 0) {
		if (len == sizeof ret->head - 1 || (len == 7 && strncmp(ret->head, "HTTP/1.", 7) != 0))
			return rs_problem(c->problem, DTSS_E_IO, "the server is not dtssd");
		if (rs_channel_read(c, &ret->head[len++], 1) < 0)
			return DTSS_E_AGAIN;
	}
	ret->status = (int)strtol(http_after(ret->head, " "), NULL, 10);
	len = strtoul(http_after(ret->head, "\nContent-Length:"), NULL, 10);
	return rs_channel_read(c, ret->body, len < sizeof ret->body ? len : sizeof ret->body - 1);
}

/* start is the request line and the headers that are particular to the request. */
static int http_call(struct rs_channel *c, const char *url, const char *start, const char *token, const char *body,
		     struct rs_response *ret)
{
	int has_token = token != NULL && token[0] != '\0', len, rc;
	struct rs_url parsed;
	char *request;

	memset(ret, 0, sizeof *ret);
	if (rs_url_parse(&parsed, url) < 0)
		return rs_problem(c->problem, DTSS_E_INVALID, "expected http://HOST:PORT or https://HOST:PORT");
	rc = rs_dial(c, &parsed);
	if (rc < 0)
		return rc;
	len = asprintf(&request, "%sHost: %s\r\n%s%s%sContent-Length: %zu\r\n\r\n%s", start, parsed.authority,
		       has_token ? "Authorization: Bearer " : "", has_token ? token : "", has_token ? "\r\n" : "",
		       strlen(body), body);
	if (len < 0)
		return rs_problem(c->problem, DTSS_E_AGAIN, "out of memory");
	rc = rs_channel_write(c, request, (size_t)len);
	free(request);
	if (body[0] != '\0')
		c->timeout_ms = JOIN_RESPONSE_MS;
	return rc < 0 || rs_channel_flush(c) < 0 ? DTSS_E_AGAIN : http_read(c, ret);
}

int rs_http_upgrade(struct rs_channel *c, const char *url, const char *credential)
{
	static const char start[] = "GET /api/v2/cluster/peer HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: " RS_PROTOCOL
				    "\r\n";
	struct rs_response response;
	int rc = http_call(c, url, start, credential, "", &response);

	return rc < 0 || response.status == 101 ? rc : http_error(c, DTSS_E_DENIED, &response);
}

/* The token follows a redirect, because a member of the cluster has named the target. It never leaves TLS, though. */
static int join_redirect(struct rs_channel *c, const struct rs_response *response, char url[DTSS_MEMBER_URL_MAX + 1])
{
	const char *location = http_after(response->head, "\nLocation:"), *path = strstr(location, "/api/v2/");

	if (path == NULL || path - location > DTSS_MEMBER_URL_MAX)
		return http_error(c, DTSS_E_IO, response);
	if (strncmp(url, "https:", 6) == 0 && strncmp(location, "https:", 6) != 0)
		return rs_problem(c->problem, DTSS_E_DENIED,
				  "the leader does not use TLS, so the token was not sent to it");
	snprintf(url, DTSS_MEMBER_URL_MAX + 1, "%.*s", (int)(path - location), location);
	return 0;
}

static int join_result(struct rs_channel *c, const struct rs_response *response, char *ret_ticket)
{
	const char *ticket = http_after(response->body, "\"ticket\":\"");

	if (response->status == 200 && strspn(ticket, "0123456789abcdef") == DTSS_RAFT_TICKET_LEN) {
		snprintf(ret_ticket, DTSS_RAFT_TICKET_LEN + 1, "%.*s", DTSS_RAFT_TICKET_LEN, ticket);
		return 0;
	}
	if (response->status == 401 || response->status == 403)
		return http_error(c, DTSS_E_DENIED, response);
	return http_error(c, response->status >= 502 && response->status <= 504 ? DTSS_E_AGAIN : DTSS_E_INVALID,
			  response);
}

static int join_once(struct rs_channel *c, const struct dtss_raft_config *cfg, const char *body, char *ret_ticket)
{
	static const char start[] = "POST /api/v2/cluster/members HTTP/1.1\r\nContent-Type: application/json\r\n";
	char url[DTSS_MEMBER_URL_MAX + 1];
	struct rs_response response;

	snprintf(url, sizeof url, "%s", cfg->join);
	for (int i = 0; i <= REDIRECTS_MAX; i++) {
		int rc = http_call(c, url, start, cfg->token, body, &response);

		rs_channel_close(c);
		if (rc == 0 && response.status != 307)
			return join_result(c, &response, ret_ticket);
		if (rc < 0 || (rc = join_redirect(c, &response, url)) < 0)
			return rc;
		/* This member replaces the last leader. Its own port does not respond until it has joined. */
		if (strcmp(url, cfg->url) == 0)
			return rs_problem(c->problem, DTSS_E_AGAIN,
					  "the cluster still lists this member's own URL, %s, as its leader", url);
	}
	return rs_problem(c->problem, DTSS_E_AGAIN,
			  "the cluster's members keep redirecting to each other, so no leader was found");
}

int rs_http_join(const struct rs_network *network, const struct dtss_raft_config *cfg, raft_id id,
		 char ret_ticket[DTSS_RAFT_TICKET_LEN + 1], char problem[DTSS_STORE_PROBLEM_MAX])
{
	uint64_t deadline_ms = rs_now_ms() + DTSS_RAFT_JOIN_MS;
	struct rs_channel *c = malloc(sizeof *c);
	char body[DTSS_MEMBER_URL_MAX + 64];
	int rc;

	if (c == NULL)
		return rs_problem(problem, DTSS_E_NOMEM, "out of memory");
	rs_channel_init(c, network, -1, NULL);
	snprintf(body, sizeof body, "{\"id\":\"%016llx\",\"url\":\"%s\"}", id, cfg->url);
	while ((rc = join_once(c, cfg, body, ret_ticket)) == DTSS_E_AGAIN && rs_now_ms() < deadline_ms)
		(void)rs_pause(network, JOIN_RETRY_MS);
	if (rc == DTSS_E_AGAIN)
		rs_problem(problem, rc, "cannot join %s within %d s: %s", cfg->join, DTSS_RAFT_JOIN_MS / 1000,
			   c->problem);
	else if (rc < 0)
		rs_problem(problem, rc, "cannot join %s: %s", cfg->join, c->problem);
	free(c);
	return rc;
}
