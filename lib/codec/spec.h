/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SPEC_H
#define DTSS_CODEC_SPEC_H

#include <dtss/message.h>
#include "codec/block.h"
#include "codec/spec_fields.h"
#include "codec/wire.h"

/* An encoded one begins with its numbers and its counts; then come its name, its queue, and all the rest. */
#define SPEC_NUMBERS_BYTES 61
#define SPEC_COUNTS_BYTES (8 * 4)
#define SPEC_STRINGS_AT (WIRE_HEADER + SPEC_NUMBERS_BYTES + SPEC_COUNTS_BYTES)
#define SPEC_PAYLOAD_AT (SPEC_STRINGS_AT - 4) /* the last count: its length */

#define SPEC_NEWS_MORE (UINT32_C(1) << 29)
#define SPEC_SET_MAX DTSS_ARTIFACTS_MAX /* no SET has more */

/* What the engine adds to the specification of an index: see core/array_spec.c. */
#define SPEC_ARRAY_ENV "DTSS_ARRAY_"
#define SPEC_ARRAY_ENVS 5
#define SPEC_ARRAY_LABELS 1
#define SPEC_ARRAY_BYTES 512 /* at most */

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
/* Returns the bits of the extension fields that the task uses. */
uint64_t spec_news(const struct dtss_task_spec *spec);
/* Removes the fields that an idempotency key does not compare. Returns 1 if there were any. */
int spec_strip(struct dtss_task_spec *spec);
/*
 * Removes the fields above that level of access. A string, or the whole of argv, becomes a placeholder, and the environment
 * keeps its names, in env, which has room for env_count pairs. spec may have the size of release 0.3 or later.
 */
void spec_redact(struct dtss_task_spec *spec, enum spec_access level, struct dtss_pair *env);

/* Returns the oldest release that has all the fields of a valid task. */
uint32_t spec_release(const struct dtss_task_spec *spec);
/* Removes the fields that a client of that release does not know. */
void spec_strip_for_client(struct dtss_task_spec *spec, uint32_t release);
/* Removes what a worker of that release, at least 2, cannot decode and does not need. */
void spec_strip_for_worker(struct dtss_task_spec *spec, uint32_t release);
/* Returns the oldest release for which spec_strip_for_worker() keeps all of an encoded task whose checksum was verified. */
uint32_t spec_optional_release(const void *spec, size_t len);
/* Returns the tag of the workers of a release from 2 to DTSS_RELEASE. */
const char *spec_worker_tag(uint32_t release);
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
/* Returns 1 if an encoded specification whose checksum was verified has this payload. */
int spec_has_payload(const uint8_t *spec, size_t len, const void *payload, size_t payload_len);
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
