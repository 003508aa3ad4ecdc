/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_LEASE_TEXT_H
#define DTSSD_API_LEASE_TEXT_H

#include <dtss.h>

/* A lease is the task, the fencing token, and checksums of the store and of the client's token, joined by hyphens. */

/* Returns the checksum of a store's identity, which may be NULL. */
uint64_t lease_store_checksum(const uint8_t *identity);
/* Reads the attempt that a lease of any store names. Returns 0, or DTSS_E_NOT_FOUND if the lease is malformed. */
int lease_attempt(const char *text, dtss_task_id *ret_task, uint64_t *ret_fence);
/* Returns 1 if the store with this identity has issued the lease, which has passed lease_attempt(). */
int lease_is_of_store(const char *text, const uint8_t *identity);

#endif
