/* SPDX-License-Identifier: MIT */
#include "support/grpc_story.h"

#include <stdio.h>
#include <stdlib.h>
#include "support/outside.h"

#define PYTHON "sh \"$DTSS_SOURCE\"/tests/system/story/grpc/python.sh"

int grpc_story_available(void)
{
	static int available = -1;
	const char *ci = getenv("CI");

	if (ci && ci[0])
		return 1;
	if (available >= 0)
		return available;
#ifdef WITH_GRPC
	available = system(PYTHON " -c '' 2>/dev/null") == 0; /* NOLINT(cert-env33-c): The command is a constant. */
#else
	available = 0;
#endif
	if (!available)
		printf("skipped: the tests of gRPC need a build with it, python3-grpcio, python3-grpc-tools, "
		       "python3-protobuf and python3-hpack; run make deps\n");
	return available;
}

void grpc_story_run(const char *script, const char *function)
{
	char command[256];

	(void)snprintf(command, sizeof command, PYTHON " \"$DTSS_SOURCE\"/tests/system/story/grpc/%s %s", script,
		       function);
	outside_ok(command, "");
}
