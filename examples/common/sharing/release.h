/* SPDX-License-Identifier: MIT */
#ifndef COMMON_RELEASE_H
#define COMMON_RELEASE_H

/* Compares the release of a dtssd with that of this program. Patch versions belong to the same release. */
enum release_age {
	RELEASE_UNKNOWN, /* The scheduler has not responded in time, or has closed the connection. */
	RELEASE_OLDER,
	RELEASE_NOT_OLDER
};

/* Returns 1 if text starts with the version of an earlier release, such as "0.9.0". */
int release_is_older(const char *text);
/*
 * Asks the scheduler at the other end of a new connection for its version. The request needs no token and changes nothing.
 * It waits at most timeout_ms for each part of the response. The caller closes the connection.
 */
enum release_age release_of_scheduler(int connection, int timeout_ms);

#endif
