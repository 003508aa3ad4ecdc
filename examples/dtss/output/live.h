/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LIVE_H
#define DTSS_LIVE_H

/* One line on stderr that changes in place, where that is a terminal. Whatever say() tells goes before it. */

int live_is_on(void);
/* "": takes it away. */
void live_show(const char *text);

#endif
