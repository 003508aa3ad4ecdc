/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_FORECAST_H
#define COMMON_JSON_FORECAST_H

#include "common/json/json.h"

/* The body of POST /what-if, whose fields are also the options of dtss what-if. */
struct json_what_if {
	struct dtss_what_if change; /* without its times and its placement */
	const char *since;
	const char *until;
	uint32_t policy; /* 1 + enum dtss_placement_policy; 0: no change */
};

extern const struct json_shape json_what_if;        /* struct json_what_if */
extern const struct json_shape json_what_if_result; /* struct dtss_what_if_result */
extern const struct json_shape json_eta;            /* struct dtss_eta */

#endif
