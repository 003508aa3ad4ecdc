/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_SHARE_H
#define COMMON_JSON_SHARE_H

#include "common/json/json.h"

/* Queue settings and key overrides in JSON. The settings are also the options of dtss queue set and dtss limit set. */

extern const struct json_shape json_queue_settings; /* struct dtss_queue_settings */
extern const struct json_shape json_queue_view;     /* struct dtss_queue_view */
extern const struct json_shape json_limit_settings; /* struct dtss_limit_settings */
extern const struct json_shape json_limit_asked;    /* the option --private */
extern const struct json_shape json_limit_view;     /* struct dtss_limit_view */

/* Returns the enum dtss_share_field bits of the settings that the object contains. */
uint64_t json_share_fields(const json_t *settings);

#endif
