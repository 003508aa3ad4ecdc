/* SPDX-License-Identifier: MIT */
#include <stdint.h>
#include <string.h>
#include "base/check.h"
#include "base/size.h"

int size_import_other(void *dst, size_t dst_size, const void *src, size_t size)
{
	const uint8_t *bytes = src;
	size_t i;

	DTSS_ASSERT(size != dst_size);
	if (size < sizeof size)
		return DTSS_E_INVALID;
	for (i = dst_size; i < size; i++) {
		if (bytes[i] != 0)
			return DTSS_E_INVALID;
	}
	memset(dst, 0, dst_size);
	memcpy(dst, src, size < dst_size ? size : dst_size);
	memcpy(dst, &dst_size, sizeof dst_size);
	return DTSS_OK;
}
