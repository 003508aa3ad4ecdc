/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EXPOSED_H
#define DTSSD_EXPOSED_H

#include "dtssd/http/server.h"

#define EXPOSED_NAMES_MAX 10
#define EXPOSED_WARNING_CAP (EXPOSED_NAMES_MAX * (DTSS_NAME_LEN_MAX + 2) + 256)

/*
 * Writes a warning that names the workers whose tasks can read their token, and returns it. Returns NULL if there are none, or if
 * the caller is only a submitter or a worker. principal is NULL on a scheduler without tokens.
 */
const char *exposed_workers_warning(const struct server *s, const struct dtss_principal *principal,
				    char text[EXPOSED_WARNING_CAP]);

#endif
