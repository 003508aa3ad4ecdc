/* SPDX-License-Identifier: MIT */
#ifndef COMMON_OPTIONS_H
#define COMMON_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

/* One table makes the parser and the help. */
struct option_def {
	const char *name;  /* "listen", without the dashes */
	const char *value; /* what stands behind it in the help: "HOST:PORT"; NULL: none */
	const char *help;  /* one line, with the default; "(-f)" in it makes that a short form */
};

/* A heading in the help. Options that belong to no group come last. A group without any option is not printed. */
struct option_group {
	const char *title; /* "Storage", without the colon; NULL ends the table */
	const char *names; /* option names in display order, separated by spaces: "store sync" */
};

/* An entry of the "Examples:" section of the help. */
struct option_example {
	const char *text;    /* "Listen on port 9000", without the colon; NULL ends the table */
	const char *command; /* printed without wrapping; it may have several lines, but none may start with a dash */
};

struct options {
	const char *program;  /* "dtssd", or "dtss run" */
	const char *operands; /* "-- COMMAND [ARGUMENT]…"; "" when there are none */
	const char *summary;  /* one sentence */
	const struct option_def *defs;
	size_t count;
	/* NULL: fine; else a sentence. value is NULL when the option has none. */
	const char *(*set)(void *ctx, const char *name, const char *value);
	void *ctx;
	const struct option_group *groups;     /* optional */
	const struct option_example *examples; /* optional */
	/* Optional. Returns advice for an unknown option, such as "--rm", or NULL. */
	const char *(*advise)(const char *option);
};

#define OPTIONS_EXIT_USAGE 2
#define OPTIONS_HELP_WIDTH 100 /* longer lines of the help are wrapped */

/*
 * Everything up to the first operand. Gives the index of that, or minus the exit status plus 1: -1 after --help and
 * --version, which every program has, and -3 after a mistake, which was told on stderr.
 */
int options_parse(const struct options *o, int argc, char **argv);
/* The exit status for a negative result. */
int options_status(int result);
/* The whole text as a number within the bounds: 0, or -1. */
int option_number(const char *text, int64_t min, int64_t max, int64_t *ret);
/* 42[7], an index of an array: 0, or -1. */
int option_index(const char *text, int64_t *ret_array, int64_t *ret_index);
/* "dtssd: sentence" on stderr with a hint at --help; gives OPTIONS_EXIT_USAGE. */
int options_refuse(const char *program, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#endif
