/* SPDX-License-Identifier: MIT */
#include "dtss/client/pool.h"

#include <unistd.h>
#include "dtss/base/bounds.h"

static CURLM *multi;
static pid_t owner;
static int is_discarded;

CURLM *pool_multi(void)
{
	if (is_discarded || owner != getpid())
		pool_close();
	if (!multi && (multi = curl_multi_init()))
		(void)curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, (long)POOL_CONNECTIONS_MAX);
	return multi;
}

void pool_discard(void)
{
	is_discarded = 1;
}

void pool_close(void)
{
	if (multi && owner == getpid()) /* A forked child must not end its parent's TLS sessions. */
		(void)curl_multi_cleanup(multi);
	multi = NULL;
	owner = getpid();
	is_discarded = 0;
}
