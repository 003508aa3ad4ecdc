/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_SQLITE_SETTINGS_H
#define DTSS_STORE_SQLITE_SETTINGS_H

#include <dtss/retention.h>
#include "store/sqlite/sqlite.h"

/* Drops the saved retention rules if the last release may have had others since. Returns an SQLite result code. */
int sqlite_settings_drop_outdated(struct sqlite_store *s);
/* Implements dtss_sqlite_setting_get(). */
int sqlite_setting_get(struct sqlite_store *s, const char *name, char *ret_value, size_t cap);
/* Implements dtss_sqlite_setting_set(). If the value changes, it also commits the open transaction. */
int sqlite_setting_set(struct sqlite_store *s, const char *name, const char *value);

#endif
