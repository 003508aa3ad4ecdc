/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/answer.h"
#include "base/check.h"
#include "codec/block.h"

size_t answer_task_count(const struct dtss_answer *a)
{
	if (a->result < 0)
		return 0;
	switch (a->type) {
	case DTSS_REQUEST_SUBMIT:
		return a->u.submit.count;
	case DTSS_REQUEST_LIST:
	case DTSS_REQUEST_FIND:
		return a->u.list.count;
	case DTSS_REQUEST_GET:
	case DTSS_REQUEST_EXPLAIN:
	case DTSS_REQUEST_RETRY:
		return 1;
	default:
		return 0;
	}
}

int answer_task_links(const struct answer_held *answer, size_t i, struct dtss_task_links *ret_links)
{
	struct dtss_task_links links;
	size_t size = ret_links->size;

	DTSS_ASSERT(size >= sizeof links.size);
	if (i >= answer_task_count(&answer->answer))
		return DTSS_E_NOT_FOUND;
	memset(&links, 0, sizeof links);
	if (i < answer->link_count)
		links = answer->links[i];
	links.size = size;
	memcpy(ret_links, &links, size < sizeof links ? size : sizeof links);
	return 0;
}

void answer_free(struct answer_held *answer, const struct dtss_mem *mem)
{
	block_free(answer, mem);
}
