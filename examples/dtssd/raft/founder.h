/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RAFT_FOUNDER_H
#define DTSSD_RAFT_FOUNDER_H

struct settings;
struct tls;

/*
 * Call before the store is opened. If that would start a new Raft cluster, this first checks for a few seconds that no
 * existing cluster has a member at this scheduler's URL. Returns 0, or -1 after it has logged an error.
 */
int raft_founder_check(const struct settings *settings, const struct tls *tls, int listen_fd, const char *url);

#endif
