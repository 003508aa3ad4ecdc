/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_GRPC_STATUS_H
#define DTSSD_GRPC_STATUS_H

/* The status codes of gRPC, in the order of their numbers. */
#define GRPC_CODES(X)                                                                                                  \
	X(OK)                                                                                                          \
	X(CANCELLED)                                                                                                   \
	X(UNKNOWN)                                                                                                     \
	X(INVALID_ARGUMENT)                                                                                            \
	X(DEADLINE_EXCEEDED)                                                                                           \
	X(NOT_FOUND)                                                                                                   \
	X(ALREADY_EXISTS)                                                                                              \
	X(PERMISSION_DENIED)                                                                                           \
	X(RESOURCE_EXHAUSTED)                                                                                          \
	X(FAILED_PRECONDITION)                                                                                         \
	X(ABORTED)                                                                                                     \
	X(OUT_OF_RANGE)                                                                                                \
	X(UNIMPLEMENTED)                                                                                               \
	X(INTERNAL)                                                                                                    \
	X(UNAVAILABLE)                                                                                                 \
	X(DATA_LOSS)                                                                                                   \
	X(UNAUTHENTICATED)

#define GRPC_CODE_ENUM(name) GRPC_##name,
enum grpc_code { GRPC_CODES(GRPC_CODE_ENUM) GRPC_CODE_COUNT };
#undef GRPC_CODE_ENUM

#endif
