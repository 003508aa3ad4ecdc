/* SPDX-License-Identifier: MIT */
#ifndef DTSS_COPY_H
#define DTSS_COPY_H

#include <dtss.h>
#include "dtss/base/cli.h"

/*
 * dtss store copy. The source is read through the store interface and imported into the target. Then the target is read
 * in the same way, and the checksums of the two readings are compared. Only then does the target become usable.
 *
 * Unless noted otherwise, the functions return 0, or -1 after printing an error.
 */

#define COPY_MESSAGE_MAX 2048
#define COPY_MOVED_SETTING "moved" /* the mark of a Redis source; lib/store/replicated/lead.c obeys it */
#define COPY_PATH_MAX (PATH_LEN_MAX + 64)

/* The source or the target. */
struct copy_store {
	const struct copy_backend *backend;
	const char *address; /* a path, a conninfo or a URL; it may contain a password */
	const char *schema;
	char name[PATH_LEN_MAX + 16]; /* for messages */
	struct dtss_store *store;
	void *state;                         /* the backend's */
	const struct dtss_setting *settings; /* the cluster settings of a source that is a file */
	size_t setting_count;
	size_t outstanding; /* operations that have not completed */
};

/* The work that the store interface does not cover. */
struct copy_backend {
	const char *package; /* to build it */
	/* These are NULL if the backend was not built. They set name and store. */
	int (*open_source)(struct copy_store *source);
	int (*open_target)(struct copy_store *target);
	/* Optional: finds or makes a current replica of the store, for a backup. It sets name. */
	int (*locate_replica)(struct copy_store *source, char ret_path[COPY_PATH_MAX]);
	/* Optional: fails if the source has, or will get, submissions that are not tasks yet. */
	int (*check_submissions)(struct copy_store *source);
	/* Optional: makes further submissions fail until a scheduler leads the source in a later epoch. */
	int (*stop_submissions)(struct copy_store *source, uint64_t epoch);
	/* Optional: makes schedulers refuse the open source, whose copy is complete. */
	int (*mark_moved)(struct copy_store *source);
	/* Undoes that. It sets name, and the store is not open yet. */
	int (*reopen)(struct copy_store *s);
	/* Optional: prints what else of the source has to be set up again. */
	void (*print_omissions)(struct copy_store *source);
	/* Optional: makes a complete target available, after its store was closed. */
	int (*publish)(struct copy_store *target);
	/* Optional: frees state and removes temporary files, after the store was closed. */
	void (*clean_up)(struct copy_store *s);
	const char *not_empty_hint;
};

extern const struct copy_backend copy_sqlite, copy_postgres, copy_redis, copy_raft, copy_backup;

/* files.c: prints that files were not "copied", for example. path is that of a SQLite store, or NULL. */
void store_print_files_note(const char *verb, const char *path);
/*
 * store.c: keeps the other side of a shared folder from a SQLite store until this process exits. Readers need it too, because
 * they would reset the index of a WAL that is in use. Returns 0 after reporting that the other side uses the store.
 */
int store_hold(const char *path);

/* ---- copy.c ---- */

/* Chooses the backend for an address. role names it in errors. */
int copy_parse_store(struct copy_store *s, const char *operand, const char *role, int is_target);
void copy_close_store(struct copy_store *s); /* and cleans up */
/* Restores a backup into a new Redis or Raft store. Returns the exit status. */
int copy_restore(const char *address, const char *backup);

/* ---- copy_sqlite.c: the mark of a source that is an SQLite store or a replica; dtss_sqlite_open() obeys it ---- */

/* Returns 1 if the file has the mark, and 0 if it has none or cannot be read. Prints nothing. */
int copy_file_is_moved(const char *path);
/* Adds or removes the mark durably. */
int copy_file_set_moved(const char *path, int is_moved);

/* ---- copy_store.c: blocking calls on a store ---- */

/* From now on, SIGINT, SIGTERM and SIGHUP make these calls fail. */
void copy_catch_signals(void);
int copy_check_signal(void);
/* Prints why the store could not do that, and returns -1. */
int copy_fail(const struct copy_store *s, const char *action, int error);
/* Prints that the source has already been moved, and returns -1. */
int copy_refuse_moved(const struct copy_store *source);
/* These three return the operation's result, and print nothing. */
int copy_submit(struct copy_store *s, struct dtss_store_op *op);
int copy_wait(struct copy_store *s, struct dtss_store_done *ret_done);
int copy_call(struct copy_store *s, struct dtss_store_op *op, struct dtss_store_done *ret_done);
/* Writes settings to a shared store, and reads its cluster, which is valid until the next call. NULL: an error was printed. */
const struct dtss_cluster *copy_read_cluster(struct copy_store *s, const struct dtss_setting *settings, size_t count);

/* ---- copy_write.c: filling the target in batches ---- */

struct copy_writer;

struct copy_writer *copy_writer_open(struct copy_store *target);
void copy_writer_close(struct copy_writer *w);
/* The records of a task must be consecutive. */
int copy_write_record(struct copy_writer *w, const struct dtss_record *record);
int copy_write_output(struct copy_writer *w, const struct dtss_log_chunk *chunk);
/* Sets the position at which the target's event log starts. No record may follow. */
int copy_write_head(struct copy_writer *w, uint64_t seq, uint64_t hash);
int copy_write_events(struct copy_writer *w, const struct dtss_batch *batch);
int copy_write_flush(struct copy_writer *w);
int copy_write_end(struct copy_writer *w, const struct dtss_import *end);

/* ---- copy_read.c: reading a whole store ---- */

enum copy_part { COPY_LIVE, COPY_OUTPUT, COPY_HISTORY, COPY_EVENTS, COPY_PARTS };
extern const char *const copy_part_names[COPY_PARTS];

struct copy_summary {
	uint64_t counts[COPY_PARTS];    /* unfinished tasks, bytes, finished tasks, events */
	uint64_t checksums[COPY_PARTS]; /* They do not depend on the order in which a store returns its contents. */
	struct dtss_meta_record meta;
	uint32_t flags; /* enum dtss_sums_flag */
};

/* Passes everything to the writer, unless that is NULL. Shows a progress bar on a terminal. */
int copy_read(struct copy_store *from, struct copy_writer *writer, struct copy_summary *ret_summary);

#endif
