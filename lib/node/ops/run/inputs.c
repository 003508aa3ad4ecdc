/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/fields.h"
#include "node/ops/run/stale.h"
#include "node/ops/schedule/schedule_rename.h"

/*
 * The input records of runs, under the keys "archive/w RUN-ID TASK-ID". They last as long as the record of their run.
 * A later release may append fields.
 */
#define FIELDS_INPUT(X)                                                                                                \
	X(U64, first, 0)                                                                                               \
	X(TEXT, task, DTSS_NAME_LEN_MAX)                                                                               \
	X(KIND, reason, DTSS_REPAIR_END - 1)                                                                           \
	X(TEXT, source, DTSS_NAME_LEN_MAX)                                                                             \
	X(I64, times.first_ns, 0)                                                                                      \
	X(I64, times.last_ns, 0)                                                                                       \
	X(U64, stamp.tries, 0)                                                                                         \
	X(I64, stamp.finished_ns, 0)
#define INPUT_BYTES_MAX (2 * DTSS_NAME_LEN_MAX + 64)

static const char *inputs_key(char key[RUN_KEY_MAX], uint64_t run, uint64_t task)
{
	(void)snprintf(key, RUN_KEY_MAX, RECORD_VALUE_ARCHIVE "w%016llx%016llx", (unsigned long long)run,
		       (unsigned long long)task);
	return key;
}

static int inputs_put(struct dtss_node *n, struct dtss_time now, uint64_t run, const struct run_input *from)
{
	uint8_t bytes[INPUT_BYTES_MAX];
	struct wire_out wire = { bytes, sizeof bytes, 0 }, *out = &wire;
	char key[RUN_KEY_MAX];

	FIELDS_INPUT(FIELDS_PUT)
	DTSS_ASSERT(wire.len <= sizeof bytes);
	return node_engine_attach(n, now, inputs_key(key, run, from->first), bytes, wire.len);
}

int run_stamp_add(struct run_stamp *stamp, const struct dtss_run *run)
{
	if (run->state != DTSS_RUN_SUCCEEDED)
		return 0;
	stamp->tries += run->tries;
	if (run->finished_ns < stamp->finished_ns)
		return 0;
	stamp->finished_ns = run->finished_ns;
	return 1;
}

int run_input_record(struct dtss_node *n, struct dtss_time now, const struct dtss_task_view *task, struct span times,
		     struct run_stamp stamp)
{
	const char *name = run_of_spec(n, task->spec);
	const struct node_run *entry = name != NULL ? run_find(n, name) : NULL;
	struct run_input input = {
		NULL, task->id.v, task->spec->name, DTSS_REPAIR_STALE_RUN, task->spec->after_run, times, stamp,
		NULL, NULL
	};
	struct record_links links;

	(void)retry_links(n->sched, task->id, &links);
	/* A try that keeps a condition or some indices still rests on the earlier wait. */
	if (entry == NULL || links.flow & FLOW_PASSED || (task->retry_of.v != 0 && run_is_partial_array(task->spec)))
		return 0;
	if (task->retry_of.v != 0)
		input.first = links.first != 0 ? links.first : task->retry_of.v;
	if (schedule_name_now(n, input.source, entry->record.run.id) == input.source) /* It may be a former name. */
		input.source = schedule_name_awaited(n, input.source, entry->record.run.id);
	(void)run_set_flag(n, &entry->record.run, DTSS_RUN_HAS_INPUTS);
	return inputs_put(n, now, entry->record.run.id, &input);
}

void run_inputs_ask(struct dtss_node *n, struct node_request *r, node_resume *resume)
{
	const struct run_input *last = r->runs.read->history->inputs;
	const uint64_t run = r->runs.read->run->id;
	char from[RUN_KEY_MAX], to[RUN_KEY_MAX];

	run_scan(n, r,
		 &(struct dtss_scan){ inputs_key(from, run, last != NULL ? last->first + 1 : 0),
				      inputs_key(to, run, UINT64_MAX), DTSS_LIST_MAX, DTSS_ORDER_OLDEST },
		 resume);
}

static int inputs_add(struct keep *k, struct run_history *h, const void *data, size_t len)
{
	struct pass pass = { .in = wire_part(keep_bytes(k, data, len), len) }, *p = &pass;
	struct run_input *to = keep_take(k, sizeof *to);

	if (k->failed)
		return DTSS_E_NOMEM;
	FIELDS_INPUT(FIELDS_GET)
	to->next = h->inputs;
	h->inputs = to;
	return p->in.failed || to->source == NULL || (to->next != NULL && to->first <= to->next->first) ?
		       DTSS_E_CORRUPT :
		       0;
}

int run_inputs_take(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	struct dtss_record_body *body;
	int rc = done->result;

	for (size_t i = 0; rc == 0 && i < done->u.rows.count; i++) {
		rc = dtss_record_decode(done->u.rows.records[i].data, done->u.rows.records[i].len, &n->mem, &body);
		if (rc < 0)
			return rc;
		rc = body->kind == DTSS_RECORD_ARCHIVE ?
			     inputs_add(&r->keep, r->runs.read->history, body->u.archive.data, body->u.archive.len) :
			     DTSS_E_CORRUPT;
		dtss_record_free(body, &n->mem);
	}
	return rc < 0 ? rc : done->u.rows.count == DTSS_LIST_MAX;
}

/* Returns 1 if the latest try is a mark that has made this record: after_run_mark() stamps it with that try's creation time. */
static int inputs_is_of_mark(const struct run_task *task, const struct run_input *input)
{
	const struct dtss_task_view *view = task->latest->view;

	return slot_label(view->spec, DTSS_LABEL_MARKED) != NULL && input->stamp.tries == RUN_TRIES_UNKNOWN &&
	       input->stamp.finished_ns == view->created_ns;
}

struct run_task *run_input_task(const struct run_history *h, const struct run_input *input)
{
	struct run_task *task = run_history_find(h, input->first);

	if (task == NULL || input->reason != DTSS_REPAIR_STALE_RUN)
		return NULL;
	if (!run_task_has_inputs(task))
		return inputs_is_of_mark(task, input) ? task : NULL;
	const struct dtss_task_view *view = task->basis->view;
	const uint64_t flow = keep_links(view)->flow;
	const int went_without = view->spec->allow_failure && flow / FLOW_VERDICT == VERDICT_GAVE_UP;

	return view->spec->after_run != NULL && (!(flow & FLOW_NEEDS_RUN) || went_without) ? task : NULL;
}

struct run_task *run_input_reader(const struct run_history *h, const struct run_input *input)
{
	struct run_task *task = run_input_task(h, input);

	return task != NULL && run_task_has_inputs(task) && !(keep_links(task->basis->view)->flow & FLOW_NEEDS_RUN) ?
		       task :
		       NULL;
}

int run_inputs_settle(struct dtss_node *n, struct dtss_time now, const struct run_history *h, struct dtss_run *run)
{
	char key[RUN_KEY_MAX];
	int rc = 0;

	for (const struct run_input *input = h->inputs; input != NULL && rc == 0; input = input->next) {
		const struct run_task *task = run_history_find(h, input->first);

		if (run_input_task(h, input) == NULL && (task == NULL || task->stale != DTSS_REPAIR_STALE))
			rc = node_engine_attach(n, now, inputs_key(key, run->id, input->first), NULL, 0);
	}
	for (size_t i = 0; i < h->count && run->flags & RUN_MAY_BE_STALE && rc == 0; i++) {
		const struct run_task *task = &h->tasks[i];
		const struct run_input verdict = { .first = task->first,
						   .task = task->latest->view->spec->name,
						   .reason = task->stale,
						   .source = task->subject };

		if (task->stale != DTSS_REPAIR_STALE)
			continue;
		run->flags |= DTSS_RUN_HAS_INPUTS;
		rc = inputs_put(n, now, run->id, &verdict);
	}
	run->flags &= ~(uint32_t)DTSS_RUN_UNVERIFIED;
	return rc;
}
