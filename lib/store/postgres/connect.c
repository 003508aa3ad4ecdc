/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "store/postgres/client.h"

#define SERVER_VERSION_MIN 130000
#define OPTIONS_MAX 12

/* The connection string, a service file and libpq's environment variables override these. */
static const char *const defaults[][2] = {
	{ "connect_timeout", "3" },  { "target_session_attrs", "read-write" }, { "fallback_application_name", "dtss" },
	{ "keepalives_idle", "10" }, { "keepalives_interval", "5" },           { "keepalives_count", "3" },
};

struct options {
	const char *keywords[OPTIONS_MAX];
	const char *values[OPTIONS_MAX];
};

/*
 * Returns the options that libpq would use without our defaults, or NULL. Only a connection object shows the values of a
 * service. The invalid sslmode keeps it from connecting, and the password from reading the password file.
 */
static PQconninfoOption *resolve_options(const char *conninfo)
{
	const char *const keywords[] = { "dbname", "sslmode", "password", NULL };
	const char *const values[] = { conninfo, "invalid", "unused", NULL };
	PGconn *db = PQconnectStartParams(keywords, values, 1);
	PQconninfoOption *options = PQconninfo(db);

	PQfinish(db);
	return options;
}

/* libpq does not report where a value comes from, so a service that repeats libpq's own default goes unnoticed. */
static int is_set_by_user(const PQconninfoOption *option, const char *keyword)
{
	while (option != NULL && option->keyword != NULL && strcmp(option->keyword, keyword) != 0)
		option++;
	if (option == NULL || option->val == NULL)
		return 0;
	return option->compiled == NULL || strcmp(option->val, option->compiled) != 0 ||
	       (option->envvar != NULL && getenv(option->envvar) != NULL);
}

static struct options options_of(const struct pg_target *target)
{
	PQconninfoOption *resolved = resolve_options(target->conninfo);
	struct options o = { 0 };
	size_t count = 0;

	for (size_t i = 0; i < sizeof defaults / sizeof defaults[0]; i++) {
		if (is_set_by_user(resolved, defaults[i][0]))
			continue;
		o.keywords[count] = defaults[i][0];
		o.values[count++] = defaults[i][1];
	}
	PQconninfoFree(resolved);
	o.keywords[count] = "dbname";
	o.values[count++] = target->conninfo;
	o.keywords[count] = "client_encoding";
	o.values[count] = "UTF8";
	return o;
}

/*
 * If the wait for a synchronous replica is cancelled, the server reports a successful commit and only sends a warning. The text
 * depends on the server's language, and the SQLSTATE is that of any warning.
 */
static void receive_notice(void *conn, const PGresult *notice)
{
	const char *function = PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);

	if (function != NULL && strcmp(function, "SyncRepWaitForLSN") == 0)
		((struct pg_conn *)conn)->unreplicated = 1;
}

static int mentions(const PGconn *db, const char *text)
{
	return strstr(PQerrorMessage(db), text) != NULL;
}

/* The texts are PgBouncer's, which gives all its errors the same SQLSTATE. */
static int classify(struct pg_conn *conn)
{
	const PGconn *db = conn->db;

	if (PQconnectionNeedsPassword(db))
		return pg_fail(
			conn, DTSS_E_INVALID,
			"PostgreSQL requires a password for user \"%s\"; set PGPASSWORD, or put it in the file that "
			"PGPASSFILE names, with mode 0600",
			PQuser(db));
	if (mentions(db, " 28P01: ") || mentions(db, "authentication failed"))
		return pg_fail(conn, DTSS_E_INVALID,
			       "PostgreSQL rejected the password of user \"%s\"; check PGPASSWORD, PGPASSFILE or the "
			       "connection string",
			       PQuser(db));
	if (mentions(db, " 3D000: ") || mentions(db, "no such database"))
		return pg_fail(conn, DTSS_E_NOT_FOUND,
			       "PostgreSQL database \"%s\" does not exist; create it with createdb", PQdb(db));
	if (mentions(db, " 28000: ") || mentions(db, " 42501: "))
		return conn->fatal = DTSS_E_INVALID;
	return DTSS_E_AGAIN;
}

/*
 * libpq reports the SQLSTATE of a failed login only in verbose messages, and verbosity can only be set on an existing
 * connection object. Hence the second attempt.
 */
static int login_failed(struct pg_conn *conn, const struct options *options)
{
	int error;

	(void)pg_fail(conn, DTSS_E_AGAIN, "cannot connect to PostgreSQL: %s", PQerrorMessage(conn->db));
	if (conn->established)
		return DTSS_E_AGAIN;
	if (mentions(conn->db, "invalid ") && PQpingParams(options->keywords, options->values, 1) == PQPING_NO_ATTEMPT)
		return conn->fatal = DTSS_E_INVALID;
	if (!mentions(conn->db, "timeout expired")) {
		(void)PQsetErrorVerbosity(conn->db, PQERRORS_VERBOSE);
		PQreset(conn->db);
	}
	error = PQstatus(conn->db) == CONNECTION_OK ? DTSS_OK : classify(conn);
	(void)PQsetErrorVerbosity(conn->db, PQERRORS_DEFAULT);
	return error;
}

static int check_server(struct pg_conn *conn)
{
	const char *version = PQparameterStatus(conn->db, "server_version");
	const char *encoding = PQparameterStatus(conn->db, "server_encoding");

	if (PQserverVersion(conn->db) < SERVER_VERSION_MIN)
		return pg_fail(conn, DTSS_E_UNSUPPORTED,
			       "PostgreSQL %s is not supported; version 13 or later is required",
			       version != NULL ? version : "of an unknown version");
	if (encoding != NULL && strcmp(encoding, "UTF8") != 0)
		return pg_fail(conn, DTSS_E_UNSUPPORTED,
			       "PostgreSQL database \"%s\" has the encoding %s; create it with the encoding UTF8",
			       PQdb(conn->db), encoding);
	(void)PQsetNoticeReceiver(conn->db, receive_notice, conn);
	if (PQsetnonblocking(conn->db, 1) != 0)
		return pg_fail(conn, DTSS_E_AGAIN, "cannot connect to PostgreSQL: %s", PQerrorMessage(conn->db));
	return pg_schema_check(conn);
}

/* Only libpq's blocking interface applies connect_timeout to each of several hosts. */
int pg_connect(struct pg_conn *conn)
{
	struct options options;
	int error = DTSS_OK;

	if (conn->fatal != 0 || conn->db != NULL)
		return conn->fatal;
	options = options_of(conn->target);
	conn->sqlstate[0] = '\0';
	conn->db = PQconnectdbParams(options.keywords, options.values, 1);
	if (conn->db == NULL)
		return pg_fail(conn, DTSS_E_NOMEM, "out of memory");
	if (PQstatus(conn->db) != CONNECTION_OK)
		error = login_failed(conn, &options);
	if (error == DTSS_OK)
		error = check_server(conn);
	if (error < 0)
		pg_disconnect(conn);
	else
		conn->established = 1;
	return error;
}

void pg_disconnect(struct pg_conn *conn)
{
	conn->was_lost |= conn->db != NULL;
	conn->trip_ms = 0;
	conn->probes = 0;
	PQfinish(conn->db);
	conn->db = NULL;
}
