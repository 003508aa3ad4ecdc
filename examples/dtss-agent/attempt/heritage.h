/* SPDX-License-Identifier: MIT */
#ifndef AGENT_HERITAGE_H
#define AGENT_HERITAGE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <dtss.h>
#include "common/text.h"
#include "dtss-agent/exec/account.h"
#include "dtss-agent/net/post.h"

/*
 * The results of the tasks that an attempt's task waited for, and the place of the agent's own where they are:
 *
 *	POST .../result, for some at a time ──► PLACE/results/17, and a link to it by its task's name
 *	                                        PLACE/results/42/7 for each index of an array, page by page
 *	                                        PLACE/result is for what the attempt leaves itself
 *
 * All of it is the agent's until the process begins: no other task of the same user can put a link where we write. From then
 * on it is the user's, and we write nothing there.
 */
struct heritage_part {
	uint64_t task;
	size_t page; /* The first page of an array says how many there are; the others are then added as parts. */
	size_t skip; /* indices of the page that earlier responses have covered */
	char *name;  /* of a task that left something */
};

struct heritage_ask {
	struct post post;
	size_t part;
	int open; /* it has no answer yet */
};

struct heritage {
	char *place;                 /* NULL: the scheduler keeps no results */
	struct heritage_part *parts; /* what is to be fetched */
	size_t count;
	size_t asked; /* so many were, or are being asked for */
	size_t answered;
	uint64_t final_task;       /* the attempt's own task, if it gets the outcome of its group; else 0 */
	json_t *outcome;           /* that outcome, as environment variables */
	struct text sources;       /* the IDs of the dependencies that declare artifacts, as uint64_t */
	uint64_t incomplete;       /* an array with missing results, because of which all are withheld; or 0 */
	int made;                  /* the place is there */
	int err;                   /* why it cannot be had */
	char outage[160];          /* why the scheduler did not provide it; "": err is of this machine */
	int is_lost;               /* 1: the scheduler no longer has it, so waiting would not help */
	int own;                   /* a descriptor of PLACE/results; -1: there is none */
	struct heritage_ask *asks; /* HERITAGE_ASKS; NULL: it waited for none */
	size_t parallel;           /* how many of those are used */
	size_t held_back;          /* how many fewer are used, because requests have failed */
	uint64_t task;             /* of the attempt, for the log */
	uint64_t moved_ns;         /* of the last answer; 0: not yet begun */
	uint64_t retry_ns;         /* not before */
	uint32_t failures;         /* in a row */
};

/* The format of the reason why the results are withheld. Its argument is the array's ID. */
#define HERITAGE_INCOMPLETE_TEXT                                                                                       \
	"results of array %llu are missing (too many indices, removed ones, or other items); see dtss_results(7)"

/* 0, or a positive errno. */
int heritage_init(struct heritage *h, const char *dir, uint64_t fence, const struct dtss_task_spec *spec);
/* Also fetches the outcome of the task's group. Returns 0 or a positive errno. */
int heritage_want_outcome(struct heritage *h, uint64_t task);
/* Goes, with the place. */
void heritage_fini(struct heritage *h, struct post_client *client);
/* Asks for what is still missing; *ret_again_ns is when to call it again without other news. */
void heritage_step(struct heritage *h, const struct account *account, struct post_client *client, const char *path,
		   uint64_t now_ns, uint64_t *ret_again_ns);
/* 1: the process may begin, or there is an error. */
int heritage_ready(const struct heritage *h);
/* Its place is there, and still ours. 0, or a positive errno. */
int heritage_make(struct heritage *h);
/* Before it does: everything becomes the user's. 0, or a positive errno with a sentence in detail. */
int heritage_give(struct heritage *h, const struct account *account, char detail[DTSS_DETAIL_LEN_MAX + 1]);

#endif
