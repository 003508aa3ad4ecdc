/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_RAFT_MEMBER_H
#define DTSS_STORE_RAFT_MEMBER_H

#include <limits.h>
#include <pthread.h>
#include <raft.h>
#include <raft/uv.h>
#include <stdatomic.h>
#include "store/raft/channel.h"
#include "store/raft/entry.h"
#include "store/raft/identity.h"
#include "store/replicated/log.h"

/*
 * One member of a Raft cluster ("rs" stands for Raft store). libraft's engine, raft_step(), makes every decision of the
 * algorithm, and libraft's libuv backend stores the log. This directory connects them to the network and to the replicated store.
 *
 *      the store's lanes ──┐                      ┌──► libraft's disk backend
 *      dtss_raft_*() ──────┼── jobs ──► the loop ─┤
 *      receiver threads ───┘                      └── frames ──► one sender thread per peer ──► the peer's receiver
 *
 * Only the loop's thread touches the state. Other threads hand it a job, and wait for the result.
 *
 * libraft's older interface (raft_apply() and struct raft_fsm) is not used. It holds a snapshot in memory, sends it as one
 * message, and starts again whenever a heartbeat overtakes that message. Here, libraft's snapshot is only a few bytes that
 * name a file, and the file travels on a connection of its own.
 */
#define RS_PEERS_MAX ((size_t)2 * DTSS_RAFT_MEMBERS_MAX) /* It includes members that are joining or were removed. */
#define RS_WAIT 1                                        /* from a job's function: call it again after the next event */
#define RS_SILENT_MS 3000                                /* A peer is offline after this time without a frame. */
#define RS_COMMIT_MS 10000                               /* for an entry to be committed */
#define RS_READ_MAX 1024                                 /* entries in one read */

struct rs;
struct rs_sender;

/* The first member of a structure that holds a job's arguments and results. */
struct rs_job {
	/* Runs on the loop's thread. Returns 0, an error, or RS_WAIT unless the job has expired. */
	int (*run)(struct rs *s, struct rs_job *job);
	uint64_t wait_ms;
	int interruptible;
	int expired;
	char problem[DTSS_STORE_PROBLEM_MAX];
	/* private to loop.c */
	struct rs_job *next;
	uint64_t deadline_ms;
	pthread_cond_t finished;
	int result;
};

/* An entry that was submitted here or forwarded to the leader. */
struct rs_proposal {
	raft_index index; /* 0: it is not in the log yet */
	raft_term term;
};

/* What a member reports about itself at every tick. */
enum rs_trait {
	RS_TRAITS_KNOWN = 1,
	RS_TRAIT_VERIFIED = 2,  /* Its replica has taken in the snapshot, and the entries up to its joining. */
	RS_TRAIT_BACKLOGGED = 4 /* See rs_is_backlogged(). */
};

struct rs_peer {
	raft_id id; /* 0: the slot is free */
	char url[DTSS_MEMBER_URL_MAX + 1];
	struct rs_sender *sender;
	struct rs_sender *replicator; /* of entries, while this member leads */
	struct rs_sender *transfer;   /* of a snapshot; NULL: none is running */
	raft_index transfer_index;
	uint64_t heard_ms; /* 0: never */
	uint64_t head;     /* the last data entry that it has applied */
	int ready;         /* Its scheduler could lead now. */
	uint64_t traits;
	int removed;
	struct rs_proposal sent;    /* the last entry that was sent to it since it last rejected any */
	struct rs_proposal renewed; /* the last renewal that it has confirmed */
};

/* libraft's snapshot. The data is in the file that mark->state.index names. */
struct rs_snapshot {
	raft_index index; /* 0: there is none */
	raft_index configuration_index;
	struct rs_entry *mark; /* its term, and the state after its last entry */
	struct rs_entry *configuration;
	int unsound; /* The file is damaged or has no checksum. It is not sent, and the store replaces it. */
};

/* A snapshot that libraft's backend is writing. */
struct rs_put {
	struct raft_io_snapshot_put request;
	struct raft_snapshot stored;
	struct raft_buffer data;
	struct rs_snapshot snapshot; /* index 0: none is being written */
	unsigned trailing;           /* 0: it comes from the leader, and replaces the whole log */
};

/* What is known to be on this member's disk. */
struct rs_witness {
	int fd;
	raft_index index;
	raft_term term; /* 0: the directory has no witness yet */
	raft_id vote;
};

/* The lock, as far as this process knows more than the log does. */
struct rs_lease {
	char holder[DTSS_NAME_LEN_MAX + 1]; /* "": this process has not acquired it */
	struct rs_proposal grant;
	uint64_t serial; /* of the last append of the term */
	struct rs_proposal last;
	uint64_t renewed_ms; /* when the newest grant or renewal of any member reached this log */
	uint64_t asked_ms;   /* when the local scheduler last tried to acquire it; 0: it has released it since */
};

/* The entry that this member has forwarded to the leader. */
struct rs_forward {
	uint64_t number;
	int responded;
	struct rs_proposal proposal;
};

struct rs {
	struct replicated_log base;
	/* Constant after the start. */
	char dir[PATH_MAX];     /* as it was given */
	char log_dir[PATH_MAX]; /* libraft's files, the identity and the snapshot files */
	int lock_fd;
	struct rs_identity identity;
	char url[DTSS_MEMBER_URL_MAX + 1]; /* "": there is no network */
	struct rs_network network;
	uint64_t election_ms;
	uint64_t tick_ms;

	/* Shared by all threads, under the mutex. It also guards the senders. */
	pthread_mutex_t mutex;
	pthread_cond_t threads_ended;
	size_t thread_count; /* of senders and receivers */
	struct rs_job *submitted;
	int stopping;
	atomic_int interrupted;

	/* The loop's. */
	pthread_t thread;
	uv_loop_t loop;
	uv_async_t wake;
	struct raft raft;
	struct raft_io io;
	struct raft_uv_transport transport;
	struct rs_job *waiting;
	struct rs_entries entries;
	raft_index committed;
	raft_index applied;         /* committed, and on this member's disk */
	uint64_t replica_index;     /* the last data entry that the replica has applied */
	uint64_t backlog;           /* bytes of the committed data entries after the snapshot */
	uint64_t snapshot_interval; /* the store's; 0: unknown */
	struct rs_witness witness;
	struct rs_snapshot snapshot;
	struct rs_put put;
	struct rs_peer peers[RS_PEERS_MAX];
	struct rs_lease lease;
	struct rs_forward forward;
	raft_index committed_before; /* at the previous tick */
	uint64_t contact_ms;         /* when it last was the leader or heard from one */
	uint64_t started_ms;
	int64_t clock_offset_us; /* of the leader's wall clock from this member's */
	int disk_full;
	int closing;
	int failure; /* a final error; the member then takes no part in the cluster */
	char failure_text[DTSS_STORE_PROBLEM_MAX];

	/* The follow lane's: the result of its last read. */
	struct rs_entry *read_entries[RS_READ_MAX];
	struct replicated_entry read_views[RS_READ_MAX];
	size_t read_count;
};

/* open.c */
int rs_create(struct rs **ret, const char *dir, char problem[DTSS_STORE_PROBLEM_MAX]); /* It locks the directory. */
void rs_destroy(struct rs *s);

/* adapter.c */
extern const struct replicated_log_ops rs_log_ops;
struct rs *rs_of(struct dtss_store *store, char problem[DTSS_STORE_PROBLEM_MAX]); /* NULL: it is another store */
int rs_run_call(struct replicated_log *log, struct replicated_call *call, struct rs_job *job);
/* Explains why no leader is heard, and returns the error. */
int rs_unavailable(struct rs *s, int error, char problem[DTSS_STORE_PROBLEM_MAX]);
int rs_report(int error, const char *problem, char *message, size_t message_cap); /* for the public functions */
void rs_read_clear(struct rs *s);

/* loop.c */
int rs_loop_start(struct rs *s, char problem[DTSS_STORE_PROBLEM_MAX]);
void rs_loop_stop(struct rs *s);
int rs_run(struct rs *s, struct rs_job *job); /* on any other thread; returns the job's result */
int rs_thread_start(struct rs *s, void *(*run)(void *arg), void *arg);
void rs_thread_end(struct rs *s); /* the last action of such a thread */
void rs_settle(struct rs *s);     /* ends every callback of the loop */
void rs_fail(struct rs *s, int error, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* disk.c */
struct rs_loaded {
	raft_term term;
	raft_id voted_for;
	struct raft_snapshot *snapshot;
	raft_index first;
	struct raft_entry *entries;
	size_t count;
};
int rs_disk_open(struct rs *s, const char *dir, char problem[DTSS_STORE_PROBLEM_MAX]);
void rs_disk_close(struct rs *s); /* It runs the loop until the backend has finished. */
int rs_disk_load(struct rs *s, struct rs_loaded *ret, char problem[DTSS_STORE_PROBLEM_MAX]);
void rs_loaded_free(struct rs_loaded *loaded);
void rs_disk_append(struct rs *s, raft_index first, unsigned count);
int rs_disk_error(const struct rs *s, int status, char problem[DTSS_STORE_PROBLEM_MAX]);
/* Reports that the log is damaged and what to do about it, and returns DTSS_E_CORRUPT. */
int rs_damaged(const struct rs *s, char problem[DTSS_STORE_PROBLEM_MAX], const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* segment.c */
void rs_segments_trim(const struct rs *s); /* before libraft loads them */

/* witness.c. The functions without a result fail the member after an error. */
int rs_witness_check(struct rs *s, const struct rs_loaded *loaded, char problem[DTSS_STORE_PROBLEM_MAX]);
int rs_witness_begin(struct rs *s, const char *dir, const struct rs_loaded *loaded,
		     char problem[DTSS_STORE_PROBLEM_MAX]);
void rs_witness_raise(struct rs *s, raft_index index); /* after the log has been stored up to this index */
void rs_witness_lower(struct rs *s, raft_index index); /* before the entries after this index are dropped */
void rs_witness_tick(const struct rs *s);
void rs_vote_store(struct rs *s); /* Stores the engine's term and vote, if they have changed. */

/* restore.c */
int rs_restore(struct rs *s, const char *state_dir, char problem[DTSS_STORE_PROBLEM_MAX]);

/* fork.c */
void rs_allow_exit_after_fork(void);

/* step.c */
int rs_step(struct rs *s, struct raft_event *event); /* Returns libraft's status. */
int rs_leads(const struct rs *s);
raft_id rs_leader(struct rs *s); /* 0: none is known */
/* Takes the entry. DTSS_E_NOT_LEADER, also during a handover; DTSS_E_AGAIN: another change of members is in progress. */
int rs_submit(struct rs *s, struct rs_entry *entry, struct rs_proposal *ret);
/* Returns 0 once the entry is applied, RS_WAIT, or DTSS_E_UNKNOWN if it was replaced or compacted. */
int rs_outcome(const struct rs *s, const struct rs_proposal *proposal);

/* message.c */
void rs_message_send(struct rs *s, const struct raft_message *message);
void rs_message_receive(struct rs *s, const struct rs_frame *frame);

/* peers.c */
struct rs_peer *rs_peer_find(struct rs *s, raft_id id);
int rs_peer_is_online(const struct rs_peer *peer);
void rs_peer_send(struct rs *s, raft_id id, const struct rs_frame *frame);                /* It may drop the frame. */
void rs_peer_replicate(struct rs *s, struct rs_peer *peer, const struct rs_frame *frame); /* likewise */
void rs_peers_receive(struct rs *s, const struct rs_frame *frame);
void rs_peers_tick(struct rs *s);
void rs_peers_close(struct rs *s);

/* sender.c. With a snapshot frame, the sender takes fd, sends only that frame and the file, and then has finished. */
struct rs_sender *rs_sender_start(struct rs *s, const struct rs_peer *peer, const struct rs_frame *snapshot, int fd);
void rs_sender_stop(struct rs_sender *sender); /* NULL is fine */
void rs_sender_queue(struct rs_sender *sender, const struct rs_frame *frame);
int rs_sender_has_finished(struct rs_sender *sender);
int rs_sender_found_damage(struct rs_sender *sender); /* in its snapshot */
void rs_sender_problem(struct rs_sender *sender, char problem[DTSS_STORE_PROBLEM_MAX]);

/* lease.c */
int rs_lease_acquire(struct replicated_log *log, struct replicated_call *call, const char *holder, uint64_t ttl_ms,
		     struct replicated_lock *ret_lock);
int rs_lease_renew(struct replicated_log *log, struct replicated_call *call, uint64_t term);
int rs_lease_release(struct replicated_log *log, struct replicated_call *call, uint64_t term);
int rs_lease_is_held(const struct rs *s, uint64_t term); /* by this process */
uint64_t rs_lease_term(const struct rs *s);              /* of any member; 0: the lock is free */
int rs_is_full(const struct rs *s);                      /* its disk, or its log */
int rs_is_ready(const struct rs *s);
raft_id rs_successor(struct rs *s); /* 0: no other member should lead */
void rs_hand_over(struct rs *s);

/* renewal.c */
void rs_renewal_ask(struct rs *s, const struct rs_proposal *entry);
void rs_renewal_receive(struct rs *s, const struct rs_frame *frame);
int rs_renewal_is_confirmed(struct rs *s, const struct rs_proposal *entry);
uint64_t rs_renewal_age(const struct rs *s);       /* in milliseconds, plus 1 */
void rs_renewal_learn(struct rs *s, uint64_t age); /* from a voter; 0: it is unknown */

/* append.c */
int rs_append(struct replicated_log *log, struct replicated_call *call, const struct replicated_append *append,
	      struct replicated_position *ret_position);
void rs_forward_receive(struct rs *s, const struct rs_frame *frame);

/* snapshot.c */
int rs_snapshot_put(struct replicated_log *log, struct replicated_call *call,
		    const struct replicated_snapshot *snapshot);
int rs_snapshot_get(struct replicated_log *log, struct replicated_call *call, int fd);
void rs_snapshot_send(struct rs *s, const struct raft_message *message);
void rs_snapshot_receive(struct rs *s, struct rs_channel *channel, const struct rs_frame *frame); /* on a receiver */
void rs_snapshot_install(struct rs *s, const struct raft_snapshot_metadata *metadata, const struct raft_buffer *data);
int rs_snapshot_restore(struct rs *s, const struct raft_snapshot *stored);
uint64_t rs_snapshot_index(const struct rs *s); /* of its last data entry; 0: there is no snapshot */
/* On any thread: returns 1 if the file matches the checksum in its mark, and 0 if it does not or there is none. */
int rs_snapshot_is_sound(struct rs *s, const struct rs_entry *mark, int fd);
/* The log has grown far beyond the point where a snapshot was due. It takes no more data until there is one. */
int rs_is_backlogged(const struct rs *s);
void rs_snapshot_free(struct rs_snapshot *snapshot);

/* files.c: the snapshot files, named by their last data entry. These return 0 or a descriptor, or -1 and set errno. */
struct rs_source {
	int (*read)(struct rs_source *source, void *buffer, size_t len);
};
struct rs_file {
	char path[PATH_MAX]; /* temporary; the caller removes it in the end */
	uint64_t checksum;
};
int rs_file_open(const struct rs *s, uint64_t index);
int rs_file_create(struct rs *s, struct rs_file *ret, uint64_t size, struct rs_source *source);
int rs_file_import(struct rs *s, struct rs_file *ret, uint64_t size, int from);
int rs_file_place(const struct rs *s, const struct rs_file *file, uint64_t index); /* gives it its final name */
int rs_file_export(struct rs *s, int from, int to, uint64_t *ret_checksum);        /* to -1: it only reads the file */
void rs_files_remove(const struct rs *s, uint64_t keep, int starting); /* older files; at the start, all others */

/* membership.c */
const struct raft_server *rs_server_find(const struct raft_configuration *configuration, raft_id id);
void rs_membership_tick(struct rs *s);

#endif
