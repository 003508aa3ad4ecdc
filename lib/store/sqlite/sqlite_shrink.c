/* SPDX-License-Identifier: MIT */
#include <dtss/time.h>
#include "base/units.h"
#include "store/sqlite/sqlite.h"

/*
 * Returns the space of removed data to the file system. A step of SQLite's incremental vacuum moves pages from the end of the file
 * into free ones, and a later checkpoint cuts the end off. Some free pages stay, so that a store of steady size moves none.
 *
 * Steps are limited by time, because SQLite searches its list of free pages for each page, which takes longer in a larger file.
 */
#define SHRINK_SLACK_BYTES 262144 /* This much may stay free, plus this part of the file: */
#define SHRINK_FREE_PARTS 4
#define SHRINK_CUT_PARTS 8 /* A checkpoint is due when it cuts off the slack and this part. */
#define SHRINK_STEP_BYTES 1048576
#define SHRINK_STEP_MS 3
#define SHRINK_REST_MS 10          /* between two steps */
#define SHRINK_DISK_BYTES 16777216 /* With less free space, a step could make its commit fail. */

static int shrink_number(struct sqlite_store *s, int statement, uint64_t *ret_number)
{
	sqlite3_stmt *st = s->statements[statement];

	*ret_number = sqlite3_step(st) == SQLITE_ROW ? (uint64_t)sqlite3_column_int64(st, 0) : 0;
	return sqlite3_reset(st);
}

/* Counts the free pages that the file should not have. */
static int shrink_excess(struct sqlite_store *s, uint64_t *ret_pages)
{
	uint64_t unused, allowed = SHRINK_SLACK_BYTES / s->limit.page_bytes;
	int rc = shrink_number(s, STATEMENT_FREE_PAGES, &unused);

	if (rc == SQLITE_OK && unused > allowed) {
		rc = shrink_number(s, STATEMENT_PAGES, &s->shrink.pages);
		allowed += s->shrink.pages / SHRINK_FREE_PARTS;
	}
	*ret_pages = unused > allowed ? unused - allowed : 0;
	return rc;
}

/* The statement returns a row for each page that it has removed, and may be reset after any of them. */
static int shrink_pages(struct sqlite_store *s)
{
	sqlite3_stmt *st = s->statements[STATEMENT_SHRINK];
	const uint64_t until_ns = dtss_now().mono_ns + SHRINK_STEP_MS * NS_PER_MS;
	uint64_t bytes = 0;

	while (sqlite3_step(st) == SQLITE_ROW && (bytes += s->limit.page_bytes) < SHRINK_STEP_BYTES &&
	       dtss_now().mono_ns < until_ns)
		;
	return sqlite3_reset(st);
}

int sqlite_shrink_step(struct sqlite_store *s)
{
	struct sqlite_shrink *shrink = &s->shrink;
	uint64_t excess = 0;
	int rc = s->limit.is_shrinkable ? shrink_excess(s, &excess) : SQLITE_OK;

	shrink->is_behind = rc == SQLITE_OK && excess > 0 && sqlite_limit_disk_free(s) >= SHRINK_DISK_BYTES;
	shrink->has_stepped = shrink->is_behind && dtss_now().mono_ns >= shrink->due_ns;
	if (!shrink->has_stepped)
		return rc;
	rc = shrink_pages(s);
	shrink->due_ns = dtss_now().mono_ns + SHRINK_REST_MS * NS_PER_MS;
	return rc == SQLITE_OK ? shrink_number(s, STATEMENT_PAGES, &shrink->pages) : rc;
}

void sqlite_shrink_idle(struct sqlite_store *s)
{
	const int is_in_use = s->group_open || s->load_phase != 0 || s->load_column != 0;

	if (!s->shrink.is_behind || !s->head.leads || is_in_use || dtss_now().mono_ns < s->shrink.due_ns)
		return;
	s->shrink.is_behind = 0; /* If the transaction cannot begin, the next write continues. */
	if (sqlite_group_begin(s) == DTSS_OK)
		(void)sqlite_group_commit(s);
}

int sqlite_shrink_needs_checkpoint(const struct sqlite_store *s)
{
	const uint64_t bytes = s->shrink.pages * s->limit.page_bytes;

	return s->shrink.has_stepped &&
	       (uint64_t)s->watch.database.st_size > bytes + bytes / SHRINK_CUT_PARTS + SHRINK_SLACK_BYTES;
}
