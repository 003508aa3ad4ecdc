/* SPDX-License-Identifier: MIT */
#include "common/sharing/near.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/files.h"
#include "common/sharing/release.h"
#include "common/tool.h"

#define NEAR_TRIES 5
#define NEAR_PROBE_MS 5000 /* A scheduler that is slower than this gets the benefit of the doubt. */
#define NEAR_DTSSD_S (2 * ALONE_OTHERS_MS / 1000) /* It waits for the old scheduler, and then loads the store. */

/* Returns 1 if the scheduler exits instead of serving a new connection, as it does when its file was removed or replaced. */
static int near_is_leaving(const char *socket_path)
{
	static const char request[] = "GET /healthz HTTP/1.0\r\n\r\n";
	struct pollfd probe = { .fd = descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_BLOCKING), .events = POLLIN };
	char response[512];
	int leaving;

	if (probe.fd < 0)
		return 0;
	leaving = unix_connect(probe.fd, socket_path) != 0 ||
		  send(probe.fd, request, sizeof request - 1, MSG_NOSIGNAL) < 0 ||
		  (poll(&probe, 1, NEAR_PROBE_MS) == 1 && recv(probe.fd, response, sizeof response, 0) <= 0);
	close(probe.fd);
	return leaving;
}

/* 0, DTSS_E_CLOSED if another try may succeed, or another error. */
static int near_dial(struct near *near, const char *file, struct problem *p)
{
	int rc = near->wire->ops->dial(near->wire, dtss_now());
	char *real;

	if (rc != 0)
		return problem_set(p, rc, "%s", near->wire->ops->why(near->wire));
	real = realpath(file, NULL);
	if (!real) {
		rc = problem_set(p, errno == ENOENT ? DTSS_E_CLOSED : DTSS_E_IO, "%s: %s", file, strerror(errno));
		poll(&(struct pollfd){ .fd = near->wire->ops->fd(near->wire), .events = POLLIN }, 1, NEAR_PROBE_MS);
		return rc;
	}
	snprintf(near->path, sizeof near->path, "%s.sock", real);
	free(real);
	if (near_is_leaving(near->path))
		return problem_set(p, DTSS_E_CLOSED, "%s: its scheduler keeps exiting; see %s.log", file, file);
	return 0;
}

/* Sets near->socket from near->path. */
static int near_name(struct near *near)
{
	if (strlen(near->path) < sizeof near->socket) {
		memcpy(near->socket, near->path, strlen(near->path) + 1);
		return 0;
	}
	near->alias = unix_alias(near->path, near->socket);
	near->has_alias = near->alias >= 0;
	near->is_indirect = !near->has_alias && errno == ENOTSUP;
	if (near->is_indirect)
		snprintf(near->socket, sizeof near->socket, "/dev/null");
	return near->has_alias || near->is_indirect ? 0 : -1;
}

int near_open(struct near *near, const char *file, struct problem *p)
{
	char program[PATH_LEN_MAX];
	int rc = dtss_wire_open(&near->wire, file, "", NULL);

	if (rc != 0)
		return problem_set(p, rc, "%s", dtss_strerror(rc));
	program_beside("dtssd", program);
	(void)setenv("DTSSD", program, 0); /* unless somebody said otherwise */
	rc = near_dial(near, file, p);
	for (int tries = 1; rc == DTSS_E_CLOSED && tries < NEAR_TRIES; tries++) {
		near->wire->ops->hang_up(near->wire);
		rc = near_dial(near, file, p);
	}
	if (rc == 0 && near_name(near) != 0)
		return problem_set(p, DTSS_E_IO, "%s: %s", near->path, strerror(errno));
	return rc;
}

int near_borrow(struct near *near, const struct near *from)
{
	memcpy(near->path, from->path, sizeof near->path);
	return near_name(near);
}

/* Each scheduler creates its own socket, so the descriptor has to follow. */
static void near_renew_alias(const struct near *near)
{
	char unused[UNIX_PATH_CAP];
	int fd = near->has_alias ? unix_alias(near->path, unused) : -1;

	if (fd < 0)
		return;
	(void)descriptor_dup_onto(fd, near->alias); /* If this fails, so does the next connection. */
	close(fd);
}

void near_again(const struct near *near)
{
	size_t len;
	char byte;

	if (near->wire && near->wire->ops->read(near->wire, &byte, 1, &len) != 0) {
		near->wire->ops->hang_up(near->wire);
		(void)near->wire->ops->dial(near->wire, dtss_now()); /* else it is tried again with the next request */
	}
	near_renew_alias(near);
}

static int near_is_older(const struct near *near)
{
	const int fd = descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_BLOCKING);
	int is_older;

	if (fd < 0)
		return 0;
	is_older = unix_connect(fd, near->path) == 0 && release_of_scheduler(fd, NEAR_PROBE_MS) == RELEASE_OLDER;
	close(fd);
	return is_older;
}

/* Sets the advice that applies if an older scheduler still serves the file afterwards. */
static void near_run_dtssd(struct near *near, const char *program)
{
	char file[sizeof near->path], output[PROBLEM_SENTENCE_MAX / 2];
	const char *const version[] = { program, "--version", NULL }, *const serve[] = { program, "--for", file, NULL };
	const size_t cap = sizeof near->advice;

	(void)snprintf(file, sizeof file, "%.*s", (int)(strlen(near->path) - strlen(".sock")), near->path);
	if (tool_run(version, NEAR_DTSSD_S, output, sizeof output) != 0 || !strchr(output, ' ')) {
		(void)snprintf(near->advice, cap, "cannot run %.200s to replace it", program);
	} else if (release_is_older(strrchr(output, ' ') + 1)) {
		(void)snprintf(near->advice, cap, "%.200s is too old to replace it, so upgrade that program", program);
	} else if (tool_run(serve, NEAR_DTSSD_S, output, sizeof output) != 0) {
		near->has_failed_to_replace = 1;
		(void)snprintf(near->advice, cap, "%.200s --for failed to replace it", program);
	} else {
		(void)snprintf(
			near->advice, cap,
			"it was not started automatically or cannot be stopped from here, so restart it with %.200s",
			program);
	}
}

int near_replace_older(struct near *near)
{
	const char *program = getenv("DTSSD"); /* near_open() has set it. */

	if (!near->wire || !program || near->has_failed_to_replace)
		return 0;
	if (near_is_older(near)) {
		near_run_dtssd(near, program);
		near_again(near);
		if (near_is_older(near))
			return 0;
	}
	near->advice[0] = '\0';
	return 1;
}

void near_close(struct near *near)
{
	if (near->wire)
		near->wire->ops->close(near->wire);
	if (near->has_alias)
		close(near->alias);
	*near = (struct near){ 0 };
}
