/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_REQUEST_H
#define DTSS_CODEC_REQUEST_H

#include <dtss/node.h>
#include "codec/forward.h"
#include "codec/request_types.h"
#include "codec/wire.h"

/*
 * A struct dtss_request as bytes, for a node in another process:
 *
 *      +--------+-----------+----------+-------+------+------------------+------+----------
 *      | header | u64 token | u32 type | actor | once | what type stands | news | new fields
 *      +--------+-----------+----------+-------+------+------------------+------+----------
 *               \_ these never change _/
 *
 * so that who cannot read a request can still answer it: news that a node does not know ask for something that it cannot do.
 * The lists of fields are in fields.h, their growth in wire.h.
 */

/* In reserved: a running task needs this SUBMIT in order to finish. On a link to release 0.9, it stands in for the submitter. */
#define REQUEST_FOLLOW_UP 1
#define REQUEST_SUBMITTER_DETACH 1 /* The flags of a submitter share one byte. */
#define REQUEST_SUBMITTER_DURABLE 2
#define REQUEST_SUBMITTER_RELEASE 10 /* the first release that can decode a submitter */
/* The extension bits that carry only filters. Each is present exactly if one of its filters is set. */
#define REQUEST_FILTER_NEWS (REQUEST_NEWS_OWNER | REQUEST_NEWS_LABELS | QUERY_NEWS_ALL)

static inline int request_has_submitter(const struct dtss_request *r)
{
	return r->submitter.task.v != 0 || r->submitter.fence != 0 || r->submitter.detach != 0 ||
	       r->submitter.step != NULL || r->submitter.durable != 0;
}

static inline int request_takes_submitter(uint32_t type)
{
	return type == DTSS_REQUEST_SUBMIT || type == DTSS_REQUEST_SEND;
}

/* For a valid request: returns 1 and a copy of its task query, or 0 and zeros if it has none. */
int request_task_query(const struct dtss_request *r, struct dtss_task_query *ret_query);
/* Returns 1 if the request changes nothing, so that it can be repeated. */
int request_only_reads(const struct dtss_request *request);
/* Length as for dtss_spec_encode(). The request must have passed request_check(). */
size_t request_encode(const struct dtss_request *request, void *buf, size_t cap);
/* The same for a request to another cell. The request must have passed request_check_forwarded(). */
size_t request_encode_forwarded(const struct dtss_request *request, const struct request_origin *origin, void *buf,
				size_t cap);
int request_check_forwarded(const struct dtss_request *request, struct dtss_problem *ret_problem);
/* What has no encoding, and what a node would say of it: 0, DTSS_E_INVALID, DTSS_E_TOO_BIG; then ret_problem has static strings. */
int request_check(const struct dtss_request *request, struct dtss_problem *ret_problem);
/* The part of that check which concerns workflow, mark, change and submitter. If there is a workflow, it is copied to *ret_workflow. */
int request_check_extensions(const struct dtss_request *r, struct dtss_workflow *ret_workflow,
			     struct dtss_problem *ret_problem);
/*
 * One block from mem; all texts, payloads and log bytes point into data, which must outlive it. Nothing of it is checked that a
 * node checks.
 *
 * DTSS_E_CORRUPT: the bytes are damaged. DTSS_E_VERSION, DTSS_E_TOO_BIG, DTSS_E_NOMEM: they are whole, and that can be the answer to
 * request_token().
 */
int request_decode(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_request **ret_request);
/* Of a decoded request; NULL unless another cell has forwarded it. */
const struct request_origin *request_origin(const struct dtss_request *decoded);
void request_free(struct dtss_request *request, const struct dtss_mem *mem); /* NULL is fine */
/* Of a request that is whole and cannot be read; 0: it is too short to have one. */
uint64_t request_token(const void *data, size_t len, uint32_t *ret_type);

#endif
