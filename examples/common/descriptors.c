/* SPDX-License-Identifier: MIT */
#include "common/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#ifndef DTSS_PORTABLE
#include <sys/syscall.h>
#endif

#define DESCRIPTORS_MAX 1048576 /* the kernel's default ceiling; containers often have a limit of a billion */

void descriptors_close(int first, int last)
{
	struct rlimit limit;
	int end = DESCRIPTORS_MAX;

	if (first > last)
		return;
#ifdef SYS_close_range
	if (syscall(SYS_close_range, first, last, 0) == 0) /* It was added in Linux 5.9. */
		return;
#endif
	if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < DESCRIPTORS_MAX)
		end = (int)limit.rlim_cur;
	for (int fd = first; fd <= last && fd < end; fd++)
		close(fd);
}

/* On macOS, fsync() leaves the data in the drive's cache. Some file systems there support nothing stronger. */
int descriptor_sync(int fd)
{
#ifdef F_FULLFSYNC
	const int result = fcntl(fd, F_FULLFSYNC);

	if (result == 0 || errno == EIO || errno == ENOSPC)
		return result;
#endif
	return fsync(fd);
}

#ifdef DTSS_PORTABLE

static int close_after_failure(int fd)
{
	const int error = errno;

	close(fd);
	errno = error;
	return -1;
}

/* The mode is always set, because on macOS an accepted socket inherits that of its listener. */
static int set_flags(int fd, enum descriptor_mode mode)
{
	if (fcntl(fd, F_SETFD, FD_CLOEXEC) != 0)
		return -1;
	return fcntl(fd, F_SETFL, mode == DESCRIPTOR_NONBLOCKING ? O_NONBLOCK : 0);
}

static int prepare(int fd, enum descriptor_mode mode)
{
	return fd < 0 || set_flags(fd, mode) == 0 ? fd : close_after_failure(fd);
}

int descriptor_socket(int family, int type, enum descriptor_mode mode)
{
	return prepare(socket(family, type, 0), mode);
}

int descriptor_accept(int listener, enum descriptor_mode mode)
{
	return prepare(accept(listener, NULL, NULL), mode);
}

int descriptor_pipe(int ends[2], enum descriptor_mode mode)
{
	if (pipe(ends) != 0)
		return -1;
	if (set_flags(ends[0], mode) == 0 && set_flags(ends[1], mode) == 0)
		return 0;
	close_after_failure(ends[0]);
	return close_after_failure(ends[1]);
}

int descriptor_dup_onto(int fd, int target)
{
	return dup2(fd, target) >= 0 && fcntl(target, F_SETFD, FD_CLOEXEC) == 0 ? target : -1;
}

int descriptor_sync_data(int fd)
{
	return descriptor_sync(fd);
}

void descriptor_start_sync(int fd)
{
	(void)fd;
}

int descriptor_reserve(int fd, int bytes)
{
	(void)fd;
	(void)bytes;
	errno = ENOTSUP;
	return -1;
}

int descriptor_directory(const char *path)
{
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

int descriptor_memory_file(const char *name)
{
	(void)name;
	errno = ENOTSUP;
	return -1;
}

#else

static int socket_flags(enum descriptor_mode mode)
{
	return SOCK_CLOEXEC | (mode == DESCRIPTOR_NONBLOCKING ? SOCK_NONBLOCK : 0);
}

int descriptor_socket(int family, int type, enum descriptor_mode mode)
{
	return socket(family, type | socket_flags(mode), 0);
}

int descriptor_accept(int listener, enum descriptor_mode mode)
{
	return accept4(listener, NULL, NULL, socket_flags(mode));
}

int descriptor_pipe(int ends[2], enum descriptor_mode mode)
{
	return pipe2(ends, O_CLOEXEC | (mode == DESCRIPTOR_NONBLOCKING ? O_NONBLOCK : 0));
}

int descriptor_dup_onto(int fd, int target)
{
	return dup3(fd, target, O_CLOEXEC);
}

int descriptor_sync_data(int fd)
{
	return fdatasync(fd);
}

void descriptor_start_sync(int fd)
{
	(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

int descriptor_reserve(int fd, int bytes)
{
	return fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, bytes);
}

int descriptor_directory(const char *path)
{
	return open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
}

int descriptor_memory_file(const char *name)
{
	return memfd_create(name, MFD_CLOEXEC);
}

#endif
