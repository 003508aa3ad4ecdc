/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_PROGRAM_H
#define AGENT_CONTAINER_PROGRAM_H

/* Creates the directory and writes the embedded dtss-init to it, unless it is there. Returns NULL, or an error message. */
const char *init_program_install(const char *dir, int replace); /* replace: 1 overwrites the file of an earlier agent */

#endif
