/* SPDX-License-Identifier: MIT */
/* The only file of this directory in a build without gRPC. */
#include "common/log.h"
#include "common/os/libc.h"
#include "dtssd/grpc/grpc.h"
#include "dtssd/http/server.h"

int grpc_adopt(struct server *s, struct connection *c, const struct grpc_method *const *services)
{
	static int reported;

	(void)s;
	(void)c;
	(void)services;
	if (!reported && build_is_portable())
		log_line(LOG_WARNING, "rejected an HTTP/2 connection, because gRPC needs Linux");
	else if (!reported)
		log_line(LOG_WARNING, "rejected an HTTP/2 connection, because this build has no gRPC; install "
				      "libnghttp2-dev, libprotobuf-c-dev, protobuf-c-compiler and libprotobuf-dev, "
				      "and build dtssd again");
	reported = 1;
	return -1;
}

void grpc_read(struct server *s)
{
	(void)s;
}

void grpc_write(struct server *s)
{
	(void)s;
}

const struct poller *grpc_poller(const struct server *s)
{
	(void)s;
	return NULL;
}

uint64_t grpc_next_ns(const struct server *s)
{
	(void)s;
	return DTSS_NEVER;
}

void grpc_close(struct server *s)
{
	(void)s;
}
