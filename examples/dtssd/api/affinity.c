/* SPDX-License-Identifier: MIT */
#include "dtssd/api/affinity.h"

#include <string.h>

int affinity_read(struct exchange *x, struct affinity *ret_affinity)
{
	static const char *const words[] = { [DTSS_AFFINITY_HOST] = "host",
					     [DTSS_AFFINITY_DIRECTORY] = "directory",
					     [DTSS_AFFINITY_ANYWHERE] = "anywhere" };
	const char *text = exchange_header(x, AFFINITY_HEADER);
	const size_t len = text ? strcspn(text, " ") : 0;

	*ret_affinity = (struct affinity){ 0 };
	if (!text)
		return 0;
	for (uint64_t kind = DTSS_AFFINITY_HOST; kind <= DTSS_AFFINITY_ANYWHERE; kind++)
		if (strlen(words[kind]) == len && strncmp(text, words[kind], len) == 0)
			ret_affinity->kind = kind;
	if (text[len] == ' ')
		ret_affinity->host = text + len + 1;
	if (ret_affinity->kind != DTSS_AFFINITY_DEFAULT && (!text[len] || ret_affinity->kind != DTSS_AFFINITY_ANYWHERE))
		return 0;
	reply_field(x, DTSS_E_INVALID, AFFINITY_HEADER, "\"host NAME\", \"directory NAME\" or \"anywhere\"");
	return -1;
}

void affinity_apply(const struct affinity *affinity, struct dtss_task_spec *spec)
{
	spec->affinity = affinity->kind;
	spec->affinity_host = affinity->host;
}
