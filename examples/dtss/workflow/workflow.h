/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WORKFLOW_H
#define DTSS_WORKFLOW_H

#include "dtss/base/cli.h"
#include "dtss/workflow/tree.h"

/*
 * A workflow file, as dtss_workflow(5) describes it, resolved into the tasks of a request. Functions that return -1 have
 * printed an error. See reader.h for the parts of the reader.
 */
struct workflow {
	const char *path; /* for messages */
	char *text;
	struct tree tree;
	const char *name;         /* the base of its groups' names */
	json_t *description;      /* a string, or NULL */
	json_t *renamed_from;     /* likewise */
	json_t *schedule;         /* the members of a schedule that the file sets, or NULL */
	int is_deployed;          /* 1: the tasks must take nothing from the caller's directory or environment. */
	json_t *tasks;            /* an array of objects in the order of the file, followed by the final tasks */
	json_t *ordered;          /* the same objects, each after its dependencies */
	const struct node **said; /* the definition of each task */
	int has_last;             /* the number of final tasks, such as finally */
	json_t *parameters;       /* their values, by name */
	json_t *exported;         /* the parameters that are also environment variables */
	json_t *fixed;            /* its names are the parameters that have a use besides their variable */
	const json_t *saved;      /* the values that an earlier --set gave a schedule, or NULL */
	json_t *caller;           /* the members that come from the command line and the current directory */
	json_t *env;              /* the variables of --env, which override those of the file, or NULL */
	const json_t *given;      /* the values of --set, or NULL */
	json_t *defaults;         /* the settings that the command line and the top level give every task */
	json_t *suspected;        /* the mistakes that belong to no task yet: a line and a code, by message */
	json_t *refusals;         /* the same for the mistakes that their task does not allow */
	size_t bytes;             /* of the tasks as JSON */
	size_t substituted;       /* bytes that parameter references have added */
};

/*
 * Reads the text, which it takes over, with the parameters of --set. The members of cli->task are defaults for every task.
 * A parameter that --set omits takes its value from the member "saved" of cli->set, if that has one.
 * Call workflow_fini() whatever the result.
 */
int workflow_read(struct cli *cli, const char *path, char *text, size_t len, struct workflow *ret);
void workflow_fini(struct workflow *w);
/* Returns 1 if the text is a workflow, and 0 if it is empty or holds plain JSON tasks. */
int workflow_is(const char *text);
/* Prints an error with its location, as in "etl.yaml:7: ...". Returns -1. */
int workflow_wrong(const struct workflow *w, const struct node *at, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* parameters.c: returns the parameters as the HTTP API takes them, or NULL if they exceed its limits. */
json_t *workflow_parameters(const struct workflow *w);

/* heading.c: prints the description and the schedule, if the file has them, as lines that start with the prefix. */
void workflow_print_heading(const struct workflow *w, const char *prefix);

/* workflow_after.c: resolves the names of dependencies, has the library check the graph, and sets w->ordered. */
int workflow_after(struct workflow *w);

/* workflow_submit.c: reports what the scheduler would reject, with line numbers. */
int workflow_check(const struct workflow *w);
/* Puts the tasks into that group, and gives each its idempotency key. */
int workflow_group(const struct workflow *w, const char *group);
/* Does everything that workflow_submit() does before it sends the tasks. key may be NULL. */
int workflow_preview(const struct workflow *w, const char *key);
int workflow_submit(struct cli *cli, struct call *call, struct workflow *w, const char *key);

#endif
