/* SPDX-License-Identifier: MIT */
#include "dtssd/link/handover.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/descriptors.h"
#include "common/files.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/sharing/query.h"
#include "common/sharing/release.h"
#include "common/unix_path.h"
#include "dtssd/link/file_socket.h"

#define RESPONSE_MS 1000
#define STATUS_OK "200"
#define NAME_CAP (PATH_MAX + sizeof ".lock")

/* The locks on FILE.lock. Byte 1 belongs to the store, which locks it on macOS. */
enum lock_byte {
	BYTE_SERVER = 0,   /* Its holder serves the file, or is about to. */
	BYTE_REPLACER = 2, /* Its holder is the only automatic scheduler that may stop an older one. */
	BYTE_AUTOMATIC = 3 /* Its holder has opened the store, and is an automatic scheduler. */
};

enum target { TARGET_ANY, TARGET_OLDER }; /* which automatic schedulers are stopped */

/* Companion files lie beside the target of a symbolic link. Returns -1 if the store does not exist. */
static int companion_name(const char *path, const char *suffix, char ret_name[NAME_CAP])
{
	char real[PATH_MAX];

	if (!realpath(path, real))
		return -1;
	snprintf(ret_name, NAME_CAP, "%s%s", real, suffix);
	return 0;
}

static struct flock write_lock(enum lock_byte at)
{
	return (struct flock){ .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = at, .l_len = 1 };
}

/* Returns 1 if the lock file is open. A missing one is left for the store to create. */
static int open_lock_file(struct handover *h, const char *path)
{
	char name[NAME_CAP];

	if (h->lock_fd < 0 && companion_name(path, ".lock", name) == 0)
		h->lock_fd = open(name, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	return h->lock_fd >= 0;
}

/* Returns 0 only while another process has locked the byte. */
static int lock_byte(struct handover *h, const char *path, enum lock_byte at)
{
	struct flock byte = write_lock(at);

	if (!open_lock_file(h, path) || fcntl(h->lock_fd, F_OFD_SETLK, &byte) == 0)
		return 1;
	return errno != EAGAIN && errno != EACCES;
}

void handover_mark_automatic(int lock_fd)
{
	struct flock byte = write_lock(BYTE_AUTOMATIC);

	(void)fcntl(lock_fd, F_OFD_SETLK, &byte); /* Without the lock, this scheduler is merely not replaced. */
}

static int is_marked_automatic(struct handover *h, const char *path)
{
	struct flock byte = write_lock(BYTE_AUTOMATIC);

	return open_lock_file(h, path) && fcntl(h->lock_fd, F_OFD_GETLK, &byte) == 0 && byte.l_type != F_UNLCK;
}

/* compat 0.9: its automatic scheduler does not lock BYTE_AUTOMATIC. It runs only on Linux, which shows its command line. */
static int has_automatic_option(pid_t pid)
{
	char name[64], arguments[PATH_MAX];
	ssize_t len;

	snprintf(name, sizeof name, "/proc/%d/cmdline", (int)pid);
	len = file_head(name, arguments, sizeof arguments);
	for (ssize_t at = 0; at < len; at += (ssize_t)strlen(arguments + at) + 1)
		if (strcmp(arguments + at, "--for") == 0 || strncmp(arguments + at, "--for=", strlen("--for=")) == 0)
			return 1;
	return 0;
}

/*
 * A scheduler listens before it handles SIGTERM, and the client that has started it would fail if it were killed in between.
 * Only its main loop closes a connection that has ended.
 */
static int has_started(int connection)
{
	struct pollfd closed = { .fd = connection, .events = POLLIN };

	return shutdown(connection, SHUT_WR) == 0 && poll(&closed, 1, RESPONSE_MS) == 1;
}

/* Two processes must not both signal the scheduler, so the other one gets no result until the first has finished. */
static enum release_age ask_release(struct handover *h, int connection, const char *path)
{
	return lock_byte(h, path, BYTE_REPLACER) ? release_of_scheduler(connection, RESPONSE_MS) : RELEASE_UNKNOWN;
}

static enum server_state stop_peer(struct handover *h, int connection, const char *path, enum target target)
{
	const pid_t pid = file_socket_peer(connection); /* It is 0 in another PID namespace. */

	if (pid > 0 && pid == h->signalled)
		return SERVER_LEAVING;
	if (pid <= 0 || !(is_marked_automatic(h, path) || has_automatic_option(pid)))
		return SERVER_STAYING;
	if (target == TARGET_OLDER) {
		const enum release_age age = ask_release(h, connection, path);

		if (age != RELEASE_OLDER)
			return age == RELEASE_UNKNOWN ? SERVER_LEAVING : SERVER_STAYING;
	} else if (!has_started(connection)) {
		return SERVER_LEAVING;
	}
	if (kill(pid, SIGTERM) != 0)
		return errno == ESRCH ? SERVER_LEAVING : SERVER_STAYING;
	h->signalled = pid;
	log_line(LOG_INFO, "taking %s over from the automatic scheduler with process ID %d", path, (int)pid);
	return SERVER_LEAVING;
}

/* Returns a connection to the scheduler that serves the store, or -1. */
static int connect_server(const char *path)
{
	const int fd = descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_NONBLOCKING);
	char name[NAME_CAP];

	if (fd < 0 || (companion_name(path, ".sock", name) == 0 && unix_connect(fd, name) == 0))
		return fd;
	close(fd);
	return -1;
}

static enum server_state stop_server(struct handover *h, const char *path, enum target target)
{
	const int fd = connect_server(path);
	enum server_state state;

	if (fd < 0)
		return SERVER_ABSENT;
	state = stop_peer(h, fd, path, target);
	close(fd);
	return state;
}

/* With tokens, the response is an error or names a built-in admin. Without them, the caller has no name. */
int handover_server_lacks_tokens(const char *path)
{
	const int fd = connect_server(path);
	char response[QUERY_RESPONSE_CAP], status[sizeof STATUS_OK] = "";

	if (fd < 0)
		return 0;
	if (query_scheduler(fd, "/api/v2/whoami", RESPONSE_MS, response) == 0)
		(void)sscanf(response, "HTTP/%*s %3s", status); /* A malformed response leaves it empty. */
	close(fd);
	return strcmp(status, STATUS_OK) == 0 && !strstr(response, "\"name\":");
}

enum server_state handover_stop_older(struct handover *h, const char *path)
{
	return stop_server(h, path, TARGET_OLDER);
}

static uint64_t now_ms(void)
{
	return dtss_now().mono_ns / NS_PER_MS;
}

/* Returns once no automatic scheduler can have the store, or waiting is pointless. */
static void await_byte(struct handover *h, const char *path, uint64_t until_ms)
{
	while (!lock_byte(h, path, BYTE_SERVER) && stop_server(h, path, TARGET_ANY) != SERVER_STAYING &&
	       now_ms() < until_ms)
		poll(NULL, 0, HANDOVER_RETRY_MS);
}

int handover_open_store(struct handover *h, const char *path, struct dtss_store **ret_store, char *message,
			size_t message_cap)
{
	const uint64_t until_ms = now_ms() + ALONE_OTHERS_MS;
	uint64_t busy_until_ms;
	int rc;

	await_byte(h, path, until_ms);
	/* A killed scheduler may release the byte before the store, and a client may be creating the store right now. */
	busy_until_ms = now_ms() + ALONE_BUSY_MS;
	while ((rc = dtss_sqlite_open(ret_store, path, message, message_cap)) == DTSS_E_BUSY &&
	       now_ms() < busy_until_ms && stop_server(h, path, TARGET_ANY) != SERVER_STAYING) {
		poll(NULL, 0, HANDOVER_RETRY_MS);
		await_byte(h, path, until_ms);
	}
	if (rc == 0)
		(void)lock_byte(h, path, BYTE_SERVER); /* A new store has only now got its lock file. */
	else
		handover_release(h);
	return rc;
}

void handover_release(struct handover *h)
{
	if (h->lock_fd >= 0)
		close(h->lock_fd);
	h->lock_fd = -1;
}
