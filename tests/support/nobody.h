/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_NOBODY_H
#define TESTS_SUPPORT_NOBODY_H

#define NOBODY_URL_MAX 64

/* A port on loopback that is the test's own, and that refuses connections until the descriptor is closed. */
int nobody_open(char url[NOBODY_URL_MAX]);

/*
 * A port on loopback for a server that the test restarts. No other socket gets the port while the server is down, and it
 * refuses connections then. The reservation lasts until the test's process exits.
 */
unsigned nobody_reserve_port(void);

#endif
