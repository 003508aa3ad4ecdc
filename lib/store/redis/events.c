/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "store/redis/redis.h"

/* The messages of the events channel. They hold only numbers and fixed words, so nothing that a user submitted can leak. */

#define MESSAGE_MAX 320 /* more than all members with their longest values */
#define NS_PER_S 1000000000

struct clock_text {
	int64_t wall_ns;
	char text[48];
};

/* The events of a batch mostly have the same time. */
static const char *time_text(struct clock_text *clock, int64_t wall_ns)
{
	time_t seconds = wall_ns > 0 ? (time_t)(wall_ns / NS_PER_S) : 0;
	struct tm utc = { 0 };
	size_t len;

	if (clock->text[0] != '\0' && clock->wall_ns == wall_ns)
		return clock->text;
	clock->wall_ns = wall_ns;
	(void)gmtime_r(&seconds, &utc);
	len = strftime(clock->text, sizeof clock->text, "%Y-%m-%dT%H:%M:%S", &utc);
	(void)snprintf(clock->text + len, sizeof clock->text - len, ".%03dZ",
		       wall_ns > 0 ? (int)(wall_ns % NS_PER_S / 1000000) : 0);
	return clock->text;
}

static char *put_number(char *at, const char *before, uint64_t number)
{
	char digits[20];
	size_t count = 0;

	at = stpcpy(at, before);
	do
		digits[count++] = (char)('0' + number % 10);
	while ((number /= 10) != 0);
	while (count > 0)
		*at++ = digits[--count];
	return at;
}

static char *put_word(char *at, const char *before, const char *word)
{
	return stpcpy(stpcpy(stpcpy(at, before), word), "\"");
}

/* The members are those of GET /api/v2/events. */
static char *put_event(char *at, const struct dtss_event *event, struct clock_text *clock)
{
	at = put_number(at, "{\"seq\":", event->seq);
	at = put_word(at, ",\"time\":\"", time_text(clock, event->wall_ns));
	at = put_number(at, ",\"type\":\"task\",\"task\":", event->task);
	if (event->attempt != 0)
		at = put_number(at, ",\"attempt\":", event->attempt);
	if (event->worker != 0)
		at = put_number(at, ",\"worker\":", event->worker);
	if (event->from != 0)
		at = put_word(at, ",\"from\":\"", dtss_task_state_name(event->from));
	at = put_word(at, ",\"to\":\"", dtss_task_state_name(event->to));
	if (event->cause != 0)
		at = put_word(at, ",\"cause\":\"", dtss_cause_name(event->cause));
	return stpcpy(at, "}\n");
}

char *rd_events(const struct dtss_batch *batch, size_t *ret_len)
{
	size_t count = batch != NULL ? batch->event_count : 0;
	char *text = reallocarray(NULL, count + 1, MESSAGE_MAX), *at = text;
	struct clock_text clock = { 0 };

	if (text == NULL)
		return NULL;
	for (size_t i = 0; i < count; i++)
		if (batch->events[i].type == DTSS_EVENT_TASK)
			at = put_event(at, &batch->events[i], &clock);
	*ret_len = (size_t)(at - text);
	return text;
}
