/* SPDX-License-Identifier: MIT */
#include "dtssd/cluster/token_check.h"

#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/limits.h"
#include "dtssd/member/advertise.h"

#define SCHEME "http://"
#define ACCEPTED "HTTP/1.1 200"
#define REJECTED "HTTP/1.1 401"
#define WAIT_S 2 /* to connect, to send and to receive */

/* The thread owns this until it sets done. It is static, because dtssd exits without waiting for a name lookup. */
static struct {
	struct advertise members[DTSS_MEMBERS_MAX];
	size_t count;
	struct token token;
	struct token_verdict verdict;
	atomic_int done;
} check;

/* Returns the socket, or -1. */
static int connect_to(const struct advertise *member)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	const struct timeval limit = { .tv_sec = WAIT_S };
	const char *rest = member->url + strlen(SCHEME) + strlen(member->host);
	const char *bare = member->host + (member->host[0] == '[');
	char host[sizeof member->host];
	struct addrinfo *found;
	int fd = -1;

	snprintf(host, sizeof host, "%.*s", (int)strcspn(bare, "]"), bare);
	if (getaddrinfo(host, rest[0] == ':' ? rest + 1 : "80", &hints, &found) != 0)
		return -1;
	for (const struct addrinfo *a = found; a && fd < 0; a = a->ai_next) {
		fd = descriptor_socket(a->ai_family, SOCK_STREAM, DESCRIPTOR_BLOCKING);
		if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
				setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) != 0 ||
				connect(fd, a->ai_addr, a->ai_addrlen) != 0)) {
			close(fd);
			fd = -1;
		}
	}
	freeaddrinfo(found);
	return fd;
}

static void ask(const struct advertise *member)
{
	char request[TOKEN_LEN_MAX + DTSS_MEMBER_URL_MAX + 128], status[sizeof ACCEPTED] = "";
	int len = snprintf(request, sizeof request,
			   "GET /api/v2/cluster HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n%s%s%s\r\n",
			   member->url + strlen(SCHEME), check.token.text[0] ? "Authorization: Bearer " : "",
			   check.token.text, check.token.text[0] ? "\r\n" : "");
	int fd = connect_to(member);

	if (fd < 0)
		return;
	if (send(fd, request, (size_t)len, MSG_NOSIGNAL) == len &&
	    recv(fd, status, sizeof status - 1, MSG_WAITALL) > 0) {
		check.verdict.accepted += strcmp(status, ACCEPTED) == 0;
		if (strcmp(status, REJECTED) == 0 && check.verdict.rejected++ == 0)
			memcpy(check.verdict.rejector, member->url, sizeof member->url);
	}
	close(fd);
}

static void *ask_all(void *unused)
{
	for (size_t i = 0; i < check.count; i++)
		ask(&check.members[i]);
	atomic_store(&check.done, 1);
	return unused;
}

/* A silent member's address may belong to another program by now. An https URL is skipped, because dtssd has no CA to verify it. */
static int may_ask(const struct dtss_member *member, const char *own_url)
{
	return member->age_ms < MEMBER_SILENT_MS && strcmp(member->url, own_url) != 0 &&
	       strncmp(member->url, SCHEME, strlen(SCHEME)) == 0 && strncmp(own_url, SCHEME, strlen(SCHEME)) == 0;
}

int token_check_begin(const struct dtss_cluster *cluster, const char *own_url, const struct token *token)
{
	pthread_t thread;

	check.count = 0;
	for (size_t i = 0; i < cluster->member_count && i < DTSS_MEMBERS_MAX; i++)
		if (may_ask(&cluster->members[i], own_url) &&
		    !advertise_parse(&check.members[check.count], cluster->members[i].url))
			check.count++;
	check.token = *token;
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
