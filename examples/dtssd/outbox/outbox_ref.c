/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_ref.h"

#include <ctype.h>
#include <stddef.h>
#include <dtss/error.h>

int outbox_ref_parse(const char *text, char ret_ref[OUTBOX_REF_CAP])
{
	size_t len = 0;

	for (; *text; text++) {
		if (*text == '-')
			continue;
		if (!isxdigit((unsigned char)*text) || len == OUTBOX_REF_CAP - 1)
			return DTSS_E_INVALID;
		ret_ref[len++] = (char)tolower((unsigned char)*text);
	}
	ret_ref[len] = '\0';
	return len > 0 ? 0 : DTSS_E_INVALID;
}
