/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_OWNERSHIP_H
#define DTSSD_FILES_OWNERSHIP_H

#include "common/store_address.h"
#include "dtssd/files/pool.h"
#include "dtssd/config/site.h"

/*
 * Decides whether this store owns the subdirectory of its identity. A copy has the same identity and may have the same bytes,
 * so nothing in the store can prove that. The proof is the record STORE/owner, which has the owner's last epoch and its sites.
 * The first leader creates it, and only an owner adds the sites of its members. enum verdict in ownership.c has the tests.
 *
 *	state        when                              jobs use                      a cleanup may delete
 *	NOT_LEADING  leading_epoch is 0                the identity's subdirectory   no; none runs
 *	UNCHECKED    verdict_epoch is another epoch    nothing; they wait            no
 *	OWNER        the check of this epoch passed    the identity's subdirectory   yes, after a fresh check
 *	COPY         it did not                        a subdirectory of its own     no
 *
 * A copy needs its own subdirectory because it grants the same fencing tokens as the original, and would overwrite its refs.
 */
#define OWNER_SITES_MAX (4 * DTSS_MEMBERS_MAX) /* The sites that were in use least recently are dropped. */
#define OWNER_RECORD_CAP (64 + OWNER_SITES_MAX * (SITE_LEN + 1))

struct ownership {
	struct file_job job; /* the check */
	struct file_service *files;
	enum store_type type;
	char own_sites[2 * (SITE_LEN + 1) + 1]; /* In all lists, each site is followed by a newline. */

	/* What the loop has last seen of the store. */
	uint64_t leading_epoch;      /* in which this scheduler leads; 0: it does not */
	uint64_t joined_fork_epoch;  /* fork_epoch when this scheduler first knew a leader; UINT64_MAX: it has not */
	uint64_t seq;                /* the last stored event when this scheduler last led */
	_Atomic uint64_t fence;      /* No ref of this store has a higher one. */
	_Atomic uint64_t leading_ms; /* when the loop last saw that it leads in check_epoch; 0: it does not */

	/* The result of the last check that had no error. */
	uint64_t verdict_epoch;
	int is_owner;
	char directory[STORE_NAME_CAP]; /* to which the store writes */

	uint64_t due_ns; /* the earliest time to repeat a check in the same epoch, unless a job needs one */
	int is_running;
	struct file_job *waiting; /* for the running check */
	struct file_job stop;
	atomic_int has_stopped;

	/* The thread has these while a check runs. A fork is a restore or a failover of the database. */
	uint64_t check_epoch;          /* leading_epoch when the check began */
	uint64_t fork_fence, fork_seq; /* the last fencing token and the last event that survived the last fork */
	uint64_t fork_epoch;           /* the first epoch after it; 0: there was none */
	uint64_t recorded_epoch;       /* the last that the subdirectory has seen; 0: none */
	int is_taking_over;            /* until the record has been written */
	int passed;
	char sites[(DTSS_MEMBERS_MAX + 2) * (SITE_LEN + 1) + 1]; /* of the current members */
	char record[OWNER_RECORD_CAP];                           /* "EPOCH.PROCESS\n", and the sites */
};

/* Initializes a zeroed o. site is this store's, from site_of_store(), and is copied. It does not use the storage. */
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
