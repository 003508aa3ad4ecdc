/* SPDX-License-Identifier: MIT */
#include <dtss/task.h>
#include "codec/record.h"
#include "core/driver.h"
#include "base/check.h"
#include "base/sentence.h"

static void tell_part(struct sentence *out, uint64_t count, const char *what)
{
	if (!count)
		return;
	sentence_add(out, ", ");
	sentence_number(out, count);
	sentence_add(out, what);
}

void array_tell(struct sentence *out, const struct record_array *far, uint32_t state)
{
	uint64_t ended = far->succeeded + far->failed + far->cancelled + far->skipped;

	DTSS_ASSERT(far->count > 0);
	sentence_add(out, "array of ");
	sentence_number(out, far->count);
	sentence_add(out, far->count == 1 ? " index: " : " indices: ");
	sentence_number(out, far->succeeded);
	sentence_add(out, " succeeded");
	tell_part(out, far->failed, " failed");
	tell_part(out, far->cancelled, " cancelled");
	tell_part(out, far->skipped, " skipped");
	tell_part(out, far->begun - ended,
		  dtss_task_state_terminal(state) ? " being cancelled" : " waiting or running");
	tell_part(out, far->count - far->begun,
		  dtss_task_state_terminal(state) ? " never started" : " not started yet");
}
