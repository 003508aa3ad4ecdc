/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_DAMAGE_H
#define DTSSD_API_DAMAGE_H

#include "dtssd/http/server.h"

/* Logs that stored data of x->task has failed its checksum, and responds with that error. what is "output" or "result". */
void reply_damage(struct exchange *x, const char *what);

#endif
