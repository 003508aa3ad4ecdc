/* SPDX-License-Identifier: MIT */
#ifndef AGENT_REEXEC_LEGACY_H
#define AGENT_REEXEC_LEGACY_H

#include <string.h>

/* Returns 1 if this is the stderr of an older agent that does not know the option with which it was checked. */
static inline int legacy_lacks_check_option(const char *error)
{
	return strstr(error, "--can-resume") != NULL;
}

#endif
