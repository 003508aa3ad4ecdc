/* SPDX-License-Identifier: MIT */
#include "codec/request_types.h"

/* The switch has no default, so a request type without a row fails the build. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
int request_is(uint32_t type, enum request_flag flag)
{
	unsigned found = 0;

	switch ((enum dtss_request_type)type) {
#define X(name, flags, encoding, access, audit, route, handler)                                                        \
	case DTSS_REQUEST_##name:                                                                                      \
		found = REQUEST_KNOWN | (flags);                                                                       \
		break;
		REQUEST_TYPES(X) /* NOLINT(bugprone-branch-clone): Rows may have the same flags. */
#undef X
	}
	return (found & flag) != 0;
}
#pragma GCC diagnostic pop
