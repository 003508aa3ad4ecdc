/* SPDX-License-Identifier: MIT */
#ifndef DTSS_READER_H
#define DTSS_READER_H

#include "dtss/client/refusal.h"
#include "dtss/workflow/keys.h"
#include "dtss/workflow/workflow.h"

/*
 * The parts of the workflow reader. Functions that return -1 or NULL have printed an error.
 *
 *	tree*.c          parse YAML or JSON into nodes
 *	keys.c           the table of keys, with the type and scope of each
 *	workflow.c       the structure of the file
 *	values.c         converts one value, by the type of its key, into members of a task
 *	parameters.c     declares, substitutes and exports parameters
 *	habits.c         refuses the syntax of other workflow tools
 *	trigger.c        supplies the variables of a schedule to a workflow that runs once
 *	script.c         chooses the interpreter of a script
 *	flow_task.c      conditions, joins, items and sensors
 *	workflow_task.c  combines the keys of one mapping, and a task's settings with the file's defaults
 *
 * The settings of a mapping are a JSON object with the members of a task. These members exist only in settings:
 */
#define SETTING_SCRIPT "script" /* a command that is a string */
#define SETTING_SHELL "shell"   /* an array of words */
#define SETTING_WORKER "on"     /* an array of tags */

#define IDENTIFIER "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789"

/* workflow.c: notes a mistake for which the file is refused once it has been read. code is as for refuse_request(). */
void workflow_refuse(struct workflow *w, const struct node *at, uint32_t code, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Applies "allow" of a task, or of the file's defaults, to the mistakes noted since the last call. */
void workflow_assign_refusals(struct workflow *w, const json_t *task);
/* Reports that the tasks do not fit into one request. Returns -1. */
int workflow_too_big(const struct workflow *w, const struct node *at);

/* values.c: stores the value of a key in empty settings. */
int workflow_value(struct workflow *w, const struct workflow_key *key, const struct node *value, json_t *settings);

/* parameters.c: reads "set", which may be NULL, and the values given on the command line. */
int parameters_read(struct workflow *w, const struct node *declared, json_t *given);
/* Notes a mistake if values of --set are too large for a schedule to record. */
void parameters_check_size(struct workflow *w);
/* Notes a mistake if the task's own variable hides a value of --set. */
void parameters_check_hidden(struct workflow *w, const struct node *at, const json_t *task);
enum text_use {
	TEXT_VALUE,   /* ${{ NAME }} is substituted */
	TEXT_WORD,    /* and so is a $NAME that is the whole text */
	TEXT_SCRIPT,  /* for a shell, which reads parameters from its environment */
	TEXT_PROGRAM, /* for another interpreter */
	TEXT_KEY      /* a name, which cannot use parameters */
};
/* Returns a scalar as a JSON string, with the parameters that its use allows. */
json_t *parameters_text(struct workflow *w, const struct node *n, enum text_use use);
/* Returns 1 if the text has the form $NAME. */
int parameters_is_whole(const char *text);
/* Makes the parameters available to a task's command and to its notify_run. Replaces members and does not modify them. */
int parameters_export(const struct workflow *w, const struct node *at, json_t *task);

/* habits.c: checks a scalar, and the indices of an array. */
void habits_check_text(struct workflow *w, const struct node *n, enum text_use use);
void habits_check_array(struct workflow *w, const struct node *n, const char *indices);
/* Each returns 1 if argument i of the command needs a shell, because the program would silently take it as a file name. */
int habits_is_substitution(const json_t *argv, size_t i);
int habits_is_wildcard(const json_t *argv, size_t i);
/* The refusal of such an argument, which is the operand of this format. */
#define HABITS_UNEXPANDED "\"%.64s\" stays literal, because no shell reads the command; "

/*
 * trigger.c: gives the tasks the variables of a schedule's run, and notes a mistake for each that is needed but has no value.
 * If inherits is 1, values may come from the caller's environment.
 */
int trigger_supply(struct workflow *w, int inherits);

/* script.c: returns the position of the script in a command such as [sh, -c, SCRIPT], or 0. */
size_t script_position(const json_t *argv);
/* Returns 1 if a shell without pipefail would ignore the failure of a command in one of the script's pipes. */
int script_has_unchecked_pipe(const char *script);
/* The warning about such a script. */
#define SCRIPT_UNCHECKED_PIPE                                                                                          \
	"a pipe has the status of its last command, even if another one fails; run the script with bash -eo pipefail -c"
/* Returns the words of a command line that has no quotes. */
json_t *script_words(const char *text, size_t len);
/* Returns the command that runs a script. shell may be NULL. */
json_t *script_command(struct workflow *w, const struct node *script, const json_t *shell);
int script_has_shebang(const char *text);
/* Returns a script for /bin/sh that runs the command. */
json_t *script_for_sh(const json_t *argv);
/* Writes the text as one word for a shell. */
void script_quote(FILE *out, const char *text);

/* flow_task.c: rejects an empty value of a key of dtss_flow(7). */
int flow_check_value(const struct workflow *w, const struct workflow_key *key, const struct node *value);
/* Resolves these keys in a task's settings. command is the value of run or until, or else the definition. */
int flow_resolve(struct workflow *w, const struct node *definition, const struct node *command, int is_final,
		 json_t *task);
/* Returns the value of a task's key, or else its definition. */
const struct node *workflow_place(const struct workflow *w, size_t task, const char *key);

/* workflow_task.c: reads the task settings of a mapping, which is the file or a task. */
json_t *task_settings_read(struct workflow *w, const struct node *map, unsigned scope);
/* Returns defaults overridden by own. */
json_t *task_settings_merge(const json_t *defaults, const json_t *own);
/* Removes a default for arrays or debouncing from the other tasks. If no task can use it, it stays and causes an error. */
void task_settings_narrow(const struct workflow *w, const json_t *defaults);
/* Rejects container options in the file's defaults if no task has an image. */
int task_settings_check_used(const struct workflow *w, const json_t *defaults);
/* Removes the submitter's directory from the tasks that have or receive files. */
void workflow_detach_tasks(const struct workflow *w, int keeps_env);
/* Resolves the key "shared" and its defaults, once all tasks are read. */
int workflow_share_tasks(const struct workflow *w, const struct cli *cli);
/* Appends a task to w->tasks. */
int workflow_add_task(struct workflow *w, const char *name, const struct node *definition, const json_t *defaults,
		      int is_final);

#endif
