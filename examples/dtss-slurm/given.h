/* SPDX-License-Identifier: MIT */
#ifndef SLURM_GIVEN_H
#define SLURM_GIVEN_H

#include "dtss-slurm/slurm.h"

/* The options that a command was given. Its table decides what becomes of each, and --help prints that decision. */

enum argument {
	FLAG,
	VALUE,
	OPTIONAL_VALUE,
	LIST /* The values of a repeated option are joined with commas. */
};

enum effect {
	MAPPED,
	NO_EFFECT,
	REFUSED,
	SEVERAL_NODES /* refused, with that reason */
};

/* A table ends with a row without a name. */
struct slurm_option {
	const char *name;
	char letter; /* 0: none */
	enum argument argument;
	enum effect effect;
	const char *variable; /* the environment variable that sets it, or NULL */
	const char *only;     /* the only command that has it, or NULL */
};

/* Reads the options in argv, and returns the index of the first operand. Options may follow operands unless those are a command
 * line. It exits after --help and --version. */
int given_read(const struct slurm_option *table, int argc, char **argv, int has_command);
/* Reads the options from their environment variables. */
void given_read_variables(const struct slurm_option *table);
/* Reads argv and, for the options that it lacks, the variables. It is for a command without operands. */
void given_read_only(const struct slurm_option *table, int argc, char **argv);
/* Returns the last value of an option, "" for a flag, or NULL. */
const char *given(const char *name);
const char *given_or(const char *name, const char *fallback);
/* Replaces the value of an option. NULL removes it. */
void given_set(const char *name, const char *value);
/* Returns the value of an option as a number from 1 to 1,000,000, or the fallback if it was not given. */
int64_t given_count(const char *name, int64_t fallback);
/* Returns all options, as an object of their values. */
json_t *given_all(void);

#endif
