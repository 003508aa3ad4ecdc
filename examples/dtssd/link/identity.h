/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_IDENTITY_H
#define DTSSD_IDENTITY_H

#include "dtssd/http/server.h"

/* The header Dtss-Store, with which an HTTP client learns the store's identity and makes a request conditional on it. */

/* Returns 1 if the request names another store or is malformed; it has then been refused. */
int identity_refuses(struct exchange *x);
/* Adds the header to the response if the request had it. */
void identity_report(struct exchange *x);

#endif
