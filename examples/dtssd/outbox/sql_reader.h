/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SQL_READER_H
#define DTSSD_SQL_READER_H

#include "dtssd/outbox/sql_table.h"

struct sql_reader;

/* Returns NULL if there is no memory. */
struct sql_reader *sql_reader_open(const char *conninfo, const char *schema, const struct sql_leader *leader);
void sql_reader_close(struct sql_reader *reader);
/* Processes one page of rows, and returns the milliseconds until the next call. With epoch 0 it only disconnects. */
unsigned sql_reader_work(struct sql_reader *reader, uint64_t epoch);
/* Returns a monotonic time. Each row that was committed before it is processed, or waits for a limit. 0: not known yet */
uint64_t sql_reader_read_ns(const struct sql_reader *reader);
/* Like sql_table_find(), but it fails if the reader is not connected. */
int sql_reader_find(struct sql_reader *reader, struct sql_lookup *row);

#endif
