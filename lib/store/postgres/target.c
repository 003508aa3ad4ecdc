/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "store/postgres/client.h"

static int reject(char *problem, int error, const char *text)
{
	(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "%s", text);
	return error;
}

/* An unencoded @ or / in a URL's password moves a part of it into these options, which libpq quotes in its errors. */
static int is_misplaced(const PQconninfoOption *option, int is_url)
{
	const char *value = option->val;

	if (value == NULL || value[0] == '\0')
		return 0;
	if (strcmp(option->keyword, "port") == 0)
		return value[strspn(value, "0123456789, ")] != '\0';
	return is_url && strchr(value, '@') != NULL &&
	       (strcmp(option->keyword, "host") == 0 || strcmp(option->keyword, "dbname") == 0);
}

static int check_conninfo(const char *conninfo, char *problem)
{
	int is_url = strncmp(conninfo, "postgres://", 11) == 0 || strncmp(conninfo, "postgresql://", 13) == 0;
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL); /* Its error message may quote the password. */
	int valid = options != NULL;

	for (const PQconninfoOption *option = options; valid && option->keyword != NULL; option++)
		valid = !is_misplaced(option, is_url);
	PQconninfoFree(options);
	if (valid)
		return DTSS_OK;
	return reject(
		problem, DTSS_E_INVALID,
		is_url ? "invalid PostgreSQL URL; expected postgres://USER:PASSWORD@HOST:PORT/DATABASE?NAME=VALUE, "
			 "with characters such as @, / and % percent-encoded" :
			 "invalid PostgreSQL connection string; expected libpq's keywords, as in "
			 "\"host=HOST port=5432 dbname=DATABASE user=USER\", or a postgres:// URL");
}

static int is_schema_name(const char *name)
{
	size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_");

	return len > 0 && len <= PG_SCHEMA_LEN_MAX && name[len] == '\0' && strchr("0123456789", name[0]) == NULL &&
	       strncmp(name, "pg_", 3) != 0;
}

int pg_target_init(struct pg_target *target, const struct dtss_postgres_config *cfg,
		   char problem[DTSS_STORE_PROBLEM_MAX])
{
	const char *schema;

	if (cfg == NULL || cfg->size < sizeof *cfg || cfg->conninfo == NULL)
		return reject(problem, DTSS_E_INVALID, "the configuration needs its size and a connection string");
	for (size_t i = sizeof *cfg; i < cfg->size; i++)
		if (((const unsigned char *)cfg)[i] != 0)
			return reject(problem, DTSS_E_INVALID, "the configuration sets a field of a newer version");
	schema = cfg->schema != NULL ? cfg->schema : "dtss";
	if (!is_schema_name(schema)) {
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX,
			       "invalid schema name \"%.70s\"; use 1 to 63 lowercase letters, digits and underscores, "
			       "and do not start with a digit or pg_",
			       schema);
		return DTSS_E_INVALID;
	}
	if (check_conninfo(cfg->conninfo, problem) < 0)
		return DTSS_E_INVALID;
	memcpy(target->schema, schema, strlen(schema) + 1);
	target->conninfo = strdup(cfg->conninfo);
	return target->conninfo != NULL ? DTSS_OK : reject(problem, DTSS_E_NOMEM, "out of memory");
}
