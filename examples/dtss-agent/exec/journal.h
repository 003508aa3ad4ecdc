/* SPDX-License-Identifier: MIT */
#ifndef AGENT_JOURNAL_H
#define AGENT_JOURNAL_H

#include <stddef.h>
#include <stdint.h>
#include "common/limits.h"
#include "dtss-agent/exec/kin.h"

/*
 * What this agent is about to start, written before it starts it, so that whoever finds the journal of a killed agent can
 * find what that agent left running. Lines of text, each led by the checksum of the rest:
 *
 *	incarnation NUMBER PLACE UNANSWERED            PLACE identifies the boot and the lock file, so a copy does not match
 *	ended NUMBER                                   an earlier incarnation in the same place, oldest first
 *	intent TASK ATTEMPT FENCE BOOT-ID CGROUP       written before anything is started; CGROUP may be "-" or "container"
 *	limit FENCE CONTROLLER CGROUP                  a group with a limit; CONTROLLER is an enum cgroup_kind
 *	pid FENCE PID START                            the process waits until this is written
 *	gone FENCE                                     no process of it lives any more
 *	stopping NUMBER                                that incarnation has begun its shutdown
 *
 *	NUL NUL NUL ...                                room, so that a line waits for no block to be allocated
 *
 * A line that is torn or damaged is passed over. Only attempts of the running boot are kept: a reboot ended the others.
 * So only the incarnation is synced: what a power cut takes of the other lines, it takes of the processes too.
 *
 * The agent names the ended incarnations to the scheduler, which then frees their tasks at once. A range would also cover a
 * clone, so it must name each one that can still hold a lease: the last one that got a response, and all after it, which may
 * have registered without learning it. To bound that list in a crash loop, only the first few of those offer slots at once.
 */
#define JOURNAL_UNANSWERED_MAX 3
/* The others are the last one with a response, the latest one, and a spare for a failover that loses commits. */
#define JOURNAL_ENDED_MAX (JOURNAL_UNANSWERED_MAX + 3)

struct journal {
	int lock_fd;
	int fd;
	off_t end;            /* of the last line */
	uint64_t incarnation; /* the last that was used; 0: none */
	struct kin *live;     /* not gone */
	size_t count;
	size_t cap;
	size_t gone;    /* lines that compaction would drop */
	size_t damaged; /* lines passed over at open */

	int is_own;        /* 1: the file was written under this very lock, in this boot or before an orderly reboot */
	int has_rebooted;  /* 1: it was written in another boot, under a lock file with the same inode */
	uint64_t stopping; /* the incarnation that has begun its shutdown; 0: none */
	uint64_t unanswered; /* incarnations in a row, up to the last, without a response from a scheduler */
	uint64_t ended[JOURNAL_ENDED_MAX]; /* incarnations that held this very lock, and so cannot be running */
	size_t ended_count;
	char boot[40];
	char place[96];
	char path[PATH_LEN_MAX];
};

/* Locks PATH.lock for as long as it is open, waiting for wait_ms; then reads PATH. 0; -EBUSY: another agent has it; or
 * another negative errno. */
int journal_open(struct journal *j, const char *path, int wait_ms);
/* Continues the journal of the agent's previous program, which has passed on the lock. The caller then sets fd and
 * end. 0 or a negative errno. */
int journal_resume(struct journal *j, const char *path, int lock_fd, uint64_t incarnation);
void journal_close(struct journal *j);
int journal_read(struct journal *j); /* what is in the file now */
/* Starts the file anew with what is live. All these return 0 or a negative errno. */
int journal_begin(struct journal *j, uint64_t incarnation);
int journal_answered(struct journal *j);                      /* A scheduler has accepted a heartbeat. */
int journal_intent(struct journal *j, const struct kin *kin); /* then start it */
int journal_pid(struct journal *j, uint64_t fence, pid_t pid, uint64_t start);
int journal_gone(struct journal *j, uint64_t fence);
int journal_stopping(struct journal *j); /* This incarnation has begun its shutdown. */
/* Returns 1 if later agents might not name this incarnation, which must then take no task. */
int journal_is_provisional(const struct journal *j);
/* Kills all that it lists; for at most wait_ms. The number of attempts of which a process still lives. */
int journal_exterminate(struct journal *j, int wait_ms);

#endif
