/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include "store/sqlite/sqlite.h"

#define LOCK_CLAIM_MS 3000
#define LOCK_RETRY_MS 20
#define LOCK_SHARED_BYTE 0x40000002 /* in the range of the database that each SQLite connection locks for reading */
#define LOCK_INDEX_BYTE 128         /* likewise in PATH-shm */

/*
 * Whose a store is: who has locked PATH.lock. The lock is that of the open file, which a forked child has too, and would
 * keep when the parent is gone. So each child closes it when it begins, and leaves the rest alone: SQLite's connections
 * must not be used in a child, nor closed.
 *
 *      parent   store ── fork() ──► child   the same store, without its lock, refusing everything
 */
static pthread_mutex_t lock_guard =
	PTHREAD_MUTEX_INITIALIZER;       /* no fork comes between a lock and its place in the list */
static struct sqlite_store *lock_stores; /* of this process, and of those it was forked from */
static int lock_error;

/* ---- a store in a child ---- */

static int forked_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	(void)store;
	(void)ret_info;
	return DTSS_E_FORKED;
}

static int forked_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	(void)store;
	(void)ret_data;
	(void)ret_len;
	return DTSS_E_FORKED;
}

static int forked_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	(void)store;
	(void)op;
	(void)token;
	return DTSS_E_FORKED;
}

static int forked_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	(void)store;
	(void)ret_done;
	return 0;
}

static int forked_fd(struct dtss_store *store)
{
	(void)store;
	return -1;
}

/* It stays in the list, so that its file is known as one that this process cannot open. */
static void forked_close(struct dtss_store *store)
{
	(void)store;
}

static const struct dtss_store_ops forked_ops = { sizeof(struct dtss_store_ops),
						  "sqlite",
						  forked_info,
						  forked_load,
						  forked_submit,
						  forked_poll,
						  forked_fd,
						  forked_close };

/* ---- fork ---- */

static void lock_drop_claim(struct sqlite_store *s)
{
	if (s->claim_fd >= 0)
		(void)close(s->claim_fd); /* Nothing was written through it. */
	if (s->index_fd >= 0)
		(void)close(s->index_fd);
	s->claim_fd = s->index_fd = -1;
}

static void lock_before_fork(void)
{
	(void)pthread_mutex_lock(&lock_guard); /* it is held by no caller of fork() */
}

static void lock_in_parent(void)
{
	(void)pthread_mutex_unlock(&lock_guard);
}

static void lock_in_child(void)
{
	struct sqlite_store *s;

	for (s = lock_stores; s != NULL; s = s->next) {
		if (s->lock_fd >= 0)
			(void)close(s->lock_fd); /* the parent's lock stays */
		s->lock_fd = -1;
		lock_drop_claim(s);
		s->base.ops = &forked_ops;
	}
	(void)pthread_mutex_unlock(&lock_guard);
}

static void lock_watch(void)
{
	lock_error = pthread_atfork(lock_before_fork, lock_in_parent, lock_in_child);
}

/* ---- the lock ---- */

/* Returns the store at that path that this process has locked or inherited, or NULL. */
static const struct sqlite_store *lock_find(const char *path)
{
	const struct sqlite_store *s = lock_stores;

	while (s != NULL && strcmp(s->path, path) != 0)
		s = s->next;
	return s;
}

int dtss_sqlite_is_open(const char *path)
{
	char real[SQLITE_FILE_PATH_MAX];
	int is_open;

	(void)pthread_mutex_lock(&lock_guard);
	is_open = realpath(path, real) != NULL && lock_find(real) != NULL;
	(void)pthread_mutex_unlock(&lock_guard);
	return is_open;
}

/*
 * Locks or unlocks PATH.lock without waiting, and fails like flock(). On macOS, flock() conflicts with dtssd's locks on bytes of
 * the file, so byte 1 is locked instead. Linux keeps flock(), which also excludes the programs of earlier releases.
 */
static int lock_set(int fd, int is_locked)
{
#if (defined(DTSS_PORTABLE) || defined(__APPLE__)) && defined(F_OFD_SETLK)
	struct flock byte = { .l_type = is_locked ? F_WRLCK : F_UNLCK, .l_whence = SEEK_SET, .l_start = 1, .l_len = 1 };

	return fcntl(fd, F_OFD_SETLK, &byte);
#else
	return flock(fd, is_locked ? LOCK_EX | LOCK_NB : LOCK_UN);
#endif
}

/* *ret_fd is -1 when there is none and create is not set. */
static int lock_file(const struct sqlite_message *message, int create, int is_ours, int *ret_fd)
{
	const char *busy = is_ours ? "the store is already open in this process" :
				     "the store is in use by another process";
	char path[SQLITE_FILE_PATH_MAX + 8];
	int fd, error;

	if (snprintf(path, sizeof path, "%s.lock", message->path) < 0)
		return DTSS_E_IO;
	/* no link: two names would be one lock, or somebody else's file would be made */
	fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | (create ? O_CREAT : 0), 0600);
	if (fd < 0 && errno == ENOENT && !create)
		return DTSS_OK;
	if (fd < 0)
		return sqlite_file_say(message, "cannot create the store's lock file");
	if (lock_set(fd, 1) < 0) {
		error = errno == EWOULDBLOCK ? sqlite_say(message, DTSS_E_BUSY, "%s", busy) :
					       sqlite_file_say(message, "cannot lock the store");
		(void)close(fd);
		return error;
	}
	sqlite_beside_give(fd, message->path, 0);
	*ret_fd = fd;
	return DTSS_OK;
}

int sqlite_lock(struct sqlite_store *s, const struct sqlite_message *message, int create)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	const struct sqlite_store *other;
	int error;

	DTSS_ASSERT(s->lock_fd < 0);
	if (pthread_once(&once, lock_watch) != 0 || lock_error != 0)
		return sqlite_say(message, DTSS_E_NOMEM, "cannot open the store: out of memory");
	(void)pthread_mutex_lock(&lock_guard); /* it is held for a moment only */
	other = lock_find(s->path);
	/* SQLite goes by what it knows of a file that this process has open, and in a child that is the parent's. */
	if (other != NULL && other->base.ops == &forked_ops)
		error = sqlite_say(
			message, DTSS_E_FORKED,
			"the parent process had the store open when it forked; call exec() before opening it");
	else
		error = lock_file(message, create, other != NULL, &s->lock_fd);
	if (s->lock_fd >= 0) {
		s->claim_fd = s->index_fd = -1;
		s->next = lock_stores;
		lock_stores = s;
	}
	(void)pthread_mutex_unlock(&lock_guard);
	return error;
}

/* Returns 0 if another open file has a conflicting lock. Some systems lack this kind of lock. */
static int lock_byte(int fd, short type, off_t at)
{
#ifdef F_OFD_SETLK
	struct flock byte = { .l_type = type, .l_whence = SEEK_SET, .l_start = at, .l_len = 1 };

	return fcntl(fd, F_OFD_SETLK, &byte) == 0 || (errno != EAGAIN && errno != EACCES);
#else
	(void)fd, (void)type, (void)at;
	return 1;
#endif
}

/*
 * PATH.lock protects only one name. A file that was renamed or linked while it was in use would get a second WAL, and both would
 * be copied into it. The scheduler of a renamed file exits within a second, so it is worth waiting.
 */
int sqlite_claim(struct sqlite_store *s, const struct sqlite_message *message)
{
	struct stat st;
	int waited_ms;

	(void)pthread_mutex_lock(&lock_guard);
	lock_drop_claim(s);
	if (stat(s->path, &st) == 0 && S_ISREG(st.st_mode))
		s->claim_fd = open(s->path, O_RDWR | O_CLOEXEC); /* Opening the store reports a failure. */
	(void)pthread_mutex_unlock(&lock_guard);
	for (waited_ms = 0; s->claim_fd >= 0 && !lock_byte(s->claim_fd, F_WRLCK, 0); waited_ms += LOCK_RETRY_MS) {
		if (waited_ms >= LOCK_CLAIM_MS)
			return sqlite_say(
				message, DTSS_E_BUSY,
				"the store is in use through another path to the same file, such as a hard link");
		(void)poll(NULL, 0, LOCK_RETRY_MS);
	}
	return DTSS_OK;
}

/*
 * A process loses SQLite's locks on a file when it closes any descriptor of that file. Another program would then take itself for
 * the only user, and would reset the index or delete the WAL. These locks belong to their descriptors, so they last.
 */
void sqlite_pin(struct sqlite_store *s, int is_connected)
{
	char path[SQLITE_NAME_MAX];
	struct stat st;

	if (s->lock_fd < 0)
		return;
	(void)pthread_mutex_lock(&lock_guard);
	if (is_connected && (s->index_fd < 0 || (fstat(s->index_fd, &st) == 0 && st.st_nlink == 0))) {
		if (s->index_fd >= 0)
			(void)close(s->index_fd);
		(void)snprintf(path, sizeof path, "%s-shm", s->path);
		s->index_fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	}
	/* Where these fail, sqlite_moved_check() still notices a deleted WAL. */
	(void)lock_byte(s->claim_fd, is_connected ? F_RDLCK : F_UNLCK, LOCK_SHARED_BYTE);
	(void)lock_byte(s->index_fd, is_connected ? F_RDLCK : F_UNLCK, LOCK_INDEX_BYTE);
	(void)pthread_mutex_unlock(&lock_guard);
}

void sqlite_unlock(struct sqlite_store *s)
{
	struct sqlite_store **link = &lock_stores;

	if (s->lock_fd < 0)
		return;
	(void)pthread_mutex_lock(&lock_guard);
	while (*link != s)
		link = &(*link)->next;
	*link = s->next;
	lock_drop_claim(s);
	(void)lock_set(s->lock_fd, 0); /* A new child may not have closed its copy of the descriptor yet. */
	(void)close(s->lock_fd);       /* nothing was written to it */
	s->lock_fd = -1;
	(void)pthread_mutex_unlock(&lock_guard);
}
