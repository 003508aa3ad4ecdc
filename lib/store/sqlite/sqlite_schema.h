/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_SQLITE_SCHEMA_H
#define DTSS_STORE_SQLITE_SCHEMA_H

/* The file's tables, and all that is said to them. */

#define SQLITE_FILE_ID 0x44545353 /* "DTSS" */
#define SQLITE_FILE_VERSION 5     /* 3 and 4 were never released */
/* A file with the marker of the release gate has the same tables, but this number, so that the last release never writes to it. */
#define SQLITE_FILE_VERSION_MARKED 6

/*
 * To change the schema: 1. increase both numbers; 2. let sqlite_upgrade.c copy files of every version since the
 * first release into a new one; 3. keep a file of the old version in tests/unit/golden; 4. say so in dtss_persistence(7);
 * 5. list its columns in sqlite_diagnose.c.
 *
 * task and history hold TASK records, of live and of finished tasks, and beside each of them that of its first attempt:
 * most tasks have no other, and so are written as one row. spec holds the specifications of both, attempt what was tried
 * again. named holds every kind of record that is found by a name. attempt, named and log are clustered by their whole
 * key, which is how they are read.
 *
 * task, spec and history have no constraints: with one, SQLite would keep a journal for each statement of sqlite_rows.c.
 * Their records may be packed (sqlite_pack_record.c), and so are read through unpacked(); a load saves that copy.
 *
 * In the history, finished is in nanoseconds since 1970, and size are the bytes of the task's records and output. successor
 * is the task that took its place, culprit the one because of which it was skipped; 0: none.
 *
 * Lists go from either end. By time there is history_finished. By id, and for what else a task may be found by, there is
 * span, a row for each SPAN_IDS ids: their states and causes, a byte each (codec/query.h), the words of them all
 * (codec/words.h), and between which times they finished. So whole spans are stepped over, at the price of one row for each
 * commit; an index for each column would cost every task a tenth of its life. tally has how many rows of the history, and
 * how many bytes, there are for each queue and state, but for the newest: sqlite_tally.c.
 *
 * The rows of kind 10 in named are the ARCHIVE records, which a load skips.
 *
 * sqlite_checksum.c adds the table log_checksum, which older releases ignore.
 *
 * gone has the fences of removed tasks whose output is still there: it goes piece by piece.
 *
 * event holds a row for each batch, without its records (sqlite_pack_events.c), and batch the newest ones whole, while somebody
 * follows. total are the bytes of all that ever were in the table, this row included.
 */
#define SQLITE_STORE_SCHEMA                                                                                            \
	"CREATE TABLE meta(key TEXT PRIMARY KEY, value) WITHOUT ROWID;"                                                \
	"CREATE TABLE task(id INTEGER PRIMARY KEY, data BLOB, first BLOB);"                                            \
	"CREATE TABLE spec(id INTEGER PRIMARY KEY, data BLOB);"                                                        \
	"CREATE TABLE attempt(id INTEGER, n INTEGER, data BLOB NOT NULL, PRIMARY KEY(id, n)) WITHOUT ROWID;"           \
	"CREATE TABLE named(kind INTEGER, name BLOB, data BLOB NOT NULL, PRIMARY KEY(kind, name)) WITHOUT ROWID;"      \
	"CREATE TABLE history(id INTEGER PRIMARY KEY, state INTEGER, finished INTEGER, size INTEGER,"                  \
	" successor INTEGER, culprit INTEGER, queue TEXT, name TEXT, data BLOB, first BLOB);"                          \
	"CREATE INDEX history_finished ON history(finished);"                                                          \
	"CREATE INDEX history_culprit ON history(culprit) WHERE culprit > 0;"                                          \
	"CREATE TABLE span(n INTEGER PRIMARY KEY, first INTEGER NOT NULL, last INTEGER NOT NULL,"                      \
	" marks BLOB NOT NULL, words BLOB NOT NULL);"                                                                  \
	"CREATE TABLE tally(queue TEXT, state INTEGER, count INTEGER NOT NULL, size INTEGER NOT NULL,"                 \
	" PRIMARY KEY(queue, state)) WITHOUT ROWID;"                                                                   \
	"CREATE TABLE event(seq INTEGER PRIMARY KEY, total INTEGER NOT NULL, data BLOB NOT NULL);"                     \
	"CREATE TABLE batch(seq INTEGER PRIMARY KEY, total INTEGER NOT NULL, data BLOB NOT NULL);"                     \
	"CREATE TABLE log(fence INTEGER, stream INTEGER, offset INTEGER, data BLOB NOT NULL,"                          \
	" PRIMARY KEY(fence, stream, offset)) WITHOUT ROWID;"                                                          \
	"CREATE TABLE gone(fence INTEGER PRIMARY KEY);"

/* Every statement is prepared once. X(name, connection, text); W writes, R reads. */
#define SQLITE_STORE_STATEMENTS(X)                                                                                     \
	X(BEGIN, W, "BEGIN IMMEDIATE")                                                                                 \
	X(COMMIT, W, "COMMIT")                                                                                         \
	X(ROLLBACK, W, "ROLLBACK")                                                                                     \
	X(PAGES, W, "PRAGMA page_count")                                                                               \
	X(FREE_PAGES, W, "PRAGMA freelist_count")                                                                      \
	X(SHRINK, W, "PRAGMA incremental_vacuum")                                                                      \
	X(NUMBER_GET, W, "SELECT value FROM meta WHERE key = ?1")                                                      \
	X(NUMBER_PUT, W, "INSERT OR REPLACE INTO meta VALUES(?1, ?2)")                                                 \
	X(AFTER_RESET, W,                                                                                              \
	  "INSERT OR REPLACE INTO meta SELECT 'after_from', coalesce((SELECT max(id) FROM history) + 1, 0)")           \
	X(META_PUT, W, "INSERT OR REPLACE INTO meta VALUES('record', ?1)")                                             \
	X(META_DROP, W, "DELETE FROM meta WHERE key = 'record'")                                                       \
	X(TASK_PUT, W,                                                                                                 \
	  "INSERT INTO task SELECT id, data, first FROM waiting WHERE 1 ON CONFLICT(id) DO UPDATE SET"                 \
	  " data = excluded.data, first = coalesce(excluded.first, first)")                                            \
	X(TASK_REPLACE, W, "INSERT OR REPLACE INTO task SELECT id, data, first FROM waiting")                          \
	X(TASK_FIRST, W, "UPDATE task SET first = ?2 WHERE id = ?1")                                                   \
	X(TASK_DROP, W, "DELETE FROM task WHERE id = ?1")                                                              \
	X(TASKS_DROP, W, "DELETE FROM task WHERE id BETWEEN ?1 AND ?2")                                                \
	X(SPEC_PUT, W, "INSERT OR REPLACE INTO spec SELECT id, data FROM waiting")                                     \
	X(SPEC_DROP, W, "DELETE FROM spec WHERE id = ?1")                                                              \
	X(ATTEMPT_PUT, W, "INSERT OR REPLACE INTO attempt VALUES(?1, ?2, ?3)")                                         \
	X(ATTEMPT_DROP, W, "DELETE FROM attempt WHERE id = ?1 AND n = ?2")                                             \
	X(NAMED_PUT, W, "INSERT OR REPLACE INTO named VALUES(?1, ?2, ?3)")                                             \
	X(NAMED_DROP, W, "DELETE FROM named WHERE kind = ?1 AND name = ?2")                                            \
	X(HISTORY_PUT, W,                                                                                              \
	  "INSERT OR REPLACE INTO history"                                                                             \
	  " SELECT id, state, finished, size, successor, culprit, queue, name, data, first FROM waiting")              \
	X(HISTORY_FIRST, W, "UPDATE history SET first = ?2 WHERE id = ?1")                                             \
	X(HISTORY_DROP, W, "DELETE FROM history WHERE id = ?1")                                                        \
	X(HISTORY_OF, W, "SELECT queue, state, size FROM history WHERE id = ?1")                                       \
	X(SPAN_GET, W, "SELECT first, last, marks, words FROM span WHERE n = ?1")                                      \
	X(SPAN_PUT, W, "INSERT OR REPLACE INTO span VALUES(?1, ?2, ?3, ?4, ?5)")                                       \
	X(SPANS_MAKE, W,                                                                                               \
	  "WITH RECURSIVE span_of(n) AS (SELECT ?1 UNION ALL SELECT n + 1 FROM span_of WHERE n + 1 < ?2)"              \
	  " INSERT OR IGNORE INTO span SELECT n, 0x7fffffffffffffff, 0x8000000000000000, zeroblob(?3), zeroblob(?4)"   \
	  " FROM span_of")                                                                                             \
	X(SPAN_DROP, W, "DELETE FROM span WHERE n = ?1")                                                               \
	X(TALLY_ADD, W,                                                                                                \
	  "INSERT INTO tally VALUES(?1, ?2, ?3, ?4)"                                                                   \
	  " ON CONFLICT(queue, state) DO UPDATE SET count = count + ?3, size = size + ?4")                             \
	X(TALLY_DROP, W, "DELETE FROM tally WHERE queue = ?1 AND state = ?2 AND count = 0")                            \
	X(SPEC_OF, W, "SELECT unpacked(data) FROM spec WHERE id = ?1")                                                 \
	X(SPECS_FROM, W, "SELECT unpacked(data), id FROM spec WHERE id >= ?1 ORDER BY id")                             \
	X(FIRST_OF, W,                                                                                                 \
	  "SELECT unpacked(first) FROM task WHERE id = ?1"                                                             \
	  " UNION ALL SELECT unpacked(first) FROM history WHERE id = ?1 LIMIT 1")                                      \
	X(OTHERS_OF, W, "SELECT data FROM attempt WHERE id = ?1")                                                      \
	X(OUTPUT_OF, W, "SELECT sum(length(data)) FROM log WHERE fence = ?1")                                          \
	X(EVENT_PUT, W, "INSERT OR REPLACE INTO event VALUES(?1, ?2, ?3)")                                             \
	X(EVENT_OLDEST, W, "SELECT seq, total, length(data) FROM event ORDER BY seq")                                  \
	X(EVENT_NEWEST, W, "SELECT total FROM event ORDER BY seq DESC LIMIT 1")                                        \
	X(EVENT_DROP, W, "DELETE FROM event WHERE seq <= ?1")                                                          \
	X(BATCH_PUT, W, "INSERT OR REPLACE INTO batch VALUES(?1, ?2, ?3)")                                             \
	X(BATCH_OLDEST, W, "SELECT seq, total, length(data) FROM batch ORDER BY seq")                                  \
	X(BATCH_NEWEST, W, "SELECT total FROM batch ORDER BY seq DESC LIMIT 1")                                        \
	X(BATCH_DROP, W, "DELETE FROM batch WHERE seq <= ?1")                                                          \
	X(LOG_LAST, W, "SELECT max(fence) FROM log")                                                                   \
	X(LOG_END, W,                                                                                                  \
	  "SELECT offset + length(data) FROM log WHERE fence = ?1 AND stream = ?2"                                     \
	  " ORDER BY offset DESC LIMIT 1")                                                                             \
	X(LOG_PUT, W, "INSERT INTO log VALUES(?1, ?2, ?3, ?4)")                                                        \
	X(LOG_SIZES, W, "SELECT stream, offset, length(data) FROM log WHERE fence = ?1 ORDER BY stream, offset")       \
	X(LOG_DROP, W, "DELETE FROM log WHERE fence = ?1 AND (stream, offset) <= (?2, ?3)")                            \
	X(SUCCESSOR_OF, W, "SELECT successor FROM history WHERE id = ?1")                                              \
	X(ATTEMPTS_DROP, W, "DELETE FROM attempt WHERE id = ?1")                                                       \
	X(GONE_PUT, W, "INSERT OR IGNORE INTO gone VALUES(?1)")                                                        \
	X(GONE_NEXT, W, "SELECT fence FROM gone WHERE fence > ?1 ORDER BY fence LIMIT 1")                              \
	X(GONE_DROP, W, "DELETE FROM gone WHERE fence = ?1")                                                           \
	X(LOAD_META, R, "SELECT 0, value FROM meta WHERE key = 'record'")                                              \
	X(LOAD_TASK, R, "SELECT t.id, s.data, t.data, t.first FROM task t LEFT JOIN spec s ON s.id = t.id")            \
	X(LOAD_NAMED, R,                                                                                               \
	  "SELECT kind, data FROM named WHERE kind < 10 UNION ALL SELECT kind, data FROM named WHERE kind > 10")       \
	X(SCAN_UP, R, "SELECT data FROM named WHERE kind = 10 AND name >= ?2 AND name < ?3 ORDER BY name LIMIT ?1")    \
	X(SCAN_DOWN, R,                                                                                                \
	  "SELECT data FROM named WHERE kind = 10 AND name >= ?2 AND name < ?3 ORDER BY name DESC LIMIT ?1")           \
	X(TASK_GET, R,                                                                                                 \
	  "SELECT unpacked(data) FROM task WHERE id = ?1"                                                              \
	  " UNION ALL SELECT unpacked(data) FROM history WHERE id = ?1 LIMIT 1")                                       \
	X(SPEC_GET, R, "SELECT unpacked(data) FROM spec WHERE id = ?1")                                                \
	X(FIRST_GET, R,                                                                                                \
	  "SELECT unpacked(first) FROM (SELECT first FROM task WHERE id = ?1 UNION ALL SELECT first FROM history"      \
	  " WHERE id = ?1 LIMIT 1) WHERE first IS NOT NULL")                                                           \
	X(ATTEMPT_GET, R, "SELECT data FROM attempt WHERE id = ?1 ORDER BY n")                                         \
	X(SPAN_UP, R, "SELECT marks, words, n FROM span WHERE n >= ?1 AND first <= last ORDER BY n")                   \
	X(SPAN_DOWN, R, "SELECT marks, words, n FROM span WHERE n <= ?1 AND first <= last ORDER BY n DESC")            \
	X(SPAN_OF, R, "SELECT marks, words, n FROM span WHERE n = ?1")                                                 \
	X(SPAN_WITHIN, R, "SELECT marks, words, n, first, last FROM span WHERE last >= ?1 AND first <= ?2")            \
	X(COLUMNS_OF, R, "SELECT queue, name, unpacked(data) FROM history WHERE id = ?1")                              \
	X(ENDED_OF, R, "SELECT queue, state, finished, size FROM history WHERE id = ?1")                               \
	X(NAMES_OF, R, "SELECT id, queue, name FROM history WHERE id BETWEEN ?1 AND ?2")                               \
	X(ROWS_OF, R, "SELECT id, queue, name, first, data FROM history WHERE id BETWEEN ?1 AND ?2")                   \
	X(SPECS_OF, R, "SELECT id, data FROM spec WHERE id BETWEEN ?1 AND ?2")                                         \
	X(ATTEMPTS_OF, R, "SELECT id, data FROM attempt WHERE id BETWEEN ?1 AND ?2")                                   \
	X(TIME_UP, R,                                                                                                  \
	  "SELECT id, finished FROM history WHERE (finished, id) > (?1, ?2) AND finished < ?3"                         \
	  " ORDER BY finished, id")                                                                                    \
	X(TIME_DOWN, R,                                                                                                \
	  "SELECT id, finished FROM history WHERE (finished, id) < (?1, ?2) AND finished >= ?3"                        \
	  " ORDER BY finished DESC, id DESC")                                                                          \
	X(TALLIES, R, "SELECT queue, state, count, size FROM tally ORDER BY queue, state")                             \
	X(EVENT_FROM, R, "SELECT data FROM event WHERE seq > ?1 ORDER BY seq")                                         \
	X(BATCH_FROM, R, "SELECT data FROM batch WHERE seq > ?1 ORDER BY seq")                                         \
	X(LOG_FROM, R,                                                                                                 \
	  "SELECT offset, data FROM log WHERE fence = ?1 AND stream = ?2 AND offset >= (SELECT offset"                 \
	  " FROM log WHERE fence = ?1 AND stream = ?2 AND offset <= ?3 ORDER BY offset DESC LIMIT 1)"                  \
	  " ORDER BY offset")

enum sqlite_statement {
#define SQLITE_STATEMENT_ENUM(name, connection, text) STATEMENT_##name,
	SQLITE_STORE_STATEMENTS(SQLITE_STATEMENT_ENUM)
#undef SQLITE_STATEMENT_ENUM
		STATEMENTS
};

#endif
