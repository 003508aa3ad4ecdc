/* SPDX-License-Identifier: MIT */
#ifndef COMMON_STEP_COMMAND_H
#define COMMON_STEP_COMMAND_H

#include <stddef.h>
#include <stdint.h>

/* How an agent and a rehearsal check that a step can be skipped. */

/* The error for a step that was completed with another command. It takes the step's name. */
#define STEP_OTHER_COMMAND                                                                                             \
	"step \"%.60s\" was completed with another command; in a loop, put the item into the step's name, "            \
	"and expand a variable that differs between attempts inside the step: -- sh -c '... $VARIABLE'"

/* The error for a step that was completed, but whose output or files no longer exist. It takes the step's name. */
#define STEP_OUTPUT_LOST                                                                                               \
	"step \"%.40s\" cannot be skipped, because its output or temporary files ended with an earlier attempt; "      \
	"rename it to run it again, or use --allow step_files_lost"

/*
 * Continues a text_hash() with one argument of len bytes. The first own_len bytes of own are the path of the attempt's own
 * files, such as $DTSS_RESULT. That path differs in every attempt, so it is left out. Stored steps depend on this hash.
 */
uint64_t step_hash_argument(uint64_t hash, const char *argument, size_t len, const char *own, size_t own_len);

/* Returns 1 if numbered is the name itself, or the name followed by "#" and a number. */
int step_has_name(const char *numbered, const char *name);

#endif
