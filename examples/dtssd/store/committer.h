/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_COMMITTER_H
#define DTSSD_COMMITTER_H

#include <dtss.h>

/*
 * Puts a store in the place of *store, which answers at the next poll, that makes large commits in a thread of its own: the
 * scheduler serves requests meanwhile. Without memory or a thread *store stays as it is, and the result is NULL.
 * The committer lives until the store is closed.
 */
struct committer *committer_open(struct dtss_store **store);
/* Returns once the thread has stopped using the wrapped store. It stays idle until the next submit. c may be NULL. */
void committer_wait(struct committer *c);

#endif
