/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_FORECAST_RIG_H
#define TESTS_SUPPORT_FORECAST_RIG_H

#include <dtss.h>
#include "support/fail_mem.h"

/* A node in virtual time, whose workers run each task for a whole number of seconds. */
#define FARM_SECOND_NS INT64_C(1000000000)

struct farm {
	struct fail_mem memory;
	struct dtss_node *node;
	struct dtss_time now;
	struct dtss_answer answer;
	const struct dtss_principal *principal; /* of farm_ask() */
};
extern struct farm farm;

void farm_open(void);
void farm_open_fair(uint64_t ageing_ms, uint64_t reserve_ms);
void farm_close(void);
void farm_worker(const char *name, uint32_t slots, const char *tag); /* tag may be NULL. */
/* All attempts of the task take that long. Only the last one that its retry policy allows succeeds. */
dtss_task_id farm_submit(struct dtss_task_spec spec, unsigned seconds);
void farm_pass(unsigned seconds);
/* Steps without letting time pass, until the response is in farm.answer. Returns its result. */
int farm_ask(struct dtss_request request);
int farm_await(void);
void farm_queue(struct dtss_queue_settings settings);

#endif
