/* SPDX-License-Identifier: MIT */
#ifndef EXAMPLES_KEPT_SETTINGS_H
#define EXAMPLES_KEPT_SETTINGS_H

/*
 * The keys of dtssd.conf whose default deletes data, apart from keep. A SQLite store saves them while they exceed their default.
 * X(name, member of dtssd's struct settings, default)
 */
#define KEPT_LIMITS(X)                                                                                                 \
	X("run_age_ms", run_age_ms, DTSS_RUN_AGE_MS_DEFAULT)                                                           \
	X("run_count_max", run_count_max, DTSS_RUN_COUNT_DEFAULT)                                                      \
	X("key_ttl_ms", sched.key_ttl_ms, DTSS_KEY_TTL_MS_DEFAULT)                                                     \
	X("keys_max", sched.keys_max, DTSS_KEYS_MAX_DEFAULT)                                                           \
	X("event_bytes_max", event_bytes_max, DTSS_SQLITE_EVENT_BYTES_DEFAULT)                                         \
	X("audit_bytes_max", audit_bytes_max, DTSS_AUDIT_BYTES_DEFAULT)

#define KEEP_SETTING "keep"
#define KEEP_FOREVER "forever" /* the rules of a store that has the retention mark, but has not saved keep */
#define KEPT_VALUE_CAP 65536   /* the size of the largest configuration file */

#endif
