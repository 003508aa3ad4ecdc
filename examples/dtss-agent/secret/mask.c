/* SPDX-License-Identifier: MIT */
#include "dtss-agent/secret/mask.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "dtss-agent/base/limits.h"

#define MASK_LEN (sizeof MASK_TEXT - 1)
/* The output is longest if every other byte is a secret. */
#define OUTPUT_MAX(input) (((size_t)(input) / 2 + 1) * (MASK_LEN + 1))
#define WINDOW_MAX (SECRET_LEN_MAX + STREAM_READ_SIZE)

_Static_assert(OUTPUT_MAX(WINDOW_MAX) + STREAM_READ_SIZE <= STREAM_PASS_MAX,
	       "stream_wanted() must hold for an empty buffer");

/* The held bytes, followed by the new piece. Only the main thread masks, so all streams share these buffers. */
static char window[WINDOW_MAX], hidden[WINDOW_MAX], output[OUTPUT_MAX(WINDOW_MAX)];

int mask_init(struct mask *m, const struct secrets *secrets)
{
	*m = (struct mask){ 0 };
	if (secrets->count == 0)
		return 0;
	m->held = malloc(2 * secrets->longest);
	if (!m->held)
		return ENOMEM;
	m->held_hidden = m->held + secrets->longest;
	m->secrets = secrets;
	return 0;
}

void mask_fini(struct mask *m)
{
	if (m->held)
		explicit_bzero(m->held, (size_t)(m->held_hidden - m->held));
	free(m->held);
	*m = (struct mask){ 0 };
}

size_t mask_output_max(const struct mask *m)
{
	return m->secrets ? OUTPUT_MAX(m->held_len + STREAM_READ_SIZE) : STREAM_READ_SIZE;
}

/* Marks the occurrences of secret i that end in window[at..end), in linear time. Returns the length of the partial match at the end. */
static uint32_t mark(struct mask *m, uint32_t i, size_t at, size_t end)
{
	const struct secret *s = &m->secrets->all[i];
	uint32_t matched = m->matched[i];
	size_t marked = 0;

	while (at < end) {
		const char *next = matched ? window + at : memchr(window + at, s->value[0], end - at);

		if (!next)
			break;
		at = (size_t)(next - window) + 1;
		while (matched > 0 && *next != s->value[matched])
			matched = s->border[matched];
		matched += *next == s->value[matched];
		if (matched < s->len)
			continue;
		if (marked + s->len - s->shown < at)
			marked = at - (s->len - s->shown);
		memset(hidden + marked, 1, at - marked);
		marked = at;
		m->found = s->shown ? m->found : i + 1;
		matched = s->border[matched];
	}
	return matched;
}

/* Writes the output for some bytes and their marks, and returns its length. */
static size_t release(struct mask *m, const char *bytes, const char *marks, size_t len)
{
	size_t out = 0;

	for (size_t at = 0, run; at < len; at += run) {
		const char *change = memchr(marks + at, !marks[at], len - at);

		run = change ? (size_t)(change - marks) - at : len - at;
		if (!marks[at]) {
			memcpy(output + out, bytes + at, run);
			out += run;
		} else if (!m->hiding) {
			memcpy(output + out, MASK_TEXT, MASK_LEN);
			out += MASK_LEN;
		}
		m->hiding = marks[at];
	}
	return out;
}

const char *mask_feed(struct mask *m, const char *data, size_t *len)
{
	const size_t end = m->held_len + *len;
	size_t hold = 0;

	if (!m->secrets)
		return data;
	memcpy(window, m->held, m->held_len);
	memcpy(hidden, m->held_hidden, m->held_len);
	memcpy(window + m->held_len, data, *len);
	memset(hidden + m->held_len, 0, *len);
	for (size_t i = 0; i < m->secrets->count; i++) {
		const struct secret *s = &m->secrets->all[i];

		m->matched[i] = mark(m, (uint32_t)i, m->held_len, end);
		if (m->matched[i] > hold + s->shown)
			hold = m->matched[i] - s->shown;
	}
	memcpy(m->held, window + end - hold, hold);
	memcpy(m->held_hidden, hidden + end - hold, hold);
	m->held_len = hold;
	*len = release(m, window, hidden, end - hold);
	explicit_bzero(window, end);
	return output;
}

const char *mask_flush(struct mask *m, size_t *ret_len)
{
	*ret_len = release(m, m->held, m->held_hidden, m->held_len);
	m->held_len = 0;
	memset(m->matched, 0, sizeof m->matched);
	return output;
}
