/* SPDX-License-Identifier: MIT */
#ifndef DTSS_REPEATED_H
#define DTSS_REPEATED_H

/* Like option_set(), but rejects an option that would silently replace the value of an earlier one. */
const char *option_set_once(void *ctx, const char *name, const char *value);

#endif
