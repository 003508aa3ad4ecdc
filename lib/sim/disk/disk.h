/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_DISK_H
#define DTSS_SIM_DISK_H

#include <dtss/store.h>

struct sim;
struct sim_item;
struct shared_row;

#define SIM_NAME_MAX 16   /* of schedulers and workers */
#define SIM_HOLDER_MAX 40 /* The node adds a suffix to the name. */

/* ---- disk.c: the store that all schedulers share, and each one's handle ---- */

struct sim_disk_op {
	struct sim_disk_op *next;
	uint64_t due_ns;  /* reaches the store */
	uint64_t done_ns; /* its answer reaches the scheduler */
	uint64_t token;
	uint64_t epoch; /* LEAD: that it was given */
	uint64_t ttl_ms;
	uint32_t type;
	int32_t result;
	uint32_t scheduler;
	int carried_out;
	struct dtss_store_op op; /* reads and log writes; strings and data behind it */
	char holder[SIM_HOLDER_MAX];
	uint8_t *bytes; /* COMMIT: the encoded batch */
	size_t len;
	size_t block_len; /* of this */
	/* The rest is for a shared store. */
	const struct dtss_batch *batch; /* COMMIT, FOLLOW: in the store's log */
	struct shared_row *rows;        /* LOAD: the slice */
	int more;                       /* LOAD: it is not the last slice */
	int lost;                       /* The connection was lost. */
	uint64_t work_ns;               /* how long the store needs for it */
	uint64_t late_ns;               /* It times out, and reaches the store at this time; 0: it does not. */
	uint8_t identity[DTSS_IDENTITY_LEN];
};

struct sim_handle {
	struct dtss_store base; /* first */
	struct sim *sim;
	uint32_t index;
	int failed;    /* DTSS_E_IO was said: until the process starts again it is all it says */
	uint64_t life; /* which process of this scheduler it is */
	uint64_t last_done_ns;
	uint64_t percent;         /* of a bounded store's bytes_max, as last reported */
	int was_full;             /* That has been at least 100 since the last check of signals. */
	struct sim_disk_op *head; /* in the order of their submission */
	struct sim_disk_op *tail;
};

struct sim_disk {
	struct dtss_store *inner; /* what is durable, and readable */
	uint8_t identity[DTSS_IDENTITY_LEN];
	char holder[SIM_HOLDER_MAX];
	uint32_t features; /* of inner; enum dtss_store_feature */
	uint32_t lacks;    /* the optional operations that inner rejects, as a set of 1 << type */
	uint32_t leader;   /* the scheduler of that holder */
	int led;
	int leader_died; /* since it was given the lead */
	uint64_t epoch;
	uint64_t ttl_ms;
	uint64_t lead_until_ns; /* by the store's clock */
	uint64_t full_until_ns; /* true: no space */
	int power_cut;          /* it happened in this turn */
	uint64_t power_cuts;    /* so many before */
	int journaled;          /* 0: no fault of this seed asks for the journal, so none is kept */
	/* disk_journal.c: frames; all but the last of them, which is in limbo, are synced */
	uint8_t *journal;
	size_t journal_len;
	size_t journal_cap;
	size_t synced;
	uint32_t limbo_scheduler; /* who wrote what is not synced */
};

struct sim_disk_op *disk_op_new(struct sim *s, const struct dtss_store_op *op, uint32_t scheduler, uint64_t token);
struct sim_disk_op *disk_op_copy(struct sim *s, const struct sim_disk_op *o); /* of a write that is still pending */
void disk_op_keep(struct sim *s, struct sim_disk_op *o, const struct dtss_batch *batch);
void disk_op_free(struct sim *s, struct sim_disk_op *o);
uint64_t disk_commit_due(struct sim *s, struct sim_handle *h);
int disk_op_fd(struct dtss_store *store);
void disk_await(struct sim *s, uint32_t scheduler, uint64_t due_ns);
const struct sim_disk_op *disk_oldest(const struct sim *s, uint32_t scheduler); /* of its ordered operations, or NULL */

void disk_init(struct sim *s);
void disk_inner_open(struct sim *s, int fresh);
void disk_fini(struct sim *s);
void disk_open(struct sim *s, uint32_t scheduler); /* its handle, for a node */
uint64_t disk_next_ns(const struct sim *s, uint32_t scheduler);
void disk_leader_died(struct sim *s, uint32_t scheduler); /* when it is the leader */
void disk_due(struct sim *s, struct sim_item *item);      /* SIM_ITEM_DISK */
void disk_heal(struct sim *s, uint32_t scheduler);
/* Returns 1 for the write of a result whose failure must also fail the commits after it. */
int disk_is_chained(const struct sim *s, const struct sim_disk_op *o);
void disk_orphan(struct sim *s, struct sim_item *item);    /* SIM_ITEM_ORPHAN */
void disk_item_free(struct sim *s, struct sim_item *item); /* at the end: what it carries */

/* ---- disk_write.c: what becomes of what is asked of it ---- */

/* batch: of a COMMIT; NULL: its bytes are decoded. */
void disk_carry_out(struct sim *s, struct sim_disk_op *o, const struct dtss_batch *batch);
void disk_grant(struct sim *s, struct sim_disk_op *o, uint64_t epoch); /* The LEAD succeeds. */
/* A write whose process is gone. */
void disk_carry_out_late(struct sim *s, const struct sim_disk_op *o);
/* The inner store does it now; its result. */
int disk_inner(struct sim *s, const struct dtss_store_op *op, struct dtss_store_done *ret_done);
int disk_commit(struct sim *s, uint32_t scheduler, const struct dtss_batch *batch); /* as if there were no faults */

/* ---- disk_journal.c ---- */

enum journal_kind { JOURNAL_LEAD = 1, JOURNAL_RESIGN = 2, JOURNAL_COMMIT = 3 };
void journal_add(struct sim *s, uint32_t kind, uint64_t epoch, const struct dtss_batch *batch); /* batch: or NULL */
void journal_limbo(struct sim *s, uint32_t scheduler, const struct dtss_batch *batch);          /* it is not synced */
void journal_settle(struct sim *s);  /* what is in limbo is synced after all, and from here on it is read */
void journal_recover(struct sim *s); /* after a power cut: the inner store, from what was kept */

#endif
