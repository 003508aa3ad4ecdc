/* SPDX-License-Identifier: MIT */
#ifndef DTSS_OUTPUT_PRIVATE_H
#define DTSS_OUTPUT_PRIVATE_H

/*
 * Gives stdout the mode 0600 if it is a regular file that others can access. Call it before a secret is created, because a
 * secret cannot be shown again. Returns 0, or -1 after printing an error.
 */
int make_stdout_private(void);

#endif
