/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_H
#define DTSS_SIM_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/mem.h>
#include <dtss/sched.h>
#include <dtss/store.h>
#include <dtss/version.h>

/*
 * In libdtss-sim: a whole cluster in one thread, on virtual time, with faults, and a checker that holds what
 * dtss_failure_model(7) promises. A policy (struct dtss_config) or a store can be tested with it.
 *
 *      client 1..3 ──► scheduler 1..3 ──► one store
 *                        ▲ │
 *                        │ ▼
 *                      worker 1..8: real agent engines; processes are a time and an exit code
 *
 * Every choice goes through one function: how many of each there are, what the clients want, which faults strike, what
 * comes first. It draws from a seed, from bytes (for a fuzzer), or from a list of choices (to replay). Equal choices
 * are equal runs. 0 is always the tamest choice, and a list that is at its end gives nothing else.
 */
struct dtss_sim;

/* X(enumerator, value, name, what happens): every class of faults */
#define DTSS_SIM_FAULT_MAP(X)                                                                                          \
	X(DTSS_SIM_FAULT_DROP, 0, "drop", "a message is lost")                                                         \
	X(DTSS_SIM_FAULT_DUPLICATE, 1, "duplicate", "a message arrives twice")                                         \
	X(DTSS_SIM_FAULT_REPLAY, 2, "replay", "a message arrives again, minutes later")                                \
	X(DTSS_SIM_FAULT_SLOW, 3, "slow", "a message takes up to a minute")                                            \
	X(DTSS_SIM_FAULT_QUEUE, 4, "queue", "a network queue holds only a few messages")                               \
	X(DTSS_SIM_FAULT_SEND_FULL, 5, "send_full", "a transport refuses a message")                                   \
	X(DTSS_SIM_FAULT_COMMIT_UNKNOWN, 6, "commit_unknown", "a write succeeds but is reported as unknown")           \
	X(DTSS_SIM_FAULT_COMMIT_LOST, 7, "commit_lost", "a write is lost and is reported as unknown")                  \
	X(DTSS_SIM_FAULT_COMMIT_NOSPC, 8, "commit_nospc", "a write fails because the disk is full")                    \
	X(DTSS_SIM_FAULT_COMMIT_IO, 9, "commit_io", "a write fails with an I/O error")                                 \
	X(DTSS_SIM_FAULT_COMMIT_SYNC, 10, "commit_sync", "a sync fails but the write persists")                        \
	X(DTSS_SIM_FAULT_COMMIT_SLOW, 11, "commit_slow", "the store takes seconds to respond")                         \
	X(DTSS_SIM_FAULT_COMMIT_LATE, 12, "commit_late", "the write reaches the store seconds later")                  \
	X(DTSS_SIM_FAULT_COMMIT_HANG, 13, "commit_hang", "the write reaches the store minutes later")                  \
	X(DTSS_SIM_FAULT_COMMIT_CRASH, 14, "commit_crash", "a scheduler crashes around a commit")                      \
	X(DTSS_SIM_FAULT_COMMIT_PAUSE, 15, "commit_pause", "a scheduler pauses between check and write")               \
	X(DTSS_SIM_FAULT_COMMIT_POWER, 16, "commit_power", "the power is cut around a commit")                         \
	X(DTSS_SIM_FAULT_STEP_CRASH, 17, "step_crash", "a scheduler dies before a step")                               \
	X(DTSS_SIM_FAULT_WORKER_CRASH, 18, "worker_crash", "a worker dies before a step")                              \
	X(DTSS_SIM_FAULT_WORKER_PAUSE, 19, "worker_pause", "a worker pauses before a step")                            \
	X(DTSS_SIM_FAULT_START_FAILS, 20, "start_fails", "a process cannot be started")                                \
	X(DTSS_SIM_FAULT_START_SLOW, 21, "start_slow", "a process is slow to start")                                   \
	X(DTSS_SIM_FAULT_FAILS, 22, "fails", "a process ends with an exit code")                                       \
	X(DTSS_SIM_FAULT_SIGNAL, 23, "signal", "a process is killed by a signal")                                      \
	X(DTSS_SIM_FAULT_OOM, 24, "oom", "a process is killed for using too much memory")                              \
	X(DTSS_SIM_FAULT_IGNORES_TERM, 25, "ignores_term", "a process ignores SIGTERM")                                \
	X(DTSS_SIM_FAULT_HANGS, 26, "hangs", "a process hangs until its timeout")                                      \
	X(DTSS_SIM_FAULT_CUT, 27, "cut", "a network link is cut in one or both directions")                            \
	X(DTSS_SIM_FAULT_ISOLATE, 28, "isolate", "one host is cut off from all others")                                \
	X(DTSS_SIM_FAULT_PARTITION, 29, "partition", "the network is fully or partially partitioned")                  \
	X(DTSS_SIM_FAULT_FLAP, 30, "flap", "a network link goes down and up repeatedly")                               \
	X(DTSS_SIM_FAULT_STORE_CUT, 31, "store_cut", "a scheduler is cut off from the store only")                     \
	X(DTSS_SIM_FAULT_STORE_FULL, 32, "store_full", "the disk is full for a while")                                 \
	X(DTSS_SIM_FAULT_POWER, 33, "power", "all hosts except some workers lose power")                               \
	X(DTSS_SIM_FAULT_CRASH, 34, "crash", "a scheduler dies")                                                       \
	X(DTSS_SIM_FAULT_PAUSE, 35, "pause", "a scheduler pauses, possibly for longer than its lease")                 \
	X(DTSS_SIM_FAULT_CLOSE, 36, "close", "a scheduler is shut down, and started again")                            \
	X(DTSS_SIM_FAULT_DRAIN, 37, "drain", "an agent is shut down, and started again")                               \
	X(DTSS_SIM_FAULT_WORKER_DOWN, 38, "worker_down", "a worker dies or pauses")                                    \
	X(DTSS_SIM_FAULT_WALL, 39, "wall", "a wall clock jumps by milliseconds to years")                              \
	X(DTSS_SIM_FAULT_STALL, 40, "stall", "a clock stalls (only in runs with unreliable clocks)")                   \
	X(DTSS_SIM_FAULT_STORE_SLOW, 41, "store_slow", "any operation on a shared store takes seconds")                \
	X(DTSS_SIM_FAULT_STORE_RESET, 42, "store_reset", "a connection to a shared store is lost in an operation")     \
	X(DTSS_SIM_FAULT_LOAD_SLOW, 43, "load_slow", "loading a shared store takes up to two leader terms")            \
	X(DTSS_SIM_FAULT_COMPACTED, 44, "compacted", "a shared store no longer has the batch that a standby needs")    \
	X(DTSS_SIM_FAULT_OUTAGE, 45, "outage", "a shared store is down for up to a minute")                            \
	X(DTSS_SIM_FAULT_FAILOVER, 46, "failover", "the leader dies, freezes, is cut off or hands over")               \
	X(DTSS_SIM_FAULT_REPLACE, 47, "replace", "a scheduler leaves, and one at a new address joins")                 \
	X(DTSS_SIM_FAULT_PROMOTE, 48, "promote", "a lagging replica replaces a shared store")                          \
	X(DTSS_SIM_FAULT_NOMEM, 49, "nomem", "memory allocations of a scheduler fail")

enum dtss_sim_fault {
#define DTSS_SIM_FAULT_ENUM(name, value, text, what) name = value,
	DTSS_SIM_FAULT_MAP(DTSS_SIM_FAULT_ENUM)
#undef DTSS_SIM_FAULT_ENUM
		DTSS_SIM_FAULTS, /* how many there are */
	DTSS_SIM_FAULT_ENUM_END = 64
};

/* A choice, and of how many; n 0: not known. */
struct dtss_sim_choice {
	uint64_t value;
	uint64_t n;
};

enum dtss_sim_flag {
	DTSS_SIM_TIMELINE = 1, /* what each node did is kept, for dtss_sim_timeline() */
	DTSS_SIM_RECORD = 2,   /* every choice is kept, for dtss_sim_choices() */
	DTSS_SIM_CALM = 4,     /* the seed draws the cluster alone: what happens in it is the tamest */
	DTSS_SIM_SHARED = 8    /* Always simulate a shared store, with schedulers_max schedulers. */
};

#define DTSS_SIM_SCHEDULERS_MAX 3 /* one leads, one takes over, one is the third opinion */
#define DTSS_SIM_WORKERS_MAX 8    /* more of the same find nothing more */
#define DTSS_SIM_CLIENTS_MAX 3
#define DTSS_SIM_TASKS_MAX 512

/* Zero is the default everywhere. What it points to must outlive the handle. */
struct dtss_sim_config {
	size_t size;
	uint64_t seed;
	const void *bytes; /* choices instead of a seed; NULL: none */
	size_t byte_count;
	const struct dtss_sim_choice *choices; /* the same as a list; NULL: none */
	size_t choice_count;
	uint64_t faults_off;     /* bit set of 1 << enum dtss_sim_fault: these never strike */
	uint32_t schedulers_max; /* of each at most so many; 0: as many as there can be */
	uint32_t workers_max;
	uint32_t clients_max;
	uint32_t tasks_max;
	uint32_t flags; /* enum dtss_sim_flag */
	uint32_t reserved;
	const struct dtss_config *sched; /* the policy under test; NULL: all defaults */
	/*
	 * The store under test; NULL: in memory. Called at the beginning of a run with fresh 1, for a new and empty store,
	 * and with fresh 0 whenever the store was closed and is opened again, as after a power cut: what it answered with
	 * success must be there. 0, or an error, which is a violation. One is open at a time.
	 */
	int (*store_open)(void *ctx, int fresh, struct dtss_store **ret_store);
	void *store_ctx;
};

/* What a run came to. Strings are valid until the next call that runs. */
struct dtss_sim_result {
	size_t size;
	const char *violation; /* "S6" of the failure model; NULL: all promises were kept */
	const char *text;      /* one sentence about it; NULL without one */
	uint64_t events;       /* messages, calls, completions, timers, faults */
	uint64_t simulated_ns;
	uint64_t choices;
	uint64_t tasks;   /* that were accepted */
	uint64_t batches; /* that were stored */
	uint32_t schedulers;
	uint32_t workers;
	uint32_t clients;
	uint32_t reserved;
};

#ifdef __cplusplus
DTSS_CXX_BEGIN
#endif

/* mem NULL: dtss_mem_libc(). DTSS_E_INVALID, DTSS_E_NOMEM. */
DTSS_API int dtss_sim_create(struct dtss_sim **ret_sim, const struct dtss_sim_config *cfg, const struct dtss_mem *mem);
DTSS_API void dtss_sim_destroy(struct dtss_sim *sim); /* NULL is fine */
/* From the beginning, each time. 0: all promises were kept, 1: one was not. DTSS_E_NOMEM. */
DTSS_API int dtss_sim_run(struct dtss_sim *sim);
/* Of the last run. */
DTSS_API void dtss_sim_result(const struct dtss_sim *sim, struct dtss_sim_result *ret_result);
/* What the last run chose, with DTSS_SIM_RECORD; else none. Valid until the next call that runs. Gives how many. */
DTSS_API size_t dtss_sim_choices(const struct dtss_sim *sim, const struct dtss_sim_choice **ret_choices);
/* The last run as text, with DTSS_SIM_TIMELINE: a column per node. Cut to cap bytes with its NUL; gives the whole length. */
DTSS_API size_t dtss_sim_timeline(const struct dtss_sim *sim, char *buf, size_t cap);
/* How often a rare situation came up in the last run, and which it is. NULL: there is no such index. */
DTSS_API const char *dtss_sim_probe(const struct dtss_sim *sim, uint32_t index, uint64_t *ret_count);
/*
 * After a violation: looks for a smaller run with the same identifier, in at most so many runs. 1: there is more to try,
 * 0: it is as small as it gets. The last run is the smallest that was found. DTSS_E_STATE: there was no violation;
 * DTSS_E_NOMEM.
 */
DTSS_API int dtss_sim_shrink(struct dtss_sim *sim, uint32_t runs);
/*
 * For exhaustive runs, after a run with DTSS_SIM_RECORD and, the first time, DTSS_SIM_CALM: 1, and the handle has the
 * next combination of the first depth decisions (choices of at most 8, such as faults and orders) that are made when the
 * cluster stands, with 0 behind them; 0: there is none. DTSS_E_NOMEM.
 */
DTSS_API int dtss_sim_advance(struct dtss_sim *sim, size_t depth);
/* What leads to the last run: as it was created, or as dtss_sim_shrink() or dtss_sim_advance() made it. */
DTSS_API void dtss_sim_setup(const struct dtss_sim *sim, struct dtss_sim_config *ret_config);

#ifdef __cplusplus
DTSS_CXX_END
#endif
#endif
