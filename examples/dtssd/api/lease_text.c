/* SPDX-License-Identifier: MIT */
#include "dtssd/api/lease_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/text.h"

uint64_t lease_store_checksum(const uint8_t *identity)
{
	return text_hash(TEXT_HASH, identity, identity ? DTSS_IDENTITY_LEN : 0);
}

int lease_attempt(const char *text, dtss_task_id *ret_task, uint64_t *ret_fence)
{
	int checked = 0, end = 0;

	(void)sscanf(text, "%*16[0-9]-%*19[0-9]-%*16[0-9a-f]-%n%*16[0-9a-f]%n", &checked, &end);
	if (end == 0 || text[end] || end != checked + 16)
		return DTSS_E_NOT_FOUND;
	ret_task->v = strtoull(text, NULL, 10);
	*ret_fence = strtoull(strchr(text, '-') + 1, NULL, 10);
	return 0;
}

int lease_is_of_store(const char *text, const uint8_t *identity)
{
	const char *fence = strchr(text, '-') + 1;

	return strtoull(strchr(fence, '-') + 1, NULL, 16) == lease_store_checksum(identity);
}
