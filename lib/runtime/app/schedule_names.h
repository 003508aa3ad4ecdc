/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUNTIME_APP_SCHEDULE_NAMES_H
#define DTSS_RUNTIME_APP_SCHEDULE_NAMES_H

#include "runtime/app/app.h"

/*
 * The schedules that an app has stored under the names of their jobs. That is the default name, so the app remembers their
 * definitions, to keep a second schedule of the same job from replacing the first. The functions take the app's lock.
 */

/*
 * Remembers the definition, whose task has passed dtss_spec_check(). Returns 1 if the name was free, and 0 if it has this very
 * definition. Fails as app_fail() does, with DTSS_E_CONFLICT if the name has another definition, or with DTSS_E_NOMEM.
 */
int app_schedule_name_take(struct dtss_app *app, const struct dtss_schedule *schedule);
/* Forgets the definition of this name, if there is one. */
void app_schedule_name_release(struct dtss_app *app, const char *name);
/* Frees all definitions, without the lock. No other thread may use the app. */
void app_schedule_names_free(struct dtss_app *app);

#endif
