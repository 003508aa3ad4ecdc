/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "store/sqlite/sqlite_snapshot.h"

/* A restore also restores the access tokens. Their records are compared as bytes, because only a change rewrites one. */
#define TOKENS_NAMED_MAX 100
#define TOKENS_TABLE "CREATE TABLE value(side, name TEXT, data, PRIMARY KEY(side, name)) WITHOUT ROWID"
/* The value "tokens" exists once the store has had a token, and each token has the value "token/NAME" or "actor/NAME". */
#define TOKENS_READ                                                                                                    \
	"SELECT CAST(name AS TEXT), data FROM named WHERE kind = ?1 AND "                                              \
	"(CAST(name AS TEXT) = 'tokens' OR CAST(name AS TEXT) GLOB 'token/*' OR CAST(name AS TEXT) GLOB 'actor/*')"
#define TOKENS_CELL_MAP "SELECT 1 FROM named WHERE kind = ?1 AND CAST(name AS TEXT) = 'cells'"
#define TOKENS_OF(side) "SELECT substr(name, 7) FROM value a WHERE side = " #side " AND name <> 'tokens' AND "
#define TOKENS_BACK TOKENS_OF(1) "data IS NOT (SELECT data FROM value WHERE side = 0 AND name = a.name)"
#define TOKENS_GONE TOKENS_OF(0) "NOT EXISTS (SELECT 1 FROM value WHERE side = 1 AND name = a.name)"

static int tokens_copy(sqlite3_stmt *read, sqlite3_stmt *write, int side)
{
	int rc = sqlite3_bind_int(read, 1, DTSS_RECORD_VALUE);

	while (rc == SQLITE_OK && (rc = sqlite3_step(read)) == SQLITE_ROW) {
		if (sqlite3_bind_int(write, 1, side) != SQLITE_OK ||
		    sqlite3_bind_value(write, 2, sqlite3_column_value(read, 0)) != SQLITE_OK ||
		    sqlite3_bind_value(write, 3, sqlite3_column_value(read, 1)) != SQLITE_OK)
			return 0;
		(void)sqlite3_step(write);
		rc = sqlite3_reset(write);
	}
	return rc == SQLITE_DONE;
}

static int tokens_has_row(sqlite3 *db, const char *sql, int parameter)
{
	sqlite3_stmt *st = NULL;
	const int found = sqlite3_prepare_v2(db, sql, -1, &st, NULL) == SQLITE_OK &&
			  sqlite3_bind_int(st, 1, parameter) == SQLITE_OK && sqlite3_step(st) == SQLITE_ROW;

	(void)sqlite3_finalize(st);
	return found;
}

void sqlite_tokens_note(struct sqlite_tokens *t, const struct sqlite_snapshot *from, enum sqlite_tokens_side side)
{
	sqlite3_stmt *read = NULL, *write = NULL;

	if (t->db == NULL && sqlite3_open(":memory:", &t->db) == SQLITE_OK)
		(void)sqlite3_exec(t->db, TOKENS_TABLE, NULL, NULL, NULL);
	t->is_known[side] = sqlite3_prepare_v2(t->db, "INSERT OR REPLACE INTO value VALUES(?1, ?2, ?3)", -1, &write,
					       NULL) == SQLITE_OK &&
			    sqlite3_prepare_v2(from->db, TOKENS_READ, -1, &read, NULL) == SQLITE_OK &&
			    tokens_copy(read, write, (int)side);
	(void)sqlite3_finalize(read);
	(void)sqlite3_finalize(write);
	if (side == SQLITE_TOKENS_NEW)
		t->has_cells = tokens_has_row(from->db, TOKENS_CELL_MAP, DTSS_RECORD_VALUE);
}

static int tokens_in_use(const struct sqlite_tokens *t, enum sqlite_tokens_side side)
{
	return tokens_has_row(t->db, "SELECT 1 FROM value WHERE side = ?1", (int)side);
}

static void tokens_append(const struct sqlite_message *message, const char *separator, const char *text)
{
	const size_t len = strlen(message->text);

	(void)snprintf(message->text + len, message->cap - len, "%s%s", len > 0 ? separator : "", text);
}

static void tokens_list(const struct sqlite_tokens *t, const char *sql, const struct sqlite_message *message,
			const char *title)
{
	sqlite3_stmt *st = NULL;
	char more[32];
	int count = 0;

	(void)sqlite3_prepare_v2(t->db, sql, -1, &st, NULL);
	while (st != NULL && sqlite3_step(st) == SQLITE_ROW) {
		const char *name = (const char *)sqlite3_column_text(st, 0);

		if (count++ == 0)
			tokens_append(message, "\n", title);
		if (count <= TOKENS_NAMED_MAX && name != NULL)
			tokens_append(message, count > 1 ? ", " : ": ", name);
	}
	(void)sqlite3_finalize(st);
	(void)snprintf(more, sizeof more, "and %d more", count - TOKENS_NAMED_MAX);
	if (count > TOKENS_NAMED_MAX)
		tokens_append(message, " ", more);
}

void sqlite_tokens_warn(const struct sqlite_tokens *t, int had_store, const struct sqlite_message *message)
{
	const int is_protected = tokens_in_use(t, SQLITE_TOKENS_NEW);

	if (message->text == NULL || message->cap == 0)
		return;
	if (t->has_cells) {
		tokens_append(message, "\n",
			      "other cells reject this store until you run dtss cell add --force with its URL, and "
			      "with the URL of cell 0 in --url; the store has the tokens of the backup until it gets "
			      "the newest ones from the other cells");
	} else if (is_protected && !(t->is_known[SQLITE_TOKENS_OLD] && t->is_known[SQLITE_TOKENS_NEW] &&
				     tokens_in_use(t, SQLITE_TOKENS_OLD))) {
		tokens_append(message, "\n",
			      "tokens that were revoked or rotated after the backup are valid again, and tokens that "
			      "were issued since the backup, by creation or rotation, no longer work; "
			      "check dtss token ls after you start the scheduler");
	} else if (is_protected) {
		tokens_list(t, TOKENS_BACK, message,
			    "these tokens were revoked or replaced after the backup, and the restore has undone that; "
			    "revoke or rotate them again");
		tokens_list(t, TOKENS_GONE, message, "these tokens were created after the backup, and no longer exist");
	} else if (tokens_in_use(t, SQLITE_TOKENS_OLD)) {
		tokens_append(message, "\n",
			      "the backup is older than the first token, so the store has no tokens or roles now; "
			      "every client that dtssd accepts has all rights until you run dtss token create");
		tokens_list(t, TOKENS_GONE, message, "these tokens no longer exist");
	} else if (had_store && !t->is_known[SQLITE_TOKENS_OLD]) {
		tokens_append(message, "\n",
			      "the backup has no tokens, and the previous store cannot be read; "
			      "if it had tokens, create them again with dtss token create");
	}
}

void sqlite_tokens_close(struct sqlite_tokens *t)
{
	(void)sqlite3_close(t->db);
}
