/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_FILE_SOCKET_H
#define DTSS_CLIENT_FILE_SOCKET_H

#include <curl/curl.h>
#include "common/sharing/near.h"

/* Directs a request to the socket of a store file. near must outlive the request. Returns 0, or -1. */
int file_socket_use(CURL *easy, const struct near *near);

#endif
