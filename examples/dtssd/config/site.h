/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SITE_H
#define DTSSD_SITE_H

#include <dtss.h>

/*
 * A site is a hash of where a scheduler finds its store: the machine ID, and the store's file, directory or address without
 * the password. It stays the same across restarts, and it differs for a copy of the store.
 */
#define SITE_LEN 12
#define SITE_MARK '@' /* precedes the site in the name of a member */

struct settings;

/* Returns ret_site. file is the real path of a SQLite store, or "". A Raft member's directory need not exist yet. */
char *site_of_store(char ret_site[SITE_LEN + 1], const struct settings *settings, const char *file);
/* Returns 1 and the site, or 0 if the name of the member has none. */
int site_of_member(char ret_site[SITE_LEN + 1], const struct dtss_member *member);

#endif
