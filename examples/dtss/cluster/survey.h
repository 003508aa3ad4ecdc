/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLUSTER_SURVEY_H
#define DTSS_CLUSTER_SURVEY_H

#include "dtss/base/cli.h"

/* Finds out whether the addresses that the user listed lead to one cluster, or to unrelated stores. */
struct survey;

/*
 * Asks all listed addresses at once for their leaders, and warns of each address that cannot be compared. The command's next
 * request goes to the first address that has responded. With fewer than two addresses, nothing is sent.
 * Returns the survey, which the caller frees with survey_free(), or NULL after printing an error.
 */
struct survey *survey_run(const struct cli *cli);
/* Names the leaders that have refused the first leader's store. Returns 1 if there is one. */
int survey_report_split(const struct survey *survey);
/*
 * Connects to each running member of the cluster that uses TLS, and names those whose certificate this client rejects.
 * Returns 1 if there is one, or after printing another error. A member that cannot be reached does not count.
 */
int survey_report_unverified(const struct cli *cli, const json_t *cluster);
void survey_free(struct survey *survey);

#endif
