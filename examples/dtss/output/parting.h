/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PARTING_H
#define DTSS_PARTING_H

/* Says this sentence when a signal ends the program, as SIGINT, SIGTERM and SIGHUP do; without one they are silent again. */
void parting_words(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
