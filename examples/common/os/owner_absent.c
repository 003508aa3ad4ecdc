/* SPDX-License-Identifier: MIT */
/* A portable build has this file in place of owner.c: only Linux reports the owner of a TCP connection. */
#include "common/owner.h"

void owners_open(struct owners *o, int listen_fd)
{
	(void)listen_fd;
	owners_close(o);
}

void owners_close(struct owners *o)
{
	*o = (struct owners){ OWNER_UNTOLD, -1, 0 };
}

int owners_find(struct owners *o, int fd, uid_t *ret_uid)
{
	(void)o;
	(void)fd;
	*ret_uid = (uid_t)-1;
	return -1;
}
