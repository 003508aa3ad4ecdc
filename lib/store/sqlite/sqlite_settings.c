/* SPDX-License-Identifier: MIT */
#include "store/sqlite/sqlite_settings.h"

#include <string.h>

/* A saved setting is a row of the table meta, so backups contain it, and a release that does not know it ignores it. */
#define SETTING_KEY "'setting:' || ?1"
#define SETTING_GET "SELECT value FROM meta WHERE key = " SETTING_KEY
#define SETTING_DIFFERS "SELECT 1 WHERE ?2 IS NOT (" SETTING_GET ")"
#define SETTING_PUT "INSERT OR REPLACE INTO meta VALUES(" SETTING_KEY ", ?2)"
#define SETTING_DROP "DELETE FROM meta WHERE key = " SETTING_KEY

/* Returns the result of the statement's first step. The caller finalizes *ret_st in any case. */
static int setting_step(struct sqlite_store *s, const char *sql, const struct dtss_setting *setting,
			sqlite3_stmt **ret_st)
{
	int rc = sqlite3_prepare_v2(s->writer, sql, -1, ret_st, NULL);

	if (rc == SQLITE_OK)
		rc = sqlite3_bind_text(*ret_st, 1, setting->name, -1, SQLITE_STATIC);
	if (rc == SQLITE_OK && setting->value != NULL)
		rc = sqlite3_bind_text(*ret_st, 2, setting->value, -1, SQLITE_STATIC);
	return rc == SQLITE_OK ? sqlite3_step(*ret_st) : rc;
}

static int setting_run(struct sqlite_store *s, const char *sql, const struct dtss_setting *setting)
{
	sqlite3_stmt *st = NULL;
	const int rc = setting_step(s, sql, setting, &st);

	(void)sqlite3_finalize(st); /* It repeats the result of the step. */
	return rc;
}

/*
 * compat 0.9: it sets the retention mark, but saves no rules, so the saved ones may be shorter than its own. This release repeats
 * the epoch as settings_epoch, and so knows whether it was the last to lead.
 *
 * Safe to delete: a store that has the mark, but no saved rules, keeps all tasks.
 */
int sqlite_settings_drop_outdated(struct sqlite_store *s)
{
	const struct dtss_setting rules = { "keep", NULL };
	uint64_t epoch = 0;
	uint32_t flags = 0;
	int rc = sqlite_number_get(s, "settings_epoch", &epoch);

	if (rc == SQLITE_OK || rc == SQLITE_DONE)
		rc = sqlite_retention_flags(s, &flags);
	if (rc != SQLITE_OK || epoch == s->head.epoch || flags != DTSS_SUMS_CONFIGURED)
		return rc;
	rc = setting_run(s, SETTING_DROP, &rules);
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int setting_copy(const char *text, char *ret_value, size_t cap)
{
	if (text == NULL)
		return DTSS_E_NOMEM;
	if (strlen(text) >= cap)
		return DTSS_E_TOO_BIG;
	memcpy(ret_value, text, strlen(text) + 1);
	return DTSS_OK;
}

int sqlite_setting_get(struct sqlite_store *s, const char *name, char *ret_value, size_t cap)
{
	sqlite3_stmt *st = NULL;
	int rc, error = sqlite_ready(s);

	if (error < 0)
		return error;
	rc = setting_step(s, SETTING_GET, &(struct dtss_setting){ name, NULL }, &st);
	if (rc == SQLITE_ROW)
		error = setting_copy((const char *)sqlite3_column_text(st, 0), ret_value, cap);
	else
		error = rc == SQLITE_DONE ? DTSS_E_NOT_FOUND : sqlite_fail(s, s->writer, rc);
	(void)sqlite3_finalize(st); /* It repeats the result of the step. */
	return error;
}

int sqlite_setting_set(struct sqlite_store *s, const char *name, const char *value)
{
	const struct dtss_setting setting = { name, value };
	int rc, error = sqlite_ready(s);

	if (error < 0)
		return error;
	rc = setting_run(s, SETTING_DIFFERS, &setting);
	if (rc != SQLITE_ROW)
		return rc == SQLITE_DONE ? DTSS_OK : sqlite_fail(s, s->writer, rc);

	error = sqlite_group_begin(s);
	if (error < 0)
		return error;
	rc = setting_run(s, value != NULL ? SETTING_PUT : SETTING_DROP, &setting);
	return rc == SQLITE_DONE ? sqlite_group_commit(s) : sqlite_group_fail(s, rc);
}
