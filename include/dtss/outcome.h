/* SPDX-License-Identifier: MIT */
#ifndef DTSS_OUTCOME_H
#define DTSS_OUTCOME_H

#include <dtss/policy.h>

/* What the scheduler must know about an outcome besides its cause; see dtss_outcome_pack(3). */
enum dtss_circumstance {
	DTSS_CIRCUMSTANCE_NONE = 0,
	DTSS_CIRCUMSTANCE_PERMANENT = 1,     /* Another attempt would fail in the same way. */
	DTSS_CIRCUMSTANCE_DELAY = 2,         /* After a failure, delay_ms replaces the backoff. RELEASED: a snooze. */
	DTSS_CIRCUMSTANCE_DECLINED = 3,      /* RELEASED: the worker has no handler for the task. */
	DTSS_CIRCUMSTANCE_TRANSIENT = 4,     /* RELEASED: an outage kept the task from running. */
	DTSS_CIRCUMSTANCE_SILENT_CHECK = 5,  /* A condition or a sensor's check has stored nothing. */
	DTSS_CIRCUMSTANCE_PROVISIONAL = 6,   /* The success counts only if its result is in the same commit. */
	DTSS_CIRCUMSTANCE_PREFETCHED = 7,    /* The attempt was assigned in advance, and has not started. */
	DTSS_CIRCUMSTANCE_LOST_STOPPING = 8, /* LOST: the worker had announced a stop, so the loss does not count. */
	DTSS_CIRCUMSTANCE_LOST_SHARED = 9,   /* LOST: the task did not run alone, so it was not quarantined. */
	DTSS_CIRCUMSTANCE_LOST_ALONE = 10,   /* LOST: the task ran alone, so it was quarantined. */
	DTSS_CIRCUMSTANCE_STORAGE = 11, /* Like TRANSIENT, for an outage that kept its files from being transferred. */
	DTSS_CIRCUMSTANCE_SUSPENDED = 12, /* RELEASED: the job waits; see <dtss/durable.h>. */
	DTSS_CIRCUMSTANCE_CONTINUED = 13 /* RELEASED: a snooze or suspension whose streams the next attempt continues */
};

#define DTSS_OUTCOME_WARNINGS_MAX 4
#define DTSS_OUTCOME_ARGUMENT_LEN_MAX                                                                                  \
	80 /* A longer argument is cut, and later ones are left out if there is no room. */

struct dtss_outcome_warning {
	uint32_t reason;      /* of DTSS_WARNING_MAP */
	const char *argument; /* a detail for its message, such as file names separated by ", "; NULL: none */
};

/* An outcome with one field for each value. struct dtss_outcome is its packed form, which is sent and stored. */
struct dtss_typed_outcome {
	size_t size;
	uint32_t cause; /* enum dtss_cause */
	int32_t exit_code;
	uint32_t signal;
	int32_t err;              /* an errno; 0 if there is a circumstance */
	uint32_t circumstance;    /* enum dtss_circumstance */
	uint8_t has_stored;       /* DELAY: the attempt has stored output or steps, so the next does not replace it */
	uint8_t delay_in_seconds; /* DELAY: delay_ms is rounded up to whole seconds, as a long delay always is */
	uint8_t has_usage;        /* peak_kib and cpu_ms were measured */
	uint8_t has_duration;     /* duration_ms was measured */
	uint64_t delay_ms;
	uint64_t peak_kib;
	uint64_t cpu_ms;
	uint64_t duration_ms;     /* only in reports; the scheduler does not store it */
	const char *image_digest; /* Each string is NULL if there is none. */
	const char *message;
	const char *last_line; /* of the attempt's output */
	size_t warning_count;
	struct dtss_outcome_warning warnings[DTSS_OUTCOME_WARNINGS_MAX];
};

#ifdef __cplusplus
extern "C" {
#endif

/* Packs an outcome. ret_outcome->detail is NULL or text, which has DTSS_DETAIL_LEN_MAX + 1 bytes; a longer detail is cut.
 * DTSS_E_INVALID: the packed form cannot hold these values together. DTSS_E_TOO_BIG: the delay is too long for it. */
DTSS_API int dtss_outcome_pack(const struct dtss_typed_outcome *typed, struct dtss_outcome *ret_outcome, char *text);
/* Unpacks any outcome; set ret_typed->size first. The strings point into outcome->detail or into text, which has
 * DTSS_DETAIL_LEN_MAX + 1 bytes. If text is NULL, the detail is not parsed, and all of it is the message. */
DTSS_API void dtss_outcome_unpack(const struct dtss_outcome *outcome, struct dtss_typed_outcome *ret_typed, char *text);

#ifdef __cplusplus
}
#endif
#endif
