/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PLATFORM_H
#define DTSS_PLATFORM_H

#include "dtss/base/cli.h"

/* How the CLI differs in a portable build, which has no agent and cannot use systemd. */
struct platform {
	int is_linux_build;
	const char *start_hint; /* follows "no scheduler is running" */
	const char *opener;     /* the program that opens a URL in the user's browser */
	int opener_needs_display;
};

extern const struct platform platform;

#endif
