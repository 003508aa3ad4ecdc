/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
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

enum syntax { SYNTAX_INVALID, SYNTAX_VALID, SYNTAX_HAS_PASSWORD };

static enum syntax syntax_of(const char *conninfo, int is_url)
{
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL); /* Its error message may quote the password. */
	int valid = options != NULL, has_password = 0;

	for (const PQconninfoOption *option = options; valid && option->keyword != NULL; option++) {
		valid = !is_misplaced(option, is_url);
		has_password |= option->val != NULL && option->dispchar[0] == '*';
	}
	PQconninfoFree(options);
	if (!valid)
		return SYNTAX_INVALID;
	return has_password ? SYNTAX_HAS_PASSWORD : SYNTAX_VALID;
}

/* Returns the parameters of a URL, or "" if its question mark may be a part of the password. */
static const char *query_of(const char *url)
{
	const char *mark = strchr(url, '?');
	char *base = mark != NULL && strchr(mark, '@') == NULL ? strndup(url, (size_t)(mark - url)) : NULL;
	const int is_query = base != NULL && syntax_of(base, 1) != SYNTAX_INVALID;

	free(base);
	return is_query ? mark + 1 : "";
}

/*
 * Returns 1 and the first name that libpq does not know. The search ends at a password or a quoted value, because the text
 * after it may be a part of that value.
 */
static int find_unknown(const char *text, int is_url, char name[64])
{
	const char *separators = is_url ? "&" : " \t\r\n";
	enum syntax syntax = SYNTAX_VALID;
	char sample[96], next;

	while (syntax == SYNTAX_VALID) {
		text += strspn(text, separators);
		if (sscanf(text, "%63[A-Za-z0-9_.-]%c", name, &next) != 2 || next != '=')
			return 0;
		/* An empty value suits every parameter but ssl, which URLs accept only as ssl=true. */
		(void)snprintf(sample, sizeof sample, "%s%s=%s", is_url ? "postgres://?" : "", name,
			       strcmp(name, "ssl") == 0 ? "true" : "");
		syntax = syntax_of(sample, is_url);
		if (syntax == SYNTAX_VALID && strcspn(text, "'\\") < strcspn(text, separators))
			return 0;
		text += strcspn(text, separators);
	}
	return syntax == SYNTAX_INVALID;
}

static int check_conninfo(const char *conninfo, char *problem)
{
	int is_url = strncmp(conninfo, "postgres://", 11) == 0 || strncmp(conninfo, "postgresql://", 13) == 0;
	char name[64];

	if (syntax_of(conninfo, is_url) != SYNTAX_INVALID)
		return DTSS_OK;
	if (find_unknown(is_url ? query_of(conninfo) : conninfo, is_url, name)) {
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX,
			       "invalid PostgreSQL %s: libpq has no parameter \"%s\"; remove or correct it",
			       is_url ? "URL" : "connection string", name);
		return DTSS_E_INVALID;
	}
	return reject(
		problem, DTSS_E_INVALID,
		is_url ? "invalid PostgreSQL URL; expected postgres://USER:PASSWORD@HOST:PORT/DATABASE?NAME=VALUE, "
			 "with only libpq's parameters, and characters such as @, / and % percent-encoded" :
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
