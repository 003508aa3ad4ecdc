/* SPDX-License-Identifier: MIT */
#include "dtssd/config/settings.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include "common/nearest.h"
#include "common/output.h"
#include "common/saved.h"
#include "common/store_address.h"
#include "common/conf_line.h"
#include "common/text_file.h"
#include "dtssd/member/advertise.h"
#include "dtssd/base/listen.h"
#include "dtssd/config/retention.h"

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define RAFT_LEAD_MS 2000 /* The default of lead_ms on Raft, where no database failover has to fit into a lease. */
#define DEFAULT_LISTEN "127.0.0.1:8080"

enum key_flag {
	KEY_TEXT = 1,          /* The destination is an allocated string. */
	KEY_PATH = 2,          /* The value may be a path, and so may contain any character. */
	KEY_CLUSTER = 4,       /* All members of a cluster share the value. */
	KEY_LIVE = 8,          /* A reload applies a change. Without a KEY_LIVE flag, it asks for a restart. */
	KEY_LIVE_IF_SET = 16,  /* The same, unless the key was added or removed. */
	KEY_LIVE_IF_TLS = 32,  /* The same, if TLS is on before and after the reload. */
	KEY_START = 64,        /* Only the start uses the value, so a reload ignores a change. */
	KEY_OWN_MESSAGE = 128, /* The setter's error message already quotes the bad part of the value. */
	KEY_OPTION_ONLY = 256, /* No file may set it. */
	KEY_PINNABLE = 512     /* The pinned file may set it. */
};

/* ---- setters ---- */

/* The command line is read before the file, and an option keeps the text that it already has. */
static const char *store_text(const struct option_arg *arg, const char *value)
{
	const struct settings *s = arg->ctx;
	char **to = arg->to;

	if (!value[0] && arg->def->expected)
		return arg->def->expected;
	if (s->in_file && arg->def->help && *to)
		return NULL;
	free(*to);
	*to = strdup(value);
	return *to ? NULL : "out of memory";
}

static const char *set_text(const struct option_arg *arg)
{
	return store_text(arg, arg->value);
}

/* The error message does not quote the command, which may contain a secret. */
static const char *set_notify_run(const struct option_arg *arg)
{
	return strlen(arg->value) > DTSS_NOTIFY_DEFAULT_LEN_MAX ? "expected a command of at most 2047 bytes" :
								  set_text(arg);
}

static const char *set_origins(const struct option_arg *arg)
{
	for (const char *at = arg->value; *(at += strspn(at, ", \t"));) {
		int len = 0;

		(void)sscanf(at, "%*[a-z-]://%*[^/*, \t]%n", &len);
		if (len == 0 || !strchr(", \t", at[len]))
			return "expected origins such as https://app.example.org, without a path or a wildcard";
		at += len;
	}
	return set_text(arg);
}

/* As an option it has no value, and means yes. */
static const char *set_yes(const struct option_arg *arg)
{
	int yes = !arg->value || strcasecmp(arg->value, "yes") == 0;

	*(int *)arg->to |= yes;
	return yes || strcasecmp(arg->value, "no") == 0 ? NULL : "expected yes or no";
}

static const char *set_number(const struct option_arg *arg)
{
	static char refusal[PROBLEM_EXPECTED_MAX];

	if (!arg->value[strspn(arg->value, "0123456789")] && strlen(arg->value) <= 18 && !option_uint(arg))
		return NULL;
	snprintf(refusal, sizeof refusal, "expected an integer from %lld to %lld", (long long)arg->def->min,
		 (long long)arg->def->max);
	return refusal;
}

static const char *set_listen(const struct option_arg *arg)
{
	return listen_is_address(arg->value) ? set_text(arg) : "expected HOST:PORT with a port from 0 to 65535";
}

/* A connection string may hold a password. Only a refusal that starts with "expected" is followed by the value. */
static int may_be_secret(const char *text)
{
	return strpbrk(text, "=@") != NULL;
}

static const char *set_store(const struct option_arg *arg)
{
	const char *value = arg->value;

	if (strcasecmp(value, "memory") == 0)
		return store_text(arg, "memory");
	if (store_raft_dir(value) && !store_raft_dir(value)[0])
		return "expected a directory after raft:";
	if ((strncasecmp(value, "sqlite:", 7) == 0 && value[7]) || store_type_of(value) != STORE_TYPE_LOCAL)
		return set_text(arg);
	return may_be_secret(value) ?
		       "a connection string must start with postgres:, postgresql://, redis:// or rediss://" :
		       "expected memory, sqlite:PATH, postgres:CONNINFO, redis://HOST or raft:DIR";
}

static const char *set_url(const struct option_arg *arg)
{
	struct advertise parsed;
	const char *refusal = advertise_parse(&parsed, arg->value);

	return refusal ? refusal : store_text(arg, parsed.url);
}

/* In the file, the value may also be a bare host. A URL on another line, or as an option, takes precedence. */
static const char *set_advertise(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;

	if (!s->in_file || !advertise_is_host(arg->value))
		return set_url(arg);
	snprintf(s->advertise_host, sizeof s->advertise_host, "%s", arg->value);
	return NULL;
}

static const char *set_trace(const struct option_arg *arg)
{
	return store_text(arg, strcasecmp(arg->value, "off") == 0 ? "off" : arg->value);
}

static const char *set_config(const struct option_arg *arg)
{
	return ((struct settings *)arg->ctx)->in_file ? "a configuration file cannot include another one" :
							set_text(arg);
}

static const char *set_cell(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;
	const size_t len = strlen(arg->value);
	int64_t cell;

	if (len > 3 || strspn(arg->value, "0123456789") != len ||
	    option_number(arg->value, 0, DTSS_CELLS_MAX - 1, &cell) != 0)
		return "expected a number from 0 to 255";
	if (!s->in_file || !s->cell_set)
		s->sched.cell = (uint64_t)cell;
	s->cell_set |= !s->in_file;
	return NULL;
}

static const char *set_log_format(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;
	const int json = strcasecmp(arg->value, "json") == 0;

	if (!json && strcasecmp(arg->value, "text") != 0)
		return "expected text or json";
	if (!s->in_file || !s->log_format_set)
		s->log_format = json ? LOG_JSON : LOG_TEXT;
	s->log_format_set |= !s->in_file;
	return NULL;
}

static const char *set_placement(const struct option_arg *arg)
{
	static const char *const placements[] = { "least_load", "round_robin", "pack" };

	for (uint32_t i = 0; i < LENGTH(placements); i++) {
		if (strcasecmp(arg->value, placements[i]) == 0) {
			*(uint32_t *)arg->to = i;
			return NULL;
		}
	}
	return "expected least_load, round_robin or pack";
}

static const char *set_keep(const struct option_arg *arg)
{
	static struct problem problem;

	return retention_check(arg->value, &problem) == 0 ? set_text(arg) : problem.sentence;
}

/* ---- the table ---- */

#define AT(member) OPTION_AT(struct settings, member)
#define TEXT(member, setter, more) .set = (setter), AT(member), .flags = KEY_TEXT | (more)
#define NUMBER(member, least, most) .set = set_number, AT(member), .min = (least), .max = (most)
#define FILE_NAME "expected a file name"

/* Every key of dtssd.conf. The rows that have a help text come first, and are also command-line options. */
static const struct option_def keys[] = {
	{ "listen", "HOST:PORT", "listen on this address; port 0 picks a free port (default: " DEFAULT_LISTEN ")",
	  TEXT(listen, set_listen, KEY_PINNABLE) },
	{ "store", "STORE",
	  "store tasks in \"sqlite:PATH\", \"postgres:CONNINFO\", a postgres:// or redis:// URL, \"raft:DIR\" or \"memory\" (default: dtssd.db in "
	  "$XDG_STATE_HOME/dtss or ~/.local/state/dtss; /var/lib/dtss for root)",
	  TEXT(store, set_store, KEY_PATH | KEY_PINNABLE) },
	{ "default-listen", "HOST:PORT", "like --listen, but the configuration file overrides it",
	  TEXT(default_listen, set_listen, KEY_START | KEY_OPTION_ONLY) },
	{ "default-store", "STORE", "like --store, but the configuration file overrides it",
	  TEXT(default_store, set_store, KEY_START | KEY_OPTION_ONLY) },
	{ "pinned", "FILE", "if FILE exists, let its listen and store override the configuration file",
	  TEXT(pinned, set_text, KEY_START | KEY_OPTION_ONLY), .expected = FILE_NAME },
	{ "require-store", NULL, "exit if the SQLite file is missing, instead of creating it", .set = set_yes,
	  AT(require_store), .flags = KEY_START },
	{ "create-store", NULL, "create the SQLite file or found a Raft cluster, unless the store exists, and exit",
	  .set = set_yes, AT(create_store), .flags = KEY_START | KEY_OPTION_ONLY },
	{ "check", NULL, "check the settings, and those of a Redis server, and exit", .set = set_yes, AT(check),
	  .flags = KEY_START | KEY_OPTION_ONLY },
	{ "store-schema", "NAME", "keep the PostgreSQL tables in this schema (default: dtss)",
	  TEXT(store_schema, set_text, 0), .expected = "expected the name of a schema" },
	{ "state-dir", "DIR",
	  "keep this scheduler's local copy of a Redis or Raft store in DIR\n"
	  "(default for Raft: the subdirectory replica of the Raft directory)\n"
	  "(default for Redis: $XDG_STATE_HOME/dtss or ~/.local/state/dtss; /var/lib/dtss for root)",
	  TEXT(state_dir, set_text, KEY_PATH), .expected = "expected a directory" },
	{ "advertise", "URL",
	  "tell clients and agents of a cluster to reach this scheduler at URL (default: the --listen address, with the host name in place of a wildcard)",
	  TEXT(advertise, set_advertise, 0) },
	{ "join", "URL", "if the Raft directory is empty, join the cluster of the member at URL",
	  TEXT(join, set_url, KEY_START) },
	{ "join-token-file", "FILE",
	  "join with the admin token in FILE (default: the token of --token-file, then $DTSS_TOKEN)",
	  TEXT(join_token_file, set_text, KEY_PATH | KEY_START), .expected = FILE_NAME },
	{ "cell", "N",
	  "run as cell (shard) N of a scaled-out deployment, from 0 to 255; the number is saved in "
	  "the store and cannot be changed later (default: 0)",
	  .set = set_cell, AT(sched.cell) },
	{ "for", "FILE",
	  "serve the SQLite store FILE to your local programs, without HTTP, and exit when idle; "
	  "libdtss normally starts dtssd with this option for you",
	  TEXT(file, set_text, KEY_START | KEY_OPTION_ONLY), .expected = FILE_NAME },
	{ "paused", NULL,
	  "start no tasks, run no schedules and remove nothing until dtss cluster resume; use it to inspect a restored store",
	  .set = set_yes, AT(paused), .flags = KEY_START },
	{ "own-agent", "NAME",
	  "let the tasks of this machine's agent NAME outlive a stall of the scheduler; dtss up sets it",
	  TEXT(own_agent, set_text, KEY_START), .expected = "expected a worker's name" },
	{ "config", "FILE", "read more settings from FILE, see dtssd.conf(5)", TEXT(config, set_config, KEY_START) },
	{ "trace", "DIR",
	  "record the scheduler's inputs in DIR for a later replay; \"off\" records nothing (default: "
	  "PATH.trace for sqlite:PATH; off for other stores)",
	  TEXT(trace, set_trace, KEY_PATH), .expected = "expected a directory, or off" },
	{ "files", "LOCATION",
	  "store uploads and artifacts in a directory or in s3://BUCKET/PREFIX (default: PATH.files for sqlite:PATH)",
	  TEXT(files, set_text, KEY_PATH), .expected = "expected a directory or s3://BUCKET/PREFIX" },
	{ "token-file", "FILE",
	  "require the bearer token in the first line of FILE; needed to listen on a "
	  "non-loopback address",
	  TEXT(token_file, set_text, KEY_PATH | KEY_LIVE_IF_SET) },
	{ "tls-cert", "FILE", "use TLS on the port, with the PEM certificate chain in FILE",
	  TEXT(tls.cert, set_text, KEY_PATH | KEY_LIVE_IF_TLS), .expected = FILE_NAME },
	{ "tls-key", "FILE", "read the certificate's private key from FILE",
	  TEXT(tls.key, set_text, KEY_PATH | KEY_LIVE_IF_TLS), .expected = FILE_NAME },
	{ "tls-client-ca", "FILE",
	  "accept client certificates signed by a CA in FILE; the certificate's common name selects the token whose rights the client gets",
	  TEXT(tls.client_ca, set_text, KEY_PATH | KEY_LIVE_IF_TLS), .expected = FILE_NAME },
	{ "tls-ca", "FILE",
	  "verify other cells and cluster members with the CAs in FILE (default: $DTSS_CA, then the system's CAs)",
	  TEXT(tls.ca, set_text, KEY_PATH), .expected = FILE_NAME },
	{ "allow-plaintext", NULL,
	  "listen on a non-loopback address without TLS; use it only behind a TLS proxy or on a private network",
	  .set = set_yes, AT(allow_plaintext), .flags = KEY_PINNABLE },
	{ "open-loopback", NULL,
	  "if no token is configured, accept requests from all local users (default: only from root and the "
	  "user who runs dtssd; see dtssd(8) for how to admit a group)",
	  .set = set_yes, AT(open_loopback) },
	{ "log-format", "FORMAT", "log as text or json (default: text)", .set = set_log_format, AT(log_format),
	  .flags = KEY_LIVE },
	{ "log-file", "FILE", "log to FILE and rotate it to FILE.old at 8 MiB (default: stderr)",
	  TEXT(log_file, set_text, KEY_PATH), .expected = FILE_NAME },
	{ "tasks_max", NUMBER(sched.tasks_max, 1, 100000000), .flags = KEY_CLUSTER },
	{ "tasks_bytes_max", NUMBER(tasks_bytes_max, 1, JSON_INTEGER_MAX), .flags = KEY_CLUSTER | KEY_LIVE },
	{ "queue_tasks_max", NUMBER(sched.queue_tasks_max, 1, 100000000), .flags = KEY_CLUSTER },
	{ "workers_max", NUMBER(sched.workers_max, 1, 1000000), .flags = KEY_CLUSTER },
	{ "keys_max", NUMBER(sched.keys_max, 1, 100000000), .flags = KEY_CLUSTER },
	{ "queues_max", NUMBER(sched.queues_max, 1, 1000000), .flags = KEY_CLUSTER },
	{ "lease_ms", NUMBER(sched.lease_ms, 1000, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "heartbeat_ms", NUMBER(sched.heartbeat_ms, 100, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "suspicious_ms", NUMBER(sched.suspicious_ms, 100, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "offline_ms", NUMBER(sched.offline_ms, 100, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "kill_grace_ms", NUMBER(sched.kill_grace_ms, 1, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "placement_grace_ms", NUMBER(sched.placement_grace_ms, 1, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "key_ttl_ms", NUMBER(sched.key_ttl_ms, 1, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "worker_forget_ms", NUMBER(sched.worker_forget_ms, 1, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "ageing_ms", NUMBER(sched.ageing_ms, 0, DTSS_AGEING_MS_MAX), .flags = KEY_CLUSTER },
	{ "reserve_ms", NUMBER(sched.reserve_ms, 0, DTSS_AGEING_MS_MAX), .flags = KEY_CLUSTER },
	{ "away_ms", NUMBER(away_ms, 0, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER | KEY_LIVE },
	{ "long_job_ms", NUMBER(long_job_ms, 0, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER | KEY_LIVE },
	{ "orphan_ms", NUMBER(sched.orphan_ms, 0, DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER },
	{ "local_id_max", NUMBER(sched.local_id_max, 0, JSON_INTEGER_MAX) },
	{ "lead_ms", NUMBER(lead_ms, DTSS_LEAD_MS_MIN, LEAD_MS_MAX) },
	{ "event_bytes_max", NUMBER(event_bytes_max, DTSS_EVENT_BYTES_MIN, JSON_INTEGER_MAX), .flags = KEY_CLUSTER },
	{ "store_bytes_max", NUMBER(store_bytes_max, DTSS_REPLICATED_BYTES_MIN, JSON_INTEGER_MAX),
	  .flags = KEY_CLUSTER },
	{ "audit_bytes_max", NUMBER(audit_bytes_max, DTSS_AUDIT_BYTES_MIN, DTSS_AUDIT_BYTES_MAX),
	  .flags = KEY_CLUSTER | KEY_LIVE },
	{ "trace_bytes_max", NUMBER(trace_bytes_max, DTSS_TRACE_BYTES_MIN, TRACE_BYTES_MAX) },
	{ "files_bytes_max", NUMBER(files_bytes_max, 1048576, INT64_C(1) << 50) },
	{ "http_head_ms", NUMBER(http.head_ms, 1, HTTP_MS_MAX), .flags = KEY_LIVE },
	{ "http_body_ms", NUMBER(http.body_ms, 1, HTTP_MS_MAX), .flags = KEY_LIVE },
	{ "http_body_ms_max", NUMBER(http.body_ms_max, 1, HTTP_MS_MAX), .flags = KEY_LIVE },
	{ "http_idle_ms", NUMBER(http.idle_ms, 1, HTTP_MS_MAX) },
	{ "http_write_ms", NUMBER(http.write_ms, 1, HTTP_MS_MAX) },
	{ "http_connections_max", NUMBER(http.connections_max, 1, 1000000) },
	{ "http_address_connections_max", NUMBER(http.address_connections_max, 1, 1000000) },
	{ "http_requests_max", NUMBER(http.requests_max, 1, 1000000), .flags = KEY_LIVE },
	{ "grpc_streams_max", NUMBER(http.streams_max, 1, GRPC_STREAMS_MAX) },
	{ "placement", .set = set_placement, AT(sched.placement), .flags = KEY_CLUSTER },
	{ "notify_run", TEXT(notify_run, set_notify_run, KEY_PATH | KEY_LIVE | KEY_OWN_MESSAGE) },
	{ "hosts", TEXT(hosts, set_text, KEY_LIVE) },
	{ "origins", TEXT(origins, set_origins, KEY_LIVE) },
	{ "keep", TEXT(keep, set_keep, KEY_CLUSTER | KEY_LIVE | KEY_OWN_MESSAGE) },
	{ "run_age_ms", NUMBER(run_age_ms, 1, 100 * DTSS_DURATION_MS_MAX), .flags = KEY_CLUSTER | KEY_LIVE },
	{ "run_count_max", NUMBER(run_count_max, 1, 1000000000), .flags = KEY_CLUSTER | KEY_LIVE },
};

static const struct option_group groups[] = {
	{ "Network and access", "listen default-listen token-file allow-plaintext open-loopback" },
	{ "TLS, see dtss_security(7)", "tls-cert tls-key tls-client-ca tls-ca" },
	{ "Storage",
	  "store default-store require-store create-store store-schema state-dir files trace for paused own-agent" },
	{ "High availability, see dtss_cluster(7) and dtss_raft(7)", "advertise join join-token-file" },
	{ "Scaling out, see dtss_cells(7)", "cell" },
	{ "Configuration and logging", "config pinned check log-format log-file" },
	{ NULL, NULL },
};

static const struct option_example examples[] = {
	{ "Try a scheduler on a free port, with nothing saved to disk", "dtssd --listen 127.0.0.1:0 --store memory" },
	{ "Create a token and accept clients and agents from a private network",
	  "(umask 077; head -c 32 /dev/urandom | base64 >token)\n"
	  "dtssd --listen 0.0.0.0:8080 --allow-plaintext --token-file token --store sqlite:dtssd.db" },
	{ NULL, NULL },
};

static void *member_of(struct settings *s, const struct option_def *key)
{
	return (char *)s + key->offset;
}

static int has_same_value(struct settings *a, struct settings *b, const struct option_def *key)
{
	const char *a_text, *b_text;

	if (!(key->flags & KEY_TEXT))
		return memcmp(member_of(a, key), member_of(b, key), key->size) == 0;
	a_text = *(char **)member_of(a, key);
	b_text = *(char **)member_of(b, key);
	return strcmp(a_text ? a_text : "", b_text ? b_text : "") == 0;
}

/* ---- the file ---- */

struct place {
	const char *file;
	int line;
	int lines[LENGTH(keys)]; /* where each key stands; 0: nowhere yet */
	int is_pinned;
	struct settings alone; /* the values that this file would give the options if nothing overrode it */
};

static const struct option_def *key_find(const char *name)
{
	for (const struct option_def *key = keys; key < keys + LENGTH(keys); key++)
		if (conf_key_is(name, key->name))
			return key;
	return NULL;
}

int settings_is_cluster_wide(const char *name)
{
	const struct option_def *key = key_find(name);

	return key && key->flags & KEY_CLUSTER && strcmp(name, key->name) == 0;
}

const struct dtss_setting *settings_given(const struct settings *s, const char *key)
{
	for (size_t i = 0; i < s->given_count; i++)
		if (strcmp(s->given[i].name, key) == 0)
			return &s->given[i];
	return NULL;
}

static int bad_value(struct problem *p, const struct place *at, const char *key, const char *expected)
{
	if (at->line == 0)
		return problem_set(p, DTSS_E_INVALID, "%s: %s: %s", at->file, key, expected);
	return problem_set(p, DTSS_E_INVALID, "%s:%d: %s: %s", at->file, at->line, key, expected);
}

static int unknown_key(struct problem *p, const struct place *at, const char *key)
{
	struct nearest near = { key, NULL, 0 };

	for (size_t i = 0; i < LENGTH(keys); i++)
		nearest_try(&near, keys[i].name);
	if (near.best)
		return problem_set(p, DTSS_E_INVALID, "%s:%d: unknown key %s (did you mean %s?)", at->file, at->line,
				   key, near.best);
	return problem_set(p, DTSS_E_INVALID, "%s:%d: unknown key %s", at->file, at->line, key);
}

static int set_key(struct settings *s, const struct place *at, const struct option_def *key, const char *value,
		   struct problem *p)
{
	const char *refusal = key->set(&(struct option_arg){ key, value, s, member_of(s, key) });
	char sentence[PROBLEM_SENTENCE_MAX];

	if (!refusal)
		return 0;
	if (key->flags & KEY_OWN_MESSAGE || !options_is_expectation(refusal))
		return bad_value(p, at, key->name, refusal);
	snprintf(sentence, sizeof sentence, "%s, not \"%.80s\"", refusal, value);
	return bad_value(p, at, key->name, sentence);
}

/* Also records the text of the value, which a member of a cluster writes to the store. */
static int set_cluster_key(struct settings *s, const struct place *at, const struct option_def *key, const char *value,
			   struct problem *p)
{
	const struct dtss_setting *old = settings_given(s, key->name);
	struct dtss_setting *given = &s->given[old ? (size_t)(old - s->given) : s->given_count++];
	struct settings defaults;

	free((char *)given->value);
	*given = (struct dtss_setting){ key->name, NULL };
	if (strcasecmp(value, SETTING_DEFAULT) != 0) {
		given->value = strdup(value);
		return given->value ? set_key(s, at, key, value, p) : bad_value(p, at, key->name, "out of memory");
	}
	if (key->flags & KEY_TEXT)
		free(*(char **)member_of(s, key));
	settings_init(&defaults);
	memcpy(member_of(s, key), member_of(&defaults, key), key->size);
	return 0;
}

int settings_set(struct settings *s, const char *key, const char *value, struct problem *p)
{
	const struct place at = { .file = SETTINGS_OF_CLUSTER };

	return set_cluster_key(s, &at, key_find(key), value, p);
}

int settings_inherit(struct settings *s, const char *key, const char *value, struct problem *p)
{
	const struct place at = { .file = "the settings in the store" };

	return strcasecmp(value, SETTING_DEFAULT) == 0 ? 0 : set_key(s, &at, key_find(key), value, p);
}

/* Outside a path, a no-break space would silently become part of a host or queue name. key is NULL if it is unknown. */
static int check_characters(const struct place *at, const struct option_def *key, const struct conf_line *line,
			    struct problem *p)
{
	const int is_path = key ? (key->flags & KEY_PATH) != 0 :
				  strstr(line->key, "-file") || strncmp(line->key, "tls-", 4) == 0;
	const char *text = key ? line->value : line->key;
	char name[SAVED_NAME_MAX];

	if (is_path || !saved_find_lookalike(text, strlen(text), name))
		return 0;
	return problem_set(p, DTSS_E_INVALID, "%s:%d: %s: unexpected %s; " SAVED_RETYPE, at->file, at->line,
			   key ? key->name : line->key, name);
}

static int read_line(struct settings *s, struct place *at, char *text, struct problem *p)
{
	struct conf_line line;
	const char *refusal = conf_line_read(text, &line);
	const struct option_def *key;

	if (refusal && strcmp(refusal, CONF_LINE_FORM) == 0) /* text-match: a sentinel */
		return problem_set(p, DTSS_E_INVALID, "%s:%d: %s, not \"%.64s\"", at->file, at->line, refusal,
				   line.key);
	if (refusal || !line.key)
		return refusal ? bad_value(p, at, line.key, refusal) : 0;
	key = key_find(line.key);
	if (check_characters(at, key, &line, p) != 0)
		return DTSS_E_INVALID;
	if (!key)
		return unknown_key(p, at, line.key);
	if (key->flags & KEY_OPTION_ONLY)
		return bad_value(p, at, key->name, "this option is allowed only on the command line");
	if (at->is_pinned && !(key->flags & KEY_PINNABLE))
		return bad_value(p, at, key->name, "a pinned file can set only listen, store and allow-plaintext");
	if (at->lines[key - keys]) /* One of the two lines has no effect, which is never intended. */
		fprintf(stderr, "dtssd: %s:%d: %s is also set on line %d; remove one of the two lines\n", at->file,
			at->line, key->name, at->lines[key - keys]);
	at->lines[key - keys] = at->line;
	if (key->help && set_key(&at->alone, at, key, line.value, p) != 0)
		return DTSS_E_INVALID;
	return (key->flags & KEY_CLUSTER ? set_cluster_key : set_key)(s, at, key, line.value, p);
}

static int read_file(struct settings *s, struct place *at, struct problem *p)
{
	char *text = NULL, *rest, *line;
	size_t len;
	int rc = text_file_read(at->file, CONFIG_BYTES_MAX, &text, &len, p);

	rest = text;
	s->in_file = at->alone.in_file = 1;
	while (rc == 0 && (line = saved_line(&rest))) {
		at->line++;
		rc = read_line(s, at, line, p);
	}
	free(text);
	return rc;
}

/* A bare host in the file agrees with any advertised URL that has this host. */
static int is_overridden(struct settings *s, struct settings *file, const struct option_def *key)
{
	struct advertise url;

	if (key->set != set_advertise || file->advertise)
		return !has_same_value(s, file, key);
	return s->advertise && !advertise_parse(&url, s->advertise) && strcasecmp(url.host, file->advertise_host) != 0;
}

static void find_overrides(struct settings *s, struct place *config, struct place *pinned)
{
	for (size_t i = 0; keys[i].help && s->override_count < LENGTH(s->overrides); i++) {
		const int is_pinned = pinned->lines[i] && has_same_value(s, &pinned->alone, &keys[i]);

		if (config->lines[i] && is_overridden(s, &config->alone, &keys[i]))
			s->overrides[s->override_count++] =
				(struct settings_override){ keys[i].name, config->lines[i], is_pinned };
	}
}

/* The first value of a key wins, so the pinned file is read first. */
static int read_files(struct settings *s, struct problem *p)
{
	struct place pinned = { .file = s->pinned, .is_pinned = 1 }, config = { .file = s->config };
	const int has_pinned = s->pinned && (access(s->pinned, F_OK) == 0 || errno != ENOENT);
	int rc = has_pinned ? read_file(s, &pinned, p) : 0;

	if (rc == 0 && s->config)
		rc = read_file(s, &config, p);
	if (rc == 0)
		find_overrides(s, &config, &pinned);
	settings_fini(&pinned.alone);
	settings_fini(&config.alone);
	return rc == 0 && s->config ? settings_check(s, s->config, p) : rc;
}

void settings_log_overrides(const struct settings *s)
{
	for (const struct settings_override *o = s->overrides; o < s->overrides + s->override_count; o++) {
		if (o->is_pinned)
			log_line(
				LOG_WARNING,
				"%s:%d: %s is ignored, because %s sets a different value; see \"Pinned settings\" in dtssd(8)",
				s->config, o->line, o->key, s->pinned);
		else
			log_line(
				LOG_WARNING,
				"%s:%d: %s is ignored, because the option --%s sets a different value; remove one of the two",
				s->config, o->line, o->key, o->key);
	}
}

/* With --for, the store is the file that the option names. */
static int apply_defaults(struct settings *s, struct problem *p)
{
	const int needs_store = !s->store && !s->file && s->default_store;

	if (needs_store)
		s->store = strdup(s->default_store);
	if (!s->listen)
		s->listen = strdup(s->default_listen ? s->default_listen : DEFAULT_LISTEN);
	return !s->listen || (needs_store && !s->store) ? problem_set(p, DTSS_E_NOMEM, "out of memory") : 0;
}

void settings_init(struct settings *s)
{
	*s = (struct settings){ .http = http_limits_default, .away_ms = AWAY_MS_DEFAULT };
	s->sched.size = sizeof s->sched;
	s->sched.orphan_ms = ORPHAN_MS_DEFAULT;
}

static int refuse_for_store(const struct settings *s, const char *key, const char *stores, struct problem *p)
{
	return problem_set(p, DTSS_E_INVALID, "%s%s%s applies only to a %s store", s->config ? s->config : "",
			   s->config ? ": " : "", key, stores);
}

static int check_store(struct settings *s, struct problem *p)
{
	const enum store_type type = store_type_of(s->store);

	if (s->file && type != STORE_TYPE_LOCAL)
		return problem_set(p, DTSS_E_INVALID, "--for serves a SQLite file, so the store cannot be %s",
				   store_type_name(type));
	if (s->file && s->sched.cell != 0)
		return problem_set(
			p, DTSS_E_INVALID,
			"--cell cannot be used with --for, which opens no port for other cells to connect to");
	if (s->file && (s->create_store || s->check))
		return problem_set(p, DTSS_E_INVALID, "--%s cannot be used with --for",
				   s->check ? "check" : "create-store");
	if (s->store_schema && type != STORE_TYPE_POSTGRES)
		return refuse_for_store(s, "store-schema", "PostgreSQL", p);
	if ((s->state_dir || s->store_bytes_max) && !store_has_replica(s->store))
		return refuse_for_store(s, s->state_dir ? "state-dir" : "store_bytes_max", "Redis or Raft", p);
	if ((s->advertise || s->lead_ms) && type == STORE_TYPE_LOCAL)
		return refuse_for_store(s, s->advertise ? "advertise" : "lead_ms", "PostgreSQL, Redis or Raft", p);
	if (s->join && type != STORE_TYPE_RAFT)
		return refuse_for_store(s, "join", "Raft", p);
	if (s->join_token_file && !s->join)
		return problem_set(p, DTSS_E_INVALID, "--join-token-file needs --join");
	if (type == STORE_TYPE_RAFT && !s->lead_ms)
		s->lead_ms = RAFT_LEAD_MS;
	/* Live workers restart this scheduler at once, so a grace period would only delay the jobs of dead ones. */
	if (s->file && !settings_given(s, "away_ms"))
		s->away_ms = 0;
	return 0;
}

static int check_tls(const struct settings *s, struct problem *p)
{
	if (!s->tls.cert && (s->tls.key || s->tls.client_ca))
		return problem_set(p, DTSS_E_INVALID, "--%s needs --tls-cert",
				   s->tls.key ? "tls-key" : "tls-client-ca");
	if (!s->tls.cert)
		return 0;
	if (!s->tls.key)
		return problem_set(p, DTSS_E_INVALID, "--tls-cert needs --tls-key");
	if (s->file)
		return problem_set(p, DTSS_E_INVALID, "--for opens no port, so it cannot be combined with --tls-cert");
	if (s->advertise && strncmp(s->advertise, "https://", 8) != 0)
		return problem_set(p, DTSS_E_INVALID,
				   "--advertise %s: with --tls-cert, the URL must start with https://", s->advertise);
	return 0;
}

/* As options_parse(); with the problem when it is the file's. */
static int read_all(struct settings *s, int argc, char **argv, struct problem *p)
{
	struct options options = {
		.program = "dtssd",
		.operands = "",
		.summary = "Run the libdtss scheduler: accept tasks over HTTP, store them and assign them to agents.",
		.defs = keys,
		.ctx = s,
		.groups = groups,
		.examples = examples,
	};
	int rc;

	while (keys[options.count].help)
		options.count++;
	p->sentence[0] = '\0';
	settings_init(s);
	rc = options_parse(&options, argc, argv);
	if (rc < 0)
		return rc;
	if (rc < argc && may_be_secret(argv[rc]))
		return -1 -
		       options_refuse(
			       "dtssd",
			       "argument %d is unexpected; pass a connection string as one quoted value of --store",
			       rc);
	if (rc < argc)
		return -1 - options_refuse("dtssd", "unexpected argument %s", argv[rc]);
	if (read_files(s, p) != 0 || apply_defaults(s, p) != 0 || check_store(s, p) != 0 || check_tls(s, p) != 0)
		return -1 - OPTIONS_EXIT_USAGE;
	return rc;
}

int settings_read(struct settings *s, int argc, char **argv)
{
	struct problem p;
	int rc = read_all(s, argc, argv, &p);

	if (!p.sentence[0])
		return rc;
	output_printf(stderr, "dtssd: %s; see dtssd.conf(5)\n", p.sentence);
	return -1 - OPTIONS_EXIT_USAGE;
}

/* ---- once more, while it runs ---- */

int settings_again(struct settings *fresh, int argc, char **argv, struct problem *p)
{
	if (read_all(fresh, argc, argv, p) >= 0)
		return 0;
	return p->sentence[0] ? p->code : problem_set(p, DTSS_E_NOMEM, "out of memory");
}

/* Returns 1 if the value has changed. A text that is applied changes places with the old one, which fresh then frees. */
static int adopt_key(struct settings *s, struct settings *fresh, const struct option_def *key)
{
	void *old = member_of(s, key), *new = member_of(fresh, key);
	char *old_text = key->flags & KEY_TEXT ? *(char **)old : NULL,
	     *new_text = key->flags & KEY_TEXT ? *(char **)new : NULL;
	const int live = key->flags & KEY_LIVE || (key->flags & KEY_LIVE_IF_SET && old_text && new_text) ||
			 (key->flags & KEY_LIVE_IF_TLS && s->tls.cert && fresh->tls.cert);

	if (has_same_value(s, fresh, key))
		return 0;
	if (live)
		memcpy(old, new, key->size);
	if (live && key->flags & KEY_TEXT)
		*(char **)new = old_text;
	log_line(live ? LOG_INFO : LOG_WARNING, "%s has changed%s", key->name,
		 live ? "" : "; restart dtssd to apply it");
	return 1;
}

/* A member of a cluster applies these through the store. */
static int count_cluster_changes(const struct settings *s, const struct settings *fresh)
{
	int changes = 0;

	for (size_t i = 0; i < s->given_count; i++)
		if (s->given[i].value && !settings_given(fresh, s->given[i].name))
			log_line(
				LOG_WARNING,
				"%s is no longer set here, but the cluster keeps its value; to reset it, set it to " SETTING_DEFAULT,
				s->given[i].name);
	for (size_t i = 0; i < fresh->given_count; i++) {
		const struct dtss_setting *was = settings_given(s, fresh->given[i].name), *is = &fresh->given[i];

		changes += !was || strcmp(was->value ? was->value : "", is->value ? is->value : "") != 0;
	}
	return changes;
}

static void swap_given(struct settings *s, struct settings *fresh)
{
	const struct settings old = *s;

	memcpy(s->given, fresh->given, sizeof s->given);
	s->given_count = fresh->given_count;
	memcpy(fresh->given, old.given, sizeof old.given);
	fresh->given_count = old.given_count;
}

int settings_adopt(struct settings *s, struct settings *fresh)
{
	const int shared = store_type_of(s->store) != STORE_TYPE_LOCAL;
	int changes = shared ? count_cluster_changes(s, fresh) : 0;

	swap_given(s, fresh);
	for (const struct option_def *key = keys; key < keys + LENGTH(keys); key++)
		if (!(key->flags & KEY_START) && !(shared && key->flags & KEY_CLUSTER))
			changes += adopt_key(s, fresh, key);
	return changes;
}

void settings_fini(struct settings *s)
{
	for (const struct option_def *key = keys; key < keys + LENGTH(keys); key++)
		if (key->flags & KEY_TEXT)
			free(*(char **)member_of(s, key));
	for (size_t i = 0; i < s->given_count; i++)
		free((char *)s->given[i].value);
}
