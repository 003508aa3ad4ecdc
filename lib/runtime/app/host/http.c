/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include "runtime/app/host/host.h"

/* The two HTTP requests with which a client finds the leader and opens a link; see dtss_link(7). */

#define HOST_BODY_MAX (DTSS_MEMBERS_MAX * (DTSS_MEMBER_URL_MAX + 16) + 32)
#define HOST_HEADERS_MAX (DTSS_MEMBER_URL_MAX + 64)

/* A response fits into the buffer of a new connection. */
static int host_send(const struct host_client *client, const char *status, const char *headers, const char *body)
{
	char text[HOST_HEADERS_MAX + HOST_BODY_MAX + 256];
	int len = snprintf(text, sizeof text, "HTTP/1.1 %s\r\n%s", status, headers);

	if (body != NULL)
		len += snprintf(text + len, sizeof text - (size_t)len,
				"Connection: close\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n",
				strlen(body));
	len += snprintf(text + len, sizeof text - (size_t)len, "\r\n%s", body != NULL ? body : "");
	return send(client->fd, text, (size_t)len, HOST_NOSIGNAL) == len;
}

static void host_send_error(const struct host_client *client, const char *status, const char *headers, uint32_t reason,
			    const char *message, const char *detail)
{
	char text[2 * DTSS_STORE_PROBLEM_MAX], body[sizeof text + 64];

	(void)snprintf(text, sizeof text, "%s%s", message, detail);
	for (char *at = text; *at != '\0'; at++)
		if (*at == '"' || *at == '\\' || *at < ' ' || *at > '~')
			*at = *at == '"' ? '\'' : ' ';
	(void)snprintf(body, sizeof body, "{\"error\":\"%s\",\"reason\":\"%s\"}\n", text, dtss_reason_code(reason));
	(void)host_send(client, status, headers, body);
}

/* The time that this takes does not depend on how much of the token is right. */
static int host_is_authorized(const struct host *host, const char *head)
{
	static const char name[] = "\nAuthorization: Bearer ";
	char given[sizeof host->token] = "";
	int difference = 0;
	size_t len;

	while ((head = strchr(head + 1, '\n')) != NULL && strncasecmp(head, name, strlen(name)) != 0)
		;
	if (head == NULL || (len = strcspn(head + strlen(name), "\r\n")) > HOST_TOKEN_MAX)
		return 0;
	memcpy(given, head + strlen(name), len);
	for (size_t i = 0; i < sizeof given; i++)
		difference |= given[i] ^ host->token[i];
	return difference == 0;
}

static struct dtss_cluster host_cluster(struct host *host, const struct dtss_member **ret_self)
{
	struct dtss_cluster cluster = { .size = sizeof cluster };

	if (dtss_node_cluster(host->node, &cluster, ret_self) < 0)
		cluster.member_count = 0;
	return cluster;
}

const struct dtss_member *host_other_leader(struct host *host)
{
	const struct dtss_member *self = NULL;
	const struct dtss_cluster cluster = host_cluster(host, &self);

	for (size_t i = 0; i < cluster.member_count; i++)
		if (cluster.members[i].leader && &cluster.members[i] != self)
			return &cluster.members[i];
	return NULL;
}

static void host_send_members(struct host *host, const struct host_client *client)
{
	const struct dtss_member *self;
	const struct dtss_cluster cluster = host_cluster(host, &self);
	char body[HOST_BODY_MAX];
	size_t len = (size_t)snprintf(body, sizeof body, "{\"members\":[");

	for (size_t i = 0; i < cluster.member_count; i++)
		len += (size_t)snprintf(body + len, sizeof body - len, "%s{\"url\":\"%.*s\"}", i > 0 ? "," : "",
					DTSS_MEMBER_URL_MAX, cluster.members[i].url);
	(void)snprintf(body + len, sizeof body - len, "]}\n");
	(void)host_send(client, "200 OK", "", body);
}

static void host_send_standby(struct host *host, const struct host_client *client)
{
	static const char status[] = "503 Service Unavailable";
	const struct dtss_member *leader = host_other_leader(host);
	struct dtss_store_info info = { .size = sizeof info };
	char header[HOST_HEADERS_MAX];

	(void)host->store->ops->info(host->store, &info);
	(void)snprintf(header, sizeof header, "Dtss-Leader: %s\r\n", leader != NULL ? leader->url : "none");
	if (info.problem[0] != '\0')
		host_send_error(client, status, "", DTSS_REASON_STORE_UNAVAILABLE,
				"the store is unavailable: ", info.problem);
	else if (leader != NULL && strcmp(leader->url, host->url) == 0) /* It may be a predecessor that was killed. */
		host_send_error(client, status, "", DTSS_REASON_OF_ERROR(DTSS_E_NOT_LEADER),
				"each process needs its own options.advertise, but the leader also advertises ",
				host->url);
	else
		host_send_error(client, status, header, DTSS_REASON_OF_ERROR(DTSS_E_NOT_LEADER),
				"this process is not the leader", "");
}

static int host_is_request(const struct host_client *client, const char *line)
{
	return strncmp(client->head, line, strlen(line)) == 0;
}

int host_respond(struct host *host, const struct host_client *client)
{
	char headers[HOST_HEADERS_MAX];

	(void)snprintf(headers, sizeof headers, "Connection: Upgrade\r\nUpgrade: dtss\r\nDtss-Epoch: %" PRIu64 "\r\n",
		       host->epoch);
	if (!host_is_authorized(host, client->head))
		host_send_error(client, "401 Unauthorized", "WWW-Authenticate: Bearer\r\n", DTSS_REASON_INVALID_TOKEN,
				"the token is missing or wrong", "");
	else if (host_is_request(client, "GET /api/v2/cluster "))
		host_send_members(host, client);
	else if (!host_is_request(client, "GET /api/v2/link "))
		host_send_error(client, "501 Not Implemented", "", DTSS_REASON_OF_ERROR(DTSS_E_UNSUPPORTED),
				"this scheduler is embedded in an application, and serves only programs that use a "
				"libdtss library; the dtss command, agents and the HTTP API need dtssd",
				"");
	else if (host->epoch == 0 || host->stopping)
		host_send_standby(host, client);
	else
		return host_send(client, "101 Switching Protocols", headers, NULL);
	return 0;
}
