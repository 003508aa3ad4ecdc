/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_METER_H
#define DTSS_CORE_METER_H

#include <dtss/outcome.h>
#include <dtss/sched.h>

/*
 * The engine lists the attempts that end in the open batch, because the next attempt can overwrite a snoozed one before the
 * batch is closed. The driver adds them to totals that it stores in the same batch, so each counts exactly once (S52).
 * The list affects no decision, so neither a snapshot nor a trace has it.
 */
struct meter {
	const void *spec; /* encoded; valid until the batch is closed */
	size_t spec_len;
	const char *queue;
	int64_t granted_ns, ended_ns;
	uint64_t cpu_milli, memory_bytes, gpus; /* reserved */
	uint64_t cpu_ms;                        /* measured */
	int is_first;                           /* 1: It is its task's first metered attempt. */
};

struct task;

void meter_start(struct dtss_sched *s);
void meter_note(struct dtss_sched *s, const struct task *t,
		const struct dtss_typed_outcome *o);        /* Its attempt is ending. */
const struct meter *meter_peek(const struct dtss_sched *s); /* NULL: The list is empty. */
void meter_pop(struct dtss_sched *s);
/* Visits each live attempt as if it ended now. Stops at the first nonzero result, and returns it. */
int meter_each_live(const struct dtss_sched *s, struct dtss_time now, int (*visit)(void *ctx, const struct meter *m),
		    void *ctx);

#endif
