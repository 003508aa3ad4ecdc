/* SPDX-License-Identifier: MIT */
#include "dtssd/events/merged.h"

#include <stdlib.h>
#include <string.h>
#include "common/limits.h"
#include "common/token_secret.h"
#include "dtssd/http/cell_members.h"

#define NUMBER_MIN (UINT64_C(1) << 48) /* A cell's own numbers are lower. */
#define START_RANGE (UINT64_C(1) << 52)

int merged_begin(struct server *s)
{
	uint64_t random;

	if (token_secret_random((uint8_t *)&random, sizeof random) != 0)
		return DTSS_E_IO;
	if (!s->merged)
		s->merged = malloc(sizeof *s->merged + MERGED_SPANS_MAX * sizeof s->merged->spans[0]);
	if (!s->merged)
		return DTSS_E_NOMEM;
	memset(s->merged, 0, sizeof *s->merged);
	s->merged->first = s->merged->latest = NUMBER_MIN + random % START_RANGE;
	return 0;
}

int merged_is_outdated(const struct server *s, uint32_t cell)
{
	return s->merged->seqs[cell] > 0 && s->merged->stores[cell] != members_store(s, cell);
}

void merged_extend(const struct server *s, uint32_t cell, uint64_t seq)
{
	struct merged *m = s->merged;

	if (seq <= m->seqs[cell])
		return;
	m->stores[cell] = members_store(s, cell);
	if (m->count == MERGED_SPANS_MAX) {
		m->count = MERGED_SPANS_MAX / 2;
		memmove(m->spans, m->spans + m->count, m->count * sizeof m->spans[0]);
	}
	if (m->count == 0 || m->spans[m->count - 1].cell != cell)
		m->spans[m->count++] = (struct merged_span){ m->latest, m->seqs[cell], 0, cell };
	m->spans[m->count - 1].count += seq - m->seqs[cell];
	m->latest += seq - m->seqs[cell];
	m->seqs[cell] = seq;
}

/* A low number is from the time when cell 0 was the only cell. Its client has seen no event of another cell. */
static int is_from_single_cell(const struct server *s, uint64_t number)
{
	return number == 0 || (number < NUMBER_MIN && s->sched->cell == 0);
}

static int is_known(const struct merged *m, uint64_t number)
{
	return m && number <= m->latest && number >= (m->count > 0 ? m->spans[0].number : m->first);
}

int merged_read(const struct server *s, uint64_t after, uint64_t limit, struct text *ret_spans)
{
	const struct merged *m = s->merged;
	size_t i = m->count;

	if (is_from_single_cell(s, after)) {
		if (after > 0 && (m->count == 0 || m->spans[0].cell != 0 || after > m->spans[0].count))
			return -1;
		after += m->first;
	}
	if (!is_known(m, after))
		return -1;
	while (i > 0 && m->spans[i - 1].number + m->spans[i - 1].count > after)
		i--;
	for (; i < m->count && limit > 0; i++) {
		const struct merged_span *whole = &m->spans[i];
		const uint64_t skipped = after - whole->number, left = whole->count - skipped;
		const struct merged_span span = { after, whole->seq + skipped, left < limit ? left : limit,
						  whole->cell };

		text_add(ret_spans, (const char *)&span, sizeof span);
		after += span.count;
		limit -= span.count;
	}
	return 0;
}

uint64_t merged_position(const struct server *s, uint64_t number, uint32_t cell)
{
	const struct merged *m = s->merged;
	uint64_t seq;

	if (is_from_single_cell(s, number))
		return cell == 0 ? number : 0;
	if (!is_known(m, number) || merged_is_outdated(s, cell))
		return NUMBER_MIN;
	seq = m->seqs[cell];
	for (size_t i = m->count; i > 0 && m->spans[i - 1].number + m->spans[i - 1].count > number; i--) {
		const struct merged_span *span = &m->spans[i - 1];

		if (span->cell == cell)
			seq = span->seq + (number > span->number ? number - span->number : 0);
	}
	return seq;
}
