/* SPDX-License-Identifier: MIT */
#include "dtssd/base/http_mode.h"

#include "common/limits.h"

#ifndef DTSS_PORTABLE
unsigned http_mode_flags(void)
{
	return MHD_USE_EPOLL;
}

unsigned http_mode_descriptors(unsigned wanted)
{
	return wanted;
}

void http_mode_enlist(struct MHD_Daemon *daemon, struct wait_list *list)
{
	wait_list_add(list, MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, POLLIN);
}
#else
unsigned http_mode_flags(void)
{
	return MHD_NO_FLAG;
}

unsigned http_mode_descriptors(unsigned wanted)
{
	return wanted < FD_SETSIZE - HTTP_FILES_KEPT ? wanted : FD_SETSIZE - HTTP_FILES_KEPT;
}

void http_mode_enlist(struct MHD_Daemon *daemon, struct wait_list *list)
{
	fd_set reads, writes, errors;
	MHD_socket last = -1;

	FD_ZERO(&reads);
	FD_ZERO(&writes);
	FD_ZERO(&errors);
	if (MHD_get_fdset2(daemon, &reads, &writes, &errors, &last, FD_SETSIZE) != MHD_YES)
		list->is_incomplete = 1;
	for (int fd = 0; fd <= last; fd++) {
		int events = FD_ISSET(fd, &reads) ? POLLIN : 0;

		if (FD_ISSET(fd, &writes))
			events |= POLLOUT;
		if (events)
			wait_list_add(list, fd, (short)events);
	}
}
#endif
