/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLI_H
#define DTSS_CLI_H

#include <curl/curl.h>
#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include "common/clock.h"
#include "common/files.h"
#include "common/json/json.h"
#include "common/sharing/near.h"
#include "common/options.h"
#include "common/output.h"
#include "dtss/base/bounds.h"

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

enum cli_exit {
	CLI_OK = 0,
	CLI_FAILED = 1,
	CLI_USAGE = OPTIONS_EXIT_USAGE,
	CLI_NOT_RUN = 125, /* these as env(1) and a shell have them */
	CLI_NOT_STARTED = 126,
	CLI_NOT_FOUND = 127,
	CLI_SIGNAL = 128 /* plus its number */
};

struct column;

/* Some columns of a list of tasks, see columns.h. */
struct columns {
	const struct column *all[COLUMNS_MAX];
	int descending[COLUMNS_MAX]; /* when it is sorted by them */
	size_t count;
};

/* What one command line says. Strings are those of argv and of the environment. */
struct cli {
	const struct command *command;
	const struct command_table *table;
	char program[32];  /* "dtss schedule add", for messages */
	const char *url;   /* the address or list, for messages; requests go to members_url() */
	const char *named; /* what says so: an option or a variable; NULL: nothing does */
	char own_url[URL_LEN_MAX];
	const char *path; /* of a store that programs share; NULL: none */
	struct near near; /* the server of that store */
	const char *token_file;
	struct token token;
	int overrides_own_token;    /* 1: token is from DTSS_TOKEN, although the scheduler is that of dtss up */
	struct dtss_tls_config tls; /* from the options; address_find() applies the environment */
	struct curl_slist
		*headers[3]; /* for a body of JSON, for NDJSON, for bytes; with only_cell, its header comes first */
	int terminal;        /* stdout is one */
	int colour;
	char affinity[sizeof "Dtss-Affinity: directory " + DTSS_NAME_LEN_MAX]; /* that header; empty: none */
	char relative_path[64]; /* the argument for which the header requires the directory, for messages */
	int advisory; /* 1: The requests only serve a hint, so a missing cell does not make the command fail. */
	/* options */
	json_t *task;           /* of run, submit and schedule: what they say of it */
	json_t *schedule;       /* likewise */
	json_t *set;            /* of a workflow: its values by name */
	json_t *given;          /* the options on the command line, with their last values; also "--" */
	json_t *unset;          /* of schedule edit: the options that were given empty, as its names; NULL: none */
	struct problem problem; /* what is wrong with what they say */
	struct {
		const char *name;
		const char *value;
	} filters[FILTERS_MAX]; /* see filter.h */
	size_t filter_count;
	struct columns columns; /* of ls: to show; and to sort by */
	struct columns sort;
	const char *file;
	const char *lines;      /* likewise, of commands for a shell */
	const char *key;        /* of signal and send */
	const char *only_cell;  /* the only cell to ask; NULL: all */
	const char *check;      /* of rehearse */
	const char *to;         /* the directory for artifacts; NULL: list them */
	const char *older_than; /* of store gc */
	uint64_t limit;         /* 0: none was given */
	uint64_t timeout_ms;    /* of drain --wait; 0: none */
	uint64_t attempt;
	uint64_t tail;      /* lines of a log; 0: all */
	const char *at;     /* of why: the position of an event; NULL: now */
	const char *source; /* of schedule import: the name of the crontab; NULL: its path */
	int json;
	int args;      /* of show */
	int take_over; /* of store gc */
	int json_lines;
	int retried; /* of ls: what was retried, too */
	int indices; /* likewise, the indices of arrays */
	int follow;
	int wait;
	int dry_run;
	int detach; /* --detach */
	int all;
	int mine;
	int force;
	int previous;
	int yes; /* it is meant */
	int from_stderr;
	int new_tasks; /* of logs */
	int no_input;
	int keep; /* of step: what the command prints */
	int no_env;
	int anywhere;
	int dot;
	int skipped; /* of runs */
	int stale;   /* of runs and rerun */
	int failed;  /* of rerun, as the next */
	int latest;
	int upstream;
	int cancel; /* of schedule backfill */
	int prune;  /* of schedule import, as the next two */
	int system;
	const char *store;
	const char *store_schema;
	const char *on; /* of submit: --on-each */
	struct {
		char option[32]; /* "--slots" */
		const char *value;
		unsigned flags; /* enum up_flag */
	} up[UP_OPTIONS_MAX];   /* of up: what it hands on */
	size_t up_count;
	size_t up_given; /* so many of them by this command line, the others by those before */
	int defaults;    /* nothing of before holds */
	int install, uninstall;
	struct {
		const char *zone; /* NULL: that of this machine */
		const char *from; /* NULL: now */
		const char *to;
		uint64_t count; /* 0: some */
		uint32_t rules;
	} cron;
	struct {
		int list, remove, read_only, accept, drop;
	} outbox;
	struct {
		const char *numbers; /* of queue set */
		const char *token_file, *own_url;
	} cell;
	struct {
		uint32_t port; /* 0: not given */
		int start;
		const char *files;
	} init; /* of cluster init */
	struct {
		const char *args, *steps; /* The other changes are in task and set. */
	} retry;
	struct {
		const char *task_key, *queue; /* of the recipient */
	} send;
	struct task_set *waited; /* of submit --wait: what was submitted; or NULL */
	/* operands */
	char **operands;
	int operand_count;
};

/* The properties of a command that shared code acts on. The bits from 1 << 24 belong to enum up_flag. */
enum command_flag {
	COMMAND_LOCAL = 1,             /* It needs no scheduler's address. */
	COMMAND_ADDS_WORK = 2,         /* It may create the store that --path names. */
	COMMAND_SELECTS = 4,           /* It selects tasks by ID, by group or with the filter options. */
	COMMAND_CHANGES_TASKS = 8,     /* It takes --all and --dry-run, and no schedule's name in place of an ID. */
	COMMAND_LAST_RUN = 16,         /* The name of a workflow schedule stands for the group of its last run. */
	COMMAND_EXPLAINS = 32,         /* It warns if no worker can trigger the schedule that an operand names. */
	COMMAND_WRAPS = 64,            /* It exits with its operand's status, so its own errors are CLI_NOT_RUN. */
	COMMAND_EDITS = 128,           /* It changes a stored definition; an empty value restores the default. */
	COMMAND_RUNS_WORKFLOW = 256,   /* It runs a workflow file once, without a schedule. */
	COMMAND_NO_REHEARSAL = 512,    /* It is refused in a rehearsal although it is local. */
	COMMAND_CHECKS_STORE = 1024,   /* It only verifies a store, which its operand may name. */
	COMMAND_RESTORES_STORE = 2048, /* It replaces a store, whose directory it creates if necessary. */
	COMMAND_NEEDS_ID = 4096,       /* It takes no schedule's name in place of an ID. */
	COMMAND_DEPLOYS = 8192,        /* Its tasks take nothing from the caller's directory or environment. */
	COMMAND_SETS_PRIORITY = 16384, /* Its last operand is a priority, and the others cannot name groups. */
	COMMAND_TAKES_RUN = 32768,     /* Its operand may name a run in place of a task. */
	COMMAND_SERIAL = 65536,        /* It asks about one task at a time. */
	COMMAND_NEEDS_LINUX = 1 << 17  /* A portable build refuses it. */
};

struct command {
	const char *name;
	const char *operands; /* for the help */
	const char *summary;  /* a list of commands has its first line alone */
	int operands_min;
	int operands_max;
	int (*run)(struct cli *cli); /* the exit status */
	/* The rest is optional. */
	unsigned flags;                    /* enum command_flag */
	const struct option_group *groups; /* NULL: the flags select them */
	const struct option_help *helps;
	const char *(*advise)(const char *option); /* see struct options */
	int (*is_offline)(const struct cli *cli);  /* Returns 1 if this call needs no scheduler. */
	/* Returns 1 if it has taken the first word as a name. Such a command also chooses a name if none is given. */
	int (*take_name)(struct cli *cli, char **words, int count);
	const char *operation; /* the last segment of its route, if several commands share the function run */
	const struct task_operation *task_operation; /* for command_task_verb() */
	const char *after_restore;                   /* the advice if the store is replaced while the command runs */
};

extern const struct command commands[];
extern const size_t command_count;
const struct command *command_find(const char *name);
/* Returns 1 for an option that every command takes. */
int option_is_global(const struct option_def *def);
/* The options of a command; NULL: of dtss itself. Gives how many. */
size_t command_options(const struct command *command, struct option_def defs[COMMAND_OPTIONS_MAX]);
/* The field that an option of its command says, and of which object; NULL: it says something else. */
const struct json_field *command_field(const struct cli *cli, const char *option, json_t **ret_object);
/* Calls an option's setter, and rejects a value that would silently replace that of an earlier option. */
const char *option_set_once(const struct option_arg *arg);

/*
 * The tables of commands and options are in the top directory, because they refer to all folders. Code in a folder reads them
 * through cli->table, which main() sets. The lookups have no side effects, and what they return is static.
 */
struct command_table {
	const struct command *(*find)(const char *name); /* command_find() */
	size_t (*options)(const struct command *command,
			  struct option_def defs[COMMAND_OPTIONS_MAX]); /* command_options() */
	const struct json_field *(*field)(const struct cli *cli, const char *option,
					  json_t **ret_object); /* command_field() */
};

int command_run(struct cli *cli);
int command_submit(struct cli *cli);
int command_ls(struct cli *cli);
int command_errors(struct cli *cli);
int command_show(struct cli *cli);
int command_logs(struct cli *cli);
int command_result(struct cli *cli);
int command_artifacts(struct cli *cli);
int command_step(struct cli *cli);
int command_progress(struct cli *cli);
int command_wait(struct cli *cli);
int command_why(struct cli *cli);
int command_eta(struct cli *cli);
int command_what_if(struct cli *cli);
int command_task_verb(struct cli *cli);   /* cancel, retry, hold, release */
int command_worker_verb(struct cli *cli); /* drain, cordon, uncordon */
int command_drain(struct cli *cli);
int command_workers(struct cli *cli);
const char *worker_status_text(const json_t *worker, char *buf, size_t cap); /* such as "online,draining" */
int command_stats(struct cli *cli);
int command_events(struct cli *cli);
int command_top(struct cli *cli);
int command_cluster_status(struct cli *cli);
int command_audit(struct cli *cli);
int command_usage(struct cli *cli);
int command_states(struct cli *cli);
int command_cron(struct cli *cli);
int command_schedule_add(struct cli *cli);
int command_schedule_edit(struct cli *cli);
const char *schedule_unset(struct cli *cli, const char *option); /* NULL, or why not */
int command_schedule_ls(struct cli *cli);
int command_schedule_show(struct cli *cli);
int command_schedule_verb(struct cli *cli); /* pause, resume, rm */
int command_schedule_fire(struct cli *cli);
int command_schedule_backfill(struct cli *cli);
int command_signal(struct cli *cli);
const char *signal_set_key(const struct option_arg *arg);
int signal_is_offline(const struct cli *cli);
int command_outbox(struct cli *cli);
int command_schedule_import(struct cli *cli);
int command_apply(struct cli *cli);
int command_runs(struct cli *cli);
int command_rerun(struct cli *cli);
int command_mark(struct cli *cli);
int command_priority(struct cli *cli);
int command_send(struct cli *cli);
int command_timeout(struct cli *cli);
int command_graph(struct cli *cli);
int graph_is_file(const char *operand);
int command_rehearse(struct cli *cli);
int command_group_ls(struct cli *cli);
int command_group_close(struct cli *cli);
int command_store(struct cli *cli); /* backup, restore, check */
int command_store_copy(struct cli *cli);
int command_store_reopen(struct cli *cli);
int command_store_gc(struct cli *cli);
int command_token_create(struct cli *cli);
int command_token_ls(struct cli *cli);
int command_token_rotate(struct cli *cli);
int command_token_revoke(struct cli *cli);
int command_ui(struct cli *cli);
int command_up(struct cli *cli);
int command_down(struct cli *cli);

struct call;
/* Asks that of every operand, whatever became of the others: the status is the worst. answered: without --json. */
int each_task(struct cli *cli, const char *method, const char *verb,
	      int (*answered)(struct cli *cli, json_int_t id, const struct call *call));

/* "dtss: sentence" on stderr, fit for a terminal whatever strangers have put into it. */
void say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
int out_of_memory(void); /* Prints that error and returns -1. */
/* On a line of its own. */
void print_json(const json_t *value);
/* Its members, one a line. */
void print_members(const json_t *object);
/* The task that an operand names, by its id; or, for a command that only looks, by the schedule whose last one it is. 0: told. */
json_int_t operand_id(struct cli *cli, const char *text);

#endif
