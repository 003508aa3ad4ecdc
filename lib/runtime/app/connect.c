/* SPDX-License-Identifier: MIT */
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include "base/soversion.h"
#include "runtime/app/app.h"
#include "runtime/app/host/host.h"

/* Turns a location and its options into a connection to a scheduler. */

#define CONNECT_TEXT(number) #number
#define CONNECT_SUFFIX(number) ".so." CONNECT_TEXT(number)
#define CONNECT_PATH_MAX 4096
#define CONNECT_NOT_DTSSD "a scheduler in this process; with dtssd, "
#define CONNECT_IN_MEMORY ":memory:"

enum connect_kind {
	CONNECT_MEMORY = 1,
	CONNECT_FILE = 2,
	CONNECT_SHARED_FILE = 4,
	CONNECT_CLIENT = 8,
	CONNECT_POSTGRES = 16,
	CONNECT_SHARED_STORE = 32, /* a custom store that several processes use */
	CONNECT_OWN_STORE = 64,    /* any other custom store */
	CONNECT_MEMBER = CONNECT_POSTGRES | CONNECT_SHARED_STORE,
	CONNECT_HOSTED = CONNECT_MEMORY | CONNECT_OWN_STORE | CONNECT_FILE | CONNECT_MEMBER
};

static int connect_starts(const char *location, const char *prefix)
{
	return strncmp(location, prefix, strlen(prefix)) == 0;
}

/* A mistyped address must not create a file. The message shows only its start, because the rest may contain a password. */
static int connect_kind_of(const char *location, const struct dtss_app_options *options)
{
	struct dtss_store_info info = { .size = sizeof info };
	const char *path;
	size_t len;

	if (location == NULL && options->store != NULL) {
		(void)options->store->ops->info(options->store, &info); /* The host reports a failure. */
		return info.shared ? CONNECT_SHARED_STORE : CONNECT_OWN_STORE;
	}
	if (location == NULL || location[0] == '\0') /* as from getenv(), if a setting is missing */
		return app_fail(DTSS_E_INVALID,
				"location is %s; expected a path, dtss://HOST:PORT, or \"" CONNECT_IN_MEMORY
				"\" for a queue that loses its jobs when it is closed",
				location == NULL ? "NULL" : "empty");
	if (strcmp(location, CONNECT_IN_MEMORY) == 0)
		return CONNECT_MEMORY;
	if (hub_is_address(location)) {
		if (strchr(location, '@') != NULL)
			return app_fail(DTSS_E_INVALID,
					"location has a user or password; expected dtss://HOST:PORT, with the "
					"secret in options.token");
		return CONNECT_CLIENT;
	}
	if (hub_is_postgres(location))
		return CONNECT_POSTGRES;
	path = hub_location_path(location);
	len = (size_t)(path - location) + strcspn(path, ":=/");
	if (path[0] == '\0' || location[len] == ':' || location[len] == '=')
		return app_fail(
			DTSS_E_INVALID,
			"location starts with \"%.*s\"; expected " CONNECT_IN_MEMORY ", a path, shared:PATH, "
			"dtss://HOST:PORT or postgres:CONNINFO (for a file of that name, start the path with ./)",
			(int)len + 1, location);
	return options->shared || path != location ? CONNECT_SHARED_FILE : CONNECT_FILE;
}

static int connect_check_options(int kind, const struct dtss_app_options *options)
{
	static const char member[] = "a postgres: location or a custom shared store";
	const struct {
		const char *name;
		int is_set, kinds;
		const char *scope;
		const char *key; /* the setting of dtssd that a client is referred to, or NULL */
	} rules[] = {
		{ "shared", options->shared != 0, CONNECT_SHARED_FILE, "a file; use the location shared:PATH instead",
		  NULL },
		{ "token", options->token != NULL, CONNECT_SHARED_FILE | CONNECT_CLIENT | CONNECT_MEMBER,
		  "a cluster or a shared file; set DTSS_TOKEN instead, which is valid at every location", NULL },
		{ "listen", options->listen != NULL, CONNECT_MEMBER, member, "listen" },
		{ "advertise", options->advertise != NULL, CONNECT_MEMBER, member, "advertise" },
		{ "lead_ms", options->lead_ms != 0, CONNECT_MEMBER, member, "lead_ms" },
		{ "schema", options->schema != NULL, CONNECT_POSTGRES, "a postgres: location", "store-schema" },
		{ "store", options->store != NULL, CONNECT_OWN_STORE | CONNECT_SHARED_STORE, "the location NULL",
		  "store" },
		{ "transport", options->transport != NULL, CONNECT_HOSTED,
		  CONNECT_NOT_DTSSD "let each worker open this location", NULL },
		{ "retention", options->retention != NULL, CONNECT_HOSTED,
		  CONNECT_NOT_DTSSD "set keep in dtssd.conf(5), or options.store_bytes_max for a shared file", NULL },
		{ "scheduler", options->scheduler != NULL, CONNECT_HOSTED,
		  CONNECT_NOT_DTSSD "set the keys of the same names in dtssd.conf(5)", NULL },
		{ "store_bytes_max", options->store_bytes_max != 0, CONNECT_MEMORY | CONNECT_FILE | CONNECT_SHARED_FILE,
		  kind == CONNECT_CLIENT ?
			  "memory or a file; set keep and event_bytes_max in dtssd.conf(5), or store_bytes_max for Redis and Raft" :
			  "memory or a file; set bytes_max in options.retention",
		  NULL },
	};

	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
		if (!rules[i].is_set || rules[i].kinds & kind)
			continue;
		if (kind == CONNECT_CLIENT && rules[i].key != NULL)
			return app_fail(DTSS_E_INVALID, "options.%s applies only to %s; set %s in dtssd.conf(5)",
					rules[i].name, rules[i].scope, rules[i].key);
		return app_fail(DTSS_E_INVALID, "options.%s applies only to %s", rules[i].name, rules[i].scope);
	}
	if (options->store_bytes_max != 0 && options->store_bytes_max < DTSS_STORE_BYTES_MIN)
		return app_fail(DTSS_E_INVALID, "options.store_bytes_max is %" PRIu64 "; expected at least %d",
				options->store_bytes_max, DTSS_STORE_BYTES_MIN);
	if (options->lead_ms != 0 && (options->lead_ms < DTSS_LEAD_MS_MIN || options->lead_ms > DTSS_DURATION_MS_MAX))
		return app_fail(DTSS_E_INVALID, "options.lead_ms must be from %d ms to a year", DTSS_LEAD_MS_MIN);
	return options->worker != NULL ? app_check_name(options->worker, "options.worker") : 0;
}

/* A static program exports nothing to dlsym(), so it needs weak references. Each is NULL unless its library is linked. */
#if defined(__GNUC__) && defined(__ELF__)
static __typeof__(dtss_tls_open) connect_linked_tls __attribute__((weakref("dtss_tls_open")));
static __typeof__(dtss_postgres_open) connect_linked_postgres __attribute__((weakref("dtss_postgres_open")));
#else
#define connect_linked_tls NULL
#define connect_linked_postgres NULL
#endif

/*
 * Finds a function of an optional library: in the program, beside this library, or on the loader's path. A program that uses
 * only a file then needs neither libpq nor libcurl. The library is never unloaded.
 */
static int connect_load(const char *library, const char *name, void *ret_function)
{
	static const char suffix[] = CONNECT_SUFFIX(DTSS_SOVERSION);
	void *function = dlsym(RTLD_DEFAULT, name), *handle = NULL;
	const char *own_name = NULL;
	char path[CONNECT_PATH_MAX];
	Dl_info own;

	if (function == NULL && dladdr(suffix, &own) != 0 && own.dli_fname != NULL)
		own_name = strrchr(own.dli_fname, '/');
	if (own_name != NULL && connect_starts(own_name, "/libdtss")) {
		(void)snprintf(path, sizeof path, "%.*s/%s%s", (int)(own_name - own.dli_fname), own.dli_fname, library,
			       suffix);
		handle = dlopen(path, RTLD_NOW);
	}
	(void)snprintf(path, sizeof path, "%s%s", library, suffix);
	if (function == NULL && (handle != NULL || (handle = dlopen(path, RTLD_NOW)) != NULL))
		function = dlsym(handle, name);
	if (function == NULL)
		return app_fail(DTSS_E_UNSUPPORTED, "this location needs the library %s (package %s%d): %s", library,
				library, DTSS_SOVERSION, dlerror());
	memcpy(ret_function, &function, sizeof function);
	return 0;
}

static int connect_client(struct dtss_wire **ret_wire, const char *location, const char *token)
{
	int (*tls_open)(struct dtss_wire **, const char *, const char *, const struct dtss_tls_config *,
			const struct dtss_mem *) = connect_linked_tls;
	int secure = hub_address_is_secure(location);
	int rc = secure && tls_open == NULL ? connect_load("libdtss-tls", "dtss_tls_open", &tls_open) : 0;

	if (rc < 0)
		return rc;
	rc = secure && tls_open != NULL ? tls_open(ret_wire, location, token, NULL, NULL) :
					  dtss_wire_open(ret_wire, location, token, NULL);
	if (rc == DTSS_E_INVALID)
		return app_fail(rc,
				"%s: the location is incomplete or too long, or options.token is not one line of "
				"at most 2047 bytes",
				location);
	return rc < 0 ? app_fail(rc, "%s: %s", location, dtss_strerror(rc)) : 0;
}

static int connect_open_store(int kind, const char *location, struct dtss_app_options *options)
{
	int (*postgres_open)(struct dtss_store **, const struct dtss_postgres_config *, char *, size_t) =
		connect_linked_postgres;
	struct dtss_postgres_config config = { .size = sizeof config, .conninfo = location, .schema = options->schema };
	char message[DTSS_APP_ERROR_MAX] = "";
	int rc = 0;

	if (kind == CONNECT_POSTGRES) {
#if defined(DTSS_PORTABLE) || defined(__APPLE__)
		rc = postgres_open == NULL ? app_fail(DTSS_E_UNSUPPORTED, "a PostgreSQL store needs Linux") : 0;
#else
		if (postgres_open == NULL)
			rc = connect_load("libdtss-postgres", "dtss_postgres_open", &postgres_open);
#endif
		if (postgres_open == NULL)
			return rc;
		if (connect_starts(location, "postgres:") && !connect_starts(location, "postgres://"))
			config.conninfo += strlen("postgres:");
		rc = postgres_open(&options->store, &config, message, sizeof message);
	} else if (kind == CONNECT_FILE) {
		rc = dtss_sqlite_open(&options->store, location, message, sizeof message);
	} else if (options->store_bytes_max != 0) {
		rc = host_memory_open(&options->store, options->store_bytes_max);
	} else if (options->store == NULL) {
		rc = dtss_memory_open(&options->store, NULL);
	}
	if (rc >= 0)
		return 0;
	(void)app_fail(rc, "%s", message[0] != '\0' ? message : dtss_strerror(rc));
	if (rc == DTSS_E_BUSY && kind == CONNECT_FILE && dtss_sqlite_is_open(location))
		return app_because(DTSS_REASON_STORE_OPEN, rc);
	return rc;
}

static int connect_limit(const char *path, uint64_t bytes_max)
{
	char message[DTSS_APP_ERROR_MAX] = "";
	const int rc = dtss_sqlite_limit(path, bytes_max, message, sizeof message);

	return rc < 0 ? app_fail(rc, "options.store_bytes_max: %s", message) : 0;
}

void app_options_drop(const struct dtss_app_options *options)
{
	host_close_parts(options->store, options->transport);
}

int app_connect(struct dtss_wire **ret_wire, const char *location, struct dtss_app_options *options)
{
	const int kind = connect_kind_of(location, options);
	int rc = kind < 0 ? kind : connect_check_options(kind, options);

	if (rc == 0 && location != NULL && kind != CONNECT_MEMORY && options->store_bytes_max != 0)
		rc = connect_limit(hub_location_path(location), options->store_bytes_max);
	if (rc == 0 && !(kind & CONNECT_HOSTED))
		return connect_client(ret_wire, hub_location_path(location), options->token);
	if (rc == 0 && (rc = connect_open_store(kind, location, options)) == 0 &&
	    (rc = host_open(ret_wire, options, kind == CONNECT_FILE ? location : NULL)) < 0)
		return rc;
	if (rc < 0)
		app_options_drop(options);
	return rc < 0 ? rc : !(kind & CONNECT_MEMBER) && options->transport == NULL;
}

int dtss_app_connect(struct dtss_wire **ret_wire, const char *location, const struct dtss_app_options *options)
{
	struct dtss_app_options copy;
	int rc = app_import(&copy, sizeof copy, options, "options");

	if (rc == 0)
		rc = app_require(ret_wire, "ret_wire");
	if (rc == 0 &&
	    (copy.tag_count > 0 || copy.queue_count > 0 || copy.stack_bytes != 0 || copy.failure_user != NULL))
		rc = app_fail(DTSS_E_INVALID,
			      "options.tags, options.queues, options.stack_bytes and options.failure_user apply only "
			      "to dtss_app_open()");
	if (rc == 0 && copy.no_logs != 0)
		rc = app_fail(DTSS_E_INVALID, "options.no_logs applies only to dtss_app_open()");
	if (rc < 0) {
		app_options_drop(&copy);
		return rc;
	}
	rc = app_connect(ret_wire, location, &copy);
	return rc < 0 ? rc : 0;
}
