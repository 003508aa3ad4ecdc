/* SPDX-License-Identifier: MIT */
#include "support/app/closing.h"
#include "runtime/app/app.h"

int app_job_is_closing(const struct dtss_job *job)
{
	return job->app->closing;
}
