/* SPDX-License-Identifier: MIT */
#include "dtssd/cluster/token_check.h"

#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/descriptors.h"
#include "common/limits.h"
#include "dtssd/member/advertise.h"
#include "dtssd/tls/layer.h"

#define ACCEPTED "HTTP/1.1 200"
#define REJECTED "HTTP/1.1 401"
#define WAIT_S 2   /* to connect, and again for the rest of an exchange */
#define STEP_MS 10 /* A layer does not tell whether it waits to write. */

enum trust { TRUST_UNKNOWN, TRUST_VERIFIED, TRUST_OTHER_CA };

/* The thread owns this until it sets done. It is static, because dtssd exits without waiting for a name lookup. */
static struct {
	struct advertise self;
	struct advertise members[DTSS_MEMBERS_MAX];
	size_t count;
	int has_token;
	struct token token;
	char ca[PATH_LEN_MAX];
	struct token_verdict verdict;
	atomic_int done;
} check;

struct probe {
	int fd;                   /* -1: the member cannot be reached */
	struct dtss_layer *layer; /* NULL: likewise */
	enum trust trust;         /* in its certificate */
	uint64_t ca_id;           /* with TRUST_OTHER_CA, if the certificate names its CA; otherwise 0 */
	uint64_t deadline_ms;
};

static int uses_tls(const char *url)
{
	return strncmp(url, "https://", strlen("https://")) == 0;
}

/* Returns the URL without its scheme. */
static const char *authority_of(const struct advertise *member)
{
	return strstr(member->url, "://") + strlen("://");
}

static const char *port_of(const struct advertise *member)
{
	const char *rest = authority_of(member) + strlen(member->host);

	if (rest[0] == ':')
		return rest + 1;
	return uses_tls(member->url) ? "443" : "80";
}

/* Returns a non-blocking socket, or -1. */
static int connect_to(const struct advertise *member)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	const struct timeval limit = { .tv_sec = WAIT_S };
	const char *bare = member->host + (member->host[0] == '[');
	char host[sizeof member->host];
	struct addrinfo *found;
	int fd = -1;

	snprintf(host, sizeof host, "%.*s", (int)strcspn(bare, "]"), bare);
	if (getaddrinfo(host, port_of(member), &hints, &found) != 0)
		return -1;
	for (const struct addrinfo *a = found; a && fd < 0; a = a->ai_next) {
		fd = descriptor_socket(a->ai_family, SOCK_STREAM, DESCRIPTOR_BLOCKING);
		if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
				connect(fd, a->ai_addr, a->ai_addrlen) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK) != 0)) {
			close(fd);
			fd = -1;
		}
	}
	freeaddrinfo(found);
	return fd;
}

/* Returns 0 once the deadline has passed. */
static int probe_wait(const struct probe *p)
{
	(void)poll(&(struct pollfd){ .fd = p->fd, .events = POLLIN }, 1, STEP_MS);
	return clock_ms() < p->deadline_ms;
}

/* Returns 1 if a request can be sent, which with TLS needs a verified certificate. Call probe_close() in any case. */
static int probe_open(struct probe *p, const struct advertise *member)
{
	char address[sizeof member->host + sizeof ":65535"];
	int rc;

	*p = (struct probe){ .fd = connect_to(member) };
	p->deadline_ms = clock_ms() + WAIT_S * UINT64_C(1000);
	if (p->fd >= 0)
		p->layer = uses_tls(member->url) ? tls_layer_client(check.ca) : tls_layer_plain(p->fd);
	if (!p->layer || !uses_tls(member->url))
		return p->layer != NULL;
	snprintf(address, sizeof address, "%s:%.5s", member->host, port_of(member));
	do
		rc = p->layer->ops->handshake(p->layer, p->fd, address);
	while (rc == DTSS_E_AGAIN && probe_wait(p));
	if (rc == 0)
		p->trust = TRUST_VERIFIED;
	else if (tls_layer_met_unknown_ca(p->layer))
		p->trust = TRUST_OTHER_CA;
	p->ca_id = tls_layer_unknown_ca_id(p->layer);
	return rc == 0;
}

static void probe_close(struct probe *p)
{
	if (p->layer)
		p->layer->ops->close(p->layer);
	if (p->fd >= 0)
		close(p->fd);
}

/* Sends or receives exactly len bytes. Returns 0 if it cannot. */
static int probe_transfer(const struct probe *p, int sends, char *bytes, size_t len)
{
	for (size_t moved; len > 0; bytes += moved, len -= moved) {
		const int rc = sends ? p->layer->ops->write(p->layer, bytes, len, &moved) :
				       p->layer->ops->read(p->layer, bytes, len, &moved);

		if (rc != 0 || (moved == 0 && !probe_wait(p)))
			return 0;
	}
	return 1;
}

static void note_rejection(const struct advertise *member, int differs_in_ca)
{
	if (check.verdict.rejected++ > 0)
		return;
	memcpy(check.verdict.rejector, member->url, sizeof member->url);
	check.verdict.has_other_ca = differs_in_ca;
}

static void compare_token(const struct probe *p, const struct advertise *member)
{
	char request[TOKEN_LEN_MAX + DTSS_MEMBER_URL_MAX + 128], status[sizeof ACCEPTED] = "";
	int len = snprintf(request, sizeof request,
			   "GET /api/v2/cluster HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n%s%s%s\r\n",
			   authority_of(member), check.token.text[0] ? "Authorization: Bearer " : "", check.token.text,
			   check.token.text[0] ? "\r\n" : "");

	if (!probe_transfer(p, 1, request, (size_t)len) || !probe_transfer(p, 0, status, sizeof status - 1))
		return;
	check.verdict.accepted += strcmp(status, ACCEPTED) == 0;
	if (strcmp(status, REJECTED) == 0)
		note_rejection(member, 0);
}

/* If this member can verify neither certificate, only the CAs that they name can be compared. */
static int has_other_ca(const struct probe *p, const struct probe *self)
{
	if (p->trust == TRUST_UNKNOWN || self->trust == TRUST_UNKNOWN)
		return 0;
	return p->trust != self->trust || (p->ca_id && self->ca_id && p->ca_id != self->ca_id);
}

static void ask(const struct advertise *member, const struct probe *self)
{
	struct probe p;
	const int is_open = probe_open(&p, member);

	if (has_other_ca(&p, self))
		note_rejection(member, 1);
	else if (is_open && check.has_token)
		compare_token(&p, member);
	else
		check.verdict.accepted += is_open || (p.ca_id && p.ca_id == self->ca_id);
	probe_close(&p);
}

/* This member's own URL shows the certificate that its clients get, also if that is a proxy's. */
static void *ask_all(void *unused)
{
	struct probe self = { .fd = -1 };

	if (uses_tls(check.self.url))
		(void)probe_open(&self, &check.self);
	probe_close(&self);
	for (size_t i = 0; i < check.count; i++)
		ask(&check.members[i], &self);
	atomic_store(&check.done, 1);
	return unused;
}

/* A silent member's address may belong to another program by now. A member that uses TLS never sends its token without it. */
static int may_ask(const struct dtss_member *member)
{
	return member->age_ms < MEMBER_SILENT_MS && strcmp(member->url, check.self.url) != 0 &&
	       uses_tls(member->url) == uses_tls(check.self.url);
}

int token_check_begin(const struct dtss_cluster *cluster, const char *own_url, const struct token *token,
		      const char *ca)
{
	const int can_compare = uses_tls(own_url) || token != NULL;
	pthread_t thread;

	if (!can_compare || advertise_parse(&check.self, own_url))
		return 0;
	check.count = 0;
	for (size_t i = 0; i < cluster->member_count && i < DTSS_MEMBERS_MAX; i++)
		if (may_ask(&cluster->members[i]) &&
		    !advertise_parse(&check.members[check.count], cluster->members[i].url))
			check.count++;
	check.has_token = token != NULL;
	if (token)
		check.token = *token;
	snprintf(check.ca, sizeof check.ca, "%s", ca ? ca : "");
	check.verdict = (struct token_verdict){ 0 };
	if (check.count == 0 || pthread_create(&thread, NULL, ask_all, NULL) != 0)
		return 0;
	(void)pthread_detach(thread); /* It cannot fail for a new thread. */
	return 1;
}

int token_check_end(struct token_verdict *ret)
{
	if (!atomic_exchange(&check.done, 0))
		return 0;
	*ret = check.verdict;
	return 1;
}
