/* SPDX-License-Identifier: MIT */
#include "dtssd/store_select.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/files.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/os/libc.h"
#include "dtssd/config/settings.h"
#include "dtssd/member/membership.h"
#include "dtssd/raft/raft.h"
#include "dtssd/http/server.h"

static int report(int rc, const char *message)
{
	if (rc != 0)
		log_line(LOG_ERROR, "cannot open the store: %s", message[0] ? message : dtss_strerror(rc));
	return rc;
}

#ifdef WITH_POSTGRES
static int open_postgres(struct dtss_store **ret_store, const struct settings *settings)
{
	const struct dtss_postgres_config config = { .size = sizeof config,
						     .conninfo = postgres_conninfo(settings->store),
						     .schema = settings->store_schema };
	char message[PROBLEM_SENTENCE_MAX] = "";
	int rc = dtss_postgres_open(ret_store, &config, message, sizeof message);

	if (rc == 0)
		log_line(LOG_INFO, "using a PostgreSQL store, schema %s", config.schema ? config.schema : "dtss");
	if (rc == 0 && message[0])
		log_line(LOG_WARNING, "%s", message);
	return report(rc, message);
}
#else
static int open_postgres(struct dtss_store **ret_store, const struct settings *settings)
{
	(void)ret_store;
	(void)settings;
	if (build_is_portable())
		return report(DTSS_E_UNSUPPORTED,
			      "a PostgreSQL store needs Linux; this portable build has only SQLite");
	return report(
		DTSS_E_UNSUPPORTED,
		"this dtssd was built without PostgreSQL support; install the package libpq-dev and build it again");
}
#endif

#ifdef WITH_REDIS
static int open_redis(struct dtss_store **ret_store, const struct settings *settings, struct store_watch *watch)
{
	char statedir[PATH_LEN_MAX], message[PROBLEM_SENTENCE_MAX] = "";
	const struct dtss_redis_config config = { .size = sizeof config,
						  .url = settings->store,
						  .state_dir = settings->state_dir ? settings->state_dir : statedir };
	struct problem p;
	int rc = settings->state_dir ? 0 : statedir_open(statedir, &p);

	if (rc != 0)
		return report(rc, p.sentence);
	snprintf(watch->ahead_path, sizeof watch->ahead_path, "%s/" STORE_REPLICA_FILE ".ahead", config.state_dir);
	rc = dtss_redis_open(ret_store, &config, message, sizeof message);
	if (rc == 0)
		log_line(LOG_INFO, "using a Redis store, with the replica %s/" STORE_REPLICA_FILE, config.state_dir);
	return report(rc, message);
}
#else
static int open_redis(struct dtss_store **ret_store, const struct settings *settings, struct store_watch *watch)
{
	(void)ret_store;
	(void)settings;
	(void)watch;
	if (build_is_portable())
		return report(DTSS_E_UNSUPPORTED, "a Redis store needs Linux; this portable build has only SQLite");
	return report(
		DTSS_E_UNSUPPORTED,
		"this dtssd was built without Redis support; install the packages libhiredis-dev and libzstd-dev and build it again");
}
#endif

int select_shared_store(struct dtss_store **ret_store, const struct settings *settings, struct server *server)
{
	if (store_type_of(settings->store) == STORE_TYPE_RAFT)
		return raft_store_open(ret_store, settings, server);
	return postgres_conninfo(settings->store) ? open_postgres(ret_store, settings) :
						    open_redis(ret_store, settings, &server->membership->watch);
}

static void hide(char *argument)
{
	char *value = argument[0] == '-' && strchr(argument, '=') ? strchr(argument, '=') + 1 : argument;
	const enum store_type type = store_type_of(value);
	char *rest = type == STORE_TYPE_POSTGRES || type == STORE_TYPE_REDIS ? strchr(value, ':') + 1 : NULL;

	/* In a URL, a password precedes an @, and the name of a parameter may be percent-encoded. */
	if (!rest || (!strstr(rest, "password") && !strpbrk(rest, "@%")))
		return;
	memset(rest, 'x', strlen(rest));
}

char **select_hide_arguments(int argc, char **argv)
{
	size_t table = ((size_t)argc + 1) * sizeof *argv, size = table;
	char **copy, *text;

	for (int i = 0; i < argc; i++)
		size += strlen(argv[i]) + 1;
	copy = calloc(1, size);
	if (!copy)
		return NULL;
	text = (char *)copy + table;
	for (int i = 0; i < argc; i++) {
		copy[i] = text;
		text = stpcpy(text, argv[i]) + 1;
		hide(argv[i]);
	}
	return copy;
}
