/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_BATCH_H
#define DTSS_CORE_BATCH_H

#include <dtss/store.h>

struct task;
struct worker;
struct key;
struct once;
struct value;
struct amended;
struct meter;

/* A finished task whose records go. Until that is stored, the engine knows that it is gone. */
struct removal {
	struct removal *next; /* removed later */
	uint64_t id;
	uint64_t seq;   /* of its event */
	uint32_t state; /* how it ended */
};

/* What changed since the last batch was closed. */
struct open_batch {
	struct task **tasks;
	size_t task_count, task_cap;
	struct worker **workers;
	size_t worker_count, worker_cap;
	struct key **keys;
	size_t key_count, key_cap;
	int absence;              /* 1: so did what is promised for it */
	struct removal *removals; /* and those behind it */
	struct once **onces;
	size_t once_count, once_cap;
	struct value **values;
	size_t value_count, value_cap;
	struct meter *meters; /* see task/meter.h */
	size_t meter_count, meter_cap;
	int is_metered;
	struct amended *amended;
	size_t amended_count, amended_cap;
	size_t blamed; /* of amended: only those before it may change again */
	struct dtss_event *events;
	size_t event_count, event_cap, noticed; /* the last: so many were looked at by notice.c */
	size_t record_count;                    /* at most so many records */
	size_t bytes;                           /* at most so many bytes */
};

struct closed_batch {
	struct dtss_record *records;
	size_t record_count, record_cap;
	struct dtss_event *events;
	size_t event_cap;
	uint8_t *bytes;
	size_t len, cap;
	struct dtss_record *unsealed; /* the last of records whose sum waits for that of another; or NULL */
	int in_flight;
};

#endif
