/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_PROXY_WORKER_H
#define DTSSD_PROXY_WORKER_H

#include <dtss.h>

#define LEASE_TAG "dtss:leases" /* marks the workers that are proxies */

/* Returns 1 if the worker stands for a client of the lease API; see lease/proxy.h. */
int worker_is_proxy(const struct dtss_worker_view *worker);

#endif
