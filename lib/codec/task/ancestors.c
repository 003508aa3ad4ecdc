/* SPDX-License-Identifier: MIT */
#include "codec/task/ancestors.h"

#include <dtss/error.h>
#include "base/sentence.h"

int ancestors_parse(const char *text, struct ancestors *ret)
{
	ret->count = 0;
	if (text == NULL || text[0] == '\0')
		return DTSS_OK;
	do {
		uint64_t id = 0;

		if (*text == '0')
			return DTSS_E_INVALID;
		for (; *text >= '0' && *text <= '9' && id <= DTSS_TASK_ID_MAX; text++)
			id = id * 10 + (uint64_t)(*text - '0');
		if (id == 0 || id > DTSS_TASK_ID_MAX || ret->count == DTSS_ANCESTORS_MAX)
			return DTSS_E_INVALID;
		ret->ids[ret->count++] = id;
	} while (*text++ == ',');
	return text[-1] == '\0' ? DTSS_OK : DTSS_E_INVALID;
}

void ancestors_format(const struct ancestors *all, char ret[DTSS_ANCESTORS_LEN_MAX + 1])
{
	struct sentence out = { ret, DTSS_ANCESTORS_LEN_MAX };

	for (size_t i = 0; i < all->count; i++) {
		sentence_add_data(&out, i > 0 ? "," : "");
		sentence_number_data(&out, all->ids[i]);
	}
}

uint64_t ancestors_parent(const struct dtss_task_spec *spec)
{
	struct ancestors all;

	return ancestors_parse(spec->ancestors, &all) == DTSS_OK && all.count > 0 ? all.ids[all.count - 1] : 0;
}
