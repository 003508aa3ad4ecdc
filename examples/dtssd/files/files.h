/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_FILES_H
#define DTSSD_FILES_FILES_H

#include "dtssd/files/cells.h"
#include "dtssd/files/ownership.h"
#include "dtssd/files/sweep.h"
#include "dtssd/files/unfetched.h"
#include "dtssd/http/server.h"

/* The scheduler's side of uploads and artifacts; see dtss_files(7). */
#define FILES_BYTES_DEFAULT (UINT64_C(100) << 30)
#define FILES_BARE_TEXT                                                                                                \
	"all files are missing from the file storage; mount it, or run dtss store gc --take-over if they are lost"

#define BUDGET_WAIT_MS 20000 /* for memory; then a transfer gets status 429 */

/* Each kind of transfer has its own memory budget, so slow clients of one kind do not block the others. */
enum transfer_kind { TRANSFER_IN, TRANSFER_OUT, TRANSFER_STREAM, TRANSFER_KINDS };

struct file_cleanup {
	struct file_job job;
	struct file_service *files;
	enum { CLEANUP_IDLE, CLEANUP_WAITING, CLEANUP_PAGE_DUE } state;
	struct sweep sweep;
	uint64_t due_ns, epoch;
	uint64_t early_ns; /* A full storage starts a cleanup if it refuses a file after this time. */
	int is_early;
	int is_first;            /* in its epoch */
	int may_be_bare;         /* 1: the directory has been empty since this scheduler began to lead. */
	int needs_files;         /* 1: a task or schedule refers to a file of this cell. */
	struct exchange *client; /* NULL: it runs by itself */
	struct problem failure;
	struct ask ask;
	int has_schedules; /* 1: all schedules have been read. */
	int has_all_tasks; /* 1: all tasks of this cell have been read. */
	char last_schedule[DTSS_NAME_LEN_MAX + 1];
	uint64_t last_task;
	size_t cell; /* whose schedules or tasks are being read: 0 is this one, and i the other cell i - 1 */
};

struct member_check {
	struct file_job job;
	struct file_service *files;
	int is_running, is_verified;
	uint64_t due_ns, signature;
	uint64_t doubt_ns;           /* until when a failure may be only temporary; 0: the last check passed */
	struct member_name *members; /* this scheduler, and then all members */
	size_t count;
	char marker[STORAGE_KEY_CAP];
	char warning[PROBLEM_SENTENCE_MAX + 64]; /* why the last check could not use the storage; "": it could */
};

struct file_service {
	struct server *server;
	char location[STORAGE_LOCATION_MAX + 1]; /* "": there is no storage */
	int is_default;                          /* 1: beside the SQLite file, where it is created on demand */
	int is_mount;                            /* 1: the directory is on another file system than its parent. */
	char expected[PROBLEM_EXPECTED_MAX];     /* why uploads are refused; "": they are not */
	uint64_t process;                        /* its start time, which tells it from other leaders */
	struct repository repository;
	struct file_pool pool;
	size_t held[TRANSFER_KINDS]; /* bytes */
	struct ring incoming;        /* the requests that share held[TRANSFER_IN], oldest first */
	struct ownership ownership;
	struct cell_check cells;
	struct file_cleanup cleanup;
	struct unfetched unfetched;
	struct member_check check;
	char cleanup_warning[PROBLEM_SENTENCE_MAX + 32]; /* from the last cleanup; "": none */
	int is_bare; /* 1: the directory looks like a bare mount point, so writes wait. */
};

/* store_file may be "". Returns 0, or the problem. */
int file_service_open(struct server *s, const struct settings *settings, const char *store_file, struct problem *p);
void file_service_step(struct file_service *f);
void file_service_close(struct file_service *f);
int file_service_is_transferring(const struct file_service *f);
/* Returns 0 unless this scheduler is the leader. */
uint64_t file_service_epoch(const struct file_service *f);
void file_service_run(struct file_service *f, struct file_job *job);
void file_service_expect(struct file_service *f, const char *expected);
/* Responds and returns 1 if there is no storage, or if is_upload and the members do not share it. */
int file_service_refuses(struct exchange *x, int is_upload);
void reply_storage_problem(struct exchange *x, const struct problem *p);
/* Writes a warning to text and returns it if the storage is full or nearly full. Otherwise returns NULL. */
const char *file_service_full_warning(const struct file_service *f, char *text, size_t cap);

void member_check_step(struct member_check *c);
void file_cleanup_step(struct file_cleanup *c);
void file_cleanup_answered(struct file_cleanup *c, const struct dtss_answer *answer);

#endif
