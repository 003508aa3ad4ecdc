/* SPDX-License-Identifier: MIT */
#ifndef COMMON_OPTIONS_H
#define COMMON_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

struct option_def;

/* One occurrence of an option, as its setter receives it. */
struct option_arg {
	const struct option_def *def;
	const char *value; /* NULL if the option takes none */
	void *ctx;         /* the structure that the program parses into */
	void *to;          /* the member of ctx at def->offset */
};

/*
 * One row declares an option for the parser and the help, and says how its value is stored:
 *
 *	{ "poll", NULL, "poll for work", OPTION_FLAG(struct settings, poll) },
 *	{ "queues", "QUEUE,QUEUE", "run only tasks from these queues", .set = set_queues },
 */
struct option_def {
	const char *name;  /* "listen", without the dashes */
	const char *value; /* the placeholder in the help, such as "HOST:PORT"; NULL: the option takes no value */
	const char *help;  /* one line, with the default; "(-f)" in it makes that a short form */
	/* Stores the value. Returns NULL, or the rule that the value breaks. */
	const char *(*set)(const struct option_arg *arg);
	size_t offset, size;  /* of the destination in ctx */
	int64_t min, max;     /* of a number */
	const char *expected; /* the error message for an empty text or a bad number; NULL: a text may be empty */
	/* The parser ignores these two. A program uses them to select and classify its rows. */
	const char *commands;
	unsigned flags;
};

/* The common destinations. A member of another type does not compile. */
/* clang-format off */
#define OPTION_AT(type, member) .offset = offsetof(type, member), .size = sizeof(((type *)0)->member)
#define OPTION_FLAG(type, member) .set = _Generic(((type *)0)->member, int: option_flag), OPTION_AT(type, member)
#define OPTION_TEXT(type, member) .set = _Generic(((type *)0)->member, const char *: option_text), OPTION_AT(type, member)
#define OPTION_UINT(type, member, least, most) .min = (least), .max = (most), \
	.set = _Generic(((type *)0)->member, uint32_t: option_uint, uint64_t: option_uint), OPTION_AT(type, member)
/* clang-format on */
const char *option_flag(const struct option_arg *arg);
const char *option_text(const struct option_arg *arg); /* The string is not copied. */
const char *option_uint(const struct option_arg *arg);

/* Replaces the help of an option for one command. */
struct option_help {
	const char *name; /* NULL ends the table */
	const char *help;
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
	/* Optional. It is called in place of an option's setter, which it must call itself. */
	const char *(*set)(const struct option_arg *arg);
	void *ctx;
	const struct option_group *groups;     /* optional */
	const struct option_example *examples; /* optional */
	const struct option_help *helps;       /* optional */
	/* Optional. Returns advice for an unknown option, such as "--rm", or NULL. */
	const char *(*advise)(const char *option);
	int negative_operands; /* 1: a dash and a digit begin an operand, not an option. */
	const char *brief;     /* Optional. --help prints only this text. */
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
/* Returns 1 if a setter's refusal has the form "expected ...", so that ", not VALUE" can follow it. */
int options_is_expectation(const char *refusal);

#endif
