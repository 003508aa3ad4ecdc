/* SPDX-License-Identifier: MIT */
#include "dtssd/config/kept.h"

#include <dtss/retention.h>
#include <stdlib.h>
#include "common/kept_settings.h"
#include "dtssd/config/retention.h"

#define RESET_ADVICE "is saved in the store; to reset it, set %s = " SETTING_DEFAULT " in the --config file"

struct limit {
	const char *name;
	uint64_t value, fallback;
};

#define LIMIT_OF_S(name, member, fallback) { name, s->member, fallback },
#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

/* fallback applies if the store has no value, and may be NULL. */
static int inherit(struct settings *s, struct dtss_store *store, const char *name, const char *fallback,
		   struct problem *p)
{
	char *value;
	int rc;

	if (settings_given(s, name))
		return 0;
	value = malloc(KEPT_VALUE_CAP);
	rc = value ? dtss_sqlite_setting_get(store, name, value, KEPT_VALUE_CAP) : DTSS_E_NOMEM;
	if (rc == 0)
		rc = settings_inherit(s, name, value, p);
	else if (rc == DTSS_E_NOT_FOUND)
		rc = fallback ? settings_inherit(s, name, fallback, p) : 0;
	else if (rc == DTSS_E_UNSUPPORTED)
		rc = 0;
	else
		rc = problem_set(p, rc, "cannot read the setting %s from the store: %s", name, dtss_strerror(rc));
	free(value);
	return rc;
}

/* Returns 1 if the store has the value now. */
static int save(struct dtss_store *store, const char *name, const char *value)
{
	const int rc = dtss_sqlite_setting_set(store, name, value);

	if (rc != 0 && rc != DTSS_E_UNSUPPORTED)
		log_line(LOG_WARNING, "cannot save the setting %s in the store: %s", name, dtss_strerror(rc));
	return rc == 0;
}

/* Programs that cannot apply saved rules follow the mark, and keep everything. */
static void save_retention(const struct settings *s, struct keeper *keeper)
{
	const int keeps_more = retention_exceeds_default(s);
	const char *rules = s->keep ? s->keep : SETTING_DEFAULT;

	if (save(keeper_store(keeper), KEEP_SETTING, keeps_more ? rules : NULL))
		keeper_save_mark(keeper, keeps_more);
}

int kept_settings_merge(struct settings *s, struct keeper *keeper, struct problem *p)
{
	const struct limit limits[] = { KEPT_LIMITS(LIMIT_OF_S) };
	struct dtss_store *store = keeper_store(keeper);
	const int is_marked = keeper_mark(keeper, dtss_now()) == KEEPER_CONFIGURED;
	/* An application marks its store, but saves no rules. data 0.9: neither did dtssd. */
	int rc = inherit(s, store, KEEP_SETTING, is_marked ? KEEP_FOREVER : NULL, p);

	for (size_t i = 0; i < LENGTH(limits) && rc == 0; i++) {
		const struct limit *limit = &limits[i];
		const struct dtss_setting *given = settings_given(s, limit->name);

		if (given)
			(void)save(store, limit->name, limit->value > limit->fallback ? given->value : NULL);
		else
			rc = inherit(s, store, limit->name, NULL, p);
	}
	if (rc == 0 && retention_is_given(s))
		save_retention(s, keeper);
	return rc;
}

void kept_settings_log(const struct settings *s)
{
	const struct limit limits[] = { KEPT_LIMITS(LIMIT_OF_S) };

	if (s->keep && !settings_given(s, KEEP_SETTING))
		log_line(LOG_INFO, KEEP_SETTING " = %s " RESET_ADVICE, s->keep, KEEP_SETTING);
	for (const struct limit *limit = limits; limit < limits + LENGTH(limits); limit++)
		if (limit->value != 0 && !settings_given(s, limit->name))
			log_line(LOG_INFO, "%s = %llu " RESET_ADVICE, limit->name, (unsigned long long)limit->value,
				 limit->name);
}
