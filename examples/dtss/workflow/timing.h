/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TIMING_H
#define DTSS_TIMING_H

#include "dtss/workflow/workflow.h"

/* The top-level key "schedule", whose own keys are the options of dtss schedule add. */

/* Returns one of these options, or NULL after the last. */
const struct json_field *timing_option(size_t index);
/* Sets w->schedule if the file has the key. Returns 0, or -1 after printing an error. */
int timing_read(struct workflow *w);

#endif
