/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_COPY_SETTINGS_H
#define DTSS_STORE_COPY_SETTINGS_H

#include "dtss/store/copy.h"

/* The settings that a SQLite store saves; see common/kept_settings.h. Both functions return -1 after reporting an error. */

/* Reads them into source->settings, which stay valid until the next call. has_mark: the store has the retention mark. */
int copy_load_settings(struct copy_store *source, int has_mark);
/* Returns 1 if it has saved the setting, and 0 if that is not one of them. */
int copy_save_setting(struct copy_store *target, const struct dtss_setting *setting);

#endif
