/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LEGACY_H
#define DTSS_LEGACY_H

#include <jansson.h>

/* Schedulers before release 0.5 send no reasons. Only this file may recognise their messages, which can no longer change. */

/* Adds the members "reason", "field" and "cell" to the body of an error that has no reason. Any other value is left alone. */
void legacy_complete_error(json_t *body);

#endif
