/* SPDX-License-Identifier: MIT */
#include "dtss/base/platform.h"

const struct platform platform = {
#ifdef DTSS_PORTABLE
	.start_hint = "name a store with --path FILE, or a scheduler with --url URL",
#else
	.is_linux_build = 1,
	.start_hint = "start one with `dtss up`",
#endif
#ifdef __APPLE__
	.opener = "open",
#else
	.opener = "xdg-open",
	.opener_needs_display = 1,
#endif
};
