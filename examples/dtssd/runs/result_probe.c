/* SPDX-License-Identifier: MIT */
#include "dtssd/runs/result_probe.h"

#include <stdlib.h>
#include <string.h>
#include "common/array_list.h"
#include "common/task_spec.h"

/* No record tells whether an array has results, so its indices are read until one has a result. */
#define PROBE_MS 10000 /* An agent waits twice as long for the response. */

static answered_fn probe_array, probe_result;

/* A search that finds nothing is the slow one, and every index of a dependent array would repeat it. */
static void probe_end(struct exchange *x)
{
	const struct result_probe *p = x->state;

	if (!p->has_found && !p->may_change)
		x->server->array_without_results = p->newest_array;
	p->then(x);
}

static void probe_next(struct exchange *x)
{
	struct result_probe *p = x->state;
	const int64_t index = p->position < p->end ? array_index_at(p->indices, p->position) : -1;
	struct dtss_request read = { .type = DTSS_REQUEST_LOG_READ,
				     .u.log_read = {
					     .task = { DTSS_ARRAY_TASK(p->array, (uint64_t)index) },
					     .chunk = { .stream = DTSS_LOG_RESULT, .len = DTSS_RESULT_LEN_MAX } } };

	p->position++;
	if (p->has_found || x->server->now.mono_ns >= p->until_ns || (index < 0 && !p->earlier_array))
		probe_end(x);
	else if (index >= 0)
		exchange_ask(x, &read, probe_result);
	else
		exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = { p->earlier_array } },
			     probe_array);
}

static void probe_result(struct exchange *x, const struct dtss_answer *answer)
{
	struct result_probe *p = x->state;

	p->has_found = answer->result == 0;
	if (answer->result != DTSS_E_NOT_FOUND) {
		p->end = 0;
		p->may_change = 1;
	}
	probe_next(x);
}

static void probe_array(struct exchange *x, const struct dtss_answer *answer)
{
	const struct dtss_task_view *array = answer->result == 0 ? answer->u.task : NULL;
	struct dtss_task_links links = { .size = sizeof links };
	struct result_probe *p = x->state;

	p->array = p->earlier_array;
	p->earlier_array = p->position = p->end = 0;
	p->may_change |= !array || !dtss_task_state_terminal(array->state);
	if (array && array->spec->array && dtss_node_answer_links(x->server->node, 0, &links) == 0) {
		free(p->indices);
		p->indices = strdup(array->spec->array);
		p->earlier_array = task_spec_earlier_array(array->spec, array->retry_of.v);
		if (links.indices.succeeded > 0 && !task_spec_label(array->spec, DTSS_LABEL_CONTINUES))
			p->end = links.indices.begun;
	}
	probe_next(x);
}

void result_probe(struct exchange *x, uint64_t array, void (*then)(struct exchange *x))
{
	*(struct result_probe *)x->state =
		(struct result_probe){ .then = then,
				       .newest_array = array,
				       .earlier_array = array == x->server->array_without_results ? 0 : array,
				       .until_ns = x->server->now.mono_ns + PROBE_MS * NS_PER_MS };
	probe_next(x);
}
