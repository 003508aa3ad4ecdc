/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/online.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/files.h"
#include "common/log.h"

void online_report(int is_online)
{
	static int reported = -1; /* The file may be left from before a re-execution. */
	const char *path;

	if (is_online == reported)
		return;
	reported = is_online;
	path = env_value(ONLINE_VARIABLE);
	if (path && !is_online)
		(void)unlink(path); /* Safe to delete: it is this agent's empty marker. */
	else if (path && mknod(path, S_IFREG | 0644, 0) != 0 && errno != EEXIST)
		log_line(LOG_WARNING, "cannot create %s: %s", path, strerror(errno));
}
