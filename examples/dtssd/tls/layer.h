/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_TLS_LAYER_H
#define DTSSD_TLS_LAYER_H

#include <stdatomic.h>
#include <dtss.h>
#include "common/problem.h"

/* Both ends of a connection between Raft members or cells, as layers that any one thread can use. NULL: there is no memory. */

/* It reads the CA file for each connection, so a new file needs no restart. ca "": the system's CAs. ca must stay. */
struct dtss_layer *tls_layer_client(const char *ca);
/* Reads and writes a connected socket without TLS, and needs no handshake. */
struct dtss_layer *tls_layer_plain(int fd);
/* Returns 0, or the problem. origin is the option or variable that names the file. */
int tls_layer_check_ca(const char *origin, const char *ca, struct problem *p);
/* Returns 1 if a client's handshake has failed because none of its CAs has signed the server's certificate. */
int tls_layer_met_unknown_ca(const struct dtss_layer *layer);
/* Returns a number that identifies that unknown CA by the certificate's own claim, or 0. It proves nothing about the server. */
uint64_t tls_layer_unknown_ca_id(const struct dtss_layer *layer);
/* Borrows the port's gnutls_session_t, which is NULL without TLS. Closing the layer sets *closed. */
struct dtss_layer *tls_layer_accepted(void *session, int fd, atomic_int *closed);

#endif
