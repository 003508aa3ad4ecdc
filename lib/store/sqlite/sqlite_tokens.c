/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include <dtss/token.h>
#include "codec/wire.h"
#include "store/sqlite/sqlite_snapshot.h"

/*
 * A restore must not undo a revocation or rotation, so the tokens of the replaced store take the place of those in the backup.
 * The value "tokens" exists once a store has had a token, and each token has the value "token/NAME" or "actor/NAME"; see
 * node/access/token.h.
 */
#define TOKENS_NAMED_MAX 100
#define TOKENS_TABLE "CREATE TABLE named(kind, name, data)"
#define TOKENS_IS_HEAD "CAST(name AS TEXT) = 'tokens'"
#define TOKENS_IS_TOKEN "(CAST(name AS TEXT) GLOB 'token/*' OR CAST(name AS TEXT) GLOB 'actor/*')"
#define TOKENS_ALL "named WHERE kind = ?1 AND (" TOKENS_IS_HEAD " OR " TOKENS_IS_TOKEN ")"
#define TOKENS_CELL_MAP "SELECT 1 FROM named WHERE kind = ?1 AND CAST(name AS TEXT) = 'cells'"
#define TOKENS_FLAGS_AT 6      /* the low byte of the flags in a token's header; see codec/wire.h */
#define TOKENS_OLDEST_FORMAT 3 /* The formats before it cannot hold tokens. */

/* Parsed from the value "tokens". */
struct tokens_head {
	int exists;
	uint8_t key[DTSS_TOKEN_KEY_LEN]; /* It is random and never changes, so it identifies a store and its backups. */
	uint64_t changed_ns;
};

/* Returns a statement with the kind of values as its first parameter, or NULL. */
static sqlite3_stmt *tokens_prepare(sqlite3 *db, const char *sql)
{
	sqlite3_stmt *st = NULL;

	if (db != NULL && sqlite3_prepare_v2(db, sql, -1, &st, NULL) == SQLITE_OK)
		(void)sqlite3_bind_int(st, 1, DTSS_RECORD_VALUE);
	return st;
}

/* Returns the result of the statement's first step. */
static int tokens_step(sqlite3 *db, const char *sql)
{
	sqlite3_stmt *st = tokens_prepare(db, sql);
	const int rc = st != NULL ? sqlite3_step(st) : SQLITE_ERROR;

	(void)sqlite3_finalize(st);
	return rc;
}

/* Returns the value in the first column of the current row, or NULL. Free it with dtss_record_free(). */
static struct dtss_record_body *tokens_decode(sqlite3_stmt *st)
{
	const void *data = sqlite3_column_blob(st, 0);
	struct dtss_record_body *body;

	if (data == NULL || dtss_record_decode(data, (size_t)sqlite3_column_bytes(st, 0), dtss_mem_libc(), &body) != 0)
		return NULL;
	if (body->kind == DTSS_RECORD_VALUE)
		return body;
	dtss_record_free(body, dtss_mem_libc());
	return NULL;
}

static struct tokens_head tokens_head(sqlite3 *db)
{
	sqlite3_stmt *st = tokens_prepare(db, "SELECT data FROM named WHERE kind = ?1 AND " TOKENS_IS_HEAD);
	struct dtss_record_body *body = st != NULL && sqlite3_step(st) == SQLITE_ROW ? tokens_decode(st) : NULL;
	struct tokens_head head = { 0 };

	if (body != NULL && body->u.value.len >= sizeof head.key + sizeof head.changed_ns) {
		head.exists = 1;
		memcpy(head.key, body->u.value.data, sizeof head.key);
		head.changed_ns = wire_load64((const uint8_t *)body->u.value.data + sizeof head.key);
	}
	if (body != NULL)
		dtss_record_free(body, dtss_mem_libc());
	(void)sqlite3_finalize(st);
	return head;
}

/* Replaces the tokens of one database by those of another. Returns an SQLite result code, also for a damaged record. */
static int tokens_copy(sqlite3 *from, sqlite3 *to)
{
	sqlite3_stmt *read = tokens_prepare(from, "SELECT data, name FROM " TOKENS_ALL);
	sqlite3_stmt *write = tokens_prepare(to, "INSERT INTO named VALUES(?1, ?2, ?3)");
	int rc = read != NULL && write != NULL ? tokens_step(to, "DELETE FROM " TOKENS_ALL) : SQLITE_ERROR;

	while (rc == SQLITE_DONE && (rc = sqlite3_step(read)) == SQLITE_ROW) {
		struct dtss_record_body *body = tokens_decode(read);

		if (body == NULL) {
			rc = SQLITE_CORRUPT;
			break;
		}
		dtss_record_free(body, dtss_mem_libc());
		rc = sqlite3_bind_value(write, 2, sqlite3_column_value(read, 1));
		if (rc == SQLITE_OK)
			rc = sqlite3_bind_value(write, 3, sqlite3_column_value(read, 0));
		if (rc == SQLITE_OK)
			rc = sqlite3_step(write);
		(void)sqlite3_reset(write);
		if (rc != SQLITE_DONE)
			break;
	}
	(void)sqlite3_finalize(read);
	(void)sqlite3_finalize(write);
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* Returns a database in memory with the tokens of a store, or NULL if they cannot be read. */
static sqlite3 *tokens_load(const struct sqlite_snapshot *from)
{
	sqlite3 *db = NULL;
	int rc = sqlite3_open(":memory:", &db);

	if (rc == SQLITE_OK)
		rc = sqlite3_exec(db, TOKENS_TABLE, NULL, NULL, NULL);
	if (rc == SQLITE_OK && from->format >= TOKENS_OLDEST_FORMAT)
		rc = tokens_copy(from->db, db);
	if (rc == SQLITE_OK)
		return db;
	(void)sqlite3_close(db);
	return NULL;
}

void sqlite_tokens_note_old(struct sqlite_tokens *t, const struct sqlite_snapshot *old)
{
	(void)sqlite3_close(t->old);
	t->old = tokens_load(old);
}

/* The replaced store may be an unrelated one, or an older copy than the backup. */
static int tokens_supersede(const struct tokens_head *old, const struct tokens_head *backup)
{
	if (!old->exists || !backup->exists)
		return old->exists;
	return memcmp(old->key, backup->key, sizeof old->key) == 0 && old->changed_ns >= backup->changed_ns;
}

int sqlite_tokens_carry(struct sqlite_tokens *t, const struct sqlite_snapshot *copy)
{
	const struct tokens_head old = tokens_head(t->old), backup = tokens_head(copy->db);

	t->has_cells = tokens_step(copy->db, TOKENS_CELL_MAP) == SQLITE_ROW;
	t->are_carried = copy->format >= TOKENS_OLDEST_FORMAT && tokens_supersede(&old, &backup);
	if (t->are_carried)
		return tokens_copy(t->old, copy->db);
	(void)sqlite3_close(t->restored);
	t->restored = tokens_load(copy);
	return t->restored != NULL ? SQLITE_OK : SQLITE_NOMEM;
}

/* ---- warnings ---- */

static void tokens_append(const struct sqlite_message *message, const char *separator, const char *text)
{
	const size_t len = strlen(message->text);

	(void)snprintf(message->text + len, message->cap - len, "%s%s", len > 0 ? separator : "", text);
}

static int tokens_is_revoked(const struct dtss_value_record *token)
{
	return token->len >= WIRE_HEADER && (((const uint8_t *)token->data)[TOKENS_FLAGS_AT] & DTSS_TOKEN_REVOKED) != 0;
}

static void tokens_list_valid(sqlite3 *db, const struct sqlite_message *message)
{
	sqlite3_stmt *st =
		tokens_prepare(db, "SELECT data FROM named WHERE kind = ?1 AND " TOKENS_IS_TOKEN " ORDER BY name");
	char more[64];
	int count = 0;

	tokens_append(message, "; ", "these tokens are valid until they expire:");
	while (st != NULL && sqlite3_step(st) == SQLITE_ROW) {
		struct dtss_record_body *body = tokens_decode(st);

		if (body == NULL)
			continue;
		if (!tokens_is_revoked(&body->u.value) && ++count <= TOKENS_NAMED_MAX)
			tokens_append(message, count > 1 ? ", " : " ", body->u.value.name + strlen("token/"));
		dtss_record_free(body, dtss_mem_libc());
	}
	(void)sqlite3_finalize(st);
	(void)snprintf(more, sizeof more, "and %d more; see dtss token ls", count - TOKENS_NAMED_MAX);
	if (count == 0 || count > TOKENS_NAMED_MAX)
		tokens_append(message, " ", count == 0 ? "none" : more);
}

void sqlite_tokens_warn(const struct sqlite_tokens *t, int had_store, const struct sqlite_message *message)
{
	const int has_backups_tokens = tokens_head(t->restored).exists;

	if (message->text == NULL || message->cap == 0)
		return;
	if (t->has_cells) {
		tokens_append(message, "\n",
			      "other cells reject this store until you run dtss cell add --force with its URL, and "
			      "with the URL of cell 0 in --url");
		if (has_backups_tokens)
			tokens_append(message, "; ",
				      "the store has the tokens of the backup until it gets the newest ones from the "
				      "other cells");
	} else if (has_backups_tokens) {
		tokens_append(message, "\n",
			      "there is no newer store to take the tokens from, so any that were revoked or rotated "
			      "after the backup are valid again, and any that were issued since no longer work");
	} else if (!t->are_carried && tokens_head(t->old).exists) {
		tokens_append(message, "\n",
			      "the backup's format cannot hold tokens, so the store has no tokens or roles now; "
			      "every client that dtssd accepts has all rights until you run dtss token create");
	} else if (had_store && t->old == NULL) {
		tokens_append(message, "\n",
			      "the backup has no tokens, and the previous store cannot be read; "
			      "if it had tokens, create them again with dtss token create");
	}
	if (has_backups_tokens)
		tokens_list_valid(t->restored, message);
}

void sqlite_tokens_close(struct sqlite_tokens *t)
{
	(void)sqlite3_close(t->old);
	(void)sqlite3_close(t->restored);
}
