/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/control.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/unix_path.h"

static int control_watch(struct control *control)
{
	struct epoll_event event = { .events = EPOLLIN, .data.ptr = &control->ready };

	return epoll_ctl(control->epoll_fd, EPOLL_CTL_ADD, control->fd, &event) < 0 ? errno : 0;
}

int control_resume(struct control *control, int epoll_fd)
{
	control->epoll_fd = epoll_fd;
	return control_watch(control);
}

int control_listen(struct control *control, const char *place, const struct account *account, int epoll_fd)
{
	*control = (struct control){ .fd = -1, .epoll_fd = epoll_fd };
	if (asprintf(&control->path, "%s/" INIT_SOCKET, place) < 0) {
		control->path = NULL;
		return ENOMEM;
	}
	control->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (control->fd < 0 || fchmod(control->fd, 0600) < 0 || unix_bind(control->fd, control->path) < 0 ||
	    listen(control->fd, 1) < 0)
		return errno;
	if (account->drop && lchown(control->path, account->uid, account->gid) < 0)
		return errno;
	return control_watch(control);
}

/* A child that has not called exec yet may share the socket, so closing it would not end the watch. */
void control_close(struct control *control)
{
	if (control->fd >= 0) {
		(void)epoll_ctl(control->epoll_fd, EPOLL_CTL_DEL, control->fd, NULL);
		close(control->fd);
	}
	if (control->path)
		(void)unlink(control->path); /* Safe to delete: it is our socket in the attempt's own directory. */
	free(control->path);
	control->path = NULL;
	control->fd = -1;
}

/* ---- the peer ---- */

static int account_has_group(const struct account *account, gid_t gid)
{
	for (int i = 0; i < account->group_count; i++)
		if (account->groups[i] == gid)
			return 1;
	return gid == account->gid;
}

/* The engines look up numeric groups in the image's /etc/group, where a group named "100" can have any ID. */
static int peer_has_only_own_groups(int fd, const struct account *account)
{
	socklen_t len =
		((socklen_t)account->group_count + 2) * sizeof(gid_t); /* An engine may repeat the primary one. */
	gid_t *groups = malloc(len);
	int ok = groups && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &len) == 0;

	for (size_t i = 0; ok && i < len / sizeof *groups; i++)
		ok = account_has_group(account, groups[i]);
	free(groups);
	return ok;
}

int control_accept(struct control *control, const struct account *account, int rootless, pid_t *ret_pid)
{
	const int fd = accept4(control->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct ucred peer;
	socklen_t len = sizeof peer;

	control->ready = 0;
	if (fd < 0)
		return errno;
	control_close(control);
	control->fd = fd;
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0)
		return errno;
	if (peer.uid != account->uid ||
	    (!rootless && (peer.gid != account->gid || !peer_has_only_own_groups(fd, account))))
		return EPERM;
	*ret_pid = peer.pid;
	return control_watch(control);
}

void control_turn_away(struct control *control)
{
	const int fd = accept4(control->fd, NULL, NULL, SOCK_CLOEXEC);

	control->ready = 0;
	if (fd >= 0)
		close(fd);
}

/* ---- messages ---- */

/* The records contain secrets, so they go to a file that exists only in memory. Returns its descriptor, or -1 with errno. */
static int records_write(const struct spawn *spawn, const struct volumes *volumes, const struct control_login *login)
{
	const int fd = memfd_create("dtss-task", MFD_CLOEXEC);
	int ok = fd >= 0, err;

	for (size_t i = 0; ok && i < volumes->count; i++)
		ok = dprintf(fd, "%c%llu %llu %s%c", INIT_VOLUME, (unsigned long long)volumes->all[i].device,
			     (unsigned long long)volumes->all[i].inode, volumes->all[i].target, 0) > 0;
	ok = ok && dprintf(fd, "%c%s%c", INIT_USER, login->user, 0) > 0;
	if (ok && login->home)
		ok = dprintf(fd, "%c%s%c", INIT_HOME, login->home, 0) > 0;
	if (ok && spawn->cwd)
		ok = dprintf(fd, "%c%s%c", INIT_DIRECTORY, spawn->cwd, 0) > 0;
	for (char **at = spawn->argv; ok && *at; at++)
		ok = dprintf(fd, "%c%s%c", INIT_ARGUMENT, *at, 0) > 0;
	for (char **at = spawn->envp; ok && *at; at++) /* dprintf() would leave a copy in its buffer. */
		ok = dprintf(fd, "%c", INIT_VARIABLE) > 0 &&
		     write(fd, *at, strlen(*at) + 1) == (ssize_t)strlen(*at) + 1;
	if (ok || fd < 0)
		return fd;
	err = errno;
	close(fd);
	errno = err ? err : ENOMEM;
	return -1;
}

static int send_descriptors(int fd, char request, const int fds[INIT_FDS])
{
	union {
		struct cmsghdr header;
		char bytes[CMSG_SPACE(INIT_FDS * sizeof(int))];
	} control = { .bytes = { 0 } };
	struct iovec data = { &request, 1 };
	const struct msghdr message = {
		.msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control
	};

	control.header.cmsg_level = SOL_SOCKET;
	control.header.cmsg_type = SCM_RIGHTS;
	control.header.cmsg_len = CMSG_LEN(INIT_FDS * sizeof(int));
	memcpy(CMSG_DATA(&control.header), fds, INIT_FDS * sizeof(int));
	return sendmsg(fd, &message, MSG_NOSIGNAL) < 0 ? errno : 0;
}

int control_run(struct control *control, const struct spawn *spawn, const struct volumes *volumes,
		const struct control_login *login)
{
	const int null = spawn->in < 0 ? open("/dev/null", O_RDONLY | O_CLOEXEC) : -1;
	const int fds[INIT_FDS] = { spawn->in < 0 ? null : spawn->in, spawn->out[0], spawn->out[1],
				    records_write(spawn, volumes, login) };
	const char request = spawn->awaits_session ? INIT_RUN_SESSION : INIT_RUN;
	const int err = fds[0] < 0 || fds[INIT_FD_RECORDS] < 0 ? errno : send_descriptors(control->fd, request, fds);

	if (null >= 0)
		close(null);
	if (fds[INIT_FD_RECORDS] >= 0)
		close(fds[INIT_FD_RECORDS]);
	return err;
}

void control_terminate(const struct control *control)
{
	const char request = INIT_TERMINATE;

	(void)send(control->fd, &request, 1, MSG_NOSIGNAL); /* If dtss-init has gone, control_receive() says so. */
}

void control_hang_up(const struct control *control)
{
	if (control->fd >= 0)
		(void)shutdown(control->fd, SHUT_WR);
}

int control_receive(struct control *control, struct init_report *ret_report)
{
	ssize_t len;

	if (control->fd < 0)
		return 0;
	/* If dtss-init exits with a request unread, ECONNRESET comes once, before its remaining reports. */
	do
		len = recv(control->fd, ret_report, sizeof *ret_report, 0);
	while (len < 0 && errno == ECONNRESET);
	if (len == sizeof *ret_report)
		return 1;
	control->ready = 0;
	if (len >= 0 || errno != EAGAIN)
		control_close(control);
	return 0;
}
