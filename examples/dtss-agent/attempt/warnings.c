/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/warnings.h"

#include <string.h>
#include "common/utf8.h"
#include "dtss-agent/secret/mask.h"

int warnings_add(struct warnings *w, const struct secrets *secrets, uint32_t reason, const char *argument)
{
	struct noted_warning *at = w->all, *const end = at + DTSS_OUTCOME_WARNINGS_MAX;

	while (at < end && at->reason && at->reason != reason)
		at++;
	if (at == end || at->reason || w->allow & DTSS_WARNING_BIT(reason))
		return 0;
	at->reason = reason;
	(void)utf8_cut(at->argument, sizeof at->argument,
		       secrets_find(secrets, argument, strlen(argument)) ? MASK_TEXT : argument);
	return 1;
}
