/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SPARE_H
#define DTSS_CODEC_SPARE_H

#include <string.h>
#include "codec/schedule_record.h"

/* How the scheduler and a worker agree on the spare slot for notifications; see core/dispatch/spare.c. */

#define NOTICE_LABEL "notice_of" /* Every notification has this label, and a submitter cannot set it. */

static inline int spec_is_notice(const struct dtss_task_spec *spec)
{
	return spec->label_count > 0 && slot_label(spec, NOTICE_LABEL) != NULL;
}

/* Returns 1 for the notification of an overdue schedule. */
static inline int spec_is_overdue_notice(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; spec_is_notice(spec) && i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, "DTSS_ENDED_STATE") == 0)
			return strcmp(spec->env[i].value, "overdue") == 0;
	return 0;
}

#endif
