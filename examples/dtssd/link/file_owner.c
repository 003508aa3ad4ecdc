/* SPDX-License-Identifier: MIT */
#include "dtssd/link/file_owner.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/limits.h"

#define NO_GROUP 65534

/* Release 0.2 left these files to root. The owner may control the directory, so links are left alone. */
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

int file_owner_become(const char *file)
{
	char directory[PATH_LEN_MAX];
	const struct passwd *user;
	struct stat st;
	gid_t group;
	int usable;

	if (geteuid() != 0 || stat(file, &st) != 0 || st.st_uid == 0)
		return 0;
	user = getpwuid(st.st_uid);
	group = user ? user->pw_gid : st.st_gid ? st.st_gid : NO_GROUP;
	if ((user ? initgroups(user->pw_name, group) : setgroups(0, NULL)) != 0 || setresgid(group, -1, -1) != 0 ||
	    setresuid(st.st_uid, -1, -1) != 0)
		return 0; /* Some containers do not allow root to change its user. */
	snprintf(directory, sizeof directory, "%.*s/", (int)(strrchr(file, '/') - file), file);
	usable = access(directory, R_OK | W_OK | X_OK) == 0 && access(file, R_OK | W_OK) == 0; /* for the real user */
	if (!usable) /* The owner cannot use the store here, so there is nobody to lock out. */
		return setresuid(0, -1, -1) == 0 ? setresgid(getegid(), -1, -1) : -1;
	return_files(file, st.st_uid, group);
	return setresgid(group, group, group) == 0 ? setresuid(st.st_uid, st.st_uid, st.st_uid) : -1;
}
