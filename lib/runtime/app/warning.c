/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "runtime/app/app.h"

/* Each thread keeps the warnings about its last submission, until it exits. */
static pthread_once_t app_warnings_once = PTHREAD_ONCE_INIT;
static pthread_key_t app_warnings_key;
static int app_warnings_have_key;

static void app_warnings_create_key(void)
{
	app_warnings_have_key = pthread_key_create(&app_warnings_key, free) == 0;
}

static struct hub_warnings *app_warnings_get(void)
{
	(void)pthread_once(&app_warnings_once, app_warnings_create_key);
	return app_warnings_have_key ? pthread_getspecific(app_warnings_key) : NULL;
}

void app_warnings_set(struct hub_warnings *warnings)
{
	hub_warnings_free(app_warnings_get());
	if (!app_warnings_have_key || pthread_setspecific(app_warnings_key, warnings) != 0)
		hub_warnings_free(warnings);
}

const struct dtss_warning *dtss_app_warning(size_t i)
{
	const struct hub_warnings *warnings = app_warnings_get();

	return warnings != NULL && i < warnings->count ? &warnings->all[i] : NULL;
}
