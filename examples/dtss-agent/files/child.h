/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_CHILD_H
#define AGENT_FILES_CHILD_H

#include "common/bundle/bundle.h"
#include "common/files.h"
#include "common/sharing/near.h"
#include "common/step.h"

/*
 * Transfers block, so each runs in a child process. The agent has threads, so the child executes the agent's program again.
 * Its standard streams are files in memory:
 *
 *	stdin    child_job | sources | groups | patterns | child_target | another child_target after each change ...
 *	stdout   child_report, which the child overwrites
 */
#define CHILD_OPTION "--transfer-files"

struct child_job {
	pid_t agent;
	int is_sending, is_partial, has_uploads, has_container, drops;
	int stores_undeclared; /* 1: without patterns, it sends the undeclared files. */
	int allows_links;      /* 1: an artifact may be a link without its target. */
	uid_t uid;
	gid_t gid;
	size_t source_count, group_count, patterns_len;
	uint64_t cache_bytes;
	char route[PATH_LEN_MAX], dir[PATH_LEN_MAX], cache[PATH_LEN_MAX];
	char tls[3][PATH_LEN_MAX]; /* the CA, certificate and key; "": none */
	struct near near;
};

struct child_target {
	char url[PATH_LEN_MAX];
	struct token token;
};

enum child_verdict {
	CHILD_UNFINISHED,
	CHILD_SUCCEEDED,
	CHILD_FAILED,      /* The task is at fault. */
	CHILD_UNABLE,      /* This worker is at fault. */
	CHILD_UNAVAILABLE, /* The scheduler or its storage is at fault. */
	CHILD_STOPPED      /* The attempt is being stopped, or has lost its lease. */
};

struct child_report {
	enum child_verdict verdict;
	char progress[STEP_PROGRESS_MAX + 1];
	char why[PROBLEM_SENTENCE_MAX]; /* of the failure, or of the current wait; "": none */
	/* The following members are written only at the end. */
	size_t undeclared_count; /* of the undeclared files that have been stored */
	int is_disposable;       /* 1: the file storage has every file of the task's directory. */
	char loose_link[128];    /* the first link in a stored directory that lacks its target; "": none */
};

/* Returns 1 if transfers can work, and logs the reason otherwise. Call it before any thread is started. */
int child_probe(void);
_Noreturn void child_main(void);

#endif
