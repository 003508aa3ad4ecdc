/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_GRPC_STORY_H
#define TESTS_SUPPORT_GRPC_STORY_H

/* Returns 0 if the build has no gRPC or Python lacks grpcio, so that the suite can leave its tests out. With CI set, it
 * always returns 1, and the tests fail. */
int grpc_story_available(void);
/* Runs a function of a script in tests/system/story/grpc. It must print nothing. Use outside_enter() as the fixture. */
void grpc_story_run(const char *script, const char *function);

#endif
