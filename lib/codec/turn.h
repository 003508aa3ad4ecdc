/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_TURN_H
#define DTSS_CODEC_TURN_H

#include "codec/words.h"

/*
 * The label that keeps the runs of a backfill in order. A singleton with this label waits for the unfinished tasks of its
 * schedule, whatever their names, so cancelling one run does not release the next. The value is one of:
 *
 *	17                  the schedule's tasks with IDs below 17, which is the first ID of this run
 *	17,singleton        the same, and also the older tasks of its name
 *	17,dtss:on:web1     only those of the schedule's tasks that have this tag
 *
 * A retry keeps the value. It therefore never waits for a later run, which may be waiting for the retry's group.
 */
#define TURN_LABEL "dtss:turn"
#define TURN_SINGLETON "singleton"

struct turn {
	uint64_t below;
	const char *schedule;
	const char *tag; /* NULL: any worker */
	int is_singleton;
};

/* Returns the value of a label in an encoded specification, or NULL if it lacks the label or the tag. tag may be NULL. */
static inline const char *turn_label(const void *spec, size_t len, const char *name, const char *tag)
{
	struct words_spec s;
	int has_tag = tag == NULL;
	uint32_t i;

	if (!words_open(&s, spec, len) || s.labels == 0)
		return NULL;
	(void)words_get_text(&s.rest);
	(void)words_get_text(&s.rest);
	for (i = wire_load32(s.counts); i > 0; i--)
		has_tag |= words_text_is(words_get_text(&s.rest), tag);
	for (i = wire_load32(s.counts + 4); i > 0; i--) {
		(void)wire_take(&s.rest, 8);
		(void)words_get_text(&s.rest);
	}
	for (i = 0; has_tag && i < s.labels; i++) {
		const int found = words_text_is(words_get_text(&s.rest), name);
		const struct words_text value = words_get_text(&s.rest);

		if (found)
			return value.text;
	}
	return NULL;
}

/* Returns 1 if the encoded specification has the label. Otherwise *ret describes an ordinary singleton. */
static inline int turn_read(const void *spec, size_t len, struct turn *ret)
{
	const char *value = turn_label(spec, len, TURN_LABEL, NULL);

	memset(ret, 0, sizeof *ret);
	ret->is_singleton = 1;
	ret->schedule = value != NULL ? turn_label(spec, len, "schedule", NULL) : NULL;
	if (ret->schedule == NULL)
		return 0;
	while (*value >= '0' && *value <= '9')
		ret->below = ret->below * 10 + (uint64_t)(*value++ - '0');
	ret->is_singleton = strcmp(value, "," TURN_SINGLETON) == 0;
	ret->tag = *value == ',' && !ret->is_singleton ? value + 1 : NULL;
	return 1;
}

#endif
