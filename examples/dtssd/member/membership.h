/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_MEMBERSHIP_H
#define DTSSD_MEMBERSHIP_H

#include <dtss.h>
#include "dtssd/member/advertise.h"
#include "dtssd/member/clock_watch.h"
#include "dtssd/member/store_watch.h"

struct raft_port;

/* The state of a dtssd whose store is shared with other schedulers; see dtss_cluster(7). */
struct membership {
	struct advertise advertise;
	char holder[DTSS_NAME_LEN_MAX + 1]; /* host, process ID and site; the node appends a random number */
	struct dtss_store *store;           /* owned by the node */
	struct raft_port *raft;             /* NULL unless the store is a Raft store */
	const char *ca;                     /* the file that verifies the other members; NULL or "": none was named */
	int exit_status;                    /* not 0: the member cannot continue, and has logged why */
	struct store_watch watch;
	struct clock_watch clocks;

	/* As of the last round. */
	int joined; /* the members have been read */
	int leading;
	size_t successors;                             /* members that are standing by */
	size_t missing;                                /* members that have gone silent without leaving */
	size_t expected;                               /* running members before that; SIGHUP resets it */
	uint64_t epoch;                                /* the last that the store granted */
	uint64_t lag_ms;                               /* of this member */
	uint64_t lost;                                 /* events proven lost in the last database failover or restore */
	char leader_url[DTSS_MEMBER_URL_MAX + 1];      /* "": no leader is known */
	char problem[DTSS_STORE_PROBLEM_MAX];          /* why the store is unavailable; "": it works */
	char timing_warning[PROBLEM_SENTENCE_MAX];     /* "": a failover ends before task leases do */
	char token_warning[3 * DTSS_MEMBER_URL_MAX];   /* "": no member is known to have another token or CA */
	char pause_warning[DTSS_MEMBER_URL_MAX + 160]; /* "": no running member would ignore a pause */
	int wants_pause; /* 1: --paused was given, and the pause is not in the store yet */

	int is_upgrading; /* 1: an older member or an older store was seen, and the end of the upgrade is not logged yet */

	uint64_t unproven; /* a hash of the leader's entry in the first reading; 0: that entry has changed since */

	int token_checking;      /* a check is running */
	int token_checked;       /* the check at the start has ended */
	uint64_t token_check_ns; /* when to begin the next one */
	uint64_t leader_changes;
	uint64_t losses;        /* failovers and restores with a loss that were discovered while this member ran */
	uint64_t leader_epoch;  /* of the leader that was logged last */
	uint64_t fork_epoch;    /* of the database failover that was logged last */
	uint64_t outage_ns;     /* when the store became unavailable; 0: the end of that was logged */
	uint64_t outage_log_ns; /* when to log that again */
	uint64_t problem_ns;    /* when the store was last unavailable */
	uint64_t read_ns;       /* when the members were last read */
	uint32_t read_wall_s;   /* of this member's registration in that reading */

	char twin[DTSS_NAME_LEN_MAX + 1]; /* the member that had this URL when this one joined; "": there was none */
	uint64_t twin_age_ms;             /* 1 + the age of its entry in the last reading */
	unsigned twin_signs;              /* readings in which its entry was fresh */
	uint64_t twin_sign_ns;            /* the earliest time of the next one that counts */
};

#endif
