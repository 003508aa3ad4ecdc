/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_KEEP_H
#define DTSS_NODE_KEEP_H

#include <dtss/node.h>
#include "base/keep.h"
#include "codec/record.h"

/* Returns an allocator that takes from the arena. Its memory is released only with the arena. */
struct dtss_mem keep_mem(struct keep *k);

/* Deep copies into an arena. The result is valid only if failed is not set afterwards. */
const char *const *keep_strings(struct keep *k, const char *const *texts, size_t count);
void keep_spec(struct keep *k, struct dtss_task_spec *ret_copy, const struct dtss_task_spec *spec);
const struct dtss_task_view *keep_task(struct keep *k, const struct dtss_task_view *view);
/* The same with its links, which keep_links() gives back. */
const struct dtss_task_view *keep_linked(struct keep *k, const struct dtss_task_view *view,
					 const struct record_links *links);
const struct record_links *keep_links(const struct dtss_task_view *copy);
const struct dtss_parameter *keep_parameters(struct keep *k, const struct dtss_parameter *from, size_t count);
const struct dtss_workflow *keep_workflow(struct keep *k, const struct dtss_workflow *workflow);
const struct dtss_retry_change *keep_change(struct keep *k, const struct dtss_retry_change *change);
void keep_worker(struct keep *k, struct dtss_worker_view *ret_copy, const struct dtss_worker_view *view);
void keep_query(struct keep *k, struct dtss_task_query *ret_copy, const struct dtss_task_query *query);
const struct dtss_explanation *keep_explanation(struct keep *k, const struct dtss_explanation *explanation);

#endif
