/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_POSTGRES_SCHEMA_H
#define DTSS_STORE_POSTGRES_SCHEMA_H

#include <dtss/store.h>

#define PG_FORMAT 1
#define PG_REVISION 3                 /* of the format; data 0.3 has revision 0 */
#define PG_BATCH_BYTES_KEPT 268435456 /* of applied batches, for standbys that are loading or behind */
#define PG_BATCH_AGE_KEPT "10 min"    /* likewise; they also hold the environments of removed tasks */
#define PG_STATE_IMPORTING "DT001"    /* the SQLSTATE with which an unfinished import refuses schedulers */

#define PG_STRING(text) #text
#define PG_NUMBER(macro) PG_STRING(macro)

/*
 * The attributes of each function that the store calls, up to the start of its body. A session keeps a function's plans, and
 * the tables were often empty when it made them, so the planner is told to use indexes. These settings end with the call.
 */
#define PG_FUNCTION                                                                                                    \
	"LANGUAGE plpgsql SET search_path = @, pg_temp SET lock_timeout = '1s' SET jit = off\n"                        \
	"SET enable_seqscan = off SET enable_bitmapscan = off SET plan_cache_mode = force_generic_plan AS $fn$"

/* The parts of a WITH that index the labels of the history rows in done, and add the rows of counted to the tallies. */
#define PG_INDEX_AND_TALLY                                                                                             \
	"labels AS (INSERT INTO label SELECT unnest(labels), id FROM done WHERE labels IS NOT NULL\n"                  \
	"  ON CONFLICT DO NOTHING),\n"                                                                                 \
	"tallies AS (INSERT INTO tally AS t SELECT queue, state, sum(n), sum(size) FROM counted GROUP BY 1, 2\n"       \
	"  ON CONFLICT (queue, state) DO UPDATE SET count = t.count + excluded.count, size = t.size + excluded.size)"

/* The statements that create the store, each list followed by NULL. Each @ stands for the quoted name of the schema. */
extern const char *const pg_schema_tables[], *const pg_schema_write[], *const pg_schema_cluster[];
extern const char *const pg_schema_apply[], *const pg_schema_read[], *const pg_schema_views[];
extern const char *const pg_schema_import[], *const pg_schema_lineage[], *const pg_schema_revision[];

#endif
