/* SPDX-License-Identifier: MIT */
#include "codec/task/rejection.h"

#include "codec/schedule_record.h"
#include "codec/spec_flow.h"

const char *spec_rejection(const struct dtss_task_spec *spec)
{
	if (!(spec->flags & DTSS_SPEC_HELD) || spec_has_text(spec->array))
		return NULL;
	if (slot_label(spec, "notice_of") != NULL) /* A refused notification has the label too, but is cancelled. */
		return NULL;
	return slot_label(spec, SPEC_LABEL_REFUSED);
}
