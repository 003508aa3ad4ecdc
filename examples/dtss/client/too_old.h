/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TOO_OLD_H
#define DTSS_TOO_OLD_H

#include "dtss/base/cli.h"

/*
 * The only place that considers the scheduler's release. A command sends its request as it is. Ordinary responses do not name
 * the release, so these functions request it, and are meant only for a request that has failed.
 */

/*
 * Returns the text to append to an error if the scheduler is older than this program, and otherwise "", also if the release
 * cannot be found out. The text starts with "; " and is valid until the next call.
 */
const char *too_old_hint(const struct cli *cli);
/* Appends that text to the message in an error body that may reject an unknown field, parameter or path. body may be NULL. */
void too_old_explain(const struct cli *cli, long status, json_t *body);
/* Returns 1 if this OpenAPI document belongs to a scheduler that is older than the last release. */
int too_old_is_unsupported(const json_t *document);

/* The path of that document. */
#define TOO_OLD_DOCUMENT "/openapi.json"

#endif
