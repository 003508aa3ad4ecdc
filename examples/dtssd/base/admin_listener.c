/* SPDX-License-Identifier: MIT */
#include "dtssd/base/admin_listener.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/address/admin_socket.h"
#include "common/descriptors.h"
#include "common/files.h"
#include "common/log.h"
#include "common/unix_path.h"

#define ADMIN_BACKLOG 1024

struct admin_listener {
	int fd;
	char path[PATH_LEN_MAX];
};

/* systemd sets the variable for a unit that has RuntimeDirectory. */
static int choose_directory(char ret_dir[PATH_LEN_MAX], struct problem *p)
{
	const char *runtime = env_value("RUNTIME_DIRECTORY");

	if (!runtime || strcmp(runtime, ADMIN_SOCKET_SERVICE_DIR) != 0)
		return statedir_open(ret_dir, p);
	snprintf(ret_dir, PATH_LEN_MAX, "%s", runtime);
	return 0;
}

static int choose_path(int tcp_fd, char ret_path[PATH_LEN_MAX], struct problem *p)
{
	char dir[PATH_LEN_MAX], host[ADMIN_SOCKET_HOST_CAP], port[sizeof "65535"];
	struct sockaddr_storage bound;
	socklen_t len = sizeof bound;

	if (getsockname(tcp_fd, (struct sockaddr *)&bound, &len) != 0 ||
	    getnameinfo((struct sockaddr *)&bound, len, host, sizeof host, port, sizeof port,
			NI_NUMERICHOST | NI_NUMERICSERV) != 0)
		return problem_set(p, DTSS_E_IO, "cannot read the address of the port");
	if (choose_directory(dir, p) != 0)
		return p->code;
	if (admin_socket_path(dir, host, port, ret_path) != 0)
		return problem_set(p, DTSS_E_TOO_BIG, "the path of the state directory is too long");
	return 0;
}

static int bind_path(struct admin_listener *l, struct problem *p)
{
	if (admin_socket_is_live(l->path)) /* Another network namespace can have the same address. */
		return problem_set(p, DTSS_E_CONFLICT, "another scheduler listens on %s", l->path);
	(void)unlink(l->path); /* Safe to delete: a killed scheduler has left it, and this one holds its port. */
	l->fd = descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_NONBLOCKING);
	if (l->fd >= 0 && unix_bind(l->fd, l->path) == 0 && chmod(l->path, S_IRUSR | S_IWUSR) == 0 &&
	    listen(l->fd, ADMIN_BACKLOG) == 0)
		return 0;
	problem_set(p, DTSS_E_IO, "%s: %s", l->path, strerror(errno));
	if (l->fd >= 0)
		close(l->fd);
	return DTSS_E_IO;
}

struct admin_listener *admin_listener_open(int tcp_fd)
{
	struct admin_listener *l = calloc(1, sizeof *l);
	struct problem p = { 0 };

	if (l && choose_path(tcp_fd, l->path, &p) == 0 && bind_path(l, &p) == 0) {
		log_line(LOG_INFO, "the admin socket is %s", l->path);
		return l;
	}
	log_line(LOG_WARNING, "cannot open the admin socket, so local admins need a token or --token-file: %s",
		 l ? p.sentence : "out of memory");
	free(l);
	return NULL;
}

int admin_listener_fd(const struct admin_listener *l)
{
	return l ? l->fd : -1;
}

void admin_listener_accept(const struct admin_listener *l, void (*adopt)(void *ctx, int fd), void *ctx)
{
	for (int i = 0; l && i < ADMIN_BACKLOG; i++) {
		const int fd = descriptor_accept(l->fd, DESCRIPTOR_NONBLOCKING);

		if (fd < 0)
			return;
		adopt(ctx, fd);
	}
}

void admin_listener_close(struct admin_listener *l)
{
	if (!l)
		return;
	(void)unlink(l->path); /* Safe to delete: no scheduler replaces a socket that is live. */
	close(l->fd);
	free(l);
}
