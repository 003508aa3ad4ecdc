/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CONFIG_KEPT_H
#define DTSSD_CONFIG_KEPT_H

#include "dtssd/config/settings.h"
#include "dtssd/store/keeper.h"

/* The settings that stay with a SQLite store, so that a start without them deletes nothing that they have kept. */

/*
 * Gives s the saved value of each such setting that it lacks, and saves or removes those that it has. It does nothing for other
 * stores. No other thread may use the store during the call. Returns 0, or the problem if a saved value cannot be read. A failed
 * write is only logged, so that a full disk does not prevent a start.
 */
int kept_settings_merge(struct settings *s, struct keeper *keeper, struct problem *p);
/* Logs the values that s has received from the store. */
void kept_settings_log(const struct settings *s);

#endif
