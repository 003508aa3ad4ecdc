/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_HELP_H
#define DTSSD_HELP_H

#include "common/options.h"

/* The option groups and the examples that --help prints. */
extern const struct option_group help_groups[];
extern const struct option_example help_examples[];

#endif
