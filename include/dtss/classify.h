/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLASSIFY_H
#define DTSS_CLASSIFY_H

#include <dtss/outcome.h>

/* What a worker has observed of an ended attempt. All zeros are a success. */
struct dtss_attempt_facts {
	size_t size;
	uint32_t cause; /* enum dtss_cause: how the work ended by itself; 0: EXIT. RELEASED: the worker returns it. */
	int32_t exit_code;
	uint32_t signal;
	int32_t err;
	const char *message;
	uint64_t delay_ms;      /* for DTSS_CONTROL_RETRY and DTSS_CONTROL_SNOOZE */
	uint32_t control;       /* enum dtss_control: the handler's own decision */
	uint32_t stop;          /* of a stop request: DTSS_CAUSE_TIMEOUT, LOST or CANCEL; 0: there was none */
	uint32_t outage;        /* DTSS_CIRCUMSTANCE_TRANSIENT or STORAGE if an outage has hit the attempt, or 0 */
	uint8_t has_stalled;    /* An outage has delayed one of its steps or inputs. */
	uint8_t is_declined;    /* The worker has no handler for the task. */
	uint8_t is_permanent;   /* The task does not retry this type of error. */
	uint8_t is_interrupted; /* The worker's shutdown may have kept the work from finishing. */
	uint8_t is_aborted;     /* The shutdown has reached the handler as an error, so its control is void. */
	uint8_t keeps_record;   /* After a snooze, the next attempt must not replace this one. */
	uint8_t cannot_snooze;  /* The scheduler or the task's clients would misread a snooze at a shutdown. */
	uint8_t reserved[5];
};

#ifdef __cplusplus
extern "C" {
#endif

/* Decides the outcome to report; set ret_outcome->size first. Its message is that of the facts, a static string or NULL.
 * DTSS_E_INVALID: a fact has an unknown value, or the delay has no control. DTSS_E_TOO_BIG: the delay exceeds a year. */
DTSS_API int dtss_attempt_classify(const struct dtss_attempt_facts *facts, struct dtss_typed_outcome *ret_outcome);
/* Returns 1 if the error is a fault of the scheduler or its store, and not one of the request. */
DTSS_API int dtss_error_is_outage(int error);
/* Returns 1 if the same request may succeed when it is sent again: after an outage, or once there is room. */
DTSS_API int dtss_error_is_temporary(int error);

#ifdef __cplusplus
}
#endif
#endif
