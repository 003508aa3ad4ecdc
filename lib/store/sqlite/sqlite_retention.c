/* SPDX-License-Identifier: MIT */
#include "store/sqlite/sqlite.h"

/*
 * The row "kept" of the table meta exempts a file from the default retention. It holds no rule; dtssd saves its rules as a
 * setting. Releases before 0.9 treat every value but 0 as "keep everything".
 */
#define RETENTION_KEY "kept"

enum retention_mark {
	RETENTION_UNMARKED = 0,
	RETENTION_KEPT = 1,      /* data 0.1: the store predates retention. This mark is never changed. */
	RETENTION_CONFIGURED = 2 /* The owner's scheduler keeps more than the default. */
};

int sqlite_retention_flags(struct sqlite_store *s, uint32_t *ret_flags)
{
	uint64_t mark = RETENTION_UNMARKED;
	const int rc = sqlite_number_get(s, RETENTION_KEY, &mark);

	if (rc != SQLITE_OK && rc != SQLITE_DONE)
		return rc;
	if (mark == RETENTION_UNMARKED)
		*ret_flags = 0;
	else
		*ret_flags = mark == RETENTION_CONFIGURED ? DTSS_SUMS_CONFIGURED : DTSS_SUMS_KEPT;
	return SQLITE_OK;
}

int sqlite_retention_keep_all(struct sqlite_store *s)
{
	return sqlite_number_put(s, RETENTION_KEY, RETENTION_KEPT);
}

int sqlite_retention_mark(struct sqlite_store *s, int is_configured)
{
	const uint32_t wanted = is_configured ? DTSS_SUMS_CONFIGURED : 0;
	uint32_t flags = 0;
	int rc, error = sqlite_ready(s);

	if (error < 0)
		return error;
	rc = sqlite_retention_flags(s, &flags);
	if (rc != SQLITE_OK)
		return sqlite_fail(s, s->writer, rc);
	if (flags == wanted || flags == DTSS_SUMS_KEPT)
		return DTSS_OK;

	error = sqlite_group_begin(s);
	if (error < 0)
		return error;
	rc = sqlite_number_put(s, RETENTION_KEY, is_configured ? RETENTION_CONFIGURED : RETENTION_UNMARKED);
	return rc == SQLITE_OK ? sqlite_group_commit(s) : sqlite_group_fail(s, rc);
}
