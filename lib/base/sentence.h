/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_SENTENCE_H
#define DTSS_CORE_SENTENCE_H

#include <stddef.h>
#include <stdint.h>

/*
 * DTSS_OMIT_MESSAGES empties each text where it is handed to the caller, and the optimizer then removes the literals that lead
 * there. Only dtss-core.c supports it, because the node also builds stored values from sentences.
 */
#ifndef DTSS_OMIT_MESSAGES
#define MESSAGE_OR(text, instead) (text)
#elif defined(DTSS_CORE_H)
#define MESSAGE_OR(text, instead) (0 ? (text) : (instead))
#else
#error "DTSS_OMIT_MESSAGES applies only to dtss-core.c; see dtss(7)"
#endif

/* A sentence for people, built without stdio. What there is no room for is left out. */
struct sentence {
	char *at;
	size_t left; /* without the NUL */
};

void sentence_add(struct sentence *out, const char *text);
void sentence_number(struct sentence *out, uint64_t n);
void sentence_span(struct sentence *out, uint64_t ms); /* as people count time, and no finer than they need it */
void sentence_rounded_span(struct sentence *out, uint64_t ms); /* the same, but to the nearest unit */
void sentence_quoted(struct sentence *out, const char *before, const char *name, const char *after);
/* The engines must use these two for a name, tag or label, because DTSS_OMIT_MESSAGES makes the functions above add nothing. */
void sentence_add_data(struct sentence *out, const char *text);
void sentence_number_data(struct sentence *out, uint64_t n);

#endif
