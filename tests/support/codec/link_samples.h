/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_LINK_SAMPLES_H
#define TESTS_SUPPORT_LINK_SAMPLES_H

#include <dtss.h>
#include "codec/answer.h"

/* A request and an answer of each type, with a value of its own in each field of all that it consists of; what has no room for
 * one more is a struct in which every word says something. All static storage. */
#define LINK_TYPES_END 64 /* no type is greater */

#define LINK_SAMPLE_SCHEDULE(spec)                                                                                     \
	{                                                                                                              \
		.size = sizeof(struct dtss_schedule), .name = "backup", .when = "30 2 * * Mon-Fri",                    \
		.zone = "Europe/Berlin", .except = "2026-12-24", .rules = DTSS_CRON_GAP_SKIP,                          \
		.missed = DTSS_MISSED_ALL, .overlap = DTSS_OVERLAP_CANCEL, .missed_max = 7, .missed_ms = 3600000,      \
		.splay_ms = 60000, .begin_ns = SAMPLE_NS, .end_ns = SAMPLE_NS + 1, .task = (spec), .each = "web"       \
	}

/* 1: there is such a type. A compiler asks for those that are missing. */
int link_type_known(uint32_t type);
/* NULL: there is none. */
const struct dtss_request *linked_request(uint32_t type);
const struct answer_held *linked_answer(uint32_t type);
/* What refuses a request of that type. */
struct answer_held link_refusal(uint32_t type);

/* Field by field, whatever they point to. */
void link_same_request(const struct dtss_request *sample, const struct dtss_request *got);
void link_same_answer(const struct answer_held *sample, const struct answer_held *got);
/* Every word of it says something, so that a new member is missed. */
void link_is_full(const void *object, size_t size);

#endif
