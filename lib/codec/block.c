/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/block.h"
#include "base/check.h"
#include "base/mem.h"

void block_init(struct block *b)
{
	b->start = NULL;
	b->used = BLOCK_ALIGN; /* the size itself */
	b->size = BLOCK_ALIGN;
}

int block_alloc(struct block *b, const struct dtss_mem *mem)
{
	DTSS_ASSERT(b->start == NULL);
	mem = mem_or_default(mem);
	b->start = mem->alloc(mem->ctx, b->size);
	if (b->start == NULL)
		return DTSS_E_NOMEM;
	memset(b->start, 0, b->size);
	memcpy(b->start, &b->size, sizeof b->size);
	return DTSS_OK;
}

void block_free(void *object, const struct dtss_mem *mem)
{
	uint8_t *start;
	size_t size;

	if (object == NULL)
		return;
	start = (uint8_t *)object - BLOCK_ALIGN;
	memcpy(&size, start, sizeof size);
	DTSS_ASSERT(size > BLOCK_ALIGN);
	mem = mem_or_default(mem);
	mem->release(mem->ctx, start, size);
}
