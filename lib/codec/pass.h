/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_PASS_H
#define DTSS_CODEC_PASS_H

#include <dtss/schedule.h>
#include <dtss/worker.h>
#include "codec/block.h"
#include "codec/wire.h"

/*
 * Reads what holds other things that hold things, into one block. It passes over the bytes twice, with the same function:
 *
 *      1st   arrays are NULL, and only counted ──► block_alloc() ──► 2nd   arrays have their room, and are filled
 *
 * Texts point into the bytes.
 */
struct pass {
	struct wire_in in;
	struct block b;
	int too_big; /* it failed since a text, or an array, is longer than it may be */
};

/*
 * A thing of a kind that came after the first release. get reads one object, whose struct is there and zeroed, to the end of the
 * bytes; what fails sets p->in.failed. object: room for the first time, of size bytes. *ret_object is for block_free().
 *
 * DTSS_E_CORRUPT: the bytes are damaged; DTSS_E_VERSION: they are whole, and cannot be read; DTSS_E_TOO_BIG; DTSS_E_NOMEM.
 */
int pass_decode(const void *data, size_t len, uint32_t kind, const struct dtss_mem *mem,
		void (*get)(struct pass *p, void *object), void *object, size_t size, void **ret_object);

/* NULL, when it has no room yet, or count is 0. */
void *pass_array(struct pass *p, size_t count, size_t size);
/* A u32: how many elements follow, of at least min_size bytes each. 0 when there are more than max, or cannot be. */
size_t pass_count(struct pass *p, size_t max, size_t min_size);
const char *pass_text(struct pass *p, size_t max);          /* NULL is fine */
const char *pass_name(struct pass *p, size_t max);          /* NULL fails */
void *pass_texts(struct pass *p, size_t count, size_t max); /* const char *[count] */
const struct dtss_resource *pass_resources(struct pass *p, size_t count);
/* One that spec_put() wrote. sound: it came from a scheduler, and must be as dtss_spec_encode() makes them; else anybody's,
 * and dtss_spec_check() is still to see it. */
void pass_spec(struct pass *p, struct dtss_task_spec *spec, int sound);
/* Reads count specifications that fill data, which is separate from p->in. */
struct dtss_task_spec *pass_workflow(struct pass *p, const void *data, size_t len, size_t count, int sound);
/* One of plan_encode(), with its task. */
const struct dtss_schedule *pass_schedule(struct pass *p, int sound);
/* That of a message of dtss_message_encode(). */
const struct dtss_heartbeat *pass_heartbeat(struct pass *p);

#endif
