/* SPDX-License-Identifier: MIT */
#ifndef DTSS_KEYS_H
#define DTSS_KEYS_H

#include "common/json/json.h"

/* The keys of a workflow file. The reader, the hints for unknown keys and the JSON Schema all use this one table. */
enum key_type {
	/* the structure of the file */
	KEY_TASKS,
	KEY_NAME,
	KEY_PARAMETERS,
	KEY_DESCRIPTION,
	KEY_SCHEDULE,
	KEY_FINAL_TASK, /* a task that is named after its key and waits for all tasks under "tasks" */
	/* the settings of a task */
	KEY_COMMAND,      /* a script, or a program and its arguments */
	KEY_SHELL,        /* a program and its arguments, in one string or in a list */
	KEY_SCRIPT,       /* a script for /bin/sh */
	KEY_DEPENDENCIES, /* one name or a list of names */
	KEY_FORMER,       /* a task's former names; at the top level, that of the workflow */
	KEY_SOURCE,       /* one name */
	KEY_CONDITION,    /* a script, true or false */
	KEY_RUN,          /* the name of a schedule, or a mapping that selects one of its runs */
	KEY_FLAG,         /* true or false */
	KEY_SINGLE,       /* the value of an option of dtss run */
	KEY_WORKER,       /* like KEY_SINGLE; it becomes a tag, but a task's value replaces the file's */
	KEY_JOINED,       /* the value of an option, or a list of its comma-separated parts */
	KEY_REPEATED,     /* the value of a repeatable option, or a list of values */
	KEY_MEMBER        /* a member of a task in the HTTP API, with the type that it has there */
};

/* Where a key may appear. A key with no scope is assigned by the workflow. */
enum key_scope { KEY_IN_FILE = 1, KEY_IN_TASK = 2, KEY_ANYWHERE = 3 };

struct workflow_key {
	const char *name; /* A dash and an underscore are interchangeable. */
	enum key_type type;
	unsigned scope;
	const char *about;
	const struct json_field *option; /* the option of this name, or NULL */
	const struct json_field *member; /* the member of this name, or NULL */
};

/* Returns the table, which ends with an entry without a name. */
const struct workflow_key *workflow_keys(void);
int workflow_key_equal(const char *a, const char *b);
/* Returns NULL if there is no such key. */
const struct workflow_key *workflow_key_find(const char *name);
/* Writes advice to follow 'unknown key "NAME"', or an empty string. Returns the key that was probably meant, or "". */
const char *workflow_key_hint(const char *name, unsigned scope, char *buf, size_t cap);
/* Returns 1 for a top-level key that is there for anchors or for other tools. */
int workflow_key_is_extension(const char *name);
/* schema.c: returns the JSON Schema of a workflow file. */
json_t *workflow_schema(void);
struct cli;
int command_schema(struct cli *cli);

#endif
