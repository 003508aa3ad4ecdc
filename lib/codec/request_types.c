/* SPDX-License-Identifier: MIT */
#include "codec/request_types.h"
#include "codec/request.h"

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

/* Some types of request only read for some of their operations. */
int request_only_reads(const struct dtss_request *request)
{
	if (request->type == DTSS_REQUEST_GROUP)
		return !request->u.group.close;
	if (request->type == DTSS_REQUEST_CELLS) /* A copy of the map changes nothing that its repetition would not. */
		return request->u.cells != NULL &&
		       (request->u.cells->op == DTSS_CELL_LIST || request->u.cells->op >= DTSS_CELL_STATUS);
	if (request->type == DTSS_REQUEST_TOKEN)
		return request->u.tokens != NULL && request->u.tokens->op == DTSS_TOKEN_LIST;
	if (request->type == DTSS_REQUEST_RUNS)
		return request->u.runs != NULL && request->u.runs->op != DTSS_RUNS_STOP_BACKFILL &&
		       (request->u.runs->op != DTSS_RUNS_RERUN || request->u.runs->flags & DTSS_RERUN_DRY);
	if (request->type == DTSS_REQUEST_SCHEDULE)
		return request->u.schedule != NULL && (request->u.schedule->what == DTSS_SCHEDULE_GET ||
						       request->u.schedule->what == DTSS_SCHEDULE_CHECK ||
						       request->u.schedule->what == DTSS_SCHEDULE_LIST);
	return request_is(request->type, REQUEST_READS);
}
