/* SPDX-License-Identifier: MIT */
#include "support/postgres.h"

#include <check.h>
#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define UNTIL_S 30
#define SQL_MAX 8192

/* Each test is a process, so the state of a run is in shared memory. */
static struct run {
	pthread_mutex_t lock;
	pid_t runner;
	atomic_int names;
	atomic_int available; /* 0: not checked yet; 1: yes; -1: no */
	struct postgres server;
	int pooled_port; /* of its PgBouncer */
} * run;

__attribute__((constructor)) static void begin_run(void)
{
	pthread_mutexattr_t attributes;

	run = mmap(NULL, sizeof *run, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (run == MAP_FAILED)
		abort();
	run->runner = getpid();
	pthread_mutexattr_init(&attributes);
	pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
	pthread_mutex_init(&run->lock, &attributes);
}

/* Runs postgres.sh, and returns the port in its output, 0 if there is none, or -1 if it failed. */
static int script(const char *command, const char *dir, const char *arguments)
{
	const char *source = getenv("DTSS_SOURCE"), *port;
	char line[1024], output[256] = "";
	int ends[2], status = -1;
	pid_t child;

	snprintf(line, sizeof line, "exec bash '%s/examples/demo/postgres.sh' %s '%s' %s", source ? source : ".",
		 command, dir, arguments);
	if (pipe(ends) != 0 || (child = fork()) < 0)
		return -1;
	if (child == 0) {
		dup2(ends[1], STDOUT_FILENO);
		closefrom(STDERR_FILENO + 1); /* The server must not keep the test's sockets open. */
		unsetenv("MALLOC_PERTURB_");  /* These check our own programs, and only slow the server down. */
		unsetenv("GLIBC_TUNABLES");
		execl("/bin/sh", "sh", "-c", line, (char *)NULL);
		_exit(127);
	}
	close(ends[1]);
	while (waitpid(child, &status, 0) < 0 && errno == EINTR)
		continue;
	port = read(ends[0], output, sizeof output - 1) > 0 ? strstr(output, "port=") : NULL;
	close(ends[0]);
	return status != 0 ? -1 : port ? (int)strtol(port + strlen("port="), NULL, 10) : 0;
}

static int must(const char *command, const char *dir, const char *arguments)
{
	int port = script(command, dir, arguments);

	ck_assert_msg(port >= 0, "postgres.sh %s %s %s failed", command, dir, arguments);
	return port;
}

void postgres_describe(struct postgres *pg)
{
	snprintf(pg->conninfo, sizeof pg->conninfo, "host=127.0.0.1 port=%d user=dtss dbname=%s", pg->port,
		 pg->database);
	snprintf(pg->url, sizeof pg->url, "postgres://dtss@127.0.0.1:%d/%s", pg->port, pg->database);
}

static void make_directory(struct postgres *pg, pid_t owner)
{
	char pid[16];

	*pg = (struct postgres){ .dir = "/tmp/dtss-postgres-XXXXXX", .database = "dtss" };
	ck_assert_ptr_nonnull(mkdtemp(pg->dir));
	snprintf(pid, sizeof pid, "%d", (int)owner);
	must("watch", pg->dir, pid);
}

int postgres_available(void)
{
	const char *ci = getenv("CI");

	if (ci && ci[0])
		return 1;
	if (atomic_load(&run->available) == 0 &&
	    atomic_exchange(&run->available, script("check", "", "") == 0 ? 1 : -1) == 0 && run->available < 0)
		printf("skipped: the tests on PostgreSQL need postgresql and pgbouncer; run make deps\n");
	return run->available > 0;
}

void postgres_shared(struct postgres *pg)
{
	if (pthread_mutex_lock(&run->lock) == EOWNERDEAD)
		pthread_mutex_consistent(&run->lock);
	if (run->server.port == 0) {
		make_directory(pg, run->runner);
		postgres_start(pg, "autovacuum=off"); /* It would visit every finished test's database each minute. */
		run->server = *pg;
	}
	*pg = run->server;
	pthread_mutex_unlock(&run->lock);
}

void postgres_name(char name[32])
{
	snprintf(name, 32, "test_%d", atomic_fetch_add(&run->names, 1));
}

void postgres_database(struct postgres *pg)
{
	PGconn *conn;

	postgres_shared(pg);
	conn = postgres_connect(pg);
	postgres_name(pg->database);
	postgres_sql(conn, "CREATE DATABASE %s", pg->database);
	PQfinish(conn);
	postgres_describe(pg);
}

void postgres_private(struct postgres *pg, const char *settings)
{
	make_directory(pg, getpid());
	postgres_start(pg, settings);
}

void postgres_replica(struct postgres *pg, const struct postgres *primary)
{
	make_directory(pg, getpid());
	must("replica", pg->dir, primary->dir);
	postgres_start(pg, "");
}

void postgres_start(struct postgres *pg, const char *settings)
{
	pg->port = must("start", pg->dir, settings);
	postgres_describe(pg);
}

void postgres_stop(const struct postgres *pg)
{
	must("stop", pg->dir, "");
}

void postgres_kill(const struct postgres *pg)
{
	must("kill", pg->dir, "");
}

void postgres_promote(const struct postgres *pg)
{
	must("promote", pg->dir, "");
}

void postgres_dump_and_restore(const struct postgres *pg, const char *schema)
{
	char arguments[256];

	snprintf(arguments, sizeof arguments, "-n %s -f %s.sql", schema, schema);
	must("dump", pg->dir, arguments);
	snprintf(arguments, sizeof arguments,
		 "-1 -o /dev/null -c 'SET client_min_messages = error' -c 'DROP SCHEMA %s CASCADE' -f %s.sql", schema,
		 schema);
	must("psql", pg->dir, arguments);
}

void postgres_restore(const struct postgres *pg, const char *path)
{
	const char *source = getenv("DTSS_SOURCE");
	char arguments[512];

	snprintf(arguments, sizeof arguments, "-d %s -1 -o /dev/null -c 'SET ROLE dtss' -f - <'%s/%s'", pg->database,
		 source ? source : ".", path);
	must("psql", pg->dir, arguments);
}

void postgres_pgbouncer(const struct postgres *pg, struct postgres *ret_pooled)
{
	*ret_pooled = *pg;
	if (pthread_mutex_lock(&run->lock) == EOWNERDEAD)
		pthread_mutex_consistent(&run->lock);
	if (strcmp(pg->dir, run->server.dir) != 0)
		ret_pooled->port = must("pgbouncer", pg->dir, "");
	else if ((ret_pooled->port = run->pooled_port) == 0)
		ret_pooled->port = run->pooled_port = must("pgbouncer", pg->dir, "");
	pthread_mutex_unlock(&run->lock);
	postgres_describe(ret_pooled);
}

static PGconn *connect_to(const char *conninfo)
{
	PGconn *conn = PQconnectdb(conninfo);

	ck_assert_msg(PQstatus(conn) == CONNECTION_OK, "%s: %s", conninfo, PQerrorMessage(conn));
	postgres_sql(conn, "SET client_min_messages = warning");
	return conn;
}

PGconn *postgres_connect(const struct postgres *pg)
{
	return connect_to(pg->conninfo);
}

PGconn *postgres_admin(const struct postgres *pg)
{
	char conninfo[256];

	snprintf(conninfo, sizeof conninfo, "host=%s port=%d user=postgres dbname=%s", pg->dir, pg->port, pg->database);
	return connect_to(conninfo);
}

static const char *first_value(PGconn *conn, const char *sql)
{
	static char value[SQL_MAX];
	PGresult *result = PQexec(conn, sql);
	ExecStatusType status = PQresultStatus(result);

	ck_assert_msg(status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK, "%.900s: %.900s", sql,
		      PQerrorMessage(conn));
	snprintf(value, sizeof value, "%s", PQntuples(result) > 0 ? PQgetvalue(result, 0, 0) : "");
	PQclear(result);
	return value;
}

const char *postgres_sql(PGconn *conn, const char *format, ...)
{
	char sql[SQL_MAX];
	va_list arguments;

	va_start(arguments, format);
	ck_assert_int_lt(vsnprintf(sql, sizeof sql, format, arguments), sizeof sql);
	va_end(arguments);
	return first_value(conn, sql);
}

void postgres_until(PGconn *conn, const char *format, ...)
{
	time_t deadline = time(NULL) + UNTIL_S;
	char sql[SQL_MAX];
	va_list arguments;

	va_start(arguments, format);
	ck_assert_int_lt(vsnprintf(sql, sizeof sql, format, arguments), sizeof sql);
	va_end(arguments);
	while (strcmp(first_value(conn, sql), "t") != 0) {
		ck_assert_msg(time(NULL) < deadline, "not true after %d s: %.900s", UNTIL_S, sql);
		usleep(10000);
	}
}
