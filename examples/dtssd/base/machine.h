/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_MACHINE_H
#define DTSSD_MACHINE_H

#include <dtss.h>

/* Memory of long bodies and answers goes back to the system when they are over. */
void machine_bound_memory(void);
/* Call it in every round. Now and then it returns the free pages of the heap to the system, and sets *due_ns to the next time. */
void machine_trim_memory(uint64_t *due_ns, uint64_t now_ns);
/* Returns the bytes of unfinished tasks that fit into the memory that this process may use. */
uint64_t machine_backlog_limit(void);
/* Warns if the store in that file, which may be "", exceeds them. Call it before the load, which the kernel may kill. */
void machine_check_store(struct dtss_store *store, const char *file);
/* How many of the connections that are wanted there can be: no more than there are descriptors for. */
unsigned machine_connections(unsigned wanted);
/* SIGTERM, SIGINT and SIGHUP come as a descriptor; a client that has gone is no signal. -1: they cannot. */
int machine_signals(void);

#endif
