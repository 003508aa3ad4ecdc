/* SPDX-License-Identifier: MIT */
#include <dtss/link.h>
#include "codec/request.h"
#include "node/access/access.h"

/* A request that waits in front of its handler must not point to the caller's memory. The codec can copy any type. */

struct dtss_request *node_keep_request(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	const struct dtss_mem mem = keep_mem(&r->keep);
	const struct request_origin origin = { .hops = 1 };
	struct dtss_request *copy = NULL;
	struct dtss_problem problem;
	int rc = request_check_forwarded(request, &problem);
	size_t len;
	void *frame;

	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return NULL;
	}
	len = request_encode_forwarded(request, &origin, NULL, 0);
	frame = len <= DTSS_LINK_FRAME_MAX ? keep_take(&r->keep, len) : NULL;
	if (frame != NULL)
		rc = request_decode(frame, request_encode_forwarded(request, &origin, frame, len), &mem, &copy);
	else
		rc = r->keep.failed ? DTSS_E_NOMEM : DTSS_E_TOO_BIG;
	if (rc < 0)
		node_answer(n, r, rc == DTSS_E_VERSION ? DTSS_E_INVALID : rc, 0);
	return copy;
}
