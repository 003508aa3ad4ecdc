/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SERVICES_H
#define DTSSD_SERVICES_H

struct grpc_method;

/* The methods of all services, for grpc_adopt(). A build without gRPC does not define it. */
extern const struct grpc_method *const rpc_services[];

#endif
