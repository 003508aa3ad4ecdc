/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SECRET_FILE_H
#define AGENT_SECRET_FILE_H

#include <dtss.h>
#include "dtss-agent/base/limits.h"

/*
 * The secrets directory. A secret is the first of these files that exists:
 *
 *	DIR/QUEUE/NAME
 *	DIR/dtss.QUEUE.NAME     for a flat directory, such as the credentials of a systemd service
 *
 * QUEUE is percent-encoded, so it is one file name, and NAME has no dot. No two secrets therefore share a path. The prefix
 * keeps other credentials, such as agent.token, from becoming the secret "token" of the queue "agent".
 */

#define SECRET_BUFFER_SIZE (SECRET_LEN_MAX + 8) /* A file may also have a byte order mark and a line ending. */

/* Reads a secret as a string. dir may be NULL. Returns 0, or a positive errno with an error message in detail. */
int secret_file_read(const char *dir, const char *queue, const char *name, char value[SECRET_BUFFER_SIZE],
		     char detail[DTSS_DETAIL_LEN_MAX + 1]);
/* Writes 'secret NAME: ' and the reason to detail, and returns ENOKEY. */
int secret_refuse(char detail[DTSS_DETAIL_LEN_MAX + 1], const char *name, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
