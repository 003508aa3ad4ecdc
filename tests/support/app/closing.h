/* SPDX-License-Identifier: MIT */
#ifndef TESTS_APP_CLOSING_H
#define TESTS_APP_CLOSING_H

#include <dtss/app.h>

/* Returns 1 once the job's app is closing. Unlike dtss_job_stopping(), this does not count as having seen the stop. */
int app_job_is_closing(const struct dtss_job *job);

#endif
