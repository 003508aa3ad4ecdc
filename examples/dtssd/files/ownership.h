/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_OWNERSHIP_H
#define DTSSD_FILES_OWNERSHIP_H

#include "common/store_address.h"
#include "dtssd/files/pool.h"
#include "dtssd/store/site.h"

/*
 * Decides whether this store owns the subdirectory of its identity. A copy has the same identity and may have the same bytes,
 * so nothing in the store can prove that. The owner is the store that passes all tests:
 *
 *  - Its site is listed in STORE/owner. The first leader creates that record, and only an owner adds the sites of its members.
 *  - The subdirectory holds nothing from a history that the store lacks: no later epoch, and no fencing token that it has not
 *    granted. This exposes a backup that was put in the original's place. The record is then emptied, so the verdict lasts.
 *  - If a PostgreSQL or Redis store has forked since the epoch of the record, this scheduler was a member before that fork. A restore
 *    looks like a failover, but a member that lives through it would have proven any loss. The record is left to the original.
 *    Redis also forks when it restarts, so it passes too if STORE/stopped shows that the recorded leader has stopped in good order,
 *    and that the store has that leader's last event.
 *
 * Any other store is a copy. It removes nothing, and writes to a subdirectory of its own, because it grants the same fencing
 * tokens as the original and would overwrite its refs.
 */
#define OWNER_SITES_MAX (4 * DTSS_MEMBERS_MAX) /* The sites that were in use least recently are dropped. */
#define OWNER_RECORD_CAP (64 + OWNER_SITES_MAX * (SITE_LEN + 1))

struct ownership {
	struct file_job job;
	struct file_service *files;
	char own_sites[2 * (SITE_LEN + 1) + 1]; /* In all lists, each site is followed by a newline. */
	_Atomic uint64_t fence;                 /* No ref of this store has a higher one. */
	_Atomic uint64_t leading_ms; /* when the loop last saw that it leads in the check's epoch; 0: it does not */
	uint64_t seen_epoch, checked_epoch, due_ns;
	uint64_t
		joined_fork; /* the store's fork_epoch when this scheduler first knew a leader; UINT64_MAX: it has not */
	enum store_type type;
	uint64_t seq; /* the last stored event when this scheduler last led */
	struct file_job stop;
	atomic_int has_stopped;
	int is_running;
	int is_owner;                   /* in checked_epoch */
	char directory[STORE_NAME_CAP]; /* to which the store writes in checked_epoch */
	struct file_job *waiting;       /* for the running check */

	/* The thread has these while a check runs. */
	uint64_t epoch;
	uint64_t fork_fence, fork_epoch; /* The store has skipped the fencing tokens between these. */
	uint64_t fork_seq;
	uint64_t recorded_epoch; /* the last that the subdirectory has seen; 0: none */
	int is_taking_over;      /* until the record has been written */
	int passed;
	char sites[(DTSS_MEMBERS_MAX + 2) * (SITE_LEN + 1) + 1]; /* of the current members */
	char record[OWNER_RECORD_CAP];                           /* "EPOCH.PROCESS\n", and the sites */
};

void ownership_init(struct ownership *o, struct file_service *files, const char *site, enum store_type type);
/* Call once before the pool ends. Records an orderly stop, and waits up to 2 seconds for that. It does not use the node. */
void ownership_stop(struct ownership *o);
/* Call once per round. Checks the ownership when the scheduler begins to lead, and when a member has joined. */
void ownership_step(struct ownership *o);
/*
 * Adds the job to the pool, with the subdirectory to which this store may write. The job first waits for a check if there has
 * been none in this epoch, or if is_fresh is 1. If that check fails, the job is done with its problem, and does not run.
 */
void ownership_run(struct ownership *o, struct file_job *job, int is_fresh);
/* Makes the next check record this store as the only owner. The scheduler must lead, and no check may be running. */
void ownership_take_over(struct ownership *o);

#endif
