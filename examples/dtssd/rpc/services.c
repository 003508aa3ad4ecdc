/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/services.h"

#include "dtssd/rpc/methods.h"

const struct grpc_method *const rpc_services[] = { scheduler_methods, titan_methods, health_methods, reflection_methods,
						   NULL };
