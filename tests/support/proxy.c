/* SPDX-License-Identifier: MIT */
#include "support/proxy.h"

#include <arpa/inet.h>
#include <check.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
#include <dtss.h>
#include "support/cluster.h"

static int proxy_socket(int port, int listens)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const struct timeval limit = { .tv_sec = 3 };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	at.sin_port = htons((uint16_t)port);
	/* One thread serves all connections, so an upload to a frozen scheduler must not block it for ever. */
	if (fd >= 0 && !listens)
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
	if (fd >= 0 && (listens ? bind(fd, (struct sockaddr *)&at, sizeof at) < 0 || listen(fd, 16) < 0 :
				  connect(fd, (struct sockaddr *)&at, sizeof at) < 0)) {
		close(fd);
		fd = -1;
	}
	return fd;
}

static void proxy_drop(struct proxy *p, int i)
{
	for (int side = 0; side < 2; side++)
		if (p->fds[i][side] >= 0)
			close(p->fds[i][side]);
	p->fds[i][0] = p->fds[i][1] = -1;
	p->is_link[i] = 0;
}

/* Returns 1 if the request was answered here. Without bytes, it is about to begin on a new connection. */
static int proxy_refuse(struct proxy *p, int i, const char *bytes, size_t len)
{
	int mine;

	(void)pthread_mutex_lock(&p->lock);
	mine = p->left > 0 && (p->only ? bytes && memmem(bytes, len, p->only, strlen(p->only)) : !bytes);
	if (mine) {
		p->left--;
		if (p->answered < 8)
			p->answered_ns[p->answered] = dtss_now().mono_ns;
		p->answered++;
		(void)!write(p->fds[i][0], p->answer, strlen(p->answer));
		(void)shutdown(p->fds[i][0], SHUT_WR);
	}
	(void)pthread_mutex_unlock(&p->lock);
	return mine;
}

/* An answer begins to come. 1: nobody gets it. */
static int proxy_loses(struct proxy *p, int i)
{
	int lost;

	(void)pthread_mutex_lock(&p->lock);
	lost = p->cuts > 0;
	p->cuts -= lost;
	if (p->doomed == i + 1) {
		p->doomed = 0;
		lost = 1;
	}
	(void)pthread_mutex_unlock(&p->lock);
	return lost;
}

static void proxy_spoil(struct proxy *p, char *bytes, size_t len)
{
	static const char *const words[] = { "Idempotency-Key:", "/openapi.json" };

	for (size_t i = 0; p->first && i < 2; i++) {
		char *at = memmem(bytes, len, words[i], strlen(words[i]));

		if (at)
			at[1] = 'x';
	}
}

/* 1: these bytes of a link get lost; or its end does, when there are none. */
static int proxy_swallows(struct proxy *p, int i, char *bytes, size_t len)
{
	char *upgrade = memmem(bytes, len, "Upgrade: dtss", strlen("Upgrade: dtss"));
	enum proxy_links links;

	(void)pthread_mutex_lock(&p->lock);
	links = p->links;
	p->polls += memmem(bytes, len, "/poll?", strlen("/poll?")) != NULL;
	if (p->cut_after && memmem(bytes, len, p->cut_after, strlen(p->cut_after))) {
		p->cut_after = NULL;
		p->doomed = i + 1;
	}
	(void)pthread_mutex_unlock(&p->lock);
	p->is_link[i] |= upgrade != NULL;
	if (upgrade && links == PROXY_STRIPS)
		upgrade[1] = 'x';
	return p->is_link[i] && (links == PROXY_SWALLOWS || (links == PROXY_MUTES && !upgrade && len > 0));
}

/* The other side is left to believe in the connection. */
static void proxy_forget(struct proxy *p, int i, int side)
{
	close(p->fds[i][side]);
	p->fds[i][side] = -2;
}

static int proxy_connect(struct proxy *p)
{
	int port;

	(void)pthread_mutex_lock(&p->lock);
	port = p->port;
	p->connections++;
	(void)pthread_mutex_unlock(&p->lock);
	return proxy_socket(port, 0);
}

static void proxy_move(struct proxy *p, int i, int side)
{
	char buf[65536];
	ssize_t n;

	if (side == 0 && p->fds[i][1] == -1) {
		if (proxy_refuse(p, i, NULL, 0))
			p->fds[i][1] = -2;
		else if ((p->fds[i][1] = proxy_connect(p)) < 0)
			proxy_drop(p, i);
		return;
	}
	n = read(p->fds[i][side], buf, sizeof buf);
	if (side == 0 && n > 0 && p->fds[i][1] >= 0 && proxy_refuse(p, i, buf, (size_t)n)) {
		proxy_forget(p, i, 1);
		return;
	}
	if (proxy_swallows(p, i, buf, n > 0 ? (size_t)n : 0)) {
		if (n <= 0)
			proxy_forget(p, i, side);
		return;
	}
	if (side == 1 && n > 0 && proxy_loses(p, i))
		n = 0;
	if (side == 0 && n > 0)
		proxy_spoil(p, buf, (size_t)n);
	for (ssize_t at = 0, m = 0; at < n && p->fds[i][1] >= 0; at += m)
		if ((m = send(p->fds[i][!side], buf + at, (size_t)(n - at), MSG_NOSIGNAL)) <= 0)
			n = 0;
	if (n <= 0)
		proxy_drop(p, i);
}

static void proxy_accept(struct proxy *p)
{
	int fd = accept(p->listener, NULL, NULL);

	for (int i = 0; i < PROXY_PAIRS && fd >= 0; i++) {
		if (p->fds[i][0] != -1)
			continue;
		p->fds[i][0] = fd;
		return;
	}
	close(fd);
}

static int proxy_look(struct proxy *p)
{
	int over, away;

	(void)pthread_mutex_lock(&p->lock);
	over = p->over;
	away = p->left > 0 && !p->only;
	(void)pthread_mutex_unlock(&p->lock);
	for (int i = 0; i < PROXY_PAIRS; i++)
		if (over || (away && p->fds[i][1] >= 0))
			proxy_drop(p, i);
	return !over;
}

static void *proxy_run(void *ctx)
{
	struct proxy *p = ctx;

	while (proxy_look(p)) {
		struct pollfd polls[1 + 2 * PROXY_PAIRS] = { { p->listener, POLLIN, 0 } };

		for (int i = 0; i < 2 * PROXY_PAIRS; i++)
			polls[1 + i] = (struct pollfd){ p->fds[i / 2][i % 2], POLLIN, 0 };
		if (poll(polls, 1 + 2 * PROXY_PAIRS, 5) <= 0)
			continue;
		for (int i = 0; i < 2 * PROXY_PAIRS; i++)
			if (polls[1 + i].revents && p->fds[i / 2][i % 2] == polls[1 + i].fd)
				proxy_move(p, i / 2, i % 2);
		if (polls[0].revents)
			proxy_accept(p);
	}
	return NULL;
}

void proxy_open(struct proxy *p, const char *url)
{
	struct sockaddr_in at = { 0 };
	socklen_t len = sizeof at;

	*p = (struct proxy){ .port = atoi(strrchr(url, ':') + 1), .listener = proxy_socket(0, 1) };
	ck_assert_int_ge(p->listener, 0);
	ck_assert_int_eq(getsockname(p->listener, (struct sockaddr *)&at, &len), 0);
	snprintf(p->url, sizeof p->url, "http://127.0.0.1:%d", ntohs(at.sin_port));
	memset(p->fds, -1, sizeof p->fds);
	ck_assert_int_eq(pthread_mutex_init(&p->lock, NULL), 0);
	ck_assert_int_eq(pthread_create(&p->thread, NULL, proxy_run, p), 0);
}

void proxy_close(struct proxy *p)
{
	(void)pthread_mutex_lock(&p->lock);
	p->over = 1;
	(void)pthread_mutex_unlock(&p->lock);
	(void)pthread_join(p->thread, NULL);
	(void)pthread_mutex_destroy(&p->lock);
	close(p->listener);
}

void proxy_point(struct proxy *p, const char *url)
{
	(void)pthread_mutex_lock(&p->lock);
	p->port = atoi(strrchr(url, ':') + 1);
	(void)pthread_mutex_unlock(&p->lock);
}

void proxy_answer(struct proxy *p, int count, const char *answer)
{
	proxy_answer_to(p, NULL, count, answer);
}

void proxy_answer_to(struct proxy *p, const char *text, int count, const char *answer)
{
	(void)pthread_mutex_lock(&p->lock);
	p->only = text;
	snprintf(p->answer, sizeof p->answer, "HTTP/1.1 %s\r\nContent-Length: 5\r\nConnection: close\r\n\r\nAway\n",
		 answer);
	p->left = count;
	p->answered = 0;
	(void)pthread_mutex_unlock(&p->lock);
}

void proxy_cut(struct proxy *p, int count)
{
	(void)pthread_mutex_lock(&p->lock);
	p->cuts = count;
	(void)pthread_mutex_unlock(&p->lock);
}

void proxy_cut_after(struct proxy *p, const char *text)
{
	(void)pthread_mutex_lock(&p->lock);
	p->cut_after = text;
	(void)pthread_mutex_unlock(&p->lock);
}

void proxy_first(struct proxy *p)
{
	(void)pthread_mutex_lock(&p->lock);
	p->first = 1;
	(void)pthread_mutex_unlock(&p->lock);
}

void proxy_links(struct proxy *p, enum proxy_links links)
{
	(void)pthread_mutex_lock(&p->lock);
	p->links = links;
	(void)pthread_mutex_unlock(&p->lock);
}

int proxy_polls(struct proxy *p)
{
	int polls;

	(void)pthread_mutex_lock(&p->lock);
	polls = p->polls;
	(void)pthread_mutex_unlock(&p->lock);
	return polls;
}

static void proxy_await(struct proxy *p, const int *counter, int count)
{
	const struct timespec pause = { 0, 10000000 };

	for (int i = 0, seen = 0; seen < count; i++) {
		(void)pthread_mutex_lock(&p->lock);
		seen = *counter;
		(void)pthread_mutex_unlock(&p->lock);
		ck_assert_msg(i < CLUSTER_WAIT_MS / 10, "only %d of %d requests come", seen, count);
		nanosleep(&pause, NULL);
	}
}

void proxy_answered(struct proxy *p, int count)
{
	proxy_await(p, &p->answered, count);
}

void proxy_connected(struct proxy *p, int count)
{
	proxy_await(p, &p->connections, count);
}
