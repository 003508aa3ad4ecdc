/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_METHODS_H
#define DTSSD_METHODS_H

#include "dtssd/grpc/call.h"

/* Each table ends with an entry whose path is NULL. */
extern const struct grpc_method scheduler_methods[], titan_methods[];

#endif
