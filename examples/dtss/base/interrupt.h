/* SPDX-License-Identifier: MIT */
#ifndef DTSS_INTERRUPT_H
#define DTSS_INTERRUPT_H

/*
 * After Ctrl-C, a shell stops its script only if the command has died of SIGINT. A command that catches the signal in order to
 * clean up therefore notes it, and main() raises it again at the end.
 */

/* timeout(1) signals both the process and its group. A repetition within this time is therefore no request to skip the cleanup. */
#define INTERRUPT_REPEAT_MS 1000

/* Call this before any signal handler is installed. */
void interrupt_init(void);
/* Notes a caught signal; only SIGINT has an effect. It is safe in a signal handler. */
void interrupt_note(int number);
/* Terminates the process if SIGINT was noted or is pending, unless the process started with SIGINT ignored. */
void interrupt_finish(void);

#endif
