/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SHELL_PARSE_H
#define COMMON_SHELL_PARSE_H

#include <stddef.h>

/* Finds the pipes and the command substitutions of a shell script. It knows the POSIX grammar and bash's common additions. */

enum shell_part_kind {
	SHELL_PIPE,        /* a whole pipe that runs in the foreground */
	SHELL_WRITER,      /* a command of a pipe other than the last */
	SHELL_LIST_WRITER, /* likewise, but a compound command or a function of the script */
	SHELL_EVAL,        /* an eval command */
	SHELL_UNTESTED,    /* the commands of a substitution whose status the shell discards, as in: echo "$(date)" */
	SHELL_TESTED       /* those of a substitution whose status counts, as in: day=$(date) */
};

/* What follows a writer. */
enum shell_reader {
	SHELL_READER_OTHER,
	SHELL_READER_GREP,   /* The pipe ends in grep, so its status answers a question. */
	SHELL_READER_NONE,   /* It ends in a command that reads nothing, such as true. */
	SHELL_READER_IGNORED /* "|| true" discards its status. */
};

struct shell_part {
	enum shell_part_kind kind;
	size_t start, end;        /* offsets in the script */
	int depth;                /* the number of commands and expansions around it */
	enum shell_reader reader; /* only for writers */
	int decides_branch;       /* only for writers: if, while, !, && or || uses the status of the pipe */
};

struct shell_parts {
	struct shell_part *items; /* A part comes after the parts that it contains. */
	size_t count;
	int has_hidden_code; /* The script may run pipes that are not listed, for example through eval. */
};

/*
 * Fills in the parts, whose items the caller must free in any case. Returns 0, ENOMEM, or EINVAL if the script has unknown or
 * wrong syntax, more than 100 levels of nesting, or more than 2048 parts.
 */
int shell_parse(const char *script, struct shell_parts *ret_parts);

#endif
