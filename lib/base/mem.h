/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_MEM_H
#define DTSS_BASE_MEM_H

#include <dtss/mem.h>
#include "base/check.h"

/* Resolves the allocator argument of a public function. core.o has no default, because it must link without malloc(). */
static inline const struct dtss_mem *mem_or_default(const struct dtss_mem *mem)
{
#ifdef DTSS_CORE_OBJECT
	DTSS_ASSERT(mem != NULL);
	return mem;
#else
	return mem != NULL ? mem : dtss_mem_libc();
#endif
}

#endif
