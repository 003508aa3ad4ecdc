/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ATTEMPT_FILES_H
#define AGENT_ATTEMPT_FILES_H

#include <dtss.h>
#include "common/text.h"
#include "dtss-agent/exec/tool.h"

/* Files are received in ATTEMPT_INTENDED and sent in ATTEMPT_DELIVERING, when the task's timeout is not running. */
enum files_phase { FILES_NONE, FILES_RECEIVING, FILES_READY, FILES_SENDING };

struct attempt_files {
	enum files_phase phase;
	int has_uploads, has_artifacts, has_cwd, is_condition;
	struct text patterns;  /* of the artifacts that are still to be stored; each ends with a NUL */
	int stores_undeclared; /* 1: the task has neither artifacts nor secrets, so its files go to the file storage. */
	int is_disposable;     /* 1: deleting the task's directory loses nothing. */
	size_t undeclared_count; /* of the undeclared files that have been stored */
	int err;                 /* why the command cannot start */
	int is_waiting;          /* 1: capacity_count_waiting() has counted it. The next program counts it anew. */
	int is_refused;          /* 1: the scheduler no longer accepts the attempt's fencing token. */
	uint8_t previous;        /* the enum previous with which the command has ended */
	uint32_t stop_cause;
	struct tool child;
	size_t input_len;  /* of the child */
	uint64_t target;   /* a hash of the child's current URL and token */
	uint64_t began_ns; /* of the current transfer; 0: there is none */
	uint64_t child_ns; /* when the child was started, or is started next */
	uint64_t until_ns; /* when a stopped attempt gives up its artifacts; 0: there is no such limit yet */
	char why[DTSS_DETAIL_LEN_MAX + 1]; /* the last reason for which the transfer had to wait */
};

struct attempt;
struct attempts;

int attempt_files_prepare(struct attempt *a, const struct dtss_task_spec *spec); /* Returns 0 or ENOMEM. */
/* Call it once the dependencies' results have arrived. Returns 1 if the command may start, or files.err is set. */
int attempt_files_receive(struct attempts *all, struct attempt *a);
/* Call it once all output has been read. Returns 1 if a transfer follows, which then ends the output streams. */
int attempt_files_send(struct attempts *all, struct attempt *a);
void attempt_files_step(struct attempts *all, struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns);
/* Lets another task use the attempt's slot once storing its artifacts has to wait. attempt_deliver() takes the slot back. */
void attempt_files_lend_slot(struct attempts *all, struct attempt *a, struct dtss_time now);
void attempt_files_stop(struct attempts *all, uint64_t fence, uint32_t cause);
/* The scheduler has ended the attempt with this fencing token, or every attempt if it is 0, so it transfers no more files. */
void attempts_refuse_transfers(struct attempts *all, uint64_t fence);
/* The agent exits at end_ns at the latest. Ends all transfers early enough to report their attempts. */
void attempts_limit_transfers(struct attempts *all, uint64_t end_ns);
/* Returns the attempts that are receiving files to the scheduler. The cache keeps what has arrived. */
void attempts_release_receiving(struct attempts *all, uint64_t now_ns);
/* Keeps the files that have not been stored, and withdraws a success if they are artifacts; see files/unsent.h and kept.h. */
void attempt_files_judge(struct attempt *a);
/* Fails an attempt whose step was refused, even if the script has ignored that error. */
void attempt_check_steps(struct attempt *a);
void attempt_files_fini(struct attempt *a);

/* attempt_advice.c: adds a line to the task's stderr. */
void attempt_note(const struct attempts *all, struct attempt *a, const char *text);
/* Warns in the task's stderr that this artifact is a link whose target is not stored. */
void attempt_note_loose_link(const struct attempts *all, struct attempt *a, const char *link);
/* Returns 1 if the attempt has failed for lack of a program or script that --upload could provide. */
int attempt_lacks_upload(const struct attempt *a);

#endif
