/* SPDX-License-Identifier: MIT */
#include "dtssd/link/shared.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/descriptors.h"
#include "common/sharing/holder.h"
#include "common/log.h"
#include "dtssd/base/file_owner.h"
#include "dtssd/link/handover.h"

#define OTHERS_MS 20 /* between two looks at whoever has the file */

/* ---- the background ---- */

int shared_begin(struct shared *s)
{
	char status = EXIT_FAILURE;
	int fds[2];
	pid_t pid;

	*s = (struct shared){ .mark = -1 };
	descriptors_close(3, DESCRIPTOR_LAST); /* those of the program that began it */
	if (descriptor_pipe(fds, DESCRIPTOR_BLOCKING) != 0 || (pid = fork()) < 0) {
		log_line(LOG_ERROR, "%s", strerror(errno));
		return EXIT_FAILURE;
	}
	if (pid > 0) {
		close(fds[1]);
		return read(fds[0], &status, 1) == 1 ? status : EXIT_FAILURE;
	}
	close(fds[0]);
	s->told = fds[1];
	(void)setsid();
	signal(SIGHUP, SIG_IGN); /* whoever began it may log out */
	return -1;
}

static void tell(const struct shared *s, int status)
{
	char word = (char)status;

	if (write(s->told, &word, 1) != 1)
		log_line(LOG_WARNING, "cannot report the startup status: the parent process has exited");
}

void shared_fail(const struct shared *s, int error)
{
	holder_release();
	tell(s, ALONE_STATUS - error);
	_exit(EXIT_FAILURE);
}

void shared_open_log(const struct shared *s)
{
	static char log[PATH_LEN_MAX + 8];

	snprintf(log, sizeof log, "%s.log", s->path);
	if (log_to(log) != 0 || chdir("/") != 0 || !freopen("/dev/null", "r", stdin) ||
	    !freopen("/dev/null", "w", stdout)) {
		log_line(LOG_ERROR, "%s: %s", log, strerror(errno));
		shared_fail(s, DTSS_E_IO);
	}
	if (s->replaced)
		log_line(LOG_INFO, "replaced the automatic scheduler of an older release with process ID %d",
			 (int)s->replaced);
}

void shared_ready(struct shared *s)
{
	tell(s, 0);
	close(s->told);
}

/* ---- the file ---- */

/* Its directory has to be there; the file is made. */
static int find_file(struct shared *s, const char *file)
{
	char directory[PATH_LEN_MAX], *real = realpath(file, NULL);
	const char *name = strrchr(file, '/');
	size_t len = name ? (size_t)(name - file) + 1 : 1;

	if (!real && errno == ENOENT && len < sizeof directory) {
		snprintf(directory, sizeof directory, "%.*s", (int)len, name ? file : ".");
		real = realpath(directory, NULL);
		name = name ? name + 1 : file;
	} else {
		name = "";
	}
	if (!real || snprintf(s->path, sizeof s->path, "%s%s%s", real, name[0] && strcmp(real, "/") != 0 ? "/" : "",
			      name) >= (int)sizeof s->path) {
		log_line(LOG_ERROR, "%s: %s", file, real ? "the path is too long" : strerror(errno));
		free(real);
		return -1;
	}
	free(real);
	return 0;
}

/*
 * Who serves a file, or is about to, has locked a byte of the store's lock file. So one that another server has not let go yet is
 * waited for, and one that a program has for itself is not.
 *
 * 1: it is ours to serve; 0: somebody else's.
 */
static int mark_file(struct shared *s)
{
	struct flock byte = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = 1 };
	char path[PATH_LEN_MAX + 8];

	snprintf(path, sizeof path, "%s.lock", s->path);
	if (s->mark < 0) {
		s->mark = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
		s->marked = s->mark >= 0;
	}
	if (s->mark < 0)
		s->mark = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	return s->mark < 0 || fcntl(s->mark, F_OFD_SETLK, &byte) == 0;
}

/* It is no store: nothing is left beside it. */
static void unmark_file(const struct shared *s)
{
	char path[PATH_LEN_MAX + 8];

	snprintf(path, sizeof path, "%s.lock", s->path);
	if (s->marked)
		unlink(path); /* Safe to delete: mark_file() has created it with O_EXCL, and it holds no data. */
}

/* Opens the store, if necessary after stopping an older automatic scheduler. Returns 1 if another scheduler keeps serving it. */
static int await_store(struct shared *s, struct dtss_store **ret_store, char *message, size_t message_cap)
{
	struct handover handover = { .lock_fd = -1 };
	uint64_t until_ns = dtss_now().mono_ns + ALONE_OTHERS_MS * NS_PER_MS;
	enum server_state server = SERVER_ABSENT;
	int rc = DTSS_E_BUSY, ours = 0;

	for (;;) {
		if (!ours && mark_file(s)) {
			ours = 1;
			until_ns = dtss_now().mono_ns + ALONE_BUSY_MS * NS_PER_MS;
		}
		if (ours)
			rc = dtss_sqlite_open(ret_store, s->path, message, message_cap);
		if (rc != DTSS_E_BUSY)
			break;
		server = handover_stop_older(&handover, s->path);
		if (server == SERVER_STAYING || dtss_now().mono_ns >= until_ns)
			break;
		poll(NULL, 0, handover.signalled ? HANDOVER_RETRY_MS : OTHERS_MS);
	}
	handover_release(&handover);
	s->replaced = handover.signalled;
	return rc == DTSS_E_BUSY && server != SERVER_ABSENT ? 1 : rc;
}

/* 1: somebody else serves it; 0: it is ours; or an error. */
static int take_file(struct shared *s, struct dtss_store **ret_store)
{
	char message[PROBLEM_SENTENCE_MAX] = "";
	int rc;

	if (file_owner_become(s->path) != 0) {
		log_line(LOG_ERROR, "%s: cannot switch to the file's owner: %s", s->path, strerror(errno));
		return DTSS_E_IO;
	}
	if (holder_take(s->path, message, sizeof message) != 0) {
		log_line(LOG_ERROR, "%s", message);
		return DTSS_E_BUSY;
	}
	rc = await_store(s, ret_store, message, sizeof message);
	if (rc == 0)
		handover_mark_automatic(s->mark);
	if (rc >= 0)
		return rc;
	if (rc != DTSS_E_BUSY)
		unmark_file(s);
	log_line(LOG_ERROR, "%s%s%s%s", message[0] ? "" : s->path, message[0] ? "" : ": ",
		 message[0] ? message : dtss_strerror(rc),
		 rc == DTSS_E_BUSY ? "; that process does not share the store with other programs" : "");
	return rc;
}

void shared_take(struct shared *s, const char *file, struct dtss_store **ret_store)
{
	int rc = find_file(s, file) == 0 ? take_file(s, ret_store) : DTSS_E_IO;

	if (rc < 0)
		shared_fail(s, rc);
	if (rc == 0)
		return;
	holder_release();
	tell(s, 0);
	_exit(EXIT_SUCCESS);
}
