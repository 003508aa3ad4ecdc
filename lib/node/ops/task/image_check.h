/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_IMAGE_CHECK_H
#define DTSS_NODE_IMAGE_CHECK_H

#include "node/ops/ops.h"

/*
 * Refuses a task that would run whichever copy of a latest image its worker has, if several workers could take it. The tasks
 * have the program's size and need not be valid. Returns 1 if it has answered r.
 */
int image_refuse_latest(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count);

#endif
