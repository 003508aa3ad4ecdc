/* SPDX-License-Identifier: MIT */
#include "common/owner.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define LOOPBACK_DEVICE 1 /* in each network namespace; who bound his socket to it is found only so */
#define TABLE_LINE_MAX 512

enum { SYN_SENT = 2, LISTEN = 10 }; /* of TCP, which <linux/tcp.h> leaves out */

/* The addresses of a socket, as its owner sees them. IPv4 is written ::ffff:127.0.0.1. */
struct ends {
	struct sockaddr_in6 near;
	struct sockaddr_in6 far;
};

/* What the kernel says of it. */
struct said {
	unsigned state;
	unsigned uid;
	unsigned long inode;
};

static int read_end(int (*name)(int, struct sockaddr *, socklen_t *), int fd, struct sockaddr_in6 *ret)
{
	struct sockaddr_in6 v6 = { 0 };
	const struct sockaddr_in *v4 = (const void *)&v6;
	socklen_t len = sizeof v6;

	if (name(fd, (struct sockaddr *)&v6, &len) != 0)
		return -1;
	if (v6.sin6_family == AF_INET6) {
		*ret = v6;
		return 0;
	}
	*ret = (struct sockaddr_in6){ .sin6_family = AF_INET6, .sin6_port = v4->sin_port };
	ret->sin6_addr.s6_addr32[2] = htonl(0xFFFF);
	ret->sin6_addr.s6_addr32[3] = v4->sin_addr.s_addr;
	return 0;
}

static int is_v4(const struct ends *e)
{
	return IN6_IS_ADDR_V4MAPPED(&e->near.sin6_addr);
}

/* ---- by socket diagnostics: see sock_diag(7) ---- */

static void identify(const struct ends *e, struct inet_diag_sockid *id)
{
	int first = is_v4(e) ? 3 : 0;

	id->idiag_sport = e->near.sin6_port;
	id->idiag_dport = e->far.sin6_port;
	memcpy(id->idiag_src, &e->near.sin6_addr.s6_addr32[first], (size_t)(4 - first) * 4);
	memcpy(id->idiag_dst, &e->far.sin6_addr.s6_addr32[first], (size_t)(4 - first) * 4);
	id->idiag_if = LOOPBACK_DEVICE;
	id->idiag_cookie[0] = id->idiag_cookie[1] = INET_DIAG_NOCOOKIE;
}

/* The answer is there as soon as the question was sent. */
static int ask(struct owners *o, const struct ends *e, struct said *ret)
{
	struct {
		struct nlmsghdr head;
		struct inet_diag_req_v2 body;
	} request = { .head = { .nlmsg_len = sizeof request,
				.nlmsg_type = SOCK_DIAG_BY_FAMILY,
				.nlmsg_flags = NLM_F_REQUEST,
				.nlmsg_seq = ++o->questions },
		      .body = { .sdiag_family = is_v4(e) ? AF_INET : AF_INET6, .sdiag_protocol = IPPROTO_TCP } };
	struct {
		struct nlmsghdr head;
		struct inet_diag_msg body;
		char more[1024];
	} reply;
	ssize_t len;

	identify(e, &request.body.id);
	if (send(o->netlink, &request, sizeof request, 0) != sizeof request)
		return -1;
	do
		len = recv(o->netlink, &reply, sizeof reply, MSG_DONTWAIT);
	while (len >= (ssize_t)sizeof reply.head && reply.head.nlmsg_seq != o->questions);
	if (len < (ssize_t)(sizeof reply.head + sizeof reply.body) || reply.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
		return -1;
	*ret = (struct said){ reply.body.idiag_state, reply.body.idiag_uid, reply.body.idiag_inode };
	return 0;
}

/* ---- in the table: see proc(5) ---- */

/* "0100007F:1F90": words as they lie in memory */
static int put_end(char *text, const struct sockaddr_in6 *end, int first)
{
	int len = 0;

	for (int i = first; i < 4; i++)
		len += sprintf(text + len, "%08X", end->sin6_addr.s6_addr32[i]);
	return len + sprintf(text + len, ":%04X", ntohs(end->sin6_port));
}

static int look_in(const char *path, const struct ends *e, int first, struct said *ret)
{
	char both[96] = " ", line[TABLE_LINE_MAX];
	FILE *f = fopen(path, "re");
	int found = 0, len = 1;

	if (!f)
		return -1;
	len += put_end(both + len, &e->near, first);
	len += sprintf(both + len, " ");
	len += put_end(both + len, &e->far, first);
	while (!found && fgets(line, sizeof line, f)) {
		const char *at = strstr(line, both);

		found = at &&
			sscanf(at + len, "%x %*x:%*x %*x:%*x %*x %u %*u %lu", &ret->state, &ret->uid, &ret->inode) == 3;
	}
	fclose(f);
	return found ? 0 : -1;
}

/* Who speaks IPv4 through a socket for both stands among those of IPv6. */
static int look(const struct ends *e, struct said *ret)
{
	if (is_v4(e) && look_in("/proc/net/tcp", e, 3, ret) == 0)
		return 0;
	return look_in("/proc/net/tcp6", e, 0, ret);
}

/* ---- */

void owners_open(struct owners *o, int listen_fd)
{
	struct ends e = { .near = { 0 } };
	struct said said;

	*o = (struct owners){ OWNER_UNTOLD, socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG), 0 };
	if (read_end(getsockname, listen_fd, &e.near) != 0)
		return;
	if (is_v4(&e))
		e.far.sin6_addr.s6_addr32[2] = htonl(0xFFFF);
	if (o->netlink >= 0 && ask(o, &e, &said) == 0) {
		o->way = OWNER_ASKED;
		return;
	}
	owners_close(o);
	if (look(&e, &said) == 0)
		o->way = OWNER_LISTED;
}

void owners_close(struct owners *o)
{
	if (o->netlink >= 0)
		close(o->netlink);
	*o = (struct owners){ OWNER_UNTOLD, -1, 0 };
}

int owners_find(struct owners *o, int fd, uid_t *ret_uid)
{
	struct sockaddr_in6 still;
	struct said said;
	struct ends e;

	if (o->way == OWNER_UNTOLD || read_end(getpeername, fd, &e.near) != 0 ||
	    read_end(getsockname, fd, &e.far) != 0 ||
	    (o->way == OWNER_ASKED ? ask(o, &e, &said) : look(&e, &said)) != 0)
		return -1;
	/* A socket that its process has closed has no inode, and older kernels say that it is root's. */
	if (said.inode == 0 || said.state == SYN_SENT || said.state == LISTEN)
		return -1;
	/* After a reset its port can be another user's, while what it had sent can still be read. */
	if (read_end(getpeername, fd, &still) != 0)
		return -1;
	*ret_uid = said.uid;
	return 0;
}
