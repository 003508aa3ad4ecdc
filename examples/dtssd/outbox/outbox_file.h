/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_FILE_H
#define DTSSD_OUTBOX_FILE_H

#include <stdint.h>
#include "common/problem.h"

/* Everything that a commit changes and that can be seen without opening the database. */
struct outbox_stamp {
	uint64_t device, inode, size, changed_ns;
	unsigned char wal_index[48]; /* the header of FILE-shm; zeros if there is none */
};

/*
 * An application's SQLite file. It is opened only after it has changed, and closed again at once: an open connection would
 * keep the WAL alive after the application has exited, so that copying or replacing the file would lose data.
 */
struct outbox_file {
	const char *path;
	struct sqlite3 *db;
	struct outbox_stamp stamp;
	uint64_t idle_until_ns; /* While the stamp stays the same, there is nothing to read until this time. */
	uint64_t trust_ns;      /* the value that outbox_file_idle() gives to idle_until_ns */
	uint64_t failing_since_ns;
	char error[PROBLEM_SENTENCE_MAX]; /* the logged reason why the file cannot be used, or "" */
};

/* Returns 0 if the scheduler may use the file, or DTSS_E_INVALID with the remedy. */
int outbox_file_check(const char *path, struct problem *p);
/* Returns 1 if the file may have changed since outbox_file_idle(). The file must be closed. */
int outbox_file_changed(struct outbox_file *file);
/* Notes that everything committed before the last outbox_file_changed() has been read. */
void outbox_file_idle(struct outbox_file *file);
int outbox_file_open(struct outbox_file *file); /* Returns 0 or DTSS_E_AGAIN. */
void outbox_file_close(struct outbox_file *file);
/* Logs the last error of db once if it persists, and returns DTSS_E_AGAIN. */
int outbox_file_failed(struct outbox_file *file, struct sqlite3 *db);
void outbox_file_recovered(struct outbox_file *file);

#endif
