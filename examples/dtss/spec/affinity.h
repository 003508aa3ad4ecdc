/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SPEC_AFFINITY_H
#define DTSS_SPEC_AFFINITY_H

#include "dtss/base/cli.h"
#include "dtss/spec/jobs.h"

/*
 * Keeps work that says nothing about its place on this machine; see "Directory and environment" in dtss-run(1). Each function
 * returns 0, or -1 after printing an error or a refusal.
 */

/* Prepares the requests that submit a task, or an array of tasks. The scheduler then decides. */
int affinity_request(struct cli *cli, const json_t *tasks);
/* Likewise, for the tasks of --lines, or of a file in JSON. */
int affinity_request_jobs(struct cli *cli, const struct jobs *jobs);

/* Binds the tasks of a new schedule to this host, as --on does. */
int affinity_bind_schedule(const struct cli *cli, json_t *schedule);
/* Carries that binding over from the old definition of an edited schedule, unless the options release it. */
int affinity_edit_schedule(const struct cli *cli, json_t *schedule, const json_t *old);

#endif
