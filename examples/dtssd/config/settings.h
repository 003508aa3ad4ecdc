/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SETTINGS_H
#define DTSSD_SETTINGS_H

#include <dtss.h>
#include "common/log.h"
#include "common/options.h"
#include "common/problem.h"
#include "dtssd/http/connection.h"
#include "dtssd/tls/credentials.h"

#define SETTING_DEFAULT "default" /* as the value of a cluster-wide key */
#define SETTINGS_OF_CLUSTER "the cluster's settings"
#define SETTINGS_OPTIONS_MAX 40 /* command-line options */

/* A line of the configuration file that has no effect, because its key was given a different value elsewhere. */
struct settings_override {
	const char *key;
	int line;
	int is_pinned; /* The value in use comes from the pinned file, not from an option. */
};

/* What the command line and the configuration file say. Strings are owned. */
struct settings {
	char *listen; /* "HOST:PORT" */
	char *store;  /* "memory", "sqlite:PATH", or see store_address.h; NULL: in the state directory */
	char *default_listen;
	char *default_store;
	char *pinned; /* a file that overrides listen and store of the configuration file; it may be missing */
	char *store_schema;
	char *state_dir;          /* of a replica; NULL: the default */
	uint64_t store_bytes_max; /* The store reads it from the cluster settings. */
	char *advertise;
	char advertise_host[DTSS_MEMBER_URL_MAX + 1]; /* replaces a default host that the certificate lacks; "": none */
	char *join;                                   /* the URL of a Raft member */
	char *join_token_file;
	uint64_t lead_ms; /* 0: the default */
	char *file;       /* it serves that one, without HTTP; NULL: it does not */
	char *config;
	char *token_file;
	struct credential_files tls; /* cert is NULL: the port is plain */
	char *own_agent;
	int allow_plaintext;
	int open_loopback;
	int paused;
	int require_store; /* A missing SQLite file is an error. */
	int create_store;  /* It exits once the store exists. */
	int check;         /* It exits once it has checked the settings and the Redis server. */
	enum log_format log_format;
	int log_format_set;       /* on the command line */
	char *log_file;           /* NULL: stderr */
	char *trace;              /* "off", a directory; NULL: beside the database */
	uint64_t trace_bytes_max; /* 0: the default */
	uint64_t tasks_bytes_max; /* 0: it follows from this machine's memory */
	uint64_t audit_bytes_max; /* 0: the default */
	uint64_t event_bytes_max; /* 0: the store's default */
	char *files;              /* a directory or s3://BUCKET/PREFIX; NULL: beside the database */
	uint64_t files_bytes_max; /* 0: the default */
	char *hosts;              /* names with commas between them */
	char *origins;            /* likewise */
	char *notify_run;         /* for schedules without a notification command; NULL: none */
	uint64_t away_ms;         /* how long agents are left their work when it goes in good order */
	uint64_t long_job_ms;     /* the age at which an attempt gets an extended lease; 0: never */
	char *keep;               /* retention.h; NULL: the default */
	uint64_t run_age_ms;      /* 0: the default */
	uint64_t run_count_max;   /* 0: the default */
	struct http_limits http;
	struct dtss_config sched;
	int cell_set; /* sched.cell was given on the command line */
	int in_file;  /* The command line has been read, and the setters now get the values of the file. */
	struct dtss_setting
		given[DTSS_SETTINGS_MAX]; /* the cluster-wide keys that were set; a NULL value is the default */
	size_t given_count;
	struct settings_override overrides[SETTINGS_OPTIONS_MAX];
	size_t override_count;
};

/* Sets all defaults. */
void settings_init(struct settings *s);
/* Returns 1 for a key whose value all members of a cluster share. */
int settings_is_cluster_wide(const char *name);
/* Sets such a key. Returns 0, or the problem. */
int settings_set(struct settings *s, const char *key, const char *value, struct problem *p);
/* Sets such a key to the value that the store has saved, so that it does not count as given. Returns 0, or the problem. */
int settings_inherit(struct settings *s, const char *key, const char *value, struct problem *p);
/* Returns NULL unless that cluster-wide key was set. */
const struct dtss_setting *settings_given(const struct settings *s, const char *key);
/* Checks that the values go together. The error message starts with origin. */
int settings_check(const struct settings *s, const char *origin, struct problem *p);
/* Reads the command line, the pinned file, the configuration file and the defaults, in descending order of precedence.
 * Returns as options_parse() does: below zero, the program ends. */
int settings_read(struct settings *settings, int argc, char **argv);
/* The same once more into a zeroed one, which is given back with settings_fini() in any case. 0, or the problem. */
int settings_again(struct settings *fresh, int argc, char **argv, struct problem *p);
/* Logs a warning for each overridden line. The warnings show no values, because a value may contain a password. */
void settings_log_overrides(const struct settings *s);
/* Logs what is different, and takes over what can change while it runs: so many changes. */
int settings_adopt(struct settings *settings, struct settings *fresh);
void settings_fini(struct settings *settings);

#endif
