/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_LIMIT_H
#define COMMON_JSON_LIMIT_H

#include "common/json/json.h"

/* The JSON fields and command-line options of concurrency limits, rate limits and debounce. */

#define JSON_RATE_LEN 48 /* with the NUL */
#define JSON_RATE_EXPECTED "N/PERIOD or N/PERIOD:BURST, such as 10/s or 100/5m:10 (N and BURST: 1 to 1000000)"

extern const struct json_kind kind_concurrency; /* an array of struct dtss_resource, as {"KEY": N} */
extern const struct json_kind kind_rates;       /* an array of struct dtss_rate, as {"KEY": "N/PERIOD"} */

/* Parses "10/s" or "100/5m:10", and leaves the key alone. Returns 0, or -1 if the text is invalid. */
int json_rate_parse(const char *text, struct dtss_rate *ret_rate);
void json_rate_format(char text[JSON_RATE_LEN], const struct dtss_rate *rate);
/* Sets both debounce and debounce_ms from "KEY=DURATION". */
int json_debounce_take(struct problem *p, json_t *task, const struct json_field *field, const char *text);

#endif
