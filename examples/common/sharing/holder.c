/* SPDX-License-Identifier: MIT */
#include "common/sharing/holder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss.h>
#include "common/log.h"
#include "common/place.h"
#include "common/text.h"

#define BEAT_MS 1000
#define LOOK_MS 100
#define STALE_LOOKS 50 /* Looks are counted instead of time, so that a laptop's sleep does not count. */
#define RECORD_LEN 34  /* two numbers of 16 hexadecimal digits, a space and a newline */
#define OPEN_FLAGS (O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)

struct record {
	uint64_t side; /* 0: the file is empty or damaged */
	uint64_t time_ns;
};

static struct {
	pthread_mutex_t lock; /* guards fd once the thread runs */
	int fd;
	uint64_t side;
	char path[PATH_MAX];
} holder = { .lock = PTHREAD_MUTEX_INITIALIZER, .fd = -1 };

/* ---- the file ---- */

/* Sets the path and the side. Returns -1 if the store has no directory, which opening the store reports. */
static int locate(const char *store)
{
	char real[PATH_MAX], given[PATH_MAX], directory[PATH_MAX];
	const char *path = realpath(store, real) ? real : store, *slash = strrchr(path, '/');
	const char *name = slash ? slash + 1 : path;
	struct stat st;

	snprintf(given, sizeof given, "%.*s.", (int)(name - path), path);
	if (!realpath(given, directory) || stat(directory, &st) != 0)
		return -1;
	const uint64_t parts[] = { place_boot(), (uint64_t)st.st_dev };

	holder.side = text_hash(TEXT_HASH, parts, sizeof parts) >> 2 | 1; /* It is also a file offset. */
	return snprintf(holder.path, PATH_MAX, "%s/.%s.holder", directory, name) < PATH_MAX ? 0 : -1;
}

static struct record read_record(int fd)
{
	char text[RECORD_LEN + 1] = "", *end;
	struct record record = { 0 };

	if (pread(fd, text, RECORD_LEN, 0) != RECORD_LEN)
		return record;
	record.side = strtoull(text, &end, 16);
	record.time_ns = strtoull(end, &end, 16);
	return end == text + RECORD_LEN - 1 ? record : (struct record){ 0 };
}

/* Returns 0 if it fails. The file is never synced, because it means nothing after a power failure. */
static int write_record(int fd)
{
	char text[RECORD_LEN + 1];

	snprintf(text, sizeof text, "%016llx %016llx\n", (unsigned long long)holder.side,
		 (unsigned long long)dtss_now().mono_ns);
	return pwrite(fd, text, RECORD_LEN, 0) == RECORD_LEN;
}

/* Shared file systems drop their cache of a file when it is opened, and pass writes on when it is closed. */
static void refresh(void)
{
	const int fd = open(holder.path, OPEN_FLAGS);

	if (fd >= 0)
		close(fd);
}

static int is_in_place(int fd)
{
	struct stat ours, named;

	return fstat(fd, &ours) == 0 && lstat(holder.path, &named) == 0 && ours.st_ino == named.st_ino;
}

/* Each process locks the byte whose offset is its side. Returns 0 if another process has a conflicting lock. */
static int lock_side(int fd, short type)
{
	struct flock byte = { .l_type = type, .l_whence = SEEK_SET, .l_start = (off_t)holder.side, .l_len = 1 };

	return fcntl(fd, F_OFD_SETLK, &byte) == 0 || (errno != EAGAIN && errno != EACCES);
}

/* Some containers have a boot ID of their own, but share our locks. The store's lock is enough for those. */
static int sees_lock_of(int fd, uint64_t side)
{
	struct flock byte = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = (off_t)side, .l_len = 1 };

	return fcntl(fd, F_OFD_GETLK, &byte) == 0 && byte.l_type != F_UNLCK;
}

/* ---- holding it ---- */

static void beat(void)
{
	refresh();
	const uint64_t side = read_record(holder.fd).side;

	if (side != 0 && side != holder.side) {
		log_line(LOG_ERROR, "%s: the other side of a shared folder has taken the store over; exiting",
			 holder.path);
		_exit(EXIT_FAILURE); /* Closing the store would write old pages over the other side's commits. */
	}
	(void)write_record(holder.fd);
	refresh();
}

/* This is a thread, so that a process that loads a large store or waits for a sync does not look dead. */
static void *keep_beating(void *unused)
{
	for (int is_held = 1; is_held;) {
		poll(NULL, 0, BEAT_MS);
		pthread_mutex_lock(&holder.lock);
		is_held = holder.fd >= 0;
		if (is_held)
			beat();
		pthread_mutex_unlock(&holder.lock);
	}
	return unused;
}

/* Takes ownership of fd and returns 1, unless the last process of this side is removing the file. */
static int hold(int fd)
{
	sigset_t all, before;
	pthread_t thread;

	if (!lock_side(fd, F_RDLCK) || !is_in_place(fd))
		return 0;
	(void)write_record(fd);
	refresh();
	holder.fd = fd;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	if (pthread_create(&thread, NULL, keep_beating, NULL) == 0)
		pthread_detach(thread);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return 1;
}

/* ---- taking it ---- */

/* Creation is atomic across the border, so only one of two sides that start together finds the file new. */
static int open_file(const char *store, int *ret_is_new)
{
	const int fd = open(holder.path, OPEN_FLAGS | O_CREAT | O_EXCL, 0600);
	struct stat owner;

	*ret_is_new = fd >= 0;
	if (fd < 0)
		return errno == EEXIST ? open(holder.path, OPEN_FLAGS) : -1;
	if (!write_record(fd)) {
		unlink(holder.path); /* Safe to delete: it is new. An empty file would delay the next start. */
		close(fd);
		errno = ENOSPC;
		return -1;
	}
	if (geteuid() == 0 && stat(store, &owner) == 0)
		(void)!fchown(fd, owner.st_uid, owner.st_gid); /* Some file systems have no owners. */
	return fd;
}

/* Returns 1 if another side is using the store. Each look opens the file again, which gets past caches. */
static int take(const char *store)
{
	struct record first = { 0 };

	for (int look = 0; look < 2 * STALE_LOOKS; look++) {
		int is_new;
		const int fd = open_file(store, &is_new);

		if (fd < 0 && errno != ENOENT)
			return 0;
		const struct record now = read_record(fd);
		const int is_ours = is_new || now.side == holder.side, is_foreign = !is_ours && now.side != 0;

		if (is_ours && hold(fd))
			return 0;
		if (look == 0)
			first = now;
		const int shares_locks = is_foreign && sees_lock_of(fd, now.side);
		const int is_alive = is_foreign && memcmp(&now, &first, sizeof now) != 0;
		const int takes_over = look == STALE_LOOKS && !shares_locks && !is_alive;

		if (takes_over)
			(void)write_record(fd);
		if (fd >= 0)
			close(fd);
		if (shares_locks || is_alive)
			return !shares_locks;
		/* The other side may be restarting right now. The longer wait lets it overwrite our record, and win. */
		poll(NULL, 0, takes_over ? BEAT_MS : LOOK_MS);
	}
	return 0;
}

int holder_take(const char *store, char *message, size_t message_cap)
{
	if (locate(store) != 0 || !take(store))
		return 0;
	snprintf(message, message_cap,
		 "%s: the store is in use on the other side of a shared folder, such as in a container or on its host, "
		 "and locks do not reach there; run this on that side, keep the store in a volume, or connect to its "
		 "scheduler by address (dtss://HOST:PORT); an automatic scheduler exits soon after its last client",
		 store);
	return DTSS_E_BUSY;
}

void holder_release(void)
{
	pthread_mutex_lock(&holder.lock);
	if (holder.fd >= 0) {
		(void)lock_side(holder.fd, F_UNLCK); /* Otherwise two that leave together would each see the other. */
		const uint64_t side = read_record(holder.fd).side;

		if ((side == 0 || side == holder.side) && lock_side(holder.fd, F_WRLCK) && is_in_place(holder.fd))
			unlink(holder.path); /* Safe to delete: it holds no data, and no other process is using it. */
		close(holder.fd);
	}
	holder.fd = -1;
	pthread_mutex_unlock(&holder.lock);
}
