/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LIVE_H
#define DTSS_LIVE_H

#include <stdint.h>

/* One line on stderr that changes in place, where that is a terminal. Whatever say() tells goes before it. */

int live_is_on(void);
/* "": takes it away. */
void live_show(const char *text);
/* Shows a progress bar and a percentage before the text. */
void live_show_bar(uint64_t done, uint64_t total, const char *text);

#endif
