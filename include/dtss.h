/* SPDX-License-Identifier: MIT */
#ifndef DTSS_H
#define DTSS_H

/*
 * libdtss: a task scheduler in a library. This header includes all three levels of the API; most programs need only the first.
 *
 * These conventions apply to the node and the engine. The application API states its own, in <dtss/app.h>.
 *
 * Names      Functions are named dtss_<noun>_<verb>. Structs have no typedef. A unit or a bound comes last, as in lease_ms.
 * Errors     A function returns 0 or a positive count on success, and a negative DTSS_E_* code on failure. Its ret_
 *            parameters come last and are unchanged on failure. A programming error, such as a NULL handle, aborts.
 * Ownership  Inputs are borrowed for the call. Outputs are valid until the next call on the same handle.
 * Memory     Each object has a struct dtss_mem; NULL selects libc. A failed allocation is DTSS_E_NOMEM and changes nothing.
 * Threads    Only one thread at a time may use a handle. Different handles are independent.
 * Time       The caller passes a struct dtss_time. Durations are in ms and instants in ns. DTSS_NEVER means no deadline.
 * Growth     Set a struct's size field to its sizeof. A smaller input is zero-extended, a larger one must end in zeros,
 *            and zero selects a field's default. Some outputs ignore size, and therefore never grow; dtss(7) lists them.
 * Limits     They are in <dtss/limits.h>.
 * FFI        The API has only functions, structs, named unions and integer constants; no inline functions or bit-fields.
 */

/* Level 1, the application: handlers, worker threads and a location. It needs libdtss-app. */
#include <dtss/app.h>

/* Level 2, the node: a scheduler with a store and a transport. You provide the loop, the clock and any locking. */
#include <dtss/node.h>
#include <dtss/access.h>
#include <dtss/audit.h>
#include <dtss/cell.h>
#include <dtss/cell_map.h>
#include <dtss/conform.h>
#include <dtss/connection.h>
#include <dtss/durable.h>
#include <dtss/forecast.h>
#include <dtss/link.h>
#include <dtss/raft.h>
#include <dtss/retention.h>
#include <dtss/run.h>
#include <dtss/schedule.h>
#include <dtss/session.h>
#include <dtss/sim.h>
#include <dtss/store.h>
#include <dtss/tls.h>
#include <dtss/token.h>
#include <dtss/trace.h>
#include <dtss/transport.h>
#include <dtss/usage.h>

/* Level 3, the engine: the scheduling logic and its data. It is pure C99, without I/O, a clock or threads. */
#include <dtss/sched.h>
#include <dtss/agent.h>
#include <dtss/classify.h>
#include <dtss/cron.h>
#include <dtss/error.h>
#include <dtss/failure.h>
#include <dtss/graph.h>
#include <dtss/limits.h>
#include <dtss/mem.h>
#include <dtss/message.h>
#include <dtss/outcome.h>
#include <dtss/policy.h>
#include <dtss/reason.h>
#include <dtss/warning.h>
#include <dtss/record.h>
#include <dtss/share.h>
#include <dtss/task.h>
#include <dtss/time.h>
#include <dtss/version.h>
#include <dtss/worker.h>

#endif
