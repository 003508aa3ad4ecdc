/* SPDX-License-Identifier: MIT */
#ifndef BENCH_HA_H
#define BENCH_HA_H

#include "bench/bench.h"
#include "bench/peers/support/peer.h"

/* The benchmarks of dtssd on shared stores; see dtss_performance(7). An error in these helpers ends the program. */

#define HA_TIMEOUT_NS UINT64_C(300000000000) /* for any one condition */

extern const struct bench bench_failover, bench_cycle, bench_drain, bench_soak, bench_views;
extern const struct bench bench_stores, bench_takeover, bench_join;
extern const struct peer peers_linked[], peers_postgres[];

/* The number after the benchmark's name, or the default. With --quick, the default is small. */
uint64_t ha_size(struct bench_run *run, uint64_t full, uint64_t quick);
void ha_require(int condition, const char *what);

int ha_has_postgres(void); /* 1: the store is built, and the server is installed. */
/* A new PostgreSQL server, which is also the peer for the SKIP LOCKED queue. */
void ha_postgres_start(struct peer_server *postgres);
void ha_postgres_stop(struct peer_server *postgres);
void ha_conninfo(const struct peer_server *postgres, char ret_conninfo[128]);
void ha_sql(const struct peer_server *postgres, const char *sql);
void ha_drop_store(const struct peer_server *postgres);
/* Measures the SKIP LOCKED queue on a new table. */
double ha_skip_locked(struct peer_server *postgres, unsigned batch, int ms);

/* A dtssd with default settings. It may still be loading when this returns. */
void ha_scheduler_start(struct daemon *d, const struct peer_server *postgres, const char *schema);
/* The same, with lines for dtssd.conf. */
void ha_scheduler_start_with(struct daemon *d, const struct peer_server *postgres, const char *schema,
			     const char *settings);
void ha_await_leader(const struct daemon *d);
/* Waits until the standby has applied everything that the leader had stored at most a second before. */
void ha_await_standby(const struct daemon *standby, const struct daemon *leader);
/* A connected client with that many slots. */
struct dtss_node *ha_connect(const struct daemon *d, const char *worker, unsigned slots);
void ha_fill(const struct daemon *d, uint64_t tasks); /* submits empty tasks */

#endif
