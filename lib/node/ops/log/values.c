/* SPDX-License-Identifier: MIT */
#include "node/ops/ops.h"

void node_op_values(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	(void)now;
	(void)request;
	node_answer(n, r, DTSS_E_UNSUPPORTED, 0);
}
