/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/sentence.h"
#include "codec/packed/packed.h"

/*
 * A heartbeat cannot grow, so a worker sends these settings as tags, which older schedulers ignore. Numbers are decimal.
 *
 *	dtss:takes:SORT         It takes only "commands", "payloads" or "tagged" payloads. Several such tags add up.
 *	dtss:spare-slot         It starts one notification beyond its slots.
 *	dtss:replaces:NUMBER    All processes of that earlier incarnation have exited.
 *	dtss:prefetch:COUNT     It holds so many assignments beyond its slots. COUNT may be "auto". The largest counts.
 *	dtss:prefers:ID         It asks for this task before older ones.
 *	dtss:app:stuck          All its handlers wait for other tasks. Only other workers read it, as DTSS_TAG_STUCK.
 */
#define TAG_PREFERS "dtss:prefers:"

static void packed_write_tag(char ret_tag[DTSS_TAG_LEN_MAX + 1], const char *prefix, uint64_t number)
{
	struct sentence out = { ret_tag, DTSS_TAG_LEN_MAX };

	sentence_add_data(&out, prefix);
	sentence_number_data(&out, number);
}

/* Reads the digits at the start of text, but stops once the number exceeds max. Returns the rest of the text. */
static const char *packed_tag_number(const char *text, uint64_t max, uint64_t *ret_number)
{
	for (*ret_number = 0; *text >= '0' && *text <= '9' && *ret_number <= max; text++)
		*ret_number = *ret_number * 10 + (uint64_t)(*text - '0');
	return text;
}

static int packed_has_tag(const char *const *tags, size_t count, const char *tag)
{
	while (count-- > 0)
		if (tags[count] != NULL && strcmp(tags[count], tag) == 0)
			return 1;
	return 0;
}

uint8_t packed_takes(const char *const *tags, size_t count)
{
	uint8_t takes = 0;

	if (packed_has_tag(tags, count, DTSS_TAG_TAKES_COMMANDS))
		takes |= TAKES_COMMAND;
	if (packed_has_tag(tags, count, DTSS_TAG_TAKES_PAYLOADS))
		takes |= TAKES_UNTAGGED | TAKES_TAGGED;
	if (packed_has_tag(tags, count, DTSS_TAG_TAKES_TAGGED))
		takes |= TAKES_TAGGED;
	return takes;
}

int packed_has_spare_slot(const char *const *tags, size_t count)
{
	return packed_has_tag(tags, count, DTSS_TAG_SPARE_SLOT);
}

int packed_replaces(const char *const *tags, size_t count, uint64_t incarnation)
{
	char tag[DTSS_TAG_LEN_MAX + 1];

	packed_write_tag(tag, DTSS_TAG_REPLACES, incarnation);
	return packed_has_tag(tags, count, tag);
}

uint32_t packed_prefetch(const char *const *tags, size_t count, uint32_t automatic)
{
	uint64_t most = 0;

	for (size_t i = 0; i < count; i++) {
		uint64_t number = 0;

		if (strcmp(tags[i], DTSS_TAG_PREFETCH_AUTO) == 0)
			number = automatic;
		else if (strncmp(tags[i], DTSS_TAG_PREFETCH, sizeof DTSS_TAG_PREFETCH - 1) == 0)
			(void)packed_tag_number(tags[i] + sizeof DTSS_TAG_PREFETCH - 1, DTSS_PREFETCH_MAX, &number);
		most = number > most ? number : most;
	}
	return most < DTSS_PREFETCH_MAX ? (uint32_t)most : DTSS_PREFETCH_MAX;
}

void packed_write_prefetch(char ret_tag[DTSS_TAG_LEN_MAX + 1], uint32_t count)
{
	if (count > 0)
		packed_write_tag(ret_tag, DTSS_TAG_PREFETCH, count);
	else
		memcpy(ret_tag, DTSS_TAG_PREFETCH_AUTO, sizeof DTSS_TAG_PREFETCH_AUTO);
}

uint64_t packed_preference(const char *tag)
{
	uint64_t id;

	if (strncmp(tag, TAG_PREFERS, sizeof TAG_PREFERS - 1) != 0)
		return 0;
	tag = packed_tag_number(tag + sizeof TAG_PREFERS - 1, DTSS_TASK_ID_MAX, &id);
	return *tag == '\0' && id <= DTSS_TASK_ID_MAX ? id : 0;
}

void packed_write_preference(char ret_tag[DTSS_TAG_LEN_MAX + 1], uint64_t task)
{
	packed_write_tag(ret_tag, TAG_PREFERS, task);
}
