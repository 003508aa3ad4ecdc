/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WARNINGS_H
#define AGENT_WARNINGS_H

#include <dtss.h>
#include "dtss-agent/secret/secrets.h"

/* The warnings of an attempt, until its outcome is reported; see dtss_warnings(7). */
struct warnings {
	uint64_t allow; /* as in the task's specification */
	int is_strict;
	struct noted_warning {
		uint32_t reason; /* 0: this entry is free */
		char argument[DTSS_OUTCOME_ARGUMENT_LEN_MAX + 1];
	} all[DTSS_OUTCOME_WARNINGS_MAX];
};

/* Adds a warning, unless it is allowed, is there already, or has no room. An argument with a secret is masked. */
void warnings_add(struct warnings *w, const struct secrets *secrets, uint32_t reason, const char *argument);

#endif
