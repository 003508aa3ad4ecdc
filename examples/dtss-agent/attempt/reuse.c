/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/reuse.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "common/statx.h"
#include "dtss-agent/attempt/attempt.h"

/* Only a control group proves that no process is left. Containers and dependencies add files to the directory. */
static int reuse_applies(const struct attempt *a)
{
	return a->kin.cgroup[0] && a->heritage.place && !a->heritage.parts && !a->container;
}

static int inode_read(const char *path, struct reuse_inode *ret_inode)
{
	struct statx st;

	if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &st) < 0)
		return -1;
	*ret_inode = (struct reuse_inode){ st.stx_ino,   st.stx_mode, st.stx_uid,        st.stx_gid,
					   st.stx_nlink, st.stx_size, st.stx_attributes, llistxattr(path, NULL, 0) };
	return 0;
}

static int inodes_read(const char *place, struct reuse_inode ret_inodes[2])
{
	char path[PATH_LEN_MAX];

	snprintf(path, sizeof path, "%s/steps", place);
	return inode_read(place, &ret_inodes[0]) < 0 ? -1 : inode_read(path, &ret_inodes[1]);
}

static int has_only_socket(const char *place)
{
	DIR *dir = opendir(place);
	const struct dirent *entry;
	int is_alone = 1;

	if (!dir)
		return 0;
	errno = 0;
	while (is_alone && (entry = readdir(dir)))
		is_alone = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
			   strcmp(entry->d_name, "steps") == 0;
	is_alone &= errno == 0;
	closedir(dir);
	return is_alone;
}

/* A connection that was never accepted could carry a request of the previous task. */
static int reuse_is_clean(const struct reuse *r, const char *place)
{
	struct pollfd pending = { .fd = r->socket, .events = POLLIN };
	struct reuse_inode now[2];

	return inodes_read(place, now) == 0 && memcmp(now, r->fresh, sizeof now) == 0 && has_only_socket(place) &&
	       poll(&pending, 1, 0) == 0;
}

/* Returns the last match, which is the oldest and so the next to be removed. */
static struct attempt *reuse_find(struct attempt *list, const struct account *account)
{
	struct attempt *found = NULL;

	for (; list; list = list->next)
		if (list->state == ATTEMPT_ENDED && list->reuse.socket >= 0 && list->spawn.account == account)
			found = list;
	return found;
}

/*
 * The check follows the rename, because until then the previous task's paths are valid.
 * Safe to overwrite: rename() replaces at most an empty directory.
 */
int reuse_take(struct attempt *a, const struct attempts *all)
{
	struct attempt *from = reuse_find(all->forgotten, a->spawn.account);
	int fd;

	if (!from)
		from = reuse_find(all->first, a->spawn.account);
	if (!from || !reuse_applies(a) || rename(from->heritage.place, a->heritage.place) < 0)
		return -1;
	if (!reuse_is_clean(&from->reuse, a->heritage.place)) {
		(void)rename(a->heritage.place, from->heritage.place); /* If this fails, so does heritage_make(). */
		reuse_fini(from);
		return -1;
	}
	fd = from->reuse.socket;
	from->reuse.socket = -1;
	from->heritage.made = 0;
	a->reuse = from->reuse;
	a->heritage.made = 1;
	a->heritage.own = -1;
	return fd;
}

/* A change to an inherited access control list would not show in the length of the attributes' names. */
void reuse_note(struct attempt *a)
{
	a->reuse.is_possible = reuse_applies(a) && inodes_read(a->heritage.place, a->reuse.fresh) == 0 &&
			       lgetxattr(a->heritage.place, "system.posix_acl_default", NULL, 0) < 0;
}

void reuse_fini(struct attempt *a)
{
	char path[PATH_LEN_MAX];

	if (a->reuse.socket < 0)
		return;
	close(a->reuse.socket);
	a->reuse.socket = -1;
	snprintf(path, sizeof path, "%s/steps", a->heritage.place);
	(void)unlink(path); /* Safe to delete: it is our socket in the attempt's own directory. */
}
