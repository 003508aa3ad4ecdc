/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RETRY_HINT_H
#define DTSS_RETRY_HINT_H

#include "dtss/base/cli.h"

/* Called when dtss retry selected nothing. Explains how to include cancelled tasks, if the filters match any. */
void retry_hint(const struct cli *cli);

#endif
