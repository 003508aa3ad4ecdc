/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CA_COPY_H
#define AGENT_CA_COPY_H

#include "common/problem.h"

/*
 * Replaces the file "to" with one that every user can read, and that has the certificates of the PEM file "from". Anything
 * else, such as a private key, is left out. Returns 0, or a negative DTSS_E_* with the problem.
 */
int ca_copy(const char *from, const char *to, struct problem *p);

#endif
