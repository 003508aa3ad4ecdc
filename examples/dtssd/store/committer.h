/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_COMMITTER_H
#define DTSSD_COMMITTER_H

#include <dtss.h>

/*
 * Puts a store in the place of *store, which answers at the next poll, that makes large commits in a thread of its own: the
 * scheduler serves requests meanwhile. Without memory or a thread *store stays as it is.
 */
void committer_open(struct dtss_store **store);

#endif
