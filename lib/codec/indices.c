/* SPDX-License-Identifier: MIT */
#include <stddef.h>
#include <dtss/limits.h>
#include "codec/indices.h"
#include "base/check.h"

struct indices_range {
	uint64_t first, last, step; /* last is one of them */
};

/* NULL: there is no number, or it is too great. */
static const char *indices_number(const char *at, uint64_t *ret_number)
{
	uint64_t number = 0;

	if (*at < '0' || *at > '9')
		return NULL;
	for (; *at >= '0' && *at <= '9'; at++) {
		number = number * 10 + (uint64_t)(*at - '0');
		if (number > DTSS_ARRAY_INDEX_MAX)
			return NULL;
	}
	*ret_number = number;
	return at;
}

/* Behind it stands the next, or the end. NULL: it is none. */
static const char *indices_range(const char *at, struct indices_range *r)
{
	at = indices_number(at, &r->first);
	r->last = r->first;
	r->step = 1;
	if (at != NULL && *at == '-') {
		at = indices_number(at + 1, &r->last);
		if (at != NULL && *at == ':')
			at = indices_number(at + 1, &r->step);
	}
	if (at == NULL || r->last < r->first || r->step == 0)
		return NULL;
	r->last -= (r->last - r->first) % r->step;
	if (*at == ',')
		return at[1] != '\0' ? at + 1 : NULL;
	return *at == '\0' ? at : NULL;
}

uint64_t indices_count(const char *text)
{
	uint64_t count = 0, above = 0;
	struct indices_range r;

	do {
		text = indices_range(text, &r);
		if (text == NULL || r.first < above)
			return 0;
		above = r.last + 1;
		count += (r.last - r.first) / r.step + 1;
	} while (*text != '\0');
	return count;
}

uint64_t indices_from(const char *text, uint64_t from)
{
	struct indices_range r;

	while (*text != '\0') {
		text = indices_range(text, &r);
		DTSS_ASSERT(text != NULL);
		if (from <= r.first)
			return r.first;
		if (from <= r.last)
			return r.first + (from - r.first + r.step - 1) / r.step * r.step;
	}
	return INDICES_END;
}

uint64_t indices_last(const char *text)
{
	struct indices_range r = { 0 };

	while (*text != '\0') {
		text = indices_range(text, &r);
		DTSS_ASSERT(text != NULL);
	}
	return r.last;
}
