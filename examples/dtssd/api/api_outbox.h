/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_OUTBOX_H
#define DTSSD_API_OUTBOX_H

#include "dtssd/http/server.h"

extern const struct json_shape api_outbox_page, api_outbox_row;

void api_outboxes_list(struct exchange *x);
void api_outbox_remove(struct exchange *x);
void api_outbox_accept(struct exchange *x);
void api_outbox_drop(struct exchange *x);
void api_outbox_row_get(struct exchange *x);

#endif
