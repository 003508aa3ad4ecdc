/* SPDX-License-Identifier: MIT */
#include "dtss-agent/filewatch/watch_rights.h"

#include <unistd.h>
#include "dtss-agent/exec/account.h"

int watch_enter(const struct watch *watch)
{
	return watch->drop ? account_set_file_rights(watch->uid, watch->gid, watch->groups, watch->group_count) : 0;
}

void watch_leave(const struct watch *watch)
{
	if (watch->drop)
		(void)account_set_file_rights(geteuid(), getegid(), NULL, 0);
}
