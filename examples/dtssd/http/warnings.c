/* SPDX-License-Identifier: MIT */
#include "dtssd/http/warnings.h"

#include <stdlib.h>
#include "common/json/json_warning.h"

void warnings_collect(struct exchange *x, size_t first)
{
	const struct dtss_warning *w;

	for (size_t i = 0; (w = dtss_node_answer_warning(x->server->node, i)) != NULL; i++) {
		if (dtss_warning_bit(w->reason) != 0)
			x->server->warning_totals[w->reason - DTSS_WARNING_FIRST] += w->count;
		if (!x->warnings)
			x->warnings = malloc(DTSS_WARNINGS_MAX * sizeof *x->warnings);
		if (!x->warnings || x->warning_count == DTSS_WARNINGS_MAX)
			return;
		x->warnings[x->warning_count] = *w;
		x->warnings[x->warning_count++].index += (uint32_t)first;
	}
}

void warnings_attach(struct exchange *x, size_t index, struct json_shown *shown)
{
	const size_t count = x->warning_count;

	/* Each of the task's warnings moves behind those that still wait. */
	for (size_t i = count; i-- > 0;) {
		const struct dtss_warning w = x->warnings[i];

		if (w.index != index)
			continue;
		x->warnings[i] = x->warnings[--x->warning_count];
		x->warnings[x->warning_count] = w;
	}
	shown->warning_count = count - x->warning_count;
	shown->warnings = shown->warning_count > 0 ? x->warnings + x->warning_count : NULL;
}

void warnings_append(struct exchange *x, struct text *t)
{
	if (x->warning_count == 0 || t->failed || t->len < 2 || t->bytes[t->len - 1] != '}')
		return;
	t->len--;
	json_warnings_put(t, x->warnings, x->warning_count);
	text_close(t, '}');
	x->warning_count = 0;
}
