/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_FORWARD_H
#define DTSS_CODEC_FORWARD_H

#include <dtss/node.h>
#include "codec/pass.h"

/* The parts of the link protocol that only cells use. See dtss_link(7). */

struct answer_held;

#define FORWARD_FLAGS 31 /* enum cell_ask_flag */
#define FORWARD_HOPS_MAX 4

struct request_origin {
	uint64_t version; /* of the sender's map */
	uint32_t cell;    /* the sender */
	uint32_t flags;
	uint32_t hops;                       /* 1 if the sender is the entry cell */
	uint8_t identity[DTSS_IDENTITY_LEN]; /* of the sender's store */
};

static inline int request_has_cells(const struct dtss_request *r)
{
	return r->cell_flags != 0 || r->cell != 0 || r->cursor != NULL;
}

static inline int request_cells_valid(const struct dtss_request *r)
{
	const uint32_t where = r->cell_flags & ~(uint32_t)(DTSS_CELLS_PARTIAL | DTSS_CELLS_REPEATED);

	if (r->cursor != NULL && strlen(r->cursor) > DTSS_CELL_CURSOR_MAX)
		return 0;
	if (where == DTSS_CELLS_ONE)
		return r->cell < DTSS_CELLS_MAX;
	return r->cell == 0 && (where == 0 || where == DTSS_CELLS_HERE);
}

/* --- forward.c: extension fields. query is NULL unless the request has one. --- */
void forward_put_origin(struct wire_out *out, const struct dtss_request *r, const struct dtss_task_query *query,
			const struct request_origin *origin);
void forward_get_origin(struct pass *p, struct dtss_request *r, struct dtss_task_query *query,
			struct request_origin *origin);
uint32_t forward_answer_news(const struct answer_held *held);
void forward_put_answer_news(struct wire_out *out, const struct answer_held *held);
void forward_get_answer_news(struct pass *p, uint32_t news, struct answer_held *held);
void forward_put_principal(struct wire_out *out, const struct dtss_principal *principal); /* NULL is fine */
const struct dtss_principal *forward_get_principal(struct pass *p);

/* --- forward_body.c: the owners of the tokens in a response --- */
uint32_t forward_owners_news(const struct dtss_answer *a); /* LINKS_NEWS_OWNERS if a token has one, else 0 */
void forward_put_owners(struct wire_out *out, const struct dtss_answer *a);
void forward_get_owners(struct pass *p, struct dtss_answer *a);

#endif
