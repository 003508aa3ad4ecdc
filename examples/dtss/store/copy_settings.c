/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy_settings.h"

#include <dtss/retention.h>
#include <string.h>
#include "common/kept_settings.h"

#ifdef WITH_SQLITE

#define NAME_OF(name, member, fallback) name,
static const char *const names[] = { KEEP_SETTING, KEPT_LIMITS(NAME_OF) };
#define NAME_COUNT (sizeof names / sizeof names[0])

int copy_load_settings(struct copy_store *source, int has_mark)
{
	static struct dtss_setting settings[NAME_COUNT];
	static char values[NAME_COUNT][KEPT_VALUE_CAP];

	source->settings = settings;
	source->setting_count = 0;
	for (size_t i = 0; i < NAME_COUNT; i++) {
		const int rc = dtss_sqlite_setting_get(source->store, names[i], values[i], sizeof values[i]);

		if (rc != 0 && rc != DTSS_E_NOT_FOUND) {
			say("%s: cannot read the setting %s: %s", source->name, names[i], dtss_strerror(rc));
			return -1;
		}
		if (rc == 0)
			settings[source->setting_count++] = (struct dtss_setting){ names[i], values[i] };
		else if (has_mark && strcmp(names[i], KEEP_SETTING) == 0)
			settings[source->setting_count++] = (struct dtss_setting){ KEEP_SETTING, KEEP_FOREVER };
	}
	return 0;
}

int copy_save_setting(struct copy_store *target, const struct dtss_setting *setting)
{
	size_t i = 0;
	int rc;

	while (i < NAME_COUNT && strcmp(names[i], setting->name) != 0)
		i++;
	if (i == NAME_COUNT)
		return 0;
	rc = dtss_sqlite_setting_set(target->store, setting->name, setting->value);
	if (rc == 0 && strcmp(setting->name, KEEP_SETTING) == 0)
		rc = dtss_sqlite_mark_retention(target->store, 1);
	if (rc != 0)
		say("%s: cannot save the setting %s: %s", target->name, setting->name, dtss_strerror(rc));
	return rc == 0 ? 1 : -1;
}

#else

/* Every store that such a build can open is shared. */
int copy_load_settings(struct copy_store *source, int has_mark)
{
	(void)source, (void)has_mark;
	return 0;
}

int copy_save_setting(struct copy_store *target, const struct dtss_setting *setting)
{
	(void)target, (void)setting;
	return 0;
}

#endif
