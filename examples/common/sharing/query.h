/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SHARING_QUERY_H
#define COMMON_SHARING_QUERY_H

#define QUERY_RESPONSE_CAP 2048

/*
 * Sends a GET request without a token on a new connection to a store's socket, and writes the start of the HTTP response as a
 * string. It waits at most timeout_ms for each part. Returns 0, or -1 if there is no response. The caller closes the connection.
 */
int query_scheduler(int connection, const char *path, int timeout_ms, char ret_response[QUERY_RESPONSE_CAP]);

#endif
