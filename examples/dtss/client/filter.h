/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FILTER_H
#define DTSS_FILTER_H

#include "dtss/base/cli.h"

/*
 * Which tasks a command is about: ids, or filters. They are the same for every command that takes them, and go to the
 * scheduler as they are: it knows best what is wrong with one.
 */
#define FILTER_RETRY_STATES "failed,expired,quarantined" /* A retry means these unless others are named. */

/* Takes one for cli. NULL, or what is wrong with it. */
const char *filter_set(struct cli *cli, const char *name, const char *value);
/* As it was given; NULL: it was not. */
const char *filter_value(const struct cli *cli, const char *name);
/* 1: there is one for states, and it names none but these: " failed quarantined ". */
int filter_states(const struct cli *cli, const char *among);
/* Returns 1 if a filter selects tasks by their error. */
int filter_is_by_error(const struct cli *cli);
/* What ended badly and was retried is dealt with: without --retried, who looks for such tasks does not mean it. */
void filter_retried(struct cli *cli);
/* Returns a copy of cli whose filters list the tasks that a bulk retry selects. */
struct cli filter_for_retry(const struct cli *cli);
/* It was given by nobody, or counts no more. 1: it was there. */
int filter_drop(struct cli *cli, const char *name);
/* Turns --mine into a filter for the caller's own name. Returns CLI_OK, or an exit status after printing an error. */
int filter_mine(struct cli *cli);
/* All of them, as "&queue=q&state=failed". 0, or -1: told. */
int filter_query(const struct cli *cli, char query[CALL_PATH_MAX]);
/* For a command that needs ids or filters, and one of them alone. CLI_OK, or CLI_USAGE: told. */
int filter_check(const struct cli *cli);
/* Runs a command with the ids that were given, or with those of the tasks that the filters match. Returns its status. */
int filter_select(struct cli *cli, int (*run)(struct cli *cli));

#endif
