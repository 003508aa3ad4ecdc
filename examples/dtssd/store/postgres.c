/* SPDX-License-Identifier: MIT */
#include "dtssd/store/postgres.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/limits.h"
#include "common/log.h"

#define PREFIX "postgres:"

const char *postgres_conninfo(const char *store)
{
	if (!store)
		return NULL;
	if (strncmp(store, "postgres://", 11) == 0 || strncmp(store, "postgresql://", 13) == 0)
		return store;
	return strncasecmp(store, PREFIX, strlen(PREFIX)) == 0 ? store + strlen(PREFIX) : NULL;
}

#ifdef WITH_POSTGRES
int postgres_open(struct dtss_store **ret_store, const char *store, const char *schema)
{
	const struct dtss_postgres_config config = { .size = sizeof config,
						     .conninfo = postgres_conninfo(store),
						     .schema = schema };
	char message[PROBLEM_SENTENCE_MAX] = "";
	int rc = dtss_postgres_open(ret_store, &config, message, sizeof message);

	if (rc != 0)
		log_line(LOG_ERROR, "cannot open the store: %s", message[0] ? message : dtss_strerror(rc));
	else
		log_line(LOG_INFO, "using a PostgreSQL store, schema %s", schema ? schema : "dtss");
	return rc;
}
#else
int postgres_open(struct dtss_store **ret_store, const char *store, const char *schema)
{
	(void)ret_store;
	(void)store;
	(void)schema;
	log_line(LOG_ERROR, "cannot open the store: this dtssd was built without PostgreSQL support; "
			    "install the package libpq-dev and build it again");
	return DTSS_E_UNSUPPORTED;
}
#endif

static void hide(char *argument)
{
	char *value = argument[0] == '-' && strchr(argument, '=') ? strchr(argument, '=') + 1 : argument;
	char *rest = postgres_conninfo(value) ? strchr(value, ':') + 1 : NULL;

	/* In a URL, a password precedes an @, and the name of a parameter may be percent-encoded. */
	if (!rest || (!strstr(rest, "password") && !strpbrk(rest, "@%")))
		return;
	memset(rest, 'x', strlen(rest));
}

char **postgres_hide_arguments(int argc, char **argv)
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
