/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_LEASE_H
#define DTSSD_API_LEASE_H

#include "dtssd/http/server.h"

/* The handlers of /leases, and what they take and give. */
void api_leases_take(struct exchange *x);
void api_lease_extend(struct exchange *x);
void api_lease_complete(struct exchange *x);
void api_lease_fail(struct exchange *x);
void api_lease_release(struct exchange *x);
void api_lease_suspend(struct exchange *x);
extern const struct json_shape api_lease_request, api_lease_page, api_lease_extension, api_lease_status;
extern const struct json_shape api_lease_result, api_lease_failure, api_lease_delay, api_lease_ended,
	api_lease_suspension;

/* api_lease_steps.c */
void api_lease_steps_read(struct exchange *x);
void api_lease_steps_append(struct exchange *x);
void api_lease_wait_check(struct exchange *x);
extern const struct json_shape api_lease_steps_query, api_lease_steps, api_lease_wait;

/* api_lease_log.c */
void api_lease_log_append(struct exchange *x);
extern const struct json_shape api_lease_log, api_lease_log_stored;

#endif
