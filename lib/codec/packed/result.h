/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_PACKED_RESULT_H
#define DTSS_CODEC_PACKED_RESULT_H

#include <string.h>

/*
 * A task can mark its result as one that no reader can restore; see dtss_results(7). Such a result starts with the byte 0xff and
 * a line that gives the reason, and ends with a tab, a space and a tab. Returns that line and its length, or NULL.
 */
static inline const char *packed_lost_result(const char *result, size_t len, size_t *ret_len)
{
	static const char end[] = "\t \t";

	if (len <= strlen(end) || result[0] != '\xff' || memcmp(result + len - strlen(end), end, strlen(end)) != 0)
		return NULL;
	*ret_len = strcspn(result + 1, "\n\t");
	return result + 1;
}

#endif
