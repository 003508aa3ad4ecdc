/* SPDX-License-Identifier: MIT */
#include "dtssd/base/file_owner.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#ifndef DTSS_PORTABLE
#include <sys/fsuid.h>
#endif
#include "common/limits.h"
#include "common/log.h"

#define NO_GROUP 65534

static uid_t adopted; /* the owner of the store that root is serving, or 0 */

#ifdef DTSS_PORTABLE

int file_owner_become(const char *file)
{
	struct stat st;

	if (geteuid() != 0 || stat(file, &st) != 0 || st.st_uid == 0)
		return 0;
	log_line(LOG_ERROR, "%s: sharing another user's store as root needs Linux; run dtssd as its owner", file);
	errno = EACCES;
	return -1;
}

int file_owner_adopt(const char *file)
{
	return file_owner_become(file);
}

void file_owner_enter(void)
{
}

void file_owner_leave(void)
{
}

#else

/* data 0.2: it left these files to root. The owner may control the directory, so links are left alone. */
static void return_files(const char *file, uid_t user, gid_t group)
{
	static const char *const suffixes[] = { ".lock", ".log", ".outboxes", ".outboxes.db" };
	char path[PATH_LEN_MAX + 16];
	struct stat st;

	for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
		int fd;

		snprintf(path, sizeof path, "%s%s", file, suffixes[i]);
		fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
		if (fd < 0)
			continue;
		if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1 && st.st_uid == 0)
			(void)!fchown(fd, user, group); /* Opening the file fails later if this does. */
		close(fd);
	}
}

static void directory_of(const char *file, char ret_directory[PATH_LEN_MAX])
{
	snprintf(ret_directory, PATH_LEN_MAX, "%.*s/", (int)(strrchr(file, '/') - file), file);
}

/* This checks the real user, not the effective one. */
static int can_use(const char *file)
{
	char directory[PATH_LEN_MAX];

	directory_of(file, directory);
	return access(directory, R_OK | W_OK | X_OK) == 0 && access(file, R_OK | W_OK) == 0;
}

int file_owner_become(const char *file)
{
	const struct passwd *user;
	struct stat st;
	gid_t group;

	if (geteuid() != 0 || stat(file, &st) != 0 || st.st_uid == 0)
		return 0;
	user = getpwuid(st.st_uid);
	if (user)
		group = user->pw_gid;
	else
		group = st.st_gid ? st.st_gid : NO_GROUP;
	if ((user ? initgroups(user->pw_name, group) : setgroups(0, NULL)) != 0 || setresgid(group, -1, -1) != 0 ||
	    setresuid(st.st_uid, -1, -1) != 0)
		return 0;   /* Some containers do not allow root to change its user. */
	if (!can_use(file)) /* The owner cannot use the store here, so there is nobody to lock out. */
		return setresuid(0, -1, -1) == 0 ? setresgid(getegid(), -1, -1) : -1;
	return_files(file, st.st_uid, group);
	return setresgid(group, group, group) == 0 ? setresuid(st.st_uid, st.st_uid, st.st_uid) : -1;
}

/* Root's groups would make access() succeed, so the directory has to be the owner's or open to everybody. */
static int owns_directory(const char *file, uid_t user)
{
	char directory[PATH_LEN_MAX];
	struct stat st;

	directory_of(file, directory);
	return stat(directory, &st) == 0 && (st.st_uid == user || (st.st_mode & S_IWOTH));
}

int file_owner_adopt(const char *file)
{
	struct stat st;

	if (getuid() != 0 || geteuid() != 0 || stat(file, &st) != 0 || st.st_uid == 0 ||
	    !owns_directory(file, st.st_uid) || setresuid(st.st_uid, -1, -1) != 0)
		return 0;
	if (can_use(file))
		adopted = st.st_uid;
	(void)!setresuid(0, -1, -1); /* An effective user of root may always do this. */
	if (adopted != 0)
		return_files(file, st.st_uid, st.st_gid);
	return 0;
}

void file_owner_enter(void)
{
	if (adopted != 0)
		(void)setfsuid(adopted);
}

void file_owner_leave(void)
{
	int error = errno;

	if (adopted != 0)
		(void)setfsuid(0);
	errno = error;
}

#endif

uid_t file_owner_adopted(void)
{
	return adopted;
}
