/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/answer.h"
#include "codec/pass.h"

#define WARNING_BYTES_MIN (4 * 4 + 8 + 4)

/* A page of tasks may have been cut to the first task_count. */
size_t answer_warning_count(const struct answer_held *held, size_t task_count)
{
	size_t count = held->answer.result >= 0 ? held->warning_count : 0;

	while (count > 0 && held->warnings[count - 1].subject != DTSS_SUBJECT_SUBMISSION &&
	       held->warnings[count - 1].index >= task_count)
		count--;
	return count;
}

void answer_put_warnings(struct wire_out *out, const struct dtss_warning *warnings, size_t count)
{
	wire_put32(out, (uint32_t)count);
	for (const struct dtss_warning *w = warnings; w < warnings + count; w++) {
		wire_put32(out, w->reason);
		wire_put32(out, w->subject);
		wire_put32(out, w->attempt);
		wire_put32(out, w->index);
		wire_put64(out, w->count);
		wire_put_string(out, w->message);
	}
}

void answer_get_warning(struct pass *p, struct dtss_warning *w)
{
	const char *message;

	w->reason = wire_get32(&p->in);
	w->subject = wire_get32(&p->in);
	w->attempt = wire_get32(&p->in);
	w->index = wire_get32(&p->in);
	w->count = wire_get64(&p->in);
	message = pass_name(p, DTSS_WARNING_LEN_MAX);
	if (!p->in.failed)
		memcpy(w->message, message, strlen(message) + 1);
}

void answer_get_warnings(struct pass *p, struct answer_held *held)
{
	const size_t count = pass_count(p, (DTSS_LIST_MAX + 1) * (size_t)DTSS_WARNINGS_MAX, WARNING_BYTES_MIN);
	struct dtss_warning *all = pass_array(p, count, sizeof *all), first;

	p->in.failed |= count == 0 || held->answer.result < 0;
	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_warning *w = all != NULL ? &all[i] : &first;

		answer_get_warning(p, w);
		p->in.failed |= w->subject != DTSS_SUBJECT_SUBMISSION && w->index >= answer_task_count(&held->answer);
		if (p->in.failed)
			return;
		if (w->subject != DTSS_SUBJECT_SUBMISSION && held->links != NULL && w->index < held->link_count)
			((struct dtss_task_links *)held->links)[w->index].warnings |= dtss_warning_bit(w->reason);
	}
	held->warnings = all;
	held->warning_count = count;
}
