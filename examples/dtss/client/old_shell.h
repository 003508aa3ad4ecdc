/* SPDX-License-Identifier: MIT */
#ifndef DTSS_OLD_SHELL_H
#define DTSS_OLD_SHELL_H

#include "dtss/client/call.h"

/*
 * compat 0.9: its scheduler rejects the member checked_shell, which this program adds by itself. Workflows must still be
 * accepted while a cluster is being upgraded, so such a request is sent again without the member.
 *
 * If the call's response is that rejection, this prints a notice and returns the new body, which the caller must free.
 * Otherwise, or if there is no memory, it returns NULL. body may be NULL.
 */
char *old_shell_body(const struct call *call, const char *body);

#endif
