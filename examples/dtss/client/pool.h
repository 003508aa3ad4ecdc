/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_POOL_H
#define DTSS_CLIENT_POOL_H

#include <curl/curl.h>

/* The connections that the requests of a process share. Only the requests that follow a live task have their own. */

/* Returns the multi handle that keeps them, or NULL without memory. Remove your easy handles from it before the next call. */
CURLM *pool_multi(void);
/* Makes the next pool_multi() close them all. After a failure, the idle ones may lead to the same silent scheduler. */
void pool_discard(void);
void pool_close(void);

#endif
