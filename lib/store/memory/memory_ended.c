/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "codec/words.h"
#include "store/memory/memory.h"

/* What tells whether finished tasks are to be kept. */

struct dtss_ended memory_ended(const struct memory_task *t)
{
	struct dtss_ended ended = { .id = t->id, .queue = "" };
	struct words_text queue;
	struct record_end end;
	struct wire_in in;

	if (record_end(t->task->data, t->task->len, &end)) {
		ended.state = end.state;
		ended.finished_ns = end.finished_ns;
	}
	ended.bytes = memory_task_bytes(t);
	if (t->spec == NULL)
		return ended;
	in = wire_part(t->spec->data, t->spec->len);
	(void)wire_take(&in, RECORD_SPEC_AT + SPEC_STRINGS_AT);
	(void)words_get_text(&in); /* the name */
	queue = words_get_text(&in);
	if (queue.text != NULL)
		ended.queue = queue.text; /* a NUL follows it */
	return ended;
}

static int memory_sums_add(struct memory_store *m, size_t *count, const struct dtss_ended *ended)
{
	size_t i = 0;

	while (i < *count && (m->sums[i].state != ended->state || strcmp(m->sums[i].queue, ended->queue) != 0))
		i++;
	if (i == *count) {
		if (memory_room(m->mem, (void **)&m->sums, &m->sum_cap, i, i + 1, sizeof *m->sums) < 0)
			return DTSS_E_NOMEM;
		memset(&m->sums[i], 0, sizeof m->sums[i]);
		m->sums[i].queue = ended->queue;
		m->sums[i].state = ended->state;
		++*count;
	}
	m->sums[i].count++;
	m->sums[i].bytes += ended->bytes;
	return DTSS_OK;
}

int memory_sums(struct memory_store *m, struct dtss_store_done *done)
{
	const struct memory_task *t;
	struct dtss_ended ended;
	int error = DTSS_OK;
	size_t count = 0;

	for (t = m->rows.history.oldest; t != NULL && error == DTSS_OK; t = t->newer) {
		if (t->task == NULL)
			continue;
		ended = memory_ended(t);
		error = memory_sums_add(m, &count, &ended);
	}
	done->u.sums.sums = m->sums;
	done->u.sums.count = count;
	return error;
}
