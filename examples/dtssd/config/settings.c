/* SPDX-License-Identifier: MIT */
#include "dtssd/config/settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/files.h"
#include "common/nearest.h"
#include "common/output.h"
#include "common/saved.h"
#include "common/store_address.h"
#include "common/conf_line.h"
#include "dtssd/cluster/advertise.h"
#include "dtssd/config/help.h"
#include "dtssd/http/listen.h"
#include "dtssd/config/retention.h"

#define LIMIT(member) offsetof(struct settings, member), sizeof(((struct settings *)0)->member)
#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define RAFT_LEAD_MS 2000 /* The default of lead_ms on Raft, where no database failover has to fit into a lease. */
#define DEFAULT_LISTEN "127.0.0.1:8080"

const struct option_def settings_options[] = {
	{ "listen", "HOST:PORT", "listen on this address; port 0 picks a free port (default: " DEFAULT_LISTEN ")" },
	{ "store", "STORE",
	  "store tasks in \"sqlite:PATH\", \"postgres:CONNINFO\", a postgres:// or redis:// URL, \"raft:DIR\" or \"memory\" (default: dtssd.db in "
	  "$XDG_STATE_HOME/dtss or ~/.local/state/dtss; /var/lib/dtss for root)" },
	{ "store-schema", "NAME", "keep the PostgreSQL tables in this schema (default: dtss)" },
	{ "state-dir", "DIR",
	  "keep this scheduler's local copy of a Redis or Raft store in DIR\n"
	  "(default for Raft: the subdirectory replica of the Raft directory)\n"
	  "(default for Redis: $XDG_STATE_HOME/dtss or ~/.local/state/dtss; /var/lib/dtss for root)" },
	{ "advertise", "URL",
	  "tell clients and agents of a cluster to reach this scheduler at URL (default: the --listen address, with the host name in place of a wildcard)" },
	{ "join", "URL",
	  "if the Raft directory is empty, join the cluster of the member at URL (default: start a new cluster)" },
	{ "join-token-file", "FILE",
	  "join with the admin token in FILE (default: the token of --token-file, then $DTSS_TOKEN)" },
	{ "cell", "N",
	  "run as cell (shard) N of a scaled-out deployment, from 0 to 255; the number is saved in "
	  "the store and cannot be changed later (default: 0)" },
	{ "for", "FILE",
	  "serve the SQLite store FILE to your local programs, without HTTP, and exit when idle; "
	  "libdtss normally starts dtssd with this option for you" },
	{ "config", "FILE", "read more settings from FILE, see dtssd.conf(5)" },
	{ "trace", "DIR",
	  "record the scheduler's inputs in DIR for a later replay; \"off\" records nothing (default: "
	  "PATH.trace for sqlite:PATH; off for other stores)" },
	{ "token-file", "FILE",
	  "require the bearer token in the first line of FILE; needed to listen on a "
	  "non-loopback address" },
	{ "tls-cert", "FILE", "use TLS on the port, with the PEM certificate chain in FILE" },
	{ "tls-key", "FILE", "read the certificate's private key from FILE" },
	{ "tls-client-ca", "FILE",
	  "accept client certificates signed by a CA in FILE; the certificate's common name selects the token whose rights the client gets" },
	{ "tls-ca", "FILE",
	  "verify other cells and Raft members with the CAs in FILE (default: $DTSS_CA, then the system's CAs)" },
	{ "open-loopback", NULL,
	  "if no token is configured, accept requests from all local users (default: only from root and the "
	  "user who runs dtssd; see dtssd(8) for how to admit a group)" },
	{ "log-format", "FORMAT", "log as text or json (default: text)" },
	{ "log-file", "FILE", "log to FILE and rotate it to FILE.old at 8 MiB (default: stderr)" },
};
const size_t settings_option_count = LENGTH(settings_options);

/* Keys of the file alone: numbers. */
static const struct limit {
	const char *name;
	size_t offset;
	size_t size;
	uint64_t min;
	uint64_t max;
} limits[] = {
	{ "tasks_max", LIMIT(sched.tasks_max), 1, 100000000 },
	{ "queue_tasks_max", LIMIT(sched.queue_tasks_max), 1, 100000000 },
	{ "workers_max", LIMIT(sched.workers_max), 1, 1000000 },
	{ "keys_max", LIMIT(sched.keys_max), 1, 100000000 },
	{ "queues_max", LIMIT(sched.queues_max), 1, 1000000 },
	{ "lease_ms", LIMIT(sched.lease_ms), 1000, DTSS_DURATION_MS_MAX },
	{ "heartbeat_ms", LIMIT(sched.heartbeat_ms), 100, DTSS_DURATION_MS_MAX },
	{ "suspicious_ms", LIMIT(sched.suspicious_ms), 100, DTSS_DURATION_MS_MAX },
	{ "offline_ms", LIMIT(sched.offline_ms), 100, DTSS_DURATION_MS_MAX },
	{ "kill_grace_ms", LIMIT(sched.kill_grace_ms), 1, DTSS_DURATION_MS_MAX },
	{ "placement_grace_ms", LIMIT(sched.placement_grace_ms), 1, DTSS_DURATION_MS_MAX },
	{ "key_ttl_ms", LIMIT(sched.key_ttl_ms), 1, DTSS_DURATION_MS_MAX },
	{ "worker_forget_ms", LIMIT(sched.worker_forget_ms), 1, DTSS_DURATION_MS_MAX },
	{ "ageing_ms", LIMIT(sched.ageing_ms), 0, DTSS_AGEING_MS_MAX },
	{ "reserve_ms", LIMIT(sched.reserve_ms), 0, DTSS_AGEING_MS_MAX },
	{ "away_ms", LIMIT(away_ms), 0, DTSS_DURATION_MS_MAX },
	{ "orphan_ms", LIMIT(sched.orphan_ms), 0, DTSS_DURATION_MS_MAX },
	{ "lead_ms", LIMIT(lead_ms), DTSS_LEAD_MS_MIN, LEAD_MS_MAX },
	{ "event_bytes_max", LIMIT(event_bytes_max), DTSS_EVENT_BYTES_MIN, JSON_INTEGER_MAX },
	{ "store_bytes_max", LIMIT(store_bytes_max), DTSS_REPLICATED_BYTES_MIN, JSON_INTEGER_MAX },
	{ "audit_bytes_max", LIMIT(audit_bytes_max), DTSS_AUDIT_BYTES_MIN, DTSS_AUDIT_BYTES_MAX },
	{ "trace_bytes_max", LIMIT(trace_bytes_max), DTSS_TRACE_BYTES_MIN, TRACE_BYTES_MAX },
	{ "http_head_ms", LIMIT(http.head_ms), 1, HTTP_MS_MAX },
	{ "http_body_ms", LIMIT(http.body_ms), 1, HTTP_MS_MAX },
	{ "http_body_ms_max", LIMIT(http.body_ms_max), 1, HTTP_MS_MAX },
	{ "http_idle_ms", LIMIT(http.idle_ms), 1, HTTP_MS_MAX },
	{ "http_write_ms", LIMIT(http.write_ms), 1, HTTP_MS_MAX },
	{ "http_connections_max", LIMIT(http.connections_max), 1, 1000000 },
	{ "http_address_connections_max", LIMIT(http.address_connections_max), 1, 1000000 },
	{ "http_requests_max", LIMIT(http.requests_max), 1, 1000000 },
	{ "grpc_streams_max", LIMIT(http.streams_max), 1, GRPC_STREAMS_MAX },
};

static const char *const placements[] = { "least_load", "round_robin", "pack" };

/* ---- one setting ---- */

/* The command line is read first: what it set stays. */
static const char *set_text(char **where, const char *value, int keep)
{
	if (keep && *where)
		return NULL;
	free(*where);
	*where = strdup(value);
	return *where ? NULL : "out of memory";
}

/* As an option it has no value, and means yes. */
static const char *set_yes(int *where, const char *value)
{
	int yes = !value || strcasecmp(value, "yes") == 0;

	*where |= yes;
	return yes || strcasecmp(value, "no") == 0 ? NULL : "expected yes or no";
}

/* A connection string may hold a password. Only a refusal that starts with "expected" is followed by the value. */
static int may_be_secret(const char *text)
{
	return strpbrk(text, "=@") != NULL;
}

static const char *set_store(struct settings *s, const char *value, int from_file)
{
	if (strcasecmp(value, "memory") == 0)
		return set_text(&s->store, "memory", from_file);
	if (store_raft_dir(value) && !store_raft_dir(value)[0])
		return "expected a directory after raft:";
	if ((strncasecmp(value, "sqlite:", 7) == 0 && value[7]) || store_type_of(value) != STORE_TYPE_LOCAL)
		return set_text(&s->store, value, from_file);
	return may_be_secret(value) ?
		       "a connection string must start with postgres:, postgresql://, redis:// or rediss://" :
		       "expected memory, sqlite:PATH, postgres:CONNINFO, redis://HOST or raft:DIR";
}

static const char *set_url(char **where, const char *value, int from_file)
{
	struct advertise parsed;
	const char *refusal = advertise_parse(&parsed, value);

	return refusal ? refusal : set_text(where, parsed.url, from_file);
}

static const char *set_tls(struct settings *s, const char *name, const char *value, int from_file)
{
	char **where = strcmp(name, "tls-cert") == 0 ? &s->tls.cert :
		       strcmp(name, "tls-key") == 0  ? &s->tls.key :
		       strcmp(name, "tls-ca") == 0   ? &s->tls_ca :
						       &s->tls.client_ca;

	return value[0] ? set_text(where, value, from_file) : "expected a file name";
}

static const char *set_cell(struct settings *s, const char *value, int from_file)
{
	const size_t len = strlen(value);

	if (len == 0 || len > 3 || strspn(value, "0123456789") != len || strtoul(value, NULL, 10) >= DTSS_CELLS_MAX)
		return "expected a number from 0 to 255";
	if (!from_file || !s->cell_set)
		s->sched.cell = strtoul(value, NULL, 10);
	s->cell_set |= !from_file;
	return NULL;
}

static const char *set_option(struct settings *s, const char *name, const char *value, int from_file)
{
	if (strcmp(name, "listen") == 0)
		return listen_is_address(value) ? set_text(&s->listen, value, from_file) :
						  "expected HOST:PORT with a port from 0 to 65535";
	if (strcmp(name, "store") == 0)
		return set_store(s, value, from_file);
	if (strcmp(name, "store-schema") == 0)
		return value[0] ? set_text(&s->store_schema, value, from_file) : "expected the name of a schema";
	if (strcmp(name, "state-dir") == 0)
		return value[0] ? set_text(&s->state_dir, value, from_file) : "expected a directory";
	if (strcmp(name, "advertise") == 0)
		return set_url(&s->advertise, value, from_file);
	if (strcmp(name, "join") == 0)
		return set_url(&s->join, value, from_file);
	if (strcmp(name, "join-token-file") == 0)
		return value[0] ? set_text(&s->join_token_file, value, from_file) : "expected a file name";
	if (strcmp(name, "cell") == 0)
		return set_cell(s, value, from_file);
	if (strcmp(name, "for") == 0)
		return from_file ? "this option is allowed only on the command line" :
		       value[0]  ? set_text(&s->file, value, 0) :
				   "expected a file name";
	if (strcmp(name, "token-file") == 0)
		return set_text(&s->token_file, value, from_file);
	if (strncmp(name, "tls-", 4) == 0)
		return set_tls(s, name, value, from_file);
	if (strcmp(name, "open-loopback") == 0)
		return set_yes(&s->open_loopback, value);
	if (strcmp(name, "log-file") == 0)
		return value[0] ? set_text(&s->log_file, value, from_file) : "expected a file name";
	if (strcmp(name, "trace") == 0)
		return !value[0] ? "expected a directory, or off" :
				   set_text(&s->trace, strcasecmp(value, "off") == 0 ? "off" : value, from_file);
	if (strcmp(name, "config") == 0)
		return from_file ? "a configuration file cannot include another one" : set_text(&s->config, value, 0);
	if (strcasecmp(value, "text") != 0 && strcasecmp(value, "json") != 0)
		return "expected text or json";
	if (!from_file || !s->log_format_set)
		s->log_format = strcasecmp(value, "json") == 0 ? LOG_JSON : LOG_TEXT;
	s->log_format_set |= !from_file;
	return NULL;
}

static const char *set_from_options(void *ctx, const char *name, const char *value)
{
	return set_option(ctx, name, value, 0);
}

static int set_placement(struct settings *s, const char *value)
{
	for (uint32_t i = 0; i < LENGTH(placements); i++) {
		if (strcasecmp(value, placements[i]) == 0) {
			s->sched.placement = i;
			return 0;
		}
	}
	return -1;
}

static int set_limit(struct settings *s, const struct limit *limit, const char *value)
{
	uint64_t number = strtoull(value, NULL, 10);
	uint32_t narrow = (uint32_t)number;
	char *where = (char *)s + limit->offset;

	if (!value[0] || strspn(value, "0123456789") != strlen(value) || strlen(value) > 18 || number < limit->min ||
	    number > limit->max)
		return -1;
	memcpy(where, limit->size == sizeof narrow ? (void *)&narrow : (void *)&number, limit->size);
	return 0;
}

/* ---- the file ---- */

static const char *const other_keys[] = { "placement", "hosts", "keep" };

#define OPTION_KEYS 19 /* settings_options */
#define KEYS (OPTION_KEYS + LENGTH(limits) + LENGTH(other_keys))

struct place {
	const char *file;
	int line;
	int lines[KEYS]; /* where each key stands; 0: nowhere yet */
};

_Static_assert(LENGTH(settings_options) == OPTION_KEYS, "each option is a key");

static const char *key_name(size_t i)
{
	if (i < OPTION_KEYS)
		return settings_options[i].name;
	i -= OPTION_KEYS;
	return i < LENGTH(limits) ? limits[i].name : other_keys[i - LENGTH(limits)];
}

static size_t key_index(const char *key)
{
	size_t i = 0;

	while (i < KEYS && !conf_key_is(key, key_name(i)))
		i++;
	return i;
}

/* The others concern one process: its sockets, its files, and how long it may hold the leader lease. */
int settings_is_cluster_wide(const char *key)
{
	size_t i = key_index(key);

	return i >= OPTION_KEYS && i < KEYS && strcmp(key, key_name(i)) == 0 && strncmp(key, "http_", 5) != 0 &&
	       strncmp(key, "grpc_", 5) != 0 && strcmp(key, "hosts") != 0 && strcmp(key, "lead_ms") != 0 &&
	       strcmp(key, "trace_bytes_max") != 0;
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

static int refuse_value(struct problem *p, const struct place *at, const char *key, const char *refusal,
			const char *value)
{
	char sentence[PROBLEM_SENTENCE_MAX];

	if (strncmp(refusal, "expected", strlen("expected")) != 0)
		return bad_value(p, at, key, refusal);
	snprintf(sentence, sizeof sentence, "%s, not \"%.80s\"", refusal, value);
	return bad_value(p, at, key, sentence);
}

static int unknown_key(struct problem *p, const struct place *at, const char *key)
{
	struct nearest near = { key, NULL, 0 };

	for (size_t i = 0; i < KEYS; i++)
		nearest_try(&near, key_name(i));
	if (near.best)
		return problem_set(p, DTSS_E_INVALID, "%s:%d: unknown key %s (did you mean %s?)", at->file, at->line,
				   key, near.best);
	return problem_set(p, DTSS_E_INVALID, "%s:%d: unknown key %s", at->file, at->line, key);
}

static int set_key(struct settings *s, const struct place *at, size_t i, const char *value, struct problem *p)
{
	char expected[PROBLEM_EXPECTED_MAX];
	const char *key = key_name(i);
	struct problem word;

	if (i < OPTION_KEYS) {
		const char *refusal = set_option(s, key, value, 1);

		return refusal ? refuse_value(p, at, key, refusal, value) : 0;
	}
	if (i - OPTION_KEYS < LENGTH(limits)) {
		const struct limit *limit = &limits[i - OPTION_KEYS];

		snprintf(expected, sizeof expected, "expected an integer from %llu to %llu",
			 (unsigned long long)limit->min, (unsigned long long)limit->max);
		return set_limit(s, limit, value) == 0 ? 0 : refuse_value(p, at, key, expected, value);
	}
	if (strcmp(key, "keep") == 0 && retention_check(value, &word) != 0)
		return bad_value(p, at, key, word.sentence);
	if (strcmp(key, "placement") != 0)
		return set_text(key[0] == 'h' ? &s->hosts : &s->keep, value, 0) ?
			       bad_value(p, at, key, "out of memory") :
			       0;
	return set_placement(s, value) == 0 ?
		       0 :
		       refuse_value(p, at, key, "expected least_load, round_robin or pack", value);
}

static void reset_key(struct settings *s, size_t i)
{
	struct settings defaults;

	settings_init(&defaults);
	if (i - OPTION_KEYS < LENGTH(limits)) {
		const struct limit *limit = &limits[i - OPTION_KEYS];

		memcpy((char *)s + limit->offset, (char *)&defaults + limit->offset, limit->size);
	} else if (strcmp(key_name(i), "keep") == 0) {
		free(s->keep);
		s->keep = NULL;
	} else {
		s->sched.placement = defaults.sched.placement;
	}
}

/* Also records the text of the value, which a member of a cluster writes to the store. */
static int set_cluster_key(struct settings *s, const struct place *at, size_t i, const char *value, struct problem *p)
{
	const struct dtss_setting *old = settings_given(s, key_name(i));
	struct dtss_setting *given = &s->given[old ? (size_t)(old - s->given) : s->given_count++];

	free((char *)given->value);
	*given = (struct dtss_setting){ key_name(i), NULL };
	if (strcasecmp(value, SETTING_DEFAULT) == 0) {
		reset_key(s, i);
		return 0;
	}
	given->value = strdup(value);
	return given->value ? set_key(s, at, i, value, p) : bad_value(p, at, key_name(i), "out of memory");
}

int settings_set(struct settings *s, const char *key, const char *value, struct problem *p)
{
	const struct place at = { .file = SETTINGS_OF_CLUSTER };

	return set_cluster_key(s, &at, key_index(key), value, p);
}

/* A path may contain any character. Elsewhere, a no-break space would silently become part of a host or queue name. */
static int check_characters(const struct place *at, const char *key, const char *text, struct problem *p)
{
	char name[SAVED_NAME_MAX];

	if (strcmp(key, "store") == 0 || strcmp(key, "trace") == 0 || strcmp(key, "state-dir") == 0 ||
	    strstr(key, "-file") || strncmp(key, "tls-", 4) == 0 || !saved_find_lookalike(text, strlen(text), name))
		return 0;
	return problem_set(p, DTSS_E_INVALID, "%s:%d: %s: unexpected %s; " SAVED_RETYPE, at->file, at->line, key, name);
}

static int read_line(struct settings *s, struct place *at, char *text, struct problem *p)
{
	struct conf_line line;
	const char *refusal = conf_line_read(text, &line);
	size_t i;

	if (refusal && strcmp(refusal, CONF_LINE_FORM) == 0)
		return problem_set(p, DTSS_E_INVALID, "%s:%d: %s, not \"%.64s\"", at->file, at->line, refusal,
				   line.key);
	if (refusal || !line.key)
		return refusal ? bad_value(p, at, line.key, refusal) : 0;
	i = key_index(line.key);
	if (check_characters(at, i == KEYS ? line.key : key_name(i), i == KEYS ? line.key : line.value, p) != 0)
		return DTSS_E_INVALID;
	if (i == KEYS)
		return unknown_key(p, at, line.key);
	if (at->lines[i]) /* one of both has no effect: nobody who wrote them wants that */
		fprintf(stderr, "dtssd: %s:%d: %s is also set on line %d; remove one of the two lines\n", at->file,
			at->line, key_name(i), at->lines[i]);
	at->lines[i] = at->line;
	return (settings_is_cluster_wide(key_name(i)) ? set_cluster_key : set_key)(s, at, i, line.value, p);
}

static int read_file(struct settings *s, struct problem *p)
{
	struct place at = { .file = s->config };
	char *text = NULL, *rest, *line;
	size_t len;
	int rc = saved_read(s->config, CONFIG_BYTES_MAX, &text, &len, p);

	rest = text;
	while (rc == 0 && (line = saved_line(&rest))) {
		at.line++;
		rc = read_line(s, &at, line, p);
	}
	free(text);
	return rc;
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
	const struct options options = {
		.program = "dtssd",
		.operands = "",
		.summary = "Run the libdtss scheduler: accept tasks over HTTP, store them and assign them to agents.",
		.defs = settings_options,
		.count = settings_option_count,
		.set = set_from_options,
		.ctx = s,
		.groups = help_groups,
		.examples = help_examples,
	};
	int rc;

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
	if ((s->config && (read_file(s, p) != 0 || settings_check(s, s->config, p) != 0)) || check_store(s, p) != 0 ||
	    check_tls(s, p) != 0)
		return -1 - OPTIONS_EXIT_USAGE;
	if (!s->listen && set_text(&s->listen, DEFAULT_LISTEN, 0))
		return -2;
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

static int tell_change(const char *key, int live)
{
	log_line(live ? LOG_INFO : LOG_WARNING, "%s has changed%s", key, live ? "" : "; restart dtssd to apply it");
	return 1;
}

static int adopt_text(const char *key, char **where, char **fresh, int live)
{
	char *old = *where;

	if (strcmp(old ? old : "", *fresh ? *fresh : "") == 0)
		return 0;
	if (live) {
		*where = *fresh;
		*fresh = old;
	}
	return tell_change(key, live);
}

static int adopt_limit(struct settings *s, const struct settings *fresh, const struct limit *limit)
{
	/* sockets and libmicrohttpd were told the others when they were opened; the engine and the store theirs */
	static const char *const lively[] = { "http_head_ms",      "http_body_ms", "http_body_ms_max",
					      "http_requests_max", "away_ms",      "audit_bytes_max" };
	char *old = (char *)s + limit->offset;
	const char *new = (const char *)fresh + limit->offset;
	int live = 0;

	if (memcmp(old, new, limit->size) == 0 ||
	    (store_type_of(s->store) != STORE_TYPE_LOCAL && settings_is_cluster_wide(limit->name)))
		return 0;
	for (size_t i = 0; i < LENGTH(lively); i++)
		live |= strcmp(limit->name, lively[i]) == 0;
	if (live)
		memcpy(old, new, limit->size);
	return tell_change(limit->name, live);
}

/* A member of a cluster applies these through the store. */
static int adopt_given(struct settings *s, struct settings *fresh)
{
	struct settings old = *s;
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
	memcpy(s->given, fresh->given, sizeof s->given);
	s->given_count = fresh->given_count;
	memcpy(fresh->given, old.given, sizeof old.given);
	fresh->given_count = old.given_count;
	return changes;
}

int settings_adopt(struct settings *s, struct settings *fresh)
{
	int tokens = s->token_file && fresh->token_file; /* whether there is one decides where it may listen */
	int tls = s->tls.cert && fresh->tls.cert;
	int changes =
		adopt_text("listen", &s->listen, &fresh->listen, 0) + adopt_text("store", &s->store, &fresh->store, 0) +
		adopt_text("store-schema", &s->store_schema, &fresh->store_schema, 0) +
		adopt_text("state-dir", &s->state_dir, &fresh->state_dir, 0) +
		adopt_text("advertise", &s->advertise, &fresh->advertise, 0) +
		adopt_text("tls-ca", &s->tls_ca, &fresh->tls_ca, 0) + adopt_text("trace", &s->trace, &fresh->trace, 0) +
		adopt_text("token-file", &s->token_file, &fresh->token_file, tokens) +
		adopt_text("tls-cert", &s->tls.cert, &fresh->tls.cert, tls) +
		adopt_text("tls-key", &s->tls.key, &fresh->tls.key, tls) +
		adopt_text("tls-client-ca", &s->tls.client_ca, &fresh->tls.client_ca, tls) +
		adopt_text("log-file", &s->log_file, &fresh->log_file, 0) +
		adopt_text("hosts", &s->hosts, &fresh->hosts, 1);
	int shared = store_type_of(s->store) != STORE_TYPE_LOCAL;

	changes += shared ? adopt_given(s, fresh) : adopt_text("keep", &s->keep, &fresh->keep, 1);
	if (s->log_format != fresh->log_format) {
		s->log_format = fresh->log_format;
		changes += tell_change("log-format", 1);
	}
	if (s->open_loopback != fresh->open_loopback)
		changes += tell_change("open-loopback", 0);
	if (s->sched.cell != fresh->sched.cell)
		changes += tell_change("cell", 0);
	if (!shared && s->sched.placement != fresh->sched.placement)
		changes += tell_change("placement", 0);
	for (size_t i = 0; i < LENGTH(limits); i++)
		changes += adopt_limit(s, fresh, &limits[i]);
	return changes;
}

void settings_fini(struct settings *s)
{
	free(s->listen);
	free(s->store);
	free(s->store_schema);
	free(s->state_dir);
	free(s->advertise);
	free(s->join);
	free(s->join_token_file);
	free(s->tls_ca);
	free(s->file);
	free(s->config);
	free(s->token_file);
	free(s->tls.cert);
	free(s->tls.key);
	free(s->tls.client_ca);
	free(s->log_file);
	free(s->hosts);
	free(s->keep);
	free(s->trace);
	for (size_t i = 0; i < s->given_count; i++)
		free((char *)s->given[i].value);
}
