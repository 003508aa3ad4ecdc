/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WORKFLOW_H
#define DTSS_WORKFLOW_H

#include "dtss/cli.h"
#include "dtss/workflow/tree.h"

/*
 * A workflow as somebody writes it, see dtss_workflow(5):
 *
 *	text ──► tree ──► tasks, as a request has them, each with its name; whom they wait for is known, and no cycle among them
 */
struct workflow {
	const char *path; /* for people: where it was read from */
	char *text;
	struct tree tree;
	const char *name; /* what its groups are called after */
	json_t *tasks;    /* an array of objects, in the order of the file; the last one is finally, if there is one */
	json_t *ordered;  /* the same, each behind those that it waits for */
	const struct node **said; /* where each stands */
	int has_last;
};

/* From the text of that file, which it takes over, with the values of --set. 0, or -1: told. To be ended in any case. */
int workflow_read(struct cli *cli, const char *path, char *text, size_t len, struct workflow *ret);
void workflow_fini(struct workflow *w);
/* 1: the text is one, and not the tasks in JSON that were there before workflows. */
int workflow_is(const char *text);
/* Says what is wrong at that place: "etl.yaml:7: …". -1. */
int workflow_wrong(const struct workflow *w, const struct node *at, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* workflow_task.c: what one of them says, into an object as a request has it; what it leaves open is that of common. */
int workflow_task(const struct workflow *w, const struct node *said, const json_t *set, json_t *task);
/* A member that holds for all tasks. */
int workflow_member(const struct workflow *w, const struct node *key, const struct node *value, const json_t *set,
		    json_t *task);

/* workflow_after.c: whom they wait for, by their names. 0, or -1: told. */
int workflow_after(struct workflow *w);
/* Whom that element of after names: the words in front of it are skipped. */
const char *workflow_awaited(const json_t *element);

/* workflow_submit.c: tells what the scheduler would refuse, with its line. 0, or -1. */
int workflow_check(const struct workflow *w);
/* They are that group, and each has its key. 0, or -1. */
int workflow_group(const struct workflow *w, const char *group);
int workflow_submit(struct cli *cli, struct call *call, struct workflow *w, const char *key);

#endif
