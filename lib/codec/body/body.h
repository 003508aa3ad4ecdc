/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_BODY_H
#define DTSS_CODEC_BODY_H

#include "base/size.h"
#include "codec/fields.h"
#include "codec/problem.h"
#include "codec/request_types.h"

/*
 * The bodies of requests and responses on a link, one file for each kind of object. See dtss_link(7).
 *
 * A check only makes sure that the request can be encoded; the scheduler checks the values. A decoder runs twice, as pass.h
 * describes, and its arrays are NULL the first time.
 */
typedef int request_checker(const struct dtss_request *r, struct dtss_problem *ret);
typedef void request_writer(struct wire_out *out, const struct dtss_request *r);
typedef void request_reader(struct pass *p, struct dtss_request *r);
typedef void answer_writer(struct wire_out *out, const struct dtss_answer *a);
typedef void answer_reader(struct pass *p, struct dtss_answer *a);

#define ENCODING(body, check, response)                                                                                \
	DTSS_PRIVATE request_checker request_check_##check;                                                            \
	DTSS_PRIVATE request_writer request_put_##body;                                                                \
	DTSS_PRIVATE request_reader request_get_##body;                                                                \
	DTSS_PRIVATE answer_writer answer_put_##response;                                                              \
	DTSS_PRIVATE answer_reader answer_get_##response;
#define X(name, flags, encoding, access, audit, route, handler) encoding
REQUEST_TYPES(X)
#undef X
#undef ENCODING

struct request_encoding {
	request_checker *check;
	request_writer *put;
	request_reader *get;
	answer_writer *put_answer;
	answer_reader *get_answer;
};

const struct request_encoding *request_encoding(uint32_t type); /* NULL: the type is unknown. */

/* change.c: the extension field that changes a retry. The check requires that r->change is not NULL. */
int request_check_change(const struct dtss_request *r, struct dtss_problem *ret);
void request_put_change(struct wire_out *out, const struct dtss_retry_change *change);
const struct dtss_retry_change *request_get_change(struct pass *p);

/* The output of an answer_writer is always the first member of this structure. Only a list that may be cut needs the rest. */
struct answer_out {
	struct wire_out wire;
	size_t budget;         /* the size in bytes at which the list is cut */
	size_t task_count;     /* of the response; the writer lowers it if it leaves tasks out */
	size_t schedule_count; /* how many schedules the writer has written */
};

#define ANSWER_TAIL_BYTES 32 /* after a list: where it continues, the number of links, and the extension bits */
#define BODY_KNOWN_SIZE "a struct size that this library version supports"

/* Fills in a count after the elements have been written. */
static inline void answer_set32(struct wire_out *out, size_t at, uint32_t v)
{
	if (at + 4 <= out->cap)
		wire_store32(out->buf + at, v);
}

#endif
