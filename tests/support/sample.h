/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_SAMPLE_H
#define TESTS_SUPPORT_SAMPLE_H

#include "common/json/json.h"

/* An object with every member that its table has, each with some value that may stand there. */
json_t *sample_of(const struct json_shape *shape);

#endif
