/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SPEC_H
#define DTSS_CODEC_SPEC_H

#include <dtss/message.h>
#include "codec/block.h"
#include "codec/wire.h"

/* An encoded one begins with its numbers and its counts; then come its name, its queue, and all the rest. */
#define SPEC_NUMBERS_BYTES 61
#define SPEC_COUNTS_BYTES (8 * 4)
#define SPEC_STRINGS_AT (WIRE_HEADER + SPEC_NUMBERS_BYTES + SPEC_COUNTS_BYTES)
#define SPEC_PAYLOAD_AT (SPEC_STRINGS_AT - 4) /* the last count: its length */

/*
 * X(bit, kind, member, use): what came after the first release, in the order in which it is written; a NUMBER or SIGNED has 64 bits,
 * a TEXT may be NULL, WHENS are a byte for each of after, or NULL, and a SET is a count and the sorted strings.
 * AMOUNTS, RATES and PAIRS are a count and the elements, sorted by name.
 * An empty TEXT counts as NULL, but an empty TEXT_OR_EMPTY is a value.
 * A further one is a line at the end with the next bit; no line ever changes.
 * Bits 32 to 63 are in a second u32. It directly follows the first one if that has SPEC_NEWS_MORE.
 */
#define SPEC_NEWS_MAP(X)                                                                                               \
	X(0, NUMBER, output_max, SPEC_COMPARED | SPEC_NEEDED)                                                          \
	X(1, TEXT, here, 0)                                                                                            \
	X(2, NUMBER, here_boot, 0)                                                                                     \
	X(3, NUMBER, here_host, 0)                                                                                     \
	X(4, NUMBER, one_output, 0)                                                                                    \
	X(5, NUMBER, input, 0)                                                                                         \
	X(6, NUMBER, input_min, SPEC_NEEDED)                                                                           \
	X(7, TEXT, user, SPEC_COMPARED | SPEC_NEEDED)                                                                  \
	X(8, TEXT, awaits, SPEC_COMPARED)                                                                              \
	X(9, NUMBER, here_env, 0)                                                                                      \
	X(10, TEXT, notify_run, SPEC_COMPARED)                                                                         \
	X(11, NUMBER, notify_on, SPEC_COMPARED)                                                                        \
	X(12, WHENS, after_when, SPEC_COMPARED)                                                                        \
	X(13, NUMBER, singleton, SPEC_COMPARED)                                                                        \
	X(14, TEXT, after_group, SPEC_COMPARED)                                                                        \
	X(16, TEXT, array, SPEC_COMPARED)                                                                              \
	X(17, NUMBER, array_of, SPEC_COMPARED)                                                                         \
	X(18, NUMBER, max_active, SPEC_COMPARED)                                                                       \
	X(19, NUMBER, max_failed, SPEC_COMPARED)                                                                       \
	X(20, NUMBER, on_failure, SPEC_COMPARED | SPEC_NEEDED)                                                         \
	X(21, NUMBER, delay_ms, SPEC_COMPARED)                                                                         \
	X(22, TEXT, owner, SPEC_COMPARED)                                                                              \
	X(23, SET, secrets, SPEC_COMPARED | SPEC_NEEDED)                                                               \
	X(24, TEXT, image, SPEC_COMPARED | SPEC_NEEDED)                                                                \
	X(25, NUMBER, pull, SPEC_COMPARED | SPEC_NEEDED)                                                               \
	X(26, NUMBER, network, SPEC_COMPARED | SPEC_NEEDED)                                                            \
	X(27, SET, volumes, SPEC_COMPARED | SPEC_NEEDED)                                                               \
	X(28, TEXT_OR_EMPTY, entrypoint, SPEC_COMPARED | SPEC_NEEDED)                                                  \
	X(32, AMOUNTS, concurrency, SPEC_COMPARED)                                                                     \
	X(33, RATES, rates, SPEC_COMPARED)                                                                             \
	X(34, TEXT, debounce, SPEC_COMPARED)                                                                           \
	X(35, NUMBER, debounce_ms, SPEC_COMPARED)                                                                      \
	X(36, NUMBER, debounce_max_ms, SPEC_COMPARED)                                                                  \
	X(37, TEXT, fair_key, SPEC_COMPARED)                                                                           \
	X(38, SET, prefer_tags, SPEC_COMPARED)                                                                         \
	X(39, SET, avoid_tags, SPEC_COMPARED)                                                                          \
	X(40, PAIRS, headers, 0)                                                                                       \
	X(41, TEXT, run_if, SPEC_COMPARED | SPEC_NEEDED)                                                               \
	X(42, TEXT, run_unless, SPEC_COMPARED | SPEC_NEEDED)                                                           \
	X(43, NUMBER, allow_failure, SPEC_COMPARED | SPEC_NEEDED)                                                      \
	X(44, NUMBER, check_every_ms, SPEC_COMPARED | SPEC_NEEDED)                                                     \
	X(45, NUMBER, give_up_ms, SPEC_COMPARED | SPEC_NEEDED)                                                         \
	X(46, TEXT, after_run, SPEC_COMPARED | SPEC_NEEDED)                                                            \
	X(47, NUMBER, after_run_same_time, SPEC_COMPARED | SPEC_NEEDED)                                                \
	X(48, SIGNED, after_run_offset_ms, SPEC_COMPARED | SPEC_NEEDED)                                                \
	X(49, TEXT, uploads, SPEC_COMPARED | SPEC_NEEDED)                                                              \
	X(50, SET, artifacts, SPEC_COMPARED | SPEC_NEEDED)

#define SPEC_NEWS_OF_RELEASE_2 20 /* Release 0.2 knows the bits below this one. */
#define SPEC_NEWS_MORE (UINT32_C(1) << 29)

/* The member that counts the elements of each array. */
#define SPEC_COUNT_secrets secret_count
#define SPEC_COUNT_volumes volume_count
#define SPEC_COUNT_concurrency concurrency_count
#define SPEC_COUNT_rates rate_count
#define SPEC_COUNT_prefer_tags prefer_tag_count
#define SPEC_COUNT_avoid_tags avoid_tag_count
#define SPEC_COUNT_headers header_count
#define SPEC_COUNT_artifacts artifact_count
#define SPEC_SET_MAX DTSS_ARTIFACTS_MAX /* no SET has more */

/* What the engine adds to the specification of an index: see core/array_spec.c. */
#define SPEC_ARRAY_ENV "DTSS_ARRAY_"
#define SPEC_ARRAY_ENVS 5
#define SPEC_ARRAY_LABELS 1
#define SPEC_ARRAY_BYTES 512 /* at most */

enum spec_use {
	SPEC_COMPARED = 1, /* it is part of what a key stands for; else a client adds it by itself */
	SPEC_NEEDED = 2    /* an agent that does not know it must not run the task */
};

/* 1: it stands for another specification of the same submit, which has count of them. */
static inline int spec_is_sibling(uint64_t task, size_t count)
{
	return task >= DTSS_TASK_SIBLING && task - DTSS_TASK_SIBLING < count;
}
/* Returns 1 if the task is for an agent, which starts a process or a container. */
static inline int spec_is_command(const struct dtss_task_spec *spec)
{
	return spec->argc > 0 || spec->image != NULL;
}
static inline void spec_drop_key(struct dtss_task_spec *spec)
{
	spec->key = NULL;
	spec->flags &= ~(uint32_t)DTSS_SPEC_UNIQUE;
}
/* 1: one of these words is not DTSS_AFTER_OK. */
int spec_has_whens(const struct dtss_task_spec *spec);
/* What it waits for in the i-th of after. */
static inline uint32_t spec_when(const struct dtss_task_spec *spec, size_t i)
{
	return spec->after_when != NULL ? spec->after_when[i] : DTSS_AFTER_OK;
}
/* Which of them it uses, of those that have all bits of use. */
uint64_t spec_news(const struct dtss_task_spec *spec, uint32_t use);
/* Takes out what a key does not compare. 1: there was something. */
int spec_strip(struct dtss_task_spec *spec);
/* Removes the fields that an agent of release 2 cannot decode and does not need. */
void spec_strip_for_release_2(struct dtss_task_spec *spec);
/* Returns 1 if spec_strip_for_release_2() would change an encoded specification whose checksum was verified. */
int spec_is_beyond_release_2(const void *spec, size_t len);
/* Returns 1 if such a specification has DTSS_SPEC_UNIQUE, which releases before 0.4 cannot decode. */
int spec_is_unique(const void *spec);
/* Returns 1 if an encoded specification of this length is too large for releases before 0.4. */
static inline int spec_is_large(size_t len)
{
	return len > DTSS_SPEC_SMALL_MAX;
}
/* The tag of the agents that know all that it uses, given its encoded length; NULL: every agent does. */
const char *spec_release_tag(const struct dtss_task_spec *spec, size_t len);
/* A specification of this library's own size, with the defaults of name, queue and retry in place of zeros.
 * DTSS_E_INVALID: its size. */
int spec_resolve(struct dtss_task_spec *dst, const struct dtss_task_spec *src);
/* dtss_spec_encode() of a resolved one. */
size_t spec_encode(const struct dtss_task_spec *spec, void *buf, size_t cap);
/* dtss_spec_decode() of one whose sum was checked. */
int spec_decode(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_task_spec **ret_spec);

/* One among other things, which have a sum for all: its own is left 0, and not looked at. It must have passed
 * dtss_spec_check(). */
void spec_put(struct wire_out *out, const struct dtss_task_spec *spec);
/* Of such a one what needs no memory, from which follows how much its arrays take ... DTSS_E_CORRUPT, DTSS_E_VERSION. */
int spec_enter(struct wire_in *in, const void *data, size_t len, struct dtss_task_spec *ret_spec);
void spec_measure(struct block *b, const struct dtss_task_spec *spec);
/* ... and all else. What it says may be any program's, and is still to be checked. DTSS_E_CORRUPT, DTSS_E_VERSION. */
int spec_get(struct wire_in *in, struct block *b, struct dtss_task_spec *spec);
/* Is it what dtss_spec_encode() makes? Bytes are compared in place of specifications, so nothing else may be kept. */
int spec_canonical(const struct wire_in *in, size_t len, const struct dtss_task_spec *spec);

/* The queue of one whose sum was checked; NULL: it is none of ours. */
const char *spec_queue(const uint8_t *spec, size_t len);
/* Returns the owner in an encoded specification whose checksum was verified, or NULL. */
const char *spec_owner(const void *spec, size_t len);
/* Is b, whose sum was checked, the same as a, which was decoded, but for the payload? Then it needs no decoding. */
int spec_alike(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len);
/* dtss_spec_check() of a resolved one, but for the length of its encoding. */
int spec_check_fields(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem);
/* The rest of dtss_spec_check(), given the encoded length. */
int spec_check_len(const struct dtss_task_spec *spec, size_t len, struct dtss_problem *ret_problem);
/* Checks a task of a schedule, which must not be large. */
int spec_check_scheduled(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem);
/* Limits the large payloads of one submit, which must fit into one batch. specs has the size of the program's release. */
int spec_check_payloads(const struct dtss_task_spec *specs, size_t count, struct dtss_problem *ret_problem);

/* Each returns what was expected instead, or NULL if the argument is valid. The key of the rate is not examined. */
const char *spec_key_problem(const char *key);
const char *spec_rate_problem(const struct dtss_rate *rate);
/* The part of spec_check_fields() for limits, debounce, fair share, preferences and headers. */
int spec_check_sharing(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem);

/* A private flag in dtss_after.outcome: the node has found that the dependency is in the same group as its dependent. */
#define SPEC_OUTCOME_SAME_GROUP UINT32_C(128)

#endif
