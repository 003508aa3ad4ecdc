/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_SHARED_H
#define DTSS_SIM_SHARED_H

#include <dtss/sim.h>
#include "sim/disk/disk.h"

/*
 * The shared-store mode: three schedulers use a database server over a network, under the contract of <dtss/store.h>.
 *
 *      node ──► shared_connection.c ──► shared_server.c ──► the records (disk.inner)
 *               delays, lost             leader lease,       shared_snapshot.c: LOAD
 *               connections              head check, log     shared_members.c: MEMBER
 *                                                            shared_promote.c: a replica takes over
 */
#define SHARED_LANES 5 /* Operations keep their order only within a lane. */

/* A scheduler that is replaced gets an address with the next number. */
struct sim_address {
	uint32_t scheduler;
	uint32_t number;
};

/* An agent asks whether the scheduler at an address leads. */
struct sim_question {
	struct sim_address address;
	uint64_t incarnation;
	uint64_t asked_ns; /* on the agent's clock */
	uint64_t asked_true_ns;
	enum { SIM_REFUSES, SIM_FIREWALL, SIM_STANDS_BY, SIM_LEADS } response;
	char leader[SIM_NAME_MAX]; /* the URL that a standby names; "": none */
};

/* A record of a snapshot. */
struct shared_row {
	struct shared_row *next;
	size_t len;
	uint8_t data[];
};

/* A batch of the log. It points into its encoded bytes. */
struct shared_entry {
	struct dtss_batch *batch;
	void *bytes;
	size_t len;
};

/* A member that owns its strings. */
struct shared_member {
	struct dtss_member member;
	char holder[SIM_HOLDER_MAX];
	char url[SIM_NAME_MAX];
	uint64_t registered_ns; /* on the store's clock */
};

/* The state that one scheduler process has for its store. */
struct shared_connection {
	struct sim_disk_op *lanes[SHARED_LANES]; /* oldest first */
	struct sim_disk_op *given;               /* The last completion points into it. */
	struct shared_row *snapshot;             /* the records that LOAD has not returned yet */
	size_t slices, slices_left, slice_rows;
	int promoted; /* Its last snapshot was taken after the promotion. */
	int broken;   /* Its last operation lost the connection. */
	uint8_t identity[DTSS_IDENTITY_LEN];
	uint64_t epoch;         /* the last one that it was granted */
	uint64_t witnessed_seq; /* the last event from before the promotion that it knows to be stored */
};

enum shared_promotion {
	SHARED_ORIGINAL = 0,
	SHARED_PROMOTED = 1, /* A replica has taken over, and no LEAD has noticed it yet. */
	SHARED_FORKED = 2
};

struct sim_shared {
	int on;
	int gentle;       /* Failovers, firewalls and store outages are the only faults, and they come one at a time. */
	uint64_t lead_ms; /* the term of the leader lease */
	uint64_t load_ms; /* how long every snapshot takes to load */
	uint64_t down_ns; /* true time; the store is unreachable until then */
	uint64_t quiet_ns; /* true time; a gentle run has no further fault until then */
	uint64_t outages;
	uint64_t firewall_ns; /* true time; until then one worker's connections to one scheduler are rejected */
	uint32_t firewall_worker, firewall_scheduler;
	uint64_t inner_epoch;
	struct shared_entry *log; /* every batch that was stored, including those that a promotion lost */
	size_t log_count, log_cap;
	size_t lost_from, lost_count; /* the part of the log that was lost */
	uint64_t head_epoch, head_seq, head_hash;
	struct shared_member members[DTSS_MEMBERS_MAX]; /* by holder */
	size_t member_count;
	int has_registered; /* 1: a scheduler has registered in this run */
	enum shared_promotion promotion;
	struct dtss_cluster fork; /* Only its fork_* fields and lost are used. */
	uint64_t task_floor, fence_floor;
	uint64_t restored_ns; /* true time of the fork if its first leader knew of a loss, or else 0 */
	uint32_t awaited;     /* a bit set of the workers for which that leader must wait; see judge_recovery.c */
	int was_resumed;      /* 1: the operator has ended a pause after a loss */
	struct shared_connection connections[DTSS_SIM_SCHEDULERS_MAX];
};

/* shared_connection.c */
void shared_open(struct sim *s, uint32_t scheduler);
uint64_t shared_next_ns(const struct sim *s, uint32_t scheduler);
void shared_due(struct sim *s, uint32_t scheduler);
void shared_heal(struct sim *s, uint32_t scheduler);

/* shared_server.c */
void shared_init(struct sim *s);
void shared_fini(struct sim *s);
void shared_execute(struct sim *s, struct sim_disk_op *o, const struct dtss_batch *batch); /* as disk_carry_out() */
void shared_execute_late(struct sim *s, struct sim_disk_op *o);
int shared_commit(struct sim *s, uint32_t scheduler, const struct dtss_batch *batch);
int shared_store_records(struct sim *s, const struct dtss_batch *batch); /* Write a batch to the inner store. */
void shared_claim_inner(struct sim *s);                                  /* Call this for each new inner store. */

/* shared_snapshot.c */
struct shared_row *shared_snapshot(struct sim *s, size_t *ret_count);
void shared_rows_free(struct sim *s, struct shared_row *rows);
int shared_load(struct sim *s, struct sim_disk_op *o);

/* shared_members.c */
void shared_member_keep(struct sim *s, struct sim_disk_op *o, const struct dtss_registration *registration);
int shared_register(struct sim *s, struct sim_disk_op *o);

/* shared_gate.c */
uint32_t shared_gate_crashed_release(const struct sim *s); /* of the member that crashed before the run; 0: none */
void shared_gate_check(struct sim *s, const struct dtss_batch *batch); /* Call before the batch is stored. */

/* shared_promote.c */
void shared_promote(struct sim *s);
void shared_fork(struct sim *s);                                  /* The first LEAD after a promotion does this. */
void shared_witness(struct sim *s, uint64_t epoch, uint64_t seq); /* A scheduler claims that this batch was stored. */

/* shared_agent.c */
struct sim_address shared_address(const char *url);
void shared_agent_configure(struct sim *s, uint32_t worker); /* It learns the current addresses. */
int shared_agent_sends(struct sim *s,
		       uint32_t worker); /* Call this for each heartbeat. 0: the address is out of date. */
void shared_agent_item(struct sim *s, const struct sim_item *item);

/* shared_fault.c */
void shared_draw(struct sim *s);
void shared_fault(struct sim *s, uint32_t class, uint64_t until_ns);
void shared_failover(struct sim *s);
int shared_leader(const struct sim *s);          /* the index of the scheduler that leads in the store's epoch, or -1 */
int shared_is_handing_over(const struct sim *s); /* 1: a leader has just resigned because of its clock */

#endif
