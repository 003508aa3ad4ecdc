/* SPDX-License-Identifier: MIT */
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "link/posix_wire.h"
#include <dtss/error.h>

/* dtssd has one port for HTTP and for links, so a link begins as an HTTP request that changes the protocol. */

#define UPGRADE_HOST_MAX 64 /* an IPv6 address with its interface */
#define UPGRADE_ADDRESS_LINE "\r\nDtss-Address: %s %s\r\n"
#define UPGRADE_REASON_MAX 512
#define UPGRADE_JOINS_MAX 6 /* The pauses between them add up to a third of a second. */

/* Behind a load balancer, the next connection of a new worker may reach a cell that has no workers. */
static const char *upgrade_joining(struct posix_wire *wire)
{
	if (wire->listing || wire->is_file || wire->joins == UPGRADE_JOINS_MAX ||
	    wire->list.all[wire->list.current].direct)
		return "";
	wire->joins++;
	return "Dtss-Joining: 1\r\n";
}

/* The request fits into the buffer of a new connection. HTTP/1.0 keeps a proxy from sending the member list in chunks. */
int posix_upgrade_begin(struct posix_wire *wire, struct dtss_time now)
{
	static const char link[] = "GET /api/v2/link HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: dtss\r\n";
	static const char members[] = "GET /api/v2/cluster HTTP/1.0\r\n";
	int len = snprintf(wire->head, sizeof wire->head, "%s%sHost: %s\r\n%s%s%s\r\n", wire->listing ? members : link,
			   upgrade_joining(wire), wire->is_file ? "localhost" : wire->list.all[wire->list.current].text,
			   wire->token[0] != '\0' ? "Authorization: Bearer " : "", wire->token,
			   wire->token[0] != '\0' ? "\r\n" : "");
	size_t sent = 0;

	/* After a failed write, the read still finds the TLS alert that explains it. */
	if (posix_wire_write(wire, wire->head, (size_t)len, &sent) == 0 && sent != (size_t)len)
		return posix_wire_fail(wire, DTSS_E_CLOSED,
				       "could not send the whole connection request to the scheduler");
	wire->head_len = 0;
	wire->head[0] = '\0';
	wire->state = POSIX_UPGRADING;
	wire->since_ns = now.mono_ns;
	return DTSS_E_AGAIN;
}

/* A dtssd says at which of its addresses the connection came in. */
static int upgrade_is_direct(const struct posix_wire *wire)
{
	char host[UPGRADE_HOST_MAX], port[sizeof "65535"],
		line[sizeof host + sizeof port + sizeof UPGRADE_ADDRESS_LINE];

	if (getnameinfo(&wire->found.all[wire->found_at].to.any, wire->found.all[wire->found_at].len, host, sizeof host,
			port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) != 0)
		return 0;
	(void)snprintf(line, sizeof line, UPGRADE_ADDRESS_LINE, host, port);
	return strstr(wire->head, line) != NULL;
}

/* Returns the value of a response header, or NULL. A proxy may have changed the case of its name. */
static const char *upgrade_header(const char *head, const char *name)
{
	size_t len = strlen(name);

	while ((head = strchr(head, '\n')) != NULL)
		if (strncasecmp(++head, name, len) == 0 && head[len] == ':')
			return head + len + 1 + strspn(head + len + 1, " \t");
	return NULL;
}

static int upgrade_status(const struct posix_wire *wire)
{
	return wire->head_len > 9 && strncmp(wire->head, "HTTP/1.", 7) == 0 ? (int)strtol(wire->head + 9, NULL, 10) : 0;
}

/* Appends the bytes that have arrived, as far as there is room. */
static int upgrade_read_body(struct posix_wire *wire)
{
	size_t got = 0;
	int rc = posix_wire_read(wire, wire->head + wire->head_len, sizeof wire->head - 1 - wire->head_len, &got);

	wire->head_len += got;
	wire->head[wire->head_len] = '\0';
	return rc;
}

/* Copies the string that follows member in a JSON error, or else the status line. Only printable ASCII is kept. */
static void upgrade_member(const char *response, const char *member, char reason[UPGRADE_REASON_MAX])
{
	const char *at = strstr(response, member);
	size_t len = 0;

	at = at != NULL ? at + strlen(member) : response;
	for (; *at != '\0' && *at != '"' && *at != '\r' && len < UPGRADE_REASON_MAX - 1; at++) {
		at += at[0] == '\\' && at[1] != '\0';
		reason[len++] = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
	}
	reason[len] = '\0';
}

static int upgrade_refused(struct posix_wire *wire, int status)
{
	char message[UPGRADE_REASON_MAX], code[UPGRADE_REASON_MAX];
	uint32_t reason;

	(void)upgrade_read_body(wire); /* dtssd sends the body together with the head. */
	upgrade_member(wire->head, "\"error\":\"", message);
	upgrade_member(wire->head, "\"reason\":\"", code);
	reason = dtss_reason_parse(code);
	if (status == 401 && reason != DTSS_REASON_INVALID_OWNER)
		reason = DTSS_REASON_INVALID_TOKEN;
	wire->rejected |= status == 401 || status == 403;
	/* A member with an older map may reject the same secret as unknown. */
	if ((status == 401 || status == 403) && wire->rejection != DTSS_REASON_CELL_SECRET_REPLACED)
		wire->rejection = reason;
	if (reason == DTSS_REASON_INVALID_OWNER)
		return posix_wire_fail(wire, DTSS_E_DENIED, message);
	if (status == 401)
		return posix_wire_fail(
			wire, DTSS_E_DENIED,
			wire->token[0] != '\0' ?
				"the scheduler rejected the token; it is wrong, expired or revoked" :
				"the scheduler requires a token; specify one, for example in DTSS_TOKEN");
	if (status >= 502 && status <= 504)
		return posix_wire_fail(wire, DTSS_E_NOT_LEADER, message);
	return posix_wire_fail(wire, status == 403 ? DTSS_E_DENIED : DTSS_E_IO, message);
}

/* This is the rule of dtss_agent_standby(3): a leader that a standby names must deny by a response, not by a refusal. */
static void upgrade_denied(struct posix_wire *wire, struct posix_address *address)
{
	const size_t named = posix_list_find(&wire->list, wire->leader);

	address->responded_ns = wire->begun_ns;
	if (strcmp(wire->leader, "none") == 0)
		address->denied_ns = wire->begun_ns;
	else if (named < wire->list.count && address->denied_ns < wire->list.all[named].responded_ns)
		address->denied_ns = wire->list.all[named].responded_ns;
}

static int upgrade_responded(struct posix_wire *wire)
{
	const char *leader = upgrade_header(wire->head, "Dtss-Leader");
	struct posix_address *address = &wire->list.all[wire->list.current];
	char reason[sizeof "not the leader (leader: )" + sizeof wire->leader];
	int status = upgrade_status(wire);

	address->direct = !wire->is_file && upgrade_is_direct(wire);
	if (status == 101) {
		wire->is_cluster = upgrade_header(wire->head, "Dtss-Epoch") != NULL;
		wire->proxied = !address->direct;
		wire->silences = 0;
		wire->joins = UPGRADE_JOINS_MAX;
		wire->state = POSIX_UP;
		return 0;
	}
	if (leader == NULL || (status != 307 && status != 503))
		return upgrade_refused(wire, status);
	wire->is_cluster = 1;
	(void)snprintf(wire->leader, sizeof wire->leader, "%.*s", (int)strcspn(leader, "\r\n"), leader);
	upgrade_denied(wire, address);
	(void)snprintf(reason, sizeof reason, "not the leader (leader: %s)", wire->leader);
	return posix_wire_fail(wire, DTSS_E_NOT_LEADER, reason);
}

/* It reads byte by byte, because the bytes after the head belong to the link. */
static int upgrade_read_head(struct posix_wire *wire)
{
	size_t got = 0;
	int rc;

	while ((rc = posix_wire_read(wire, wire->head + wire->head_len, 1, &got)) == 0 && got == 1) {
		wire->head[++wire->head_len] = '\0';
		if (wire->head_len >= 4 && strcmp(wire->head + wire->head_len - 4, "\r\n\r\n") == 0)
			return upgrade_responded(wire);
		if (wire->head_len == POSIX_TEXT_MAX - 1)
			return posix_wire_fail(wire, DTSS_E_IO, "the server is not dtssd");
	}
	return rc < 0 ? rc : DTSS_E_AGAIN;
}

/* The response ends with the connection. It never yields a link. */
static int upgrade_read_members(struct posix_wire *wire)
{
	if (upgrade_read_body(wire) == 0 && wire->head_len < sizeof wire->head - 1)
		return DTSS_E_AGAIN;
	if (upgrade_status(wire) == 200)
		posix_list_learn(&wire->list, wire->head);
	return DTSS_E_CLOSED;
}

int posix_upgrade_go_on(struct posix_wire *wire)
{
	return wire->listing ? upgrade_read_members(wire) : upgrade_read_head(wire);
}
