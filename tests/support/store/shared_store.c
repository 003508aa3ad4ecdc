/* SPDX-License-Identifier: MIT */
#include "support/store/shared_store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/postgres.h"
#include "support/store/redis_server.h"

const char *shared_store_selected(void)
{
	const char *name = getenv("DTSS_TEST_STORE");

	if (name == NULL)
		return "postgres";
	if (strcmp(name, "postgres") != 0 && strcmp(name, "redis") != 0 && strcmp(name, "raft") != 0) {
		fprintf(stderr, "DTSS_TEST_STORE: expected postgres, redis or raft, not \"%s\"\n", name);
		exit(2);
	}
	return name;
}

int shared_store_is(const char *name)
{
	return strcmp(shared_store_selected(), name) == 0;
}

int shared_store_available(const char *name)
{
	if (strcmp(name, "raft") != 0)
		return strcmp(name, "redis") == 0 ? redis_available() : postgres_available();
#ifdef WITH_RAFT
	return 1;
#else
	return shared_store_is(name);
#endif
}

int shared_store_is_tested(const char *name)
{
	return (getenv("DTSS_TEST_STORE") == NULL || shared_store_is(name)) && shared_store_available(name);
}

int shared_store_open(struct dtss_store **ret_store, const char *address, const char *state_dir, char *message,
		      size_t message_cap)
{
	const char *dir = strncmp(address, "raft:", strlen("raft:")) == 0 ? address + strlen("raft:") : NULL;

#ifdef WITH_REDIS
	const struct dtss_redis_config redis = { .size = sizeof redis, .url = address, .state_dir = state_dir };

	if (dir == NULL)
		return dtss_redis_open(ret_store, &redis, message, message_cap);
#endif
#ifdef WITH_RAFT
	const struct dtss_raft_config raft = { .size = sizeof raft, .dir = dir, .state_dir = state_dir };

	if (dir != NULL)
		return dtss_raft_open(ret_store, &raft, message, message_cap);
#endif
	(void)ret_store;
	(void)state_dir;
	snprintf(message, message_cap, "the store was not built; run make %s", dir != NULL ? "deps-raft" : "deps");
	return DTSS_E_UNSUPPORTED;
}
