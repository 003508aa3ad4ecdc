/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_SIZE_H
#define DTSS_CORE_SIZE_H

#include <stddef.h>
#include <string.h>
#include "base/check.h"

int size_import_other(void *dst, size_t dst_size, const void *src, size_t size);

/*
 * Takes over a public struct from a program that may have been compiled against an older or a newer header. Its first
 * member is size_t size. What an older one lacks becomes zero; what a newer one has more must be zero. dst's size is
 * dst_size afterwards. DTSS_E_INVALID: no size was set, or the program asks for something that is not known here.
 */
static inline int size_import(void *dst, size_t dst_size, const void *src)
{
	size_t size;

	DTSS_ASSERT(dst != src);
	DTSS_ASSERT(dst_size >= sizeof size);
	memcpy(&size, src, sizeof size);
	if (size != dst_size)
		return size_import_other(dst, dst_size, src, size);
	memcpy(dst, src, dst_size);
	return 0;
}

#endif
