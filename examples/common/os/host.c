/* SPDX-License-Identifier: MIT */
#include "common/os/host.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __APPLE__
#include <mach-o/dyld.h>
#include <sys/sysctl.h>
#include <uuid/uuid.h>
#else
#include <sys/auxv.h>
#include <sys/sysmacros.h>
#include "common/statx.h"
#endif
#include "common/files.h"

ssize_t host_machine_id(char ret_id[HOST_ID_CAP])
{
#ifdef __APPLE__
	uuid_t id;

	if (gethostuuid(id, &(struct timespec){ .tv_sec = 1 }) != 0)
		return -1;
	uuid_unparse(id, ret_id);
	return (ssize_t)strlen(ret_id);
#else
	return file_head("/etc/machine-id", ret_id, HOST_ID_CAP);
#endif
}

ssize_t host_boot_id(char ret_id[HOST_ID_CAP])
{
#ifdef __APPLE__
	size_t len = HOST_ID_CAP;

	return sysctlbyname("kern.bootsessionuuid", ret_id, &len, NULL, 0) == 0 ? (ssize_t)strnlen(ret_id, len) : -1;
#else
	return file_head("/proc/sys/kernel/random/boot_id", ret_id, HOST_ID_CAP);
#endif
}

#ifdef DTSS_PORTABLE

int host_file_of(const char *path, struct host_file *ret_file)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return -1;
	*ret_file = (struct host_file){ major(st.st_dev), minor(st.st_dev), st.st_ino, 0, 0, 0 };
#ifdef __APPLE__
	ret_file->birth_s = (uint64_t)st.st_birthtimespec.tv_sec;
	ret_file->birth_ns = (uint64_t)st.st_birthtimespec.tv_nsec;
	ret_file->has_birth = st.st_birthtimespec.tv_sec > 0;
#endif
	return 0;
}

int host_program(char *ret_path, size_t cap)
{
	char real[PATH_MAX];
#ifdef __APPLE__
	char buffer[PATH_MAX];
	const char *started = _NSGetExecutablePath(buffer, &(uint32_t){ sizeof buffer }) == 0 ? buffer : NULL;
#else
	const char *started = (const char *)getauxval(AT_EXECFN); /* NOLINT(performance-no-int-to-ptr) */
#endif

	return started && realpath(started, real) && (size_t)snprintf(ret_path, cap, "%s", real) < cap ? 0 : -1;
}

#else

int host_file_of(const char *path, struct host_file *ret_file)
{
	struct statx st;

	if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) < 0)
		return -1;
	*ret_file = (struct host_file){ .device_major = st.stx_dev_major,
					.device_minor = st.stx_dev_minor,
					.inode = st.stx_ino,
					.birth_s = (uint64_t)st.stx_btime.tv_sec,
					.birth_ns = st.stx_btime.tv_nsec,
					.has_birth = (st.stx_mask & STATX_BTIME) != 0 };
	return 0;
}

int host_program(char *ret_path, size_t cap)
{
	const ssize_t len = readlink("/proc/self/exe", ret_path, cap);

	if (len <= 0 || (size_t)len == cap)
		return -1;
	ret_path[len] = '\0';
	return 0;
}

#endif
