/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/cut.h"
#include "codec/image.h"
#include "codec/usage.h"

#define USAGE_MARK "usage="
#define USAGE_WALL_MARK USAGE_MARK ",,"
#define USAGE_MEMORY_UNIT "KiB,"
#define USAGE_CPU_UNIT "ms"
#define USAGE_DIGITS_MAX 12

static size_t usage_put(char *at, uint64_t number, const char *unit)
{
	size_t len = 1, i;
	uint64_t rest;

	if (number > USAGE_NUMBER_MAX)
		number = USAGE_NUMBER_MAX;
	for (rest = number; rest >= 10; rest /= 10)
		len++;
	for (i = len; i > 0; number /= 10)
		at[--i] = (char)('0' + number % 10);
	memcpy(at + len, unit, strlen(unit) + 1);
	return len + strlen(unit);
}

static void usage_put_message(char *detail, size_t len, const char *message)
{
	if (message == NULL || message[0] == '\0')
		return;
	detail[len++] = ';';
	detail[len++] = ' ';
	cut_text(detail + len, DTSS_DETAIL_LEN_MAX + 1 - len, message);
}

void usage_detail(char ret_detail[DTSS_DETAIL_LEN_MAX + 1], uint64_t peak_kib, uint64_t cpu_ms, uint64_t wall_ms,
		  const char *message)
{
	size_t len = sizeof USAGE_MARK - 1;

	memcpy(ret_detail, USAGE_MARK, sizeof USAGE_MARK);
	len += usage_put(ret_detail + len, peak_kib, USAGE_MEMORY_UNIT);
	len += usage_put(ret_detail + len, cpu_ms, USAGE_CPU_UNIT);
	if (wall_ms > 0) {
		ret_detail[len++] = ',';
		len += usage_put(ret_detail + len, wall_ms, USAGE_CPU_UNIT);
	}
	usage_put_message(ret_detail, len, message);
}

void usage_wall_detail(char ret_detail[DTSS_DETAIL_LEN_MAX + 1], uint64_t wall_ms, const char *message)
{
	const size_t len = sizeof USAGE_WALL_MARK - 1;

	memcpy(ret_detail, USAGE_WALL_MARK, sizeof USAGE_WALL_MARK);
	usage_put_message(ret_detail, len + usage_put(ret_detail + len, wall_ms, USAGE_CPU_UNIT), message);
}

/* Returns the text after the number and its unit, or NULL if they are not there. */
static const char *usage_get(const char *at, const char *unit, uint64_t *ret_number)
{
	size_t len;

	*ret_number = 0;
	for (len = 0; len < USAGE_DIGITS_MAX && at[len] >= '0' && at[len] <= '9'; len++)
		*ret_number = *ret_number * 10 + (uint64_t)(at[len] - '0');
	return len > 0 && strncmp(at + len, unit, strlen(unit)) == 0 ? at + len + strlen(unit) : NULL;
}

/* Returns the end of the usage at the start of the text, or NULL if there is none. */
static const char *usage_parse(const char *text, uint64_t *ret_peak_kib, uint64_t *ret_cpu_ms, uint64_t *ret_wall_ms)
{
	if (text == NULL || strncmp(text, USAGE_MARK, sizeof USAGE_MARK - 1) != 0)
		return NULL;
	text = usage_get(text + sizeof USAGE_MARK - 1, USAGE_MEMORY_UNIT, ret_peak_kib);
	if (text != NULL)
		text = usage_get(text, USAGE_CPU_UNIT, ret_cpu_ms);
	if (text != NULL && *text == ',')
		text = usage_get(text + 1, USAGE_CPU_UNIT, ret_wall_ms);
	return text != NULL && (*text == '\0' || strncmp(text, "; ", 2) == 0) ? text : NULL;
}

const char *usage_skip(const char *text)
{
	uint64_t peak_kib, cpu_ms, wall_ms;
	const char *end = usage_parse(text, &peak_kib, &cpu_ms, &wall_ms);

	if (end == NULL)
		return text;
	return *end != '\0' ? end + 2 : NULL;
}

static uint64_t usage_take_lone_wall(struct dtss_outcome *o)
{
	uint64_t wall_ms;
	const char *end;

	if (o->detail == NULL || strncmp(o->detail, USAGE_WALL_MARK, sizeof USAGE_WALL_MARK - 1) != 0)
		return 0;
	end = usage_get(o->detail + sizeof USAGE_WALL_MARK - 1, USAGE_CPU_UNIT, &wall_ms);
	if (end == NULL || (*end != '\0' && strncmp(end, "; ", 2) != 0))
		return 0;
	o->detail = *end != '\0' ? end + 2 : NULL;
	return wall_ms;
}

uint64_t usage_take_wall(struct dtss_outcome *o, char text[DTSS_DETAIL_LEN_MAX + 1])
{
	uint64_t peak_kib, cpu_ms, wall_ms = 0;
	const char *end = usage_parse(image_skip(o->detail, NULL), &peak_kib, &cpu_ms, &wall_ms);
	size_t len;

	if (end == NULL || wall_ms == 0)
		return usage_take_lone_wall(o);
	for (len = (size_t)(end - o->detail); o->detail[len] != ',';)
		len--;
	memcpy(text, o->detail, len);
	memcpy(text + len, end, strlen(end) + 1);
	o->detail = text;
	return wall_ms;
}

int dtss_outcome_usage(const struct dtss_outcome *outcome, uint64_t *ret_peak_bytes, uint64_t *ret_cpu_ms)
{
	uint64_t peak_kib = 0, cpu_ms = 0, wall_ms;
	const int found = usage_parse(image_skip(outcome->detail, NULL), &peak_kib, &cpu_ms, &wall_ms) != NULL;

	*ret_peak_bytes = found ? peak_kib * 1024 : 0;
	*ret_cpu_ms = found ? cpu_ms : 0;
	return found;
}
