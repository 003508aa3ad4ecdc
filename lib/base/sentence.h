/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_SENTENCE_H
#define DTSS_CORE_SENTENCE_H

#include <stddef.h>
#include <stdint.h>

/* A sentence for people, built without stdio. What there is no room for is left out. */
struct sentence {
	char *at;
	size_t left; /* without the NUL */
};

void sentence_add(struct sentence *out, const char *text);
void sentence_number(struct sentence *out, uint64_t n);
void sentence_span(struct sentence *out, uint64_t ms); /* as people count time, and no finer than they need it */
void sentence_quoted(struct sentence *out, const char *before, const char *name, const char *after);

#endif
