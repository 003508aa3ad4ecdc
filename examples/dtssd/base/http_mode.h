/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_HTTP_MODE_H
#define DTSSD_HTTP_MODE_H

#include <microhttpd.h>
#include "dtssd/base/wait_list.h"

/*
 * How libmicrohttpd finds ready sockets: with epoll, or in a portable build with select(). There it closes a connection whose
 * descriptor does not fit into an fd_set.
 */
unsigned http_mode_flags(void); /* for MHD_start_daemon() */
/* Returns how many of the descriptors that are wanted for connections it can watch. */
unsigned http_mode_descriptors(unsigned wanted);
/* Makes the list's wait end when MHD_run() has work. */
void http_mode_enlist(struct MHD_Daemon *daemon, struct wait_list *list);

#endif
